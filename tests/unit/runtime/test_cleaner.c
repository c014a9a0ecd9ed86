/* The removal of sandboxes on a real disk. The cleaner removes the whole tree and nothing
 * outside it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/driver/disk/cleaner.h"
#include "agent/driver/disk/remove_tree.h"
#include "base/alloc.h"
#include "lib/test_host.h"
#include "system/file.h"

enum { WAIT_MS = TEST_LIMIT_MS };

struct fixture {
    struct test_host *th;
    struct cleaner *cleaner;
    char *outside; /* holds a file that no removal may touch */
    bool is_done;
    int status;
    struct agent_room room;
};

static void on_cleaned(void *arg,
                       const char *sandbox,
                       int status,
                       const char *text,
                       const struct agent_room *room)
{
    struct fixture *x = arg;
    (void)sandbox;
    (void)text;
    x->status = status;
    x->room = *room;
    x->is_done = true;
}

static char *in(const struct fixture *x, const char *path)
{
    return mu_xasprintf("%s/%s", x->th->work_dir, path);
}

static bool is_there(const struct fixture *x, const char *path)
{
    mu_auto_free char *full = in(x, path);
    struct stat st;
    return lstat(full, &st) == 0;
}

static void make(const struct fixture *x, const char *dir)
{
    mu_auto_free char *full = in(x, dir);
    struct mu_error err;
    assert_int_equal(file_make_dirs(full, 0755, &err), 0);
}

static void write_file(const struct fixture *x, const char *path)
{
    mu_auto_free char *full = in(x, path);
    int fd = open(full, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
    assert_true(fd >= 0);
    close(fd);
}

static int setup(void **state)
{
    struct fixture *x = MU_NEW(struct fixture);
    x->th = test_host_open();
    x->cleaner = cleaner_create(x->th->host, x->th->work_dir, on_cleaned, x);
    make(x, "outside");
    write_file(x, "outside/precious");
    x->outside = in(x, "outside");
    *state = x;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *x = *state;
    test_host_close(x->th);
    cleaner_destroy(x->cleaner);
    free(x->outside);
    free(x);
    return 0;
}

static int remove_now(const struct fixture *x, const char *dir, struct mu_error *err)
{
    static const atomic_bool never;
    mu_auto_free char *full = in(x, dir);
    return remove_tree(full, &never, err);
}

static void a_link_is_removed_and_not_followed(void **state)
{
    struct fixture *x = *state;
    make(x, "box/a/b");
    write_file(x, "box/a/b/file");
    mu_auto_free char *inner = in(x, "box/a/link"), *top = in(x, "link");
    assert_int_equal(symlink(x->outside, inner), 0);
    struct mu_error err;
    assert_int_equal(remove_now(x, "box", &err), 0);
    assert_false(is_there(x, "box"));
    assert_true(is_there(x, "outside/precious"));
    assert_int_equal(symlink(x->outside, top), 0); /* a link instead of a sandbox */
    assert_int_equal(remove_now(x, "link", &err), 0);
    assert_false(is_there(x, "link"));
    assert_true(is_there(x, "outside/precious"));
    assert_int_equal(remove_now(x, "never/was", &err), 0);
}

/* The volume is on the same file system, so the cleaner cannot recognise it by its device
 * number. */
static void a_mounted_volume_keeps_its_files(void **state)
{
    struct fixture *x = *state;
    if (unshare(CLONE_NEWNS) < 0 ||
        mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL) < 0) {
        skip(); /* only root may mount */
    }
    make(x, "box/volume");
    write_file(x, "box/stdout");
    mu_auto_free char *volume = in(x, "box/volume");
    assert_int_equal(mount(x->outside, volume, NULL, MS_BIND, NULL), 0);
    struct mu_error err;
    assert_int_equal(remove_now(x, "box", &err), -EBUSY);
    assert_non_null(strstr(err.text, "'volume'"));
    assert_non_null(strstr(err.text, "is a mount point"));
    assert_true(is_there(x, "outside/precious"));
    /* The other files are removed, so the disk space is free. */
    assert_false(is_there(x, "box/stdout"));
    assert_int_equal(umount(volume), 0);
    assert_int_equal(remove_now(x, "box", &err), 0);
    assert_true(is_there(x, "outside/precious"));
}

