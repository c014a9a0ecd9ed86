/* The text of a request's body: encodings, numbers that must stay as they were written,
 * names that occur twice, and the errors for text that is not JSON. */
#include "kit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "definitions/json/fault.h"
#include "definitions/json/number_texts.h"
#include "definitions/json/words.h"

static void utf8_and_utf16_bodies_are_read_with_or_without_a_bom(void **state)
{
    (void)state;
    static const struct {
        const char *data;
        size_t len;
    } bodies[] = {
#define DATA(s) s, sizeof(s) - 1
        {DATA("{\"id\":\"\xc3\xa9\"}")},
        {DATA("\xef\xbb\xbf{\"id\":\"\xc3\xa9\"}\r\n")},
        {DATA("{\0\"\0i\0d\0\"\0:\0\"\0\xe9\0\"\0}\0")},
        {DATA("\xfe\xff\0{\0\"\0i\0d\0\"\0:\0\"\0\xe9\0\"\0}")},
#undef DATA
    };
    for (size_t i = 0; i < sizeof(bodies) / sizeof(bodies[0]); i++) {
        char id[MU_APP_ID_MAX];
        struct mrt_body *b = mrt_body_parse(bodies[i].data, bodies[i].len, NULL);
        assert_non_null(b);
        assert_true(mrt_request_id(b, MRT_WHOLE, id));
        assert_string_equal(id, "/\xc3\xa9");
        mrt_body_free(b);
    }
}

