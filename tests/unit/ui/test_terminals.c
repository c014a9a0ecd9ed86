/* The terminal in the web page. The master relays it between the browser's WebSocket and
 * the agent. The test acts as the browser and as the agent. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "terminals.h"
#include "unit/common/relay_kit.h"

struct rig {
    struct relay_kit kit;
    struct mu_core core;
    struct terminals *terminals;
    struct mu_http_exchange x;
    struct mu_stream *agent;
};

static const char accepted[] =
    "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\n"
    "Upgrade: muster-exec\r\n\r\n";

/* ---- the core ---- */

static int
query(const struct mu_core *c, uint32_t type, const char *key, mu_row_cb cb, void *arg)
{
    static char user[] = "ann";
    struct mu_task_info info = {
        .id.s = "clock.1", .agent_id.s = "agent-1", .command.user = user};
    const struct mu_task_row row = {.info = &info, .state = MU_TASK_RUNNING};
    const struct mu_framework_row framework = {.user = "scheduler"};
    (void)c, (void)key;
    assert_true(type == MU_Q_TASKS || type == MU_Q_FRAMEWORKS);
    cb(arg, type == MU_Q_TASKS ? (const void *)&row : (const void *)&framework);
    return 1;
}

static int agent_connect(const struct mu_core *c,
                         const char *agent_id,
                         const struct mu_stream_events *events,
                         void *arg,
                         struct mu_stream **out,
                         struct mu_error *err)
{
    struct rig *r = c->impl;
    int rc =
        r->kit.host.stream_connect(&r->kit.host, agent_id, 1000, events, arg, out, err);
    r->agent = *out;
    return rc;
}

/* ---- the browser ---- */

/* Send one WebSocket frame. Its mask is zero, so the data stays readable. */
static void say_frame(struct rig *r, int opcode, const char *data, size_t len)
{
    char frame[6 + 125] = {(char)(0x80 | opcode), (char)(0x80 | len)};
    assert_true(len <= 125);
    memcpy(frame + 6, data, len);
    relay_kit_say(&r->x.client, frame, 6 + len);
}

/* Open a page with a terminal. The agent has not answered yet. */
static void open_rig(struct rig *r)
{
    static const struct mu_http_header headers[] = {
        {"Upgrade", "websocket"},
        {"Connection", "Upgrade"},
        {"Sec-WebSocket-Version", "13"},
        {"Sec-WebSocket-Key", "dGhlIHNhbXBsZSBub25jZQ=="},
    };
    static const char *const params[] = {"clock.1"};
    memset(r, 0, sizeof(*r));
    relay_kit_open(&r->kit);
    r->core = (struct mu_core){.struct_size = sizeof(r->core),
                               .impl = r,
                               .query = query,
                               .agent_connect = agent_connect};
    r->terminals = terminals_create(&r->kit.host);
    terminals_attach(r->terminals, &r->core);
    relay_kit_ask(&r->x, "GET", "/ui/exec/clock.1", headers, 4, "");
    r->x.request.params = params;
    r->x.request.query = "tty=true&arg=sh";
    terminals_on_request(r->terminals, &r->x, &r->x.request);
    assert_string_equal(r->agent->address, "agent-1");
    relay_kit_open_stream(r->agent);
}

static void take_status(struct mu_http_exchange *x,
                        int status,
                        const struct mu_http_header *headers,
                        size_t count,
                        const void *body,
                        size_t len)
{
    (void)headers, (void)count, (void)body, (void)len;
    x->status = status;
}

static void a_terminal_needs_a_permission(void **state)
{
    (void)state;
    static const char *const params[] = {"clock.1"};
    static const struct {
        const char *principal;
        int status;
    } cases[] = {{"ben", 403}, {"somebody else", 404}};
    for (size_t i = 0; i < 2; i++) {
        struct rig r = {0};
        relay_kit_open(&r.kit);
        r.kit.host.http_reply = take_status;
        /* agent_connect is NULL, so the test crashes if the plugin wrongly allows the
         * terminal. */
        r.core =
            (struct mu_core){.struct_size = sizeof(r.core), .impl = &r, .query = query};
        r.terminals = terminals_create(&r.kit.host);
        terminals_attach(r.terminals, &r.core);
        r.x.request =
            (struct mu_http_request){.params = params, .principal = cases[i].principal};
        terminals_on_request(r.terminals, &r.x, &r.x.request);
        assert_int_equal(r.x.status, cases[i].status);
        terminals_destroy(r.terminals);
        relay_kit_close(&r.kit);
    }
}

