/* Channels from end to end (see core/master/driver/channels.h). The test acts as an API
 * plugin that connects to an agent. The master is real, and so are the agent's link, its
 * dialer and its HTTP server. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include <muster/kind/api.h>

#include "agent/driver/agent_driver.h"
#include "agent/driver/channel_dialer.h"
#include "base/alloc.h"
#include "host/host.h"
#include "http/http_server.h"
#include "lib/test_tls.h"
#include "link/link_client.h"
#include "master/driver/channels.h"
#include "unit/runtime/reign_kit.h"

static const char request[] =
    "GET /hello HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n";

struct agent {
    struct kit *k;
    const struct mu_host *host;
    struct link_client *link;
    struct channel_dialer *dialer;
    uint32_t abilities;
    bool is_registered;
    bool holds; /* does not connect when it is asked */
    bool is_asked;
    int asked;
    char secret[64], master[64];
    uint64_t number;
};

/* The user of one stream. */
struct user {
    struct mu_stream *stream;
    bool is_open, is_closed, has_data;
    int status;
    char why[256], got[1024];
    size_t len;
};

/* ---- the agent ---- */

static void on_up(void *arg, uint64_t link)
{
    struct agent *a = arg;
    struct mu_agent_info info = {.hostname = mu_xstrdup("localhost"),
                                 .ip = mu_xstrdup("127.0.0.1"),
                                 .port = 5051,
                                 .abilities = a->abilities};
    struct mu_msg m;
    a->number = link;
    mu_msg_init(&m, MU_MSG_REGISTER);
    mu_msg_set_agent(&m, &info);
    link_client_send(a->link, link, &m);
    mu_msg_release(&m);
    mu_agent_info_release(&info);
}

static void on_down(void *arg, uint64_t link, const char *why)
{
    (void)arg, (void)link, (void)why;
}

static void on_message(void *arg, uint64_t link, const struct mu_msg *msg)
{
    struct agent *a = arg;
    (void)link;
    if (msg->type == MU_MSG_REGISTERED) {
        (void)snprintf(a->secret, sizeof(a->secret), "%s", msg->agent_id.s);
        a->is_registered = true;
    } else if (msg->type == MU_MSG_OPEN_CHANNEL) {
        a->asked++;
        a->is_asked = true;
        (void)snprintf(a->secret, sizeof(a->secret), "%s", msg->text);
        if (!a->holds) {
            channel_dialer_dial(a->dialer, a->master, msg->text);
        }
    }
}

static const struct link_client_events link_events = {on_up, on_down, on_message};

static void
on_hello(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct agent *a = arg;
    assert_string_equal(req->listener, "agent");
    a->host->http_reply(x, 200, NULL, 0, "hello", 5);
}

static char agent_id[64];

/* Start a master that leads, and register an agent with these abilities. */
static struct agent *open_agent(uint32_t abilities)
{
    struct agent *a = MU_NEW(struct agent);
    a->k = kit_open();
    a->host = a->k->th->host;
    a->abilities = abilities;
    (void)snprintf(a->master, sizeof(a->master), "127.0.0.1:%u", (unsigned)a->k->port);
    kit_elect(a->k);
    kit_wait_for_status(a->k, a->k->app_port, "/v2/apps", 200);
    assert_int_equal(
        a->host->http_route(a->host, "agent", "GET", "/hello", on_hello, a, NULL), 0);
    a->dialer = channel_dialer_create(a->host, a->k->th->http);
    a->link = link_client_create(a->host, &link_events, a);
    link_client_set_master(a->link, a->master);
    assert_true(kit_run_until(a->k, &a->is_registered));
    (void)snprintf(agent_id, sizeof(agent_id), "%s", a->secret);
    return a;
}

static void set_flag(void *arg)
{
    *(bool *)arg = true;
}

static void close_agent(struct agent *a)
{
    bool is_stopped = false;
    channel_dialer_stop(a->dialer);
    link_client_stop(a->link, set_flag, &is_stopped);
    assert_true(kit_run_until(a->k, &is_stopped));
    kit_close(a->k);
    link_client_destroy(a->link);
    channel_dialer_destroy(a->dialer);
    free(a);
}

