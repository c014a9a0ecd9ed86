/* The agent's end of the link to the master: which masters it tries, and when. The
 * masters are two listeners of this process. They keep a stream open, or redirect to each
 * other. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "lib/test_host.h"
#include "link/link_client.h"
#include "link/link_server.h"

struct fixture;

struct fake_master {
    struct fixture *x;
    char address[32];
    const char *redirect; /* NULL: opens the stream */
    const char *refusal;  /* if set, the body of an answer 400 */
    bool is_frozen;       /* accepts requests and does not answer */
    int knock_status;     /* the answer to an empty request */
    struct mu_http_exchange *stream;
    int asked;
};

struct fixture {
    struct test_host *th;
    struct mu_host host;  /* a copy of th->host */
    bool has_no_patience; /* timers of 5 s or more fire after 100 ms */
    struct link_client *client;
    struct fake_master a, b;
    uint64_t link;  /* from the last call of `up` */
    bool is_silent; /* `up` sends nothing */
    int ups, downs;
    char why[128]; /* from the last call of `down` */
    bool happened; /* a callback has run */
};

static void on_gone(void *arg)
{
    struct fake_master *m = arg;
    m->stream = NULL;
    m->x->happened = true;
}

static void
on_call(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct fake_master *m = arg;
    const struct mu_host *h = m->x->th->host;
    m->asked++;
    m->x->happened = true;
    if (m->is_frozen) {
        h->http_on_close(x, on_gone, m);
        m->stream = x;
        return;
    }
    if (m->refusal != NULL) {
        h->http_reply(x, 400, NULL, 0, m->refusal, strlen(m->refusal));
        return;
    }
    if (m->redirect != NULL) {
        char location[64];
        snprintf(location, sizeof(location), "http://%s/api/v1/agent-link", m->redirect);
        const struct mu_http_header headers[] = {{"Location", location}};
        h->http_reply(x, 307, headers, 1, NULL, 0);
        return;
    }
    if (req->body_len == 0) {
        h->http_reply(x, m->knock_status, NULL, 0, NULL, 0);
        return;
    }
    const struct mu_http_header headers[] = {{"Mesos-Stream-Id", "s"}};
    h->http_on_close(x, on_gone, m);
    h->http_stream_begin(x, 200, headers, 1, false);
    m->stream = x;
}

static void on_up(void *arg, uint64_t link)
{
    struct fixture *x = arg;
    x->ups++;
    x->link = link;
    if (x->is_silent) {
        x->happened = true;
        return;
    }
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_REGISTER);
    link_client_send(x->client, link, &m);
    mu_msg_release(&m);
}

static void on_down(void *arg, uint64_t link, const char *why)
{
    (void)link;
    assert_non_null(why);
    struct fixture *x = arg;
    snprintf(x->why, sizeof(x->why), "%s", why);
    x->downs++;
    x->happened = true;
}

static void on_message(void *arg, uint64_t link, const struct mu_msg *msg)
{
    (void)arg;
    (void)link;
    (void)msg;
    fail_msg("unexpected message: the masters of this test send none");
}

static const struct link_client_events events = {on_up, on_down, on_message};

static void listen_as(struct fixture *x, struct fake_master *m, const char *listener)
{
    m->x = x;
    assert_int_equal(x->th->host->http_route(x->th->host, listener, "POST",
                                             "/api/v1/agent-link", on_call, m, NULL),
                     0);
    snprintf(m->address, sizeof(m->address), "127.0.0.1:%u",
             (unsigned)test_host_listen(x->th, listener));
}

static struct mu_timer *
start_timer(const struct mu_host *host, uint64_t delay_ms, mu_cb cb, void *arg)
{
    const struct fixture *x = mu_container_of(host, struct fixture, host);
    bool is_short = x->has_no_patience && delay_ms >= 5000;
    return x->th->host->timer_start(x->th->host, is_short ? 100 : delay_ms, cb, arg);
}

static struct fixture *open_fixture(void)
{
    struct fixture *x = MU_NEW(struct fixture);
    x->th = test_host_open();
    x->host = *x->th->host;
    x->host.timer_start = start_timer;
    listen_as(x, &x->a, "master");
    listen_as(x, &x->b, "agent");
    x->client = link_client_create(&x->host, &events, x);
    return x;
}

static void set_flag(void *arg)
{
    *(bool *)arg = true;
}

static void close_fixture(struct fixture *x)
{
    bool stopped = false;
    link_client_stop(x->client, set_flag, &stopped);
    assert_true(test_host_run_until(x->th, &stopped, TEST_LIMIT_MS));
    link_client_destroy(x->client);
    test_host_close(x->th);
    free(x);
}

