/* Tests the lock that makes the containers of a task group start one after the other. */
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "helper/siblings.h"

/* A task of the group can open the group's directory too, and can hold the lock for
 * ever. */
static void a_task_that_keeps_the_lock_does_not_block_other_tasks_for_ever(void **state)
{
    (void)state;
    char root[] = "/tmp/muster-siblings-XXXXXX";
    char group[64], sandbox[80];
    assert_non_null(mkdtemp(root));
    snprintf(group, sizeof(group), "%s/tasks", root);
    snprintf(sandbox, sizeof(sandbox), "%s/t", group);
    assert_int_equal(mkdir(group, 0755), 0);
    const struct nat_spec spec = {.flags = NAT_IMAGE, .sandbox = sandbox};
    int theirs = open(group, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    assert_int_equal(flock(theirs, LOCK_EX), 0);
    assert_int_equal(nat_siblings_lock(&spec), -1);
    close(theirs);
    int ours = nat_siblings_lock(&spec);
    assert_true(ours >= 0);
    close(ours);
    assert_int_equal(rmdir(group), 0);
    assert_int_equal(rmdir(root), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_task_that_keeps_the_lock_does_not_block_other_tasks_for_ever),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
