/* Fast failover. A standby keeps a stream open to the leader, and deposes the leader when
 * it has proof that the leader's process is gone. The tests check which signs are such a
 * proof. A socket of the test acts as the leader. */
#include <errno.h>
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "election/driver/leader_watch.h"
#include "host/host.h"
#include "lib/test_host.h"

/* A wait gives up after this many calls of turn(), which take 10 ms each. */
#define TURNS_MAX ((int)TEST_LIMIT_MS / 10)

struct fixture {
    struct test_host *th;
    struct leader_watch *w;
    int listener; /* of the leader; -1: closed */
    uint16_t port;
    int deposes, depose_status;
    char member[64], znode[64], proof[256];
};

static int on_depose(void *arg,
                     const struct mu_member *member,
                     const char *proof,
                     struct mu_error *err)
{
    struct fixture *x = arg;
    x->deposes++;
    snprintf(x->member, sizeof(x->member), "%s", member->id);
    snprintf(x->znode, sizeof(x->znode), "%s", member->znode);
    snprintf(x->proof, sizeof(x->proof), "%s", proof);
    return x->depose_status < 0 ? mu_fail(err, x->depose_status, "not now") : 0;
}

/* ---- the leader ---- */

static void leader_listen(struct fixture *x)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_port = htons(x->port)};
    at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t len = sizeof(at);
    int on = 1;
    x->listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    assert_true(x->listener >= 0);
    setsockopt(x->listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
    assert_int_equal(bind(x->listener, (struct sockaddr *)&at, sizeof(at)), 0);
    assert_int_equal(listen(x->listener, 16), 0);
    assert_int_equal(getsockname(x->listener, (struct sockaddr *)&at, &len), 0);
    x->port = ntohs(at.sin_port);
}

static void leader_deaf(struct fixture *x)
{
    close(x->listener);
    x->listener = -1;
}

/* Run the loop for 10 ms. */
static void turn(struct fixture *x)
{
    bool never = false;
    (void)test_host_run_until(x->th, &never, 10);
}

/* Accept the next connection and read its request. */
static int leader_accept(struct fixture *x)
{
    int fd = -1;
    for (int i = 0; i < TURNS_MAX && fd < 0; i++) {
        fd = accept(x->listener, NULL, NULL);
        if (fd < 0) {
            turn(x);
        }
    }
    assert_true(fd >= 0);
    char request[2048];
    size_t len = 0;
    for (int i = 0; i < TURNS_MAX; i++) {
        ssize_t n = recv(fd, request + len, sizeof(request) - 1 - len, MSG_DONTWAIT);
        len += n > 0 ? (size_t)n : 0;
        request[len] = '\0';
        if (strstr(request, "\r\n\r\n") != NULL) {
            break;
        }
        turn(x);
    }
    assert_int_equal(strncmp(request, "GET /api/v1/leader-watch HTTP/1.1\r\n", 35), 0);
    return fd;
}

static void leader_say(int fd, const char *text)
{
    assert_int_equal(send(fd, text, strlen(text), MSG_NOSIGNAL), (int)strlen(text));
}

static void leader_answer(int fd, const char *id)
{
    char head[256];
    snprintf(head, sizeof(head),
             "HTTP/1.1 200 OK\r\nMuster-Master-Id: %s\r\n"
             "Transfer-Encoding: chunked\r\n\r\n1\r\n\n\r\n",
             id);
    leader_say(fd, head);
}

static void leader_reset(int fd)
{
    const struct linger hard = {.l_onoff = 1};
    setsockopt(fd, SOL_SOCKET, SO_LINGER, &hard, sizeof(hard));
    close(fd);
}

/* ---- the standby ---- */

static void name(struct fixture *x, const char *id, const char *znode)
{
    const struct mu_member m = {
        .struct_size = sizeof(m),
        .id = id,
        .hostname = "localhost",
        .ip = "127.0.0.1",
        .port = x->port,
        .znode = znode,
    };
    leader_watch_set(x->w, &m);
}

static struct fixture *open_fixture(uint64_t silence_ms, uint64_t answer_ms)
{
    struct fixture *x = MU_NEW(struct fixture);
    x->th = test_host_open();
    const struct leader_watch_config cfg = {.host = x->th->host,
                                            .listener = "master",
                                            .self_id = "me",
                                            .depose = on_depose,
                                            .arg = x,
                                            .silence_ms = silence_ms,
                                            .answer_ms = answer_ms,
                                            .again_ms = 20};
    x->w = leader_watch_create(&cfg);
    leader_listen(x);
    return x;
}

