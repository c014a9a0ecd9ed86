/* The log lines of an agent while no master leads. The test provides the clock, the timer
 * and the election. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "election/driver/leader_detector.h"

struct world {
    struct mu_host host; /* must be the first member */
    uint64_t now_ms, due_ms;
    mu_cb timer;
    void *timer_arg;
    const struct mu_election_events *events;
    void *events_arg;
    unsigned warnings, found;
    char told[256];
    struct leader_detector *detector;
};

static struct world *world_of(const struct mu_host *h)
{
    return h->impl;
}

static uint64_t now_ms(const struct mu_host *h)
{
    return world_of(h)->now_ms;
}

static struct mu_timer *
timer_start(const struct mu_host *h, uint64_t delay_ms, mu_cb cb, void *arg)
{
    struct world *x = world_of(h);
    assert_null(x->timer);
    x->due_ms = x->now_ms + delay_ms;
    x->timer = cb;
    x->timer_arg = arg;
    return arg;
}

static void timer_cancel(const struct mu_host *h, struct mu_timer *timer)
{
    if (timer != NULL) {
        world_of(h)->timer = NULL;
    }
}

static MU_PRINTF(4, 5) void told(
    const struct mu_host *h, int level, const char *message, const char *fmt, ...)
{
    struct world *x = world_of(h);
    if (level == MU_WARN && strstr(message, "no master leads") != NULL) {
        assert_non_null(strstr(message, "the same address in --etcd_url?"));
        x->warnings++;
        va_list ap;
        va_start(ap, fmt);
        vsnprintf(x->told, sizeof(x->told), fmt, ap);
        va_end(ap);
    }
}

static void listen(void *instance, const struct mu_election_events *events, void *arg)
{
    struct world *x = instance;
    x->events = events;
    x->events_arg = arg;
}

static int detect(void *instance, struct mu_error *err)
{
    (void)instance;
    (void)err;
    return 0;
}

static void on_found(void *arg, const struct mu_member *leader)
{
    struct world *x = arg;
    assert_non_null(leader);
    x->found++;
}

static void pass(struct world *x, uint64_t ms)
{
    uint64_t end = x->now_ms + ms;
    while (x->timer != NULL && x->due_ms <= end) {
        mu_cb cb = x->timer;
        x->now_ms = x->due_ms;
        x->timer = NULL;
        cb(x->timer_arg);
    }
    x->now_ms = end;
}

static void begin(struct world *x)
{
    static const struct mu_election_ops ops = {
        .struct_size = sizeof(ops), .listen = listen, .detect = detect};
    *x = (struct world){.now_ms = 1000};
    x->host = (struct mu_host){.impl = x,
                               .log = told,
                               .now_ms = now_ms,
                               .timer_start = timer_start,
                               .timer_cancel = timer_cancel};
    const struct leader_detector_config cfg = {.host = &x->host,
                                               .ops = &ops,
                                               .instance = x,
                                               .flag = "etcd_url",
                                               .where = "http://wrong",
                                               .found = on_found,
                                               .arg = x};
    x->detector = leader_detector_create(&cfg);
    assert_int_equal(leader_detector_start(x->detector, NULL), 0);
}

static void end(struct world *x)
{
    leader_detector_stop(x->detector);
    assert_null(x->timer);
    x->events->leader(x->events_arg, NULL); /* a late event after the stop */
    assert_null(x->timer);
    leader_detector_destroy(x->detector);
}

static const struct mu_member leader = {.struct_size = sizeof(leader),
                                        .id = "m",
                                        .ip = "10.0.0.1",
                                        .hostname = "m",
                                        .znode = "n"};

static void a_missing_leader_is_logged_after_30_s_and_then_hourly(void **state)
{
    (void)state;
    struct world x;
    begin(&x);
    pass(&x, 29000);
    assert_int_equal(x.warnings, 0);
    pass(&x, 2000);
    assert_int_equal(x.warnings, 1);
    assert_string_equal(x.told, "address=http://wrong for_secs=30");
    pass(&x, 3500000);
    assert_int_equal(x.warnings, 1);
    pass(&x, 200000);
    assert_int_equal(x.warnings, 2);
    x.events->leader(x.events_arg, &leader);
    assert_int_equal(x.found, 1);
    pass(&x, 10000000);
    assert_int_equal(x.warnings, 2);
    end(&x);
}

static void a_failover_is_no_reason_to_warn(void **state)
{
    (void)state;
    struct world x;
    begin(&x);
    x.events->leader(x.events_arg, &leader);
    for (int i = 0; i < 5; i++) {
        x.events->leader(x.events_arg, NULL);
        pass(&x, 10000);
        x.events->leader(x.events_arg, &leader);
        pass(&x, 60000);
    }
    assert_int_equal(x.warnings, 0);
    x.events->leader(x.events_arg, NULL);
    pass(&x, 31000);
    assert_int_equal(x.warnings, 1);
    end(&x);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_missing_leader_is_logged_after_30_s_and_then_hourly),
        cmocka_unit_test(a_failover_is_no_reason_to_warn),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
