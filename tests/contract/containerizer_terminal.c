/* The contract of terminals for programs in containers (has_terminal of struct
 * mu_exec_spec in core/include/muster/kind/containerizer.h). containers.h describes the
 * environment of the tests. */
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "contract/containers.h"
#include "contract/programs.h"
#include "contract/report.h"
#include "contract/suites.h"

static const struct mu_exec_spec terminal = {
    .has_stdin = true, .has_terminal = true, .rows = 33, .columns = 111};

/* Wait until the terminal shows this text. */
static void wait_for(struct program *p, const char *text)
{
    while (strstr(mu_buf_str(&p->out), text) == NULL) {
        if (p->ended) {
            fail_msg("the terminal did not show '%s' before the program ended (%s): %s",
                     text, p->text, mu_buf_str(&p->out));
        }
        p->has_news = false;
        if (!kit_run_until(&kit, &p->has_news)) {
            fail_msg("the terminal did not show '%s' in time: %s", text,
                     mu_buf_str(&p->out));
        }
    }
}

/* Forget what the terminal has shown. */
static void clear(struct program *p)
{
    mu_buf_clear(&p->out);
}

/* An interactive shell. Its prompt is "ready>". */
static void begin_shell(struct program *p, struct run *r)
{
    static const char *const argv[] = {"sh", "-i", NULL};
    struct mu_exec_spec spec = terminal;
    struct mu_pairs env = {0};
    mu_pairs_add(&env, "PS1", "ready>");
    mu_pairs_add(&env, "ENV", "/dev/null");
    spec.struct_size = sizeof(spec);
    spec.argv = argv;
    spec.env = &env;
    assert_int_equal(program_ask(p, r, &spec), 0);
    mu_pairs_release(&env);
    wait_for(p, "ready>");
    clear(p);
}

/* A Docker engine may set the terminal's size after the program has started. */
#define WAIT_FOR_SIZE                                                                    \
    "until [ \"$(stty size 2>/dev/null)\" = '33 111' ]; do sleep 0.05; done; "

static void program_has_a_terminal_of_its_own(void **state)
{
    struct program p;
    program_begin(&p, run_idle(*state),
                  WAIT_FOR_SIZE
                  "for i in 0 1 2; do [ -t $i ] || echo missing; done; stty size; "
                  "echo err >&2; echo own >/dev/tty; exit 3",
                  terminal);
    program_wait(&p);
    assert_string_equal(mu_buf_str(&p.out), "33 111\r\nerr\r\nown\r\n");
    assert_int_equal(p.err.len, 0);
    program_assert_exit_code(&p, 3);
    program_release(&p);
}

static void terminal_belongs_to_the_tasks_user(void **state)
{
    struct world *w = *state;
    struct program p;
    if (geteuid() != 0) {
        report_skip("users (run as root)");
    }
    struct run *r = run_new(w);
    factory->fill(r->task, IDLE);
    factory->set_nobody(r->task);
    assert_int_equal(chown(r->sandbox, 65534, 65534), 0);
    assert_int_equal(chmod(kit.host->work_dir(kit.host), 0711), 0);
    run_ask_launch(r);
    await(r->launched);
    program_begin(&p, r, "id -u; echo own >/dev/tty", terminal);
    program_wait(&p);
    assert_string_equal(mu_buf_str(&p.out), "65534\r\nown\r\n");
    program_release(&p);
}

static void error_names_a_program_that_does_not_exist(void **state)
{
    const char *const argv[] = {"no-such-program", NULL};
    struct mu_exec_spec spec = terminal;
    struct program p;
    spec.struct_size = sizeof(spec);
    spec.argv = argv;
    assert_int_equal(program_ask(&p, run_idle(*state), &spec), 0);
    program_wait(&p);
    assert_false(p.how.has_status);
    assert_non_null(strstr(p.text, "no-such-program"));
    assert_int_equal(p.out.len, 0);
    program_release(&p);
}

