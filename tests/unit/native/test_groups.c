/* The cgroups of native containers on the real kernel: limits, out of memory, v1 and v2,
 * and the group of the supervisor. Needs root. */
#include "kit.h"

#include <errno.h>
#include <pthread.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "cgroups/cgroups.h"
#include "spawn.h"

static int open_kit(void **state)
{
    *state = kit_open("linux", NULL, NULL);
    return 0;
}

static int close_kit(void **state)
{
    kit_close(*state);
    return 0;
}

static const char *balloon = "x=a; while :; do x=$x$x$x$x; done";

static void oom_kill_of_a_child_ends_the_container_and_is_reported(void **state)
{
    struct kit *k = *state;
    if (!kit_has_memory_cgroup()) {
        skip();
    }
    struct mu_task_info *t = kit_task("");
    free(t->command.value);
    /* The kernel kills the child. The outer shell would continue without it. */
    t->command.value = mu_xasprintf("sh -c '%s'; sleep 1000", balloon);
    mu_resources_release(&t->resources);
    assert_int_equal(mu_resources_parse("cpus:1;mem:32", "*", &t->resources, NULL), 0);
    struct kit_answer a = {0};
    kit_launch_task(k, "c1", t, &a);
    kit_wait(k, &a.done);
    assert_int_equal(a.status, 0);
    const struct kit_exit *e = kit_wait_exit(k, "c1");
    assert_true(e->how.oom);
    assert_false(e->how.was_killed);
    assert_non_null(
        strstr(e->text, "Memory limit exceeded: requested: 32MB maximum used: 3"));
    assert_int_equal(kit_destroy(k, "c1"), 0);
    kit_assert_nothing_left(k, "c1");
}

static long read_number(const char *path)
{
    FILE *f = fopen(path, "r");
    long v = -1;
    if (f != NULL) {
        if (fscanf(f, "%ld", &v) != 1) {
            v = -1;
        }
        fclose(f);
    }
    return v;
}

static void on_updated(void *arg, int status, const char *text)
{
    struct kit_answer *a = arg;
    a->done = true;
    a->status = status;
    snprintf(a->text, sizeof(a->text), "%s", text);
}

static void skip_without_v1(void)
{
    mu_auto_free char *root = kit_cgroup("memory", "memory.limit_in_bytes");
    if (access(root, W_OK) < 0) {
        skip();
    }
}

static void limits_are_set_and_can_be_changed(void **state)
{
    struct kit *k = *state;
    mu_auto_free char *shares = kit_cgroup("cpu", "c1/cpu.shares");
    mu_auto_free char *limit = kit_cgroup("memory", "c1/memory.limit_in_bytes");
    skip_without_v1();
    kit_launch(k, "c1", "sleep 1000");
    assert_int_equal(read_number(shares), 102);
    assert_int_equal(read_number(limit), 64l << 20);
    struct mu_resources more = {0};
    assert_int_equal(mu_resources_parse("cpus:2;mem:128", "*", &more, NULL), 0);
    struct mu_container_id id;
    assert_int_equal(MU_ID_SET(&id, "container id", "c1", NULL), 0);
    struct kit_answer a = {0};
    assert_int_equal(k->ops->update(k->instance, &id, &more, on_updated, &a, NULL), 0);
    kit_wait(k, &a.done);
    assert_int_equal(a.status, 0);
    assert_int_equal(read_number(shares), 2048);
    assert_int_equal(read_number(limit), 128l << 20);
    mu_resources_release(&more);
    assert_int_equal(kit_destroy(k, "c1"), 0);
}

static void cgroups_that_a_task_creates_in_its_cgroup_are_removed(void **state)
{
    struct kit *k = *state;
    skip_without_v1();
    mu_auto_free char *nested = kit_cgroup("memory", "c1/a/b");
    mu_auto_free char *command = mu_xasprintf(
        "d=%s; mkdir -p $d; echo 0 > $d/tasks; sleep 1000 & echo ready; sleep 1000",
        nested);
    kit_launch(k, "c1", command);
    kit_wait_output(k, "c1", "ready");
    assert_int_equal(kit_destroy(k, "c1"), 0);
    kit_assert_nothing_left(k, "c1");
}

