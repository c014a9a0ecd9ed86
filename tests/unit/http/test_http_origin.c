/* A web page of another site must not change anything, so the server refuses such
 * requests. Other clients are not affected. */
#include "http_fixture.h"

#include <stdio.h>

#include "base/alloc.h"
#include "http/http_origin.h"

struct row {
    const char *method;
    const char *names[3], *values[3];
    bool may;
};

static void check(const struct row *r, const struct mu_strings *allowed)
{
    struct mu_http_header headers[4] = {{"Host", "master:8080"}};
    size_t count = 1;
    for (size_t i = 0; i < 3 && r->names[i] != NULL; i++) {
        headers[count++] = (struct mu_http_header){r->names[i], r->values[i]};
    }
    const struct mu_http_request req = {.struct_size = sizeof(req),
                                        .method = r->method,
                                        .headers = headers,
                                        .header_count = count};
    const char *site = NULL;
    bool may = http_origin_judge(&req, allowed, NULL, &site) == HTTP_ORIGIN_OK;
    if (may != r->may || (!may && site == NULL)) {
        fail_msg("%s %s: %s", r->method, r->names[0] == NULL ? "" : r->values[0],
                 may ? "allowed" : "refused");
    }
}

static void only_changes_from_other_sites_are_refused(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {"POST", {NULL}, {NULL}, true}, /* curl or a script */
        {"POST", {"Content-Type"}, {"text/plain"}, true},
        {"POST", {"Origin"}, {"http://evil.example"}, false},
        {"POST", {"Origin"}, {"http://evil.example:8080"}, false},
        /* Another port counts as another site. */
        {"POST", {"Origin"}, {"http://master"}, false},
        {"POST", {"Origin"}, {"http://master:8080.evil.example"}, false},
        {"POST", {"Origin"}, {"http://evil.example/master:8080"}, false},
        {"POST", {"Origin"}, {"null"}, false},
        {"POST", {"Origin"}, {""}, false},
        {"POST",
         {"Origin", "Content-Type"},
         {"http://evil.example", "application/json"},
         false},
        {"PUT", {"Origin"}, {"http://evil.example"}, false},
        {"PATCH", {"Origin"}, {"http://evil.example"}, false},
        {"DELETE", {"Origin"}, {"http://evil.example"}, false},
        {"GET", {"Origin"}, {"http://evil.example"}, true},
        {"OPTIONS", {"Origin"}, {"http://evil.example"}, true},
        /* A page could open a terminal with an upgraded connection. */
        {"GET", {"Origin", "Upgrade"}, {"http://evil.example", "websocket"}, false},
        {"GET", {"Origin", "Upgrade"}, {"null", "websocket"}, false},
        {"GET", {"Sec-Fetch-Site", "Upgrade"}, {"same-site", "x"}, false},
        {"GET", {"Origin", "Upgrade"}, {"http://master:8080", "websocket"}, true},
        {"GET", {"Upgrade"}, {"h2c"}, true},
        {"POST", {"Referer"}, {"http://evil.example/page"}, false},
        {"POST", {"Referer"}, {"http://master:8080/ui/"}, true},
        {"POST", {"Sec-Fetch-Site"}, {"cross-site"}, false},
        /* the server's own pages, also behind a proxy */
        {"POST", {"Origin"}, {"http://master:8080"}, true},
        {"POST", {"Origin"}, {"HTTP://Master:8080"}, true},
        {"POST",
         {"Origin", "Sec-Fetch-Site"},
         {"https://apps.example", "same-origin"},
         true},
        {"POST",
         {"Origin", "X-Forwarded-Host"},
         {"https://apps.example", "x, apps.example:443"},
         true},
        {"POST",
         {"Origin", "X-Forwarded-Host"},
         {"https://evil.example", "apps.example"},
         false},
        {"POST",
         {"Origin", "X-Muster-Passed-By"},
         {"http://standby:8080", "standby:8080"},
         true},
    };
    const struct mu_strings none = {0};
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        check(&rows[i], &none);
    }
}

static void allowed_origins_may_send_changes(void **state)
{
    (void)state;
    struct mu_strings some = {0};
    struct mu_strings all = {0};
    mu_strings_add(&some, "http://ui.example");
    mu_strings_add(&all, "*");
    check(&(struct row){"POST", {"Origin"}, {"http://ui.example"}, true}, &some);
    check(&(struct row){"POST", {"Origin"}, {"http://ui.example:81"}, false}, &some);
    check(&(struct row){"POST", {"Origin"}, {"http://evil.example"}, true}, &all);
    mu_strings_release(&some);
    mu_strings_release(&all);
}

/* The server refuses changes from other sites on every route, before it
 * calls a handler. */
