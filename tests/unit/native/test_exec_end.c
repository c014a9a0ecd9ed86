/* How the end of a program in a container is reported, and which containers may be
 * entered. */
#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "exec/exec_end.h"
#include "helper/enter.h"
#include "helper/procs.h"
#include "helper/state_dir.h"
#include "lib/test_host.h"

#define EXITED(code)                                                                     \
    {                                                                                    \
        .type = NAT_EXITED, .status = {.has_status = true, .wait_status = (code) << 8 }  \
    }
#define SIGNALLED(n)                                                                     \
    {                                                                                    \
        .type = NAT_EXITED, .status = {.has_status = true, .wait_status = (n) }          \
    }

static void exit_message_names_the_cause_of_the_programs_exit(void **state)
{
    (void)state;
    static const struct nat_message good = EXITED(0), bad = EXITED(3),
                                    killed = SIGNALLED(SIGKILL),
                                    aborted = SIGNALLED(SIGABRT),
                                    failed = {.type = NAT_FAILED,
                                              .text = "exec 'x': no such file"};
    static const struct {
        struct nat_exec_end end;
        const char *text;
        bool has_status, timed_out;
    } cases[] = {
        {{.word = &good}, "exited with status 0", true, false},
        {{.word = &bad}, "exited with status 3", true, false},
        {{.word = &aborted}, "terminated by SIGABRT (6)", true, false},
        {{.word = &killed}, "terminated by SIGKILL (9)", true, false},
        {{.word = &failed}, "exec 'x': no such file", false, false},
        {{.word = &killed, .was_killed = true}, "killed", true, false},
        {{.word = &killed, .has_timed_out = true, .timeout_ms = 1500},
         "timed out after 1.5 s",
         true,
         true},
        /* the program ended before the kill */
        {{.word = &bad, .has_timed_out = true, .timeout_ms = 1500},
         "exited with status 3",
         true,
         false},
        /* the program ended because of SIGHUP */
        {{.word = &bad, .has_timed_out = true, .timeout_ms = 1500, .was_hung_up = true},
         "timed out after 1.5 s",
         true,
         true},
        {{.word = &killed, .has_container_ended = true},
         "the container has ended",
         true,
         false},
        {{.word = &failed, .has_container_ended = true},
         "the container has ended",
         false,
         false},
        {{.word = &killed, .has_agent_stopped = true},
         "the agent is stopping",
         true,
         false},
        {{.has_timed_out = true, .timeout_ms = 20000, .is_stuck = true},
         "timed out after 20 s, and one of its processes does not exit",
         false,
         true},
        {{.word = &bad, .is_stuck = true},
         "exited with status 3, and one of its processes does not exit",
         true,
         false},
        {{0}, "killed from outside, or with its container", false, false},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        char text[256];
        struct mu_exec_exit how;
        nat_exec_end(&cases[i].end, text, sizeof(text), &how);
        assert_string_equal(how.message, cases[i].text);
        assert_int_equal(how.has_status, cases[i].has_status);
        assert_int_equal(how.timed_out, cases[i].timed_out);
    }
}

/* Write a record of this process with this start time, and look for the container. */
static int find(const char *dir, uint64_t start, struct nat_fault *fault)
{
    char id[] = "c1", label[] = "l", sandbox[] = "/";
    char boot[NAT_BOOT_ID_SIZE];
    nat_boot_id(boot);
    struct nat_spec spec = {.id = id, .label = label, .sandbox = sandbox, .boot = boot};
    int fd = open(dir, O_RDONLY | O_DIRECTORY);
    assert_int_equal(nat_state_write_record(fd, "record", &spec, getpid(), start), 0);
    close(fd);
    char *buf = NULL;
    struct nat_spec record = {0};
    int rc = nat_enter_find(dir, "record", &buf, &record, fault);
    nat_spec_release(&record);
    free(buf);
    return rc;
}

static void container_whose_pid_was_reused_is_not_entered(void **state)
{
    (void)state;
    char dir[] = "/tmp/muster-enter-XXXXXX";
    assert_non_null(mkdtemp(dir));
    struct nat_fault fault = {0};
    struct nat_proc own;
    char *buf = NULL;
    struct nat_spec record = {0};
    /* There is no record. */
    assert_int_equal(nat_enter_find(dir, "record", &buf, &record, &fault), -ESRCH);
    assert_int_equal(nat_proc_read(getpid(), &own), 0);
    assert_int_equal(find(dir, own.start, &fault), 0);
    assert_int_equal(find(dir, own.start + 1, &fault), -ESRCH);
    assert_string_equal(fault.what, "the container is not running");
    test_remove_tree(dir);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(exit_message_names_the_cause_of_the_programs_exit),
        cmocka_unit_test(container_whose_pid_was_reused_is_not_entered),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
