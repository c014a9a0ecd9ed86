/* Functions that need neither host nor core: label selectors, query parameters, the
 * Accept header, text lists, statistics of tasks, and the texts of a diff. */
#include "kit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <muster/json_writer.h>

#include "definitions/changes/hiding.h"
#include "definitions/changes/lines.h"
#include "endpoints/selector.h"
#include "kit/hops.h"
#include "requests/arguments.h"
#include "requests/standby.h"
#include "rows/endpoint_lines.h"
#include "rows/task_stats.h"

static void selectors_match_as_marathons_do(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        bool matches;
    } cases[] = {
        {"foo==one", true},
        {"foo == one", true},
        {" foo  ==  one ", true},
        {"foo==two", false},
        {"foo!=two", true},
        {"foo!=one", false},
        {"gone!=one", false},
        {"gone notin (one)", false},
        {"foo", true},
        {"gone", false},
        {"foo in (one, two, three\\ is\\ cool)", true},
        {"cool in (one, three\\ is\\ cool)", true},
        {"foo in (two)", false},
        {"foo notin (two,three)", true},
        {"foo notin(one)", false},
        {"\\{\\{\\{ in (\\*\\*\\*)", true},
        {"foo==one, bla!=one, existence", true},
        {"foo==one, bla==one", false},
        {"in==1", true},
    };
    struct mu_pairs labels = {0};
    mu_pairs_add(&labels, "foo", "one");
    mu_pairs_add(&labels, "bla", "two");
    mu_pairs_add(&labels, "existence", "");
    mu_pairs_add(&labels, "cool", "three is cool");
    mu_pairs_add(&labels, "{{{", "***");
    mu_pairs_add(&labels, "in", "1");
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct mrt_selector s;
        struct mu_error err;
        if (mrt_selector_parse(cases[i].text, &s, &err) < 0) {
            fail_msg("'%s': %s", cases[i].text, err.text);
        }
        if (mrt_selector_matches(&s, &labels) != cases[i].matches) {
            fail_msg("'%s'", cases[i].text);
        }
        mrt_selector_release(&s);
    }
    mu_pairs_release(&labels);
}

static void bad_selectors_are_refused_with_a_reason(void **state)
{
    (void)state;
    static const char *const texts[] = {"foo some (one)",
                                        "foo in one",
                                        "foo test",
                                        "",
                                        ",",
                                        "foo,",
                                        "foo=one",
                                        "foo in (",
                                        "foo in ()",
                                        "foo in (a",
                                        "==x",
                                        "foo==",
                                        "\\",
                                        "foo in (a,)",
                                        "foo == a b",
                                        "foo in (a) b"};
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        struct mrt_selector s;
        struct mu_error err = {0};
        if (mrt_selector_parse(texts[i], &s, &err) != MU_E_INVALID) {
            fail_msg("the invalid selector '%s' was accepted", texts[i]);
        }
        assert_non_null(strstr(err.text, "expected"));
        mrt_selector_release(&s);
    }
}

static struct mu_http_request with_query(const char *query)
{
    return (struct mu_http_request){.query = query};
}

static void boolean_query_parameters_accept_several_spellings_of_true(void **state)
{
    (void)state;
    static const struct {
        const char *query;
        bool value;
    } cases[] = {{"force", true},      {"force=true", true}, {"force=True", true},
                 {"force=TRUE", true}, {"force=1", true},    {"force=", true},
                 {"a=b&force", true},  {"force=yes", false}, {"force=false", false},
                 {"force=0", false},   {"force=%zz", false}};
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct mu_http_request req = with_query(cases[i].query);
        assert_true(mrt_query_flag(&req, "force", false) == cases[i].value);
    }
    struct mu_http_request req = with_query("x");
    assert_true(mrt_query_flag(&req, "force", true));
    assert_false(mrt_query_flag(&req, "force", false));
}

