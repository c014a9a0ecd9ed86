/* Tests `exec` of the containerizer `docker` where the result depends on a real Docker
 * engine. with-dockerd must run this program. That script also restarts the engine when a
 * test kills it. */
#include <errno.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "contract/containers.h"
#include "dockerd.h"
#include "lib/freeze.h"

/* ---- a program and its events ---- */

struct program {
    struct mu_exec *x;
    struct mu_buf out, err;
    bool was_asked, ended;
    struct mu_exec_exit how;
    char text[1024];
};

static void on_output(void *arg, int fd, const char *data, size_t len)
{
    struct program *p = arg;
    assert_true(p->was_asked && !p->ended && len > 0);
    assert_true(fd == 1 || fd == 2);
    assert_int_equal(mu_buf_append(fd == 1 ? &p->out : &p->err, data, len), 0);
}

static void on_ended(void *arg, const struct mu_exec_exit *how)
{
    struct program *p = arg;
    assert_true(p->was_asked); /* never inside the call */
    assert_false(p->ended);
    p->ended = true;
    p->how = *how;
    snprintf(p->text, sizeof(p->text), "%s", how->message);
}

static const struct mu_exec_events exec_events = {.output = on_output, .ended = on_ended};

static void start(struct program *p, struct run *r, const struct mu_exec_spec *spec)
{
    struct mu_error err = {0};
    *p = (struct program){0};
    mu_buf_init(&p->out, 64 * 1024 * 1024);
    mu_buf_init(&p->err, 64 * 1024 * 1024);
    if (r->w->ops->exec(kit.instance, &r->id, spec, &exec_events, p, &p->x, &err) < 0) {
        fail_msg("exec: %s", err.text);
    }
    p->was_asked = true;
}

static void start_shell(struct program *p, struct run *r, const char *command)
{
    const char *const argv[] = {"sh", "-c", command, NULL};
    start(
        p, r,
        &(struct mu_exec_spec){.struct_size = sizeof(struct mu_exec_spec), .argv = argv});
}

static void wait_ended(struct program *p)
{
    assert_true(kit_run_until(&kit, &p->ended));
}

static void drop(struct program *p)
{
    assert_true(p->ended);
    mu_buf_release(&p->out);
    mu_buf_release(&p->err);
}

static void wait_output(struct program *p)
{
    for (int i = 0; i < (int)TEST_LIMIT_MS / 25 && p->out.len == 0; i++) {
        pause_ms(25);
    }
    assert_true(p->out.len > 0);
}

/* Return true if a command line begins with these words. The test shares its PID
 * namespace with the engine, so it sees the processes of all containers. */
static bool is_alive(const char *words)
{
    mu_auto_free char *command = mu_xasprintf("pgrep -f '^%s' >/dev/null", words);
    FILE *f = popen(command, "r");
    return pclose(f) == 0;
}

static void wait_gone(const char *words)
{
    for (unsigned i = 0; i < TEST_LIMIT_MS / 25; i++) {
        if (!is_alive(words)) {
            return;
        }
        pause_ms(25);
    }
    fail_msg("'%s' still runs", words);
}

static void assert_exit_code(const struct program *p, int code)
{
    if (!p->how.has_status || p->how.wait_status != code << 8) {
        fail_msg("not exit status %d but: %s", code, p->text);
    }
}

/* ---- tests ---- */

static void a_program_gets_the_tasks_user_environment_directory_and_limits(void **state)
{
    struct program p;
    struct run *r = run_new(*state);
    factory->fill(r->task, "sleep 1000");
    mu_pairs_add(&r->task->container.parameters, "workdir", "/tmp");
    mu_pairs_add(&r->task->container.parameters, "user", "7:8");
    mu_pairs_add(&r->task->container.parameters, "ulimit", "nofile=123:456");
    run_ask_launch(r);
    assert_true(kit_run_until(&kit, &r->launched));
    start_shell(&p, r,
                "echo $GREETING; pwd; id -u; id -g; ulimit -Hn; echo $MESOS_SANDBOX; "
                "ls -d $MESOS_SANDBOX; echo oops >&2; exit 3");
    wait_ended(&p);
    assert_string_equal(mu_buf_str(&p.out), "hello world\n/tmp\n7\n8\n456\n"
                                            "/mnt/mesos/sandbox\n/mnt/mesos/sandbox\n");
    assert_string_equal(mu_buf_str(&p.err), "oops\n");
    assert_exit_code(&p, 3);
    assert_string_equal(p.text, "exited with status 3");
    drop(&p);
}