static void numbers_in_args_env_and_labels_are_kept_exactly_as_written(void **state)
{
    (void)state;
    static const struct {
        const char *written, *want;
    } cases[] = {
        {"0.1", "0.1"},
        {"1.10", "1.10"},
        {"1e3", "1e3"},
        {"-0.0", "-0.0"},
        {"12345678901234567890123", "12345678901234567890123"},
        {"0.30000000000000004", "0.30000000000000004"},
        {"true", "true"},
        {"\"1.10\"", "1.10"},
        {"\"a\\\",1\"", "a\",1"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct mu_buf text;
        mu_buf_init(&text, 4096);
        mu_buf_printf(&text,
                      "{\"id\":\"a\",\"cpus\":0.5,\"args\":[\"x\",%s],\"env\":{\"V\":%s},"
                      "\"labels\":{\"labels\":%s, \"env\" : %s},\"mem\":64}",
                      cases[i].written, cases[i].written, cases[i].written,
                      cases[i].written);
        struct mu_app *app = kit_app(mu_buf_str(&text), NULL);
        assert_string_equal(app->args.v[1], cases[i].want);
        assert_string_equal(mu_pairs_get(&app->env, "V"), cases[i].want);
        assert_string_equal(mu_pairs_get(&app->labels, "labels"), cases[i].want);
        assert_string_equal(mu_pairs_get(&app->labels, "env"), cases[i].want);
        assert_int_equal(app->cpus_milli, 500);
        assert_int_equal(app->mem_milli, 64000);
        mu_app_unref(app);
        mu_buf_release(&text);
    }
}

static void numbers_are_quoted_only_in_members_that_hold_strings(void **state)
{
    (void)state;
    static const struct {
        const char *json, *want;
    } cases[] = {
        {"", ""},
        {"1", "1"},
        {"{\"a\":1,\"env\":{\"b\":2},\"c\":3}",
         "{\"a\":1,\"env\":{\"b\":\"2\"},\"c\":3}"},
        {"{\"args\":[1,[2],{\"x\":3}],\"y\":[4]}",
         "{\"args\":[\"1\",[\"2\"],{\"x\":\"3\"}],\"y\":[4]}"},
        {"{\"env\":1,\"x\":{\"y\":2}}", "{\"env\":1,\"x\":{\"y\":2}}"},
        {"[\"env\",{\"x\":1}]", "[\"env\",{\"x\":1}]"},
        {"{\"x\\\"env\":{\"a\":1}}", "{\"x\\\"env\":{\"a\":1}}"},
        /* text that is not JSON is not changed into JSON */
        {"{\"env\":{\"a\":01,\"b\":+1,\"c\":1.,\"d\":.5,\"e\":1e,\"f\":a1,\"g\":-}}",
         "{\"env\":{\"a\":01,\"b\":+1,\"c\":1.,\"d\":.5,\"e\":1e,\"f\":a1,\"g\":-}}"},
        {"}]1", "}]1"},
        {"{\"env\":{\"a\\", "{\"env\":{\"a\\"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct mu_buf out;
        mu_buf_init(&out, 4096);
        mrt_json_quote_numbers(cases[i].json, strlen(cases[i].json), &out);
        assert_string_equal(mu_buf_str(&out), cases[i].want);
        mu_buf_release(&out);
    }
}

static void numbers_in_strings_may_have_outer_blanks_or_a_decimal_comma(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        int64_t milli; /* -1: the text must be refused */
        const char *cause;
    } cases[] = {
        {"0.5", 500, NULL},
        {" 2\t", 2000, NULL},
        {"\xc2\xa0"
         "512\xc2\xa0 ",
         512000, NULL},
        {"0,5", 500, NULL},
        {"1,25", 1250, NULL},
        {"-1,5", -1500, NULL},
        {"0,125", 125, NULL},
        {"1024,125", 1024125, NULL},
        {",5", 500, NULL},
        {"1,500", -1, "'1,500' may be a fraction or thousands; write it without a comma"},
        {"+100,000", -1,
         "'+100,000' may be a fraction or thousands; write it without a "
         "comma"},
        {"1,234,567", -1,
         "'1,234,567' has several separators; write only the decimal point"},
        {"1.234,5", -1, "'1.234,5' has several separators; write only the decimal point"},
        {"1,234.5", -1, "'1,234.5' has several separators; write only the decimal point"},
        {"", -1, "this is not a number"},
        {" ", -1, "this is not a number"},
        {"1 024", -1, "'1 024' is not a number"},
        {"512MB", -1, "'512MB' is not a number"},
        {",", -1, "'.' is not a number"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct mu_error err = {0};
        int64_t milli = -7;
        int status = mrt_word_milli(cases[i].text, &milli, &err);
        if (cases[i].cause == NULL) {
            assert_int_equal(status, 0);
            assert_int_equal(milli, cases[i].milli);
        } else {
            assert_int_equal(status, MU_E_INVALID);
            assert_string_equal(err.text, cases[i].cause);
        }
    }
}

static void leading_and_trailing_whitespace_is_trimmed(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"a", "a"},
        {" a b\r\n", "a b"},
        {"", ""},
        {" \t", ""},
        {"\xc2\xa0", ""},
        {"\xc2\xa0 \xc3\xa0\xc2\xa0", "\xc3\xa0"},
        {" \xe2\x82\xa0 ", "\xe2\x82\xa0"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        char text[16];
        snprintf(text, sizeof(text), "%s", cases[i][0]);
        mrt_word_trim(text);
        assert_string_equal(text, cases[i][1]);
    }
}

static void the_last_value_of_a_duplicate_member_is_used(void **state)
{
    (void)state;
    struct mu_app *app =
        kit_app("{\"id\":\"a\",\"cmd\":\"x\",\"cpus\":1,\"cpus\":2,\"env\":{\"A\":\"1\"},"
                "\"env\":{\"A\":\"2\",\"A\":\"3\"},\"mem\":5,\"mem\":null}",
                NULL);
    assert_int_equal(app->cpus_milli, 2000);
    assert_int_equal(app->mem_milli, 128000);
    assert_int_equal(app->env.count, 1);
    assert_string_equal(mu_pairs_get(&app->env, "A"), "3");
    mu_app_unref(app);
}

static void the_error_for_invalid_json_gives_the_position_and_the_cause(void **state)
{
    (void)state;
    static const struct {
        const char *text, *want;
    } cases[] = {
        {"", "line 1, column 1: there is no JSON; the text is empty"},
        {" \r\n", "line 2, column 1: there is no JSON; the text is empty"},
        {"{\"a\":1", "line 1, column 7: the text ends too early; is it complete?"},
        {"{\n \"a\": 1,\n}", "line 3, column 1: there is an extra comma in front of '}'"},
        {"[1,]", "line 1, column 4: there is an extra comma in front of ']'"},
        {"{\"a\":}", "line 1, column 6: a value is missing in front of '}'"},
        {"{\"a\"}", "line 1, column 5: a value is missing in front of '}'"},
        {"{\"a\":[1}", "line 1, column 8: ']' is expected, not '}'"},
        {"{}}", "line 1, column 3: nothing is open that '}' could close"},
        {"{} {}", "line 1, column 4: the JSON text has ended, but more follows"},
        {"{},", "line 1, column 3: the JSON text has ended, but more follows"},
        {"[,]", "line 1, column 2: there is nothing in front of this comma"},
        {"{\"a\":1 \"b\":2}", "line 1, column 8: a comma is missing in front of this"},
        {"{\"a\" 1}", "line 1, column 6: a colon is missing in front of this"},
        {"{\"a\" = 1}", "line 1, column 6: a colon is missing in front of this"},
        {"{:1}", "line 1, column 2: there is no name in front of this colon"},
        {"{{}}", "line 1, column 2: a name in quotation marks (\") is missing here"},
        {"{a:1}", "line 1, column 2: the name 'a' needs quotation marks (\")"},
        {"{\"a\": echo hi}",
         "line 1, column 7: the string 'echo' needs quotation marks (\")"},
        {"{\"a\":True}",
         "line 1, column 6: the string 'True' needs quotation marks (\")"},
        {"{\"a\":007}", "line 1, column 6: '007' is not a valid JSON number"},
        {"{\"a\":NaN}", "line 1, column 6: 'NaN' is not a valid JSON number"},
        {"{\"a\":-Infinity}", "line 1, column 6: '-Infinity' is not a valid JSON number"},
        {"{\"a\":\"\\u0000\"}",
         "line 1, column 7: a string cannot contain the character \\u0000"},
        {"{\"a\":.5}", "line 1, column 6: '.5' is not a valid JSON number"},
        {"{\"a\":0,5}", "line 1, column 7: a comma inside a number; JSON needs a point"},
        {"{'a':1}", "line 1, column 2: a single quotation mark; JSON needs \""},
        {"{\"\xc3\xa9\":\xe2\x80\x9cx\xe2\x80\x9d}",
         "line 1, column 6: a typographic quotation mark; JSON needs \""},
        {"{ // app\n}", "line 1, column 3: a comment; JSON has none"},
        {"{\xc2\xa0}", "line 1, column 2: a no-break space; JSON needs a plain one"},
        {"```json\n{}\n```",
         "line 1, column 1: a Markdown code fence; leave out the lines with ```"},
        {"{\"a\":\"x\ny\"}",
         "line 1, column 8: a line ends inside quotation marks; is the closing quotation "
         "mark missing? A line break in a string is written as \\n"},
        {"{\"a\":\"x\ty\"}", "line 1, column 8: a tab in a string is written as \\t"},
        {"{\"a\":\"C:\\Users\"}",
         "line 1, column 9: a backslash in a string is written as \\\\"},
        {"{\"a\":\"x}", "line 1, column 6: this quotation mark is never closed"},
        /* The following texts have valid JSON syntax. */
        {"{\n\"a\":12345678901234567890}", "line 2: a number is too large"},
        {"[\"\\ud800\"]", "line 1: a string has an unpaired surrogate: \\ud800 to "
                          "\\udfff must come in pairs"},
        {"{\"a\xe9\"}",
         "line 1, column 4: not UTF-8; the text is probably in an older code page "
         "such as Windows-1252, save or send it as UTF-8"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct mu_error err = {0};
        assert_null(mrt_body_parse(cases[i].text, strlen(cases[i].text), &err));
        assert_string_equal(err.text, cases[i].want);
    }
}

static void no_fault_is_reported_for_valid_json(void **state)
{
    (void)state;
    static const char *const texts[] = {
        "{}",
        " [ ] ",
        "\"a\"",
        "null",
        "{\"a\":[1,-2.5e+3,true,{\"b\":{}}],\"c\":\"\\u00e9\\\"\\\\\"}\r\n",
    };
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        assert_int_equal(mrt_json_fault(texts[i], strlen(texts[i]), NULL), 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(utf8_and_utf16_bodies_are_read_with_or_without_a_bom),
        cmocka_unit_test(numbers_in_args_env_and_labels_are_kept_exactly_as_written),
        cmocka_unit_test(numbers_are_quoted_only_in_members_that_hold_strings),
        cmocka_unit_test(numbers_in_strings_may_have_outer_blanks_or_a_decimal_comma),
        cmocka_unit_test(leading_and_trailing_whitespace_is_trimmed),
        cmocka_unit_test(the_last_value_of_a_duplicate_member_is_used),
        cmocka_unit_test(the_error_for_invalid_json_gives_the_position_and_the_cause),
        cmocka_unit_test(no_fault_is_reported_for_valid_json),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
