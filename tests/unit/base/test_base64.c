/* Base64 in its two alphabets. */
#include "unit/base/cm.h"

#include <errno.h>
#include <string.h>

#include "base/base64.h"

static const struct {
    const char *bytes, *padded, *url;
} cases[] = {
    {"", "", ""},
    {"f", "Zg==", "Zg"},
    {"fo", "Zm8=", "Zm8"},
    {"foo", "Zm9v", "Zm9v"},
    {"foob", "Zm9vYg==", "Zm9vYg"},
    {"\xfb\xff\xbf", "+/+/", "-_-_"},
};

static void both_forms_are_written_and_read(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        for (int form = BASE64_PADDED; form <= BASE64_URL; form++) {
            const char *text = form == BASE64_PADDED ? cases[i].padded : cases[i].url;
            struct mu_buf b;
            mu_buf_init(&b, 100);
            base64_append(&b, cases[i].bytes, strlen(cases[i].bytes), form);
            assert_string_equal(mu_buf_str(&b), text);
            mu_buf_clear(&b);
            assert_int_equal(base64_decode(text, strlen(text), form, &b), 0);
            assert_string_equal(mu_buf_str(&b), cases[i].bytes);
            mu_buf_release(&b);
        }
    }
}

static void malformed_and_non_canonical_base64_is_refused(void **state)
{
    (void)state;
    static const struct {
        enum base64_form form;
        const char *text;
    } bad[] = {
        {BASE64_PADDED, "Zg"},   {BASE64_PADDED, "Zg="},   {BASE64_PADDED, "Zh=="},
        {BASE64_PADDED, "Z==="}, {BASE64_PADDED, "Zm9v="}, {BASE64_PADDED, "-_-_"},
        {BASE64_PADDED, "Zg ="}, {BASE64_PADDED, "===="},  {BASE64_PADDED, "Zg==Zg=="},
        {BASE64_URL, "Zg=="},    {BASE64_URL, "Zh"},       {BASE64_URL, "Z"},
        {BASE64_URL, "+/+/"},    {BASE64_URL, "Zm9"},
    };
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        struct mu_buf b;
        mu_buf_init(&b, 100);
        assert_int_equal(base64_decode(bad[i].text, strlen(bad[i].text), bad[i].form, &b),
                         MU_E_INVALID);
        mu_buf_release(&b);
    }
}

static void decoding_fails_if_the_buffer_is_too_small(void **state)
{
    (void)state;
    struct mu_buf b;
    mu_buf_init(&b, 3);
    assert_int_equal(base64_decode("Zm9vYg", 6, BASE64_URL, &b), -E2BIG);
    mu_buf_release(&b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(both_forms_are_written_and_read),
        cmocka_unit_test(malformed_and_non_canonical_base64_is_refused),
        cmocka_unit_test(decoding_fails_if_the_buffer_is_too_small),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
