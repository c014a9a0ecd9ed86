/* Handlers take over the connections of their requests. */
#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>
#include <sys/socket.h>

#include "base/alloc.h"
#include "http/http_handover.h"
#include "stream_user.h"
#include "tls_client.h"

#define HOST "Host: x\r\n"

/* A server with GET /take, whose handler takes the connection and answers with 101. */
struct taker {
    struct fx *f;
    struct stream_user user;
};

static const char switching[] = "HTTP/1.1 101 Switching Protocols\r\n\r\n";

static void
on_take(void *arg, struct mu_http_exchange *x, const struct mu_http_request *r)
{
    struct taker *t = arg;
    (void)r;
    t->f->calls++;
    int before = t->user.events;
    t->user.stream = http_exchange_take(x, &stream_user_events, &t->user);
    (void)byte_stream_write(t->user.stream, switching, sizeof(switching) - 1);
    assert_int_equal(t->user.events, before); /* no event inside a call */
}

static struct taker *open_taker(const struct http_server_config *cfg)
{
    struct taker *t = MU_NEW(struct taker);
    struct mu_error err;
    t->f = fx_open(cfg);
    stream_user_init(&t->user);
    assert_int_equal(
        http_server_route(t->f->server, "test", "GET", "/take", on_take, t, &err), 0);
    assert_int_equal(
        http_server_route(t->f->server, "test", "POST", "/take", on_take, t, &err), 0);
    return t;
}

static void close_taker(struct taker *t)
{
    fx_close(t->f);
    stream_user_release(&t->user);
    free(t);
}

static int take(struct taker *t)
{
    int fd = fx_connect(t->f);
    int before = t->f->calls;
    fx_send(fd, "GET /take HTTP/1.1\r\n" HOST "\r\n");
    fx_until(t->f, &t->f->calls, before + 1);
    return fd;
}

static void expect_switch(struct taker *t, int fd)
{
    struct fx_answer a;
    fx_expect_head(t->f, fd, &a);
    assert_int_equal(a.status, 101);
}

static void bytes_sent_with_the_request_are_the_first_of_the_stream(void **state)
{
    (void)state;
    struct taker *t = open_taker(NULL);
    int fd = fx_connect(t->f);
    fx_send(fd, "GET /take HTTP/1.1\r\n" HOST "\r\nabc");
    fx_until(t->f, &t->f->calls, 1);
    fx_send(fd, "def");
    expect_switch(t, fd);
    stream_user_until(t->f, &t->user, 6);
    assert_string_equal(mu_buf_str(&t->user.got), "abcdef");
    assert_int_equal(t->user.opened, 0);
    byte_stream_close(t->user.stream);
    fx_expect_closed(t->f, fd);
    assert_int_equal(t->user.closed, 0); /* no closed() after byte_stream_close() */
    close_taker(t);
}

/* A RecordIO body can be endless. So the handler is called before the body ends, and gets
 * the bytes exactly as the client sends them. */
static void a_handler_that_takes_over_gets_a_recordio_body_as_raw_bytes(void **state)
{
    (void)state;
    struct taker *t = open_taker(NULL);
    int fd = fx_connect(t->f);
    fx_send(fd, "POST /take HTTP/1.1\r\n" HOST "Content-Type: application/recordio\r\n"
                "Transfer-Encoding: chunked\r\n\r\n3\r\n");
    fx_until(t->f, &t->f->calls, 1);
    fx_send(fd, "1\nx\r\n");
    expect_switch(t, fd);
    stream_user_until(t->f, &t->user, 8);
    assert_string_equal(mu_buf_str(&t->user.got), "3\r\n1\nx\r\n");
    byte_stream_close(t->user.stream);
    close_taker(t);
}

/* If no handler takes a RecordIO body, the server must not parse the body as the next
 * request. Otherwise, a proxy and the server could see different requests. */
static void an_unhandled_recordio_body_is_not_parsed_as_a_request(void **state)
{
    (void)state;
    struct taker *t = open_taker(NULL);
    int fd = fx_connect(t->f);
    fx_send(fd, "POST /nothing HTTP/1.1\r\n" HOST "Content-Type: application/recordio\r\n"
                "Content-Length: 40\r\n\r\nGET /take HTTP/1.1\r\n" HOST "\r\n");
    struct fx_answer a;
    fx_expect(t->f, fd, &a);
    assert_int_equal(a.status, 404);
    fx_answer_release(&a);
    fx_expect_closed(t->f, fd);
    assert_int_equal(t->f->calls, 0);
    close_taker(t);
}

/* The server works on the next request while less than 256 KiB of the answers are
 * unsent. So a part of the last answers is still unsent when the connection is taken
 * over. */
