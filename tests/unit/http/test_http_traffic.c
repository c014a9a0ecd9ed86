/* A handler takes over a connection. Then the server and the client send, read and pause
 * at random. No byte may be lost, repeated or out of order. */
#include <errno.h>
#include <stdio.h>
#include <sys/socket.h>

#include "base/prng.h"
#include "http/byte_stream.h"
#include "http/http_handover.h"
#include "http_fixture.h"
#include "tls_client.h"

enum { TOTAL = 1500000, PIECE_MAX = 100000 };

/* One direction of the connection. byte_at() computes each byte from its position, so two
 * counters are enough to check the data. */
struct flow {
    size_t sent, got;
};

struct traffic {
    struct fx *f;
    struct mu_prng random;
    struct mu_stream *stream;
    struct flow up, down; /* to the server, and from it */
    bool is_full, is_paused;
    int closed;
};

static char piece[PIECE_MAX];

static char byte_at(size_t i)
{
    return (char)(i * 7 + i / 251);
}

static size_t fill(const struct flow *flow, struct mu_prng *random)
{
    size_t len =
        mu_prng_below(random, mu_prng_chance(random, 500000) ? 50 : PIECE_MAX) + 1;
    len = len < TOTAL - flow->sent ? len : TOTAL - flow->sent;
    for (size_t i = 0; i < len; i++) {
        piece[i] = byte_at(flow->sent + i);
    }
    return len;
}

static void check(struct flow *flow, const char *data, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        if (data[i] != byte_at(flow->got + i)) {
            fail_msg("byte %zu is wrong", flow->got + i);
        }
    }
    flow->got += len;
}

static void on_data(void *arg, const char *data, size_t len)
{
    struct traffic *t = arg;
    assert_false(t->is_paused);
    check(&t->up, data, len);
    t->is_paused = mu_prng_chance(&t->random, 300000);
    byte_stream_pause(t->stream, t->is_paused);
}

static void on_room(void *arg)
{
    struct traffic *t = arg;
    assert_true(byte_stream_unsent(t->stream) < MU_STREAM_LOW_BYTES);
    t->is_full = false;
}

static void on_closed(void *arg, int status, const char *why)
{
    struct traffic *t = arg;
    (void)why;
    assert_int_equal(status, 0);
    t->closed++;
}

static const struct mu_stream_events events = {
    .struct_size = sizeof(events),
    .data = on_data,
    .room = on_room,
    .closed = on_closed,
};

static void
on_take(void *arg, struct mu_http_exchange *x, const struct mu_http_request *r)
{
    struct traffic *t = arg;
    (void)r;
    t->stream = http_exchange_take(x, &events, t);
    t->f->calls++;
}

static void step_server(struct traffic *t)
{
    if (t->is_paused && mu_prng_chance(&t->random, 200000)) {
        t->is_paused = false;
        byte_stream_pause(t->stream, false);
    }
    if (!t->is_full && t->down.sent < TOTAL) {
        size_t len = fill(&t->down, &t->random);
        int status = byte_stream_write(t->stream, piece, len);
        t->is_full = status == -EAGAIN;
        assert_true(status == 0 || t->is_full);
        t->down.sent += status == 0 ? len : 0;
    }
}

static void step_client(struct traffic *t, int fd)
{
    if (t->up.sent < TOTAL && mu_prng_chance(&t->random, 500000)) {
        size_t len = fill(&t->up, &t->random);
        ssize_t n = fx_send_some(fd, piece, len);
        assert_true(n > 0 || errno == EAGAIN);
        t->up.sent += n > 0 ? (size_t)n : 0;
    }
    if (mu_prng_chance(&t->random, 300000)) {
        ssize_t n = fx_recv(fd, piece, mu_prng_below(&t->random, PIECE_MAX) + 1, 0);
        assert_true(n > 0 || errno == EAGAIN);
        check(&t->down, piece, n > 0 ? (size_t)n : 0);
    }
}

static void no_byte_is_lost_or_out_of_order(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 10; seed++) {
        struct traffic t = {.f = fx_open(NULL)};
        struct mu_error err;
        mu_prng_seed(&t.random, seed);
        assert_int_equal(
            http_server_route(t.f->server, "test", "GET", "/take", on_take, &t, &err), 0);
        int fd = fx_connect(t.f);
        /* The first bytes arrive together with the request. */
        fx_send(fd, "GET /take HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\n"
                    "Upgrade: x\r\n\r\n");
        size_t len = fill(&t.up, &t.random) % 1000;
        fx_send_bytes(fd, piece, len);
        t.up.sent = len;
        fx_until(t.f, &t.f->calls, 1);
        uint64_t until = uv_hrtime() + 3 * FX_WAIT_MS * 1000000ull;
        while (t.up.got < TOTAL || t.down.got < TOTAL) {
            step_server(&t);
            step_client(&t, fd);
            fx_turn(t.f, -1, 0);
            assert_true(uv_hrtime() < until);
        }
        byte_stream_pause(t.stream, false);
        fx_disconnect(t.f, fd);
        fx_until(t.f, &t.closed, 1);
        fx_close(t.f);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_byte_is_lost_or_out_of_order),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