static void wait_for_state(struct fixture *x, const char *state)
{
    for (int i = 0; i < TURNS_MAX && strcmp(leader_watch_state(x->w), state) != 0; i++) {
        turn(x);
    }
    assert_string_equal(leader_watch_state(x->w), state);
}

/* Wait until the standby has read the leader's answer. On a busy machine, the standby's
 * silence timeout can expire before the test sees the state "open". In that case, the
 * standby's next connection shows that it has read the answer. */
static void wait_until_open(struct fixture *x)
{
    struct pollfd next = {.fd = x->listener, .events = POLLIN};
    for (int i = 0; i < TURNS_MAX && strcmp(leader_watch_state(x->w), "open") != 0; i++) {
        if (poll(&next, 1, 0) > 0) {
            return;
        }
        turn(x);
    }
    assert_string_equal(leader_watch_state(x->w), "open");
}

/* Let the standby open a stream to the leader, whose id is "it". Answer the request, and
 * return the leader's socket. */
static int watched(struct fixture *x)
{
    name(x, "it", "json.info_0000000007");
    int fd = leader_accept(x);
    leader_answer(fd, "it");
    wait_until_open(x);
    assert_int_equal(x->deposes, 0);
    return fd;
}

static void wait_for_depose(struct fixture *x, int at_least)
{
    for (int i = 0; i < TURNS_MAX && x->deposes < at_least; i++) {
        turn(x);
    }
    assert_true(x->deposes >= at_least);
}

static void set_flag(void *arg)
{
    *(bool *)arg = true;
}

static void close_fixture(struct fixture *x)
{
    bool stopped = false;
    leader_watch_stop(x->w, set_flag, &stopped);
    assert_false(stopped);
    assert_true(test_host_run_until(x->th, &stopped, TEST_LIMIT_MS));
    leader_watch_destroy(x->w);
    if (x->listener >= 0) {
        leader_deaf(x);
    }
    test_host_close(x->th);
    free(x);
}

/* ---- signs that prove that the leader is gone ---- */

static void the_leader_is_deposed_if_its_stream_ends_and_its_port_refuses(void **state)
{
    (void)state;
    struct fixture *x = open_fixture(0, 0);
    int fd = watched(x);
    leader_deaf(x);
    close(fd);
    wait_for_depose(x, 1);
    assert_string_equal(x->member, "it");
    assert_string_equal(x->znode, "json.info_0000000007");
    assert_string_equal(x->proof, "its stream has ended and a new connection is refused");
    close_fixture(x);
}

static void the_leader_is_deposed_if_another_master_has_its_port(void **state)
{
    (void)state;
    struct fixture *x = open_fixture(0, 0);
    int fd = watched(x);
    close(fd);
    fd = leader_accept(x);
    leader_answer(fd, "its-successor");
    wait_for_depose(x, 1);
    assert_string_equal(x->member, "it");
    assert_string_equal(x->proof, "its port is answered by master its-successor");
    close(fd);
    close_fixture(x);
}

/* When a process dies, the kernel closes its sockets one after another. So its port may
 * still accept a connection after the stream has broken. */
static void the_leader_is_deposed_if_its_port_first_resets_and_then_refuses(void **state)
{
    (void)state;
    struct fixture *x = open_fixture(0, 0);
    int fd = watched(x);
    close(fd);
    fd = leader_accept(x);
    leader_deaf(x);
    leader_reset(fd);
    wait_for_depose(x, 1);
    close_fixture(x);
}

static void the_znode_that_is_deposed_is_the_newest(void **state)
{
    (void)state;
    struct fixture *x = open_fixture(0, 0);
    int fd = watched(x);
    name(x, "it", "json.info_0000000009"); /* the same process in a new session */
    leader_deaf(x);
    close(fd);
    wait_for_depose(x, 1);
    assert_string_equal(x->znode, "json.info_0000000009");
    close_fixture(x);
}

