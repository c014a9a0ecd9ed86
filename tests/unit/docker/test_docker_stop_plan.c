/* Which processes of a container get a stop signal, and which processes get it when the
 * plugin repeats the search. */
#include "docker_kit.h"

#include <signal.h>
#include <stdio.h>

#include "containers/stop_plan.h"

#define FIRST 100
#define MAX 16

/* `kinds` has one letter for each process: 'h' if the process catches the signal, 'i' if
 * it ignores it, 'd' if the signal kills it, 't' for a shell that may have a trap for
 * SIGINT, and 'f' for a forwarder such as tini. `wanted` has an 'x' for each process that
 * must get the signal. */
struct scene {
    const char *what, *kinds, *wanted;
    int64_t parents[MAX]; /* parents of the pids 100, 101, ... */
    enum plug_stop_container container;
};

static enum plug_stop_reaction reaction_of(char kind)
{
    return kind == 'h'   ? PLUG_STOP_CATCHES
           : kind == 'i' ? PLUG_STOP_IGNORES
           : kind == 'd' ? PLUG_STOP_DEFAULT
                         : PLUG_STOP_UNRELIABLE;
}

static size_t fill(const struct scene *s, struct plug_stop_process *v)
{
    size_t count = strlen(s->kinds);
    /* Backwards, because /proc has no useful order. */
    for (size_t i = 0; i < count; i++) {
        v[count - 1 - i] =
            (struct plug_stop_process){.pid = FIRST + (int64_t)i,
                                       .parent = s->parents[i],
                                       .reaction = reaction_of(s->kinds[i]),
                                       .may_trap = s->kinds[i] == 't'};
    }
    return count;
}

