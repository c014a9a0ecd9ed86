/* Tests additional programs that run in a native container (exec).
 * tests/contract/containerizer_exec.c tests what all containerizers must do. This file
 * tests the rest. */
#include "kit.h"

#include <errno.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "helper/procs.h"
#include "instance.h"

static const char *launcher;
static const char *own_path;

#define IDLE "echo $$ > pid; echo up; exec sleep 1000"

struct program {
    struct mu_exec *x;
    bool has_output, ended;
    char out[4096];
    size_t len;
    struct mu_exec_exit how; /* how.message is NULL; use `text` */
    char text[256];
};

static void on_output(void *arg, int fd, const char *data, size_t len)
{
    struct program *p = arg;
    (void)fd;
    assert_true(p->len + len < sizeof(p->out));
    memcpy(p->out + p->len, data, len);
    p->len += len;
    p->has_output = true;
}

static void on_ended(void *arg, const struct mu_exec_exit *how)
{
    struct program *p = arg;
    assert_false(p->ended);
    snprintf(p->text, sizeof(p->text), "%s", how->message);
    p->how = *how;
    p->how.message = NULL;
    p->ended = true;
}

static const struct mu_exec_events events = {.output = on_output, .ended = on_ended};

static void begin(struct kit *k, struct program *p, const char *command, bool has_stdin)
{
    const char *const argv[] = {"sh", "-c", command, NULL};
    const struct mu_exec_spec spec = {
        .struct_size = sizeof(spec), .argv = argv, .has_stdin = has_stdin};
    struct mu_container_id id;
    struct mu_error err;
    *p = (struct program){0};
    assert_int_equal(MU_ID_SET(&id, "container id", "c1", NULL), 0);
    if (k->ops->exec(k->instance, &id, &spec, &events, p, &p->x, &err) < 0) {
        fail_msg("%s", err.text);
    }
}

static int open_kit(void **state)
{
    *state = kit_open(launcher, NULL, NULL);
    kit_launch(*state, "c1", IDLE);
    kit_wait_output(*state, "c1", "up");
    return 0;
}

static void destroy_and_close(struct kit *k)
{
    assert_int_equal(kit_destroy(k, "c1"), 0);
    kit_assert_nothing_left(k, "c1");
    /* The plugin waits for its own children, so no zombie may be left. */
    const struct nat_instance *n = k->instance;
    while (n->unreaped_count > 0) {
        kit_pause(k, 5);
    }
    kit_close(k);
    siginfo_t info;
    assert_int_equal(waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT), -1);
    assert_int_equal(errno, ECHILD);
}

static int close_kit(void **state)
{
    destroy_and_close(*state);
    return 0;
}

static void signal_that_ended_the_program_is_reported(void **state)
{
    struct program p;
    begin(*state, &p, "kill -ABRT $$", false);
    kit_wait(*state, &p.ended);
    assert_true(p.how.has_status && WIFSIGNALED(p.how.wait_status));
    assert_int_equal(WTERMSIG(p.how.wait_status), SIGABRT);
    assert_string_equal(p.text, "terminated by SIGABRT (6)");
}

static void program_finds_the_tasks_processes_under_their_pids(void **state)
{
    struct program p;
    /* The task has printed "up" and may still be the shell that becomes `sleep`. */
    begin(*state, &p,
          "until grep -x sleep /proc/$(cat pid)/comm; do sleep 0.01; done; "
          "kill -0 $(cat pid) && echo found",
          false);
    kit_wait(*state, &p.ended);
    assert_string_equal(p.out, "sleep\nfound\n");
}

static void background_processes_end_when_the_program_exits(void **state)
{
    struct program p;
    size_t before;
    /* For a moment, the task's shell has no environment, because it becomes `sleep`. */
    while ((before = kit_count_processes(*state, "c1")) == 0) {
        kit_pause(*state, 5);
    }
    begin(*state, &p, "(setsid sleep 1000 &); setsid sleep 1000 & echo up; exit 5",
          false);
    kit_wait(*state, &p.ended);
    assert_int_equal(WEXITSTATUS(p.how.wait_status), 5);
    assert_int_equal(kit_count_processes(*state, "c1"), before);
}

