/* The contract of `exec` in containerizer plugins, which runs another program in a
 * running container (core/include/muster/kind/containerizer.h). containers.h describes
 * the environment of the tests.
 */
#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "containers/abilities.h"
#include "contract/containers.h"
#include "contract/programs.h"
#include "contract/report.h"
#include "contract/suites.h"
#include "kit/files.h"

#define PIECE (64u << 10)

/* ---- the program's output and its end ---- */

static void stdout_and_stderr_arrive_separately_before_the_exit_is_reported(void **state)
{
    struct program p;
    program_run(&p, run_idle(*state), "echo out; echo err >&2; printf 'no line end'");
    assert_string_equal(mu_buf_str(&p.out), "out\nno line end");
    assert_string_equal(mu_buf_str(&p.err), "err\n");
    program_assert_exit_code(&p, 0);
    program_release(&p);
}

static void output_arrives_while_the_program_runs(void **state)
{
    struct program p;
    struct run *r = run_idle(*state);
    program_begin(&p, r, "echo first; read x; echo second",
                  (struct mu_exec_spec){.has_stdin = true});
    await(p.has_output);
    assert_string_equal(mu_buf_str(&p.out), "first\n");
    program_write(&p, r, "go\n");
    program_wait(&p);
    assert_string_equal(mu_buf_str(&p.out), "first\nsecond\n");
    program_release(&p);
}

static void exit_code_or_signal_of_the_program_is_reported(void **state)
{
    struct program p;
    struct run *r = run_idle(*state);
    program_run(&p, r, "exit 3");
    program_assert_exit_code(&p, 3);
    program_release(&p);
    program_run(&p, r, "kill -TERM $$");
    assert_true(p.how.has_status);
    if (WIFSIGNALED(p.how.wait_status)) {
        assert_int_equal(WTERMSIG(p.how.wait_status), SIGTERM);
    } else { /* a Docker engine may report a signal as a shell does: 128 plus its number
              */
        program_assert_exit_code(&p, 128 + SIGTERM);
    }
    program_release(&p);
}

static void error_names_a_program_that_does_not_exist(void **state)
{
    const char *const argv[] = {"no-such-program", "argument", NULL};
    const struct mu_exec_spec spec = {.struct_size = sizeof(spec), .argv = argv};
    struct program p;
    assert_int_equal(program_ask(&p, run_idle(*state), &spec), 0);
    program_wait(&p);
    assert_false(p.how.has_status);
    assert_non_null(strstr(p.text, "no-such-program"));
    assert_int_equal(p.out.len, 0);
    program_release(&p);
}

static void arguments_arrive_as_they_are(void **state)
{
    const char *const argv[] = {"printf",      "[%s]",     "a b", "",
                                "$HOME \"'\\", "\xc3\xa9", NULL};
    const struct mu_exec_spec spec = {.struct_size = sizeof(spec), .argv = argv};
    struct program p;
    assert_int_equal(program_ask(&p, run_idle(*state), &spec), 0);
    program_wait(&p);
    assert_string_equal(mu_buf_str(&p.out), "[a b][][$HOME \"'\\][\xc3\xa9]");
    program_release(&p);
}

/* While the output is paused, the program must wait. The plugin must not store the output
 * in memory without a limit. */
static void paused_output_blocks_the_program_and_is_not_lost(void **state)
{
    struct program p;
    struct program other;
    struct run *r = run_idle(*state);
    const struct mu_containerizer_ops *ops = r->w->ops;
    program_begin(&p, r,
                  "touch $MESOS_SANDBOX/begun; head -c 20000000 /dev/zero; "
                  "touch $MESOS_SANDBOX/done",
                  (struct mu_exec_spec){0});
    ops->exec_pause(p.x, true);
    program_run(&other, r,
                "cd $MESOS_SANDBOX; while [ ! -e begun ]; do sleep 0.05; done; "
                "sleep 0.3; [ ! -e done ]");
    program_assert_exit_code(&other, 0);
    assert_int_equal(p.out.len, 0);
    ops->exec_pause(p.x, false);
    program_wait(&p);
    program_assert_exit_code(&p, 0);
    assert_int_equal(p.out.len, 20000000);
    program_release(&p);
    program_release(&other);
}

