/* The names and contents of the nodes of the registry `zk`, including nodes that other
 * programs have written. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "registry/zk/layout.h"
#include "registry/zk/series.h"

/* The last part of an entry's name, after its bucket. */
static const char *child_of(const char *key, char *out)
{
    zkr_entry_name(key, out);
    assert_int_equal(out[0], '/');
    assert_int_equal(out[1], 'b');
    assert_int_equal(out[4], '/');
    return out + 5;
}

static void a_key_is_encoded_as_a_valid_node_name_and_decoded_again(void **state)
{
    (void)state;
    static const char *const keys[] = {
        "a",    "agents/1-S0", "apps//x/2014-01-01T00:00:00.000Z",
        ".",    "..",          ".hidden",
        "a.b",  "a..",         "%",
        "%41",  " ",           "\x01",
        "\x7f", "\xc3\xa9",    "\xff"};
    for (size_t i = 0; i < sizeof(keys) / sizeof(keys[0]); i++) {
        char name[ZKR_NAME_MAX], key[MU_REGISTRY_KEY_MAX + 1];
        const char *child = child_of(keys[i], name);
        assert_null(strchr(child, '/'));
        assert_true(child[0] != '.');
        for (const char *c = child; *c != '\0'; c++) {
            /* ZooKeeper accepts all of these characters. */
            assert_true(*c > 0x20 && *c < 0x7f);
        }
        assert_true(zkr_key_parse(child, key));
        assert_string_equal(key, keys[i]);
    }
}

static void the_longest_key_fits_in_a_node_name_when_every_byte_is_escaped(void **state)
{
    (void)state;
    char key[MU_REGISTRY_KEY_MAX + 1] = {0}, back[MU_REGISTRY_KEY_MAX + 1];
    /* The extra room lets the test measure a name that is too long for ZKR_NAME_MAX. */
    char name[2 * ZKR_NAME_MAX];
    memset(key, '/', MU_REGISTRY_KEY_MAX);
    const char *child = child_of(key, name);
    assert_int_equal(strlen(child), 3 * MU_REGISTRY_KEY_MAX);
    assert_true(strlen(name) < ZKR_NAME_MAX);
    assert_true(zkr_key_parse(child, back));
    assert_string_equal(back, key);
}

static void a_node_name_that_is_not_an_encoded_key_is_refused(void **state)
{
    (void)state;
    static const char *const names[] = {"%",   "%4",  "%zz", "%00",      "%2f", "%41",
                                        "a b", "a/b", "",    "\xc3\xa9", "a%2"};
    char key[MU_REGISTRY_KEY_MAX + 1];
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        assert_false(zkr_key_parse(names[i], key));
    }
    char longer[MU_REGISTRY_KEY_MAX + 2] = {0};
    memset(longer, 'a', MU_REGISTRY_KEY_MAX + 1);
    assert_false(zkr_key_parse(longer, key));
}

static void keys_are_spread_over_the_buckets(void **state)
{
    (void)state;
    size_t counts[ZKR_BUCKETS] = {0};
    for (int i = 0; i < 100000; i++) {
        char key[64], name[ZKR_NAME_MAX];
        unsigned bucket;
        snprintf(key, sizeof(key), "agents/20140101-000000-16777343-5050-1-S%d", i);
        zkr_entry_name(key, name);
        assert_int_equal(sscanf(name, "/b%2x/", &bucket), 1);
        assert_true(bucket < ZKR_BUCKETS);
        counts[bucket]++;
    }
    for (size_t i = 0; i < ZKR_BUCKETS; i++) {
        assert_true(counts[i] > 1000 && counts[i] < 2500); /* the average is 1562 */
    }
}

static int parse_entry(const char *data, size_t len, struct zkr_ref *ref)
{
    const char *value;
    struct mu_error err;
    return zkr_entry_parse(data, len, &value, ref, &err);
}

