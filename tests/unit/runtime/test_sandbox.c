/* Downloads into a sandbox, from servers and through a proxy. The servers and the proxy
 * run in the test's loop and have loopback addresses. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include <muster/plugin.h>

#include "agent/driver/sandbox.h"
#include "base/alloc.h"
#include "extension/fetcher/launch.h"
#include "host/host.h"
#include "http/http_server.h"
#include "lib/test_host.h"

extern const struct mu_plugin mu_plugin;

enum { WAIT_MS = TEST_LIMIT_MS, STALL_MS = 200, PIECES = 40, PIECE_MS = 20 };

/* The requests that a server got. `last` is "METHOD HOST AUTHORIZATION" of the newest
 * request. */
struct seen {
    unsigned count;
    char last[256];
};

struct fixture {
    struct test_host *th;
    char *sandbox;
    uint16_t port, other_port, proxy_port; /* 127.0.0.1, 127.0.0.2, 127.0.0.1 */
    struct seen first, other, proxy;
    char location[256];              /* of /moved */
    struct mu_http_exchange *stream; /* of /slow and /stuck */
    unsigned pieces;                 /* number of pieces sent */
    uint64_t piece_ms, pause_ms;     /* time of the last piece; longest pause */
    struct fetcher fetcher;
    struct sandbox_job *job;
    bool is_done;
    int status;
    char text[512];
};

/* ---- servers ---- */

static struct seen *note(struct fixture *x, const struct mu_http_request *r)
{
    struct seen *seen = strcmp(r->listener, "first") == 0   ? &x->first
                        : strcmp(r->listener, "other") == 0 ? &x->other
                                                            : &x->proxy;
    const char *host = mu_http_header_get(r->headers, r->header_count, "Host");
    const char *auth = mu_http_header_get(r->headers, r->header_count, "Authorization");
    seen->count++;
    snprintf(seen->last, sizeof(seen->last), "%s %s %s", r->method, host,
             auth == NULL ? "-" : auth);
    return seen;
}

static void
on_file(void *arg, struct mu_http_exchange *exchange, const struct mu_http_request *r)
{
    struct fixture *x = arg;
    (void)note(x, r);
    x->th->host->http_reply(exchange, 200, NULL, 0, r->listener, strlen(r->listener));
}

static void
on_moved(void *arg, struct mu_http_exchange *exchange, const struct mu_http_request *r)
{
    struct fixture *x = arg;
    const struct mu_http_header location = {"Location", x->location};
    (void)note(x, r);
    x->th->host->http_reply(exchange, 302, &location, 1, "it has moved", 12);
}

static void send_piece(void *arg)
{
    struct fixture *x = arg;
    const struct mu_host *host = x->th->host;
    (void)host->http_stream_write(x->stream, "x", 1);
    uint64_t now_ms = host->now_ms(host);
    uint64_t pause_ms = x->pieces == 0 ? 0 : now_ms - x->piece_ms;
    x->pause_ms = pause_ms > x->pause_ms ? pause_ms : x->pause_ms;
    x->piece_ms = now_ms;
    if (++x->pieces == PIECES) {
        host->http_stream_end(x->stream);
    } else {
        (void)host->timer_start(host, PIECE_MS, send_piece, x);
    }
}

/* The whole answer takes several times as long as the longest silence that a download
 * allows. */
static void
on_slow(void *arg, struct mu_http_exchange *exchange, const struct mu_http_request *r)
{
    struct fixture *x = arg;
    (void)note(x, r);
    x->stream = exchange;
    x->th->host->http_stream_begin(exchange, 200, NULL, 0, false);
    send_piece(x);
}

/* Send one byte, and then nothing. */
static void
on_stuck(void *arg, struct mu_http_exchange *exchange, const struct mu_http_request *r)
{
    struct fixture *x = arg;
    (void)note(x, r);
    x->th->host->http_stream_begin(exchange, 200, NULL, 0, false);
    (void)x->th->host->http_stream_write(exchange, "x", 1);
}