static void a_change_from_another_site_gets_403_that_names_the_flag(void **state)
{
    (void)state;
    struct fx *f = fx_open(NULL);
    struct fx_answer a;
    fx_ask(f,
           "POST /echo HTTP/1.1\r\nHost: x\r\nOrigin: http://evil.example\r\n"
           "Content-Length: 2\r\n\r\nhi",
           &a);
    assert_int_equal(a.status, 403);
    assert_non_null(strstr(a.body, "http://evil.example"));
    assert_non_null(strstr(a.body, "--access_control_allow_origin"));
    fx_answer_release(&a);
    assert_int_equal(f->calls, 0);
    assert_int_equal(fx_status_of(f, "POST /echo HTTP/1.1\r\nHost: x\r\n"
                                     "Origin: http://x\r\nContent-Length: 2\r\n\r\nhi"),
                     200);
    http_server_allow_origins(f->server, (const char *[]){"http://ui.example"}, 1);
    assert_int_equal(
        fx_status_of(f, "POST /echo HTTP/1.1\r\nHost: x\r\nOrigin: http://ui.example\r\n"
                        "Content-Length: 2\r\n\r\nhi"),
        200);
    fx_close(f);
}

/* DNS rebinding: the browser has loaded an attacker's page, and the attacker has then
 * pointed the page's host name at this server. */
static void a_page_under_an_unknown_host_name_may_only_read(void **state)
{
    (void)state;
    static const struct {
        const char *host, *origin, *header;
        enum http_origin_verdict verdict;
    } rows[] = {
        {"evil.example.net:8080", "http://evil.example.net:8080", NULL,
         HTTP_ORIGIN_UNKNOWN_NAME},
        /* Such a page can set any of the headers that Muster uses. */
        {"evil.example.net", "http://evil.example.net", "X-Muster-Passed-By",
         HTTP_ORIGIN_UNKNOWN_NAME},
        {"evil.example.net", "http://evil.example.net", "X-Forwarded-Host",
         HTTP_ORIGIN_UNKNOWN_NAME},
        /* HTTPS is safe, because this server has no certificate for the attacker's
         * name. */
        {"muster.example.net", "https://muster.example.net", NULL, HTTP_ORIGIN_OK},
        {"muster.example.org:8080", "http://muster.example.org:8080", NULL,
         HTTP_ORIGIN_OK},
        {"10.0.0.1:8080", "http://10.0.0.1:8080", NULL, HTTP_ORIGIN_OK},
    };
    const struct mu_strings none = {0};
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        const struct mu_http_header headers[] = {{"Host", rows[i].host},
                                                 {"Origin", rows[i].origin},
                                                 {rows[i].header, rows[i].host}};
        struct mu_http_request req = {.struct_size = sizeof(req),
                                      .method = "POST",
                                      .headers = headers,
                                      .header_count = rows[i].header != NULL ? 3 : 2};
        const char *site = NULL;
        assert_int_equal(http_origin_judge(&req, &none, "m1.dc1.example.org", &site),
                         rows[i].verdict);
        req.method = "GET";
        assert_int_equal(http_origin_judge(&req, &none, "m1.dc1.example.org", &site),
                         HTTP_ORIGIN_OK);
    }
}

static void only_local_names_and_names_in_the_own_domain_are_trusted(void **state)
{
    (void)state;
    static const struct {
        const char *name, *hostname;
        bool is_ours;
    } rows[] = {
        {"localhost:8080", NULL, true},
        {"127.0.0.1", NULL, true},
        {"[::1]:8080", NULL, true},
        {"master:8080", NULL, true},
        {"muster.localhost", NULL, true},
        {"m1.eu-west-1.compute.internal:5050", NULL, true},
        {"muster.example.org", NULL, false},
        {"muster.example.org", "muster.example.org", true},
        {"MUSTER.example.org.:80", "m1.dc1.EXAMPLE.org", true},
        {"example.org", "m1.example.org", true},
        {"example.org.evil.net", "m1.example.org", false},
        {"badexample.org", "m1.example.org", false},
        {"127.0.0.1.evil.net", NULL, false},
        /* Everybody can register names below these two domains. */
        {"evil.co.uk", "m1.co.uk", false},
        {"evil.dyndns.org", "home.dyndns.org", false},
        {"evil.net", "10.0.0.1", false},
        {"", "m1.example.org", false},
        {":80", "m1.example.org", false},
        {".", "m1.example.org", false},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        if (http_name_is_ours(rows[i].name, strlen(rows[i].name), rows[i].hostname) !=
            rows[i].is_ours) {
            fail_msg("'%s' on '%s'", rows[i].name, rows[i].hostname);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_changes_from_other_sites_are_refused),
        cmocka_unit_test(allowed_origins_may_send_changes),
        cmocka_unit_test(a_change_from_another_site_gets_403_that_names_the_flag),
        cmocka_unit_test(a_page_under_an_unknown_host_name_may_only_read),
        cmocka_unit_test(only_local_names_and_names_in_the_own_domain_are_trusted),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