static void new_size_reaches_the_program(void **state)
{
    struct program p;
    struct run *r = run_idle(*state);
    program_begin(&p, r,
                  WAIT_FOR_SIZE "trap 'stty size; exit' WINCH; echo up; "
                                "while :; do sleep 0.05; done",
                  terminal);
    wait_for(&p, "up");
    clear(&p);
    r->w->ops->exec_resize(p.x, 44, 122);
    program_wait(&p);
    assert_string_equal(mu_buf_str(&p.out), "44 122\r\n");
    program_release(&p);
}

/* ---- keys ---- */

static void control_c_interrupts_the_program_in_the_foreground(void **state)
{
    struct program p;
    struct run *r = run_idle(*state);
    begin_shell(&p, r);
    /* The inner shell prints "begun" when its job is in the foreground. */
    program_write(&p, r, "sh -c 'echo be\"\"gun; exec sleep 1000'\n");
    wait_for(&p, "begun");
    clear(&p);
    program_write(&p, r, "\x03");
    wait_for(&p, "ready>");
    program_write(&p, r, "exit 4\n");
    program_wait(&p);
    program_assert_exit_code(&p, 4);
    program_release(&p);
}

static void control_z_stops_a_job_that_can_continue(void **state)
{
    struct program p;
    struct run *r = run_idle(*state);
    begin_shell(&p, r);
    /* The interactive shell waits for the inner shell. The inner shell prints "got it"
     * when it runs again. */
    program_write(&p, r, "sh -c 'echo be\"\"gun; read x; echo got $x'\n");
    wait_for(&p, "begun");
    clear(&p);
    program_write(&p, r, "\x1a");
    wait_for(&p, "ready>");
    program_write(&p, r, "jobs\n");
    wait_for(&p, "Stopped");
    program_write(&p, r, "fg\n");
    program_write(&p, r, "it\n");
    wait_for(&p, "got it");
    program_write(&p, r, "exit\n");
    program_wait(&p);
    program_release(&p);
}

static void control_d_ends_the_input(void **state)
{
    struct program p;
    struct run *r = run_idle(*state);
    program_begin(&p, r, "stty -echo; echo up; cat; echo end", terminal);
    wait_for(&p, "up");
    clear(&p);
    program_write(&p, r, "one\n\x04");
    program_wait(&p);
    assert_string_equal(mu_buf_str(&p.out), "one\r\nend\r\n");
    program_release(&p);
}

/* ---- much data ---- */

static void fast_output_is_complete(void **state)
{
    struct program p;
    program_begin(&p, run_idle(*state), "stty -opost; yes 1234567 | head -n 500000",
                  terminal);
    program_wait(&p);
    assert_int_equal(p.out.len, 4000000);
    program_release(&p);
}

static void paused_output_blocks_the_program(void **state)
{
    struct program p;
    struct run *r = run_idle(*state);
    const struct mu_containerizer_ops *ops = r->w->ops;
    program_begin(&p, r,
                  "stty -opost; echo up; head -c 20000000 /dev/zero; "
                  "touch $MESOS_SANDBOX/done",
                  terminal);
    wait_for(&p, "up");
    ops->exec_pause(p.x, true);
    size_t before = p.out.len;
    bool never = false;
    (void)test_host_run_until(kit.th, &never, 300);
    assert_int_equal(p.out.len, before);
    mu_auto_free char *done = mu_xasprintf("%s/done", r->sandbox);
    assert_int_equal(access(done, F_OK), -1);
    ops->exec_pause(p.x, false);
    program_wait(&p);
    assert_int_equal(p.out.len, 20000003);
    program_release(&p);
}