static void the_stop_signal_skips_shells_and_goes_to_the_programs_below_them(void **state)
{
    static const struct scene scenes[] = {
        {"a program alone", "h", "x", {1}, PLUG_STOP_IMMUNE},
        {"a program with workers", "hhd", "x..", {1, 100, 100}, PLUG_STOP_IMMUNE},
        {"a shell, a program", "dh", ".x", {1, 100}, PLUG_STOP_IMMUNE},
        {"a shell, a program without a handler", "dd", ".x", {1, 100}, PLUG_STOP_IMMUNE},
        {"a shell, a script, a program with workers",
         "ddhhd",
         "..x..",
         {1, 100, 101, 102, 102},
         PLUG_STOP_IMMUNE},
        {"a shell, a pipe", "dhd", ".xx", {1, 100, 100}, PLUG_STOP_IMMUNE},
        {"a shell, and a daemon of a program that is gone",
         "dhh",
         ".xx",
         {1, 100, 100},
         PLUG_STOP_IMMUNE},
        {"a chain of three processes without handlers",
         "ddd",
         "..x",
         {1, 100, 101},
         PLUG_STOP_IMMUNE},
        {"a shell alone", "d", ".", {1}, PLUG_STOP_IMMUNE},
        {"a shell alone in the host's PID namespace", "d", "x", {1}, PLUG_STOP_MORTAL},
        {"a shell and a program in the host's PID namespace",
         "dh",
         ".x",
         {1, 100},
         PLUG_STOP_MORTAL},
        {"processes that do not descend from the container's first process",
         "dhhd",
         ".x..",
         {1, 100, 1, 102},
         PLUG_STOP_IMMUNE},
        {"a child with a smaller pid than its parent",
         "dhd",
         ".x.",
         {1, 102, 100},
         PLUG_STOP_IMMUNE},
        {"a loop with a trap for SIGINT", "td", "xx", {1, 100}, PLUG_STOP_IMMUNE},
        {"a trap for SIGINT, a background job", "ti", "xx", {1, 100}, PLUG_STOP_IMMUNE},
        {"SIGINT, two shells, a program",
         "tthd",
         "..x.",
         {1, 100, 101, 102},
         PLUG_STOP_IMMUNE},
        {"tini, a shell, a program", "fdh", "..x", {1, 100, 101}, PLUG_STOP_IMMUNE},
        {"supervised: a shell, a script, a program with a worker",
         "ddhd",
         "xxx.",
         {1, 100, 101, 102},
         PLUG_STOP_SUPERVISED},
        {"supervised: tini must not repeat the signal",
         "fh",
         ".x",
         {1, 100},
         PLUG_STOP_SUPERVISED},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(scenes) / sizeof(scenes[0]); i++) {
        struct plug_stop_process v[MAX];
        char got[MAX + 1] = "";
        size_t count = fill(&scenes[i], v);
        plug_stop_plan(v, count, FIRST, scenes[i].container);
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
    struct plug_stop_process v[] = {
        {.pid = 100, .parent = 1},
        {.pid = 101, .parent = 100, .reaction = PLUG_STOP_CATCHES, .was_signalled = true},
        {.pid = 102, .parent = 101}, /* started by 101 to clean up */
        {.pid = 103, .parent = 100}, /* the shell's next command */
    };
    plug_stop_plan(v, 4, 100, PLUG_STOP_IMMUNE);
    assert_false(v[0].gets || v[1].gets || v[2].gets);
    assert_true(v[3].gets);
}

static void a_container_that_is_gone_needs_no_signal(void **state)
{
    (void)state;
    struct plug_stop_process v[] = {{.pid = 7, .parent = 1}};
    plug_stop_plan(v, 1, 100, PLUG_STOP_IMMUNE);
    assert_false(v[0].gets);
    plug_stop_plan(v, 0, 100, PLUG_STOP_IMMUNE);
}

static void the_status_file_tells_what_a_process_does_with_the_signal(void **state)
{
    static const struct {
        const char *name, *mask;
        int pid, signal_number;
        enum plug_stop_reaction reaction;
    } rows[] = {
        {"nginx", "SigCgt", 101, SIGQUIT, PLUG_STOP_CATCHES},
        {"init", "SigBlk", 100, 37, PLUG_STOP_BLOCKS},
        {"sleep", "SigIgn", 101, SIGINT, PLUG_STOP_IGNORES},
        {"sleep", "SigPnd", 101, SIGTERM, PLUG_STOP_DEFAULT},
        {"sh", "SigCgt", 100, SIGTERM, PLUG_STOP_CATCHES},
        {"sh", "SigBlk", 100, SIGTERM, PLUG_STOP_DEFAULT},
        {"sh", "SigCgt", 100, SIGINT, PLUG_STOP_UNRELIABLE},
        {"bash", "SigIgn", 100, SIGQUIT, PLUG_STOP_UNRELIABLE},
        {"tini", "SigBlk", 100, SIGTERM, PLUG_STOP_UNRELIABLE},
        {"tini", "SigBlk", 101, SIGTERM, PLUG_STOP_BLOCKS},
        /* This process has removed its handler after the first signal. */
        {"server", "SigPnd", 102, SIGTERM, PLUG_STOP_CATCHES},
    };
    struct plug_stop_process earlier = {.pid = 102, .reaction = PLUG_STOP_CATCHES};
    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        const struct plug_stop stop = {rows[i].signal_number, FIRST, &earlier, 1};
        struct plug_stop_process p;
        char text[128];
        snprintf(text, sizeof(text),
                 "Name:\t%s\nState:\tS\nPid:\t%d\nPPid:\t7\n%s:\t%016llx\n", rows[i].name,
                 rows[i].pid, rows[i].mask, 1ull << (rows[i].signal_number - 1));
        assert_true(plug_stop_decode(&stop, text, &p));
        assert_int_equal(p.reaction, rows[i].reaction);
        assert_int_equal(p.parent, 7);
        assert_int_equal(p.was_signalled, rows[i].pid == 102);
        assert_false(plug_stop_decode(&stop, "Name:\tsh\nState:\tZ (zombie)\n", &p));
        assert_true(plug_stop_decode(&stop, "State:\tZ (zombie)\nThreads:\t2\n", &p));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(
            the_stop_signal_skips_shells_and_goes_to_the_programs_below_them),
        cmocka_unit_test(the_status_file_tells_what_a_process_does_with_the_signal),
        cmocka_unit_test(no_process_is_signalled_twice),
        cmocka_unit_test(a_container_that_is_gone_needs_no_signal),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