static void a_failed_depose_is_tried_again(void **state)
{
    (void)state;
    struct fixture *x = open_fixture(0, 0);
    x->depose_status = -EAGAIN;
    int fd = watched(x);
    leader_deaf(x);
    close(fd);
    wait_for_depose(x, 3);
    wait_for_state(x, "deposed"); /* the next attempt may have begun */
    leader_watch_set(x->w, NULL); /* the election knows that the leader is gone */
    assert_string_equal(leader_watch_state(x->w), "idle");
    assert_int_equal(rt_host_timer_count(x->th->rt), 0);
    close_fixture(x);
}

/* ---- signs that prove nothing ---- */

static void a_leader_that_answers_a_new_connection_is_not_deposed(void **state)
{
    (void)state;
    struct fixture *x = open_fixture(0, 0);
    for (int i = 0, fd = watched(x); i < 3; i++) {
        close(fd);
        fd = leader_accept(x);
        leader_answer(fd, "it");
        wait_until_open(x);
        if (i == 2) {
            close(fd);
        }
    }
    assert_int_equal(x->deposes, 0);
    close_fixture(x);
}

static void a_reset_empty_or_strange_answer_does_not_depose_the_leader(void **state)
{
    (void)state;
    struct fixture *x = open_fixture(0, 0);
    close(watched(x));
    leader_reset(leader_accept(x));
    close(leader_accept(x));
    int fd = leader_accept(x);
    leader_say(fd, "HTTP/1.1 503 Service Unavailable\r\nContent-Length: 0\r\n\r\n");
    close(fd);
    fd = leader_accept(x);
    leader_say(fd, "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n");
    close(fd);
    fd = leader_accept(x);
    leader_say(fd, "220 mail.example.org ESMTP\r\n");
    close(fd);
    close(leader_accept(x));
    assert_int_equal(x->deposes, 0);
    close_fixture(x);
}

static void a_silent_leader_that_answers_or_is_frozen_is_not_deposed(void **state)
{
    (void)state;
    struct fixture *x = open_fixture(100, 1500);
    int silent = watched(x); /* the leader lives, but sends nothing more */
    int fd = leader_accept(x);
    leader_answer(fd, "it");
    /* The leader is silent again, and now it does not answer new connections either. */
    int again = leader_accept(x);
    int frozen = leader_accept(x);
    assert_int_equal(x->deposes, 0);
    close(silent);
    close(fd);
    close(again);
    close(frozen);
    leader_watch_set(x->w, NULL);
    close_fixture(x);
}

static void assert_refused_in_vain(struct fixture *x)
{
    wait_for_state(x, "paused");
    leader_listen(x); /* the firewall's rule is removed */
    int fd = leader_accept(x);
    leader_answer(fd, "it");
    wait_until_open(x);
    assert_int_equal(x->deposes, 0);
    close(fd);
}

static void a_firewall_that_resets_and_refuses_does_not_depose_the_leader(void **state)
{
    (void)state;
    struct fixture *x = open_fixture(0, 0);
    int fd = watched(x);
    leader_deaf(x);
    leader_reset(fd);
    assert_refused_in_vain(x);
    close_fixture(x);
}

static void a_firewall_that_drops_and_refuses_does_not_depose_the_leader(void **state)
{
    (void)state;
    struct fixture *x = open_fixture(100, 0);
    int fd = watched(x);
    leader_deaf(x);
    assert_refused_in_vain(x);
    close(fd);
    close_fixture(x);
}

static void a_leader_that_was_never_reached_is_not_deposed(void **state)
{
    (void)state;
    struct fixture *x = open_fixture(0, 0);
    leader_deaf(x);
    /* The port refuses from the start, so the address may be wrong. */
    name(x, "it", "n");
    wait_for_state(x, "paused");
    leader_listen(x); /* on the same port */
    int fd = leader_accept(x);
    assert_int_equal(x->deposes, 0);
    leader_answer(fd, "somebody-else");
    close(leader_accept(x));
    close(fd);
    assert_int_equal(x->deposes, 0);
    close_fixture(x);
}

/* Two masters in two networks advertise the same address. */
static void a_standby_that_reaches_itself_does_not_depose_the_leader(void **state)
{
    (void)state;
    struct fixture *x = open_fixture(0, 0);
    close(watched(x));
    int fd = leader_accept(x);
    leader_answer(fd, "me");
    close(leader_accept(x));
    close(fd);
    assert_int_equal(x->deposes, 0);
    close_fixture(x);
}