/* ---- the user ---- */

static void on_opened(void *arg)
{
    struct user *u = arg;
    u->is_open = true;
}

static void on_data(void *arg, const char *data, size_t len)
{
    struct user *u = arg;
    assert_true(u->is_open && u->len + len < sizeof(u->got));
    memcpy(u->got + u->len, data, len);
    u->len += len;
    u->has_data = true;
}

static void on_closed(void *arg, int status, const char *why)
{
    struct user *u = arg;
    assert_false(u->is_closed);
    u->is_closed = true;
    u->status = status;
    (void)snprintf(u->why, sizeof(u->why), "%s", why);
}

static const struct mu_stream_events user_events = {
    .struct_size = sizeof(user_events),
    .opened = on_opened,
    .data = on_data,
    .closed = on_closed,
};

static int try_to_connect(struct agent *a, struct user *u, struct mu_error *err)
{
    *u = (struct user){0};
    return a->k->core->agent_connect(a->k->core, agent_id, &user_events, u, &u->stream,
                                     err);
}

static void connect_user(struct agent *a, struct user *u)
{
    struct mu_error err;
    if (try_to_connect(a, u, &err) < 0) {
        fail_msg("%s", err.text);
    }
}

static void expect_end(struct agent *a, struct user *u, int status, const char *why)
{
    assert_true(kit_run_until(a->k, &u->is_closed));
    assert_int_equal(u->status, status);
    if (strstr(u->why, why) == NULL) {
        fail_msg("'%s' does not contain '%s'", u->why, why);
    }
}

/* ---- tests ---- */

static void requests_reach_the_agents_server(void **state)
{
    (void)state;
    struct agent *a = open_agent(AGENT_ABILITIES);
    struct user u[3];
    for (size_t i = 0; i < MU_COUNT_OF(u); i++) {
        connect_user(a, &u[i]);
        /* The stream buffers the request until it is connected. */
        assert_int_equal(a->host->stream_write(u[i].stream, request, strlen(request)), 0);
        assert_false(u[i].is_open);
    }
    for (size_t i = 0; i < MU_COUNT_OF(u); i++) {
        expect_end(a, &u[i], 0, "closed");
        assert_int_equal(strncmp(u[i].got, "HTTP/1.1 200 OK\r\n", 17), 0);
        assert_non_null(strstr(u[i].got, "\r\n\r\nhello"));
    }
    assert_int_equal(a->asked, 3);
    close_agent(a);
}

/* The agent receives the request together with the master's answer 101, in one read. */
static void a_long_request_follows_the_masters_answer_directly(void **state)
{
    (void)state;
    static char padding[30001];
    memset(padding, 'x', sizeof(padding) - 1);
    struct agent *a = open_agent(AGENT_ABILITIES);
    struct user u;
    connect_user(a, &u);
    char *text = mu_xasprintf("GET /hello HTTP/1.1\r\nHost: x\r\nCookie: %s\r\n"
                              "Connection: close\r\n\r\n",
                              padding);
    assert_int_equal(a->host->stream_write(u.stream, text, strlen(text)), 0);
    free(text);
    expect_end(a, &u, 0, "closed");
    assert_int_equal(strncmp(u.got, "HTTP/1.1 200 OK\r\n", 17), 0);
    close_agent(a);
}

static void only_a_leader_connects_and_only_to_its_agents(void **state)
{
    (void)state;
    struct agent *a = open_agent(AGENT_ABILITIES);
    struct user u;
    struct mu_error err;
    (void)snprintf(agent_id, sizeof(agent_id), "nobody");
    assert_int_equal(try_to_connect(a, &u, &err), MU_E_NOT_FOUND);
    kit_lose(a->k, "test");
    assert_int_equal(try_to_connect(a, &u, &err), MU_E_NOT_LEADER);
    close_agent(a);
}

