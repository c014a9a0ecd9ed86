/* The gate (core/access/gate.h) finds out who sent an HTTP request, and decides whether
 * to refuse the request. */
#include "unit/base/cm.h"

#include <stdio.h>
#include <string.h>

#include "access/acls.h"
#include "access/gate.h"
#include "access/rate_limits.h"
#include "access/token.h"
#include "credentials/credentials.h"
#include "http/http_share.h"

static struct {
    uint64_t now_ms;
    double refused; /* metric http/refused/rate */
    struct mu_buf log;
} world;

static uint64_t now_ms(const struct mu_host *h)
{
    (void)h;
    return world.now_ms;
}

static int64_t wall_ms(const struct mu_host *h)
{
    return (int64_t)now_ms(h) + 1700000000000;
}

static uint64_t random_number(const struct mu_host *h)
{
    (void)h;
    return 7;
}

MU_PRINTF(4, 5)
static void
write_log(const struct mu_host *h, int level, const char *message, const char *fmt, ...)
{
    char text[1024];
    va_list ap;
    (void)h;
    (void)level;
    va_start(ap, fmt);
    (void)vsnprintf(text, sizeof(text), fmt, ap);
    va_end(ap);
    (void)mu_buf_printf(&world.log, "%s: %s\n", message, text);
}

static void counter_add(const struct mu_host *h, const char *name, double delta)
{
    (void)h;
    assert_string_equal(name, "http/refused/rate");
    world.refused += delta;
}

static const struct mu_host host = {.log = write_log,
                                    .now_ms = now_ms,
                                    .wall_ms = wall_ms,
                                    .random = random_number,
                                    .counter_add = counter_add};

#define KEY "the key of all tokens"
static const char rules[] =
    "{\"view_apps\": [{\"principals\": {\"values\": [\"reader\", \"ops\"]}, \"apps\": "
    "{\"values\": [\"/a/%\"]}}, {\"principals\": {\"type\": \"NONE\"}, \"apps\": "
    "{\"type\": "
    "\"ANY\"}}],"
    "\"change_apps\": [{\"principals\": {\"values\": [\"ops\"]}, \"apps\": {\"type\": "
    "\"ANY\"}}, {\"principals\": {\"type\": \"NONE\"}, \"apps\": {\"type\": \"ANY\"}}],"
    "\"get_endpoints\": [{\"principals\": {\"type\": \"NONE\"}, \"paths\": {\"values\": "
    "[\"/metrics/snapshot\"]}}]}";

struct fixture {
    struct credentials *users;
    struct acls *acls;
    struct rate_limits *rates;
    struct access_gate *gate;
    struct http_gate functions;
};

static struct fixture open_gate_with(const char *acls, const char *rates)
{
    struct fixture f = {0};
    struct mu_error err;
    world.now_ms = 1000;
    world.refused = 0;
    mu_buf_init(&world.log, 1 << 20);
    assert_int_equal(
        credentials_parse("ops 1234\nreader abcd\nmaster m\n", &f.users, &err), 0);
    assert_true(acls == NULL || acls_parse(acls, &f.acls, &err) == 0);
    assert_true(rates == NULL || rate_limits_parse(rates, &f.rates, &err) == 0);
    const struct access_gate_config cfg = {
        .host = &host,
        .users = {f.users},
        .token_key = KEY,
        .token_key_len = strlen(KEY),
        .permissions = {.acls = f.acls, .member = "master"},
        .must_sign_in = {false, true, true, true},
        .marathon_realm = "Mesosphere",
        .rates = f.rates,
    };
    f.gate = access_gate_create(&cfg);
    f.functions = access_gate_functions(f.gate);
    return f;
}

static struct fixture open_gate(const char *acls)
{
    return open_gate_with(acls, NULL);
}

static void close_gate(struct fixture *f)
{
    access_gate_destroy(f->gate);
    credentials_destroy(f->users);
    acls_destroy(f->acls);
    rate_limits_destroy(f->rates);
    mu_buf_release(&world.log);
}

struct answer {
    int status; /* 0: the gate accepted the request */
    char text[320], challenge[160], principal[100], retry_after[24];
};

