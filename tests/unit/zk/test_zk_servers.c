/* The session layer with fake servers. The fake servers do things that real servers do
 * rarely, or only in other versions, or never. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "lib/test_host.h"
#include "wire.h"
#include "zk/session.h"

#define WAIT_MS TEST_LIMIT_MS
#define WANTED_MS 3000u
#define AGREED_MS 40000 /* long enough for a busy machine */
#define SESSION_ID 77
#define STAT_BYTES 68
#define SERVERS 4

struct server {
    struct world *world;
    uv_tcp_t listener;
    int port;
    bool is_frozen;   /* it accepts connections, and answers nothing */
    bool is_refusing; /* it ends each connection at once */
};

/* The server's end of a connection. */
struct peer {
    struct server *server;
    uv_tcp_t tcp;
    struct mu_buf in;
    bool is_greeted;
};

struct world {
    struct test_host *th;
    struct server servers[SERVERS];
    struct peer *peer; /* the newest connection */
    size_t greetings;
    int64_t greeted_with, watched_since; /* the last change that the client has seen */
    int32_t agreed_ms;
    size_t wrong_ids;       /* number of welcomes with a wrong session id */
    struct mu_slice answer; /* the answer to the next request for children */
    struct zks_url url;
    struct zks *session;
    size_t resumed, suspended;
    bool may_expire, has_expired;
    bool is_ready, was_changed, has_set_watches;
};

/* ---- the servers ---- */

static void send_bytes(struct peer *p, const char *data, size_t len)
{
    uv_buf_t out = {.base = (char *)(uintptr_t)data, .len = len};
    assert_int_equal(uv_try_write((uv_stream_t *)&p->tcp, &out, 1), len);
}

static void send_frame(struct peer *p, struct mu_buf *frame)
{
    zkp_end(frame);
    send_bytes(p, frame->data, frame->len);
    mu_buf_release(frame);
}

/* The header of an answer: the request's number, the newest change, and no error. */
static void begin_answer(struct mu_buf *out, int32_t number, int64_t change)
{
    mu_buf_init(out, 4096);
    zkp_put_int(out, 0);
    zkp_put_int(out, number);
    zkp_put_long(out, change);
    zkp_put_int(out, ZOK);
}

static void tell_change(struct peer *p, int64_t change, const char *path)
{
    struct mu_buf out;
    begin_answer(&out, ZKP_NUMBER_EVENT, change);
    zkp_put_int(&out, ZOO_CHANGED_EVENT);
    zkp_put_int(&out, 3); /* connected */
    zkp_put_text(&out, path);
    send_frame(p, &out);
}

static void welcome(struct peer *p, struct zkp_reader *r)
{
    struct world *w = p->server->world;
    (void)zkp_get_int(r); /* the version of the protocol */
    w->greeted_with = zkp_get_long(r);
    w->greetings++;
    w->peer = p;
    p->is_greeted = true;
    struct mu_buf out;
    mu_buf_init(&out, 4096);
    zkp_put_int(&out, 0);
    zkp_put_int(&out, 0);
    zkp_put_int(&out, w->agreed_ms);
    zkp_put_long(&out, w->wrong_ids > 0 ? SESSION_ID + 1 : SESSION_ID);
    w->wrong_ids -= w->wrong_ids > 0;
    zkp_put_data(&out, "0123456789abcdef", ZKP_PASSWORD_BYTES);
    zkp_put_bool(&out, false);
    send_frame(p, &out);
}

static void answer(struct peer *p, struct zkp_reader *r)
{
    struct world *w = p->server->world;
    const char stat[STAT_BYTES] = {0};
    int32_t number = zkp_get_int(r);
    int32_t code = zkp_get_int(r);
    if (code == ZKP_CHILDREN && w->answer.len > 0) {
        send_bytes(p, w->answer.data, w->answer.len);
        w->answer.len = 0;
        return;
    }
    struct mu_buf out;
    begin_answer(&out, number, 5);
    if (code == ZKP_SET_WATCHES) {
        w->watched_since = zkp_get_long(r);
        w->has_set_watches = true;
    } else if (code == ZKP_EXISTS) {
        (void)mu_buf_append(&out, stat, sizeof(stat));
    } else if (code == ZKP_CHILDREN) {
        zkp_put_int(&out, 0);
    }
    send_frame(p, &out);
}

static void on_memory(uv_handle_t *handle, size_t suggested, uv_buf_t *out)
{
    struct peer *p = handle->data;
    *out = (uv_buf_t){.base = mu_buf_reserve(&p->in, suggested), .len = suggested};
}

static void on_peer_closed(uv_handle_t *handle)
{
    struct peer *p = handle->data;
    mu_buf_release(&p->in);
    free(p);
}

static void drop(struct peer *p)
{
    struct world *w = p->server->world;
    w->peer = w->peer == p ? NULL : w->peer;
    if (!uv_is_closing((uv_handle_t *)&p->tcp)) {
        uv_close((uv_handle_t *)&p->tcp, on_peer_closed);
    }
}

