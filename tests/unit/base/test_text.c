/* The conversion to UTF-8 from the encodings in which editors and shells save text. */
#include "cm.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <muster/text.h>

#include "base/json_size.h"

/* A byte string that may hold zeros, with its length. */
#define BYTES(s) s, sizeof(s) - 1

static void every_encoding_gives_the_same_text(void **state)
{
    (void)state;
    static const struct {
        const char *data;
        size_t len;
        const char *want;
    } cases[] = {
        {BYTES(""), ""},
        {BYTES("5"), "5"},
        {BYTES("caf\xc3\xa9\r\n"), "caf\xc3\xa9\r\n"},
        /* UTF-8 with one byte order mark, with two, and with a mark but no text. */
        {BYTES("\xef\xbb\xbf{}"), "{}"},
        {BYTES("\xef\xbb\xbf\xef\xbb\xbf{}"), "{}"},
        {BYTES("\xef\xbb\xbf"), ""},
        {BYTES("a\xef\xbb\xbf"), "a\xef\xbb\xbf"},
        /* UTF-16, little-endian and big-endian, with and without a byte order mark. */
        {BYTES("\xff\xfe{\0\xe9\0}\0"), "{\xc3\xa9}"},
        {BYTES("{\0\xe9\0}\0"), "{\xc3\xa9}"},
        {BYTES("\xfe\xff\0{\0\xe9\0}"), "{\xc3\xa9}"},
        {BYTES("\0{\0\xe9\0}"), "{\xc3\xa9}"},
        {BYTES("\xff\xfe"), ""},
        {BYTES("\xfe\xff"), ""},
        {BYTES("5\0"), "5"},
        /* Characters of two, three and four bytes. The last one is a surrogate pair. */
        {BYTES("\xff\xfe\xff\x07\x00\x08\xff\xff\x3d\xd8\x00\xde"),
         "\xdf\xbf\xe0\xa0\x80\xef\xbf\xbf\xf0\x9f\x98\x80"},
        {BYTES("\xfe\xff\xdb\xff\xdf\xff"), "\xf4\x8f\xbf\xbf"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct mu_buf out;
        mu_buf_init(&out, 64);
        mu_buf_puts(&out, "before:");
        assert_int_equal(mu_text_decode(cases[i].data, cases[i].len, &out, NULL), 0);
        assert_string_equal(mu_buf_str(&out) + 7, cases[i].want);
        assert_int_equal(out.len, 7 + strlen(cases[i].want));
        mu_buf_release(&out);
    }
}

static void invalid_text_is_refused_with_its_line_and_column(void **state)
{
    (void)state;
    static const struct {
        const char *data;
        size_t len;
        const char *place, *cause;
    } cases[] = {
        {BYTES("a\n\xc3\xa9t\xe9!"), "line 2, column 3: ", "not UTF-8"},
        {BYTES("\xef\xbb\xbf\x80"), "line 1, column 1: ", "code page"},
        {BYTES("caf\xe9"), "line 1, column 4: ", "not UTF-8"},
        {BYTES("\xed\xa0\x80"), "line 1, column 1: ", "not UTF-8"}, /* a surrogate */
        {BYTES("ab\0"), "line 1, column 3: ", "zero byte"},
        {BYTES("\0"), "line 1, column 1: ", "zero byte"},
        {BYTES("\xff\xfe"
               "a\0\n\0b\0\0\0"),
         "line 2, column 2: ", "UTF-16"},
        {BYTES("a\0b"), "line 1, column 2: ", "UTF-16"}, /* half a character */
        {BYTES("\xff\xfe"
               "a\0\x3d\xd8"),
         "line 1, column 2: ", "UTF-16"}, /* half a surrogate pair */
        {BYTES("\xff\xfe\x00\xde\x3d\xd8"), "line 1, column 1: ", "UTF-16"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct mu_buf out;
        struct mu_error err = {0};
        mu_buf_init(&out, 64);
        mu_buf_puts(&out, "before");
        assert_int_equal(mu_text_decode(cases[i].data, cases[i].len, &out, &err),
                         MU_E_INVALID);
        assert_int_equal(strncmp(err.text, cases[i].place, strlen(cases[i].place)), 0);
        assert_non_null(strstr(err.text, cases[i].cause));
        assert_string_equal(mu_buf_str(&out), "before");
        mu_buf_release(&out);
    }
}

static void a_text_that_does_not_fit_is_refused(void **state)
{
    (void)state;
    struct mu_buf out;
    mu_buf_init(&out, 2);
    assert_int_equal(mu_text_decode(BYTES("abc"), &out, NULL), -E2BIG);
    mu_buf_clear(&out);
    assert_int_equal(mu_text_decode(BYTES("a\0b\0c\0"), &out, NULL), -E2BIG);
    assert_int_equal(out.len, 0);
    assert_string_equal(mu_buf_str(&out), "");
    mu_buf_release(&out);
}

static void json_is_measured_without_the_content_of_its_strings(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        struct json_size size;
    } cases[] = {
        {"", {0, 0, 0}},
        {" 1 ", {1, 0, 0}},
        {"[ ]", {1, 0, 1}},
        {"[{ },[],null]", {4, 1, 2}},
        {"{\"a\":1,\"b\":{\"c\":[2]}}", {5, 2, 1}},
        {"[\"{[,\\\",\\\\\",{}]", {3, 1, 1}},
        {"[\"open\\", {2, 0, 1}},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct json_size size = json_size_of(cases[i].text, strlen(cases[i].text));
        assert_memory_equal(&size, &cases[i].size, sizeof(size));
    }
}

static void json_is_refused_just_beyond_its_limits(void **state)
{
    (void)state;
    static const struct {
        const char *item;
        size_t max;
    } cases[] = {{"{},", MU_JSON_OBJECTS_MAX}, {"0,", MU_JSON_VALUES_MAX}};
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct mu_buf text;
        mu_buf_init(&text, 1 << 23);
        mu_buf_puts(&text, "[");
        for (size_t k = 1; k < cases[i].max; k++) {
            mu_buf_puts(&text, cases[i].item);
        }
        assert_int_equal(mu_json_check_size(text.data, text.len, NULL), 0);
        mu_buf_puts(&text, cases[i].item);
        assert_int_equal(mu_json_check_size(text.data, text.len, NULL), MU_E_LIMIT);
        mu_buf_release(&text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_encoding_gives_the_same_text),
        cmocka_unit_test(invalid_text_is_refused_with_its_line_and_column),
        cmocka_unit_test(a_text_that_does_not_fit_is_refused),
        cmocka_unit_test(json_is_measured_without_the_content_of_its_strings),
        cmocka_unit_test(json_is_refused_just_beyond_its_limits),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
