/* Requests of plugins with a CA and a client certificate, to a server that demands such a
 * certificate. All requests of a test use one host, so connections could be reused. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "host/host.h"
#include "http/http_server.h"
#include "lib/certs.h"
#include "lib/test_host.h"
#include "tls/tls_context.h"

static struct {
    char dir[64], url[64], plain_url[64];
    struct tls_context *context;
    struct test_host *th;
    char peer[64]; /* of the last request that has arrived */
    bool is_done;
    int status;
    struct mu_error err;
} t;

static void
on_request(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    /* The server would change "http://" into "https://". */
    mu_auto_free char *place = mu_xasprintf("HTTP%s", t.plain_url + 4);
    const struct mu_http_header to_plain = {"Location", place};
    (void)arg;
    (void)snprintf(t.peer, sizeof(t.peer), "%s", req->peer);
    t.th->host->http_reply(x, req->query[0] != '\0' ? 302 : 200, &to_plain, 1, "", 0);
}

static void on_done(void *arg, const struct mu_http_answer *answer)
{
    (void)arg;
    t.status = answer->status;
    (void)mu_fail(&t.err, -1, "%s", answer->error_text != NULL ? answer->error_text : "");
    t.is_done = true;
}

static struct mu_http_ask good(void)
{
    return (struct mu_http_ask){.struct_size = sizeof(struct mu_http_ask),
                                .method = "GET",
                                .url = t.url,
                                .connect_timeout_ms = TEST_LIMIT_MS,
                                .on_done = on_done,
                                .ca_file = "ca.pem",
                                .cert_file = "client.pem",
                                .key_file = "client.key"};
}

static int ask(struct mu_http_ask what)
{
    t.is_done = false;
    t.peer[0] = '\0';
    t.status = t.th->host->http_request(t.th->host, &what, NULL, &t.err);
    assert_true(t.status < 0 || test_host_run_until(t.th, &t.is_done, TEST_LIMIT_MS));
    return t.status;
}

static void expect_refusal(struct mu_http_ask what, const char *words)
{
    if (ask(what) >= 0 || strstr(t.err.text, words) == NULL) {
        fail_msg("expected '%s', got %d: %s", words, t.status, t.err.text);
    }
}

static int setup(void **state)
{
    (void)state;
    certs_make_dir(t.dir);
    certs_make_usual(t.dir);
    certs_make(&(struct certs_ask){t.dir, "client", "ca", "DNS:client", false});
    certs_make(&(struct certs_ask){t.dir, "other", NULL, NULL, false});
    certs_make(&(struct certs_ask){t.dir, "stranger", "other", "DNS:stranger", false});
    assert_int_equal(chdir(t.dir), 0);
    const struct tls_settings settings = {.cert_file = "server.pem",
                                          .key_file = "server.key",
                                          .ca_file = "ca.pem",
                                          .require_client_cert = true};
    uint16_t port = 0;
    assert_int_equal(tls_context_create(&settings, &t.context, &t.err), 0);
    t.th = test_host_open();
    const struct mu_host *h = t.th->host;
    assert_int_equal(http_server_listen(t.th->http, "master", "127.0.0.1", 0, t.context,
                                        &port, &t.err),
                     0);
    (void)snprintf(t.url, sizeof(t.url), "https://127.0.0.1:%u/x", port);
    (void)snprintf(t.plain_url, sizeof(t.plain_url), "http://127.0.0.1:%u/x",
                   test_host_listen(t.th, "master"));
    assert_int_equal(h->http_route(h, "master", "GET", "/x", on_request, NULL, &t.err),
                     0);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    test_host_close(t.th);
    tls_context_destroy(t.context);
    certs_remove_dir(t.dir);
    return 0;
}

static void the_same_files_reuse_the_connection(void **state)
{
    (void)state;
    assert_int_equal(ask(good()), 200);
    mu_auto_free char *first = mu_xstrdup(t.peer);
    assert_int_equal(ask(good()), 200);
    assert_string_equal(t.peer, first);
}

static void other_files_never_use_an_open_connection(void **state)
{
    (void)state;
    static const struct {
        const char *ca, *cert, *key, *words;
    } rows[] = {
        {NULL, "client.pem", "client.key", "certificate"},
        {"other.pem", "client.pem", "client.key", "the CA 'other.pem'"},
        {"client.key", "client.pem", "client.key", "the CA 'client.key'"},
        {"/dev/null", "client.pem", "client.key", "the CA '/dev/null'"},
        {"gone.pem", "client.pem", "client.key", "'gone.pem': No such file"},
        {"ca.pem", NULL, NULL, "GET https://"},
        {"ca.pem", "stranger.pem", "stranger.key", "the certificate 'stranger.pem'"},
        {"ca.pem", "client.pem", "stranger.key", "the key 'stranger.key'"},
        {"ca.pem", "client.pem", "/dev/null", "the key '/dev/null'"},
        {"ca.pem", "client.key", "client.key", "the certificate 'client.key'"},
        {"ca.pem", "client.pem", "gone.key", "'gone.key': No such file"},
        {"ca.pem", "client.pem", NULL,
         "'client.pem': give a client certificate together"},
        {"ca.pem", NULL, "client.key",
         "'client.key': give a client certificate together"},
    };
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        struct mu_http_ask what = good();
        assert_int_equal(ask(what), 200);
        what.ca_file = rows[i].ca;
        what.cert_file = rows[i].cert;
        what.key_file = rows[i].key;
        expect_refusal(what, rows[i].words);
        assert_string_equal(t.peer, "");
    }
}

static void a_replaced_file_takes_effect_at_once(void **state)
{
    (void)state;
    assert_int_equal(ask(good()), 200);
    assert_int_equal(rename("other.pem", "ca.pem"), 0);
    expect_refusal(good(), "the CA 'ca.pem'");
}

static void the_files_are_never_ignored(void **state)
{
    (void)state;
    struct mu_http_ask what = good();
    what.bits = MU_HTTP_TO_MEMBER;
    expect_refusal(what, "not a member");
    what.bits = MU_HTTP_FOLLOW;
    what.url = t.plain_url;
    expect_refusal(what, "https://");
    mu_auto_free char *redirects = mu_xasprintf("%s?away", t.url);
    what.url = redirects;
    expect_refusal(what, "\"http\"");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(the_same_files_reuse_the_connection),
        TEST(other_files_never_use_an_open_connection),
        TEST(a_replaced_file_takes_effect_at_once),
        TEST(the_files_are_never_ignored),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