static void answers_from_before_the_takeover_are_sent_first(void **state)
{
    (void)state;
    enum { ANSWERS = 40, LEN = 200000 };
    struct taker *t = open_taker(NULL);
    int fd = fx_connect(t->f);
    for (int i = 0; i < ANSWERS; i++) {
        fx_send(fd, "GET /big?n=200000 HTTP/1.1\r\n" HOST "\r\n");
    }
    fx_send(fd, "GET /take HTTP/1.1\r\n" HOST "\r\nx");
    for (int i = 0; i < ANSWERS; i++) {
        struct fx_answer a;
        fx_expect(t->f, fd, &a);
        assert_int_equal(a.body_len, LEN);
        for (size_t at = 0; at < LEN; at += 7) {
            assert_int_equal(a.body[at], 'a' + at / 7 % 26);
        }
        fx_answer_release(&a);
    }
    expect_switch(t, fd);
    stream_user_until(t->f, &t->user, 1);
    byte_stream_close(t->user.stream);
    close_taker(t);
}

static void the_closed_event_comes_after_all_data_of_the_client(void **state)
{
    (void)state;
    struct taker *t = open_taker(NULL);
    int fd = take(t);
    fx_send(fd, "bye");
    fx_disconnect(t->f, fd);
    fx_until(t->f, &t->user.closed, 1);
    assert_int_equal(t->user.status, 0);
    assert_string_equal(mu_buf_str(&t->user.got), "bye");
    close_taker(t);
}

/* Take over the connection of a client that has already gone. */
static void take_from_nobody(struct taker *t)
{
    int fd = fx_connect(t->f);
    int before = t->f->calls;
    fx_send(fd, "GET /hold HTTP/1.1\r\n" HOST "\r\n");
    fx_until(t->f, &t->f->calls, before + 1);
    struct linger hard = {.l_onoff = 1};
    setsockopt(fd, SOL_SOCKET, SO_LINGER, &hard, sizeof(hard));
    fx_disconnect(t->f, fd);
    struct http_server_stats stats;
    do {
        fx_turn(t->f, -1, 10);
        fx_stats(t->f, &stats);
    } while (stats.connections_open > 0);
    t->user.stream = http_exchange_take(t->f->held, &stream_user_events, &t->user);
}

static void taking_over_a_reset_connection_gives_a_closed_stream(void **state)
{
    (void)state;
    struct taker *t = open_taker(NULL);
    take_from_nobody(t);
    assert_int_equal(t->user.closed, 0);
    assert_int_equal(byte_stream_write(t->user.stream, "x", 1), -EPIPE);
    fx_until(t->f, &t->user.closed, 1);
    assert_int_equal(t->user.status, -ECONNRESET);
    close_taker(t);
}

/* ---- back-pressure ---- */

static void a_full_stream_refuses_until_there_is_room(void **state)
{
    (void)state;
    struct taker *t = open_taker(NULL);
    int fd = take(t);
    expect_switch(t, fd);
    static char piece[50000];
    size_t total = 0;
    int status = 0;
    while (status == 0) {
        for (size_t i = 0; i < sizeof(piece); i++) {
            piece[i] = (char)((total + i) % 251);
        }
        status = byte_stream_write(t->user.stream, piece, sizeof(piece));
        total += status == 0 ? sizeof(piece) : 0;
    }
    assert_int_equal(status, -EAGAIN);
    assert_true(byte_stream_unsent(t->user.stream) > MU_STREAM_UNSENT_MAX);
    assert_true(byte_stream_unsent(t->user.stream) <=
                MU_STREAM_UNSENT_MAX + sizeof(piece));
    assert_int_equal(t->user.room, 0);
    /* byte_stream_close() still sends the unsent bytes. */
    char *all = NULL;
    size_t len = 0;
    byte_stream_close(t->user.stream);
    all = fx_read_all(t->f, fd, &len);
    assert_int_equal(len, total);
    for (size_t i = 0; i < len; i++) {
        assert_int_equal((unsigned char)all[i], i % 251);
    }
    free(all);
    close_taker(t);
}

static void the_room_event_comes_once_after_the_client_has_read(void **state)
{
    (void)state;
    struct taker *t = open_taker(NULL);
    int fd = take(t);
    expect_switch(t, fd);
    static const char piece[65536];
    while (byte_stream_write(t->user.stream, piece, sizeof(piece)) == 0) {
    }
    static char sink[65536];
    while (t->user.room == 0) {
        (void)fx_recv(fd, sink, sizeof(sink), 0);
        fx_turn(t->f, fd, 10);
    }
    assert_true(byte_stream_unsent(t->user.stream) < MU_STREAM_LOW_BYTES);
    for (int i = 0; i < 5; i++) {
        fx_turn(t->f, -1, 1);
    }
    assert_int_equal(t->user.room, 1);
    byte_stream_close(t->user.stream);
    fx_disconnect(t->f, fd);
    close_taker(t);
}

