/* The queues of the master's driver: each event reaches the machine once and in order,
 * however short the slices are. The test sees the steps through the linker's --wrap. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "link/link_server.h"
#include "master/driver/master_driver.h"
#include "process/role_set.h"
#include "store/registry_store.h"
#include "unit/runtime/reign_kit.h"

enum { COUNT = 10 };

static struct world {
    struct kit *k;
    struct own_link *link;
    const struct registry_store_events *store;
    void *store_arg;
    bool has_time;
    uint64_t lag_ms, tick_lag_ms;
    unsigned due_ticks; /* the machine asks for so many further ticks */
    unsigned slice;     /* counts the calls of begin_work() */
    /* The messages, commits and ticks that the test has caused, with their slices. */
    size_t count;
    uint64_t numbers[COUNT + 1];
    unsigned slices[COUNT + 1];
} w;

__typeof__(master_step) __real_master_step, __wrap_master_step;
__typeof__(master_deadline_ms) __real_master_deadline_ms, __wrap_master_deadline_ms;
__typeof__(link_server_lag_ms) __wrap_link_server_lag_ms;
__typeof__(registry_store_create) __real_registry_store_create,
    __wrap_registry_store_create;

static void note(uint64_t number)
{
    assert_in_range(w.count, 0, COUNT);
    w.numbers[w.count] = number;
    w.slices[w.count++] = w.slice;
}

void __wrap_master_step(struct master *m,
                        const struct master_event *ev,
                        struct master_effects *out)
{
    if (ev->type == MASTER_EV_MESSAGE || ev->type == MASTER_EV_COMMITTED) {
        note(ev->type == MASTER_EV_MESSAGE ? ev->msg->epoch : ev->token);
    } else if (ev->type == MASTER_EV_TICK && w.due_ticks > 0) {
        w.due_ticks--;
        w.tick_lag_ms = ev->lag_ms;
        note(w.count + 1);
    } else {
        __real_master_step(m, ev, out);
    }
}

uint64_t __wrap_master_deadline_ms(const struct master *m)
{
    return w.due_ticks > 0 ? 0 : __real_master_deadline_ms(m);
}

uint64_t __wrap_link_server_lag_ms(const struct link_server *s)
{
    (void)s;
    return w.lag_ms;
}

struct registry_store *
__wrap_registry_store_create(const struct mu_host *host,
                             const struct mu_registry_ops *ops,
                             void *instance,
                             const char *name,
                             const struct registry_store_events *events,
                             void *arg)
{
    if (strcmp(name, "master") == 0) {
        w.store = events;
        w.store_arg = arg;
    }
    return __real_registry_store_create(host, ops, instance, name, events, arg);
}

static void begin_work(const struct mu_host *h, const char *what)
{
    (void)h, (void)what;
    w.slice++;
}

static bool has_time(const struct mu_host *h)
{
    (void)h;
    return w.has_time;
}

static void on_lead(void *arg, uint64_t epoch)
{
    (void)arg, (void)epoch;
}

static void on_follow(void *arg)
{
    (void)arg;
}

static void on_connected(void *arg, bool is_connected)
{
    (void)arg, (void)is_connected;
}

static void lead(void)
{
    kit_elect(w.k);
    kit_wait_for_status(w.k, w.k->port, "/state", 200);
}

static int open_world(void **state)
{
    (void)state;
    static const struct own_link_events events = {on_lead, on_follow, on_connected, NULL};
    w = (struct world){0};
    w.k = kit_open_without_frameworks();
    struct mu_host *host = (struct mu_host *)(uintptr_t)w.k->th->host;
    host->begin_work = begin_work;
    host->has_time = has_time;
    w.link = master_driver_add_own(w.k->rt.roles->drivers.master, &events, NULL);
    lead();
    return 0;
}

static int close_world(void **state)
{
    (void)state;
    kit_close(w.k);
    return 0;
}

static void send_messages(void)
{
    for (uint64_t i = 1; i <= COUNT; i++) {
        own_link_send(w.link, &(struct mu_msg){.type = MU_MSG_REVIVE, .epoch = i});
    }
}

static void confirm_commits(void)
{
    for (uint64_t i = 1; i <= COUNT; i++) {
        w.store->committed(w.store_arg, i, 0, NULL);
    }
}

/* Run the loop, and expect the numbers from 1 to `count` in so many slices. */
static void expect(size_t count, unsigned slices)
{
    test_host_turn(w.k->th, 4 * COUNT);
    assert_int_equal(w.count, count);
    unsigned seen = 0;
    for (size_t i = 0; i < count; i++) {
        assert_int_equal(w.numbers[i], i + 1);
        seen += i == 0 || w.slices[i] != w.slices[i - 1];
    }
    assert_int_equal(seen, slices);
    w.count = 0;
}

static void frameworks_get_one_step_a_turn_without_time_or_while_agents_wait(void **state)
{
    (void)state;
    static const struct {
        bool has_time;
        uint64_t lag_ms;
        unsigned slices;
    } cases[] = {{true, 0, 1}, {false, 0, COUNT}, {true, 200, 1}, {true, 201, COUNT}};
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        w.has_time = cases[i].has_time;
        w.lag_ms = cases[i].lag_ms;
        send_messages();
        expect(COUNT, cases[i].slices);
    }
}

static void confirmed_commits_wait_for_their_slices(void **state)
{
    (void)state;
    confirm_commits();
    assert_int_equal(w.count, 0);
    expect(COUNT, COUNT);
    w.has_time = true;
    confirm_commits();
    expect(COUNT, 1);
}

static void no_answer_of_the_registry_overtakes_one_that_waits(void **state)
{
    (void)state;
    for (int status = 0; status >= -EIO; status -= EIO) {
        w.has_time = false;
        confirm_commits();
        w.has_time = true;
        w.store->committed(w.store_arg, COUNT + 1, status, "");
        assert_int_equal(w.count, status == 0 ? 0 : COUNT + 1); /* only successes wait */
        expect(COUNT + 1, 1);
    }
}

static void nothing_that_waits_reaches_the_next_leadership(void **state)
{
    (void)state;
    send_messages();
    confirm_commits();
    kit_lose(w.k, "the test says so");
    lead();
    expect(0, 0);
}

static void ticks_come_in_slices_and_know_how_long_agents_wait(void **state)
{
    (void)state;
    for (int turn = 0; turn < 2; turn++) {
        w.has_time = turn == 1;
        w.lag_ms = 777;
        w.due_ticks = COUNT;
        kit_name(w.k, "other", (uint16_t)(1 + turn)); /* any step sets the timer */
        expect(COUNT, w.has_time ? 1 : COUNT);
        assert_int_equal(w.tick_lag_ms, 777);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, open_world, close_world)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(frameworks_get_one_step_a_turn_without_time_or_while_agents_wait),
        TEST(confirmed_commits_wait_for_their_slices),
        TEST(no_answer_of_the_registry_overtakes_one_that_waits),
        TEST(nothing_that_waits_reaches_the_next_leadership),
        TEST(ticks_come_in_slices_and_know_how_long_agents_wait),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