/* Use only the unified hierarchy of a host with cgroup v1. That hierarchy has no
 * controllers. But the test can create groups, start a process in them and use
 * cgroup.kill, as on a host with only v2. */
static void container_runs_in_a_v2_cgroup_and_leaves_nothing_behind(void **state)
{
    (void)state;
    static const char hierarchy[] = "/sys/fs/cgroup/unified";
    if (access("/sys/fs/cgroup/unified/cgroup.controllers", F_OK) < 0) {
        skip();
    }
    mu_auto_free char *flag = mu_xasprintf("--cgroups_hierarchy=%s", hierarchy);
    struct kit *k = kit_open("linux", NULL, flag);
    mu_auto_free char *group = kit_cgroup("unified", "c1");
    struct kit_answer a = {0};
    kit_launch_task(k, "c1", kit_task("grep ^0:: /proc/self/cgroup; sleep 1000"), &a);
    kit_wait(k, &a.done);
    assert_int_equal(a.status, 0);
    mu_auto_free char *expected = mu_xasprintf("0::%s\n", group + strlen(hierarchy));
    kit_wait_output(k, "c1", expected);
    assert_int_equal(kill((pid_t)a.pid, SIGKILL), 0);
    assert_false(kit_wait_exit(k, "c1")->how.has_status);
    assert_int_equal(kit_destroy(k, "c1"), 0);
    kit_assert_nothing_left(k, "c1");
    kit_launch(k, "c2", "exit 5");
    assert_int_equal(WEXITSTATUS(kit_wait_exit(k, "c2")->how.wait_status), 5);
    assert_int_equal(kit_destroy(k, "c2"), 0);
    kit_assert_nothing_left(k, "c2");
    kit_close(k);
}

static void write_text(const char *dir, const char *name, const char *text)
{
    mu_auto_free char *file = mu_xasprintf("%s/%s", dir, name);
    FILE *f = fopen(file, "w");
    assert_non_null(f);
    fputs(text, f);
    assert_int_equal(fclose(f), 0);
}

/* In a container with a cgroup namespace, an agent finds a root group that contains
 * processes and has the cpu controller. The kernel then lets no process enter new groups
 * below that root group. Here, a threaded group has the same effect. */
static void tasks_still_run_if_new_cgroups_cannot_be_entered(void **state)
{
    (void)state;
    if (access("/sys/fs/cgroup/unified/cgroup.procs", W_OK) < 0) {
        skip();
    }
    mu_auto_free char *own =
        mu_xasprintf("/sys/fs/cgroup/unified/muster-test-own-%d", (int)getpid());
    mu_auto_free char *threads = mu_xasprintf("%s/threads", own);
    assert_int_equal(mkdir(own, 0755), 0);
    assert_int_equal(mkdir(threads, 0755), 0);
    write_text(threads, "cgroup.type", "threaded");
    mu_auto_free char *flag = mu_xasprintf("--cgroups_hierarchy=%s", own);
    struct kit *k = kit_open("linux", NULL, flag);
    struct kit_answer a = {0};
    kit_launch_task(k, "c1", kit_task("exit 6"), &a);
    kit_wait(k, &a.done);
    int status = a.status < 0 ? -1 : WEXITSTATUS(kit_wait_exit(k, "c1")->how.wait_status);
    int rc = kit_destroy(k, "c1");
    kit_close(k);
    (void)rmdir(threads);
    mu_auto_free char *command = mu_xasprintf("find %s -depth -type d -delete", own);
    assert_int_equal(system(command), 0);
    assert_string_equal(a.text, "");
    assert_int_equal(status, 6);
    assert_int_equal(rc, 0);
}