/* Send a request with one header, or with no header if `name` is NULL. */
static struct answer ask_path(const struct fixture *f,
                              const char *listener,
                              const char *path,
                              enum mu_action action,
                              const char *name,
                              const char *value)
{
    const struct mu_http_header headers[] = {{"Host", "x"}, {name, value}};
    const struct mu_http_request request = {.method = "POST",
                                            .path = path,
                                            .peer = "10.0.0.1:4711",
                                            .listener = listener,
                                            .headers = headers,
                                            .header_count = name != NULL ? 2 : 1};
    const struct http_visit visit = {.request = &request, .action = action};
    const char *principal = NULL;
    struct http_refusal no = {0};
    struct answer a = {0};
    if (!f->functions.check(f->functions.arg, &visit, &principal, &no)) {
        a.status = no.status;
        (void)snprintf(a.text, sizeof(a.text), "%s", no.text);
        (void)snprintf(a.challenge, sizeof(a.challenge), "%s",
                       no.challenge != NULL ? no.challenge : "");
        (void)snprintf(a.retry_after, sizeof(a.retry_after), "%s",
                       no.retry_after != NULL ? no.retry_after : "");
    }
    (void)snprintf(a.principal, sizeof(a.principal), "%s",
                   principal != NULL ? principal : "");
    return a;
}

static struct answer ask_port(const struct fixture *f,
                              const char *listener,
                              enum mu_action action,
                              const char *name,
                              const char *value)
{
    return ask_path(f, listener, "/metrics/snapshot", action, name, value);
}

static struct answer
ask(const struct fixture *f, enum mu_action action, const char *name, const char *value)
{
    return ask_port(f, "master", action, name, value);
}

static struct answer as(const struct fixture *f,
                        enum mu_action action,
                        const char *principal,
                        const char *secret)
{
    struct mu_buf value;
    mu_buf_init(&value, 1000);
    access_authorization_append(&value, principal, secret);
    struct answer a = ask(f, action, "Authorization", value.data);
    mu_buf_release(&value);
    return a;
}

static void only_the_right_password_is_accepted(void **state)
{
    (void)state;
    struct fixture f = open_gate(NULL);
    assert_int_equal(ask(&f, MU_ACTION_OPEN, NULL, NULL).status, 0);
    struct answer none = ask(&f, MU_ACTION_READ, NULL, NULL);
    assert_int_equal(none.status, 401);
    assert_string_equal(none.challenge, "Basic realm=\"mesos-master-readonly\"");
    struct answer wrong = as(&f, MU_ACTION_CHANGE, "ops", "abcd");
    assert_int_equal(wrong.status, 401);
    assert_string_equal(wrong.challenge, "Basic realm=\"mesos-master-readwrite\"");
    struct answer right = as(&f, MU_ACTION_CHANGE, "ops", "1234");
    assert_int_equal(right.status, 0);
    assert_string_equal(right.principal, "ops");
    static const char *const malformed[] = {"",         "Basic",       "Basic ",
                                            "Basic !!", "Basic b3Bz",  "Digest x",
                                            "Bearer x", "Bearer a.b.c"};
    for (size_t i = 0; i < sizeof(malformed) / sizeof(malformed[0]); i++) {
        assert_int_equal(ask(&f, MU_ACTION_READ, "Authorization", malformed[i]).status,
                         401);
    }
    /* "ops:1234", a NUL byte and "x" */
    assert_int_equal(
        ask(&f, MU_ACTION_READ, "Authorization", "Basic b3BzOjEyMzQAeA==").status, 401);
    close_gate(&f);
}

static void scripts_of_a_page_get_no_challenge(void **state)
{
    (void)state;
    struct fixture f = open_gate(NULL);
    static const struct mu_http_header marks[] = {
        {"X-Requested-With", "XMLHttpRequest"},
        {"Sec-WebSocket-Key", "dGhlIHNhbXBsZSBub25jZQ=="},
    };
    for (size_t i = 0; i < sizeof(marks) / sizeof(marks[0]); i++) {
        struct answer a = ask(&f, MU_ACTION_READ, marks[i].name, marks[i].value);
        assert_int_equal(a.status, 401);
        assert_string_equal(a.challenge, "");
    }
    close_gate(&f);
}

static void after_five_wrong_passwords_a_client_has_to_wait(void **state)
{
    (void)state;
    struct fixture f = open_gate(NULL);
    char password[8];
    for (int i = 0; i < 5; i++) {
        (void)snprintf(password, sizeof(password), "%d", i);
        assert_int_equal(as(&f, MU_ACTION_READ, "ops", password).status, 401);
    }
    struct answer a = as(&f, MU_ACTION_READ, "ops", "1234");
    assert_int_equal(a.status, 429);
    assert_string_equal(a.text, "too many failed attempts to sign in, try again in 1 s");
    assert_string_equal(a.retry_after, "1");
    assert_int_equal(as(&f, MU_ACTION_READ, "reader", "abcd").status, 0);
    world.now_ms += 1000;
    assert_int_equal(as(&f, MU_ACTION_READ, "ops", "1234").status, 0);
    assert_non_null(
        strstr(world.log.data, "sign-in refused: principal=ops from=10.0.0.1"));
    assert_null(strstr(world.log.data, "1234"));
    close_gate(&f);
}

