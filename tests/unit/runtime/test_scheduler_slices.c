/* The queues of the app scheduler's driver. No slice has time for a second step. The
 * linker's --wrap replaces the machine's steps, and the core is a fake. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include <muster/locked/api.h>
#include <muster/time.h>

#include "lib/test_host.h"
#include "scheduler_driver.h"

static struct world {
    struct test_host *th;
    struct mu_host host;
    struct mu_framework_core core;
    struct scheduler_driver *driver;
    /* A digit for each message, 'c' for a command, 't' for a tick, and '|' in front of
     * each slice. */
    char steps[64];
    unsigned due_steps; /* the machine asks for so many further steps */
    unsigned refused;
} w;

static void note(char c)
{
    size_t len = strlen(w.steps);
    assert_true(len + 1 < sizeof(w.steps));
    w.steps[len] = c;
}

__typeof__(scheduler_step) __wrap_scheduler_step;
__typeof__(scheduler_deadline_ms) __wrap_scheduler_deadline_ms;

void __wrap_scheduler_step(struct scheduler *s,
                           const struct scheduler_event *ev,
                           struct scheduler_effects *out)
{
    (void)s, (void)out;
    if (ev->type == SCHED_EV_MESSAGE) {
        note((char)ev->msg->epoch);
    } else if (ev->type == SCHED_EV_COMMAND || ev->type == SCHED_EV_TICK) {
        note(ev->type == SCHED_EV_TICK ? 't' : 'c');
    }
    w.due_steps -= w.due_steps > 0;
}

uint64_t __wrap_scheduler_deadline_ms(const struct scheduler *s)
{
    (void)s;
    return w.due_steps > 0 ? 0 : MU_NEVER_MS;
}

static void begin_work(const struct mu_host *h, const char *what)
{
    (void)h, (void)what;
    note('|');
}

static bool has_no_time(const struct mu_host *h)
{
    (void)h;
    return false;
}

static const void *
no_framework(const struct mu_locked_core *c, const char *name, void **out_instance)
{
    (void)c, (void)name, (void)out_instance;
    return NULL;
}

static int
no_rows(const struct mu_core *c, uint32_t type, const char *key, mu_row_cb cb, void *arg)
{
    (void)c, (void)type, (void)key, (void)cb, (void)arg;
    return 0;
}

static const struct mu_locked_core *api(const struct mu_framework_core *c)
{
    (void)c;
    static const struct mu_locked_core core = {.core.query = no_rows,
                                               .framework = no_framework};
    return &core;
}

static void no_masters(const struct mu_framework_core *c, mu_row_cb cb, void *arg)
{
    (void)c, (void)cb, (void)arg;
}

static int open_world(void **state)
{
    (void)state;
    w = (struct world){.th = test_host_open()};
    w.host = *w.th->host;
    w.host.begin_work = begin_work;
    w.host.has_time = has_no_time;
    w.core = (struct mu_framework_core){
        .host = &w.host, .api = api, .list_masters = no_masters};
    w.driver = scheduler_driver_create(NULL);
    const struct scheduler_config config = {
        .name = "marathon", .role = "*", .hostname = "h", .webui_url = ""};
    scheduler_driver_attach(w.driver, &w.core, &config);
    scheduler_driver_lead(w.driver, 1);
    return 0;
}

static void set_flag(void *arg)
{
    *(bool *)arg = true;
}

static int close_world(void **state)
{
    (void)state;
    bool is_stopped = false;
    scheduler_driver_stop(w.driver, set_flag, &is_stopped);
    assert_true(test_host_run_until(w.th, &is_stopped, TEST_LIMIT_MS));
    scheduler_driver_destroy(w.driver);
    test_host_close(w.th);
    return 0;
}

static void on_result(void *arg, const struct mu_command_result *result)
{
    (void)arg;
    w.refused += result->status == MU_E_NOT_LEADER;
}

/* The text has the letters of `steps`. */
static void give(const char *inputs)
{
    static const struct mu_command_request cmd = {.struct_size = sizeof(cmd)};
    for (const char *c = inputs; *c != '\0'; c++) {
        struct mu_msg msg = {.type = MU_MSG_HEARTBEAT, .epoch = (uint64_t)*c};
        if (*c == 'c') {
            assert_int_equal(
                scheduler_driver_calls.submit(w.driver, &cmd, on_result, NULL, NULL), 0);
        } else {
            scheduler_driver_receive(w.driver, &msg);
        }
    }
}

static void expect(const char *steps)
{
    test_host_turn(w.th, 20);
    assert_string_equal(w.steps, steps);
    memset(w.steps, 0, sizeof(w.steps));
}

static void messages_and_commands_do_not_wait_for_each_other(void **state)
{
    (void)state;
    give("1234cc");
    expect("|1|c|2|c|3|4");
    give("ccc1");
    expect("|1|c|c|c");
}

static void a_tick_is_left_out_only_while_other_steps_wait(void **state)
{
    (void)state;
    w.due_steps = 5;
    give("123");
    expect("|1|2|3|t|t");
}

static void nothing_that_waits_reaches_the_next_leadership(void **state)
{
    (void)state;
    give("12cc");
    scheduler_driver_follow(w.driver);
    assert_int_equal(w.refused, 2);
    scheduler_driver_lead(w.driver, 2);
    give("3");
    expect("|3");
    assert_int_equal(w.refused, 2);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, open_world, close_world)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(messages_and_commands_do_not_wait_for_each_other),
        TEST(a_tick_is_left_out_only_while_other_steps_wait),
        TEST(nothing_that_waits_reaches_the_next_leadership),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