static void kill_of_a_paused_program_ends_it(void **state)
{
    struct program p;
    struct run *r = run_idle(*state);
    program_begin(&p, r, "while :; do echo more; done", (struct mu_exec_spec){0});
    await(p.has_output);
    r->w->ops->exec_pause(p.x, true);
    r->w->ops->exec_kill(p.x);
    program_wait(&p);
    program_release(&p);
}

/* ---- the program's input ---- */

static void input_and_eof_reach_the_program(void **state)
{
    struct program p;
    struct run *r = run_idle(*state);
    program_begin(&p, r, "cat; echo end", (struct mu_exec_spec){.has_stdin = true});
    program_write(&p, r, "one\n"); /* the program may not have started yet */
    await(p.has_output);
    program_write(&p, r, "two\n");
    program_write_end(&p, r);
    program_wait(&p);
    assert_string_equal(mu_buf_str(&p.out), "one\ntwo\nend\n");
    program_release(&p);
}

static void program_without_stdin_reads_eof(void **state)
{
    struct program p;
    program_run(&p, run_idle(*state), "cat; echo end");
    assert_string_equal(mu_buf_str(&p.out), "end\n");
    program_release(&p);
}

static void full_input_buffer_refuses_writes_until_the_program_reads(void **state)
{
    static const char piece[PIECE];
    struct program p;
    struct run *r = run_idle(*state);
    const struct mu_containerizer_ops *ops = r->w->ops;
    program_begin(&p, r, "while [ ! -e $MESOS_SANDBOX/go ]; do sleep 0.05; done; wc -c",
                  (struct mu_exec_spec){.has_stdin = true});
    size_t taken = 0;
    int rc = 0;
    while ((rc = ops->exec_write(p.x, piece, sizeof(piece))) == 0) {
        taken += sizeof(piece);
        assert_true(taken < 16 * MU_EXEC_UNREAD_MAX);
    }
    assert_int_equal(rc, -EAGAIN);
    assert_true(taken + sizeof(piece) > MU_EXEC_UNREAD_MAX);
    run_make_file(r, "go");
    await(p.is_writable);
    assert_int_equal(ops->exec_write(p.x, piece, sizeof(piece)), 0);
    program_write_end(&p, r);
    program_wait(&p);
    assert_int_equal(strtoull(mu_buf_str(&p.out), NULL, 10), taken + sizeof(piece));
    program_release(&p);
}

/* ---- the program's environment ---- */

static void variables_of_the_exec_spec_override_the_tasks_environment(void **state)
{
    struct program p;
    struct run *r = run_idle(*state);
    struct mu_pairs env = {0};
    mu_pairs_add(&env, "GREETING", "good bye");
    mu_pairs_add(&env, "MORE", "a=b c");
    program_begin(&p, r, "echo \"$GREETING,$MORE,$MESOS_TASK_ID\"",
                  (struct mu_exec_spec){.env = &env});
    mu_pairs_release(&env);
    program_wait(&p);
    mu_auto_free char *wanted = mu_xasprintf("good bye,a=b c,%s\n", r->task->id.s);
    assert_string_equal(mu_buf_str(&p.out), wanted);
    program_release(&p);
}

/* Prints the directory, user, limits and namespaces. The task and a program in the task's
 * container both run these commands, and must print the same output. */
#define PLACE                                                                            \
    "pwd; id -u; id -g; id -G; umask; ulimit -n; echo \"$GREETING $MESOS_SANDBOX\"; "    \
    "for n in pid mnt net ipc uts; do readlink /proc/self/ns/$n; done; "

static void assert_same_place(struct run *r)
{
    struct program p;
    run_wait_for_text(r, "stdout", "up");
    program_run(&p, r, PLACE "echo up");
    program_assert_exit_code(&p, 0);
    run_assert_file(r, "stdout", mu_buf_str(&p.out));
    program_release(&p);
}

