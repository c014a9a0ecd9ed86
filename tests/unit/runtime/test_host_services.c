/* Smaller services that plugins get through struct mu_host: metrics, random numbers,
 * reports of failures, HTTP requests, and the function table itself. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include <muster/buf.h>

#include "host/host.h"
#include "http/http_listener.h"
#include "lib/test_host.h"

static void append_metric(void *arg, const char *name, double value)
{
    assert_int_equal(mu_buf_printf(arg, "%s=%g ", name, value), 0);
}

static void metrics_come_out_sorted_and_summed(void **state)
{
    (void)state;
    struct test_host *th = test_host_open();
    char name[16];
    for (int i = 0; i < 200; i++) { /* more than the first allocation holds */
        snprintf(name, sizeof(name), "n/%03d", (i * 37) % 200);
        th->host->gauge_set(th->host, name, i);
    }
    th->host->counter_add(th->host, "a/count", 2);
    th->host->counter_add(th->host, "a/count", 3);
    th->host->gauge_set(th->host, "b", 7);
    th->host->gauge_set(th->host, "b", 8);
    struct mu_buf out;
    mu_buf_init(&out, 100000);
    th->host->metrics_each(th->host, append_metric, &out);
    assert_true(strncmp(mu_buf_str(&out), "a/count=5 b=8 n/000=0 n/001=", 28) == 0);
    mu_buf_release(&out);
    test_host_close(th);
}

static void report_once(void *arg)
{
    rt_host_gauge_once(arg, "z", 9); /* the last value of a name counts */
    rt_host_gauge_once(arg, "b/2", 2);
    rt_host_gauge_once(arg, "a", 1);
    rt_host_gauge_once(arg, "z", 3);
}

static void a_gauge_set_with_gauge_once_is_gone_in_the_next_listing(void **state)
{
    (void)state;
    struct test_host *th = test_host_open();
    struct mu_buf out;
    mu_buf_init(&out, 1000);
    th->host->gauge_set(th->host, "b", 0);
    th->host->gauge_set(th->host, "c", 0);
    rt_host_set_metrics_source(th->rt, report_once, th->rt);
    th->host->metrics_each(th->host, append_metric, &out);
    assert_string_equal(mu_buf_str(&out), "a=1 b=0 b/2=2 c=0 z=3 ");
    mu_buf_clear(&out);
    rt_host_set_metrics_source(th->rt, NULL, NULL);
    th->host->metrics_each(th->host, append_metric, &out);
    assert_string_equal(mu_buf_str(&out), "b=0 c=0 ");
    mu_buf_release(&out);
    test_host_close(th);
}

static void random_numbers_differ(void **state)
{
    (void)state;
    struct test_host *th = test_host_open();
    uint64_t seen[200];
    for (int i = 0; i < 200; i++) {
        seen[i] = th->host->random(th->host);
        for (int k = 0; k < i; k++) {
            assert_true(seen[i] != seen[k]);
        }
    }
    test_host_close(th);
}

static void failure_of_a_plugin_reaches_the_core_with_its_reason(void **state)
{
    (void)state;
    struct test_host *th = test_host_open();
    const struct mu_host *view = rt_host_view(th->rt, "election_test");
    assert_ptr_not_equal(view, th->host);
    struct mu_error err;
    mu_fail(&err, MU_E_UNAVAILABLE, "no server left");
    view->failed(view, &err);
    assert_true(th->failed);
    assert_string_equal(th->reason.text, "no server left");
    assert_ptr_equal(rt_host_get(th->rt), th->host);
    test_host_close(th);
}

static void the_host_has_its_abi_version_work_dir_and_all_functions(void **state)
{
    (void)state;
    struct test_host *th = test_host_open();
    assert_int_equal(th->host->struct_size, sizeof(struct mu_host));
    assert_int_equal(th->host->abi_major, MU_ABI_MAJOR);
    assert_int_equal(th->host->abi_minor, MU_ABI_MINOR);
    assert_string_equal(th->host->work_dir(th->host), th->work_dir);
    assert_ptr_equal(th->host->loop(th->host), th->loop);
    /* No entry of the table is NULL, so a plugin may call every one. */
    const unsigned char *bytes = (const unsigned char *)th->host;
    for (size_t at = offsetof(struct mu_host, log); at < sizeof(struct mu_host);
         at += sizeof(void *)) {
        void *entry;
        memcpy(&entry, bytes + at, sizeof(entry));
        if (entry == NULL) {
            fail_msg("entry at offset %zu is NULL", at);
        }
    }
    test_host_close(th);
}

