/* The contract of containerizer plugins (core/include/muster/kind/containerizer.h),
 * tested with real containers. main.c explains how to run the suite.
 * containerizer.h lists what the suite needs for each plugin. After every test all
 * containers are destroyed, and nothing may be left of them. */
#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdatomic.h>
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
#include "contract/report.h"
#include "contract/suites.h"

static void can_run_accepts_a_task_that_the_plugin_supports(void **state)
{
    struct world *w = *state;
    struct run *r = run_new(w);
    struct mu_error err;
    factory->fill(r->task, "true");
    struct mu_container_spec spec = run_spec(r);
    assert_int_equal(w->ops->can_run(kit.instance, &spec, &err), 1);
}

static void can_run_refuses_an_impossible_task_with_a_reason(void **state)
{
    struct world *w = *state;
    struct run *r = run_new(w);
    struct mu_error err = {0};
    if (factory->fill_impossible == NULL) {
        skip();
    }
    factory->fill_impossible(r->task);
    struct mu_container_spec spec = run_spec(r);
    assert_true(w->ops->can_run(kit.instance, &spec, &err) < 0);
    assert_true(err.text[0] != '\0');
}

/* Returns false if the plugin refuses the task, in can_run or in launch. */
static bool runs_to_its_end(struct run *r)
{
    struct mu_error err = {0};
    const struct mu_container_spec spec = run_spec(r);
    int rc = r->w->ops->can_run(kit.instance, &spec, &err);
    require(rc >= 0 || err.text[0] != '\0', "can_run has given no reason.");
    if (rc <= 0 || run_try_launch(r) < 0) {
        return false;
    }
    kit_await(&kit, &r->launched, "the callback of launch");
    if (r->launch_status == 0) {
        run_wait_exit(r);
    }
    return r->launch_status == 0;
}

static void task_with_arguments_is_refused_or_gets_them_as_they_are(void **state)
{
    static const char *const args[] = {
        "/bin/sh", "-c", "printf '<%s>' \"$@\"", "sh", "a b", "", "$HOME", "'\"*"};
    struct run *r = run_new(*state);
    factory->fill(r->task, args[0]);
    r->task->command.shell = false;
    for (size_t i = r->task->container.image != NULL; i < MU_COUNT_OF(args); i++) {
        mu_strings_add(&r->task->command.args, args[i]);
    }
    if (runs_to_its_end(r)) {
        run_assert_file(r, "stdout", "<a b><><$HOME><'\"*>");
    }
}

static void task_with_a_user_is_refused_or_runs_as_that_user(void **state)
{
    struct run *r = run_new(*state);
    if (geteuid() != 0) {
        skip(); /* the test with random users names this gap */
    }
    factory->fill(r->task, "echo $(id -u) $(id -G)");
    factory->set_nobody(r->task);
    assert_int_equal(chmod(kit.host->work_dir(kit.host), 0755), 0);
    assert_int_equal(chown(r->sandbox, 65534, 65534), 0);
    if (runs_to_its_end(r)) {
        run_assert_file(r, "stdout", "65534 65534\n");
    }
}

static void task_with_a_volume_is_refused_or_writes_to_it(void **state)
{
    struct run *r = run_new(*state);
    mu_auto_free char *dir = mu_xasprintf("%s/on-host", r->sandbox);
    assert_int_equal(mkdir(dir, 0755), 0);
    factory->fill(r->task, "mkdir -p data; echo kept >data/file");
    bool has_image = r->task->container.image != NULL;
    if (has_image) {
        mu_text_set(&r->task->command.value, "echo kept >/data/file");
    } else {
        r->task->container.type = MU_CONTAINER_MESOS;
    }
    (void)mu_volumes_add(&r->task->container.volumes, has_image ? "/data" : "data", dir,
                         false);
    if (runs_to_its_end(r)) {
        run_assert_file(r, "on-host/file", "kept\n");
    }
}

static void task_that_cannot_run_anywhere_is_refused(void **state)
{
    /* No runtime asks a registry for an image with such a name. */
    struct run *r = run_new(*state);
    factory->fill(r->task, "true");
    r->task->container.type = MU_CONTAINER_DOCKER;
    mu_text_set(&r->task->container.image, "Not An Image");
    require(!runs_to_its_end(r), "A task has run, although its image does not exist.");
    r = run_new(*state);
    require(!runs_to_its_end(r), "A task has run without a command and an image.");
}

