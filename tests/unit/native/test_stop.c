/* How a native container ends after a stop signal. The processes that
 * containers/stop_plan.h chooses get the signal, and all have time to end until the agent
 * destroys the container. */
#include "kit.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>
#include <sys/wait.h>

#include <cmocka.h>

static const char *launcher; /* the launcher of this group of tests */

/* A program that prints "up" when it is ready to handle SIGTERM. Its handler starts
 * another process, which must be allowed to finish. */
#define PROGRAM                                                                          \
    "sh -c 'trap \"sleep 0.3; echo clean end; exit\" TERM; echo up; "                    \
    "while :; do sleep 0.01; done'"
#define STUBBORN "(trap \"\" TERM; echo stays; while :; do sleep 1; done)"

static int open_kit(void **state)
{
    *state = kit_open(launcher, NULL, NULL);
    return 0;
}

static int close_kit(void **state)
{
    struct kit *k = *state;
    assert_int_equal(kit_destroy(k, "c1"), 0);
    kit_assert_nothing_left(k, "c1");
    kit_close(k);
    return 0;
}

/* Without the second command, the shell would replace itself with the program. */
static void child_of_the_shell_has_time_to_handle_sigterm(void **state)
{
    struct kit *k = *state;
    kit_launch(k, "c1", PROGRAM "; echo next command");
    kit_wait_output(k, "c1", "up\n");
    assert_int_equal(kit_kill(k, "c1", SIGTERM), 0);
    const struct kit_exit *e = kit_wait_exit(k, "c1");
    assert_true(e->how.was_killed);
    assert_true(e->how.has_status && WIFSIGNALED(e->how.wait_status));
    assert_int_equal(WTERMSIG(e->how.wait_status), SIGTERM); /* the status of the shell */
    assert_string_equal(kit_output(k, "c1", "stdout"), "up\nclean end\n");
}

static void background_program_has_time_to_handle_sigterm(void **state)
{
    struct kit *k = *state;
    kit_launch(k, "c1", "(setsid " PROGRAM " &) ; exec sleep 1000");
    kit_wait_output(k, "c1", "up\n");
    assert_int_equal(kit_kill(k, "c1", SIGTERM), 0);
    kit_wait_exit(k, "c1");
    assert_string_equal(kit_output(k, "c1", "stdout"), "up\nclean end\n");
}

static void each_kind_of_command_stops_in_order(void **state)
{
    static const struct {
        const char *command, *output;
    } rows[] = {
        /* A server ends its worker itself. */
        {"sh -c 'sleep 1000 & trap \"sleep 0.2; kill -KILL $!; wait $!; echo \\$?; "
         "exit\" TERM; "
         "echo up; wait'; echo next",
         "up\n137\n"},
        /* A script stops its daemon itself. */
        {"trap 'sleep 0.2; kill -KILL $(cat pid); exit' TERM; "
         "(sh -c 'trap \"echo too early\" TERM; echo up; while :; do sleep 0.01; done' & "
         "echo $! > pid); "
         "while :; do sleep 0.01; done",
         "up\n"},
        /* A script ends and leaves its background job, which then gets the signal. */
        {"trap exit TERM; " PROGRAM " & wait", "up\nclean end\n"},
        {"sleep 1000 | " PROGRAM, "up\nclean end\n"},
        /* The loop always has a child, and must not start the program again. */
        {"while :; do " PROGRAM "; done", "up\nclean end\n"},
    };
    struct kit *k = *state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        const char id[] = {'r', (char)('0' + i), '\0'};
        kit_launch(k, id, rows[i].command);
        kit_wait_output(k, id, "up\n");
        assert_int_equal(kit_kill(k, id, SIGTERM), 0);
        kit_wait_exit(k, id);
        assert_string_equal(kit_output(k, id, "stdout"), rows[i].output);
        assert_int_equal(kit_destroy(k, id), 0);
    }
}

static void destroy_ends_processes_that_ignore_sigterm(void **state)
{
    struct kit *k = *state;
    kit_launch(k, "c1", STUBBORN " & wait");
    kit_wait_output(k, "c1", "stays\n");
    assert_int_equal(kit_kill(k, "c1", SIGTERM), 0);
    kit_pause(k, 300);
    /* The shell has ended, but one of its processes still runs. */
    assert_null(kit_find_exit(k, "c1"));
    kit_wait_processes(k, "c1", 1);
    /* A restarted agent sends the signal again. */
    assert_int_equal(kit_kill(k, "c1", SIGTERM), 0);
    assert_int_equal(kit_destroy(k, "c1"), 0);
    assert_int_equal(WTERMSIG(kit_find_exit(k, "c1")->how.wait_status), SIGTERM);
}

static void after_sighup_the_remaining_processes_get_no_time_to_stop(void **state)
{
    struct kit *k = *state;
    kit_launch(k, "c1",
               STUBBORN " & trap 'exit 4' HUP; echo up; while :; do sleep 0.05; done");
    kit_wait_output(k, "c1", "stays\n");
    kit_wait_output(k, "c1", "up\n");
    assert_int_equal(kit_kill(k, "c1", SIGHUP), 0);
    assert_int_equal(WEXITSTATUS(kit_wait_exit(k, "c1")->how.wait_status), 4);
    assert_int_equal(kit_count_processes(k, "c1"), 0);
}

#define KIT_TEST(f) cmocka_unit_test_setup_teardown(f, open_kit, close_kit)

int main(void)
{
    const struct CMUnitTest tests[] = {
        KIT_TEST(child_of_the_shell_has_time_to_handle_sigterm),
        KIT_TEST(background_program_has_time_to_handle_sigterm),
        KIT_TEST(each_kind_of_command_stops_in_order),
        KIT_TEST(destroy_ends_processes_that_ignore_sigterm),
        KIT_TEST(after_sighup_the_remaining_processes_get_no_time_to_stop),
    };
    launcher = "posix";
    int failed = cmocka_run_group_tests_name("stop posix", tests, NULL, NULL);
    if (kit_is_root()) {
        launcher = "linux";
        failed += cmocka_run_group_tests_name("stop linux", tests, NULL, NULL);
    }
    return failed;
}