static void channels_end_with_the_link_of_their_agent(void **state)
{
    (void)state;
    struct agent *a = open_agent(AGENT_ABILITIES);
    struct user open, awaited;
    connect_user(a, &open);
    assert_true(kit_run_until(a->k, &open.is_open));
    a->holds = true;
    connect_user(a, &awaited);
    link_client_set_master(a->link, NULL);
    expect_end(a, &open, -ECONNRESET, "the agent has disconnected");
    expect_end(a, &awaited, -ECONNRESET, "the agent has disconnected");
    assert_false(awaited.is_open);
    close_agent(a);
}

static void channels_end_with_the_leadership(void **state)
{
    (void)state;
    struct agent *a = open_agent(AGENT_ABILITIES);
    struct user open, awaited;
    connect_user(a, &open);
    assert_true(kit_run_until(a->k, &open.is_open));
    a->holds = true;
    connect_user(a, &awaited);
    kit_lose(a->k, "test");
    assert_false(open.is_closed); /* on_closed() never runs inside kit_lose() */
    expect_end(a, &open, -ECONNRESET, "does not lead");
    expect_end(a, &awaited, -ECONNRESET, "does not lead");
    close_agent(a);
}

static void a_channel_times_out_if_the_agent_does_not_connect(void **state)
{
    (void)state;
    struct agent *a = open_agent(AGENT_ABILITIES);
    struct user u;
    a->holds = true;
    connect_user(a, &u);
    expect_end(a, &u, -ETIMEDOUT, "has not connected");
    close_agent(a);
}

static int
ask_for(struct agent *a, const char *secret, const struct mu_http_header *header)
{
    char path[128];
    (void)snprintf(path, sizeof(path), "/api/v1/agent-channel?id=%s", secret);
    return kit_get_with(a->k, a->k->port, path, header);
}

static void a_late_dial_is_refused_and_does_not_break_the_next_channel(void **state)
{
    (void)state;
    struct agent *a = open_agent(AGENT_ABILITIES);
    struct user u;
    a->holds = true;
    connect_user(a, &u);
    assert_true(kit_run_until(a->k, &a->is_asked));
    assert_int_equal(ask_for(a, a->secret, NULL), 400); /* without Upgrade */
    a->host->stream_close(u.stream);
    const struct mu_http_header upgrade = {"Upgrade", "muster-channel"};
    assert_int_equal(ask_for(a, a->secret, &upgrade), 404);
    assert_non_null(strstr(mu_buf_str(&a->k->body), "not expecting this connection"));
    channel_dialer_dial(a->dialer, a->master, a->secret);
    /* The refusal ends the dial. The next channel works. */
    a->holds = false;
    connect_user(a, &u);
    assert_true(kit_run_until(a->k, &u.is_open));
    a->host->stream_close(u.stream);
    close_agent(a);
}

static void an_agent_has_a_limit_of_channels(void **state)
{
    (void)state;
    struct agent *a = open_agent(AGENT_ABILITIES);
    static struct user users[CHANNELS_PER_AGENT];
    struct user one;
    struct mu_error err;
    a->holds = true;
    for (size_t i = 0; i < CHANNELS_PER_AGENT; i++) {
        connect_user(a, &users[i]);
    }
    assert_int_equal(try_to_connect(a, &one, &err), MU_E_LIMIT);
    assert_true(kit_metric(a->k, "master/agent_channels") == CHANNELS_PER_AGENT);
    for (size_t i = 0; i < CHANNELS_PER_AGENT; i++) {
        a->host->stream_close(users[i].stream);
    }
    /* The agent must not dial for these requests, however late they arrive. */
    while (a->asked < CHANNELS_PER_AGENT) {
        a->is_asked = false;
        assert_true(kit_run_until(a->k, &a->is_asked));
    }
    a->holds = false;
    connect_user(a, &one);
    assert_true(kit_run_until(a->k, &one.is_open));
    a->host->stream_close(one.stream);
    close_agent(a);
}

