/* The questions that an agent asks its masters. The link and the connection are fakes. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "link/fixed_masters.h"
#include "link/link_client.h"
#include "link/link_http.h"

struct mu_timer {
    mu_cb cb; /* NULL: unused */
    void *arg;
    uint64_t delay_ms;
};

static struct world {
    struct fixed_masters *f;
    struct mu_timer timers[2], *newest;
    const struct link_http_events *events;
    char master[16], asked[16];
    int turns, closes;
    bool is_busy;
} w;

void link_client_set_master(struct link_client *c, const char *host_port)
{
    (void)c;
    (void)snprintf(w.master, sizeof(w.master), "%s", host_port != NULL ? host_port : "");
    w.turns++;
}

const char *link_client_master(const struct link_client *c)
{
    (void)c;
    return w.master;
}

struct link_http *link_http_create(const struct mu_host *host,
                                   const struct link_http_events *events,
                                   void *arg)
{
    (void)host;
    w.events = events;
    return arg;
}

int link_http_send(struct link_http *h,
                   const char *address,
                   struct mu_buf *request,
                   uint64_t timeout_ms,
                   bool at_most_once,
                   struct mu_error *err)
{
    (void)h, (void)timeout_ms, (void)at_most_once, (void)err;
    assert_false(w.is_busy);
    w.is_busy = true;
    (void)snprintf(w.asked, sizeof(w.asked), "%s", address);
    mu_buf_release(request);
    return 0;
}

bool link_http_is_busy(const struct link_http *h)
{
    (void)h;
    return w.is_busy;
}

void link_http_close(struct link_http *h)
{
    (void)h;
    w.is_busy = false;
    w.closes++;
}

void link_http_destroy(struct link_http *h)
{
    (void)h;
}

static struct mu_timer *start(const struct mu_host *h, uint64_t ms, mu_cb cb, void *arg)
{
    (void)h;
    w.newest = &w.timers[w.timers[0].cb != NULL];
    assert_true(w.newest->cb == NULL);
    *w.newest = (struct mu_timer){cb, arg, ms};
    return w.newest;
}

static void cancel(const struct mu_host *h, struct mu_timer *t)
{
    (void)h;
    if (t != NULL) {
        t->cb = NULL;
    }
}

static uint64_t dice(const struct mu_host *h)
{
    (void)h;
    return 77;
}

static const char *nobody(const struct mu_host *h)
{
    (void)h;
    return NULL;
}

static void quiet(const struct mu_host *h, int level, const char *m, const char *fmt, ...)
{
    (void)h, (void)level, (void)m, (void)fmt;
}

static void store(void *arg, const char *text)
{
    (void)arg, (void)text;
}

/* End the pause `t`, and answer the question. Returns the next pause. Without a text, the
 * asked master says that c:1 leads. */
static uint64_t answer_after(struct mu_timer *t, int status, const char *text)
{
    mu_cb cb = t->cb;
    t->cb = NULL;
    cb(t->arg);
    assert_true(w.is_busy);
    w.is_busy = false;
    const char *of_c =
        strcmp(w.asked, "c:1") == 0 ? "C here c:1,a:1,b:1 5\n" : "C c:1 c:1,a:1,b:1 5\n";
    w.events->done(w.f, status, text != NULL ? text : of_c);
    return w.newest->delay_ms;
}

static uint64_t answer(int status, const char *text)
{
    return answer_after(w.newest, status, text);
}

/* The agent has a link to the leader a:1, and asks the standby b:1. */
static int begin(void **state)
{
    static const struct mu_host host = {.timer_start = start,
                                        .timer_cancel = cancel,
                                        .random = dice,
                                        .member_authorization = nobody,
                                        .log = quiet};
    (void)state;
    w = (struct world){0};
    w.f = fixed_masters_create(&host, NULL, "a:1");
    fixed_masters_learn(w.f, NULL, store, NULL);
    fixed_masters_link_works(w.f);
    (void)answer(200, "A here a:1,b:1,c:1 5\n");
    assert_int_equal(answer(200, "A a:1 a:1,b:1,c:1 5\n"), 1000);
    assert_string_equal(w.asked, "b:1");
    w.turns = 0;
    return 0;
}

static int end(void **state)
{
    (void)state;
    fixed_masters_destroy(w.f);
    return 0;
}

static void the_master_sets_the_pace_until_the_link_ends(void **state)
{
    (void)state;
    assert_int_equal(answer(200, "A a:1 a:1,b:1,c:1 9000\n"), 9000);
    assert_int_equal(answer(200, "A a:1 a:1,b:1,c:1 999999\n"), 15000);
    struct mu_timer *pause = w.newest;
    fixed_masters_link_down(w.f);
    assert_int_equal(pause->delay_ms, 77);
    assert_int_equal(answer_after(pause, 200, "A a:1 a:1,b:1,c:1 9000\n"), 500);
    (void)answer(200, "A a:1 a:1,b:1,c:1 9000\n");
    assert_string_equal(w.asked, "b:1");
}

static void late_masters_are_asked_less_often_and_keep_the_link(void **state)
{
    (void)state;
    assert_int_equal(answer(-ETIMEDOUT, ""), 0);
    for (int i = 0; i < 50; i++) {
        (void)answer(-ETIMEDOUT, "");
    }
    assert_int_equal(answer(503, ""), 15000);
    assert_int_equal(answer(200, "A here a:1,b:1,c:1 5\n"), 15000);
    assert_int_equal(answer(200, "A a:1 a:1,b:1,c:1 5\n"), 1000);
    assert_int_equal(w.turns, 0);
}

static void only_the_word_of_a_new_leader_moves_the_link(void **state)
{
    (void)state;
    assert_int_equal(answer(200, "C c:1 c:1,a:1,b:1 9000\n"), 0);
    (void)answer(-ECONNREFUSED, "");
    assert_int_equal(w.turns, 0);
    (void)answer(200, "C c:1 c:1,a:1,b:1 5\n");
    (void)answer(200, "C here c:1,a:1,b:1 5\n");
    assert_string_equal(w.master, "c:1");
    fixed_masters_link_down(w.f);
    fixed_masters_link_works(w.f);
    assert_int_equal(w.closes, 0); /* the new leader is spared another handshake */
}

static void the_link_returns_to_a_leader_that_was_silent_in_between(void **state)
{
    (void)state;
    (void)answer(200, "C c:1 c:1,a:1,b:1 5\n");
    (void)answer(200, "C here c:1,a:1,b:1 5\n");
    struct mu_timer *pause = w.newest;
    fixed_masters_link_down(w.f);
    struct mu_timer next = *w.newest;
    w.newest->cb = NULL;
    (void)answer_after(pause, -ETIMEDOUT, "");
    next.cb(next.arg);
    assert_string_not_equal(w.master, "c:1");
    /* The question goes round, and the leader answers only at its own address. */
    for (int i = 0; i < 3; i++) {
        (void)answer(200, NULL);
    }
    assert_string_equal(w.master, "c:1");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)
    const struct CMUnitTest tests[] = {
        TEST(the_master_sets_the_pace_until_the_link_ends),
        TEST(late_masters_are_asked_less_often_and_keep_the_link),
        TEST(only_the_word_of_a_new_leader_moves_the_link),
        TEST(the_link_returns_to_a_leader_that_was_silent_in_between),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
