/* Slow work on the worker threads delays neither other work nor the journal. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "host/host.h"
#include "host/workers.h"
#include "lib/test_host.h"

enum { SLOW = 20 }; /* more than the four threads of libuv's own pool */

struct slow {
    uv_sem_t go;
    int ended;
    bool all_ended;
};

static void wait_for_go(void *arg)
{
    struct slow *s = arg;
    uv_sem_wait(&s->go);
}

static void on_slow_done(void *arg)
{
    struct slow *s = arg;
    s->ended++;
    s->all_ended = s->ended == SLOW;
}

static void start_slow(struct test_host *th, struct slow *s)
{
    assert_int_equal(uv_sem_init(&s->go, 0), 0);
    for (int i = 0; i < SLOW; i++) {
        assert_int_equal(th->host->work(th->host, wait_for_go, on_slow_done, s), 0);
    }
}

static void end_slow(struct test_host *th, struct slow *s)
{
    assert_int_equal(s->ended, 0);
    for (int i = 0; i < SLOW; i++) {
        uv_sem_post(&s->go);
    }
    assert_true(test_host_run_until(th, &s->all_ended, TEST_LIMIT_MS));
    uv_sem_destroy(&s->go);
}

static void do_nothing(void *arg)
{
    (void)arg;
}

static void set(void *arg)
{
    bool *flag = arg;
    *flag = true;
}

static void slow_work_does_not_hold_up_other_work(void **state)
{
    (void)state;
    struct test_host *th = test_host_open();
    struct slow slow = {.ended = 0};
    start_slow(th, &slow);
    bool done = false;
    assert_int_equal(th->host->work(th->host, do_nothing, set, &done), 0);
    assert_true(test_host_run_until(th, &done, TEST_LIMIT_MS));
    end_slow(th, &slow);
    test_host_close(th);
}

static void on_record(void *arg, const void *data, size_t len)
{
    (void)arg;
    (void)data;
    (void)len;
}

static void on_durable(void *arg, int status)
{
    assert_int_equal(status, 0);
    set(arg);
}

static void slow_work_does_not_hold_up_a_journal(void **state)
{
    (void)state;
    struct test_host *th = test_host_open();
    struct slow slow = {.ended = 0};
    struct mu_journal *j;
    struct mu_error err;
    mu_auto_free char *path = mu_xasprintf("%s/x.log", th->work_dir);
    start_slow(th, &slow);
    assert_int_equal(th->host->journal_open(th->host, path, on_record, NULL, &j, &err),
                     0);
    bool durable = false;
    assert_int_equal(th->host->journal_append(j, "x", 1, on_durable, &durable), 0);
    assert_true(test_host_run_until(th, &durable, TEST_LIMIT_MS));
    bool closed = false;
    th->host->journal_close(j, set, &closed);
    assert_true(test_host_run_until(th, &closed, TEST_LIMIT_MS));
    end_slow(th, &slow);
    test_host_close(th);
}

/* The process must wait for all work before it destroys the objects that the work
 * uses. */
static void wait_for_work_calls_back_after_all_work_has_finished(void **state)
{
    (void)state;
    struct test_host *th = test_host_open();
    struct slow slow = {.ended = 0};
    start_slow(th, &slow);
    bool is_idle = false;
    rt_host_wait_for_work(th->rt, set, &is_idle);
    bool done = false;
    assert_int_equal(th->host->work(th->host, do_nothing, set, &done), 0);
    assert_true(test_host_run_until(th, &done, TEST_LIMIT_MS));
    assert_false(is_idle);
    end_slow(th, &slow);
    assert_true(is_idle);
    rt_host_wait_for_work(th->rt, set, &is_idle);
    is_idle = false; /* only a later callback can set it again */
    assert_true(test_host_run_until(th, &is_idle, TEST_LIMIT_MS));
    test_host_close(th);
}

static void the_loop_ends_while_threads_are_idle(void **state)
{
    (void)state;
    struct test_host *th = test_host_open();
    bool done = false;
    assert_int_equal(th->host->work(th->host, do_nothing, set, &done), 0);
    /* The idle threads do not keep the loop running. */
    assert_int_equal(uv_run(th->loop, UV_RUN_DEFAULT), 0);
    assert_true(done);
    test_host_close(th);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(slow_work_does_not_hold_up_other_work),
        cmocka_unit_test(slow_work_does_not_hold_up_a_journal),
        cmocka_unit_test(wait_for_work_calls_back_after_all_work_has_finished),
        cmocka_unit_test(the_loop_ends_while_threads_are_idle),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
