/* Tests the state machine of a native container, first with fixed scenarios and then with
 * random events. After each event, the test checks the machine's invariants. */
#include <errno.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "container/machine.h"

static const struct nat_machine_config config = {.adopt_ms = 100, .stop_ms = 200};

struct story {
    struct nat_machine c;
    struct nat_effects fx;
    char trace[512]; /* names of the last step's effects */
};

static const char *effect_name(const struct nat_effect *e)
{
    static const char *const names[] = {
        [NAT_FX_GET_IMAGE] = "get_image", [NAT_FX_CANCEL_IMAGE] = "cancel_image",
        [NAT_FX_FIND_USER] = "find_user", [NAT_FX_SPAWN] = "spawn",
        [NAT_FX_STOP] = "stop",           [NAT_FX_CLEAN] = "clean",
        [NAT_FX_TIMER] = "timer",         [NAT_FX_TIMER_STOP] = "timer_stop",
        [NAT_FX_LAUNCHED] = "launched",   [NAT_FX_RECOVERED] = "recovered",
        [NAT_FX_EXITED] = "exited",       [NAT_FX_DESTROYED] = "destroyed",
        [NAT_FX_FORGET] = "forget",
    };
    return names[e->type];
}

static void put_effect(struct story *s, const struct nat_effect *e)
{
    size_t len = strlen(s->trace);
    char *at = s->trace + len;
    size_t room = sizeof(s->trace) - len;
    switch ((int)e->type) {
    case NAT_FX_CLEAN:
        snprintf(at, room, "clean%s%s%s ", e->is_removing ? "+remove" : "",
                 e->is_forced ? "+force" : "", e->is_simple ? "+simple" : "");
        break;
    case NAT_FX_LAUNCHED:
    case NAT_FX_DESTROYED:
        snprintf(at, room, "%s(%d) ", effect_name(e), e->code);
        break;
    case NAT_FX_RECOVERED:
        snprintf(at, room, "recovered(%s) ",
                 e->is_running     ? "running"
                 : e->exit == NULL ? "never"
                                   : e->exit->message);
        break;
    case NAT_FX_EXITED:
        snprintf(at, room, "exited(%s%s) ", e->exit->message,
                 e->exit->was_killed ? ", killed" : "");
        break;
    default:
        snprintf(at, room, "%s ", effect_name(e));
        break;
    }
}

static const char *step(struct story *s, struct nat_event ev)
{
    static const struct nat_status none;
    if (ev.text == NULL) {
        ev.text = "because";
    }
    if (ev.status == NULL) {
        ev.status = &none;
    }
    nat_machine_step(&s->c, &ev, &s->fx);
    s->trace[0] = '\0';
    for (size_t i = 0; i < s->fx.count; i++) {
        put_effect(s, &s->fx.v[i]);
    }
    struct mu_error err;
    if (nat_machine_check(&s->c, &err) < 0) {
        fail_msg("%s", err.text);
    }
    return s->trace;
}

#define STEP(expected, ...)                                                              \
    assert_string_equal(step(&s, (struct nat_event){__VA_ARGS__}), (expected))

static const struct nat_status exit_1 = {
    .has_status = true, .started = true, .wait_status = 0x100};

static struct story begin(void)
{
    struct story s = {0};
    nat_machine_init(&s.c, &config);
    return s;
}

static struct story running(void)
{
    struct story s = begin();
    STEP("find_user ", .type = NAT_EV_LAUNCH);
    STEP("spawn ", .type = NAT_EV_USER_KNOWN);
    STEP("launched(0) ", .type = NAT_EV_STARTED);
    return s;
}

static void container_starts_exits_and_is_removed(void **state)
{
    (void)state;
    struct story s = running();
    STEP("exited(exited with status 1) ", .type = NAT_EV_ENDED, .status = &exit_1);
    /* The connection ends after the last message. */
    STEP("", .type = NAT_EV_LOST);
    STEP("clean+remove+force+simple ", .type = NAT_EV_DESTROY);
    STEP("destroyed(0) forget ", .type = NAT_EV_CLEANED);
    assert_int_equal(s.c.state, NAT_IS_GONE);
}

