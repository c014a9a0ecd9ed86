/* Tests how the supervisor finds the processes of a container in /proc. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "helper/procs.h"

/* The kernel's list of this many pids is longer than 4096 bytes, even if they are
 * small. */
enum { CHILDREN = 1200 };

static void all_children_of_a_process_with_1200_children_are_found(void **state)
{
    (void)state;
    int ends[2];
    assert_int_equal(pipe(ends), 0);
    for (int i = 0; i < CHILDREN; i++) {
        pid_t pid = fork();
        assert_true(pid >= 0);
        if (pid == 0) {
            char byte;
            /* The child lives until the parent closes the pipe. */
            (void)close(ends[1]);
            _exit(read(ends[0], &byte, 1) != 0);
        }
    }
    struct nat_procs below;
    int rc = nat_procs_below(getpid(), &below);
    size_t count = below.count;
    nat_procs_release(&below);
    (void)close(ends[0]);
    (void)close(ends[1]);
    while (wait(NULL) > 0) {
    }
    assert_int_equal(rc, 0);
    assert_int_equal(count, CHILDREN);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_children_of_a_process_with_1200_children_are_found),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