static void a_tree_deeper_than_any_path_is_removed(void **state)
{
    struct fixture *x = *state;
    make(x, "box");
    write_file(x, "box/muster-removes-0"); /* the cleaner's own temporary name */
    mu_auto_free char *box = in(x, "box");
    int at = open(box, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    char name[128] = {0};
    memset(name, 'd', sizeof(name) - 1);
    for (int i = 0; i < 100; i++) {
        assert_int_equal(mkdirat(at, name, 0755), 0);
        int next = openat(at, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
        assert_true(next >= 0);
        close(at);
        at = next;
    }
    close(at);
    struct mu_error err;
    assert_int_equal(remove_now(x, "box", &err), 0);
    assert_false(is_there(x, "box"));
}

static void directories_without_rights_are_removed_by_their_owner(void **state)
{
    struct fixture *x = *state;
    make(x, "box/closed/inner");
    make(x, "box/fixed");
    write_file(x, "box/fixed/file");
    static const char *const paths[] = {
        "box/closed/inner", "box/closed", "box/fixed/file", "box/fixed", "box", ""};
    bool is_root = geteuid() == 0;
    for (size_t i = 0; i < sizeof(paths) / sizeof(paths[0]); i++) {
        mu_auto_free char *path = in(x, paths[i]);
        assert_int_equal(is_root ? chown(path, 65534, 65534) : 0, 0);
    }
    mu_auto_free char *closed = in(x, "box/closed"), *fixed = in(x, "box/fixed");
    assert_int_equal(chmod(closed, 0), 0);
    assert_int_equal(chmod(fixed, 0555), 0);
    struct mu_error err;
    assert_int_equal(is_root ? seteuid(65534) : 0, 0);
    int rc = remove_now(x, "box", &err);
    assert_int_equal(is_root ? seteuid(0) : 0, 0);
    assert_int_equal(rc, 0);
    assert_false(is_there(x, "box"));
}

#define TASK "slaves/S0/frameworks/F/executors/"

static void removing_a_sandbox_also_removes_its_empty_parent_directories(void **state)
{
    struct fixture *x = *state;
    make(x, TASK "t1/runs/c1");
    make(x, TASK "t2/runs/c2");
    mu_auto_free char *first = in(x, TASK "t1/runs/c1"),
                      *second = in(x, TASK "t2/runs/c2");
    mu_auto_free char *times = in(x, TASK "t1/runs/.c1.stderr-times");
    assert_int_equal(mknod(times, S_IFREG | 0600, 0), 0);
    cleaner_remove(x->cleaner, first);
    assert_true(test_host_run_until(x->th, &x->is_done, WAIT_MS));
    assert_int_equal(x->status, 0);
    assert_true(x->room.size_bytes > 0);
    assert_false(is_there(x, TASK "t1"));
    assert_true(is_there(x, TASK "t2/runs/c2"));
    x->is_done = false;
    cleaner_remove(x->cleaner, second);
    assert_true(test_host_run_until(x->th, &x->is_done, WAIT_MS));
    assert_false(is_there(x, "slaves/S0"));
    assert_true(is_there(x, "slaves"));
}

static void a_removal_ends_when_the_agent_stops(void **state)
{
    struct fixture *x = *state;
    make(x, "slaves/a/b/c");
    mu_auto_free char *sandbox = in(x, "slaves/a");
    cleaner_cancel(x->cleaner);
    cleaner_remove(x->cleaner, sandbox);
    assert_true(test_host_run_until(x->th, &x->is_done, WAIT_MS));
    assert_int_equal(x->status, -ECANCELED);
    assert_true(is_there(x, "slaves/a/b/c"));
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(a_link_is_removed_and_not_followed),
        T(a_tree_deeper_than_any_path_is_removed),
        T(directories_without_rights_are_removed_by_their_owner),
        T(removing_a_sandbox_also_removes_its_empty_parent_directories),
        T(a_removal_ends_when_the_agent_stops),
        T(a_mounted_volume_keeps_its_files), /* last: it changes this thread's mounts */
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