static void exit_of_a_command_is_reported_with_its_status(void **state)
{
    struct run *good = run_launch(*state, "exit 0");
    struct run *bad = run_launch(*state, "exit 3");
    run_wait_exit(good);
    run_wait_exit(bad);
    run_assert_exit_code(good, 0);
    run_assert_exit_code(bad, 3);
    assert_false(good->how.was_killed);
    assert_false(bad->how.oom);
}

static void output_is_in_the_sandbox_files_when_the_exit_is_reported(void **state)
{
    struct run *r = run_launch(*state, "echo out; echo err >&2; printf 'no line end'");
    run_wait_exit(r);
    run_assert_file(r, "stdout", "out\nno line end");
    run_assert_file(r, "stderr", "err\n");
}

static void output_is_appended_to_the_files(void **state)
{
    struct run *r = run_new(*state);
    factory->fill(r->task, "echo out; echo err >&2");
    for (int i = 0; i < 2; i++) {
        mu_auto_free char *path =
            mu_xasprintf("%s/std%s", r->sandbox, i == 0 ? "out" : "err");
        FILE *f = fopen(path, "w");
        assert_true(f != NULL && fputs("earlier\n", f) >= 0 && fclose(f) == 0);
    }
    assert_true(runs_to_its_end(r));
    run_assert_file(r, "stdout", "earlier\nout\n");
    run_assert_file(r, "stderr", "earlier\nerr\n");
}

static void much_output_arrives_whole_and_in_order(void **state)
{
    struct run *r =
        run_launch(*state, "i=0; while [ $i -lt 20000 ]; do i=$((i+1)); echo $i; "
                           "[ $((i % 2)) = 0 ] || echo $((i/2)) >&2; done");
    run_wait_exit(r);
    run_assert_counted(r, "stdout", 1, 20000);
    run_assert_counted(r, "stderr", 0, 9999);
}

static void environment_reaches_the_command(void **state)
{
    struct run *r = run_launch(*state, "echo \"$GREETING\"");
    run_wait_exit(r);
    run_assert_file(r, "stdout", "hello world\n");
}

static void mesos_sandbox_variable_points_to_the_writable_sandbox(void **state)
{
    struct run *r = run_launch(*state, "echo kept > \"$MESOS_SANDBOX/file\"");
    run_wait_exit(r);
    run_assert_exit_code(r, 0);
    run_assert_file(r, "file", "kept\n");
}

static void failed_launch_has_a_reason_and_leaves_nothing_behind(void **state)
{
    struct world *w = *state;
    struct run *r = run_new(w);
    factory->fill_failing(r->task);
    run_ask_launch(r);
    await(r->launched);
    assert_true(r->launch_status < 0);
    assert_true(r->text[0] != '\0');
    assert_false(r->exited);
    assert_false(factory->is_left(&r->id));
    r->launch_status = -1; /* world_teardown() has nothing to destroy */
}

static void signal_reaches_the_command(void **state)
{
    struct world *w = *state;
    struct run *r = run_launch(w, "trap 'echo caught; exit 5' TERM; echo ready; "
                                  "while :; do sleep 0.1; done");
    run_wait_for_text(r, "stdout", "ready");
    assert_int_equal(world_terminate(w, &r->id), 0);
    run_wait_exit(r);
    run_assert_exit_code(r, 5);
    assert_true(r->how.was_killed);
    run_assert_file(r, "stdout", "ready\ncaught\n");
}

/* The program runs inside two nested shells. Both shells must wait for the program, so
 * the plugin must not kill the shells before the program has stopped. */
static void program_in_nested_shells_has_time_to_handle_sigterm(void **state)
{
    struct world *w = *state;
    struct run *r = run_launch(
        w, "sh -c 'sh -c \"trap \\\"sleep 0.5; echo clean end; exit 0\\\" TERM; echo up; "
           "while :; do sleep 0.05; done\"; true'; true");
    run_wait_for_text(r, "stdout", "up");
    assert_int_equal(world_terminate(w, &r->id), 0);
    run_wait_exit(r);
    assert_true(r->how.was_killed);
    run_assert_file(r, "stdout", "up\nclean end\n");
}

static void signal_to_an_ended_or_unknown_container_is_refused(void **state)
{
    struct world *w = *state;
    struct mu_container_id unknown = {"00000000-0000-4000-8000-000000000000"};
    struct run *r = run_launch(w, "true");
    run_wait_exit(r);
    assert_int_equal(world_terminate(w, &r->id), -ESRCH);
    assert_int_equal(world_terminate(w, &unknown), -ESRCH);
}

