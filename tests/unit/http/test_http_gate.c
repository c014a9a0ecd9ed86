/* The server asks a gate (struct http_gate) whether to accept each request. */
#include "http/http_gate.h"
#include "http_fixture.h"

#define HOST "Host: x\r\n\r\n"

/* A gate for tests. It accepts every request that has the header "Name", with two
 * exceptions: "mallory" gets 403, and "eve" gets 429. */
struct door {
    struct fx *f;
    struct mu_buf visits; /* "action method status" of each answer */
    char seen[32];        /* the principal that the handler saw */
    int handled;
};

static bool check(void *arg,
                  const struct http_visit *v,
                  const char **out_principal,
                  struct http_refusal *out)
{
    (void)arg;
    const char *name =
        mu_http_header_get(v->request->headers, v->request->header_count, "name");
    *out_principal = name;
    if (name != NULL && strcmp(name, "eve") == 0) {
        *out =
            (struct http_refusal){.status = 429, .text = "too many", .retry_after = "17"};
        return false;
    }
    if (v->action == MU_ACTION_OPEN || (name != NULL && strcmp(name, "mallory") != 0)) {
        return true;
    }
    *out = name == NULL
               ? (struct http_refusal){.status = 401,
                                       .text = "sign in first",
                                       .challenge = "Basic realm=\"x\""}
               : (struct http_refusal){.status = 403, .text = "mallory may not do this"};
    return false;
}

static void answered(void *arg, const struct http_visit *v, int status)
{
    struct door *d = arg;
    mu_buf_printf(&d->visits, "%d %s %d\n", (int)v->action, v->request->method, status);
}

static void
on_request(void *arg, struct mu_http_exchange *x, const struct mu_http_request *r)
{
    struct door *d = arg;
    d->handled++;
    snprintf(d->seen, sizeof(d->seen), "%s", r->principal != NULL ? r->principal : "-");
    http_exchange_reply(x, 200, NULL, 0, "", 0);
}

static void serve(struct door *d, enum mu_action action, const char *pattern)
{
    const struct mu_http_route route = {.struct_size = sizeof(route),
                                        .action = action,
                                        .listener = "test",
                                        .method = "GET",
                                        .pattern = pattern,
                                        .handler = on_request,
                                        .arg = d};
    struct mu_error err;
    assert_int_equal(http_server_serve(d->f->server, &route, &err), 0);
}

static struct door *open_door(void)
{
    struct door *d = calloc(1, sizeof(*d));
    d->f = fx_open(NULL);
    mu_buf_init(&d->visits, 4096);
    serve(d, MU_ACTION_OPEN, "/open");
    serve(d, MU_ACTION_VIEW_APPS, "/apps");
    const struct http_gate gate = {.check = check, .answered = answered, .arg = d};
    http_server_set_gate(d->f->server, &gate);
    return d;
}

static void close_door(struct door *d)
{
    fx_close(d->f);
    mu_buf_release(&d->visits);
    free(d);
}

static void the_handler_gets_the_principal_from_the_gate(void **state)
{
    (void)state;
    struct door *d = open_door();
    assert_int_equal(fx_status_of(d->f, "GET /apps HTTP/1.1\r\nName: ann\r\n" HOST), 200);
    assert_string_equal(d->seen, "ann");
    assert_int_equal(fx_status_of(d->f, "GET /open HTTP/1.1\r\n" HOST), 200);
    assert_string_equal(d->seen, "-");
    assert_string_equal(mu_buf_str(&d->visits), "4 GET 200\n1 GET 200\n");
    close_door(d);
}

static void refused_request_reaches_no_handler(void **state)
{
    (void)state;
    struct door *d = open_door();
    struct fx_answer a;
    fx_ask(d->f, "GET /apps HTTP/1.1\r\n" HOST, &a);
    assert_int_equal(a.status, 401);
    assert_string_equal(fx_header(&a, "www-authenticate"), "Basic realm=\"x\"");
    assert_non_null(strstr(a.body, "sign in first"));
    fx_answer_release(&a);
    fx_ask(d->f, "GET /apps HTTP/1.1\r\nName: mallory\r\n" HOST, &a);
    assert_int_equal(a.status, 403);
    assert_null(fx_header(&a, "www-authenticate"));
    fx_answer_release(&a);
    fx_ask(d->f, "GET /apps HTTP/1.1\r\nName: eve\r\n" HOST, &a);
    assert_int_equal(a.status, 429);
    assert_string_equal(fx_header(&a, "retry-after"), "17");
    fx_answer_release(&a);
    assert_int_equal(d->handled, 0);
    close_door(d);
}

/* A client that has not signed in must not learn which routes exist. */
static void unknown_paths_and_methods_are_guarded(void **state)
{
    (void)state;
    struct door *d = open_door();
    assert_int_equal(fx_status_of(d->f, "GET /nothing HTTP/1.1\r\n" HOST), 401);
    assert_int_equal(fx_status_of(d->f, "DELETE /open HTTP/1.1\r\n" HOST), 401);
    assert_int_equal(fx_status_of(d->f, "GET /nothing HTTP/1.1\r\nName: ann\r\n" HOST),
                     404);
    assert_int_equal(fx_status_of(d->f, "OPTIONS /apps HTTP/1.1\r\n" HOST), 204);
    close_door(d);
}

static void the_principal_is_not_kept_for_the_next_request(void **state)
{
    (void)state;
    struct door *d = open_door();
    int fd = fx_connect(d->f);
    struct fx_answer a;
    fx_send(fd, "GET /apps HTTP/1.1\r\nName: ann\r\n" HOST "GET /open HTTP/1.1\r\n" HOST);
    for (int i = 0; i < 2; i++) {
        fx_expect(d->f, fd, &a);
        assert_int_equal(a.status, 200);
        fx_answer_release(&a);
    }
    assert_string_equal(d->seen, "-");
    close_door(d);
}

static void route_must_name_its_action(void **state)
{
    (void)state;
    struct door *d = open_door();
    struct mu_error err;
    const struct mu_http_route route = {.struct_size = sizeof(route),
                                        .listener = "test",
                                        .method = "GET",
                                        .pattern = "/x",
                                        .handler = on_request};
    assert_int_equal(http_server_serve(d->f->server, &route, &err), MU_E_INVALID);
    assert_non_null(strstr(err.text, "it names no action"));
    close_door(d);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_handler_gets_the_principal_from_the_gate),
        cmocka_unit_test(refused_request_reaches_no_handler),
        cmocka_unit_test(unknown_paths_and_methods_are_guarded),
        cmocka_unit_test(the_principal_is_not_kept_for_the_next_request),
        cmocka_unit_test(route_must_name_its_action),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