static void an_entry_contains_its_value_or_a_reference_to_chunks(void **state)
{
    (void)state;
    struct zkr_ref ref;
    struct mu_error err;
    const char *value;
    assert_int_equal(zkr_entry_parse("V", 1, &value, &ref, &err), 0);
    assert_int_equal(ref.len + ref.count, 0);
    assert_int_equal(zkr_entry_parse("VC2\0x", 5, &value, &ref, &err), 0);
    assert_int_equal(ref.len, 4);
    assert_memory_equal(value, "C2\0x", 4);
    static const char text[] = "C2 524289 4f-1-0";
    assert_int_equal(parse_entry(text, strlen(text), &ref), 0);
    assert_int_equal(ref.count, 2);
    assert_int_equal(ref.len, 524289);
    assert_string_equal(ref.set, "4f-1-0");
}

static void a_malformed_entry_is_refused_as_corrupt(void **state)
{
    (void)state;
    static const char *const texts[] = {
        "",
        "X",
        "C",
        "C1",
        "C1 5",
        "C2 5 a-1-0", /* one chunk would be enough */
        "C0 0 a-1-0", /* no chunk is needed */
        "C-1 5 a-1-0",
        "C1 -5 a-1-0",
        "C3 1048577 a-1-0", /* longer than a value may be */
        "C4294967297 5 a-1-0",
        "C1 99999999999999999999 a",
        "C1 5 ../../x",
        "C1 5 a-1-0 more",
        "C1 5 aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa",
    };
    struct zkr_ref ref;
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        assert_int_equal(parse_entry(texts[i], strlen(texts[i]), &ref), MU_E_CORRUPT);
    }
    assert_int_equal(parse_entry("C1 5 a-1-0\0x", 12, &ref), MU_E_CORRUPT);
}

static void fence_node_has_two_numbers_or_is_empty(void **state)
{
    (void)state;
    struct zkr_fence f = {9, 9};
    struct mu_error err;
    static const char text[] = "4611686018427387905 18446744073709551615";
    static const char *const bad[] = {"1",    "1 ",   "1 2 3",
                                      "x 2",  "1 2x", "-1 2",
                                      " 1 2", "1  2", "1 99999999999999999999"};
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        assert_int_equal(zkr_fence_parse(bad[i], strlen(bad[i]), &f, &err), MU_E_CORRUPT);
    }
    assert_int_equal(zkr_fence_parse("1 2\0", 4, &f, &err), MU_E_CORRUPT);
    assert_true(f.epoch == 9 && f.takeover_id == 9); /* a failed call does not change f */
    assert_int_equal(zkr_fence_parse(text, strlen(text), &f, &err), 0);
    assert_true(f.epoch == UINT64_C(4611686018427387905) && f.takeover_id == UINT64_MAX);
    assert_int_equal(zkr_fence_parse("", 0, &f, &err), 0);
    assert_true(f.epoch == 0 && f.takeover_id == 0);
}

static void node_named_last_has_a_number_or_is_empty(void **state)
{
    (void)state;
    uint64_t number = 9;
    struct mu_error err;
    static const char *const bad[] = {"x", "1 2", "-1", "18446744073709551616", " "};
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        assert_int_equal(zkr_last_parse(bad[i], strlen(bad[i]), &number, &err),
                         MU_E_CORRUPT);
    }
    assert_int_equal(number, 9);
    assert_int_equal(zkr_last_parse("18446744073709551615", 20, &number, &err), 0);
    assert_true(number == UINT64_MAX);
    assert_int_equal(zkr_last_parse("", 0, &number, &err), 0);
    assert_int_equal(number, 0);
}

/* A series is a batch that is written in several requests. During a series, the node
 * "fence" contains a special mark. Older masters, which do not support series, take this
 * mark for a very high epoch, so they do not write. */