static uint16_t serve(struct fixture *x, const char *listener, const char *ip)
{
    const struct mu_host *host = x->th->host;
    struct mu_error err;
    uint16_t port = 0;
    if (host->http_route(host, listener, "GET", "/file", on_file, x, &err) < 0 ||
        host->http_route(host, listener, "GET", "/moved", on_moved, x, &err) < 0 ||
        host->http_route(host, listener, "GET", "/slow", on_slow, x, &err) < 0 ||
        host->http_route(host, listener, "GET", "/stuck", on_stuck, x, &err) < 0 ||
        http_server_listen(x->th->http, listener, ip, 0, NULL, &port, &err) < 0) {
        fail_msg("%s", err.text);
    }
    return port;
}

/* ---- life ---- */

static const char *const variables[] = {"http_proxy",  "HTTP_PROXY", "https_proxy",
                                        "HTTPS_PROXY", "all_proxy",  "ALL_PROXY",
                                        "no_proxy",    "NO_PROXY"};

static void clear_environment(void)
{
    for (size_t i = 0; i < sizeof(variables) / sizeof(variables[0]); i++) {
        unsetenv(variables[i]);
    }
}

static int setup(void **state)
{
    struct fixture *x = MU_NEW(struct fixture);
    clear_environment();
    x->th = test_host_open();
    x->sandbox = mu_xasprintf("%s/sandbox", x->th->work_dir);
    x->fetcher.host = x->th->host;
    x->fetcher.stall_ms = WAIT_MS;
    fetcher_open(&x->fetcher, FETCHER_PATH);
    assert_int_equal(rt_host_offer(x->th->host, MU_FETCHER, mu_plugin.interfaces[0].table,
                                   &x->fetcher, NULL),
                     0);
    x->port = serve(x, "first", "127.0.0.1");
    x->other_port = serve(x, "other", "127.0.0.2");
    x->proxy_port = serve(x, "proxy", "127.0.0.1");
    *state = x;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *x = *state;
    clear_environment();
    fetcher_close(&x->fetcher);
    test_host_close(x->th);
    free(x->sandbox);
    free(x);
    return 0;
}

/* ---- fetching ---- */

static void on_prepared(void *arg, int status, const char *text)
{
    struct fixture *x = arg;
    x->is_done = true;
    x->status = status;
    snprintf(x->text, sizeof(x->text), "%s", text);
}

static void begin(struct fixture *x, const char *before_port, const char *after_port)
{
    mu_auto_free char *uri = mu_xasprintf("%s:%u%s", before_port, x->port, after_port);
    struct mu_uri one = {.uri = uri};
    const struct mu_uris uris = {.v = &one, .count = 1};
    x->is_done = false;
    const struct sandbox_wish wish = {.dir = x->sandbox, .uris = &uris};
    x->job = sandbox_prepare(x->th->host, &wish, on_prepared, x);
}

static void fetch(struct fixture *x, const char *before_port, const char *after_port)
{
    begin(x, before_port, after_port);
    assert_true(test_host_run_until(x->th, &x->is_done, WAIT_MS));
}

static void assert_fetched(const struct fixture *x, const char *name, const char *wanted)
{
    char got[64] = "";
    if (x->status != 0) {
        fail_msg("%s", x->text);
    }
    mu_auto_free char *path = mu_xasprintf("%s/%s", x->sandbox, name);
    FILE *f = fopen(path, "r");
    assert_non_null(f);
    got[fread(got, 1, sizeof(got) - 1, f)] = '\0';
    fclose(f);
    assert_string_equal(got, wanted);
}

static void assert_refused(const struct fixture *x, const char *reason)
{
    assert_true(x->status < 0);
    if (strstr(x->text, reason) == NULL) {
        fail_msg("'%s' is not in '%s'", reason, x->text);
    }
}

static void a_download_does_not_follow_a_link_out_of_the_sandbox(void **state)
{
    struct fixture *x = *state;
    mu_auto_free char *outside = mu_xasprintf("%s/outside", x->th->work_dir);
    mu_auto_free char *link = mu_xasprintf("%s/file", x->sandbox);
    assert_int_equal(mkdir(x->sandbox, 0755), 0);
    assert_int_equal(symlink(outside, link), 0);
    fetch(x, "http://127.0.0.1", "/file");
    assert_refused(x, "is a link that leads out of the sandbox");
    assert_int_equal(access(outside, F_OK), -1);
    assert_int_equal(unlink(link), 0);
    assert_int_equal(symlink("inside", link), 0);
    mu_auto_free char *inside = mu_xasprintf("%s/inside", x->sandbox);
    FILE *f = fopen(inside, "w");
    assert_non_null(f);
    fclose(f);
    fetch(x, "http://127.0.0.1", "/file");
    assert_fetched(x, "inside", "first");
}