static void wait_for_stream(struct fixture *x, struct fake_master *m)
{
    while (m->stream == NULL) {
        x->happened = false;
        assert_true(test_host_run_until(x->th, &x->happened, TEST_LIMIT_MS));
    }
}

static void the_agent_switches_to_a_new_master_at_once(void **state)
{
    (void)state;
    struct fixture *x = open_fixture();
    link_client_set_master(x->client, x->a.address);
    wait_for_stream(x, &x->a);
    link_client_set_master(x->client, x->b.address);
    assert_int_equal(x->downs, 1);
    wait_for_stream(x, &x->b);
    assert_int_equal(x->ups, 2);
    assert_int_equal(x->b.asked, 1);
    close_fixture(x);
}

static void the_agent_stops_retrying_a_dead_master_when_a_new_one_is_set(void **state)
{
    (void)state;
    struct fixture *x = open_fixture();
    link_client_set_master(x->client, "127.0.0.1:1");
    /* After three failures, the client waits longer before it tries again. */
    while (x->downs < 3) {
        x->happened = false;
        assert_true(test_host_run_until(x->th, &x->happened, TEST_LIMIT_MS));
    }
    int ups = x->ups;
    link_client_set_master(x->client, x->b.address);
    wait_for_stream(x, &x->b);
    /* The client did not try the old address again. */
    assert_int_equal(x->ups, ups + 1);
    assert_int_equal(x->downs, 3);
    close_fixture(x);
}

static void
setting_the_same_master_again_reconnects_only_if_the_link_is_down(void **state)
{
    (void)state;
    struct fixture *x = open_fixture();
    link_client_set_master(x->client, x->a.address);
    wait_for_stream(x, &x->a);
    link_client_set_master(x->client, x->a.address);
    test_host_turn(x->th, 10);
    assert_int_equal(x->downs, 0);
    assert_int_equal(x->a.asked, 1);
    struct mu_http_exchange *stream = x->a.stream;
    x->a.stream = NULL;
    x->th->host->http_on_close(stream, NULL, NULL);
    /* The master's process was restarted. */
    x->th->host->http_stream_end(stream);
    while (x->downs == 0) {
        x->happened = false;
        assert_true(test_host_run_until(x->th, &x->happened, TEST_LIMIT_MS));
    }
    link_client_set_master(x->client, x->a.address);
    wait_for_stream(x, &x->a);
    assert_int_equal(x->a.asked, 2);
    close_fixture(x);
}

static void a_redirect_is_followed_and_kept_when_the_election_confirms_it(void **state)
{
    (void)state;
    struct fixture *x = open_fixture();
    x->a.redirect = x->b.address;
    link_client_set_master(x->client, x->a.address);
    wait_for_stream(x, &x->b);
    assert_int_equal(x->a.asked, 1);
    link_client_set_master(x->client, x->b.address);
    test_host_turn(x->th, 10);
    assert_non_null(x->b.stream);
    assert_int_equal(x->b.asked, 1);
    assert_int_equal(x->downs, 1); /* the attempt that was redirected */
    close_fixture(x);
}

/* The old leader may be frozen. Then it would accept the connection and never answer. */
static void a_new_leader_that_redirects_to_the_old_one_is_asked_again(void **state)
{
    (void)state;
    struct fixture *x = open_fixture();
    link_client_set_master(x->client, x->a.address);
    wait_for_stream(x, &x->a);
    x->b.redirect = x->a.address;
    link_client_set_master(x->client, x->b.address);
    while (x->b.asked < 3) {
        x->happened = false;
        assert_true(test_host_run_until(x->th, &x->happened, TEST_LIMIT_MS));
    }
    x->b.redirect = NULL;
    wait_for_stream(x, &x->b);
    assert_int_equal(x->a.asked, 1);
    close_fixture(x);
}

static void the_agent_gives_up_on_a_redirect_target_that_does_not_answer(void **state)
{
    (void)state;
    struct fixture *x = open_fixture();
    x->has_no_patience = true;
    x->a.redirect = x->b.address;
    x->b.is_frozen = true;
    link_client_set_master(x->client, x->a.address);
    while (x->b.asked == 0) {
        x->happened = false;
        assert_true(test_host_run_until(x->th, &x->happened, TEST_LIMIT_MS));
    }
    x->a.redirect = NULL; /* master a is the leader now */
    wait_for_stream(x, &x->a);
    assert_true(x->downs >= 2);
    close_fixture(x);
}