/* People paste long texts. */
static void long_input_arrives_complete(void **state)
{
    enum { LINES = 40000 };
    struct program p;
    struct run *r = run_idle(*state);
    program_begin(
        &p, r, "stty -echo; echo up; head -n 40000 | md5sum; md5sum <$MESOS_SANDBOX/in",
        terminal);
    struct mu_buf in;
    mu_buf_init(&in, MU_EXEC_UNREAD_MAX);
    for (int i = 0; i < LINES; i++) {
        assert_int_equal(mu_buf_printf(&in, "line %d\n", i), 0);
    }
    mu_auto_free char *path = mu_xasprintf("%s/in", r->sandbox);
    FILE *f = fopen(path, "we");
    assert_non_null(f);
    assert_int_equal(fwrite(in.data, 1, in.len, f), in.len);
    assert_int_equal(fclose(f), 0);
    wait_for(&p, "up");
    clear(&p);
    assert_int_equal(r->w->ops->exec_write(p.x, in.data, in.len), 0);
    mu_buf_release(&in);
    program_wait(&p);
    const char *first = mu_buf_str(&p.out);
    const char *second = strstr(first, "\r\n");
    assert_non_null(second);
    assert_memory_equal(first, second + 2, (size_t)(second - first));
    program_release(&p);
}

/* ---- the end ---- */

static void kill_hangs_the_terminal_up(void **state)
{
    struct program p;
    struct run *r = run_idle(*state);
    program_begin(&p, r,
                  "trap 'echo saved >$MESOS_SANDBOX/saved; exit' HUP; echo up; "
                  "while :; do sleep 0.05; done",
                  terminal);
    wait_for(&p, "up");
    r->w->ops->exec_kill(p.x);
    require_later(p.ended);
    program_wait(&p);
    run_assert_file(r, "saved", "saved\n");
    program_release(&p);
}

static void program_that_ignores_the_hang_up_is_killed(void **state)
{
    struct program p;
    struct run *r = run_idle(*state);
    int alive = run_open_alive(r);
    program_begin(&p, r, FAMILY, terminal);
    wait_for(&p, "up");
    r->w->ops->exec_kill(p.x);
    program_wait(&p);
    run_assert_family_is_gone(alive);
    assert_false(r->exited);
    program_release(&p);
}

static void timeout_ends_the_program(void **state)
{
    struct program p;
    struct run *r = run_idle(*state);
    struct mu_exec_spec spec = terminal;
    spec.timeout_ms = 500;
    program_begin(&p, r, "echo up; sleep 1000", spec);
    program_wait(&p);
    assert_true(p.how.timed_out);
    program_release(&p);
}

static void terminal_works_in_a_container_that_was_taken_over(void **state)
{
    struct world *w = *state;
    struct program p;
    struct run *r = run_idle(w);
    int alive = run_open_alive(r);
    program_begin(&p, r, FAMILY, terminal);
    wait_for(&p, "up");
    world_restart(w);
    assert_true(p.ended);
    run_assert_family_is_gone(alive);
    program_release(&p);
    world_recover(w, &r, 1, true);
    assert_true(r->recovered_running);
    program_begin(&p, r, WAIT_FOR_SIZE "stty size", terminal);
    program_wait(&p);
    assert_string_equal(mu_buf_str(&p.out), "33 111\r\n");
    program_release(&p);
}

#define TEST(name) TEST_WITH(name, NULL, world_setup, world_teardown)

void terminal_suite(void)
{
    const struct contract_test tests[] = {
        TEST(program_has_a_terminal_of_its_own),
        TEST(terminal_belongs_to_the_tasks_user),
        TEST(error_names_a_program_that_does_not_exist),
        TEST(new_size_reaches_the_program),
        TEST(control_c_interrupts_the_program_in_the_foreground),
        TEST(control_z_stops_a_job_that_can_continue),
        TEST(control_d_ends_the_input),
        TEST(fast_output_is_complete),
        TEST(paused_output_blocks_the_program),
        TEST(long_input_arrives_complete),
        TEST(kill_hangs_the_terminal_up),
        TEST(program_that_ignores_the_hang_up_is_killed),
        TEST(timeout_ends_the_program),
        TEST(terminal_works_in_a_container_that_was_taken_over),
    };
    runner_run(tests, MU_COUNT_OF(tests));
}
