/* Our JSON parser must accept and refuse the same texts as jansson, and must read the
 * same values from them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include <muster/buf.h>

#include "base/prng.h"
#include "lib/json_readers.h"
#include "lib/stride.h"

static void check(const char *text, size_t len)
{
    if (!json_readers_agree(text, len)) {
        fail_msg("jansson reads this text differently: %.*s", (int)len, text);
    }
}

/* Each of these values is tested alone, inside a list and inside an object. */
static const char *const values[] = {
    /* words */
    "null",
    "true",
    "false",
    "nul",
    "nulll",
    "True",
    "truefalse",
    "true1",
    "NaN",
    /* integers */
    "0",
    "-0",
    "-",
    "+1",
    "01",
    "-01",
    "7",
    "-7",
    "1234567890123456789",
    "9223372036854775807",
    "9223372036854775808",
    "-9223372036854775808",
    "-9223372036854775809",
    "18446744073709551616",
    "99999999999999999999",
    "00000000000000000000",
    "0x10",
    /* real numbers */
    "1.0",
    "-0.0",
    "1.",
    ".5",
    "1.5e3",
    "1E+2",
    "1e-2",
    "1e",
    "1e+",
    "1.e1",
    "1e999",
    "-1e999",
    "1e-999",
    "0.1",
    "123456789012345678901234567890.5",
    "1e5x",
    "4.9e-324",
    /* texts */
    "\"\"",
    "\"a\"",
    "\"",
    "\"a",
    "'a'",
    "\"\\\"",
    "\"\\\\\"",
    "\"\\\"\\/\\b\\f\\n\\r\\t\"",
    "\"\\a\"",
    "\"\\u0041\\u00e4\\u20ac\"",
    "\"\\u00\"",
    "\"\\u00g0\"",
    "\"\\U0041\"",
    "\"\\u0000\"",
    "\"a\\u0000b\"",
    "\"\\ud83d\\ude00\"",
    "\"\\ud83d\"",
    "\"\\ud83dx\"",
    "\"\\ud83d\\n\"",
    "\"\\ud83d\\u0041\"",
    "\"\\ude00\"",
    "\"\\ud83d\\ud83d\"",
    "\"\\udbff\\udfff\"",
    "\"tab\there\"",
    "\"line\nhere\"",
    "\"\x7f\"",
    "\"\x1f\"",
    "\"12345678\\n12345678\"",
    "\"1234567\\\\\"",
    "\"12345678\"",
    "\"123456789abcdef\"",
    /* UTF-8 */
    "\"\xc3\xa4\"",
    "\"\xe2\x82\xac\"",
    "\"\xf0\x9f\x98\x80\"",
    "\"\xc3\"",
    "\"\xa4\"",
    "\"\xc0\x80\"",
    "\"\xe0\x80\x80\"",
    "\"\xed\xa0\x80\"",
    "\"\xf4\x90\x80\x80\"",
    "\"\xf5\x80\x80\x80\"",
    "\"\xff\"",
    "\"\xef\xbb\xbf\"",
    "\"\xef\xbf\xbf\"",
    "\xc3\xa4",
    "\"abcdefg\xc3\xa4hijklmn\xe2\x82\xacopq\"",
    /* lists and objects */
    "[]",
    "[ ]",
    "[,]",
    "[1,]",
    "[1 2]",
    "[1,2",
    "[1]]",
    "{}",
    "{ }",
    "{,}",
    "{\"a\"}",
    "{\"a\":}",
    "{\"a\":1,}",
    "{\"a\":1 \"b\":2}",
    "{\"a\" : 1 , \"b\" : [ 2 ] }",
    "{a:1}",
    "{1:1}",
    "{\"a\":1,\"a\":2}",
    "{\"\":1}",
    "{\"\":1,\"\":2}",
    "{\"a\":1,\"\\u0061\":2}",
    "{\"a\\u0000\":1}",
    "{\"a\":{\"a\":{\"a\":1}}}",
    "{\"ab\":{},\"ba\":[],\"aa\":0}",
    "{]",
    "[}",
    ":",
    ",",
    "",
    " ",
    "/* */ 1",
    "1 //",
};

static void strange_values_are_read_as_by_jansson(void **state)
{
    (void)state;
    static const char *const frames[] = {
        "%s",     "[%s]",        " [ %s , %s ] ", "{\"k\":%s}", "{\"k\":%s,\"l\":%s}",
        "[%s] x", "\t\r\n[%s]\n"};
    char text[300];
    for (size_t i = 0; i < sizeof(values) / sizeof(values[0]); i++) {
        for (size_t k = 0; k < sizeof(frames) / sizeof(frames[0]); k++) {
            size_t len = 0;
            for (const char *p = frames[k]; *p != '\0'; p++) {
                if (p[0] == '%') {
                    len +=
                        (size_t)snprintf(text + len, sizeof(text) - len, "%s", values[i]);
                    p++;
                } else {
                    text[len++] = *p;
                }
            }
            check(text, len);
        }
    }
    check("[\0]", 3);
    check("[]\0", 3);
    check("[\"a\0b\"]", 7);
    check("{}", 1);
}