/* ---- redirects ---- */

static void a_redirect_is_followed_and_the_file_keeps_its_name(void **state)
{
    struct fixture *x = *state;
    strcpy(x->location, "/file");
    fetch(x, "http://127.0.0.1", "/moved");
    assert_fetched(x, "moved", "first");
    snprintf(x->location, sizeof(x->location), "http://127.0.0.2:%u/file", x->other_port);
    fetch(x, "http://127.0.0.1", "/moved");
    assert_fetched(x, "moved", "other");
}

static void a_redirect_loop_fails_after_ten_redirects(void **state)
{
    struct fixture *x = *state;
    strcpy(x->location, "/moved");
    fetch(x, "http://127.0.0.1", "/moved");
    assert_refused(x, "Maximum (10) redirects followed");
    assert_int_equal(x->first.count, 11);
}

static void a_redirect_to_a_file_or_ftp_url_is_refused(void **state)
{
    struct fixture *x = *state;
    mu_auto_free char *secret = mu_xasprintf("%s/secret", x->th->work_dir);
    FILE *f = fopen(secret, "w");
    assert_non_null(f);
    fputs("secret", f);
    fclose(f);
    snprintf(x->location, sizeof(x->location), "file://%s", secret);
    fetch(x, "http://127.0.0.1", "/moved");
    assert_refused(x, "Protocol \"file\"");
    snprintf(x->location, sizeof(x->location), "ftp://127.0.0.1:%u/file", x->port);
    fetch(x, "http://127.0.0.1", "/moved");
    assert_refused(x, "Protocol \"ftp\"");
    /* Two requests for /moved. The redirects to other protocols were not followed. */
    assert_int_equal(x->first.count, 2);
}

static void a_password_is_not_passed_on_to_another_host(void **state)
{
    struct fixture *x = *state;
    mu_auto_free char *own = mu_xasprintf("GET 127.0.0.1:%u Basic dXNlcjpvcGVu", x->port);
    mu_auto_free char *others = mu_xasprintf("GET 127.0.0.2:%u -", x->other_port);
    strcpy(x->location, "/file");
    fetch(x, "http://user:open@127.0.0.1", "/moved");
    assert_fetched(x, "moved", "first");
    assert_string_equal(x->first.last, own);
    snprintf(x->location, sizeof(x->location), "http://127.0.0.2:%u/file", x->other_port);
    fetch(x, "http://user:open@127.0.0.1", "/moved");
    assert_fetched(x, "moved", "other");
    assert_string_equal(x->first.last, own);
    assert_string_equal(x->other.last, others);
}

static void error_texts_hide_the_password_of_a_url(void **state)
{
    struct fixture *x = *state;
    fetch(x, "http://user:open@127.0.0.1", "/absent");
    assert_refused(x, "http://***@127.0.0.1");
    strcpy(x->location, "/moved");
    fetch(x, "http://user:open@127.0.0.1", "/moved");
    assert_refused(x, "http://***@127.0.0.1");
    assert_null(strstr(x->text, "open"));
}

/* ---- slow servers ---- */

static void a_slow_download_is_not_cut_off(void **state)
{
    struct fixture *x;
    bool has_stalled;
    do {
        x = *state;
        x->fetcher.stall_ms = STALL_MS;
        fetch(x, "http://127.0.0.1", "/slow");
        /* A busy machine can pause this process, including the server. In that case,
         * repeat the test. */
        has_stalled = x->pause_ms >= STALL_MS / 2;
        if (has_stalled) {
            assert_int_equal(teardown(state), 0);
            assert_int_equal(setup(state), 0);
        }
    } while (has_stalled);
    assert_fetched(x, "slow", "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx");
    assert_int_equal(x->first.count, 1);
}

static void a_download_that_stalls_fails_and_the_error_names_its_url(void **state)
{
    struct fixture *x = *state;
    x->fetcher.stall_ms = STALL_MS;
    fetch(x, "http://user:open@127.0.0.1", "/stuck");
    assert_refused(x, "http://***@127.0.0.1");
    assert_refused(x, "/stuck': no data received for");
    assert_refused(x, "after 1 bytes");
}

