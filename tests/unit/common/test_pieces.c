/* Long answers that are written in pieces, to a client that reads slowly. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include <muster/error.h>

#include "kit/pieces.h"

/* The HTTP server disconnects a client that has more unsent bytes than this. */
#define UNSENT_MAX ((size_t)4 * 1024 * 1024)
#define LARGE ((size_t)5 * 1024 * 1024)

struct mu_http_exchange {
    struct mu_buf got;
    size_t unsent, pauses;
    mu_cb drained;
    void *arg;
    bool has_ended, was_cut;
};

static void stream_begin(struct mu_http_exchange *x,
                         int status,
                         const struct mu_http_header *headers,
                         size_t count,
                         bool bounded)
{
    (void)headers, (void)count;
    assert_int_equal(status, 200);
    assert_true(bounded);
    x->unsent = 100; /* the status line and the headers */
}

static int stream_write(struct mu_http_exchange *x, const void *data, size_t len)
{
    assert_true(x->unsent + len <= UNSENT_MAX);
    x->unsent += len;
    return mu_buf_append(&x->got, data, len);
}

static void stream_drain(struct mu_http_exchange *x, size_t low, mu_cb cb, void *arg)
{
    assert_null(x->drained);
    /* The slow client reads just enough to bring the unsent bytes below `low`. */
    x->unsent = x->unsent < low ? x->unsent : low - 1;
    x->pauses++;
    x->drained = cb;
    x->arg = arg;
}

static void stream_end(struct mu_http_exchange *x)
{
    x->has_ended = true;
}

static void stream_abort(struct mu_http_exchange *x)
{
    x->was_cut = true;
}

static void on_close(struct mu_http_exchange *x, mu_http_closed_cb cb, void *arg)
{
    (void)x, (void)cb, (void)arg;
}

static bool has_time(const struct mu_host *h)
{
    (void)h;
    return false;
}

static const struct mu_host host = {.struct_size = sizeof(host),
                                    .has_time = has_time,
                                    .http_stream_begin = stream_begin,
                                    .http_stream_write = stream_write,
                                    .http_stream_drain = stream_drain,
                                    .http_stream_end = stream_end,
                                    .http_stream_abort = stream_abort,
                                    .http_on_close = on_close};

/* An answer of `count` pieces. Each piece is filled with a different letter. */
struct answer {
    struct plug_pieces pieces;
    const size_t *lengths;
    size_t count, at;
    int last; /* the result of the last write() */
    bool is_destroyed;
};

static int write_text(struct plug_pieces *p)
{
    struct answer *a = (struct answer *)p;
    size_t len = a->lengths[a->at];
    char *room = mu_buf_reserve(&p->out, len);
    assert_non_null(room);
    memset(room, 'a' + (int)a->at, len);
    p->out.len += len;
    return ++a->at < a->count ? 1 : a->last;
}

static void destroy(struct plug_pieces *p)
{
    plug_pieces_release(p);
    ((struct answer *)p)->is_destroyed = true;
}

static void send_all(struct mu_http_exchange *x, struct answer *a)
{
    struct plug_pieces *running = NULL;
    mu_buf_init(&x->got, 64 << 20);
    plug_pieces_init(&a->pieces, &host, x, 64 << 20);
    a->pieces.write = write_text;
    a->pieces.destroy = destroy;
    assert_int_equal(plug_pieces_fill(&a->pieces), 1);
    plug_pieces_send(&a->pieces, &running, NULL, 0);
    while (x->drained != NULL) {
        assert_int_equal(plug_pieces_count(running), 1);
        mu_cb cb = x->drained;
        x->drained = NULL;
        cb(x->arg);
    }
    assert_null(running);
    assert_true(a->is_destroyed);
}

static void a_slow_client_gets_large_pieces_whole(void **state)
{
    (void)state;
    static const size_t lengths[] = {LARGE, 200000, LARGE, 1, LARGE};
    struct mu_http_exchange x = {0};
    struct answer a = {.lengths = lengths, .count = 5};
    send_all(&x, &a);
    assert_true(x.has_ended && !x.was_cut);
    size_t at = 0;
    for (size_t i = 0; i < a.count; i++) {
        for (size_t end = at + lengths[i]; at < end; at++) {
            if (at >= x.got.len || x.got.data[at] != 'a' + (int)i) {
                fail_msg("byte %zu of %zu is wrong", at, x.got.len);
            }
        }
    }
    assert_int_equal(x.got.len, at);
    mu_buf_release(&x.got);
}

static void an_error_in_a_later_piece_aborts_the_answer(void **state)
{
    (void)state;
    static const size_t lengths[] = {LARGE, 1};
    struct mu_http_exchange x = {0};
    struct answer a = {.lengths = lengths, .count = 2, .last = MU_E_LIMIT};
    send_all(&x, &a);
    assert_true(x.was_cut && !x.has_ended);
    assert_int_equal(x.got.len, LARGE);
    mu_buf_release(&x.got);
}

static void a_piece_ends_with_the_slice_even_if_it_is_empty(void **state)
{
    (void)state;
    static const size_t lengths[26] = {[25] = 1};
    struct mu_http_exchange x = {0};
    struct answer a = {.lengths = lengths, .count = 26};
    send_all(&x, &a);
    assert_true(x.has_ended && !x.was_cut);
    assert_string_equal(mu_buf_str(&x.got), "z");
    assert_int_equal(x.pauses, 10); /* the first piece has 16 calls */
    mu_buf_release(&x.got);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_slow_client_gets_large_pieces_whole),
        cmocka_unit_test(a_piece_ends_with_the_slice_even_if_it_is_empty),
        cmocka_unit_test(an_error_in_a_later_piece_aborts_the_answer),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
