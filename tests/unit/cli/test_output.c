/* Text that is safe for a terminal, tables, and amounts. */
#include <locale.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/utf8.h"
#include "cli/history/graphs.h"
#include "cli/output/amounts.h"
#include "cli/output/event_text.h"
#include "cli/output/plain_text.h"
#include "cli/output/table.h"

static void control_characters_become_visible(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"plain \xc3\xbc", "plain \xc3\xbc"},
        {"a\nb\tc\r", "a\\nb\\tc\\r"},
        {"\x1b[31mred", "\\x1b[31mred"},
        {"\xc2\x9b"
         "31m",
         "\\x9b"
         "31m"},                           /* U+009B, which means ESC [ */
        {"\xe2\x80\xaetxt", "\\u202etxt"}, /* right-to-left override */
        {"\xff\xfe", "\\xff\\xfe"},
        {"\x7f", "\\x7f"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct mu_buf out;
        mu_buf_init(&out, 1000);
        cli_plain_append(&out, cases[i][0]);
        assert_string_equal(mu_buf_str(&out), cases[i][1]);
        mu_buf_release(&out);
    }
}

static void control_characters_in_json_become_json_escapes(void **state)
{
    (void)state;
    struct mu_buf out;
    mu_buf_init(&out, 1000);
    mu_utf8_append_plain_json(&out, "{\n\"a\": \"\xc2\x9b\x7f\"}");
    assert_string_equal(mu_buf_str(&out), "{\n\"a\": \"\\u009b\\u007f\"}");
    mu_buf_release(&out);
}

/* Pass the text in pieces of each size, because a stream can be cut anywhere. */
static void check_filter(const char *text, const char *wanted)
{
    size_t len = strlen(text);
    for (size_t piece = 1; piece <= len; piece++) {
        struct cli_filter f = {0};
        struct mu_buf out;
        mu_buf_init(&out, 1000);
        for (size_t at = 0; at < len; at += piece) {
            cli_filter_append(&f, text + at, len - at < piece ? len - at : piece, &out);
        }
        cli_filter_end(&f, &out);
        assert_string_equal(mu_buf_str(&out), wanted);
        mu_buf_release(&out);
    }
}

static void task_output_is_escaped_except_for_newlines_tabs_and_colours(void **state)
{
    (void)state;
    check_filter("a\tb\r\nc\n", "a\tb\nc\n");
    check_filter("10%\r20%\n", "10%\n20%\n");
    check_filter("\x1b[1;32mok\x1b[0m\n", "\x1b[1;32mok\x1b[0m\x1b[0m\n");
    check_filter("\x1b[31mred\nplain", "\x1b[31mred\x1b[0m\nplain");
    check_filter("\x1b[2Jgone", "\\x1b[2Jgone");
    check_filter("\x1b]52;c;ZXZpbA==\x07", "\\x1b]52;c;ZXZpbA==\\x07");
    check_filter("\x1b\nx", "\\x1b\nx");
    check_filter("\xc3\xbc\xff\xc3", "\xc3\xbc\\xff\\xc3");
    check_filter("\x1b[1111111111111111111111111111111111111m",
                 "\\x1b[1111111111111111111111111111111111111m");
}

/* ---- tables ---- */

static const struct cli_column columns[] = {
    {.title = "APP"},
    {.title = "N", .is_right = true},
    {.title = "EMPTY"},
    {.title = "DETAILS", .can_shrink = true},
};

static void check_table(size_t width, bool has_colour, const char *wanted)
{
    struct cli_table t;
    cli_table_init(&t, columns, 4);
    cli_table_add(&t, CLI_PLAIN, "/a");
    cli_table_addf(&t, CLI_PLAIN, "%d", 12);
    cli_table_add(&t, CLI_PLAIN, "");
    cli_table_add(&t, CLI_GREEN, "a long text that is cut");
    cli_table_add(&t, CLI_PLAIN, "/\xc3\xa4\xe6\x97\xa5");
    cli_table_addf(&t, CLI_PLAIN, "%d", 1);
    cli_table_add(&t, CLI_PLAIN, "");
    cli_table_add(&t, CLI_PLAIN, "x\ny");
    struct mu_buf out;
    mu_buf_init(&out, 10000);
    cli_table_write(&t, width, has_colour, &out);
    assert_string_equal(mu_buf_str(&out), wanted);
    mu_buf_release(&out);
    cli_table_release(&t);
}

static void tables_align_their_columns(void **state)
{
    (void)state;
    check_table(0, false,
                "APP    N  DETAILS\n"
                "/a    12  a long text that is cut\n"
                "/\xc3\xa4\xe6\x97\xa5   1  x\\ny\n");
}

static void tables_fit_the_terminal(void **state)
{
    (void)state;
    check_table(22, false,
                "APP    N  DETAILS\n"
                "/a    12  a long text\xe2\x80\xa6\n"
                "/\xc3\xa4\xe6\x97\xa5   1  x\\ny\n");
}

static void colours_do_not_change_the_widths(void **state)
{
    (void)state;
    check_table(0, true,
                "\x1b[2mAPP\x1b[0m    \x1b[2mN\x1b[0m  \x1b[2mDETAILS\x1b[0m\n"
                "/a    12  \x1b[32ma long text that is cut\x1b[0m\n"
                "/\xc3\xa4\xe6\x97\xa5   1  x\\ny\n");
}