static void destroy_stops_a_running_container_and_reports_its_exit_first(void **state)
{
    struct run *r = run_launch(*state, "trap '' TERM; echo ready; sleep 1000");
    run_wait_for_text(r, "stdout", "ready");
    run_destroy(r);
    assert_true(r->exited);
    assert_true(r->order_exited < r->order_destroyed);
    assert_true(r->how.was_killed);
}

static void destroy_of_an_ended_container_removes_it(void **state)
{
    struct run *r = run_launch(*state, "true");
    run_wait_exit(r);
    run_destroy(r);
}

static void destroy_of_an_unknown_container_succeeds(void **state)
{
    struct run *r = run_new(*state);
    factory->fill(r->task, "true");
    run_destroy(r);
}

static void destroy_twice_answers_twice(void **state)
{
    struct world *w = *state;
    struct run *r = run_launch(w, "sleep 1000");
    struct run second = {.w = w};
    w->ops->destroy(kit.instance, &r->id, run_on_destroyed, r);
    w->ops->destroy(kit.instance, &r->id, run_on_destroyed, &second);
    await(r->destroyed);
    await(second.destroyed);
    assert_int_equal(r->destroy_status, 0);
    assert_int_equal(second.destroy_status, 0);
    assert_false(factory->is_left(&r->id));
}

/* The first container is destroyed at once. Each later container is destroyed after one
 * more iteration of the event loop. */
static void
destroy_during_launch_answers_both_calls_and_leaves_nothing_behind(void **state)
{
    struct world *w = *state;
    for (int turns = 0; turns < 12; turns++) {
        struct run *r = run_begin(w, "sleep 1000");
        for (int i = 0; i < turns && !r->launched; i++) {
            uv_run(kit.th->loop, UV_RUN_ONCE);
        }
        run_destroy(r);
        assert_true(r->launched);
        assert_true(r->exited == (r->launch_status == 0));
    }
}

static void many_containers_run_at_the_same_time(void **state)
{
    struct world *w = *state;
    struct run *runs[12];
    for (size_t i = 0; i < 12; i++) {
        runs[i] = run_begin(w, "echo mine; exit 4");
    }
    for (size_t i = 0; i < 12; i++) {
        await(runs[i]->launched);
        run_wait_exit(runs[i]);
        run_assert_exit_code(runs[i], 4);
        run_assert_file(runs[i], "stdout", "mine\n");
    }
}

static void exceeded_memory_limit_is_reported_as_oom(void **state)
{
    struct world *w = *state;
    world_need_memory_limit(w);
    struct run *r = run_launch(w, "x=a; while :; do x=$x$x; done");
    run_wait_exit(r);
    assert_true(r->how.oom);
    assert_false(r->how.was_killed);
    assert_non_null(strstr(r->how_text, "emory limit exceeded"));
}

static void usage_of_a_running_container_has_cpu_time_memory_and_processes(void **state)
{
    struct world *w = *state;
    struct mu_container_usage usage = {0};
    if (w->ops->usage == NULL) {
        report_unclaimed("usage (the plugin has no usage)");
    }
    struct run *r = run_launch(w, "echo ready; while :; do :; done");
    run_wait_for_text(r, "stdout", "ready");
    /* Some systems count processor time in ticks of ten milliseconds, so the first
     * figures may be zero. */
    uint64_t end_ms = kit.host->now_ms(kit.host) + kit.limit_ms;
    while (usage.cpu_user_us + usage.cpu_system_us == 0) {
        require(kit.host->now_ms(kit.host) < end_ms,
                "The CPU time of a busy loop stays 0.");
        usage = run_usage(r);
    }
    assert_true(usage.processes >= 1);
    assert_true(usage.mem_rss_bytes > 0);
}

static void on_no_usage(void *arg, int status, const struct mu_container_usage *usage)
{
    (void)arg;
    (void)usage;
    fail_msg("usage() refused the call, but its callback ran with status %d", status);
}

static void usage_of_an_unknown_container_is_refused(void **state)
{
    struct world *w = *state;
    struct mu_error err;
    struct mu_container_id unknown = {"00000000-0000-4000-8000-000000000000"};
    if (w->ops->usage == NULL) {
        report_unclaimed("usage (the plugin has no usage)");
    }
    assert_int_equal(w->ops->usage(kit.instance, &unknown, on_no_usage, NULL, &err),
                     -ESRCH);
}

