/* Containers that run in an image, on the real kernel. The tests need root, because they
 * mount file systems. */
#include "kit.h"

#include <errno.h>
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
#include "fake_images.h"

static char image_dir[] = "/tmp/muster-image-XXXXXX";
static const struct mu_strings layers = {.v = (char *[]){image_dir}, .count = 1};
static struct mu_strings nothing;
static struct mu_strings cmd;
static struct mu_pairs image_env;

static int open_kit(void **state)
{
    struct kit *k = kit_open("linux", NULL, NULL);
    *state = k;
    fake_images = (struct fake_images){.image = {.layers = &layers,
                                                 .entrypoint = &nothing,
                                                 .cmd = &cmd,
                                                 .env = &image_env,
                                                 .volumes = &nothing}};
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

/* A task in the image. If command is NULL, the task runs the image's command. */
static struct mu_task_info *task(const char *command)
{
    struct mu_task_info *t = kit_task(command != NULL ? command : "");
    if (command == NULL) {
        t->command.shell = false;
        t->command.has_value = false;
        mu_text_set(&t->command.value, NULL);
    }
    t->container.type = MU_CONTAINER_MESOS;
    t->container.image = mu_xstrdup("busybox");
    return t;
}

static void launch(struct kit *k, struct mu_task_info *t)
{
    struct kit_answer a = {0};
    kit_launch_task(k, "c1", t, &a);
    kit_wait(k, &a.done);
    assert_string_equal(a.text, "");
}

/* Run a command to its end, and return its output. */
static const char *output_of(struct kit *k, struct mu_task_info *t)
{
    launch(k, t);
    const struct kit_exit *e = kit_wait_exit(k, "c1");
    assert_string_equal(kit_output(k, "c1", "stderr"), "");
    assert_string_equal(e->text, "exited with status 0");
    return kit_output(k, "c1", "stdout");
}

static void command_of_the_image_runs(void **state)
{
    assert_string_equal(output_of(*state, task(NULL)), "/bin/sh below\n");
}

static void read_host_file(const char *path, char *out, size_t size)
{
    FILE *f = fopen(path, "r");
    assert_non_null(f);
    out[fread(out, 1, size - 1, f)] = '\0';
    fclose(f);
}

static void container_has_its_own_files(void **state)
{
    struct mu_task_info *t = task("cat /srv/file; echo changed > /srv/file; "
                                  "cat /srv/file; ls /; cat /proc/1/comm /etc/hosts; "
                                  "echo more >> /etc/hosts");
    static char hosts[4096];
    read_host_file("/etc/hosts", hosts, sizeof(hosts));
    mu_auto_free char *expected =
        mu_xasprintf("below\nchanged\nbin\ndev\netc\nmnt\nopt\nproc\nsrv\nsys\ntmp\n"
                     "sh\n%s",
                     hosts);
    assert_string_equal(output_of(*state, t), expected);
    static char after[4096];
    read_host_file("/etc/hosts", after, sizeof(after));
    assert_string_equal(after, hosts);
    /* The image itself is unchanged. */
    mu_auto_free char *path = mu_xasprintf("%s/srv/file", image_dir);
    read_host_file(path, after, sizeof(after));
    assert_string_equal(after, "below\n");
}

static void system_directories_work_and_are_protected(void **state)
{
    struct mu_task_info *t =
        task("echo x > /dev/null; head -c 3 /dev/zero | wc -c; echo shared > /dev/shm/x; "
             "cat /dev/shm/x; [ -c /dev/ptmx ] && echo ptmx; "
             "(echo 1 > /proc/sys/kernel/panic) 2>/dev/null || echo protected; "
             "mkdir /sys/x 2>/dev/null || echo read-only; wc -c < /proc/timer_list; "
             "echo out >> /dev/stdout; test -f /etc/resolv.conf && echo names");
    assert_string_equal(output_of(*state, t),
                        "3\nshared\nptmx\nprotected\nread-only\n0\nout\nnames\n");
}

static void container_sees_its_own_cgroups_read_only(void **state)
{
    if (!kit_has_memory_cgroup()) {
        skip();
    }
    /* With v1, a JVM needs four hierarchies. It finds each group by the mount's root. */
    struct mu_task_info *t = task(
        "cd /sys/fs/cgroup; mkdir x memory/x 2>/dev/null; ls -d x memory/x 2>/dev/null; "
        "if [ -f memory.max ]; then cat memory.max; grep -c '^0::/$' /proc/self/cgroup; "
        "else cat memory/memory.limit_in_bytes; "
        "ls cpu/cpu.shares cpuacct/cpuacct.usage cpuset/tasks > /dev/null; "
        "find cpuset -mindepth 1 -type d; grep -qx $$ cpuset/tasks || echo outside; "
        "grep -q ':cpuset:.*/c1$' /proc/self/cgroup || echo shared; "
        "grep -c \" $(grep :memory: /proc/self/cgroup | cut -d: -f3) $PWD/memory \" "
        "/proc/self/mountinfo; fi; grep \" $PWD\" /proc/mounts | grep -c ' rw' || true");
    assert_string_equal(output_of(*state, t), "67108864\n1\n0\n");
}

static void mounts_below_a_read_only_volume_are_read_only(void **state)
{
    struct kit *k = *state;
    /* The sandbox of this task contains the mount of its first volume. */
    mu_auto_free char *sandbox = kit_sandbox(k, "c1");
    struct mu_task_info *t = task("echo a > sub/file; cat /all/sub/file; "
                                  "(echo b > /all/sub/file) 2>/dev/null; cat sub/file");
    (void)mu_volumes_add(&t->container.volumes, "sub", "data", false);
    (void)mu_volumes_add(&t->container.volumes, "/all", sandbox, true);
    assert_string_equal(output_of(k, t), "a\na\n");
}

static void workdir_environment_and_user_come_from_the_image(void **state)
{
    fake_images.image.user = "app";
    fake_images.image.workdir = "/app/here";
    struct mu_task_info *t =
        task("pwd; id -u; id -g; id -G; echo $HOME $FROM_IMAGE $TEST_TWO; "
             "cd $MESOS_SANDBOX; pwd; echo mine > file; stat -c %u file stdout");
    assert_string_equal(output_of(*state, t),
                        "/app/here\n1234\n2345\n2345 3456\n/srv/app yes second words\n"
                        "/mnt/mesos/sandbox\n1234\n1234\n");
    assert_string_equal(kit_output(*state, "c1", "file"), "mine\n");
}

static void user_that_the_task_names_is_looked_up_on_the_host(void **state)
{
    assert_int_equal(chmod(((struct kit *)*state)->work_dir, 0755), 0);
    /* The image's setuid programs must not give the task root's rights. */
    struct mu_task_info *t =
        task("id -u; grep nosuid /proc/mounts | grep -c ' / '; "
             "grep nosuid,nodev /proc/mounts | grep -c -e ' /rw .* rw' -e ' /ro .* ro'");
    (void)mu_volumes_add(&t->container.volumes, "/rw", "data", false);
    (void)mu_volumes_add(&t->container.volumes, "/ro", "data", true);
    t->command.user = mu_xstrdup("nobody");
    assert_string_equal(output_of(*state, t), "65534\n1\n2\n");
}

static void volumes_appear_in_the_image(void **state)
{
    struct kit *k = *state;
    mu_auto_free char *dir = mu_xasprintf("%s/volume", k->work_dir);
    mu_auto_free char *file = mu_xasprintf("%s/file", dir);
    assert_int_equal(mkdir(dir, 0755), 0);
    FILE *f = fopen(file, "w");
    fputs("from the host\n", f);
    fclose(f);
    struct mu_task_info *t =
        task("cat /data/deep/file; cat /etc/one-file; cat relative/file; "
             "(echo x > /data/deep/new) 2>/dev/null || echo read-only; "
             "echo x > relative/new; cat /linked/file");
    (void)mu_volumes_add(&t->container.volumes, "/data/deep", dir, true);
    (void)mu_volumes_add(&t->container.volumes, "/etc/one-file", file, false);
    (void)mu_volumes_add(&t->container.volumes, "relative", dir, false);
    /* The image's link to "/" means the root directory of the container. */
    (void)mu_volumes_add(&t->container.volumes, "/opt/top/linked", dir, false);
    assert_string_equal(output_of(k, t), "from the host\nfrom the host\nfrom the host\n"
                                         "read-only\nfrom the host\n");
    assert_int_equal(access("/linked", F_OK), -1);
}

static void missing_host_path_becomes_a_directory(void **state)
{
    struct kit *k = *state;
    mu_auto_free char *dir = mu_xasprintf("%s/new/data", k->work_dir);
    struct mu_task_info *t = task("stat -c '%F %a' /data");
    (void)mu_volumes_add(&t->container.volumes, "/data", dir, false);
    assert_string_equal(output_of(k, t), "directory 755\n");
}

static void volume_on_the_root_directory_is_refused(void **state)
{
    struct mu_task_info *t = task("true");
    (void)mu_volumes_add(&t->container.volumes, "/opt/top", "/tmp", false);
    struct kit_answer a = {0};
    kit_launch_task(*state, "c1", t, &a);
    kit_wait(*state, &a.done);
    assert_string_equal(a.text, "volume '/opt/top': container path: invalid argument");
}

static void refusal_of_the_store_fails_the_launch(void **state)
{
    fake_images.refusal = "no such image";
    struct kit_answer a = {0};
    kit_launch_task(*state, "c1", task("true"), &a);
    kit_wait(*state, &a.done);
    assert_string_equal(a.text, "no such image");
}

static void destroy_cancels_the_pull(void **state)
{
    struct kit *k = *state;
    fake_images.is_slow = true;
    struct kit_answer launched = {0}, first = {0}, second = {0};
    kit_launch_task(k, "c1", task("true"), &launched);
    struct mu_container_id id;
    assert_int_equal(MU_ID_SET(&id, "container id", "c1", NULL), 0);
    uint64_t mark = 0;
    struct mu_buf text;
    mu_buf_init(&text, 100);
    assert_int_equal(k->ops->progress(k->instance, &id, &mark, &text), 0);
    assert_string_equal(mu_buf_str(&text), "pulling");
    mu_buf_release(&text);
    kit_destroy_async(k, "c1", &first);
    kit_destroy_async(k, "c1", &second);
    kit_wait(k, &second.done);
    assert_int_equal(launched.status, -ECANCELED);
    assert_int_equal(first.status, 0);
}

static void killed_supervisor_leaves_nothing(void **state)
{
    struct kit *k = *state;
    struct kit_answer a = {0};
    kit_launch_task(k, "c1", task("echo x > /file; echo up; exec sleep 1000"), &a);
    kit_wait(k, &a.done);
    kit_wait_output(k, "c1", "up");
    assert_int_equal(kill((pid_t)a.pid, SIGKILL), 0);
    (void)kit_wait_exit(k, "c1"); /* close_kit() looks for leftovers */
}

/* ---- programs beside the command ---- */

struct program {
    struct mu_exec *x;
    bool ended;
    char out[1024];
    size_t len;
    char text[256];
};

static void on_output(void *arg, int fd, const char *data, size_t len)
{
    struct program *p = arg;
    (void)fd;
    assert_true(p->len + len < sizeof(p->out));
    memcpy(p->out + p->len, data, len);
    p->len += len;
}

static void on_ended(void *arg, const struct mu_exec_exit *how)
{
    struct program *p = arg;
    snprintf(p->text, sizeof(p->text), "%s", how->message);
    p->ended = true;
}

static void run_program(struct kit *k, const char *command, struct program *p)
{
    static const struct mu_exec_events events = {.output = on_output, .ended = on_ended};
    const char *const argv[] = {"sh", "-c", command, NULL};
    const struct mu_exec_spec spec = {.struct_size = sizeof(spec), .argv = argv};
    struct mu_container_id id;
    struct mu_error err;
    assert_int_equal(MU_ID_SET(&id, "container id", "c1", NULL), 0);
    *p = (struct program){0};
    if (k->ops->exec(k->instance, &id, &spec, &events, p, &p->x, &err) < 0) {
        fail_msg("%s", err.text);
    }
    kit_wait(k, &p->ended);
}

static void assert_exec(struct kit *k, const char *command, const char *expected)
{
    struct program p;
    run_program(k, command, &p);
    assert_string_equal(p.text, "exited with status 0");
    assert_string_equal(p.out, expected);
}

/* A container may replace the working directory of its programs with a link to
 * /proc/self/fd/N. The new process may have a directory of the host open under that
 * descriptor. */
static void link_does_not_lead_a_program_to_the_host(void **state)
{
    struct kit *k = *state;
    fake_images.image.workdir = "/data/start";
    struct mu_task_info *t = task("echo up; exec sleep 1000");
    mu_auto_free char *start = mu_xasprintf("%s/start", k->work_dir);
    (void)mu_volumes_add(&t->container.volumes, "/data", k->work_dir, false);
    launch(k, t);
    kit_wait_output(k, "c1", "up");
    assert_int_equal(rmdir(start), 0);
    for (int fd = 3; fd < 16; fd++) {
        char target[32];
        struct program p;
        snprintf(target, sizeof(target), "/proc/self/fd/%d", fd);
        assert_int_equal(symlink(target, start), 0);
        run_program(k, "pwd", &p);
        assert_string_not_equal(p.text, "exited with status 0");
        assert_int_equal(unlink(start), 0);
    }
}

#define LOOK "pwd; id -u; id -G; echo $HOME $FROM_IMAGE; cat /file; cat /proc/1/comm"
#define SEEN "/srv\n1234\n2345 3456\n/srv/app yes\nwritten\nsleep\n"

static void exec_enters_the_same_container_before_and_after_an_agent_restart(void **state)
{
    struct kit *k = *state;
    fake_images.image.user = "app";
    fake_images.image.workdir = "/srv";
    /* The user may not write to "/", so the test provides /file as a volume. */
    struct mu_task_info *t = task("echo up; exec sleep 1000");
    mu_auto_free char *dir = mu_xasprintf("%s/file", k->work_dir);
    FILE *f = fopen(dir, "w");
    fputs("written\n", f);
    fclose(f);
    (void)mu_volumes_add(&t->container.volumes, "/file", dir, true);
    k->known_task = mu_task_info_ref(t);
    launch(k, t);
    kit_wait_output(k, "c1", "up");
    assert_exec(k, LOOK, SEEN);
    /* The next agent has another plugin instance, and the image may have changed. */
    fake_images.image.user = NULL;
    fake_images.image.workdir = NULL;
    kit_restart(k);
    static const char *const ids[] = {"c1"};
    kit_recover(k, ids, 1, true);
    assert_true(kit_find_recovered(k, "c1")->is_running);
    assert_true(fake_images.kept > 0);
    assert_exec(k, LOOK, SEEN);
    mu_task_info_unref(k->known_task);
    k->known_task = NULL;
}

/* ---- process 1, stop signals and arguments ---- */

static void command_is_process_1_and_its_output_can_be_opened(void **state)
{
    struct kit *k = *state;
    fake_images.image.user = "app";
    launch(k, task("trap 'echo asked; exit 7' TERM; echo $$; echo a > /proc/1/fd/1; "
                   "echo up > /dev/stdout; sleep 1000 & wait"));
    kit_wait_output(k, "c1", "up");
    /* A program's own orphans are found in the nested namespace, too. */
    assert_exec(k, "echo b > /proc/1/fd/1; (setsid sleep 1000 &); echo c > /dev/stdout",
                "c\n");
    struct program p;
    run_program(k, "kill 1", &p);
    assert_string_equal(kit_wait_exit(k, "c1")->text, "exited with status 7");
    assert_string_equal(kit_output(k, "c1", "stdout"), "1\na\nup\nb\nasked\n");
}

#define TRAP(name)                                                                       \
    "trap \"echo got " name "; exit\" " name "; echo up; while :; do sleep 0.02; done"

static void stop_signal_of_the_image_is_used_also_by_the_next_agent(void **state)
{
    static const struct {
        const char *stop_signal, *command, *output, *end;
    } rows[] = {
        {"SIGQUIT", TRAP("QUIT"), "up\ngot QUIT\n", NULL},
        {"2", TRAP("INT"), "up\ngot INT\n", NULL},
        {"SIGRTMIN+3", "sh -c '" TRAP("37") "'; exit 5", "up\ngot 37\n",
         "exited with status 5"},
        {"no signal", TRAP("TERM"), "up\ngot TERM\n", NULL},
        {"KILL", TRAP("TERM"), "up\n", "terminated by SIGKILL (9)"},
        {NULL, "echo up; exec sleep 1000", "up\n", "terminated by SIGTERM (15)"},
    };
    struct kit *k = *state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        const char id[] = {'r', (char)('0' + i), '\0'};
        const char *const ids[] = {id};
        struct kit_answer a = {0};
        fake_images.image.stop_signal = rows[i].stop_signal;
        kit_launch_task(k, id, task(rows[i].command), &a);
        kit_wait(k, &a.done);
        kit_wait_output(k, id, "up\n");
        kit_restart(k);
        k->recovered_count = 0;
        kit_recover(k, ids, 1, true);
        assert_int_equal(kit_kill(k, id, SIGTERM), 0);
        const struct kit_exit *e = kit_wait_exit(k, id);
        assert_string_equal(kit_output(k, id, "stdout"), rows[i].output);
        if (rows[i].end != NULL) {
            assert_string_equal(e->text, rows[i].end);
        }
        assert_int_equal(kit_destroy(k, id), 0);
    }
}