static void program_has_the_tasks_directory_user_limits_and_namespaces(void **state)
{
    assert_same_place(run_launch(*state, PLACE IDLE));
}

static void program_runs_as_the_tasks_user(void **state)
{
    struct world *w = *state;
    if (geteuid() != 0) {
        report_skip("users (run as root)");
    }
    struct run *r = run_new(w);
    factory->fill(r->task, PLACE IDLE);
    factory->set_nobody(r->task);
    assert_int_equal(chown(r->sandbox, 65534, 65534), 0);
    assert_int_equal(chmod(kit.host->work_dir(kit.host), 0711), 0);
    run_ask_launch(r);
    await(r->launched);
    assert_same_place(r);
    struct program p;
    /* The user must also be able to open the program's own streams. */
    program_run(&p, r, "id -u; echo more > /dev/stderr");
    assert_string_equal(mu_buf_str(&p.out), "65534\n");
    assert_string_equal(mu_buf_str(&p.err), "more\n");
    program_release(&p);
}

/* Only `compose exec` and `compose cp` use these abilities. */
static struct run *run_idle_with(struct world *w, uint32_t ability, const char *gap)
{
    if ((plug_abilities_of(w->ops, kit.instance) & ability) == 0) {
        report_unclaimed(gap);
    }
    struct run *r = run_idle(w);
    if (r->task->container.type != MU_CONTAINER_DOCKER) {
        skip();
    }
    return r;
}

static void program_gets_the_user_and_directory_of_its_spec(void **state)
{
    struct run *r = run_idle_with(*state, MU_CONTAINERIZER_EXEC_OPTIONS,
                                  "exec options (not declared)");
    struct program p;
    program_begin(&p, r, "id -u; id -g; pwd",
                  (struct mu_exec_spec){.user = "7:8", .workdir = "/proc"});
    program_wait(&p);
    assert_string_equal(mu_buf_str(&p.out), "7\n8\n/proc\n");
    program_release(&p);
}

static void detached_program_goes_on_after_its_end_is_reported(void **state)
{
    struct run *r = run_idle_with(*state, MU_CONTAINERIZER_EXEC_OPTIONS,
                                  "exec options (not declared)");
    struct program p;
    program_begin(
        &p, r,
        "cd $MESOS_SANDBOX; while [ ! -e go ]; do sleep 0.05; done; echo alive >>stderr",
        (struct mu_exec_spec){.detaches = true});
    program_wait(&p);
    program_assert_exit_code(&p, 0);
    run_make_file(r, "go");
    run_wait_for_text(r, "stderr", "alive");
    program_release(&p);
}

static void found_process_has_the_containers_files_and_cgroup(void **state)
{
    struct world *w = *state;
    struct run *r = run_idle_with(w, MU_CONTAINERIZER_FIND_PROCESS,
                                  "find_process (the plugin has none)");
    struct mu_container_process found = {0};
    struct mu_error err;
    struct program p;
    char groups[2048] = "", own[2048] = "";
    assert_int_equal(w->ops->find_process(kit.instance, &r->id, &found, &err), 0);
    program_run(&p, r, "echo inside >/found-by-the-contract");
    program_assert_exit_code(&p, 0);
    mu_auto_free char *file =
        mu_xasprintf("/proc/%lld/root/found-by-the-contract", (long long)found.pid);
    mu_auto_free char *path = mu_xasprintf("/proc/%lld/cgroup", (long long)found.pid);
    require(access(file, F_OK) == 0,
            "The process %lld does not see a file that the container has made.",
            (long long)found.pid);
    (void)plug_read_file(AT_FDCWD, path, groups, sizeof(groups));
    (void)plug_read_file(AT_FDCWD, "/proc/self/cgroup", own, sizeof(own));
    require(strstr(groups, found.cgroup) != NULL && strstr(own, found.cgroup) == NULL,
            "\"%s\" must be in %s, and not in the cgroups of other processes.",
            found.cgroup, path);
    program_release(&p);
}