static void keep_session(void *arg, int status, const char *text)
{
    mu_buf_clear(arg);
    (void)mu_buf_puts(arg, status == MU_E_INVALID ? "wrong" : text);
}

static void bearer_tokens_and_session_cookies_are_accepted(void **state)
{
    (void)state;
    struct fixture f = open_gate(NULL);
    char name[] = "robot";
    const struct token_claims claims = {.principal = name, .expires_at = 1700000060};
    struct mu_buf value;
    mu_buf_init(&value, 5000);
    (void)mu_buf_puts(&value, "Bearer ");
    token_append(&value, &claims, KEY, strlen(KEY));
    struct answer a = ask(&f, MU_ACTION_READ, "Authorization", value.data);
    assert_int_equal(a.status, 0);
    assert_string_equal(a.principal, "robot");

    struct mu_buf session;
    int seconds = MU_SESSION_SECONDS;
    mu_buf_init(&session, 5000);
    access_gate_sign_in(f.gate, "10.0.0.2:1", "reader", "1234", keep_session, &session);
    assert_string_equal(session.data, "wrong");
    access_gate_sign_in(f.gate, "10.0.0.2:1", "reader", "abcd", keep_session, &session);
    mu_buf_clear(&value);
    (void)mu_buf_printf(&value, "a=1; " MU_SESSION_COOKIE "=%s; b=2", session.data);
    a = ask(&f, MU_ACTION_READ, "Cookie", value.data);
    assert_int_equal(a.status, 0);
    assert_string_equal(a.principal, "reader");
    /* An open route needs no sign-in, so the gate sets no principal. A page that shows
     * the user's name gets it from access_gate_sender(). */
    assert_string_equal(ask(&f, MU_ACTION_OPEN, "Cookie", value.data).principal, "");
    const struct mu_http_header cookie = {"Cookie", value.data};
    struct mu_http_request r = {.peer = "10.0.0.1:1", .headers = &cookie};
    assert_null(access_gate_sender(f.gate, &r));
    r.header_count = 1;
    assert_string_equal(access_gate_sender(f.gate, &r), "reader");
    world.now_ms += (uint64_t)seconds * 1000;
    assert_int_equal(ask(&f, MU_ACTION_READ, "Cookie", value.data).status, 401);
    world.now_ms -= (uint64_t)seconds * 1000;
    /* A session cookie is not valid as a bearer token, because it is signed with a
     * different key. */
    mu_buf_clear(&value);
    (void)mu_buf_printf(&value, "Bearer %s", session.data);
    assert_int_equal(ask(&f, MU_ACTION_READ, "Authorization", value.data).status, 401);
    mu_buf_release(&session);
    mu_buf_release(&value);
    close_gate(&f);
}

static void the_gate_refuses_actions_that_the_acls_do_not_allow(void **state)
{
    (void)state;
    static const struct {
        const char *name, *secret;
        enum mu_action action;
        int status;
    } cases[] = {
        {"reader", "abcd", MU_ACTION_VIEW_APPS, 0},
        {"reader", "abcd", MU_ACTION_CHANGE_APPS, 403},
        {"reader", "abcd", MU_ACTION_READ, 0},
        {"reader", "abcd", MU_ACTION_REGISTER_MASTERS, 403},
        {"reader", "abcd", MU_ACTION_GET_ENDPOINTS, 403},
        {"ops", "1234", MU_ACTION_CHANGE_APPS, 0},
        {"ops", "1234", MU_ACTION_REGISTER_AGENTS, 0},
        {"master", "m", MU_ACTION_REGISTER_MASTERS, 0},
        {"master", "m", MU_ACTION_VIEW_APPS, 403},
    };
    struct fixture f = open_gate(rules);
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct answer a = as(&f, cases[i].action, cases[i].name, cases[i].secret);
        if (a.status != cases[i].status) {
            fail_msg("case %zu: %d %s", i, a.status, a.text);
        }
    }
    assert_string_equal(
        as(&f, MU_ACTION_CHANGE_APPS, "reader", "abcd").text,
        "you may not do this: --acls does not allow 'change_apps' to reader");
    assert_true(access_gate_may(f.gate, "reader", MU_ACTION_VIEW_APPS, "/a/b"));
    assert_false(access_gate_may(f.gate, "reader", MU_ACTION_VIEW_APPS, "/b"));
    assert_false(access_gate_may(f.gate, NULL, MU_ACTION_VIEW_APPS, "/a/b"));
    close_gate(&f);
}