/* Such a program has no handler, and /proc does not show that it blocks the signal. */
static void process_1_in_sigwait_gets_the_signal(void **state)
{
    static const char *const shared[] = {"/usr", "/lib", "/lib64"};
    static const char *const before[] = {"", "sleep 1000 &"};
    struct kit *k = *state;
    if (access("/usr/bin/python3", X_OK) < 0) {
        skip();
    }
    for (size_t i = 0; i < sizeof(before) / sizeof(before[0]); i++) {
        const char id[] = {'r', (char)('0' + i), '\0'};
        struct kit_answer a = {0};
        mu_auto_free char *command =
            mu_xasprintf("%s exec /usr/bin/python3 -S -c 'import os, _signal as s\n"
                         "s.pthread_sigmask(s.SIG_BLOCK, [15])\n"
                         "if os.fork() == 0:\n"
                         "    while \"SigBlk:\\t\" + \"0\" * 16 not in "
                         "open(\"/proc/1/status\").read():\n"
                         "        pass\n"
                         "    os.write(1, b\"up\"); os._exit(0)\n"
                         "s.sigwait([15]); os._exit(7)'",
                         before[i]);
        struct mu_task_info *t = task(command);
        for (size_t j = 0; j < sizeof(shared) / sizeof(shared[0]); j++) {
            if (access(shared[j], F_OK) == 0) {
                (void)mu_volumes_add(&t->container.volumes, shared[j], shared[j], true);
            }
        }
        kit_launch_task(k, id, t, &a);
        kit_wait_output(k, id, "up");
        assert_int_equal(kit_kill(k, id, SIGTERM), 0);
        assert_string_equal(kit_wait_exit(k, id)->text, "exited with status 7");
        assert_int_equal(kit_destroy(k, id), 0);
    }
}