static void container_usage_includes_the_programs_memory_and_cpu_time(void **state)
{
    struct program p;
    struct run *r = run_idle(*state);
    world_need_memory_limit(*state);
    program_begin(&p, r,
                  "x=$(head -c 8000000 /dev/zero | tr '\\0' a); echo ready; "
                  "while :; do :; done",
                  (struct mu_exec_spec){0});
    await(p.has_output);
    struct mu_container_usage usage = run_usage(r);
    assert_true(usage.mem_rss_bytes > 8000000);
    assert_true(usage.processes >= 2);
    uint64_t before_us = usage.cpu_user_us;
    while (usage.cpu_user_us < before_us + 200000) {
        /* If the CPU time never grows, meson's time limit ends the test. */
        usage = run_usage(r);
    }
    r->w->ops->exec_kill(p.x);
    program_wait(&p);
    program_release(&p);
}

/* ---- the program is killed ---- */

static void kill_ends_all_processes_that_the_program_started(void **state)
{
    struct program p;
    struct run *r = run_idle(*state);
    int alive = run_open_alive(r);
    program_begin(&p, r, FAMILY, (struct mu_exec_spec){0});
    await(p.has_output);
    r->w->ops->exec_kill(p.x);
    require_later(p.ended);
    program_wait(&p);
    assert_false(p.how.timed_out);
    run_assert_family_is_gone(alive);
    assert_false(r->exited);
    program_release(&p);
}

static void timeout_ends_all_processes_that_the_program_started(void **state)
{
    struct program p;
    struct run *r = run_idle(*state);
    int alive = run_open_alive(r);
    bool has_run = false;
    /* On a busy machine, the timeout may expire before the program has started its
     * children. */
    for (uint32_t timeout_ms = 1000; !has_run; timeout_ms *= 2) {
        program_begin(&p, r, FAMILY, (struct mu_exec_spec){.timeout_ms = timeout_ms});
        program_wait(&p);
        assert_true(p.how.timed_out);
        has_run = strcmp(mu_buf_str(&p.out), "up\n") == 0;
        program_release(&p);
    }
    run_assert_family_is_gone(alive);
    assert_false(r->exited);
}

static void exit_is_reported_although_a_background_process_still_runs(void **state)
{
    struct program p;
    program_run(&p, run_idle(*state), "sleep 1000 & echo up; exit 4");
    program_assert_exit_code(&p, 4);
    assert_string_equal(mu_buf_str(&p.out), "up\n");
    program_release(&p);
}

static void kill_directly_after_exec_ends_the_program(void **state)
{
    struct program p;
    struct run *r = run_idle(*state);
    program_begin(&p, r, "sleep 1000", (struct mu_exec_spec){0});
    r->w->ops->exec_kill(p.x);
    r->w->ops->exec_kill(p.x); /* a second call is allowed */
    program_wait(&p);
    program_release(&p);
}

/* ---- the container ends, or the agent restarts ---- */

static void end_of_the_container_ends_the_program(void **state)
{
    struct program p;
    struct run *r = run_idle(*state);
    int alive = run_open_alive(r);
    program_begin(&p, r, FAMILY, (struct mu_exec_spec){0});
    await(p.has_output);
    run_make_file(r, "end");
    program_wait(&p);
    run_wait_exit(r);
    run_assert_exit_code(r, 0);
    run_assert_family_is_gone(alive);
    program_release(&p);
}

static void ended_or_unknown_container_is_refused(void **state)
{
    static const char *const argv[] = {"true", NULL};
    const struct mu_exec_spec spec = {.struct_size = sizeof(spec), .argv = argv};
    struct program p;
    struct run *r = run_launch(*state, "true");
    run_wait_exit(r);
    assert_int_equal(program_ask(&p, r, &spec), -ESRCH);
    struct run unknown = {.w = r->w, .id = {"00000000-0000-4000-8000-000000000000"}};
    assert_int_equal(program_ask(&p, &unknown, &spec), -ESRCH);
}

/* The first container is destroyed at once. Each later container is destroyed one
 * millisecond later than the previous container. */