static void damaged_texts_are_read_as_by_jansson(void **state)
{
    (void)state;
    static const char sample[] =
        "{\"type\":\"RUN_TASK\",\"n\":-12,\"r\":1.5e3,\"t\":true,\"f\":false,\"z\":null,"
        "\"tasks\":[{\"id\":\"a.1\",\"env\":[[\"K\\n\",\"\\u00e4\xc3\xa4\"],[]]},{}]}";
    static const char bytes[] = "\"\\{}[]:,0129.eE+-u \n\t\x01\x80\xc3\xff"
                                "a";
    char text[sizeof(sample)];
    size_t len = sizeof(sample) - 1;
    struct mu_prng random;
    mu_prng_seed(&random, 1);
    for (size_t i = 0; i <= len; i++) {
        check(sample, i);
    }
    for (uint32_t i = 0; i < 200000; i += test_stride()) {
        memcpy(text, sample, len);
        for (uint64_t k = mu_prng_below(&random, 3) + 1; k > 0; k--) {
            text[mu_prng_below(&random, len)] =
                bytes[mu_prng_below(&random, sizeof(bytes))];
        }
        check(text, len);
    }
}

static void check_and_release(struct mu_buf *b)
{
    assert_false(b->overflow);
    check(b->data, b->len);
    mu_buf_release(b);
}

static void the_nesting_limit_is_the_same_as_in_jansson(void **state)
{
    (void)state;
    for (int depth = 2040; depth < 2056; depth++) {
        for (int inner = 0; inner < 2; inner++) {
            struct mu_buf b;
            mu_buf_init(&b, 20000);
            for (int i = 0; i < depth; i++) {
                (void)mu_buf_puts(&b, i % 2 == 0 ? "[" : "{\"a\":");
            }
            (void)mu_buf_puts(&b, inner == 1 ? "1" : depth % 2 == 0 ? "{}" : "[]");
            for (int i = depth; i-- > 0;) {
                (void)mu_buf_puts(&b, i % 2 == 0 ? "]" : "}");
            }
            check_and_release(&b);
        }
    }
}

/* The parser finds duplicate names with one method in small objects and with another
 * method in large objects, so the test tries many sizes. */
static void a_name_that_is_given_twice_is_refused_in_any_object(void **state)
{
    (void)state;
    for (int count = 1; count < 80; count++) {
        for (int twin = -1; twin < count; twin++) {
            struct mu_buf b;
            mu_buf_init(&b, 20000);
            for (int i = 0; i < count; i++) {
                (void)mu_buf_printf(&b, "%s\"k%d\":[%d]", i == 0 ? "{" : ",", i, i);
            }
            if (twin >= 0) {
                (void)mu_buf_printf(&b, ",\"k%d\":0", twin);
            }
            (void)mu_buf_puts(&b, "}");
            struct mu_jv *v = mu_jv_parse(b.data, b.len);
            assert_int_equal(v == NULL, twin >= 0);
            mu_jv_free(v);
            check_and_release(&b);
        }
    }
}

static void accessors_return_null_or_zero_for_missing_values_and_wrong_types(void **state)
{
    (void)state;
    struct mu_jv *v = mu_jv_parse("[\"a\",7,1.5,{\"k\":[]}]", 20);
    assert_non_null(v);
    assert_string_equal(mu_jv_text(mu_jv_at(v, 0)), "a");
    assert_null(mu_jv_text(mu_jv_at(v, 1)));
    assert_int_equal(mu_jv_int(mu_jv_at(v, 1)), 7);
    assert_int_equal(mu_jv_int(mu_jv_at(v, 2)), 0);
    assert_true(mu_jv_number(mu_jv_at(v, 2)) > 1.4);
    assert_true(mu_jv_number(mu_jv_at(v, 1)) > 6.9);
    assert_null(mu_jv_at(v, 4));
    assert_null(mu_jv_at(mu_jv_at(v, 3), 0));
    assert_null(mu_jv_get(v, "k"));
    assert_null(mu_jv_get(mu_jv_at(v, 3), "l"));
    assert_int_equal(mu_jv_count(mu_jv_get(mu_jv_at(v, 3), "k")), 0);
    assert_int_equal(mu_jv_count(NULL), 0);
    assert_null(mu_jv_get(NULL, "k"));
    mu_jv_free(v);
    mu_jv_free(NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(strange_values_are_read_as_by_jansson),
        cmocka_unit_test(damaged_texts_are_read_as_by_jansson),
        cmocka_unit_test(the_nesting_limit_is_the_same_as_in_jansson),
        cmocka_unit_test(a_name_that_is_given_twice_is_refused_in_any_object),
        cmocka_unit_test(
            accessors_return_null_or_zero_for_missing_values_and_wrong_types),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