/* The progress of a download, as sandbox_progress() reports it. */
struct look {
    struct fixture *x;
    uint64_t mark;
    char text[256];
    bool is_done;
};

static void look_until_data_came(void *arg)
{
    struct look *l = arg;
    struct mu_buf text;
    mu_buf_init(&text, sizeof(l->text) - 1);
    l->mark = sandbox_progress(l->x->job, &text);
    strcpy(l->text, mu_buf_str(&text));
    mu_buf_release(&text);
    l->is_done = l->mark > 0;
    if (!l->is_done) {
        (void)l->x->th->host->timer_start(l->x->th->host, 1, look_until_data_came, l);
    }
}

static void a_download_reports_its_progress_and_can_be_cancelled(void **state)
{
    struct fixture *x = *state;
    struct look l = {.x = x};
    begin(x, "http://user:open@127.0.0.1", "/stuck");
    look_until_data_came(&l);
    assert_true(test_host_run_until(x->th, &l.is_done, WAIT_MS));
    mu_auto_free char *wanted =
        mu_xasprintf("fetching 'http://***@127.0.0.1:%u/stuck': 1 bytes", x->port);
    assert_string_equal(l.text, wanted);
    sandbox_cancel(x->job);
    assert_true(test_host_run_until(x->th, &x->is_done, WAIT_MS));
    assert_true(x->status < 0);
}

/* ---- proxies ---- */

static void set_proxy(const struct fixture *x, const char *variable)
{
    mu_auto_free char *url = mu_xasprintf("http://127.0.0.1:%u", x->proxy_port);
    assert_int_equal(setenv(variable, url, 1), 0);
}

static void the_proxy_of_the_environment_is_used(void **state)
{
    struct fixture *x = *state;
    mu_auto_free char *wanted = mu_xasprintf("GET 127.0.0.1:%u -", x->port);
    set_proxy(x, "http_proxy");
    fetch(x, "http://127.0.0.1", "/file");
    assert_fetched(x, "file", "proxy");
    assert_string_equal(x->proxy.last, wanted);
    assert_int_equal(x->first.count, 0);
}

static void hosts_in_no_proxy_are_asked_directly(void **state)
{
    static const char *const names[] = {"no_proxy", "NO_PROXY"};
    struct fixture *x = *state;
    set_proxy(x, "http_proxy");
    for (size_t i = 0; i < 2; i++) {
        setenv(names[i], "host.example,127.0.0.1", 1);
        fetch(x, "http://127.0.0.1", "/file");
        assert_fetched(x, "file", "first");
        unsetenv(names[i]);
    }
    assert_int_equal(x->proxy.count, 0);
    setenv("no_proxy", "127.0.0.1", 1);
    snprintf(x->location, sizeof(x->location), "http://127.0.0.2:%u/file", x->other_port);
    /* The proxy settings apply to each host in a chain of redirects. */
    fetch(x, "http://127.0.0.1", "/moved");
    assert_fetched(x, "moved", "proxy");
}

/* The test's proxy refuses CONNECT. It is enough to see that the client sent CONNECT. */
static void https_has_a_proxy_of_its_own(void **state)
{
    static const char *const names[] = {"https_proxy", "HTTPS_PROXY"};
    struct fixture *x = *state;
    for (size_t i = 0; i < 2; i++) {
        set_proxy(x, names[i]);
        fetch(x, "https://127.0.0.1", "/file");
        assert_refused(x, "CONNECT");
        unsetenv(names[i]);
    }
    set_proxy(x, "https_proxy");
    fetch(x, "http://127.0.0.1", "/file");
    assert_fetched(x, "file", "first");
}

/* ---- the program ---- */