static void input_is_refused_after_the_program_has_closed_stdin(void **state)
{
    struct kit *k = *state;
    struct program p;
    begin(k, &p, "exec <&-; echo closed; exec sleep 1000", true);
    kit_wait(k, &p.has_output);
    int rc;
    /* The helper process that started the program may still have the pipe open, so the
     * first writes may succeed. */
    while ((rc = k->ops->exec_write(p.x, "x", 1)) == 0) {
        kit_pause(k, 5);
    }
    assert_int_equal(rc, -EPIPE);
    k->ops->exec_kill(p.x);
    kit_wait(k, &p.ended);
    assert_string_equal(p.text, "killed");
}

static void descriptors_and_signals_are_clean(void **state)
{
    struct program p;
    begin(*state, &p,
          "ls /proc/self/fd | wc -l; grep -E 'Sig(Blk|Ign)' /proc/self/status; "
          "ulimit -Sn; ulimit -Hn",
          false);
    kit_wait(*state, &p.ended);
    /* Descriptors 0 to 2, and the directory that ls reads. */
    assert_string_equal(p.out, "4\nSigBlk:\t0000000000000000\nSigIgn:\t0000000000000000\n"
                               "100\n200\n");
}

/* The program must be in the container's own groups. The names of these groups end with
 * the container's id. */
static void assert_same_groups(struct kit *k)
{
    struct program p;
    begin(k, &p, "grep '/c1$' /proc/self/cgroup; grep '/c1$' /proc/$(cat pid)/cgroup >&2",
          false);
    kit_wait(k, &p.ended);
    size_t half = p.len / 2;
    assert_true(half > 0);
    assert_memory_equal(p.out, p.out + half, half);
}

static void program_is_in_the_containers_cgroups(void **state)
{
    if (strcmp(launcher, "linux") != 0) {
        skip();
    }
    assert_same_groups(*state);
}

/* Hosts with cgroup v1 often also have an empty v2 hierarchy. */
static void program_is_in_the_containers_v2_cgroup(void **state)
{
    (void)state;
    if (strcmp(launcher, "linux") != 0 ||
        access("/sys/fs/cgroup/unified/cgroup.procs", W_OK) != 0) {
        skip();
    }
    struct kit *k =
        kit_open(launcher, NULL, "--cgroups_hierarchy=/sys/fs/cgroup/unified");
    kit_launch(k, "c1", IDLE);
    kit_wait_output(k, "c1", "up");
    assert_same_groups(k);
    destroy_and_close(k);
}

/* Send a signal to every helper of c1's programs. Returns their number. Other tests may
 * have such helpers at the same time, so look only below this process. */
static size_t signal_helpers(int signal_number)
{
    size_t count = 0;
    struct nat_procs below = {0};
    assert_int_equal(nat_procs_below(getpid(), &below), 0);
    for (size_t i = 0; i < below.count; i++) {
        char path[64], text[4096] = "";
        snprintf(path, sizeof(path), "/proc/%d/cmdline", (int)below.v[i].pid);
        FILE *f = fopen(path, "r");
        size_t len = f != NULL ? fread(text, 1, sizeof(text) - 1, f) : 0;
        if (f != NULL) {
            fclose(f);
        }
        if (memmem(text, len, "muster-container\0exec\0c1", 25) != NULL) {
            count++;
            kill(below.v[i].pid, signal_number);
        }
    }
    nat_procs_release(&below);
    return count;
}

