/* What `muster compose` says about logs, releases and jobs. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include <muster/time.h>

#include "base/alloc.h"
#include "base/utf8.h"
#include "cli/compose/job_status.h"
#include "cli/output/excerpt.h"
#include "cli/projects/numbers.h"

/* The caller owns the result. */
static json_t *parse_with_single_quotes(const char *text)
{
    mu_auto_free char *copy = mu_xstrdup(text);
    for (char *quote; (quote = strchr(copy, '\'')) != NULL;) {
        *quote = '"';
    }
    json_t *json = json_loads(copy, 0, NULL);
    assert_non_null(json);
    return json;
}

/* Feed the log byte by byte. The caller releases the result. */
static struct mu_strings excerpt_of(const char *log)
{
    struct cli_excerpt e = {0};
    struct mu_strings lines = {0};
    for (; *log != '\0'; log++) {
        cli_excerpt_add(&e, log, 1);
    }
    cli_excerpt_add(&e, "\n", 1);
    cli_excerpt_lines(&e, &lines);
    cli_excerpt_release(&e);
    return lines;
}

static void an_excerpt_has_the_beginning_and_the_end(void **state)
{
    static const struct {
        int count, kept;
        const char *eleventh;
    } rows[] = {{11, 11, "11"}, {40, 40, "11"}, {41, 41, "[...]"}, {1000, 41, "[...]"}};
    (void)state;
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        MU_AUTO_BUF(log, 8192);
        for (int n = 1; n <= rows[i].count; n++) {
            assert_int_equal(mu_buf_printf(&log, "%d\n", n), 0);
        }
        struct mu_strings lines = excerpt_of(mu_buf_str(&log));
        assert_int_equal(lines.count, rows[i].kept);
        assert_string_equal(lines.v[0], "1");
        assert_string_equal(lines.v[10], rows[i].eleventh);
        for (int k = 11; k < rows[i].kept; k++) {
            mu_auto_free char *number =
                mu_xasprintf("%d", rows[i].count - rows[i].kept + k + 1);
            assert_string_equal(lines.v[k], number);
        }
        mu_strings_release(&lines);
    }
}

static void an_excerpt_has_no_escape_sequences(void **state)
{
    static const char *const rows[][2] = {
        {"\x1b[91mnpm: not found\n\x1b[0m", "npm: not found"},
        {"a\x1b[1;38:5:9mb\x1b[2Kc", "abc"},
        {"\x1b[3\n\tat Main\r\n", " at Main"},
    };
    (void)state;
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        struct mu_strings lines = excerpt_of(rows[i][0]);
        assert_int_equal(lines.count, 1);
        assert_string_equal(lines.v[0], rows[i][1]);
        mu_strings_release(&lines);
    }
}

static void a_long_line_continues_with_whole_characters(void **state)
{
    (void)state;
    MU_AUTO_BUF(log, 8192);
    for (int i = 0; i < 500; i++) {
        assert_int_equal(mu_buf_puts(&log, "\xe2\x82\xac"), 0);
    }
    struct mu_strings lines = excerpt_of(mu_buf_str(&log));
    size_t len = 0;
    for (size_t i = 0; i < lines.count; i++) {
        assert_true(mu_utf8_is_valid(lines.v[i], strlen(lines.v[i])));
        len += strlen(lines.v[i]);
    }
    assert_int_equal(len, log.len);
    mu_strings_release(&lines);
}

static void a_rollback_names_only_a_release_that_runs_whole(void **state)
{
#define OWN "{'number':5,'deploymentId':'d','outcome':'failed','rolledBack':true"
#define GOOD "{'number':3,'outcome':'succeeded'}"
    static const struct {
        const char *releases;
        int own, restored;
    } rows[] = {
        {"[{'number':6,'outcome':'succeeded'}," OWN "}," GOOD "]", 5, 3},
        {"[" OWN "},{'number':4,'outcome':'failed','rolledBack':true}," GOOD "]", 5, 3},
        {"[" OWN "},{'number':4,'outcome':'failed'}," GOOD "]", 5, 0},
        {"[" OWN ",'ahead':['/a/db']}," GOOD "]", 5, 0},
        {"[" OWN "}]", 5, 0},
        {"[" GOOD "]", 0, 0},
    };
    (void)state;
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        json_auto_t *releases = parse_with_single_quotes(rows[i].releases);
        const struct cli_release_numbers n = cli_release_numbers_find(releases, "d");
        assert_int_equal(n.own, rows[i].own);
        assert_int_equal(n.restored, rows[i].restored);
    }
}

static void a_job_is_up_only_while_its_task_runs(void **state)
{
#define DAILY "'schedule':{'cron':'0 3 * * *','timezone':'Asia/Tokyo','enabled':"
    static const char *const rows[][3] = {
        {"{'activeRun':{'status':'ACTIVE'}}", "running", "Up"},
        {"{'activeRun':{'status':'STARTING','waitsFor':'No quota.'}}", "created",
         "Waiting. No quota."},
        {"{'activeRun':{'status':'ACTIVE','waitsFor':'It pulls.','waitKind':'start'}}",
         "created", "Waiting. It pulls."},
        {"{'activeRun':{'status':'ACTIVE','waitsFor':'No news.','unknown':true}}",
         "unknown", "Unknown. No news."},
        {"{" DAILY "true},'nextAt':'2026-01-05T18:00:00.000Z'}", "scheduled",
         "Scheduled (0 3 * * * Asia/Tokyo), next run in 9h"},
        {"{" DAILY "false},'lastRun':{'status':'FAILED'}}", "exited",
         "Paused (0 3 * * * Asia/Tokyo), last run failed"},
        {"{'lastRun':{'status':'SUCCESS'}}", "exited", "Exited (0)"},
    };
    (void)state;
    int64_t now_ms;
    assert_int_equal(mu_time_parse("2026-01-05T09:00:00Z", &now_ms, NULL), 0);
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        json_auto_t *job = parse_with_single_quotes(rows[i][0]);
        const struct verb_job_status status = verb_job_status(job, now_ms);
        assert_string_equal(status.state, rows[i][1]);
        assert_string_equal(status.text, rows[i][2]);
        free(status.text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_excerpt_has_the_beginning_and_the_end),
        cmocka_unit_test(an_excerpt_has_no_escape_sequences),
        cmocka_unit_test(a_long_line_continues_with_whole_characters),
        cmocka_unit_test(a_rollback_names_only_a_release_that_runs_whole),
        cmocka_unit_test(a_job_is_up_only_while_its_task_runs),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
