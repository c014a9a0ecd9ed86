/* The master's queue for agents that register at the same time. The queue handles only
 * some of the agents in each loop iteration ("turn"). The HTTP server and the timer are
 * fakes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "link/link_server.h"

enum {
    BYTES = LINK_QUEUE_TURN_BYTES / 2,
    MAY_WAIT = LINK_QUEUE_MAX_BYTES / BYTES,
    AGENTS = 2 + MAY_WAIT + 1,
};

struct mu_http_exchange {
    struct mu_http_request req;
    int handled_as; /* 1 if handled first, and so on; 0 if not handled */
    int status;
    mu_http_closed_cb on_close;
    void *arg;
};

struct world {
    struct mu_host host;
    struct link_queue queue;
    struct mu_http_exchange x[AGENTS];
    int handled;
    uint64_t now_ms;
    struct mu_http_route route; /* of a link server */
    mu_cb turn;                 /* NULL: no timer runs */
    void *turn_arg;
};

static struct mu_timer *
timer_start(const struct mu_host *h, uint64_t delay_ms, mu_cb cb, void *arg)
{
    struct world *w = h->impl;
    assert_int_equal(delay_ms, 0);
    assert_true(w->turn == NULL);
    w->turn = cb;
    w->turn_arg = arg;
    return arg;
}

static void timer_cancel(const struct mu_host *h, struct mu_timer *timer)
{
    (void)timer;
    ((struct world *)h->impl)->turn = NULL;
}

static uint64_t now_ms(const struct mu_host *h)
{
    return ((const struct world *)h->impl)->now_ms;
}

static void begin_work(const struct mu_host *h, const char *what)
{
    (void)h;
    (void)what;
}

static bool has_time(const struct mu_host *h)
{
    (void)h;
    return false;
}

static void next_turn(struct world *w)
{
    mu_cb cb = w->turn;
    w->turn = NULL;
    cb(w->turn_arg);
}

static void http_on_close(struct mu_http_exchange *x, mu_http_closed_cb cb, void *arg)
{
    x->on_close = cb;
    x->arg = arg;
}

static void http_reply(struct mu_http_exchange *x,
                       int status,
                       const struct mu_http_header *headers,
                       size_t header_count,
                       const void *body,
                       size_t len)
{
    (void)headers;
    (void)header_count;
    (void)body;
    (void)len;
    x->status = status;
}

static void
handle(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct world *w = arg;
    assert_ptr_equal(req, &x->req);
    assert_true(x->on_close == NULL);
    x->handled_as = ++w->handled;
}

static void agents_come(struct world *w, size_t count)
{
    memset(w, 0, sizeof(*w));
    w->host = (struct mu_host){.impl = w,
                               .now_ms = now_ms,
                               .begin_work = begin_work,
                               .has_time = has_time,
                               .timer_start = timer_start,
                               .timer_cancel = timer_cancel,
                               .http_on_close = http_on_close,
                               .http_reply = http_reply};
    link_queue_init(&w->queue, &w->host, handle, w);
    for (size_t i = 0; i < count; i++) {
        w->x[i].req.body_len = BYTES - LINK_QUEUE_REQUEST_BYTES;
        link_queue_add(&w->queue, &w->x[i], &w->x[i].req);
    }
}

static void each_loop_iteration_handles_some_agents_in_order_of_arrival(void **state)
{
    (void)state;
    static struct world w;
    agents_come(&w, 4);
    assert_int_equal(w.handled, 2);
    next_turn(&w);
    assert_int_equal(w.handled, 3);
    link_queue_add(&w.queue, &w.x[4], &w.x[4].req);
    assert_int_equal(w.handled, 3);
    next_turn(&w);
    next_turn(&w);
    for (int i = 0; i < 5; i++) {
        assert_int_equal(w.x[i].handled_as, i + 1);
    }
    next_turn(&w);
    assert_true(w.turn == NULL);
}

static void an_agent_that_has_left_is_skipped(void **state)
{
    (void)state;
    static struct world w;
    agents_come(&w, 4);
    w.x[2].on_close(w.x[2].arg);
    next_turn(&w);
    assert_int_equal(w.x[2].handled_as, 0);
    assert_int_equal(w.x[3].handled_as, 3);
    assert_int_equal(w.queue.waiting_bytes, 0);
}

static void a_full_or_cleared_queue_answers_agents_with_503(void **state)
{
    (void)state;
    static struct world w;
    agents_come(&w, AGENTS);
    assert_int_equal(w.x[AGENTS - 2].status, 0);
    assert_int_equal(w.x[AGENTS - 1].status, 503);
    link_queue_clear(&w.queue);
    assert_true(w.turn == NULL);
    assert_int_equal(w.handled, 2);
    for (size_t i = 2; i < AGENTS; i++) {
        assert_int_equal(w.x[i].status, 503);
    }
}

static void calls_on_open_links_are_never_refused(void **state)
{
    (void)state;
    static struct world w;
    agents_come(&w, 0);
    for (int i = 0; i < AGENTS; i++) {
        w.x[i].req.body_len = BYTES;
        link_queue_push(&w.queue, &w.x[i], &w.x[i].req);
        assert_true(w.queue.waiting_bytes < LINK_QUEUE_MAX_BYTES / 2);
    }
    while (w.turn != NULL) {
        next_turn(&w);
    }
    for (int i = 0; i < AGENTS; i++) {
        assert_int_equal(w.x[i].handled_as, i + 1);
    }
}

static uint64_t any_number(const struct mu_host *h)
{
    (void)h;
    return 1;
}

static int http_serve(const struct mu_host *h,
                      const struct mu_http_route *route,
                      struct mu_error *err)
{
    (void)err;
    ((struct world *)h->impl)->route = *route;
    return 0;
}

static bool
refuse(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    (void)arg, (void)x, (void)req;
    return false;
}

static void the_lag_is_the_age_of_the_oldest_call_that_waits(void **state)
{
    (void)state;
    static const struct link_server_events events = {.gate = refuse};
    static const struct mu_http_header stream = {"Mesos-Stream-Id", "s"};
    static struct world w;
    agents_come(&w, 0);
    w.host.random = any_number;
    w.host.http_serve = http_serve;
    struct link_server *s = link_server_create(&w.host, &events, NULL);
    assert_int_equal(link_server_start(s, NULL), 0);
    for (size_t i = 0; i < 3; i++) { /* the first call uses up the turn */
        w.now_ms = 100 * i;
        w.x[i].req = (struct mu_http_request){
            .headers = &stream, .header_count = 1, .body_len = LINK_QUEUE_TURN_BYTES};
        w.route.handler(w.route.arg, &w.x[i], &w.x[i].req);
    }
    w.now_ms = 350;
    assert_int_equal(link_server_lag_ms(s), 250);
    next_turn(&w);
    assert_int_equal(link_server_lag_ms(s), 150);
    next_turn(&w);
    assert_int_equal(link_server_lag_ms(s), 0);
    link_server_destroy(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_loop_iteration_handles_some_agents_in_order_of_arrival),
        cmocka_unit_test(calls_on_open_links_are_never_refused),
        cmocka_unit_test(the_lag_is_the_age_of_the_oldest_call_that_waits),
        cmocka_unit_test(an_agent_that_has_left_is_skipped),
        cmocka_unit_test(a_full_or_cleared_queue_answers_agents_with_503),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
