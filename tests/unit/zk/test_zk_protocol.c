/* ZooKeeper's requests and answers as bytes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "zk/protocol.h"

static void a_delete_request_is_encoded_in_the_zookeeper_wire_format(void **state)
{
    (void)state;
    struct mu_buf b;
    mu_buf_init(&b, 1024);
    zkp_begin(&b, 7, ZKP_DELETE);
    zkp_put_text(&b, "/a");
    zkp_put_int(&b, -1);
    zkp_end(&b);
    const char want[] = "\0\0\0\x12\0\0\0\x07\0\0\0\x02\0\0\0\x02/a\xff\xff\xff\xff";
    assert_int_equal(b.len, sizeof(want) - 1);
    assert_memory_equal(b.data, want, b.len);
    mu_buf_release(&b);
}

static void a_connect_request_asks_to_resume_the_previous_session(void **state)
{
    (void)state;
    struct zkp_session s = {.id = 0x0102030405060708, .timeout_ms = 10000};
    memset(s.password, 'p', sizeof(s.password));
    struct mu_buf b;
    mu_buf_init(&b, 1024);
    zkp_put_hello(&b, &s, 0x11);
    const char want[] = "\0\0\0\x2d\0\0\0\0\0\0\0\0\0\0\0\x11\0\0\x27\x10"
                        "\x01\x02\x03\x04\x05\x06\x07\x08\0\0\0\x10pppppppppppppppp\0";
    assert_int_equal(b.len, sizeof(want) - 1);
    assert_memory_equal(b.data, want, b.len);
    mu_buf_release(&b);
}

static const char welcome[] = "\0\0\0\0\0\0\x27\x10\0\0\0\0\0\0\0\x09\0\0\0\x10"
                              "abcdefghijklmnop\0";
#define WELCOME_BYTES (sizeof(welcome) - 1)

/* The copy has only one spare byte, so that a sanitizer sees reads beyond that byte. */
static bool reads_welcome(size_t len, struct zkp_session *out)
{
    char *copy = malloc(len + 1);
    assert_non_null(copy);
    memcpy(copy, welcome, len);
    bool ok = zkp_get_welcome(copy, len, out);
    free(copy);
    return ok;
}

static void a_cut_connect_response_is_refused_at_every_byte(void **state)
{
    (void)state;
    struct zkp_session s;
    /* Servers before version 3.4 leave out the last byte. */
    for (size_t len = WELCOME_BYTES - 1; len <= WELCOME_BYTES; len++) {
        assert_true(reads_welcome(len, &s));
        assert_int_equal(s.id, 9);
        assert_int_equal(s.timeout_ms, 10000);
        assert_memory_equal(s.password, "abcdefghijklmnop", 16);
    }
    for (size_t len = 0; len < WELCOME_BYTES - 1; len++) {
        assert_false(reads_welcome(len, &s));
    }
}

static void decoded_data_is_nul_terminated_and_later_fields_stay_intact(void **state)
{
    (void)state;
    char frame[] = "\0\0\0\x03one\0\0\0\0\xff\xff\xff\xff\0\0\0\x03two\0\0\0\x05";
    struct zkp_reader r = {.at = frame, .left = sizeof(frame) - 1};
    size_t len;
    const char *one = zkp_get_data(&r, &len);
    assert_int_equal(len, 3);
    const char *empty = zkp_get_data(&r, &len);
    assert_int_equal(len, 0);
    const char *none = zkp_get_data(&r, &len);
    assert_int_equal(len, 0);
    const char *two = zkp_get_data(&r, &len);
    assert_string_equal(one, "one");
    assert_string_equal(empty, "");
    assert_string_equal(none, "");
    assert_string_equal(two, "two");
    assert_int_equal(zkp_get_int(&r), 5);
    assert_false(r.is_bad);
}

static void a_length_beyond_the_frame_makes_all_later_reads_fail(void **state)
{
    (void)state;
    char frame[] = "\x7f\xff\xff\xff"
                   "data\0\0\0\x01";
    struct zkp_reader r = {.at = frame, .left = sizeof(frame) - 1};
    size_t len = 1;
    assert_string_equal(zkp_get_data(&r, &len), "");
    assert_int_equal(len, 0);
    assert_true(r.is_bad);
    assert_int_equal(zkp_get_int(&r), 0);
    assert_true(r.is_bad);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_delete_request_is_encoded_in_the_zookeeper_wire_format),
        cmocka_unit_test(a_connect_request_asks_to_resume_the_previous_session),
        cmocka_unit_test(a_cut_connect_response_is_refused_at_every_byte),
        cmocka_unit_test(decoded_data_is_nul_terminated_and_later_fields_stay_intact),
        cmocka_unit_test(a_length_beyond_the_frame_makes_all_later_reads_fail),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
