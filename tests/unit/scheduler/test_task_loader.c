/* The loader of tasks says why it waits. The registry and the timer are fakes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "task_loader.h"

static struct {
    int result; /* of each read */
    mu_cb timer;
    unsigned warnings, loaded;
} fake;

static struct mu_timer *
timer_start(const struct mu_host *h, uint64_t delay_ms, mu_cb cb, void *arg)
{
    (void)h;
    (void)delay_ms;
    fake.timer = cb;
    return arg;
}

static void timer_cancel(const struct mu_host *h, struct mu_timer *timer)
{
    (void)h;
    (void)timer;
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

static MU_PRINTF(4, 5) void count_warning(
    const struct mu_host *h, int level, const char *message, const char *fmt, ...)
{
    (void)h;
    (void)message;
    (void)fmt;
    fake.warnings += level == MU_WARN;
}

static int load_late(const struct mu_framework_core *c, const char *prefix, char *place)
{
    (void)c;
    (void)prefix;
    place[0] = '\0';
    return fake.result;
}

static void explain_store(const struct mu_framework_core *c, struct mu_buf *out)
{
    (void)c;
    (void)out;
}

static void on_loaded(void *arg, const char *app_id)
{
    (void)arg;
    (void)app_id;
    fake.loaded++;
}

/* Return true if the loader gives a reason afterwards. */
static bool read_often(struct task_loader *l, int result, unsigned count)
{
    struct mu_buf why;
    fake.result = result;
    for (unsigned i = 0; i < count; i++) {
        fake.timer(l);
    }
    mu_buf_init(&why, 1000);
    task_loader_explain(l, &why);
    bool has_reason = why.len > 0;
    mu_buf_release(&why);
    return has_reason;
}

static void reads_that_keep_failing_are_explained_and_logged_once(void **state)
{
    (void)state;
    const struct mu_host host = {.timer_start = timer_start,
                                 .timer_cancel = timer_cancel,
                                 .begin_work = begin_work,
                                 .has_time = has_time,
                                 .log = count_warning};
    const struct mu_framework_core core = {
        .host = &host, .load_late = load_late, .explain_store = explain_store};
    struct task_loader l = {.core = &core, .loaded = on_loaded};
    fake.result = 1;
    task_loader_reset(&l, true);
    task_loader_begin(&l);
    assert_true(read_often(&l, MU_E_UNAVAILABLE, 3));
    assert_false(read_often(&l, 1, 1));
    assert_int_equal(fake.warnings, 0);
    assert_true(read_often(&l, MU_E_UNAVAILABLE, 1000));
    assert_int_equal(fake.warnings, 1);
    assert_false(read_often(&l, 0, 1));
    assert_int_equal(fake.loaded, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reads_that_keep_failing_are_explained_and_logged_once),
    };
    return cmocka_run_group_tests_name("task_loader", tests, NULL, NULL);
}
