/* Tests how the plugin finds and reads the control groups of a container, for the layouts
 * of different hosts. */
#include "docker_kit.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/alloc.h"
#include "container/groups.h"

#define ID "4f5c"

static char root[64];

static int setup(void **state)
{
    (void)state;
    (void)snprintf(root, sizeof(root), "/tmp/muster-groups-XXXXXX");
    assert_non_null(mkdtemp(root));
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    mu_auto_free char *command = mu_xasprintf("rm -r %s", root);
    FILE *f = popen(command, "r");
    return pclose(f);
}

/* Create the directory of a group. */
static void make(const char *path)
{
    mu_auto_free char *command = mu_xasprintf("mkdir -p '%s/%s'", root, path);
    FILE *f = popen(command, "r");
    assert_int_equal(pclose(f), 0);
}

static void cgroups_are_found_in_the_layouts_of_different_hosts(void **state)
{
    (void)state;
    static const struct {
        /* `found` is NULL if the search must fail. */
        const char *text, *controller, *made, *found;
    } cases[] = {
        {"4:memory:/docker/" ID "\n2:cpu,cpuacct:/docker/" ID "\n", "cpuacct",
         "cpuacct/docker/" ID, "cpuacct/docker/" ID},
        {"4:memory:/docker/" ID "\n2:cpu,cpuacct:/docker/" ID "\n", "memory",
         "memory/docker/" ID, "memory/docker/" ID},
        {"0::/system.slice/docker-" ID ".scope\n", "", "system.slice/docker-" ID ".scope",
         "/system.slice/docker-" ID ".scope"},
        /* The agent runs in a container and sees only the lower part of the hierarchy. */
        {"4:memory:/outer/docker/" ID, "memory", "memory/docker/" ID,
         "memory/docker/" ID},
        {"4:memory:/", "memory", "memory", NULL},
        {"3:cpuset:/docker/" ID "\n", "cpu", "cpu/docker/" ID, NULL},
        {"4:memory:/docker/gone-" ID, "memory", "memory", NULL},
        {"", "memory", "memory", NULL},
        {"damaged\n:\n4:\n", "", "x", NULL},
    };
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        char path[256];
        make(cases[i].made);
        bool is_found = dkr_groups_find(root, cases[i].text, cases[i].controller, ID,
                                        path, sizeof(path));
        assert_int_equal(is_found, cases[i].found != NULL);
        if (is_found) {
            mu_auto_free char *wanted = mu_xasprintf("%s/%s", root, cases[i].found);
            assert_string_equal(path, wanted);
        }
    }
}

static void unknown_processes_have_no_usage(void **state)
{
    (void)state;
    struct mu_container_usage usage;
    assert_int_equal(dkr_groups_usage(root, 0, ID, &usage), -ESRCH);
    assert_int_equal(dkr_groups_usage(root, getpid(), "", &usage), -ESRCH);
    /* This process runs, but not in that container. */
    assert_int_equal(dkr_groups_usage(root, getpid(), ID, &usage), -ESRCH);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(
            cgroups_are_found_in_the_layouts_of_different_hosts, setup, teardown),
        cmocka_unit_test_setup_teardown(unknown_processes_have_no_usage, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