struct talk {
    struct test_host *th;
    int status;
    int headers_seen;
    bool has_location;
    char body[64];
    bool done;
};

static void
on_ping(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct talk *t = arg;
    assert_string_equal(req->path, "/ping");
    t->th->host->http_reply(x, 200, NULL, 0, "pong", 4);
}

static void
on_headers(void *arg, int status, const struct mu_http_header *headers, size_t count)
{
    struct talk *t = arg;
    (void)headers, (void)count;
    assert_int_equal(status, 200);
    t->headers_seen++;
}

static void on_answer(void *arg, const struct mu_http_answer *answer)
{
    struct talk *t = arg;
    t->status = answer->status;
    t->has_location =
        mu_http_header_get(answer->headers, answer->header_count, "Location") != NULL;
    if (answer->body != NULL) {
        snprintf(t->body, sizeof(t->body), "%s", answer->body);
    }
    t->done = true;
}

static void only_the_short_call_makes_routes_vital_by_their_pattern(void **state)
{
    (void)state;
    static const struct {
        const char *pattern;
        uint32_t size; /* 0: http_route() */
        bool is_vital;
        enum http_body_limit body;
    } rows[] = {
        {"/api/v1/log/{name}", 0, true, HTTP_BODY_USUAL},
        {"/state", 0, false, HTTP_BODY_USUAL},
        {"/master/health", sizeof(struct mu_http_route), false, HTTP_BODY_OPEN},
    };
    struct test_host *th = test_host_open();
    const struct mu_host *h = th->host;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        const char *path = rows[i].pattern;
        const struct mu_http_route route = {.struct_size = rows[i].size,
                                            .action = MU_ACTION_OPEN,
                                            .listener = "master",
                                            .method = "GET",
                                            .pattern = path,
                                            .handler = on_ping};
        assert_int_equal(rows[i].size == 0 ? h->http_route(h, "master", "GET", path,
                                                           on_ping, NULL, NULL)
                                           : h->http_serve(h, &route, NULL),
                         0);
        struct http_route_match m;
        assert_int_equal(http_router_match(http_listener_get(th->http, "master")->router,
                                           "GET", path, strlen(path), &m),
                         HTTP_ROUTE_FOUND);
        assert_int_equal(m.target.is_vital, rows[i].is_vital);
        assert_int_equal(m.target.body, rows[i].body);
    }
    test_host_close(th);
}

static void plugin_can_serve_and_send_http_requests(void **state)
{
    (void)state;
    struct test_host *th = test_host_open();
    struct talk t = {.th = th};
    struct mu_error err;
    uint16_t port = test_host_listen(th, "master");
    assert_int_equal(
        th->host->http_route(th->host, "master", "GET", "/ping", on_ping, &t, &err), 0);
    char url[64];
    snprintf(url, sizeof(url), "http://127.0.0.1:%u/ping", port);
    const struct mu_http_ask ask = {.struct_size = sizeof(ask),
                                    .method = "GET",
                                    .url = url,
                                    .on_done = on_answer,
                                    .arg = &t};
    struct mu_http_call *call = NULL;
    assert_int_equal(th->host->http_request(th->host, &ask, &call, &err), 0);
    assert_false(t.done);
    assert_true(test_host_run_until(th, &t.done, TEST_LIMIT_MS));
    assert_int_equal(t.status, 200);
    assert_string_equal(t.body, "pong");
    test_host_close(th);
}

static void
on_moved(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct talk *t = arg;
    const struct mu_http_header location = {"Location", "/ping"};
    (void)req;
    t->th->host->http_reply(x, 302, &location, 1, NULL, 0);
}