/* ---- a master that answers something else ---- */

struct bad_master {
    const struct mu_host *host;
    const char *answer;
    struct mu_stream *stream;
    int calls;
    bool is_closed, is_full; /* is_full: 256 calls */
};

static void on_bad_data(void *arg, const char *data, size_t len)
{
    (void)arg, (void)data, (void)len;
}

static void on_bad_closed(void *arg, int status, const char *why)
{
    struct bad_master *m = arg;
    (void)status, (void)why;
    m->is_closed = true;
}

static void
on_bad_call(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    static const struct mu_stream_events events = {
        .struct_size = sizeof(events), .data = on_bad_data, .closed = on_bad_closed};
    struct bad_master *m = arg;
    (void)req;
    m->is_full = ++m->calls == 256;
    m->stream = m->host->http_take(x, &events, m);
    (void)m->host->stream_write(m->stream, m->answer, strlen(m->answer));
}

static void the_agent_drops_a_channel_that_the_master_does_not_accept(void **state)
{
    (void)state;
    static char long_head[10000];
    memset(long_head, 'x', sizeof(long_head) - 1);
    static const char *const answers[] = {
        "HTTP/1.1 307 Temporary Redirect\r\nLocation: http://127.0.0.1:1/\r\n\r\n",
        "HTTP/1.1 503 Service Unavailable\r\nContent-Length: 2\r\n\r\nno",
        "HTTP/1.1 200 OK\r\n\r\nGET /hello HTTP/1.1\r\nHost: x\r\n\r\n",
        "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\n\r\n",
        "\r\n\r\n",
        long_head,
    };
    struct agent *a = open_agent(AGENT_ABILITIES);
    char address[32];
    struct bad_master m = {.host = a->host};
    assert_int_equal(a->host->http_route(a->host, "bad", "GET", "/api/v1/agent-channel",
                                         on_bad_call, &m, NULL),
                     0);
    (void)snprintf(address, sizeof(address), "127.0.0.1:%u",
                   (unsigned)test_host_listen(a->k->th, "bad"));
    for (size_t i = 0; i < MU_COUNT_OF(answers); i++) {
        m.answer = answers[i];
        m.is_closed = false;
        channel_dialer_dial(a->dialer, address, "00ff");
        assert_true(kit_run_until(a->k, &m.is_closed)); /* the agent has given up */
    }
    struct http_server_stats stats;
    http_server_stats(a->k->th->http, &stats);
    assert_int_equal(stats.adopted_open, 0);
    /* The agent has at most 256 channels, however many the master asks for. This part
     * does not run with TLS: the agent waits only 5 s for each connection, and on a busy
     * machine so many handshakes take longer. */
    if (test_tls() == NULL) {
        m.answer = "";
        m.calls = 0;
        for (int i = 0; i < 300; i++) {
            channel_dialer_dial(a->dialer, address, "00ff");
        }
        assert_true(kit_run_until(a->k, &m.is_full));
        test_host_turn(a->k->th, 50);
        assert_int_equal(m.calls, 256);
    }
    /* A malformed secret and a malformed address. Neither dial reaches a master. */
    channel_dialer_dial(a->dialer, address, "a HTTP/1.1\r\n\r\n");
    channel_dialer_dial(a->dialer, "nowhere", "00ff");
    close_agent(a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(requests_reach_the_agents_server),
        cmocka_unit_test(a_long_request_follows_the_masters_answer_directly),
        cmocka_unit_test(only_a_leader_connects_and_only_to_its_agents),
        cmocka_unit_test(channels_end_with_the_link_of_their_agent),
        cmocka_unit_test(channels_end_with_the_leadership),
        cmocka_unit_test(a_channel_times_out_if_the_agent_does_not_connect),
        cmocka_unit_test(a_late_dial_is_refused_and_does_not_break_the_next_channel),
        cmocka_unit_test(an_agent_has_a_limit_of_channels),
        cmocka_unit_test(the_agent_drops_a_channel_that_the_master_does_not_accept),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