/* The client follows only the first redirect at once. After that it waits longer each
 * time. */
static void the_agent_backs_off_if_masters_redirect_to_each_other(void **state)
{
    (void)state;
    struct fixture *x = open_fixture();
    x->a.redirect = x->b.address;
    x->b.redirect = x->a.address;
    uint64_t before_ms = x->th->host->now_ms(x->th->host);
    link_client_set_master(x->client, x->a.address);
    while (x->downs < 4) {
        x->happened = false;
        assert_true(test_host_run_until(x->th, &x->happened, TEST_LIMIT_MS));
    }
    /* The pause before the third try is at least 20 ms (half of 40 ms). The pause before
     * the fourth try is at least 40 ms (half of 80 ms). */
    assert_true(x->th->host->now_ms(x->th->host) - before_ms >= 60);
    close_fixture(x);
}

static void the_start_of_a_long_refusal_is_reported(void **state)
{
    (void)state;
    struct fixture *x = open_fixture();
    mu_auto_free char *refusal = mu_xasprintf("the reason%3000s", "and more");
    x->a.refusal = refusal;
    link_client_set_master(x->client, x->a.address);
    while (x->downs == 0) {
        x->happened = false;
        assert_true(test_host_run_until(x->th, &x->happened, TEST_LIMIT_MS));
    }
    assert_non_null(strstr(x->why, "the master answered 400: the reason"));
    close_fixture(x);
}

/* ---- knocks ---- */

/* One such report fills the room that a master has for invited reports. */
static size_t many_tasks(void *arg)
{
    (void)arg;
    return 100000;
}

/* A master that does not know knocks answers 400. */
static void
a_large_report_is_built_once_when_the_leader_has_answered_a_knock(void **state)
{
    (void)state;
    for (int status = 204; status <= 400; status += 400 - 204) {
        struct fixture *x = open_fixture();
        x->a.redirect = x->b.address;
        x->b.knock_status = 503;
        link_client_count_tasks(x->client, many_tasks);
        link_client_set_master(x->client, x->a.address);
        while (x->downs < 2) {
            x->happened = false;
            assert_true(test_host_run_until(x->th, &x->happened, TEST_LIMIT_MS));
        }
        assert_int_equal(x->ups, 0);
        x->b.knock_status = status;
        wait_for_stream(x, &x->b);
        assert_int_equal(x->ups, 1);
        close_fixture(x);
    }
}

static size_t many_tasks_at_first(void *arg)
{
    return ((const struct fixture *)arg)->ups == 0 ? 100 : 0;
}

static void on_next_turn(void *arg)
{
    struct fixture *x = arg;
    assert_int_equal(x->ups, 1);
    x->happened = true;
}

/* The agent's machine hears in the next turn that it has ended a link. If the next `up`
 * came before that, the machine would take the new link for lost, and never register. */
static void a_pause_follows_a_link_that_ends_between_knock_and_report(void **state)
{
    (void)state;
    struct fixture *x = open_fixture();
    x->a.knock_status = 204;
    x->is_silent = true;
    link_client_count_tasks(x->client, many_tasks_at_first);
    link_client_set_master(x->client, x->a.address);
    link_client_set_master(x->client, x->a.address); /* this resets the pause */
    while (x->ups == 0) {
        x->happened = false;
        assert_true(test_host_run_until(x->th, &x->happened, TEST_LIMIT_MS));
    }
    link_client_reconnect(x->client, x->link);
    x->is_silent = x->happened = false;
    (void)x->host.timer_start(&x->host, 0, on_next_turn, x);
    wait_for_stream(x, &x->a);
    close_fixture(x);
}

struct guest {
    struct link_client *client;
    uint64_t link;
    bool is_invited;
};

/* A real link server and three agents, which report only when the test says so. */
struct door {
    struct test_host *th;
    struct mu_host host; /* a copy, whose timers of the server run only by hand */
    mu_cb doubt;
    void *doubt_arg;
    const struct mu_http_request *last;
    bool was_asked, has_queue;
    struct guest guests[3];
};

static struct mu_timer *
hold_timer(const struct mu_host *host, uint64_t delay_ms, mu_cb cb, void *arg)
{
    struct door *d = mu_container_of(host, struct door, host);
    if (delay_ms > 0) {
        d->doubt = cb;
        d->doubt_arg = arg;
        return NULL;
    }
    return d->th->host->timer_start(d->th->host, 0, cb, arg);
}

static bool
let_in(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    (void)x;
    struct door *d = arg;
    d->last = req;
    d->was_asked = true;
    return true;
}