static void the_series_mark_in_the_fence_node_is_parsed_as_the_highest_epoch(void **state)
{
    (void)state;
    char text[ZKR_SERIES_TEXT_MAX];
    struct zkr_fence f;
    struct mu_error err;
    zkr_fence_format(text, ZKR_EPOCH_SERIES, 5);
    assert_string_equal(text, "18446744073709551615 5");
    assert_int_equal(zkr_fence_parse(text, strlen(text), &f, &err), 0);
    assert_true(f.epoch == UINT64_MAX && f.takeover_id == 5);
}

static void a_series_is_decoded_unless_it_is_cut_inside_an_operation(void **state)
{
    (void)state;
    const struct mu_registry_op ops[] = {
        {"a/b", "x\0y", 3}, {"gone", NULL, 0}, {"empty", "", 0}};
    struct mu_registry_op *read;
    struct mu_error err;
    size_t len, count, whole = 0;
    char *data = zkr_series_encode(ops, 3, &len);
    for (size_t cut = 1; cut <= len; cut++) {
        char *copy = malloc(cut); /* of the exact size, for sanitizers */
        assert_non_null(copy);
        memcpy(copy, data, cut);
        int rc = zkr_series_decode(copy, cut, &read, &count, &err);
        if (rc == 0) { /* the cut is between two operations */
            assert_int_equal(count, ++whole);
            assert_string_equal(read[count - 1].key, ops[count - 1].key);
            assert_int_equal(read[count - 1].value_len, ops[count - 1].value_len);
            assert_int_equal(read[count - 1].value == NULL, count == 2);
            if (ops[count - 1].value_len > 0) {
                assert_memory_equal(read[count - 1].value, ops[count - 1].value,
                                    ops[count - 1].value_len);
            }
            free(read);
        } else {
            assert_int_equal(rc, MU_E_CORRUPT);
        }
        free(copy);
    }
    assert_int_equal(whole, 3);
    free(data);
}

static void a_series_node_contains_an_epoch_and_a_reference_to_chunks(void **state)
{
    (void)state;
    const struct zkr_ref ref = {.set = "1f-2", .len = ZKR_CHUNK_BYTES + 1};
    struct zkr_ref read;
    struct mu_error err;
    uint64_t epoch;
    char text[ZKR_SERIES_TEXT_MAX];
    zkr_series_format(text, 7, &ref);
    assert_int_equal(zkr_series_parse(text, strlen(text), &epoch, &read, &err), 0);
    assert_int_equal(epoch, 7);
    assert_int_equal(read.count, 2);
    assert_int_equal(read.len, ref.len);
    assert_string_equal(read.set, "1f-2");
    static const char *const bad[] = {"",     "7",      "7 ",     "7 0 1f",
                                      "7 5 ", "7 5 no", "x 5 1f", "7 99999999999 1f"};
    for (size_t i = 0; i < sizeof(bad) / sizeof(*bad); i++) {
        assert_int_equal(zkr_series_parse(bad[i], strlen(bad[i]), &epoch, &read, &err),
                         MU_E_CORRUPT);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_key_is_encoded_as_a_valid_node_name_and_decoded_again),
        cmocka_unit_test(the_longest_key_fits_in_a_node_name_when_every_byte_is_escaped),
        cmocka_unit_test(a_node_name_that_is_not_an_encoded_key_is_refused),
        cmocka_unit_test(keys_are_spread_over_the_buckets),
        cmocka_unit_test(an_entry_contains_its_value_or_a_reference_to_chunks),
        cmocka_unit_test(a_malformed_entry_is_refused_as_corrupt),
        cmocka_unit_test(fence_node_has_two_numbers_or_is_empty),
        cmocka_unit_test(
            the_series_mark_in_the_fence_node_is_parsed_as_the_highest_epoch),
        cmocka_unit_test(a_series_is_decoded_unless_it_is_cut_inside_an_operation),
        cmocka_unit_test(a_series_node_contains_an_epoch_and_a_reference_to_chunks),
        cmocka_unit_test(node_named_last_has_a_number_or_is_empty),
    };
    return cmocka_run_group_tests_name("zkr_layout", tests, NULL, NULL);
}