static void a_paused_stream_gets_no_data_and_loses_none(void **state)
{
    (void)state;
    struct taker *t = open_taker(NULL);
    t->user.pause_at = 3;
    int fd = fx_connect(t->f);
    fx_send(fd, "GET /take HTTP/1.1\r\n" HOST "\r\nabc");
    stream_user_until(t->f, &t->user, 3);
    fx_send(fd, "def");
    fx_disconnect(t->f, fd);
    for (int i = 0; i < 5; i++) {
        fx_turn(t->f, -1, 1);
    }
    assert_int_equal(t->user.got.len, 3);
    t->user.pause_at = 0;
    byte_stream_pause(t->user.stream, false);
    fx_until(t->f, &t->user.closed, 1);
    assert_string_equal(mu_buf_str(&t->user.got), "abcdef");
    close_taker(t);
}

/* The owner of a paused stream may be waiting for something that never happens, for
 * example for a program to read its input. */
static void a_disconnect_of_the_client_closes_a_paused_stream(void **state)
{
    (void)state;
    struct taker *t = open_taker(NULL);
    int fd = take(t);
    expect_switch(t, fd);
    byte_stream_pause(t->user.stream, true);
    fx_send(fd, "nobody reads this");
    fx_disconnect(t->f, fd);
    fx_until(t->f, &t->user.closed, 1);
    assert_int_equal(t->user.got.len, 0);
    close_taker(t);
}

/* ---- limits ---- */

static void write_too_much(struct taker *t)
{
    static const char piece[65536];
    while (byte_stream_write(t->user.stream, piece, sizeof(piece)) == 0) {
    }
}

/* The send timeout does not apply until the owner closes the stream. A client may stop
 * reading for a long time, for example because its terminal is paused. */
static void the_send_timeout_applies_only_after_the_stream_is_closed(void **state)
{
    (void)state;
    struct taker *t = open_taker(&(struct http_server_config){.send_timeout_ms = 5});
    struct http_server_stats stats;
    int fd = take(t);
    write_too_much(t);
    uint64_t until = uv_now(t->f->loop) + 100;
    while (uv_now(t->f->loop) < until) {
        fx_turn(t->f, -1, 5);
    }
    assert_int_equal(t->user.closed, 0);
    byte_stream_close(t->user.stream);
    do {
        fx_turn(t->f, -1, 10);
        fx_stats(t->f, &stats);
    } while (stats.streams_open > 0);
    fx_disconnect(t->f, fd);
    assert_int_equal(stats.timeouts, 1);
    close_taker(t);
}

static void a_stream_times_out_if_the_host_of_the_client_is_gone(void **state)
{
    (void)state;
    struct taker *t = open_taker(&(struct http_server_config){.send_timeout_ms = 50});
    int fd = take(t);
    expect_switch(t, fd);
    /* From now on, the client's kernel drops all packets, as if its host were gone. None
     * has so high a TTL. A socket filter would need root on some kernels. */
    const int ttl = 255;
    assert_int_equal(setsockopt(fd, IPPROTO_IP, IP_MINTTL, &ttl, sizeof(ttl)), 0);
    write_too_much(t);
    fx_until(t->f, &t->user.closed, 1);
    assert_int_equal(t->user.status, -ETIMEDOUT);
    fx_disconnect(t->f, fd);
    close_taker(t);
}

static void too_many_taken_connections_get_503(void **state)
{
    (void)state;
    struct taker *t = open_taker(&(struct http_server_config){.max_event_streams = 2});
    struct mu_stream *first;
    (void)take(t);
    first = t->user.stream;
    (void)take(t);
    struct mu_stream *second = t->user.stream;
    assert_int_equal(fx_status_of(t->f, "GET /take HTTP/1.1\r\n" HOST "\r\n"), 503);
    fx_until(t->f, &t->user.closed, 1);
    assert_int_equal(t->user.status, -EUSERS);
    struct http_server_stats stats;
    fx_stats(t->f, &stats);
    assert_int_equal(stats.streams_open, 2);
    /* When one stream ends, the server accepts a new stream. */
    byte_stream_close(first);
    fx_disconnect(t->f, t->f->clients[0]);
    do {
        fx_turn(t->f, -1, 10);
        fx_stats(t->f, &stats);
    } while (stats.streams_open > 1);
    fx_turn(t->f, -1, 1);
    int fd = take(t);
    expect_switch(t, fd);
    byte_stream_close(second);
    byte_stream_close(t->user.stream);
    close_taker(t);
}