static void exit_after_a_signal_is_reported_as_killed(void **state)
{
    (void)state;
    struct story s = running();
    STEP("", .type = NAT_EV_SIGNALLED);
    const struct nat_status term = {.has_status = true, .wait_status = SIGTERM};
    STEP("exited(terminated by SIGTERM (15), killed) ", .type = NAT_EV_ENDED,
         .status = &term);
}

static void destroy_stops_and_removes_a_running_container(void **state)
{
    (void)state;
    struct story s = running();
    STEP("stop timer ", .type = NAT_EV_DESTROY);
    STEP("", .type = NAT_EV_DESTROY); /* a second destroy changes nothing */
    const struct nat_status killed = {.has_status = true, .wait_status = SIGKILL};
    STEP(
        "timer_stop exited(terminated by SIGKILL (9), killed) clean+remove+force+simple ",
        .type = NAT_EV_ENDED, .status = &killed);
    STEP("destroyed(0) forget ", .type = NAT_EV_CLEANED);
}

static void destroy_uses_force_if_the_supervisor_does_not_stop_in_time(void **state)
{
    (void)state;
    struct story s = running();
    STEP("stop timer ", .type = NAT_EV_DESTROY);
    STEP("clean+remove+force ", .type = NAT_EV_TIMER);
    STEP("exited(lost: its supervisor is gone and left no exit status, killed) "
         "destroyed(-110) ",
         .type = NAT_EV_CLEANED, .code = -ETIMEDOUT);
    assert_int_equal(s.c.state, NAT_IS_STUCK);
    /* Destroy may be called again. */
    STEP("clean+remove+force ", .type = NAT_EV_DESTROY);
    STEP("destroyed(0) forget ", .type = NAT_EV_CLEANED);
}

static void destroy_during_the_user_lookup_cancels_the_launch(void **state)
{
    (void)state;
    struct story s = begin();
    STEP("find_user ", .type = NAT_EV_LAUNCH);
    STEP("", .type = NAT_EV_DESTROY);
    STEP("launched(-125) destroyed(0) forget ", .type = NAT_EV_USER_KNOWN);
}

static void image_is_fetched_before_the_user_is_looked_up(void **state)
{
    (void)state;
    struct story s = begin();
    STEP("get_image ", .type = NAT_EV_LAUNCH, .has_image = true);
    STEP("find_user ", .type = NAT_EV_IMAGE);
    STEP("spawn ", .type = NAT_EV_USER_KNOWN);
    s = begin();
    STEP("get_image ", .type = NAT_EV_LAUNCH, .has_image = true);
    STEP("launched(-2) forget ", .type = NAT_EV_IMAGE, .code = -ENOENT);
}

static void two_destroys_cancel_the_image_pull_only_once(void **state)
{
    (void)state;
    struct story s = begin();
    STEP("get_image ", .type = NAT_EV_LAUNCH, .has_image = true);
    STEP("cancel_image ", .type = NAT_EV_DESTROY);
    STEP("", .type = NAT_EV_DESTROY);
    STEP("launched(-125) destroyed(0) forget ", .type = NAT_EV_IMAGE, .code = -ECANCELED);
}

static void destroy_during_the_start_cancels_the_launch(void **state)
{
    (void)state;
    struct story s = begin();
    STEP("find_user ", .type = NAT_EV_LAUNCH);
    STEP("spawn ", .type = NAT_EV_USER_KNOWN);
    STEP("stop timer ", .type = NAT_EV_DESTROY);
    /* Too late: the container is being destroyed. */
    STEP("", .type = NAT_EV_STARTED);
    STEP("timer_stop clean+remove+force+simple ", .type = NAT_EV_ENDED,
         .status = &exit_1);
    STEP("launched(-125) destroyed(0) forget ", .type = NAT_EV_CLEANED);
}