static void the_accept_header_selects_json_text_or_an_event_stream(void **state)
{
    (void)state;
    static const struct {
        const char *accept;
        enum mrt_form form;
        bool events;
    } cases[] = {
        {NULL, MRT_FORM_JSON, true},
        {"", MRT_FORM_JSON, true},
        {"*/*", MRT_FORM_JSON, true},
        {"text/plain", MRT_FORM_TEXT, false},
        {"TEXT/PLAIN", MRT_FORM_TEXT, false},
        {"application/json", MRT_FORM_JSON, false},
        {"text/plain, */*", MRT_FORM_TEXT, false},
        {"text/plain;q=0.5, application/json", MRT_FORM_JSON, false},
        {"application/json;q=0.5, text/plain", MRT_FORM_TEXT, false},
        {"application/json, text/plain", MRT_FORM_JSON, false},
        {"text/plain, application/json", MRT_FORM_TEXT, false},
        {"text/*", MRT_FORM_TEXT, false},
        {"text/plain;q=0", MRT_FORM_JSON, false},
        {"text/plain;q=0.3;x=y,*/*;q=0.8", MRT_FORM_JSON, false},
        {"text/event-stream", MRT_FORM_JSON, true},
        {"text/html, text/event-stream", MRT_FORM_JSON, true},
        {"text/event-stream;q=0", MRT_FORM_JSON, false},
        {"text/html,application/xhtml+xml,*/*;q=0.8", MRT_FORM_JSON, false},
        {";;;,,,", MRT_FORM_JSON, false},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        const struct mu_http_header header = {"accept", cases[i].accept};
        const struct mu_http_request req = {.headers = &header,
                                            .header_count = cases[i].accept != NULL};
        if (mrt_accepted_form(&req) != cases[i].form) {
            fail_msg("'%s'", cases[i].accept);
        }
        if (mrt_accepts_events(&req) != cases[i].events) {
            fail_msg("mrt_accepts_events() is wrong for the Accept header '%s'",
                     cases[i].accept);
        }
    }
}

static void embed_values_count_only_with_an_allowed_prefix(void **state)
{
    (void)state;
    static const char *const both[] = {"apps.", "", NULL};
    static const char *const full[] = {"group.apps.", NULL};
    struct mu_http_request req =
        with_query("embed=apps.counts&embed=lastTaskFailure&embed=x&embed=apps.");
    assert_int_equal(mrt_query_embed(&req, both),
                     MRT_EMBED_COUNTS | MRT_EMBED_LAST_FAILURE);
    assert_int_equal(mrt_query_embed(&req, full), 0);
    req = with_query("embed=group.apps.tasks");
    assert_int_equal(mrt_query_embed(&req, full),
                     MRT_EMBED_TASKS | MRT_EMBED_DEPLOYMENTS);
    assert_true(mrt_query_has(&req, "embed", "group.apps.tasks"));
    assert_false(mrt_query_has(&req, "embed", "group"));
}

static void the_port_is_removed_from_a_peer_address(void **state)
{
    (void)state;
    char ip[64];
    plug_hops_peer_ip("127.0.0.1:4711", ip, sizeof(ip));
    assert_string_equal(ip, "127.0.0.1");
    plug_hops_peer_ip("[::1]:80", ip, sizeof(ip));
    assert_string_equal(ip, "::1");
    plug_hops_peer_ip("", ip, sizeof(ip));
    assert_string_equal(ip, "");
}

static void only_running_tasks_are_endpoints(void **state)
{
    (void)state;
    struct mu_app *app =
        kit_app("{\"id\":\"/a/b\",\"cmd\":\"x\",\"ports\":[9000,9001]}", NULL);
    struct mrt_tasks_text t = {.app = app};
    const uint16_t ports[] = {31000, 31001};
    struct mu_app_task_row row = {
        .host = "h", .ports = ports, .port_count = 2, .state = MU_TASK_RUNNING};
    struct mu_buf out;
    mu_buf_init(&out, 4096);
    mrt_tasks_text_write(&t, &out);
    assert_string_equal(mu_buf_str(&out), "a_b\t9000\t\na_b\t9001\t\n");
    mu_buf_clear(&out);
    mrt_tasks_text_add(&t, &row);
    row.state = MU_TASK_STAGING;
    mrt_tasks_text_add(&t, &row);
    row.state = MU_TASK_RUNNING;
    row.host = "i";
    row.port_count = 1; /* fewer ports than the app defines */
    mrt_tasks_text_add(&t, &row);
    mrt_tasks_text_write(&t, &out);
    assert_string_equal(mu_buf_str(&out),
                        "a_b\t9000\th:31000\ti:31000\t\na_b\t9001\th:31001\t\n");
    mrt_tasks_text_release(&t);
    mu_buf_release(&out);
    mu_app_unref(app);
}