static void a_program_that_is_missing_is_named(void **state)
{
    static const struct {
        const char *program, *text;
    } cases[] = {
        {"no-such-program",
         "did not start: \"no-such-program\": executable file not found "
         "in $PATH"},
        {"/no/such",
         "did not start: \"/no/such\": stat /no/such: no such file or directory"},
        {"/tmp", "did not start: \"/tmp\": permission denied"},
    };
    struct run *r = run_launch(*state, "sleep 1000");
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct program p;
        const char *const argv[] = {cases[i].program, NULL};
        start(&p, r, &(struct mu_exec_spec){.argv = argv});
        wait_ended(&p);
        assert_false(p.how.has_status);
        assert_string_equal(p.text, cases[i].text);
        assert_int_equal(p.out.len + p.err.len, 0);
        drop(&p);
    }
}

/* The engine ends its own error messages with "\r\n". The plugin must not take the
 * program's output for such a message. */
static void a_first_line_with_a_carriage_return_is_output(void **state)
{
    struct program p;
    const char *const argv[] = {"sh", "-c", "printf 'name:\\r\\n'; read x; exit 126",
                                NULL};
    struct run *r = run_launch(*state, "sleep 1000");
    start(&p, r, &(struct mu_exec_spec){.argv = argv, .has_stdin = true});
    wait_output(&p);
    assert_string_equal(mu_buf_str(&p.out), "name:\r\n");
    assert_false(p.ended);
    assert_int_equal(r->w->ops->exec_write(p.x, "me\n", 3), 0);
    wait_ended(&p);
    assert_exit_code(&p, 126);
    drop(&p);
}

static void exec_in_a_paused_container_reports_the_pause(void **state)
{
    struct program p;
    struct run *r = run_launch(*state, "sleep 1000");
    free(docker("pause mesos-%s", r->id.s));
    start_shell(&p, r, "true");
    wait_ended(&p);
    assert_string_equal(p.text, "did not start: the container is paused, unpause the "
                                "container before exec");
    drop(&p);
    free(docker("unpause mesos-%s", r->id.s));
}

/* With --live-restore the container survives. The plugin must still end the program. */
static void running_programs_are_ended_when_the_engine_crashes(void **state)
{
    struct program p;
    struct program shell;
    const char *const argv[] = {"sh", "-c", "trap '' HUP; echo up; sleep 2042", NULL};
    struct run *r = run_launch(*state, "sleep 1000");
    start_shell(&p, r, "echo up; setsid sleep 2040 & sleep 2041");
    start(&shell, r,
          &(struct mu_exec_spec){.struct_size = sizeof(struct mu_exec_spec),
                                 .argv = argv,
                                 .has_stdin = true,
                                 .has_terminal = true,
                                 .rows = 24,
                                 .columns = 80});
    wait_output(&p);
    wait_output(&shell);
    restart_engine(SIGKILL);
    wait_ended(&p);
    wait_ended(&shell);
    wait_gone("sleep 204[012]");
    drop(&p);
    drop(&shell);
    if (is_live_restore()) {
        assert_false(r->exited);
        start_shell(&p, r, "echo again");
        wait_ended(&p);
        assert_string_equal(mu_buf_str(&p.out), "again\n");
        drop(&p);
    }
}

static void a_program_is_killed_even_if_the_engine_hangs(void **state)
{
    struct program p;
    struct program late;
    const char *const argv[] = {"sleep", "2051", NULL};
    struct run *r = run_launch(*state, "sleep 1000");
    pid_t engine = engine_pid();
    start_shell(&p, r, "echo up; sleep 2050");
    wait_output(&p);
    test_freeze(engine);
    start(&late, r, &(struct mu_exec_spec){.argv = argv, .timeout_ms = 500});
    r->w->ops->exec_kill(p.x);
    wait_ended(&p);
    wait_ended(&late);
    assert_int_equal(kill(engine, SIGCONT), 0);
    assert_string_equal(p.text, "killed");
    assert_string_equal(late.text, "timed out after 500 ms: did not start: the docker "
                                   "engine has not responded yet");
    wait_gone("sleep 205[01]");
    drop(&p);
    drop(&late);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, world_setup, world_teardown)

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        TEST(a_program_gets_the_tasks_user_environment_directory_and_limits),
        TEST(a_program_that_is_missing_is_named),
        TEST(a_first_line_with_a_carriage_return_is_output),
        TEST(exec_in_a_paused_container_reports_the_pause),
        TEST(running_programs_are_ended_when_the_engine_crashes),
        TEST(a_program_is_killed_even_if_the_engine_hangs),
    };
    world_load(argc, argv);
    int failed = cmocka_run_group_tests_name("docker_exec", tests, NULL, NULL);
    kit_unload(&kit);
    return failed == 0 ? 0 : 1;
}