static void failed_launch_leaves_nothing(void **state)
{
    (void)state;
    struct story s = begin();
    STEP("find_user ", .type = NAT_EV_LAUNCH);
    STEP("spawn ", .type = NAT_EV_USER_KNOWN);
    STEP("clean+remove+force+simple ", .type = NAT_EV_FAILED, .code = -ENOENT,
         .text = "exec");
    STEP("launched(-2) forget ", .type = NAT_EV_CLEANED);
    s = begin();
    STEP("find_user ", .type = NAT_EV_LAUNCH);
    STEP("launched(-20003) forget ", .type = NAT_EV_USER_KNOWN, .code = MU_E_NOT_FOUND);
    s = begin();
    const struct nat_status left = {.leftover = true};
    STEP("find_user ", .type = NAT_EV_LAUNCH);
    STEP("spawn ", .type = NAT_EV_USER_KNOWN);
    STEP("clean+remove+force ", .type = NAT_EV_FAILED, .code = -EEXIST, .status = &left);
    STEP("launched(-17) forget ", .type = NAT_EV_CLEANED);
}

static void death_of_the_supervisor_during_the_start_fails_the_launch(void **state)
{
    (void)state;
    struct story s = begin();
    STEP("find_user ", .type = NAT_EV_LAUNCH);
    STEP("spawn ", .type = NAT_EV_USER_KNOWN);
    STEP("clean+remove+force ", .type = NAT_EV_LOST);
    STEP("launched(-20010) forget ", .type = NAT_EV_CLEANED);
}

static void
death_of_the_supervisor_of_a_running_container_is_reported_as_exit(void **state)
{
    (void)state;
    struct story s = running();
    STEP("clean ", .type = NAT_EV_LOST);
    const struct nat_status started = {.started = true};
    STEP("exited(lost: its supervisor is gone and left no exit status) ",
         .type = NAT_EV_CLEANED, .status = &started);
    STEP("clean+remove+force+simple ", .type = NAT_EV_DESTROY);
    /* The supervisor had written the status, but not sent it. */
    s = running();
    STEP("clean ", .type = NAT_EV_LOST);
    STEP("", .type = NAT_EV_DESTROY);
    STEP("exited(exited with status 1, killed) clean+remove+force+simple ",
         .type = NAT_EV_CLEANED, .status = &exit_1);
    STEP("destroyed(0) forget ", .type = NAT_EV_CLEANED);
}

static void recovery_of_a_living_container(void **state)
{
    (void)state;
    struct story s = begin();
    STEP("timer ", .type = NAT_EV_RECOVER, .found = NAT_FOUND_ALIVE);
    STEP("timer_stop recovered(running) ", .type = NAT_EV_STARTED);
    STEP("exited(exited with status 1) ", .type = NAT_EV_ENDED, .status = &exit_1);
    s = begin(); /* the supervisor does not answer */
    STEP("timer ", .type = NAT_EV_RECOVER, .found = NAT_FOUND_ALIVE);
    STEP("recovered(running) ", .type = NAT_EV_TIMER);
    STEP("", .type = NAT_EV_STARTED);
    STEP("exited(exited with status 1) ", .type = NAT_EV_ENDED, .status = &exit_1);
    s = begin(); /* the container ends at this moment */
    STEP("timer ", .type = NAT_EV_RECOVER, .found = NAT_FOUND_ALIVE);
    STEP("timer_stop clean ", .type = NAT_EV_LOST);
    STEP("recovered(exited with status 1) ", .type = NAT_EV_CLEANED, .status = &exit_1);
    STEP("clean+remove+force+simple ", .type = NAT_EV_DESTROY);
    s = begin(); /* destroy does not wait for the supervisor's answer */
    STEP("timer ", .type = NAT_EV_RECOVER, .found = NAT_FOUND_ALIVE);
    STEP("stop timer ", .type = NAT_EV_DESTROY);
    STEP("timer_stop recovered(exited with status 1) clean+remove+force+simple ",
         .type = NAT_EV_ENDED, .status = &exit_1);
}

/* The supervisor is still setting the container up when the recovery stops waiting for it
 * (adopt_ms). */