/* An agent that is killed while it tests its cgroups leaves a group behind. */
static void trial_cgroup_of_a_dead_agent_is_removed(void **state)
{
    (void)state;
    mu_auto_free char *name = mu_xasprintf("muster-test-trial-%d", (int)getpid());
    const struct nat_cgroups_config config = {.hierarchy = "/sys/fs/cgroup",
                                              .root = name};
    struct nat_layout layout;
    struct mu_buf missing;
    mu_buf_init(&missing, 1024);
    nat_cgroups_detect(&config, &layout, &missing);
    const char *root = layout.is_v2 ? layout.unified : layout.memory;
    if (root[0] == '\0') {
        skip();
    }
    /* No process has the pid 999999999. */
    mu_auto_free char *old = mu_xasprintf("%s/trial-999999999", root);
    mu_auto_free char *other = mu_xasprintf("%s/trial-%d", root, (int)getppid());
    assert_int_equal(mkdir(old, 0755), 0);
    assert_int_equal(mkdir(other, 0755), 0);
    nat_cgroups_try(&layout, &missing);
    bool is_gone = access(old, F_OK) < 0, stays = access(other, F_OK) == 0;
    /* Search only the directories of this test. Other tests create and remove their
     * directories meanwhile, and `find` fails if a directory vanishes. */
    mu_auto_free char *clean = mu_xasprintf(
        "for d in /sys/fs/cgroup/%s* /sys/fs/cgroup/*/%s* /sys/fs/cgroup/*/*/%s*; do "
        "[ ! -d $d ] || find $d -depth -type d -delete || exit 1; done",
        name, name, name);
    assert_int_equal(system(clean), 0);
    mu_buf_release(&missing);
    assert_true(is_gone);
    assert_true(stays);
}

static unsigned forks;

static void count_fork(void)
{
    forks++;
}

/* A fork would copy the agent's page tables for each hierarchy, at each start. */
static void a_trial_reports_the_error_of_its_child_without_a_fork(void **state)
{
    (void)state;
    assert_int_equal(pthread_atfork(count_fork, NULL, NULL), 0);
    assert_int_equal(nat_spawn_trial("/dev/null"), 0);
    assert_int_equal(nat_spawn_trial("/dev/full"), -ENOSPC);
    assert_int_equal(nat_spawn_trial("/dev/null/tasks"), -ENOTDIR);
    assert_int_equal(forks, 0);
}

/* Runs in a child process, because it gives up root's rights. */
static _Noreturn void detect_as_nobody(const char *hierarchy)
{
    const struct nat_cgroups_config config = {.hierarchy = hierarchy, .root = "muster"};
    struct nat_layout layout;
    struct mu_buf missing;
    mu_buf_init(&missing, 1024);
    if (setresuid(65534, 65534, 65534) < 0) {
        _exit(1);
    }
    nat_cgroups_detect(&config, &layout, &missing);
    bool was_there = layout.unified[0] != '\0';
    nat_cgroups_try(&layout, &missing);
    bool is_right = was_there && layout.unified[0] == '\0' &&
                    strstr(mu_buf_str(&missing), "cgroups (Permission denied)") != NULL;
    _exit(is_right ? 0 : 2);
}

/* An agent without root's rights owns a group, but was started outside of it. It may
 * create groups there, but it cannot move a process into them. */
static void delegated_group_that_cannot_be_entered_is_dropped(void **state)
{
    (void)state;
    if (access("/sys/fs/cgroup/unified/cgroup.procs", W_OK) < 0) {
        skip();
    }
    mu_auto_free char *own =
        mu_xasprintf("/sys/fs/cgroup/unified/muster-test-own-%d", (int)getpid());
    mu_auto_free char *command = mu_xasprintf(
        "chown nobody %s %s/cgroup.procs %s/cgroup.subtree_control", own, own, own);
    mu_auto_free char *clean = mu_xasprintf("find %s -depth -type d -delete", own);
    assert_int_equal(mkdir(own, 0755), 0);
    assert_int_equal(system(command), 0);
    pid_t pid = fork();
    if (pid == 0) {
        detect_as_nobody(own);
    }
    int status = -1;
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_int_equal(system(clean), 0);
    assert_true(WIFEXITED(status));
    assert_int_equal(WEXITSTATUS(status), 0);
}