static void the_agent_keeps_its_fetcher_when_an_upgrade_replaces_the_file(void **state)
{
    struct fixture *x = *state;
    mu_auto_free char *path = mu_xasprintf("%s/muster-fetcher", x->th->work_dir);
    fetcher_close(&x->fetcher);
    fetcher_open(&x->fetcher, path);
    fetch(x, "http://127.0.0.1", "/file");
    assert_refused(x, "/muster-fetcher' in '");
    assert_int_equal(symlink(FETCHER_PATH, path), 0);
    fetch(x, "http://127.0.0.1", "/file");
    assert_fetched(x, "file", "first");
    fetcher_close(&x->fetcher);
    fetcher_open(&x->fetcher, path);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(symlink("/bin/false", path), 0);
    fetch(x, "http://127.0.0.1", "/file");
    assert_fetched(x, "file", "first");
}

/* ---- a quick worker ---- */

static struct {
    mu_cb done;
    void *arg;
    struct fetcher *fetcher;
} late;

/* Run the work at once, as a worker thread that ends before the caller continues. */
static int work_at_once(const struct mu_host *host, mu_cb work, mu_cb done, void *arg)
{
    (void)host;
    work(arg);
    late.done = done;
    late.arg = arg;
    return 0;
}

static void expect_failed_fetch(const struct mu_host *h, const char *name, double delta)
{
    (void)h;
    assert_string_equal(name, "containerizer/fetcher/task_fetches_failed");
    assert_int_equal((int)delta, 1);
}

static const void *find_fetcher(const struct mu_host *h, const char *name, void **out)
{
    (void)h, (void)name;
    *out = late.fetcher;
    return mu_plugin.interfaces[0].table;
}

static void an_error_that_comes_at_once_is_reported(void **state)
{
    struct fixture *x = *state;
    const struct mu_host quick = {.work = work_at_once,
                                  .counter_add = expect_failed_fetch,
                                  .find_interface = find_fetcher};
    x->fetcher.host = &quick;
    late.fetcher = &x->fetcher;
    char path[] = "/no/such/file";
    struct mu_uri missing = {.uri = path};
    const struct mu_uris uris = {.v = &missing, .count = 1};
    const struct sandbox_wish wish = {.dir = x->sandbox, .uris = &uris};
    (void)sandbox_prepare(&quick, &wish, on_prepared, x);
    late.done(late.arg);
    assert_true(x->is_done);
    assert_int_equal(x->status, -ENOENT);
}

/* The volume's disk may be unmounted. With a new, empty directory, the task would start
 * without its data. */
static void a_missing_volume_is_not_replaced_by_an_empty_one(void **state)
{
    struct fixture *x = *state;
    const struct mu_uris uris = {0};
    struct mu_resources r = {0};
    static const char role[] = "web dynamic=web,ops volume=data-1,ops,data,rw";
    assert_int_equal(mu_resources_add_scalar(&r, "disk", role, 1000, NULL), 0);
    const struct sandbox_wish wish = {
        .dir = x->sandbox, .uris = &uris, .work_dir = x->th->work_dir, .resources = &r};
    (void)sandbox_prepare(x->th->host, &wish, on_prepared, x);
    assert_true(test_host_run_until(x->th, &x->is_done, WAIT_MS));
    assert_int_equal(x->status, MU_E_UNAVAILABLE);
    assert_non_null(strstr(x->text, "volumes/roles/web/data-1"));
    mu_auto_free char *path = mu_xasprintf("%s/volumes", x->th->work_dir);
    assert_int_not_equal(access(path, F_OK), 0);
    mu_resources_release(&r);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_download_does_not_follow_a_link_out_of_the_sandbox),
        TEST(a_redirect_is_followed_and_the_file_keeps_its_name),
        TEST(a_redirect_loop_fails_after_ten_redirects),
        TEST(a_redirect_to_a_file_or_ftp_url_is_refused),
        TEST(a_password_is_not_passed_on_to_another_host),
        TEST(error_texts_hide_the_password_of_a_url),
        TEST(a_slow_download_is_not_cut_off),
        TEST(a_download_that_stalls_fails_and_the_error_names_its_url),
        TEST(a_download_reports_its_progress_and_can_be_cancelled),
        TEST(the_proxy_of_the_environment_is_used),
        TEST(hosts_in_no_proxy_are_asked_directly),
        TEST(https_has_a_proxy_of_its_own),
        TEST(the_agent_keeps_its_fetcher_when_an_upgrade_replaces_the_file),
        TEST(an_error_that_comes_at_once_is_reported),
        TEST(a_missing_volume_is_not_replaced_by_an_empty_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