/* ---- stop ---- */

static void until_stopped(struct fx *f)
{
    uint64_t until = uv_hrtime() + FX_WAIT_MS * 1000000ull;
    while (!f->stopped) {
        assert_true(uv_hrtime() < until);
        fx_turn(f, -1, 100);
    }
}

static void stop_ends_streams_after_their_last_bytes(void **state)
{
    (void)state;
    struct taker *t = open_taker(NULL);
    int fd = take(t);
    expect_switch(t, fd);
    static const char piece[200000];
    size_t total = 0;
    while (byte_stream_write(t->user.stream, piece, sizeof(piece)) == 0) {
        total += sizeof(piece);
    }
    fx_stop(t->f, 60000);
    assert_int_equal(t->user.closed, 0);
    fx_until(t->f, &t->user.closed, 1);
    assert_int_equal(t->user.status, -ECANCELED);
    assert_false(t->f->stopped);
    size_t len = 0;
    free(fx_read_all(t->f, fd, &len));
    assert_int_equal(len, total);
    fx_disconnect(t->f, fd);
    until_stopped(t->f);
    close_taker(t);
}

static void stop_cuts_streams_when_the_grace_is_over(void **state)
{
    (void)state;
    struct taker *t = open_taker(NULL);
    (void)take(t);
    static const char piece[200000];
    while (byte_stream_write(t->user.stream, piece, sizeof(piece)) == 0) {
    }
    fx_stop(t->f, 20);
    until_stopped(t->f);
    assert_int_equal(t->user.closed, 1);
    close_taker(t);
}

/* ---- requests on a stream ---- */

static void a_stream_can_carry_requests(void **state)
{
    (void)state;
    struct taker *t = open_taker(NULL);
    int fd = take(t);
    expect_switch(t, fd);
    assert_int_equal(http_server_adopt(t->f->server, "test", t->user.stream, "channel x",
                                       "GET /hello HTTP/1.1\r\n", 21),
                     0);
    assert_int_equal(t->f->calls, 1); /* no handler inside the call */
    struct http_server_stats stats;
    fx_stats(t->f, &stats);
    assert_int_equal(stats.adopted_open, 1);
    fx_send(fd, HOST "\r\nPOST /echo HTTP/1.1\r\n" HOST "Content-Length: 3\r\n\r\nabc");
    struct fx_answer a;
    fx_expect(t->f, fd, &a);
    assert_string_equal(a.body, "hello\n");
    fx_answer_release(&a);
    fx_expect(t->f, fd, &a);
    assert_string_equal(a.body, "abc");
    fx_answer_release(&a);
    /* An adopted connection can be taken over again. */
    fx_send(fd, "GET /take HTTP/1.1\r\n" HOST "\r\nx");
    expect_switch(t, fd);
    fx_stats(t->f, &stats);
    assert_int_equal(stats.adopted_open, 0);
    stream_user_until(t->f, &t->user, 1);
    byte_stream_close(t->user.stream);
    assert_int_equal(t->user.closed, 0);
    close_taker(t);
}

/* ---- streams that wait for a connection ---- */

static void a_waiting_stream_gets_a_taken_connection(void **state)
{
    (void)state;
    struct taker *t = open_taker(NULL);
    struct stream_user late;
    stream_user_init(&late);
    late.stream = byte_stream_wait(http_server_streams(t->f->server), 60000,
                                   &stream_user_events, &late, stream_user_gone, &late);
    assert_int_equal(byte_stream_write(late.stream, "request", 7), 0);
    int fd = take(t);
    expect_switch(t, fd);
    fx_send(fd, "answer");
    assert_int_equal(byte_stream_join(late.stream, t->user.stream), 0);
    assert_int_equal(late.opened, 0);
    stream_user_until(t->f, &late, 6);
    assert_int_equal(late.opened, 1);
    assert_string_equal(mu_buf_str(&late.got), "answer");
    byte_stream_close(late.stream);
    size_t len = 0;
    char *all = fx_read_all(t->f, fd, &len);
    assert_int_equal(len, 7);
    assert_memory_equal(all, "request", 7);
    free(all);
    assert_int_equal(late.gone, 0);
    stream_user_release(&late);
    close_taker(t);
}