static void a_rule_for_an_endpoint_holds_for_all_its_paths(void **state)
{
    (void)state;
    static const struct {
        const char *path;
        int status;
    } cases[] = {
        {"/metrics/snapshot", 403},
        {"/metrics/snapshot/", 403},
        {"/metrics/%73napshot", 403},
        {"/master/metrics/snapshot", 403},
        {"/slave(1)/metrics/snapshot/", 403},
        {"/files/debug", 0},
        {"/", 0},
    };
    struct fixture f = open_gate(rules);
    struct mu_buf value;
    mu_buf_init(&value, 1000);
    access_authorization_append(&value, "reader", "abcd");
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct answer a = ask_path(&f, "master", cases[i].path, MU_ACTION_GET_ENDPOINTS,
                                   "Authorization", value.data);
        if (a.status != cases[i].status) {
            fail_msg("%s: %d %s", cases[i].path, a.status, a.text);
        }
    }
    mu_buf_release(&value);
    close_gate(&f);
}

static void the_rate_limit_refuses_users_but_not_masters_or_agents(void **state)
{
    (void)state;
    struct fixture f =
        open_gate_with(NULL, "{\"limits\": [{\"principal\": \"ops\", \"qps\": 0.5, "
                             "\"capacity\": 1}], \"aggregate_default_qps\": 0.5, "
                             "\"aggregate_default_capacity\": 1}");
    const struct mu_http_request request = {.method = "PUT", .path = "/", .peer = "x"};
    const struct http_visit visit = {.request = &request, .action = MU_ACTION_CHANGE};
    assert_int_equal(as(&f, MU_ACTION_CHANGE, "ops", "1234").status, 0);
    for (int i = 0; i < 3; i++) {
        struct answer a = as(&f, MU_ACTION_CHANGE, "ops", "1234");
        f.functions.answered(f.functions.arg, &visit, a.status);
        assert_int_equal(a.status, 429);
        assert_string_equal(a.text, "too many requests: --rate_limits allows ops 0.5 per "
                                    "second, try again in 2 s");
        assert_string_equal(a.retry_after, "2");
    }
    assert_true(world.refused == 3);
    assert_string_equal(world.log.data,
                        "too many requests: some are refused because of --rate_limits: "
                        "principal=ops from=10.0.0.1:4711 qps=0.5\n");
    assert_int_equal(as(&f, MU_ACTION_READ, "reader", "abcd").status, 0);
    assert_int_equal(as(&f, MU_ACTION_READ, "reader", "abcd").status, 429);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(ask(&f, MU_ACTION_OPEN, NULL, NULL).status, 0);
        assert_int_equal(as(&f, MU_ACTION_REGISTER_AGENTS, "reader", "abcd").status, 0);
        assert_int_equal(as(&f, MU_ACTION_READ, "master", "m").status, 0);
    }
    world.now_ms += 2000;
    assert_int_equal(as(&f, MU_ACTION_CHANGE, "ops", "1234").status, 0);
    close_gate(&f);
}

static void requests_on_the_connection_to_the_leader_may_do_everything(void **state)
{
    (void)state;
    struct fixture f = open_gate(rules);
    const struct mu_http_request request = {.method = "GET", .listener = "agent"};
    const struct http_visit visit = {
        .request = &request, .action = MU_ACTION_CHANGE_APPS, .is_adopted = true};
    const char *principal = NULL;
    struct http_refusal no = {0};
    assert_true(f.functions.check(f.functions.arg, &visit, &principal, &no));
    assert_true(access_gate_may(f.gate, principal, MU_ACTION_VIEW_APPS, "/b"));
    close_gate(&f);
}

static void an_executor_may_only_call_its_agent(void **state)
{
    (void)state;
    static const char key[] = "the key of the agent";
    struct fixture f = open_gate(NULL);
    struct token_claims claims = {.container_id = (char[]){"c1"}};
    struct mu_buf value;
    mu_buf_init(&value, 4096);
    (void)mu_buf_puts(&value, "Bearer ");
    token_append(&value, &claims, key, sizeof(key));
    const char *token = mu_buf_str(&value);
    assert_int_equal(
        ask_port(&f, "agent", MU_ACTION_OPERATE, "Authorization", token).status, 401);
    access_gate_accept_executors(f.gate, key, sizeof(key));
    struct answer a = ask_port(&f, "agent", MU_ACTION_OPERATE, "Authorization", token);
    assert_int_equal(a.status, 0);
    assert_string_equal(a.principal, MU_PRINCIPAL_EXECUTOR "c1");
    assert_int_equal(ask_port(&f, "agent", MU_ACTION_READ, "Authorization", token).status,
                     401);
    assert_int_equal(ask(&f, MU_ACTION_OPERATE, "Authorization", token).status, 401);
    access_gate_accept_executors(f.gate, "another key", 11);
    assert_int_equal(
        ask_port(&f, "agent", MU_ACTION_OPERATE, "Authorization", token).status, 401);
    mu_buf_release(&value);
    close_gate(&f);
}