static void a_start_that_fails_after_the_recovery_ends_the_container(void **state)
{
    (void)state;
    const struct nat_status left = {.leftover = true};
    struct story s = begin();
    STEP("timer ", .type = NAT_EV_RECOVER, .found = NAT_FOUND_ALIVE);
    STEP("recovered(running) ", .type = NAT_EV_TIMER);
    STEP("exited(execute 'x': no such file) ", .type = NAT_EV_FAILED, .code = -ENOENT,
         .text = "execute 'x': no such file", .status = &left);
    assert_false(s.c.exit.has_status);
    STEP("clean+remove+force ", .type = NAT_EV_DESTROY);
    STEP("destroyed(0) forget ", .type = NAT_EV_CLEANED);
}

static void recovery_of_a_dead_container(void **state)
{
    (void)state;
    struct story s = begin();
    STEP("clean ", .type = NAT_EV_RECOVER, .found = NAT_FOUND_DEAD);
    STEP("recovered(exited with status 1) ", .type = NAT_EV_CLEANED, .status = &exit_1);
    s = begin();
    STEP("clean ", .type = NAT_EV_RECOVER, .found = NAT_FOUND_DEAD);
    /* Nothing shows that the container has started. */
    STEP("clean+remove+force+simple ", .type = NAT_EV_CLEANED);
    STEP("recovered(never) forget ", .type = NAT_EV_CLEANED);
    s = begin();
    STEP("clean ", .type = NAT_EV_RECOVER, .found = NAT_FOUND_DEAD, .was_launched = true);
    STEP("recovered(lost: its supervisor is gone and left no exit status) ",
         .type = NAT_EV_CLEANED);
    s = begin();
    STEP("recovered(never) forget ", .type = NAT_EV_RECOVER);
    s = begin();
    STEP("recovered(lost: its supervisor is gone and left no exit status) forget ",
         .type = NAT_EV_RECOVER, .was_launched = true);
}

static void orphans_are_removed_without_a_report_to_the_agent(void **state)
{
    (void)state;
    struct story s = begin();
    STEP("stop timer ", .type = NAT_EV_ORPHAN, .found = NAT_FOUND_ALIVE);
    STEP("timer_stop clean+remove+force+simple ", .type = NAT_EV_ENDED,
         .status = &exit_1);
    STEP("forget ", .type = NAT_EV_CLEANED);
    s = begin();
    STEP("clean+remove+force ", .type = NAT_EV_ORPHAN, .found = NAT_FOUND_DEAD);
    STEP("forget ", .type = NAT_EV_CLEANED, .code = -EBUSY);
}

static void oom_message_contains_the_limit_and_the_maximum_usage(void **state)
{
    (void)state;
    struct story s = running();
    const struct nat_status oom = {.has_status = true,
                                   .wait_status = SIGKILL,
                                   .oom = true,
                                   .mem_limit_bytes = 32u << 20,
                                   .mem_max_bytes = (32u << 20) - 1};
    STEP("exited(Memory limit exceeded: requested: 32MB maximum used: 31MB) ",
         .type = NAT_EV_ENDED, .status = &oom);
    assert_true(s.c.exit.oom);
}

/* ---- random lives ---- */

struct walk {
    uint32_t seed;
    int launched, recovered, exited, destroyed, destroys;
    bool was_started;
};

static uint32_t draw(struct walk *w, uint32_t n)
{
    w->seed = w->seed * 1664525u + 1013904223u;
    return (w->seed >> 10) % n;
}

static void count_effects(struct walk *w, const struct nat_effects *fx)
{
    for (size_t i = 0; i < fx->count; i++) {
        const struct nat_effect *e = &fx->v[i];
        w->launched += e->type == NAT_FX_LAUNCHED;
        w->recovered += e->type == NAT_FX_RECOVERED;
        w->exited += e->type == NAT_FX_EXITED;
        w->destroyed += e->type == NAT_FX_DESTROYED;
        if (e->type == NAT_FX_LAUNCHED && e->code == 0) {
            w->was_started = true;
        }
        if (e->type == NAT_FX_RECOVERED && e->is_running) {
            w->was_started = true;
        }
        if (e->type == NAT_FX_FORGET) {
            assert_int_equal(i, fx->count - 1);
        }
    }
}

/* Return a random event. It may be an event that this state expects, or a late event of
 * an earlier state. */
