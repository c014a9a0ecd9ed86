/* The transport of the v0 protocol: an outbox sends to an inbox of the same process. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "http/http_crowd.h"
#include "http/http_exchange.h"
#include "http/http_server.h"
#include "lib/test_host.h"
#include "mesos/fields.h"
#include "mesos/internal.pb-c.h"
#include "wire/inbox.h"
#include "wire/outbox.h"

struct world {
    struct test_host *th;
    struct mu_locked_core core;
    struct v0_inbox *inbox;
    struct v0_outbox *outbox;
    struct v0_address from, to;
    size_t received, wanted;
    bool has_all, is_open, is_broken;
    int status;
};

/* The first byte of each message is its number. */
static bool on_message(void *arg, const struct v0_message *m)
{
    struct world *w = arg;
    Mesos__Internal__AuthenticationStepMessage *step = v0_inbox_decode(w->inbox, m);
    assert_non_null(step);
    assert_int_equal(step->data.data[0], (uint8_t)w->received);
    assert_string_equal(m->sender.text, w->from.text);
    assert_string_equal(m->source, "127.0.0.1");
    mesos_message_destroy(&step->base);
    w->has_all = ++w->received == w->wanted;
    return true;
}

static void on_opened(void *arg)
{
    struct world *w = arg;
    w->is_open = true;
}

static void on_broken(void *arg, int status, const char *why)
{
    struct world *w = arg;
    assert_false(w->is_broken);
    assert_true(why[0] != '\0');
    w->is_broken = true;
    w->status = status;
}

static const struct v0_peer_events events = {on_opened, on_broken};
static const ProtobufCMessageDescriptor *const types[] = {
    &mesos__internal__authentication_step_message__descriptor};

static int open_world(void **state)
{
    struct world *w = MU_NEW(struct world);
    w->th = test_host_open();
    uint16_t port = test_host_listen(w->th, "agent");
    w->core = (struct mu_locked_core){.host = w->th->host,
                                      .keep = http_crowd_keep,
                                      .watch_kept = http_crowd_watch,
                                      .keeps_another = http_crowd_keeps_another,
                                      .path_key = http_exchange_path_key};
    w->inbox = v0_inbox_create(&(struct v0_inbox_config){.core = &w->core,
                                                         .listener = "agent",
                                                         .name = V0_AGENT_NAME,
                                                         .types = types,
                                                         .type_count = 1,
                                                         .message = on_message,
                                                         .arg = w});
    assert_int_equal(v0_inbox_start(w->inbox, NULL), 0);
    w->outbox = v0_outbox_create(w->th->host);
    assert_int_equal(v0_address_parse("executor(1)@127.0.0.1:9", &w->from, NULL), 0);
    assert_int_equal(v0_address_make(V0_AGENT_NAME, "127.0.0.1", port, &w->to, NULL), 0);
    *state = w;
    return 0;
}

static int close_world(void **state)
{
    struct world *w = *state;
    v0_outbox_destroy(w->outbox);
    test_host_close(w->th);
    v0_inbox_destroy(w->inbox);
    free(w);
    return 0;
}

/* If p is NULL, each message is sent with v0_outbox_send_once(). */
static void send_messages(struct world *w, struct v0_peer *p, size_t count, size_t size)
{
    Mesos__Internal__AuthenticationStepMessage m =
        MESOS__INTERNAL__AUTHENTICATION_STEP_MESSAGE__INIT;
    m.data = (ProtobufCBinaryData){size, mu_xcalloc(size, 1)};
    for (size_t i = 0; i < count; i++) {
        m.data.data[0] = (uint8_t)w->wanted++;
        if (p != NULL) {
            v0_peer_send(p, &m.base);
        } else {
            v0_outbox_send_once(w->outbox, &w->from, &w->to, &m.base);
        }
    }
    free(m.data.data);
}

static struct v0_peer *open_peer(struct world *w)
{
    return v0_peer_open(w->outbox, &w->from, &w->to, &events, w);
}