static void on_report(void *arg, uint64_t link, const struct mu_msg *msg)
{
    (void)link;
    assert_int_equal(strlen(msg->text), 20000);
    /* The stream stays open, but does not keep the report in memory. */
    assert_int_equal(((struct door *)arg)->last->body_len, 0);
}

static void on_guest_gone(void *arg, uint64_t link)
{
    (void)arg, (void)link;
}

static void on_queue(void *arg, bool has_queue)
{
    ((struct door *)arg)->has_queue = has_queue;
}

static void on_invited(void *arg, uint64_t link)
{
    struct guest *g = arg;
    g->link = link;
    g->is_invited = true;
}

static void on_guest_down(void *arg, uint64_t link, const char *why)
{
    (void)arg, (void)link;
    fail_msg("%s", why);
}

static void the_leader_invites_an_agent_when_it_has_room_for_the_report(void **state)
{
    (void)state;
    static const struct link_server_events of_door = {let_in, on_report, on_guest_gone,
                                                      on_queue};
    static const struct link_client_events of_guest = {on_invited, on_guest_down,
                                                       on_message};
    struct door d = {.th = test_host_open()};
    d.host = *d.th->host;
    d.host.timer_start = hold_timer;
    struct link_server *server = link_server_create(&d.host, &of_door, &d);
    assert_int_equal(link_server_start(server, NULL), 0);
    mu_auto_free char *address =
        mu_xasprintf("127.0.0.1:%u", (unsigned)test_host_listen(d.th, "master"));
    struct guest *g = d.guests;
    for (size_t i = 0; i < 3; i++) {
        g[i].client = link_client_create(d.th->host, &of_guest, &g[i]);
        link_client_count_tasks(g[i].client, many_tasks);
        link_client_set_master(g[i].client, address);
        d.was_asked = false;
        assert_true(test_host_run_until(d.th, &d.was_asked, TEST_LIMIT_MS));
    }
    assert_true(test_host_run_until(d.th, &g[0].is_invited, TEST_LIMIT_MS));
    test_host_turn(d.th, 10);
    assert_false(g[1].is_invited);
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_REGISTER);
    mu_msg_set_agent(&m, &(struct mu_agent_info){0});
    m.text = mu_xasprintf("%20000s", "");
    link_client_send(g[0].client, g[0].link, &m);
    mu_msg_release(&m);
    assert_true(test_host_run_until(d.th, &g[1].is_invited, TEST_LIMIT_MS));
    test_host_turn(d.th, 10);
    assert_false(g[2].is_invited);
    /* The second agent never reports. The third still waits for the end of a pause. */
    link_server_pause(server, true);
    d.doubt(d.doubt_arg);
    test_host_turn(d.th, 10);
    assert_false(g[2].is_invited);
    assert_true(d.has_queue);
    link_server_pause(server, false);
    assert_true(test_host_run_until(d.th, &g[2].is_invited, TEST_LIMIT_MS));
    for (size_t i = 0; i < 32; i++) { /* the expectation of two reports fades */
        d.doubt(d.doubt_arg);
    }
    assert_false(d.has_queue);
    for (size_t i = 0; i < 3; i++) {
        bool stopped = false;
        link_client_stop(g[i].client, set_flag, &stopped);
        assert_true(test_host_run_until(d.th, &stopped, TEST_LIMIT_MS));
        link_client_destroy(g[i].client);
    }
    link_server_destroy(server);
    test_host_close(d.th);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_agent_switches_to_a_new_master_at_once),
        cmocka_unit_test(the_agent_stops_retrying_a_dead_master_when_a_new_one_is_set),
        cmocka_unit_test(
            setting_the_same_master_again_reconnects_only_if_the_link_is_down),
        cmocka_unit_test(a_redirect_is_followed_and_kept_when_the_election_confirms_it),
        cmocka_unit_test(a_new_leader_that_redirects_to_the_old_one_is_asked_again),
        cmocka_unit_test(the_agent_gives_up_on_a_redirect_target_that_does_not_answer),
        cmocka_unit_test(the_agent_backs_off_if_masters_redirect_to_each_other),
        cmocka_unit_test(the_start_of_a_long_refusal_is_reported),
        cmocka_unit_test(
            a_large_report_is_built_once_when_the_leader_has_answered_a_knock),
        cmocka_unit_test(a_pause_follows_a_link_that_ends_between_knock_and_report),
        cmocka_unit_test(the_leader_invites_an_agent_when_it_has_room_for_the_report),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