static void statistics_split_tasks_by_configuration(void **state)
{
    (void)state;
    struct mu_app app = {.last_scaling_ms = 300, .last_config_ms = 200};
    struct mrt_task_stats s = {.app = &app, .now_ms = 10000};
    struct mu_app_task_row row = {
        .state = MU_TASK_RUNNING, .started_ms = 4000, .version_ms = 100};
    mrt_task_stats_add(&s, &row); /* an old version, runs for 6 s */
    row.version_ms = 200;
    row.started_ms = 8000;
    mrt_task_stats_add(&s, &row); /* the latest configuration, runs for 2 s */
    row.version_ms = 300;
    row.state = MU_TASK_STAGING;
    row.started_ms = 0;
    mrt_task_stats_add(&s, &row); /* launched after the last scaling */
    struct mu_buf out;
    struct mu_jw w;
    mu_buf_init(&out, 4096);
    mu_jw_init(&w, &out);
    mrt_task_stats_write(&w, &s);
    json_t *got = json_loads(mu_buf_str(&out), 0, NULL);
    json_t *wanted = json_loads("{\"startedAfterLastScaling\":{\"stats\":{\"counts\":{"
                                "\"staged\":1,\"running\":0,\"healthy\":0,"
                                "\"unhealthy\":0}}},\"withLatestConfig\":{\"stats\":{"
                                "\"counts\":{\"staged\":1,\"running\":1,"
                                "\"healthy\":0,\"unhealthy\":0},\"lifeTime\":{"
                                "\"averageSeconds\":2,\"medianSeconds\":2}}},"
                                "\"withOutdatedConfig\":{\"stats\":{\"counts\":{"
                                "\"staged\":0,\"running\":1,\"healthy\":0,"
                                "\"unhealthy\":0},\"lifeTime\":{\"averageSeconds\":6,"
                                "\"medianSeconds\":6}}},\"totalSummary\":{"
                                "\"stats\":{\"counts\":{\"staged\":1,\"running\":2,"
                                "\"healthy\":0,\"unhealthy\":0},\"lifeTime\":{"
                                "\"averageSeconds\":4,\"medianSeconds\":4}}}}",
                                0, NULL);
    kit_assert_json(got, wanted, "taskStats");
    json_decref(got);
    json_decref(wanted);
    mu_buf_release(&out);
    mrt_task_stats_release(&s);
}

static void the_median_age_does_not_depend_on_the_order_of_the_tasks(void **state)
{
    (void)state;
    enum { PRIME = 31 };
    struct mu_app app = {0};
    for (int64_t stride = 1; stride < PRIME; stride++) {
        struct mrt_task_stats s = {.app = &app, .now_ms = 100000};
        struct mu_buf out;
        struct mu_jw w;
        /* The ages are 1, 1, 2, 2, ... 15, 15 seconds, or those without one 1. */
        for (int64_t i = 1; i < PRIME; i++) {
            int64_t n = i * stride % PRIME;
            const struct mu_app_task_row row = {.started_ms =
                                                    s.now_ms - (n + 1) / 2 * 1000};
            if (n > 1 || stride % 2 == 0) {
                mrt_task_stats_add(&s, &row);
            }
        }
        mu_buf_init(&out, 4096);
        mu_jw_init(&w, &out);
        mrt_task_stats_write(&w, &s);
        assert_non_null(strstr(mu_buf_str(&out), "\"medianSeconds\":8}"));
        mu_buf_release(&out);
        mrt_task_stats_release(&s);
    }
}