/* Move this process into the cgroup `dir`, as a service manager does with an agent. The
 * supervisor must leave that group, because the service manager kills all processes in it
 * when it stops the agent. */
static void move_to_group(const char *dir, bool is_v2)
{
    mu_auto_free char *file =
        mu_xasprintf("%s/%s", dir, is_v2 ? "cgroup.procs" : "tasks");
    FILE *f = fopen(file, "w");
    assert_non_null(f);
    fprintf(f, "%d", (int)getpid());
    assert_int_equal(fclose(f), 0);
}

static bool is_in_supervisors(pid_t pid, const char *tag)
{
    char path[64], line[512];
    bool found = false;
    snprintf(path, sizeof(path), "/proc/%d/cgroup", (int)pid);
    FILE *f = fopen(path, "r");
    while (f != NULL && fgets(line, sizeof(line), f) != NULL) {
        found = found ||
                (strstr(line, tag) != NULL && strstr(line, "/supervisors\n") != NULL);
    }
    if (f != NULL) {
        fclose(f);
    }
    return found;
}

static void supervisor_leaves_the_agents_cgroups(void **state)
{
    (void)state;
    static const char *const roots[] = {"/sys/fs/cgroup/systemd",
                                        "/sys/fs/cgroup/unified"};
    char *agents[2];
    if (access("/sys/fs/cgroup/systemd/tasks", W_OK) < 0 ||
        access("/sys/fs/cgroup/unified/cgroup.procs", W_OK) < 0) {
        skip();
    }
    for (int i = 0; i < 2; i++) {
        agents[i] = mu_xasprintf("%s/muster-test-agent-%d", roots[i], (int)getpid());
        assert_int_equal(mkdir(agents[i], 0755), 0);
        move_to_group(agents[i], i == 1);
    }
    struct kit *k = kit_open("linux", NULL, NULL);
    struct kit_answer a = {0};
    kit_launch_task(k, "c1", kit_task("cat /proc/self/cgroup; sleep 1000"), &a);
    kit_wait(k, &a.done);
    bool has_left = is_in_supervisors((pid_t)a.pid, ":name=systemd:") &&
                    is_in_supervisors((pid_t)a.pid, "0::");
    kit_wait_output(k, "c1", "0::");
    bool has_command_left =
        strstr(kit_output(k, "c1", "stdout"), "muster-test-agent-") == NULL;
    int rc = kit_destroy(k, "c1");
    for (int i = 0; i < 2; i++) {
        move_to_group(roots[i], i == 1);
    }
    kit_close(k);
    for (int i = 0; i < 2; i++) {
        assert_int_equal(rmdir(agents[i]), 0);
        free(agents[i]);
    }
    assert_int_equal(a.status, 0);
    assert_true(has_left);
    assert_true(has_command_left);
    assert_int_equal(rc, 0);
}

#define KIT_TEST(f) cmocka_unit_test_setup_teardown(f, open_kit, close_kit)

int main(void)
{
    const struct CMUnitTest tests[] = {
        KIT_TEST(oom_kill_of_a_child_ends_the_container_and_is_reported),
        KIT_TEST(limits_are_set_and_can_be_changed),
        KIT_TEST(cgroups_that_a_task_creates_in_its_cgroup_are_removed),
        cmocka_unit_test(container_runs_in_a_v2_cgroup_and_leaves_nothing_behind),
        cmocka_unit_test(tasks_still_run_if_new_cgroups_cannot_be_entered),
        cmocka_unit_test(delegated_group_that_cannot_be_entered_is_dropped),
        cmocka_unit_test(trial_cgroup_of_a_dead_agent_is_removed),
        cmocka_unit_test(a_trial_reports_the_error_of_its_child_without_a_fork),
        cmocka_unit_test(supervisor_leaves_the_agents_cgroups),
    };
    return kit_is_root() ? cmocka_run_group_tests(tests, NULL, NULL) : 0;
}