/* Request /moved with MU_HTTP_FOLLOW. struct_size is the size of the request's struct. */
static void ask_moved(struct talk *t)
{
    struct test_host *th = test_host_open();
    struct mu_error err;
    uint16_t port = test_host_listen(th, "master");
    t->th = th;
    assert_int_equal(
        th->host->http_route(th->host, "master", "GET", "/moved", on_moved, t, &err), 0);
    assert_int_equal(
        th->host->http_route(th->host, "master", "GET", "/ping", on_ping, t, &err), 0);
    char url[64];
    snprintf(url, sizeof(url), "http://127.0.0.1:%u/moved", port);
    const struct mu_http_ask ask = {.struct_size = sizeof(ask),
                                    .method = "GET",
                                    .url = url,
                                    .on_headers = on_headers,
                                    .on_done = on_answer,
                                    .arg = t,
                                    .bits = MU_HTTP_FOLLOW};
    struct mu_http_call *call = NULL;
    assert_int_equal(th->host->http_request(th->host, &ask, &call, &err), 0);
    assert_true(test_host_run_until(th, &t->done, TEST_LIMIT_MS));
    test_host_close(th);
}

static void the_caller_sees_only_the_final_answer_of_a_redirect(void **state)
{
    (void)state;
    struct talk t = {0};
    ask_moved(&t);
    assert_int_equal(t.status, 200);
    assert_string_equal(t.body, "pong");
    assert_int_equal(t.headers_seen, 1);
    assert_false(t.has_location);
}

/* If the host followed the redirect of a POST, the change would happen at an address that
 * the caller did not name. */
static void a_post_that_would_follow_redirects_is_refused(void **state)
{
    (void)state;
    struct test_host *th = test_host_open();
    struct mu_error err;
    const struct mu_http_ask ask = {.struct_size = sizeof(ask),
                                    .method = "POST",
                                    .url = "http://127.0.0.1:1/",
                                    .on_done = on_answer,
                                    .bits = MU_HTTP_FOLLOW};
    struct mu_http_call *call = NULL;
    assert_int_equal(th->host->http_request(th->host, &ask, &call, &err), MU_E_INVALID);
    test_host_close(th);
}

static void request_under_way_is_cancelled_when_the_host_closes(void **state)
{
    (void)state;
    struct test_host *th = test_host_open();
    struct talk t = {.th = th};
    struct mu_error err;
    const struct mu_http_ask ask = {.struct_size = sizeof(ask),
                                    .method = "GET",
                                    .url = "http://127.0.0.1:1/",
                                    .on_done = on_answer,
                                    .arg = &t};
    struct mu_http_call *call = NULL;
    assert_int_equal(th->host->http_request(th->host, &ask, &call, &err), 0);
    test_host_close(th);
    assert_true(t.done);
    assert_true(t.status < 0);
}

static void a_request_to_a_missing_unix_socket_fails_at_once(void **state)
{
    (void)state;
    struct test_host *th = test_host_open();
    struct mu_error err;
    const struct mu_http_ask ask = {.struct_size = sizeof(ask),
                                    .method = "GET",
                                    .url = "http://localhost/version",
                                    .unix_socket = "/nowhere/docker.sock",
                                    .on_done = on_answer};
    assert_int_equal(th->host->http_request(th->host, &ask, NULL, &err), -ENOENT);
    assert_string_equal(err.text, mu_strerror(-ENOENT));
    test_host_close(th);
}

static void relative_work_dir_is_refused(void **state)
{
    (void)state;
    struct test_host *th = test_host_open();
    const struct rt_host_config config = {
        .loop = th->loop, .work_dir = "var", .log_fd = -1};
    struct rt_host *rt = NULL;
    struct mu_error err;
    assert_true(rt_host_open(&config, &rt, &err) < 0);
    assert_non_null(strstr(err.text, "'var'"));
    assert_null(rt);
    test_host_close(th);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(metrics_come_out_sorted_and_summed),
        cmocka_unit_test(a_gauge_set_with_gauge_once_is_gone_in_the_next_listing),
        cmocka_unit_test(random_numbers_differ),
        cmocka_unit_test(failure_of_a_plugin_reaches_the_core_with_its_reason),
        cmocka_unit_test(the_host_has_its_abi_version_work_dir_and_all_functions),
        cmocka_unit_test(only_the_short_call_makes_routes_vital_by_their_pattern),
        cmocka_unit_test(plugin_can_serve_and_send_http_requests),
        cmocka_unit_test(the_caller_sees_only_the_final_answer_of_a_redirect),
        cmocka_unit_test(a_post_that_would_follow_redirects_is_refused),
        cmocka_unit_test(request_under_way_is_cancelled_when_the_host_closes),
        cmocka_unit_test(a_request_to_a_missing_unix_socket_fails_at_once),
        cmocka_unit_test(relative_work_dir_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
