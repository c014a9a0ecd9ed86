/* The stream of events to a client that reads slowly. A fake host counts the bytes that
 * are passed to the HTTP server. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "frameworks/event_stream.h"
#include "mesos/values.pb-c.h"

#define MIB (1024u * 1024)

struct fake {
    struct mu_host host;
    size_t written;
    mu_cb drain, timer; /* pending callbacks */
    void *drain_arg, *timer_arg;
    bool has_ended, was_cut, is_closed;
};
static struct fake *fake;

static void fake_on_close(struct mu_http_exchange *x, mu_http_closed_cb cb, void *arg)
{
    (void)x;
    (void)cb;
    (void)arg;
}

static void fake_begin(struct mu_http_exchange *x,
                       int status,
                       const struct mu_http_header *headers,
                       size_t header_count,
                       bool bounded)
{
    (void)x;
    assert_int_equal(status, 200);
    assert_string_equal(mu_http_header_get(headers, header_count, "Mesos-Stream-Id"),
                        "s");
    assert_false(bounded);
}

static int fake_write(struct mu_http_exchange *x, const void *data, size_t len)
{
    (void)x;
    (void)data;
    fake->written += len;
    return 0;
}

static void fake_drain(struct mu_http_exchange *x, size_t low_bytes, mu_cb cb, void *arg)
{
    (void)x;
    (void)low_bytes;
    fake->drain = cb;
    fake->drain_arg = arg;
}

static void fake_end(struct mu_http_exchange *x)
{
    (void)x;
    fake->has_ended = true;
}

static void fake_abort(struct mu_http_exchange *x)
{
    (void)x;
    fake->was_cut = true;
}

static struct mu_timer *
fake_timer(const struct mu_host *h, uint64_t delay_ms, mu_cb cb, void *arg)
{
    (void)h;
    (void)delay_ms;
    fake->timer = cb;
    fake->timer_arg = arg;
    return NULL;
}

static void fake_cancel(const struct mu_host *h, struct mu_timer *t)
{
    (void)h;
    (void)t;
}

static void
fake_log(const struct mu_host *h, int level, const char *message, const char *fmt, ...)
{
    (void)h;
    (void)level;
    (void)message;
    (void)fmt;
}

static bool fake_has_time(const struct mu_host *h)
{
    (void)h;
    return false;
}

static void on_closed(void *arg)
{
    ((struct fake *)arg)->is_closed = true;
}

static struct event_stream *open_stream(struct fake *f)
{
    *f = (struct fake){.host = {.struct_size = sizeof(struct mu_host),
                                .log = fake_log,
                                .has_time = fake_has_time,
                                .timer_start = fake_timer,
                                .timer_cancel = fake_cancel,
                                .http_on_close = fake_on_close,
                                .http_stream_begin = fake_begin,
                                .http_stream_write = fake_write,
                                .http_stream_drain = fake_drain,
                                .http_stream_end = fake_end,
                                .http_stream_abort = fake_abort}};
    fake = f;
    return event_stream_open(&f->host, NULL, "s", true, on_closed, f);
}

/* Send an event with a payload of len bytes. */
static void send_bytes(struct event_stream *s, size_t len)
{
    Mesos__V1__UUID m = MESOS__V1__UUID__INIT;
    m.value.data = calloc(1, len);
    m.value.len = len;
    event_stream_send(s, &m.base);
    free(m.value.data);
}

static void drain(struct fake *f)
{
    mu_cb cb = f->drain;
    f->drain = NULL;
    cb(f->drain_arg);
}

static void a_slow_reader_gets_everything_in_parts(void **state)
{
    (void)state;
    struct fake f;
    struct event_stream *s = open_stream(&f);
    send_bytes(s, 5 * MIB);
    send_bytes(s, 10);
    assert_int_equal(f.written, MIB); /* the stream buffers the rest */
    event_stream_end(s);
    assert_false(f.has_ended);
    while (f.drain != NULL) {
        drain(&f);
    }
    assert_true(f.written > 5 * MIB);
    assert_true(f.has_ended);
    assert_false(f.is_closed); /* no callback after event_stream_end() */
}

static void a_client_that_never_reads_is_cut_off(void **state)
{
    (void)state;
    struct fake f;
    struct event_stream *s = open_stream(&f);
    for (int i = 0; i < 10 && f.timer == NULL; i++) {
        send_bytes(s, 8 * MIB);
    }
    assert_non_null(f.timer);
    assert_false(f.is_closed); /* never inside the call */
    send_bytes(s, 10);
    f.timer(f.timer_arg);
    assert_true(f.was_cut);
    assert_true(f.is_closed);
}

static void a_large_first_event_does_not_count_against_the_buffer_limit(void **state)
{
    (void)state;
    struct fake f;
    struct event_stream *s = open_stream(&f);
    send_bytes(s, 10 * MIB);
    send_bytes(s, 62 * MIB); /* more than 64 MiB wait now */
    assert_null(f.timer);
    send_bytes(s, 4 * MIB);
    assert_non_null(f.timer);
    f.timer(f.timer_arg);
}

/* An event of one byte for each step. The count becomes -1 when it is destroyed. */
static int write_step(void *arg, struct mu_buf *out)
{
    int *steps = arg;
    (void)mu_buf_putc(out, 'x');
    return --*steps > 0;
}

static void destroy_steps(void *arg)
{
    *(int *)arg = -1;
}

static void events_wait_behind_a_first_event_in_slices(void **state)
{
    (void)state;
    struct fake f;
    int steps = 3;
    struct event_stream *s = open_stream(&f);
    event_stream_begin_with(s, &(struct event_source){write_step, destroy_steps, &steps});
    send_bytes(s, 10);
    drain(&f);
    assert_int_equal(f.written, 2);
    drain(&f);
    assert_int_equal(steps, -1);
    assert_true(f.written > 13);
    event_stream_end(s);
    assert_true(f.has_ended);
}

static void a_stream_that_ends_inside_its_first_event_is_cut(void **state)
{
    (void)state;
    struct fake f;
    int steps = 3;
    struct event_stream *s = open_stream(&f);
    event_stream_begin_with(s, &(struct event_source){write_step, destroy_steps, &steps});
    event_stream_end(s);
    assert_true(f.was_cut && !f.has_ended && !f.is_closed);
    assert_int_equal(steps, -1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_slow_reader_gets_everything_in_parts),
        cmocka_unit_test(a_large_first_event_does_not_count_against_the_buffer_limit),
        cmocka_unit_test(events_wait_behind_a_first_event_in_slices),
        cmocka_unit_test(a_stream_that_ends_inside_its_first_event_is_cut),
        cmocka_unit_test(a_client_that_never_reads_is_cut_off),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