static void sizes_cpus_and_ages_are_printed_in_a_short_form(void **state)
{
    (void)state;
    char out[CLI_AMOUNT_TEXT];
    assert_string_equal(cli_format_bytes(0, out), "0 B");
    assert_string_equal(cli_format_bytes(32.0 * 1024 * 1024, out), "32 MB");
    assert_string_equal(cli_format_bytes(1.5 * 1024 * 1024 * 1024, out), "1.5 GB");
    assert_string_equal(cli_format_cpus(0.1 + 0.2, out), "0.3");
    const int64_t now_ms = INT64_C(1400000000000); /* 2014-05-13T16:53:20Z */
    assert_string_equal(cli_format_age("2014-05-13T16:53:15Z", now_ms, out), "5s");
    assert_string_equal(cli_format_age("2014-05-13T16:51:50Z", now_ms, out), "90s");
    assert_string_equal(cli_format_age("2014-05-13T16:50:20Z", now_ms, out), "3m");
    assert_string_equal(cli_format_age("2014-05-03T16:53:20Z", now_ms, out), "10d");
    assert_string_equal(cli_format_age("2014-05-13T16:54:20Z", now_ms, out), "0s");
    assert_string_equal(cli_format_age("", now_ms, out), "");
}

static void each_event_is_printed_as_a_line_unless_it_is_redundant(void **state)
{
    (void)state;
    static const struct {
        const char *event, *text; /* text: NULL if nothing is printed */
    } cases[] = {
        {"{'eventType':'status_update_event','taskId':'web.1','taskStatus':'TASK_FAILED',"
         "'host':'n1','appId':'/web','message':'exited with status 3'}",
         "web.1 has failed on n1: exited with status 3"},
        {"{'eventType':'status_update_event','taskId':'web.1','taskStatus':'TASK_RUNNING'"
         ","
         "'host':'n1','appId':'/web','message':''}",
         "web.1 is running on n1"},
        {"{'eventType':'instance_changed_event','runSpecId':'/web','host':'n1'}", NULL},
        {"{'eventType':'health_status_changed_event','taskId':'web.1','alive':true}",
         "web.1 is healthy"},
        {"{'eventType':'deployment_info','plan':{'id':'d1'},'currentStep':{'actions':["
         "{'action':'StartApplication','app':'/a'},{'action':'Other','app':'/b'}]}}",
         "deployment d1: start /a, Other /b"},
        {"{'eventType':'deployment_failed','id':'d1','reason':'cancelled'}",
         "deployment d1 has ended early: cancelled"},
        {"{'eventType':'new_event','timestamp':'now','what':'this'}",
         "new_event what=this"},
        {"{}", ""},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct mu_buf json, out;
        mu_buf_init(&json, 1000);
        mu_buf_init(&out, 1000);
        for (const char *p = cases[i].event; *p != '\0'; p++) {
            (void)mu_buf_putc(&json, *p == '\'' ? '"' : *p);
        }
        json_t *event = json_loads(mu_buf_str(&json), 0, NULL);
        assert_non_null(event);
        assert_int_equal(cli_event_text(event, &out), cases[i].text != NULL);
        assert_string_equal(mu_buf_str(&out), cases[i].text != NULL ? cases[i].text : "");
        json_decref(event);
        mu_buf_release(&json);
        mu_buf_release(&out);
    }
}

static void graphs_tell_gaps_from_zero_and_mark_releases(void **state)
{
    (void)state;
    json_t *stats = json_pack(
        "{s:i, s:i, s:{s:[n,n,n,n], s:[i,n,i,i]}, s:[{s:i, s:s, s:i, s:s, s:b}]}",
        "from_ms", 0, "step_ms", 60000, "series", "mem", "cpus", 0, 1, 2, "releases",
        "at_ms", 120000, "app", "/web", "number", 7, "user", "\x1b[2J", "failed", true);
    struct mu_buf out;
    mu_buf_init(&out, 10000);
    assert_true(cli_graphs_write(stats, 1, &out));
    assert_string_equal(mu_buf_str(&out),
                        "CPU: at most 2 cores\n"
                        "                           █████████\n"
                        "                  ▄▄▄▄▄▄▄▄▄█████████\n"
                        "_________·········██████████████████\n"
                        "                  x\n"
                        "1970-01-01 00:00:00 UTC          now\n\n"
                        "· not measured   _ zero\n"
                        "x 1970-01-01 00:02:00  /web, version 7, by \\x1b[2J, failed\n");
    mu_buf_release(&out);
    json_decref(stats);
}

static void a_single_value_is_visible_in_a_long_graph(void **state)
{
    (void)state;
    for (int at = 0; at <= 100; at++) {
        json_t *points = json_array();
        for (int i = 0; i < 100; i++) {
            json_array_append_new(points, i == at ? json_real(0.001) : json_null());
        }
        json_t *stats = json_pack("{s:{s:o}}", "series", "errors", points);
        struct mu_buf out;
        mu_buf_init(&out, 10000);
        assert_int_equal(cli_graphs_write(stats, 40, &out), at < 100);
        assert_int_equal(strstr(mu_buf_str(&out), "█") != NULL, at < 100);
        mu_buf_release(&out);
        json_decref(stats);
    }
}

int main(void)
{
    (void)setlocale(LC_CTYPE, "C.UTF-8"); /* as cli/main.c does */
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(control_characters_become_visible),
        cmocka_unit_test(control_characters_in_json_become_json_escapes),
        cmocka_unit_test(task_output_is_escaped_except_for_newlines_tabs_and_colours),
        cmocka_unit_test(graphs_tell_gaps_from_zero_and_mark_releases),
        cmocka_unit_test(a_single_value_is_visible_in_a_long_graph),
        cmocka_unit_test(tables_align_their_columns),
        cmocka_unit_test(tables_fit_the_terminal),
        cmocka_unit_test(colours_do_not_change_the_widths),
        cmocka_unit_test(sizes_cpus_and_ages_are_printed_in_a_short_form),
        cmocka_unit_test(each_event_is_printed_as_a_line_unless_it_is_redundant),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