static void running_container_is_taken_over_after_a_restart(void **state)
{
    struct world *w = *state;
    struct run *r =
        run_launch(w, "trap 'exit 6' TERM; echo before; touch $MESOS_SANDBOX/up; while "
                      ":; do sleep 0.1; done");
    int64_t pid = r->pid;
    run_wait_for_text(r, "stdout", "before");
    world_restart(w);
    world_recover(w, &r, 1, true);
    assert_true(r->recovered_running);
    assert_false(r->recovered_how);
    assert_int_equal(r->pid, pid);
    assert_int_equal(world_terminate(w, &r->id), 0);
    run_wait_exit(r);
    run_assert_exit_code(r, 6);
    run_assert_file(r, "stdout", "before\n");
}

static void exit_while_the_agent_is_down_is_reported_with_its_status(void **state)
{
    struct world *w = *state;
    struct run *r =
        run_launch(w, "echo 1; while [ ! -e $MESOS_SANDBOX/go ]; do sleep 0.05; done; "
                      "echo 2; exit 9");
    run_wait_for_text(r, "stdout", "1\n");
    kit_destroy(&kit, true);
    mu_auto_free char *go = mu_xasprintf("%s/go", r->sandbox);
    close(open(go, O_CREAT | O_WRONLY, 0644));
    run_wait_pid_gone(r);
    world_begin_instance(w);
    world_recover(w, &r, 1, true);
    if (r->recovered_running) { /* the supervisor has not noticed the end yet */
        run_wait_exit(r);
    } else {
        assert_true(r->recovered_how);
    }
    run_assert_exit_code(r, 9);
    run_assert_file(r, "stdout", "1\n2\n");
}

static void output_over_restarts_is_neither_lost_nor_doubled(void **state)
{
    struct world *w = *state;
    /* The test restarts the plugin when it has seen line 100, 400, 700 and so on. The
     * command keeps writing during each restart. At line 350, 650, 950 and so on, the
     * command waits for a file that the test creates after the restart. */
    struct run *r =
        run_launch(w, "i=0; while [ $i -lt 3000 ]; do i=$((i+1)); echo $i; echo $i >&2; "
                      "case $i in 350|650|950|1250|1550) "
                      "until [ -e \"$MESOS_SANDBOX/after-$i\" ]; do sleep 0.02; done;; "
                      "*50) sleep 0.02;; esac; done");
    for (int i = 0; i < 5; i++) {
        char seen[32];
        snprintf(seen, sizeof(seen), "\n%d\n", 100 + i * 300);
        run_wait_for_text(r, "stdout", seen);
        world_restart(w);
        world_recover(w, &r, 1, true);
        assert_true(r->recovered_running);
        mu_auto_free char *go = mu_xasprintf("%s/after-%d", r->sandbox, 350 + i * 300);
        fclose(fopen(go, "w"));
    }
    run_wait_exit(r);
    run_assert_exit_code(r, 0);
    run_assert_counted(r, "stdout", 1, 3000);
    run_assert_counted(r, "stderr", 1, 3000);
}

static void container_unknown_to_the_agent_is_destroyed_after_a_restart(void **state)
{
    struct world *w = *state;
    struct run *r = run_launch(w, "sleep 1000");
    world_restart(w);
    world_recover(w, NULL, 0, false);
    run_wait_nothing_left(r);
    r->destroyed = true;
}

static void recover_tells_vanished_containers_from_those_that_never_started(void **state)
{
    struct world *w = *state;
    struct run *runs[5];
    for (size_t i = 0; i < MU_COUNT_OF(runs); i++) {
        runs[i] = run_new(w);
        factory->fill(runs[i]->task, "true");
        runs[i]->was_interrupted = i == 1 || i == 2;
    }
    world_restart(w);
    world_recover(w, runs, MU_COUNT_OF(runs), true);
    for (size_t i = 0; i < MU_COUNT_OF(runs); i++) {
        const struct run *r = runs[i];
        assert_false(r->recovered_running);
        assert_int_equal(r->recovered_how, !r->was_interrupted);
        assert_false(r->how.has_status);
    }
}

static void stop_answers_pending_launches_and_destroys(void **state)
{
    struct world *w = *state;
    struct run *running = run_launch(w, "sleep 1000");
    struct run *ending = run_launch(w, "sleep 1000");
    struct run *starting = run_begin(w, "sleep 1000");
    struct run *unknown = run_new(w);
    run_ask_destroy(ending);
    run_ask_destroy(unknown);
    world_restart(w);
    require(starting->launched, "launch has got no callback.");
    require(ending->destroyed && unknown->destroyed, "destroy has got no callback.");
    require_rule(!running->exited, "A container keeps running when the agent stops.",
                 "stop has caused the event exited.");
    world_recover(w, NULL, 0, false);
    for (struct run *r = running; r <= starting; r++) {
        r->recovered = true; /* its remains may need a moment */
        run_destroy(r);
    }
}