static void close_rig(struct rig *r)
{
    terminals_stop(r->terminals);
    terminals_destroy(r->terminals);
    relay_kit_end_exchange(&r->x);
    relay_kit_close(&r->kit);
}

/* Read all bytes that the page has received. Returns the number of bytes. */
static size_t hear_page(struct rig *r, char *out, size_t cap)
{
    size_t len = relay_kit_hear(&r->x.client, out, cap - 1);
    out[len] = '\0';
    return len;
}

/* ---- tests ---- */

static void input_and_output_are_relayed_between_page_and_agent(void **state)
{
    (void)state;
    struct rig r;
    char text[1024];
    open_rig(&r);
    assert_true(hear_page(&r, text, sizeof(text)) > 0);
    /* The key and the accept value are the example of RFC 6455, section 1.3. */
    assert_non_null(strstr(text, "Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n"));
    text[relay_kit_hear(r.agent, text, sizeof(text) - 1)] = '\0';
    assert_non_null(strstr(text, "GET /muster/tasks/clock.1/exec?tty=true&arg=sh HTTP"));
    assert_non_null(strstr(text, "Connection: close\r\n"));
    relay_kit_say(r.agent, accepted, strlen(accepted));
    relay_kit_say(r.agent, "hello", 5);
    assert_int_equal(hear_page(&r, text, sizeof(text)), 2 + 5);
    assert_string_equal(text, "\x82\x05hello");
    say_frame(&r, 2, "exit", 4);
    assert_int_equal(relay_kit_hear(r.agent, text, sizeof(text)), 4);
    close_rig(&r);
}

/* The master may receive the program's output together with the agent's answer 101, in
 * one read. */
static void long_output_that_arrives_with_the_101_answer_is_relayed(void **state)
{
    (void)state;
    static char text[60000], got[70000];
    struct rig r;
    open_rig(&r);
    (void)hear_page(&r, got, sizeof(got));
    memset(text, 'x', sizeof(text));
    memcpy(text, accepted, strlen(accepted));
    relay_kit_say(r.agent, text, 10); /* the headers may arrive in parts */
    relay_kit_say(r.agent, text + 10, sizeof(text) - 10);
    assert_int_equal(hear_page(&r, got, sizeof(got)),
                     4 + sizeof(text) - strlen(accepted));
    assert_int_equal((unsigned char)got[0], 0x82);
    close_rig(&r);
}

static void a_long_refusal_is_cut_between_utf8_characters_for_the_page(void **state)
{
    (void)state;
    struct rig r;
    char text[1024], reason[200];
    open_rig(&r);
    (void)hear_page(&r, text, sizeof(text));
    memset(reason, 'x', 122);
    (void)snprintf(reason + 122, sizeof(reason) - 122, "%s", "\xc3\xa4 and more");
    int len = snprintf(text, sizeof(text),
                       "HTTP/1.1 404 Not Found\r\n\r\n{\"message\":\"%s\"}", reason);
    relay_kit_say(r.agent, text, (size_t)len);
    /* A close frame: 2 bytes of header, 2 bytes of status code, and the reason. */
    assert_int_equal(hear_page(&r, text, sizeof(text)), 2 + 2 + 122);
    assert_int_equal((unsigned char)text[0], 0x88);
    close_rig(&r);
}

/* Each ping needs an answer, which the master buffers until the client reads it. */
static void a_client_that_only_pings_is_cut_off(void **state)
{
    (void)state;
    static char output[400000];
    struct rig r;
    open_rig(&r);
    relay_kit_say(r.agent, accepted, strlen(accepted));
    relay_kit_say(r.agent, output, sizeof(output)); /* more than a stream accepts */
    for (int i = 0; i < 100000 && !r.x.client.is_closed; i++) {
        say_frame(&r, 9, "", 0);
    }
    assert_true(r.x.client.is_closed && r.agent->is_closed);
    close_rig(&r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_terminal_needs_a_permission),
        cmocka_unit_test(input_and_output_are_relayed_between_page_and_agent),
        cmocka_unit_test(long_output_that_arrives_with_the_101_answer_is_relayed),
        cmocka_unit_test(a_long_refusal_is_cut_between_utf8_characters_for_the_page),
        cmocka_unit_test(a_client_that_only_pings_is_cut_off),
    };
    return cmocka_run_group_tests_name("ui_terminals", tests, NULL, NULL);
}
