/* Which processes of a container get a stop signal, and which processes get it when the
 * plugin repeats the search. */
#include "docker_kit.h"

#include "signals/stop_plan.h"

#define FIRST 100
#define MAX 16

/* `kinds` has one letter for each process: 'h' if the process handles the signal, 'd' if
 * the signal kills it. `wanted` has an 'x' for each process that must get the signal. */
struct scene {
    const char *what, *kinds, *wanted;
    int64_t parents[MAX]; /* parents of the pids 100, 101, ... */
    bool is_exposed;      /* the container shares the host's PID namespace */
};

static size_t fill(const struct scene *s, struct dkr_stop_process *v)
{
    size_t count = strlen(s->kinds);
    /* Backwards, because /proc has no useful order. */
    for (size_t i = 0; i < count; i++) {
        v[count - 1 - i] = (struct dkr_stop_process){.pid = FIRST + (int64_t)i,
                                                     .parent = s->parents[i],
                                                     .handles = s->kinds[i] == 'h'};
    }
    return count;
}

static void the_stop_signal_skips_shells_and_goes_to_the_programs_below_them(void **state)
{
    static const struct scene scenes[] = {
        {"a program alone", "h", "x", {1}, false},
        {"a program with workers", "hhd", "x..", {1, 100, 100}, false},
        {"a shell, a program", "dh", ".x", {1, 100}, false},
        {"a shell, a program without a handler", "dd", ".x", {1, 100}, false},
        {"a shell, a script, a program with workers",
         "ddhhd",
         "..x..",
         {1, 100, 101, 102, 102},
         false},
        {"a shell, a pipe", "dhd", ".xx", {1, 100, 100}, false},
        {"a shell, and a daemon of a program that is gone",
         "dhh",
         ".xx",
         {1, 100, 100},
         false},
        {"a chain of three processes without handlers",
         "ddd",
         "..x",
         {1, 100, 101},
         false},
        {"a shell alone", "d", ".", {1}, false},
        {"a shell alone in the host's PID namespace", "d", "x", {1}, true},
        {"a shell and a program in the host's PID namespace", "dh", ".x", {1, 100}, true},
        {"processes that do not descend from the container's first process",
         "dhhd",
         ".x..",
         {1, 100, 1, 102},
         false},
        {"a child with a smaller pid than its parent",
         "dhd",
         ".x.",
         {1, 102, 100},
         false},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(scenes) / sizeof(scenes[0]); i++) {
        struct dkr_stop_process v[MAX];
        char got[MAX + 1] = "";
        size_t count = fill(&scenes[i], v);
        dkr_stop_plan(v, count, FIRST, !scenes[i].is_exposed);
        for (size_t k = 0; k < count; k++) {
            assert_int_equal(v[k].pid, FIRST + k); /* the plan has sorted v by pid */
            got[k] = v[k].gets ? 'x' : '.';
        }
        got[count] = '\0';
        if (strcmp(got, scenes[i].wanted) != 0) {
            fail_msg("%s: %s, not %s", scenes[i].what, got, scenes[i].wanted);
        }
    }
}

static void no_process_is_signalled_twice(void **state)
{
    (void)state;
    struct dkr_stop_process v[] = {
        {.pid = 100, .parent = 1},
        {.pid = 101, .parent = 100, .handles = true, .was_signalled = true},
        {.pid = 102, .parent = 101}, /* started by 101 to clean up */
        {.pid = 103, .parent = 100}, /* the shell's next command */
    };
    dkr_stop_plan(v, 4, 100, true);
    assert_false(v[0].gets || v[1].gets || v[2].gets);
    assert_true(v[3].gets);
}

static void a_container_that_is_gone_needs_no_signal(void **state)
{
    (void)state;
    struct dkr_stop_process v[] = {{.pid = 7, .parent = 1}};
    dkr_stop_plan(v, 1, 100, true);
    assert_false(v[0].gets);
    dkr_stop_plan(v, 0, 100, true);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(
            the_stop_signal_skips_shells_and_goes_to_the_programs_below_them),
        cmocka_unit_test(no_process_is_signalled_twice),
        cmocka_unit_test(a_container_that_is_gone_needs_no_signal),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