static void on_read(uv_stream_t *stream, ssize_t count, const uv_buf_t *data)
{
    (void)data;
    struct peer *p = stream->data;
    if (count < 0 || p->server->is_refusing) {
        drop(p);
        return;
    }
    if (p->server->is_frozen) {
        return;
    }
    p->in.len += (size_t)count;
    while (p->in.len >= 4) {
        struct zkp_reader r = {.at = p->in.data, .left = p->in.len};
        size_t len = (size_t)zkp_get_int(&r);
        if (len > r.left) {
            break;
        }
        r.left = len;
        if (p->is_greeted) {
            answer(p, &r);
        } else {
            welcome(p, &r);
        }
        mu_buf_consume(&p->in, 4 + len);
    }
}

static void on_dialled(uv_stream_t *listener, int status)
{
    assert_int_equal(status, 0);
    struct peer *p = MU_NEW(struct peer);
    p->server = listener->data;
    p->tcp.data = p;
    mu_buf_init(&p->in, 1u << 20);
    assert_int_equal(uv_tcp_init(listener->loop, &p->tcp), 0);
    assert_int_equal(uv_accept(listener, (uv_stream_t *)&p->tcp), 0);
    assert_int_equal(uv_read_start((uv_stream_t *)&p->tcp, on_memory, on_read), 0);
}

static void serve(struct world *w, struct server *v)
{
    struct sockaddr_in address;
    int len = sizeof(address);
    v->world = w;
    v->listener.data = v;
    assert_int_equal(uv_tcp_init(w->th->loop, &v->listener), 0);
    assert_int_equal(uv_ip4_addr("127.0.0.1", 0, &address), 0);
    assert_int_equal(uv_tcp_bind(&v->listener, (struct sockaddr *)&address, 0), 0);
    assert_int_equal(uv_listen((uv_stream_t *)&v->listener, 8, on_dialled), 0);
    assert_int_equal(uv_tcp_getsockname(&v->listener, (struct sockaddr *)&address, &len),
                     0);
    v->port = ntohs(address.sin_port);
}

/* ---- the session ---- */

static void heard_ready(void *arg, bool fresh)
{
    struct world *w = arg;
    assert_int_equal(zks_id(w->session), SESSION_ID);
    w->resumed += !fresh;
    w->is_ready = true;
}

static void heard_suspended(void *arg)
{
    struct world *w = arg;
    w->suspended++;
    w->is_ready = false;
}

static void heard_expired(void *arg, const char *why)
{
    struct world *w = arg;
    if (!w->may_expire) {
        fail_msg("the session has ended: %s", why);
    }
    w->has_expired = true;
}

static void heard_changed(void *arg, int type, const char *path)
{
    struct world *w = arg;
    assert_int_equal(type, ZOO_CHANGED_EVENT);
    assert_string_equal(path, "/a/one");
    w->was_changed = true;
}

static const struct zks_events events = {heard_ready, heard_suspended, heard_expired,
                                         heard_changed};

static void run_until(struct world *w, const bool *flag)
{
    if (!test_host_run_until(w->th, flag, WAIT_MS)) {
        fail_msg("the expected event did not arrive in time; session is ready: %d",
                 zks_is_ready(w->session));
    }
}

static void set_flag(void *arg)
{
    *(bool *)arg = true;
}

static struct world *
world_create_with(size_t servers, uint64_t wanted_ms, int32_t agreed_ms)
{
    struct world *w = MU_NEW(struct world);
    struct mu_error err;
    w->th = test_host_open();
    for (size_t i = 0; i < SERVERS; i++) {
        serve(w, &w->servers[i]);
    }
    w->agreed_ms = agreed_ms;
    char url[200] = "zk://";
    for (size_t i = 0; i < servers; i++) {
        snprintf(url + strlen(url), sizeof(url) - strlen(url), "127.0.0.1:%d%s",
                 w->servers[i].port, i + 1 < servers ? "," : "/a");
    }
    assert_int_equal(zks_url_parse(url, &w->url, &err), 0);
    w->session = zks_open(w->th->host, &w->url, wanted_ms, &events, w);
    run_until(w, &w->is_ready);
    return w;
}

static struct world *world_create(size_t servers)
{
    return world_create_with(servers, WANTED_MS, AGREED_MS);
}

static void world_destroy(struct world *w)
{
    bool is_closed = false;
    zks_close(w->session, set_flag, &is_closed);
    if (w->peer != NULL) {
        drop(w->peer); /* so that nobody waits for its answer to the close */
    }
    run_until(w, &is_closed);
    for (size_t i = 0; i < SERVERS; i++) {
        uv_close((uv_handle_t *)&w->servers[i].listener, NULL);
    }
    test_host_turn(w->th, 3);
    zks_url_release(&w->url);
    test_host_close(w->th);
    free(w);
}

struct asked {
    bool is_answered;
    int rc;
    size_t count;
};