static void changes_and_refusals_are_written_to_the_audit_log(void **state)
{
    (void)state;
    struct fixture f = open_gate(NULL);
    struct mu_http_request request = {.method = "PUT",
                                      .path = "/v2/apps/a",
                                      .peer = "10.0.0.1:4711",
                                      .listener = "marathon",
                                      .principal = "ops"};
    struct http_visit visit = {.request = &request, .action = MU_ACTION_CHANGE_APPS};
    f.functions.answered(f.functions.arg, &visit, 200);
    request.principal = NULL;
    f.functions.answered(f.functions.arg, &visit, 403);
    visit.action = MU_ACTION_REGISTER_AGENTS;
    f.functions.answered(f.functions.arg, &visit, 401);
    f.functions.answered(f.functions.arg, &visit, 200);
    visit.action = MU_ACTION_VIEW_APPS;
    f.functions.answered(f.functions.arg, &visit, 200);
    assert_string_equal(
        world.log.data,
        "audit: principal=ops method=PUT path=/v2/apps/a from=10.0.0.1:4711 status=200\n"
        "audit: principal=- method=PUT path=/v2/apps/a from=10.0.0.1:4711 status=403\n"
        "audit: principal=- method=PUT path=/v2/apps/a from=10.0.0.1:4711 status=401\n");
    close_gate(&f);
}

static void the_audit_line_of_a_refusal_names_the_signed_in_principal(void **state)
{
    (void)state;
    struct fixture f = open_gate(rules);
    const struct mu_http_request request = {
        .method = "POST", .path = "/v2/apps", .peer = "10.0.0.1:4711", .listener = "x"};
    const struct http_visit visit = {.request = &request,
                                     .action = MU_ACTION_CHANGE_APPS};
    assert_int_equal(as(&f, MU_ACTION_CHANGE_APPS, "reader", "abcd").status, 403);
    f.functions.answered(f.functions.arg, &visit, 403);
    assert_int_equal(ask(&f, MU_ACTION_CHANGE_APPS, NULL, NULL).status, 401);
    f.functions.answered(f.functions.arg, &visit, 401);
    assert_string_equal(world.log.data, "audit: principal=reader method=POST "
                                        "path=/v2/apps from=10.0.0.1:4711 status=403\n"
                                        "audit: principal=- method=POST "
                                        "path=/v2/apps from=10.0.0.1:4711 status=401\n");
    close_gate(&f);
}

static void sender_address_drops_the_port_and_cuts_ipv6_to_its_prefix(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"10.0.0.1:4711", "10.0.0.1"},
        {"[2001:db8:1:2:3:4:5:6]:80", "2001:db8:1:2::"},
        {"[::ffff:10.0.0.1]:80", "[::ffff:10.0.0.1]"},
        {"unix", "unix"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        char out[SENDER_ADDRESS_MAX];
        http_share_address(cases[i][0], out);
        assert_string_equal(out, cases[i][1]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_the_right_password_is_accepted),
        cmocka_unit_test(scripts_of_a_page_get_no_challenge),
        cmocka_unit_test(after_five_wrong_passwords_a_client_has_to_wait),
        cmocka_unit_test(bearer_tokens_and_session_cookies_are_accepted),
        cmocka_unit_test(the_gate_refuses_actions_that_the_acls_do_not_allow),
        cmocka_unit_test(a_rule_for_an_endpoint_holds_for_all_its_paths),
        cmocka_unit_test(the_rate_limit_refuses_users_but_not_masters_or_agents),
        cmocka_unit_test(requests_on_the_connection_to_the_leader_may_do_everything),
        cmocka_unit_test(an_executor_may_only_call_its_agent),
        cmocka_unit_test(changes_and_refusals_are_written_to_the_audit_log),
        cmocka_unit_test(the_audit_line_of_a_refusal_names_the_signed_in_principal),
        cmocka_unit_test(sender_address_drops_the_port_and_cuts_ipv6_to_its_prefix),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