static void passwords_are_hidden_in_texts(void **state)
{
    (void)state;
    static const struct {
        const char *text, *shown; /* shown NULL: the same */
    } cases[] = {
        {"", NULL},
        {"postgres://u:p@db/x", "postgres://(hidden)@db/x"},
        {"u:p/w@tcp(db:3306)/x", "u:(hidden)@tcp(db:3306)/x"},
        {"redis://:a/b@c@db:1 x@y", "redis://(hidden)@db:1 x@y"},
        {"https://ghp_1@git/x", "https://(hidden)@git/x"},
        {"https://registry/@scope/x", NULL},
        {"http://h/x?a=1&token=2", "http://h/x?a=1&token=(hidden)"},
        {"run --api-key abc --port 1", "run --api-key (hidden) --port 1"},
        {"env DB_PASS='a b' run", "env DB_PASS='(hidden)' run"},
        {"db.password=a b", "db.password=(hidden)"},
        {"run --requirepass \"$PASSWORD\"", NULL},
        {"secret: $2a$10$abc", "secret: (hidden)"},
        {"port 1\nrequirepass a b\n", "port 1\nrequirepass (hidden)\n"},
        {"{\"clientSecret\": \"a\\\"b\", \"n\": 1}",
         "{\"clientSecret\": \"(hidden)\", \"n\": 1}"},
        {"-H Authorization: Bearer x", "-H Authorization: (hidden)"},
        {"<password>a b</password>", "<password>(hidden)"},
        {"a\n-----BEGIN EC PRIVATE KEY-----\nx\n-----END EC PRIVATE KEY-----\nb",
         "a\n(hidden)\n(hidden)\n(hidden)\nb"},
        {"AUTHOR=x KEYBOARD=y the password is", NULL},
        {"password=", NULL},
        {"password='", NULL},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        char *shown = mrt_text_hidden(cases[i].text);
        assert_string_equal(shown,
                            cases[i].shown != NULL ? cases[i].shown : cases[i].text);
        free(shown);
    }
}

static void texts_are_compared_line_by_line(void **state)
{
    (void)state;
    static const struct {
        const char *before, *after;
        size_t budget;
        const char *lines;
    } cases[] = {
        {"", "", 99, ""},
        {"", "a\n", 99, "@@ -1 +1 @@|+a|"},
        {"a\n", "", 99, "@@ -1 +1 @@|-a|"},
        {"a\n", "a\na\n", 99, "@@ -1 +1 @@| a|+a|"},
        {"a\n", "a", 99, "@@ -1 +1 @@|-a|+a|\\ no line break at the end|"},
        {"a\nb\nc\nd\ne\n", "b\nc\nd\nf\n", 99,
         "@@ -1 +1 @@|-a| b|@@ -4 +3 @@| d|-e|+f|"},
        {"a\nb\n", "b\nc\n", 8, "@@ -1 +1 @@|-a|-b|+b|+c|"},
        {"token: 1\n", "token: 2\n", 99,
         "@@ -1 +1 @@|-token: (hidden)|+token: (hidden)|"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct mu_strings lines = {0};
        struct mu_buf all;
        size_t budget = cases[i].budget;
        mu_buf_init(&all, 1000);
        mrt_lines_compare(cases[i].before, cases[i].after, &budget, &lines);
        for (size_t k = 0; k < lines.count; k++) {
            (void)mu_buf_printf(&all, "%s|", lines.v[k]);
        }
        assert_string_equal(mu_buf_str(&all), cases[i].lines);
        mu_buf_release(&all);
        mu_strings_release(&lines);
    }
}

static void only_a_leader_that_has_just_begun_looks_often_at_kept_requests(void **state)
{
    (void)state;
    assert_int_equal(mrt_standby_pause_ms(true, 0), 1);
    assert_int_equal(mrt_standby_pause_ms(true, 100), 1);
    assert_int_equal(mrt_standby_pause_ms(true, 1000), MRT_STANDBY_POLL_MS);
    assert_int_equal(mrt_standby_pause_ms(false, 0), MRT_STANDBY_POLL_MS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(selectors_match_as_marathons_do),
        cmocka_unit_test(bad_selectors_are_refused_with_a_reason),
        cmocka_unit_test(boolean_query_parameters_accept_several_spellings_of_true),
        cmocka_unit_test(the_accept_header_selects_json_text_or_an_event_stream),
        cmocka_unit_test(embed_values_count_only_with_an_allowed_prefix),
        cmocka_unit_test(the_port_is_removed_from_a_peer_address),
        cmocka_unit_test(only_running_tasks_are_endpoints),
        cmocka_unit_test(statistics_split_tasks_by_configuration),
        cmocka_unit_test(the_median_age_does_not_depend_on_the_order_of_the_tasks),
        cmocka_unit_test(passwords_are_hidden_in_texts),
        cmocka_unit_test(texts_are_compared_line_by_line),
        cmocka_unit_test(only_a_leader_that_has_just_begun_looks_often_at_kept_requests),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