static void the_watch_is_idle_unless_another_master_is_the_leader(void **state)
{
    (void)state;
    struct fixture *x = open_fixture(0, 0);
    int fd = watched(x);
    leader_watch_set(x->w, NULL);
    assert_string_equal(leader_watch_state(x->w), "idle");
    leader_deaf(x);
    close(fd);
    turn(x);
    assert_string_equal(leader_watch_state(x->w), "idle");
    name(x, "me", "n"); /* the leader is this master itself */
    assert_string_equal(leader_watch_state(x->w), "idle");
    assert_int_equal(x->deposes, 0);
    close_fixture(x);
}

/* ---- the leader's end of the stream ---- */

struct heard {
    char id[64];
    bool beat, ended;
};

static void on_head(void *arg, int status, const struct mu_http_header *h, size_t n)
{
    struct heard *s = arg;
    assert_int_equal(status, 200);
    snprintf(s->id, sizeof(s->id), "%s", mu_http_header_get(h, n, "muster-master-id"));
}

static void on_piece(void *arg, const char *data, size_t len)
{
    struct heard *s = arg;
    assert_int_equal(len, 1);
    assert_int_equal(data[0], '\n');
    s->beat = true;
}

static void on_end(void *arg, const struct mu_http_answer *a)
{
    (void)a;
    struct heard *s = arg;
    s->ended = true;
}

static void a_master_sends_its_id_and_heartbeats_to_each_watcher(void **state)
{
    (void)state;
    struct fixture *x = open_fixture(0, 0);
    assert_int_equal(leader_watch_start(x->w, NULL), 0);
    char url[128];
    snprintf(url, sizeof(url), "http://127.0.0.1:%u/api/v1/leader-watch",
             (unsigned)test_host_listen(x->th, "master"));
    struct heard heard[2] = {0};
    struct mu_http_call *calls[2];
    for (size_t i = 0; i < 2; i++) {
        const struct mu_http_ask ask = {
            .struct_size = sizeof(ask),
            .method = "GET",
            .url = url,
            .on_headers = on_head,
            .on_data = on_piece,
            .on_done = on_end,
            .arg = &heard[i],
        };
        const struct mu_host *h = x->th->host;
        assert_int_equal(h->http_request(h, &ask, &calls[i], NULL), 0);
    }
    for (size_t i = 0; i < 2; i++) {
        assert_true(test_host_run_until(x->th, &heard[i].beat, TEST_LIMIT_MS));
        assert_string_equal(heard[i].id, "me");
    }
    /* The client ends the first stream, and the master ends the second stream. */
    x->th->host->http_cancel(calls[0]);
    assert_true(test_host_run_until(x->th, &heard[0].ended, TEST_LIMIT_MS));
    bool stopped = false;
    leader_watch_stop(x->w, set_flag, &stopped);
    assert_true(test_host_run_until(x->th, &stopped, TEST_LIMIT_MS));
    assert_false(heard[1].ended);
    leader_watch_destroy(x->w);
    assert_true(test_host_run_until(x->th, &heard[1].ended, TEST_LIMIT_MS));
    leader_deaf(x);
    test_host_close(x->th);
    free(x);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_leader_is_deposed_if_its_stream_ends_and_its_port_refuses),
        cmocka_unit_test(the_leader_is_deposed_if_another_master_has_its_port),
        cmocka_unit_test(the_leader_is_deposed_if_its_port_first_resets_and_then_refuses),
        cmocka_unit_test(the_znode_that_is_deposed_is_the_newest),
        cmocka_unit_test(a_failed_depose_is_tried_again),
        cmocka_unit_test(a_leader_that_answers_a_new_connection_is_not_deposed),
        cmocka_unit_test(a_reset_empty_or_strange_answer_does_not_depose_the_leader),
        cmocka_unit_test(a_silent_leader_that_answers_or_is_frozen_is_not_deposed),
        cmocka_unit_test(a_firewall_that_resets_and_refuses_does_not_depose_the_leader),
        cmocka_unit_test(a_firewall_that_drops_and_refuses_does_not_depose_the_leader),
        cmocka_unit_test(a_leader_that_was_never_reached_is_not_deposed),
        cmocka_unit_test(a_standby_that_reaches_itself_does_not_depose_the_leader),
        cmocka_unit_test(the_watch_is_idle_unless_another_master_is_the_leader),
        cmocka_unit_test(a_master_sends_its_id_and_heartbeats_to_each_watcher),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