static void program_that_cannot_be_killed_is_not_waited_for_long(void **state)
{
    struct kit *k = *state;
    struct program p;
    begin(k, &p, "echo up; exec sleep 1000", false);
    kit_wait(k, &p.has_output);
    /* Stop the helper, to simulate a process that hangs in the kernel. */
    assert_true(signal_helpers(SIGSTOP) > 0);
    k->ops->exec_kill(p.x);
    kit_wait(k, &p.ended);
    assert_non_null(strstr(p.text, "does not exit"));
    assert_false(p.how.has_status);
    signal_helpers(SIGCONT);
    while (signal_helpers(0) > 0) {
        kit_pause(k, 5);
    }
}

/* ---- an agent that is killed ---- */

static int play_agent(char **argv)
{
    launcher = argv[2];
    struct kit *k = kit_open(launcher, argv[3], NULL);
    kit_launch(k, "c1", IDLE);
    struct program p;
    begin(k, &p, "(setsid sleep 1000 &); echo up; exec sleep 1000", false);
    kit_wait(k, &p.has_output);
    if (write(STDOUT_FILENO, "ready\n", 6) != 6) {
        return 1;
    }
    const bool never = false;
    (void)test_host_run_until(k->th, &never, 60000); /* until this process is killed */
    return 1;
}

static pid_t start_agent(const char *work_dir)
{
    int fds[2];
    assert_int_equal(pipe(fds), 0);
    pid_t pid = fork();
    assert_true(pid >= 0);
    if (pid == 0) {
        dup2(fds[1], STDOUT_FILENO);
        close(fds[0]);
        close(fds[1]);
        /* The other agent's temporary files are removed with work_dir. */
        (void)setenv("TMPDIR", work_dir, 1);
        execl(own_path, own_path, "agent", launcher, work_dir, (char *)NULL);
        _exit(127);
    }
    close(fds[1]);
    char line[16] = "";
    assert_int_equal(read(fds[0], line, 6), 6);
    close(fds[0]);
    return pid;
}

static void death_of_the_agent_ends_the_program_and_not_the_container(void **state)
{
    (void)state;
    char dir[] = "/tmp/muster-native-XXXXXX";
    static const char *const c1[] = {"c1"};
    assert_non_null(mkdtemp(dir));
    pid_t agent = start_agent(dir);
    struct kit *k = kit_open(launcher, dir, NULL);
    kit_wait_processes(k, "c1", 3);
    assert_int_equal(kill(agent, SIGKILL), 0);
    assert_int_equal(waitpid(agent, NULL, 0), agent);
    while (kit_count_processes(k, "c1") > 1) { /* or until the test times out */
        kit_pause(k, 5);
    }
    kit_recover(k, c1, 1, true);
    assert_true(kit_find_recovered(k, "c1")->is_running);
    destroy_and_close(k);
    test_remove_tree(dir);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, open_kit, close_kit)

int main(int argc, char **argv)
{
    own_path = argv[0];
    (void)signal(SIGPIPE, SIG_IGN); /* the agent also ignores this signal */
    if (argc == 4 && strcmp(argv[1], "agent") == 0) {
        return play_agent(argv);
    }
    const struct CMUnitTest tests[] = {
        TEST(signal_that_ended_the_program_is_reported),
        TEST(program_finds_the_tasks_processes_under_their_pids),
        TEST(background_processes_end_when_the_program_exits),
        TEST(input_is_refused_after_the_program_has_closed_stdin),
        TEST(descriptors_and_signals_are_clean),
        TEST(program_is_in_the_containers_cgroups),
        cmocka_unit_test(program_is_in_the_containers_v2_cgroup),
        TEST(program_that_cannot_be_killed_is_not_waited_for_long),
        cmocka_unit_test(death_of_the_agent_ends_the_program_and_not_the_container),
    };
    launcher = "posix";
    int failed = cmocka_run_group_tests_name("native exec, posix", tests, NULL, NULL);
    if (kit_is_root()) {
        launcher = "linux";
        failed += cmocka_run_group_tests_name("native exec, linux", tests, NULL, NULL);
    }
    return failed;
}