static void on_answer(void *arg, const struct zks_answer *a)
{
    struct asked *q = arg;
    assert_false(q->is_answered);
    *q = (struct asked){true, a->rc, a->child_count};
}

/* ---- tests ---- */

/* ZooKeeper 3.9 sends the change's number with the event. One change may fire several
 * watches. If the connection ends between two events, the client must still ask for the
 * second event. */
static void the_second_event_of_one_change_is_requested_after_a_reconnect(void **state)
{
    (void)state;
    struct world *w = world_create(1);
    struct asked one = {0}, two = {0};
    zks_exists(w->session, "/a/one", true, on_answer, &one);
    zks_exists(w->session, "/a/two", true, on_answer, &two);
    run_until(w, &two.is_answered);
    tell_change(w->peer, 9, "/a/one");
    run_until(w, &w->was_changed);
    drop(w->peer);
    run_until(w, &w->has_set_watches);
    assert_int_equal(w->greeted_with, 5);
    assert_int_equal(w->watched_since, 5);
    world_destroy(w);
}

/* The library skips every second address of its list. */
static void the_only_working_server_is_found_among_any_number(void **state)
{
    (void)state;
    for (size_t count = 2; count <= SERVERS; count++) {
        struct world *w = world_create_with(count, AGREED_MS, AGREED_MS);
        for (size_t working = 0; working < count; working++) {
            for (size_t i = 0; i < count; i++) {
                w->servers[i].is_refusing = i != working;
            }
            drop(w->peer);
            w->is_ready = false;
            run_until(w, &w->is_ready); /* heard_expired() fails the test */
            assert_ptr_equal(w->peer->server, &w->servers[working]);
        }
        world_destroy(w);
    }
}

/* The list of two servers has one of them twice, so the library tries the frozen server
 * again in some of the rounds. An attempt there must not get its usual time, which is 5 s
 * here. The leader needs that time to renew its lease. */
static void a_frozen_server_is_left_and_does_not_delay_the_next_connection(void **state)
{
    (void)state;
    struct world *w = world_create_with(2, AGREED_MS, 1500);
    const struct mu_host *host = w->th->host;
    for (int i = 0; i < 4; i++) {
        struct server *frozen = w->peer->server;
        frozen->is_frozen = true;
        w->is_ready = false;
        uint64_t since_ms = host->now_ms(host);
        run_until(w, &w->is_ready); /* the session would expire after 1.5 s */
        assert_true(host->now_ms(host) - since_ms < 5000);
        assert_ptr_not_equal(w->peer->server, frozen);
        frozen->is_frozen = false;
    }
    world_destroy(w);
}

/* The library alone would wait there for two thirds of the agreed timeout. */
static void an_attempt_at_a_frozen_server_has_a_time_limit(void **state)
{
    (void)state;
    struct world *w = world_create_with(3, 1000, 3600 * 1000);
    struct server *working = w->peer->server;
    for (size_t i = 0; i < 3; i++) {
        w->servers[i].is_frozen = &w->servers[i] != working;
    }
    drop(w->peer);
    w->is_ready = false;
    run_until(w, &w->is_ready);
    assert_ptr_equal(w->peer->server, working);
    world_destroy(w);
}

static void a_wrong_session_id_of_a_server_leads_to_a_new_session(void **state)
{
    (void)state;
    struct world *w = world_create(1);
    w->wrong_ids = 1;
    w->may_expire = true;
    drop(w->peer);
    run_until(w, &w->has_expired);
    run_until(w, &w->is_ready); /* heard_ready() compares the id */
    assert_int_equal(w->greetings, 3);
    assert_int_equal(w->resumed, 0);
    world_destroy(w);
}

static void an_answer_out_of_order_ends_the_connection_but_not_the_session(void **state)
{
    (void)state;
    static const char frame[] = "\0\0\0\x10\0\0\x03\x03\0\0\0\0\0\0\0\x05\0\0\0\0";
    struct world *w = world_create(1);
    struct asked q = {0}, again = {0};
    w->answer = (struct mu_slice){frame, sizeof(frame) - 1};
    zks_children(w->session, "/a", false, on_answer, &q);
    run_until(w, &q.is_answered);
    assert_true(zks_is_unknown(q.rc));
    assert_int_equal(w->suspended, 1);
    zks_children(w->session, "/a", false, on_answer, &again);
    run_until(w, &again.is_answered);
    assert_int_equal(again.rc, ZOK);
    assert_int_equal(w->resumed, 1);
    world_destroy(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_second_event_of_one_change_is_requested_after_a_reconnect),
        cmocka_unit_test(the_only_working_server_is_found_among_any_number),
        cmocka_unit_test(a_frozen_server_is_left_and_does_not_delay_the_next_connection),
        cmocka_unit_test(an_attempt_at_a_frozen_server_has_a_time_limit),
        cmocka_unit_test(a_wrong_session_id_of_a_server_leads_to_a_new_session),
        cmocka_unit_test(an_answer_out_of_order_ends_the_connection_but_not_the_session),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