static void destroy_completes_for_a_container_that_recover_reports_as_lost(void **state)
{
    struct world *w = *state;
    struct run *r = run_new(w);
    factory->fill(r->task, "true");
    r->destroys_when_recovered = true;
    world_restart(w);
    world_recover(w, &r, 1, true);
    await(r->destroyed);
    assert_int_equal(r->destroy_status, 0);
}

#define SECRET "contract-s3cr3t"
static atomic_bool has_logged_secret;

static MU_PRINTF(4, 5) void search_log(
    const struct mu_host *h, int level, const char *message, const char *fmt, ...)
{
    char fields[4096] = "";
    va_list arguments;
    (void)h, (void)level;
    va_start(arguments, fmt);
    if (fmt != NULL) {
        (void)vsnprintf(fields, sizeof(fields), fmt, arguments); /* a part will do */
    }
    va_end(arguments);
    if (strstr(message, SECRET) != NULL || strstr(fields, SECRET) != NULL) {
        has_logged_secret = true;
    }
}

static void command_and_variables_stay_out_of_the_log(void **state)
{
    static struct mu_host watched;
    struct world *w = *state;
    watched = *kit.host;
    watched.log = search_log;
    kit.host = &watched;
    world_restart(w);
    world_recover(w, NULL, 0, false);
    struct run *r = run_new(w);
    factory->fill(r->task, ": " SECRET "; exit 3");
    mu_pairs_add(&r->env, "PASSWORD", SECRET);
    run_ask_launch(r);
    run_wait_exit(r);
    run_destroy(r);
    require(!has_logged_secret,
            "The plugin has logged the command or a variable's value.");
}

#define RULE_HONOUR "A plugin may refuse a task, but must not ignore a part of it."
#define TEST(name, rule) TEST_WITH(name, rule, world_setup, world_teardown)

/* The verdict must not suggest that this program has tested all that a plugin claims. */
static void abilities_without_tests(void **state)
{
    const struct mu_containerizer_ops *ops = ((struct world *)*state)->ops;
    const uint32_t has = plug_abilities_of(ops, kit.instance);
    const uint32_t declared = ops->abilities != NULL ? ops->abilities(kit.instance) : 0;
    const struct {
        bool is_claimed;
        const char *name;
    } rows[] = {
        {(declared & MU_CONTAINERIZER_PRIVATE_NETWORK) != 0, "the private network"},
        {(declared & PLUG_SETTING_ABILITIES) != 0, "the settings that need an ability"},
        {(declared & MU_CONTAINERIZER_OPENS_SUBPATHS) != 0, "subpaths"},
        {(declared & MU_CONTAINERIZER_KEEPS_LOGS) != 0, "the limits and times of logs"},
        {(declared & MU_CONTAINERIZER_ADMITS_USERS) != 0, "private directories"},
        {(declared & MU_CONTAINERIZER_NESTING) != 0, "nesting"},
        {(has & MU_CONTAINERIZER_ATTACH) != 0, "attach"},
        {(has & MU_CONTAINERIZER_INSPECT) != 0, "inspect"},
        {(has & MU_CONTAINERIZER_REHEARSE) != 0, "rehearse"},
        {(has & MU_CONTAINERIZER_DIRECTORIES) != 0, "directories"},
        {ops->update != NULL, "update"},
        {ops->progress != NULL, "progress"},
        {ops->prune_images != NULL, "prune_images"},
        {ops->prepare != NULL, "prepare"},
        {ops->resolve != NULL, "resolve"},
    };
    MU_AUTO_BUF(gap, REPORT_TEXT);
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        if (rows[i].is_claimed) {
            (void)mu_buf_printf(&gap, "%s, ", rows[i].name);
        }
    }
    if (gap.len > 0) {
        (void)mu_buf_puts(&gap, "for which there is no test (test them yourself, and add "
                                "skip=abilities_without_tests)");
    }
    report_skip(gap.len > 0 ? mu_buf_str(&gap) : NULL);
}