static void a_waiting_stream_ends_if_the_taken_client_has_gone(void **state)
{
    (void)state;
    struct taker *t = open_taker(NULL);
    struct stream_user late;
    take_from_nobody(t);
    stream_user_init(&late);
    late.stream = byte_stream_wait(http_server_streams(t->f->server), 60000,
                                   &stream_user_events, &late, stream_user_gone, &late);
    assert_true(byte_stream_join(late.stream, t->user.stream) < 0);
    fx_until(t->f, &late.closed, 1);
    assert_int_equal(late.status, -ECONNRESET);
    /* The server also cannot adopt the stream of a client that has gone. */
    take_from_nobody(t);
    assert_int_equal(http_server_adopt(t->f->server, "test", t->user.stream, "x", "", 0),
                     -ECONNRESET);
    assert_int_equal(late.opened + late.gone + t->user.closed, 0);
    stream_user_release(&late);
    close_taker(t);
}

static void byte_stream_fail_closes_a_stream_with_the_given_status(void **state)
{
    (void)state;
    struct taker *t = open_taker(NULL);
    int fd = take(t);
    byte_stream_fail(t->user.stream, -ENETDOWN, "because");
    assert_int_equal(t->user.closed, 0);
    fx_until(t->f, &t->user.closed, 1);
    assert_int_equal(t->user.status, -ENETDOWN);
    expect_switch(t, fd); /* the unsent bytes are sent */
    size_t len = 0;
    free(fx_read_all(t->f, fd, &len));
    assert_int_equal(len, 0);
    /* byte_stream_fail() does nothing after byte_stream_close(). */
    fd = take(t);
    byte_stream_close(t->user.stream);
    byte_stream_fail(t->user.stream, -ENETDOWN, "because");
    expect_switch(t, fd);
    fx_disconnect(t->f, fd);
    assert_int_equal(t->user.closed, 1);
    close_taker(t);
}

static void a_waiting_stream_ends_by_timeout_close_or_failure(void **state)
{
    (void)state;
    struct taker *t = open_taker(NULL);
    struct byte_streams *set = http_server_streams(t->f->server);
    t->user.stream = byte_stream_wait(set, 20, &stream_user_events, &t->user,
                                      stream_user_gone, &t->user);
    fx_until(t->f, &t->user.closed, 1);
    assert_int_equal(t->user.status, -ETIMEDOUT);
    assert_int_equal(t->user.gone, 1);
    t->user.stream = byte_stream_wait(set, 60000, &stream_user_events, &t->user,
                                      stream_user_gone, &t->user);
    byte_stream_close(t->user.stream);
    assert_int_equal(t->user.gone, 2);
    t->user.stream = byte_stream_wait(set, 60000, &stream_user_events, &t->user,
                                      stream_user_gone, &t->user);
    byte_stream_fail(t->user.stream, -EHOSTDOWN, "no agent");
    assert_int_equal(t->user.closed, 1);
    fx_until(t->f, &t->user.closed, 2);
    assert_string_equal(t->user.why, "no agent");
    assert_int_equal(t->user.gone, 2);
    close_taker(t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(bytes_sent_with_the_request_are_the_first_of_the_stream),
        cmocka_unit_test(a_handler_that_takes_over_gets_a_recordio_body_as_raw_bytes),
        cmocka_unit_test(an_unhandled_recordio_body_is_not_parsed_as_a_request),
        cmocka_unit_test(answers_from_before_the_takeover_are_sent_first),
        cmocka_unit_test(the_closed_event_comes_after_all_data_of_the_client),
        cmocka_unit_test(taking_over_a_reset_connection_gives_a_closed_stream),
        cmocka_unit_test(a_full_stream_refuses_until_there_is_room),
        cmocka_unit_test(the_room_event_comes_once_after_the_client_has_read),
        cmocka_unit_test(a_paused_stream_gets_no_data_and_loses_none),
        cmocka_unit_test(a_disconnect_of_the_client_closes_a_paused_stream),
        cmocka_unit_test(the_send_timeout_applies_only_after_the_stream_is_closed),
        cmocka_unit_test(a_stream_times_out_if_the_host_of_the_client_is_gone),
        cmocka_unit_test(too_many_taken_connections_get_503),
        cmocka_unit_test(stop_ends_streams_after_their_last_bytes),
        cmocka_unit_test(stop_cuts_streams_when_the_grace_is_over),
        cmocka_unit_test(a_stream_can_carry_requests),
        cmocka_unit_test(a_waiting_stream_gets_a_taken_connection),
        cmocka_unit_test(a_waiting_stream_ends_if_the_taken_client_has_gone),
        cmocka_unit_test(byte_stream_fail_closes_a_stream_with_the_given_status),
        cmocka_unit_test(a_waiting_stream_ends_by_timeout_close_or_failure),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