static void destroy_while_a_program_starts_leaves_nothing(void **state)
{
    struct world *w = *state;
    for (uint64_t delay_ms = 0; delay_ms < 12; delay_ms++) {
        struct program p;
        struct run *r = run_launch(w, "sleep 1000");
        program_begin(&p, r, "sleep 1000", (struct mu_exec_spec){0});
        (void)test_host_run_until(kit.th, &p.ended, delay_ms);
        run_destroy(r);
        program_wait(&p);
        program_release(&p);
    }
}

static void many_programs_run_side_by_side(void **state)
{
    enum { COUNT = 24 };
    static struct program p[COUNT];
    struct run *r = run_idle(*state);
    for (int i = 0; i < COUNT; i++) {
        program_begin(&p[i], r, "read n; echo mine $n; exit $n",
                      (struct mu_exec_spec){.has_stdin = true});
    }
    for (int i = 0; i < COUNT; i++) {
        char text[32];
        snprintf(text, sizeof(text), "%d\n", i);
        program_write(&p[i], r, text);
    }
    for (int i = 0; i < COUNT; i++) {
        char text[32];
        program_wait(&p[i]);
        snprintf(text, sizeof(text), "mine %d\n", i);
        assert_string_equal(mu_buf_str(&p[i].out), text);
        program_assert_exit_code(&p[i], i);
        program_release(&p[i]);
    }
}

static void program_runs_in_a_container_that_was_taken_over(void **state)
{
    struct world *w = *state;
    struct run *r = run_launch(w, PLACE IDLE);
    run_wait_for_text(r, "stdout", "up");
    world_restart(w);
    world_recover(w, &r, 1, true);
    assert_true(r->recovered_running);
    assert_same_place(r);
}

static void stop_of_the_agent_ends_the_program_and_not_the_container(void **state)
{
    struct world *w = *state;
    struct program p;
    struct run *r = run_idle(w);
    int alive = run_open_alive(r);
    program_begin(&p, r, FAMILY, (struct mu_exec_spec){0});
    await(p.has_output);
    world_restart(w);
    assert_true(p.ended);
    run_assert_family_is_gone(alive);
    world_recover(w, &r, 1, true);
    assert_true(r->recovered_running);
    program_release(&p);
}

#define TEST(name) TEST_WITH(name, NULL, world_setup, world_teardown)

void exec_suite(void)
{
    const struct contract_test tests[] = {
        TEST(stdout_and_stderr_arrive_separately_before_the_exit_is_reported),
        TEST(output_arrives_while_the_program_runs),
        TEST(exit_code_or_signal_of_the_program_is_reported),
        TEST(error_names_a_program_that_does_not_exist),
        TEST(arguments_arrive_as_they_are),
        TEST(paused_output_blocks_the_program_and_is_not_lost),
        TEST(kill_of_a_paused_program_ends_it),
        TEST(input_and_eof_reach_the_program),
        TEST(program_without_stdin_reads_eof),
        TEST(full_input_buffer_refuses_writes_until_the_program_reads),
        TEST(variables_of_the_exec_spec_override_the_tasks_environment),
        TEST(program_has_the_tasks_directory_user_limits_and_namespaces),
        TEST(program_runs_as_the_tasks_user),
        TEST(program_gets_the_user_and_directory_of_its_spec),
        TEST(detached_program_goes_on_after_its_end_is_reported),
        TEST(found_process_has_the_containers_files_and_cgroup),
        TEST(container_usage_includes_the_programs_memory_and_cpu_time),
        TEST(kill_ends_all_processes_that_the_program_started),
        TEST(timeout_ends_all_processes_that_the_program_started),
        TEST(exit_is_reported_although_a_background_process_still_runs),
        TEST(kill_directly_after_exec_ends_the_program),
        TEST(end_of_the_container_ends_the_program),
        TEST(ended_or_unknown_container_is_refused),
        TEST(destroy_while_a_program_starts_leaves_nothing),
        TEST(many_programs_run_side_by_side),
        TEST(program_runs_in_a_container_that_was_taken_over),
        TEST(stop_of_the_agent_ends_the_program_and_not_the_container),
    };
    runner_run(tests, MU_COUNT_OF(tests));
}