static void wait_for(struct world *w, const bool *flag)
{
    assert_true(test_host_run_until(w->th, flag, TEST_LIMIT_MS));
}

static void messages_keep_their_order_when_they_exceed_the_socket_buffers(void **state)
{
    struct world *w = *state;
    struct v0_peer *p = open_peer(w);
    send_messages(w, p, 3, 10);
    wait_for(w, &w->is_open);
    send_messages(w, p, 200, 100 * 1024);
    w->has_all = false;
    wait_for(w, &w->has_all);
    assert_false(w->is_broken);
}

static void a_closed_peer_still_sends_its_messages(void **state)
{
    struct world *w = *state;
    struct v0_peer *p = open_peer(w);
    send_messages(w, p, 20, 100 * 1024);
    v0_peer_close(p);
    wait_for(w, &w->has_all);
    assert_false(w->is_open);
}

static void single_messages_that_wait_share_a_connection(void **state)
{
    struct world *w = *state;
    struct http_server_stats stats;
    send_messages(w, NULL, 50, 10);
    wait_for(w, &w->has_all);
    http_server_stats(w->th->http, &stats);
    assert_int_equal(stats.connections_total, 1);
}

static void a_full_send_queue_breaks_the_connection(void **state)
{
    struct world *w = *state;
    send_messages(w, open_peer(w), 17, 4 * 1024 * 1024);
    assert_false(w->is_broken); /* no callback inside the call */
    wait_for(w, &w->is_broken);
    assert_int_equal(w->status, -E2BIG);
}

static void a_message_to_an_unknown_receiver_name_breaks_the_connection(void **state)
{
    struct world *w = *state;
    (void)snprintf(w->to.name, sizeof(w->to.name), "slave(2)");
    send_messages(w, open_peer(w), 1, 10);
    wait_for(w, &w->is_broken);
    assert_int_equal(w->status, MU_E_NOT_FOUND);
    assert_int_equal(w->received, 0);
}

static void addresses_are_normalized_and_invalid_addresses_are_refused(void **state)
{
    (void)state;
    static const struct {
        const char *text, *result; /* NULL: refused */
    } cases[] = {
        {"slave(1)@10.0.0.7:5051", "slave(1)@10.0.0.7:5051"},
        {"s-1@[0:0::1]:1", "s-1@[::1]:1"},
        {"s@[::ffff:10.0.0.7]:65535", "s@10.0.0.7:65535"},
        {"s@10.0.0.7:65536", NULL},
        {"s@10.0.0.7:0", NULL},
        {"s@10.0.0.7", NULL},
        {"s@example.invalid:80", NULL},
        {"@10.0.0.7:80", NULL},
        {"..@10.0.0.7:80", NULL},
        {"v2/apps?@10.0.0.7:80", NULL},
        {"s HTTP@10.0.0.7:80", NULL},
        {"s\r\nHost@10.0.0.7:80", NULL},
        {"s@t@10.0.0.7:80", NULL},
        {"", NULL},
    };
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        struct v0_address a = {0};
        int status = v0_address_parse(cases[i].text, &a, NULL);
        assert_int_equal(status, cases[i].result != NULL ? 0 : MU_E_INVALID);
        assert_string_equal(a.text, cases[i].result != NULL ? cases[i].result : "");
    }
}

#define IN_WORLD(test) cmocka_unit_test_setup_teardown(test, open_world, close_world)

int main(void)
{
    const struct CMUnitTest tests[] = {
        IN_WORLD(messages_keep_their_order_when_they_exceed_the_socket_buffers),
        IN_WORLD(a_closed_peer_still_sends_its_messages),
        IN_WORLD(single_messages_that_wait_share_a_connection),
        IN_WORLD(a_full_send_queue_breaks_the_connection),
        IN_WORLD(a_message_to_an_unknown_receiver_name_breaks_the_connection),
        cmocka_unit_test(addresses_are_normalized_and_invalid_addresses_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