static const struct contract_test tests[] = {
    TEST(can_run_accepts_a_task_that_the_plugin_supports,
         "can_run returns 1 for a task that the plugin can run. If the plugin needs "
         "an image, give image=NAME."),
    TEST(can_run_refuses_an_impossible_task_with_a_reason,
         "can_run refuses a container of the plugin's kind that cannot run, with a "
         "reason in err."),
    TEST(task_with_arguments_is_refused_or_gets_them_as_they_are, RULE_HONOUR),
    TEST(task_with_a_user_is_refused_or_runs_as_that_user, RULE_HONOUR),
    TEST(task_with_a_volume_is_refused_or_writes_to_it, RULE_HONOUR),
    TEST(task_that_cannot_run_anywhere_is_refused, RULE_HONOUR),
    TEST(exit_of_a_command_is_reported_with_its_status,
         "The event exited has the command's wait status, as waitpid gives it."),
    TEST(output_is_in_the_sandbox_files_when_the_exit_is_reported,
         "The container's output, and nothing else, is in the files stdout and "
         "stderr of the sandbox before the event exited."),
    TEST(output_is_appended_to_the_files,
         "The files stdout and stderr keep what they had before the launch."),
    TEST(much_output_arrives_whole_and_in_order,
         "The files stdout and stderr get all output, in order."),
    TEST(environment_reaches_the_command,
         "The container gets the variables of spec->env."),
    TEST(mesos_sandbox_variable_points_to_the_writable_sandbox,
         "MESOS_SANDBOX names the sandbox as the container sees it, and the "
         "container can write there."),
    TEST(failed_launch_has_a_reason_and_leaves_nothing_behind,
         "A launch that fails has a negative status and a text. It leaves nothing "
         "behind, and no event exited follows."),
    TEST(signal_reaches_the_command,
         "kill sends the given signal to the command, "
         "and the event exited then has was_killed."),
    TEST(program_in_nested_shells_has_time_to_handle_sigterm,
         "SIGTERM reaches a program inside nested shells, and the container lives "
         "until that program has handled it."),
    TEST(signal_to_an_ended_or_unknown_container_is_refused,
         "kill returns -ESRCH for a container that has ended or is unknown."),
    TEST(destroy_stops_a_running_container_and_reports_its_exit_first,
         "destroy ends a container that ignores SIGTERM, and reports exited before "
         "its callback."),
    TEST(destroy_of_an_ended_container_removes_it,
         "destroy removes all remains of a container that has ended."),
    TEST(destroy_of_an_unknown_container_succeeds,
         "destroy of an unknown container succeeds."),
    TEST(destroy_twice_answers_twice,
         "Each call of destroy gets its callback, also while another one is pending."),
    TEST(destroy_during_launch_answers_both_calls_and_leaves_nothing_behind,
         "destroy during a launch answers both calls, and leaves nothing behind. "
         "exited comes only if the launch has succeeded."),
    TEST(many_containers_run_at_the_same_time,
         "Containers that start at the same time keep their own output and exit "
         "status."),
    TEST(exceeded_memory_limit_is_reported_as_oom,
         "A container that exceeds its memory limit is reported with oom."),
    TEST(usage_of_a_running_container_has_cpu_time_memory_and_processes,
         "usage reports the CPU time, the memory and the processes of a running "
         "container."),
    TEST(usage_of_an_unknown_container_is_refused,
         "usage returns -ESRCH for an unknown container."),
    TEST(running_container_is_taken_over_after_a_restart,
         "A container outlives stop, and recover of the next instance takes it over."),
    TEST(exit_while_the_agent_is_down_is_reported_with_its_status,
         "A container that has ended while the agent was down is reported with its "
         "wait status."),
    TEST(output_over_restarts_is_neither_lost_nor_doubled,
         "Output is neither lost nor repeated when the agent restarts."),
    TEST(container_unknown_to_the_agent_is_destroyed_after_a_restart,
         "recover destroys all containers with this agent's label that are not in "
         "its list."),
    TEST(recover_tells_vanished_containers_from_those_that_never_started,
         "recover reports each known container that is gone. If it was launched, its "
         "exit has no status. Otherwise it has no exit."),
    TEST(stop_answers_pending_launches_and_destroys,
         "After stop, the plugin has no callback left, so it answers pending calls "
         "first."),
    TEST(destroy_completes_for_a_container_that_recover_reports_as_lost,
         "The agent may call destroy inside the callback on_each of recover."),
    TEST(command_and_variables_stay_out_of_the_log,
         "The command and the environment of a task have secrets, so log neither."),
    TEST_WITH(abilities_without_tests, NULL, world_setup, world_teardown),
};

void containerizer_suite(void)
{
    runner_run(tests, MU_COUNT_OF(tests));
}