/* The image's Cmd is a shell, and it has no entry point. */
static void arguments_are_a_command_unless_the_shell_can_use_them(void **state)
{
    static const char *const rows[][3] = {
        {"echo", "a", "a\n"},
        {"/bin/echo", "b", "b\n"},
        {"-c", "echo c", "c\n"},
        {"/srv/script", "d", "script d\n"},
    };
    struct kit *k = *state;
    mu_auto_free char *script = mu_xasprintf("%s/script", k->work_dir);
    FILE *f = fopen(script, "w");
    fputs("#!/bin/false\necho script $1\n", f);
    fclose(f);
    assert_int_equal(chmod(script, 0755), 0);
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        const char id[] = {'r', (char)('0' + i), '\0'};
        struct kit_answer a = {0};
        struct mu_task_info *t = task(NULL);
        mu_strings_add(&t->command.args, rows[i][0]);
        mu_strings_add(&t->command.args, rows[i][1]);
        (void)mu_volumes_add(&t->container.volumes, "/srv/script", script, true);
        kit_launch_task(k, id, t, &a);
        kit_wait_exit(k, id);
        assert_string_equal(kit_output(k, id, "stdout"), rows[i][2]);
        assert_int_equal(kit_destroy(k, id), 0);
    }
}

#define KIT_TEST(f) cmocka_unit_test_setup_teardown(f, open_kit, close_kit)