static struct nat_event random_event(struct walk *w, const struct nat_machine *c)
{
    static const struct nat_status statuses[] = {
        {0},
        {.started = true},
        {.has_status = true, .started = true, .wait_status = 0x100},
        {.has_status = true, .oom = true, .leftover = true},
    };
    struct nat_event ev = {.text = "why", .status = &statuses[draw(w, 4)]};
    ev.code = draw(w, 3) == 0 ? -EIO : 0;
    ev.type = (enum nat_event_type)(NAT_EV_DESTROY +
                                    draw(w, NAT_EV_TIMER - NAT_EV_DESTROY + 1));
    bool is_failure = ev.type == NAT_EV_FAILED;
    if (is_failure) {
        ev.code = -EIO;
    }
    bool is_cleaning = c->state == NAT_IS_EXAMINING || c->state == NAT_IS_REMOVING;
    if (ev.type == NAT_EV_CLEANED && !is_cleaning) {
        ev.type = NAT_EV_LOST;
    }
    return ev;
}

static void random_events_never_lose_or_repeat_a_callback(void **state)
{
    (void)state;
    for (uint32_t seed = 1; seed <= 20000; seed++) {
        struct walk w = {.seed = seed * 2654435761u};
        struct story s = begin();
        /* The first event is LAUNCH, RECOVER or ORPHAN. */
        enum nat_event_type first = (enum nat_event_type)(NAT_EV_LAUNCH + draw(&w, 3));
        struct nat_event ev = {.type = first,
                               .found = (enum nat_found)draw(&w, 3),
                               .was_launched = draw(&w, 2) == 1,
                               .has_image = draw(&w, 2) == 1};
        step(&s, ev);
        count_effects(&w, &s.fx);
        for (int i = 0; i < 60 && s.c.state != NAT_IS_GONE; i++) {
            ev = random_event(&w, &s.c);
            if (i > 40) { /* from here on, everything works */
                ev.code = ev.type == NAT_EV_CLEANED ? 0 : ev.code;
                if (i % 2 == 0) {
                    ev.type = NAT_EV_DESTROY;
                }
            }
            w.destroys += ev.type == NAT_EV_DESTROY;
            step(&s, ev);
            count_effects(&w, &s.fx);
        }
        assert_true(w.launched <= (first == NAT_EV_LAUNCH));
        assert_true(w.recovered <= (first == NAT_EV_RECOVER));
        assert_true(w.exited <= 1);
        assert_true(w.destroyed <= w.destroys);
        if (s.c.state == NAT_IS_GONE) {
            assert_int_equal(w.launched, first == NAT_EV_LAUNCH);
            assert_int_equal(w.recovered, first == NAT_EV_RECOVER);
            assert_int_equal(w.exited, w.was_started);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(container_starts_exits_and_is_removed),
        cmocka_unit_test(exit_after_a_signal_is_reported_as_killed),
        cmocka_unit_test(destroy_stops_and_removes_a_running_container),
        cmocka_unit_test(destroy_uses_force_if_the_supervisor_does_not_stop_in_time),
        cmocka_unit_test(destroy_during_the_user_lookup_cancels_the_launch),
        cmocka_unit_test(image_is_fetched_before_the_user_is_looked_up),
        cmocka_unit_test(two_destroys_cancel_the_image_pull_only_once),
        cmocka_unit_test(destroy_during_the_start_cancels_the_launch),
        cmocka_unit_test(failed_launch_leaves_nothing),
        cmocka_unit_test(death_of_the_supervisor_during_the_start_fails_the_launch),
        cmocka_unit_test(
            death_of_the_supervisor_of_a_running_container_is_reported_as_exit),
        cmocka_unit_test(recovery_of_a_living_container),
        cmocka_unit_test(a_start_that_fails_after_the_recovery_ends_the_container),
        cmocka_unit_test(recovery_of_a_dead_container),
        cmocka_unit_test(orphans_are_removed_without_a_report_to_the_agent),
        cmocka_unit_test(oom_message_contains_the_limit_and_the_maximum_usage),
        cmocka_unit_test(random_events_never_lose_or_repeat_a_callback),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