int main(void)
{
    const struct CMUnitTest tests[] = {
        KIT_TEST(command_of_the_image_runs),
        KIT_TEST(container_has_its_own_files),
        KIT_TEST(system_directories_work_and_are_protected),
        KIT_TEST(container_sees_its_own_cgroups_read_only),
        KIT_TEST(mounts_below_a_read_only_volume_are_read_only),
        KIT_TEST(workdir_environment_and_user_come_from_the_image),
        KIT_TEST(user_that_the_task_names_is_looked_up_on_the_host),
        KIT_TEST(volumes_appear_in_the_image),
        KIT_TEST(missing_host_path_becomes_a_directory),
        KIT_TEST(volume_on_the_root_directory_is_refused),
        KIT_TEST(refusal_of_the_store_fails_the_launch),
        KIT_TEST(destroy_cancels_the_pull),
        KIT_TEST(killed_supervisor_leaves_nothing),
        KIT_TEST(command_is_process_1_and_its_output_can_be_opened),
        KIT_TEST(stop_signal_of_the_image_is_used_also_by_the_next_agent),
        KIT_TEST(process_1_in_sigwait_gets_the_signal),
        KIT_TEST(arguments_are_a_command_unless_the_shell_can_use_them),
        KIT_TEST(link_does_not_lead_a_program_to_the_host),
        KIT_TEST(exec_enters_the_same_container_before_and_after_an_agent_restart),
    };
    if (!kit_is_root()) {
        return 77; /* skipped */
    }
    if (mkdtemp(image_dir) == NULL || chmod(image_dir, 0755) < 0) {
        return 1;
    }
    int failed = 77;
    if (fake_images_fill(image_dir)) {
        mu_strings_add(&cmd, "/bin/sh");
        mu_strings_add(&cmd, "-c");
        mu_strings_add(&cmd, "echo $0 $(cat /srv/file)");
        mu_pairs_add(&image_env, "FROM_IMAGE", "yes");
        failed = cmocka_run_group_tests_name("native images", tests, NULL, NULL);
        mu_strings_release(&cmd);
        mu_pairs_release(&image_env);
    }
    test_remove_tree(image_dir);
    return failed;
}
