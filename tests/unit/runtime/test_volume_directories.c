/* Directories of persistent volumes on a real disk. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/alloc.h"
#include "drivers/agent/directories.h"
#include "drivers/agent/disk/volumes.h"
#include "lib/test_host.h"

#define ROLE "eng/web"
#define VOLUME ROLE " dynamic=eng/web,ops volume=data-1,ops,data,rw"
#define DIRECTORY "volumes/roles/eng web/data-1"

enum { WAIT_MS = TEST_LIMIT_MS };

struct fixture {
    struct test_host *th;
    struct volumes *v;
    bool is_answered;
    int status;
};

static bool has_disk; /* a file system is mounted wherever a volume needs one */

static bool is_mount(const char *path)
{
    (void)path;
    return has_disk;
}

static void on_volumes(void *arg, struct agent_event *ev)
{
    struct fixture *x = arg;
    x->status = ev->status;
    x->is_answered = true;
}

static int setup(void **state)
{
    struct fixture *x = MU_NEW(struct fixture);
    x->th = test_host_open();
    x->v = volumes_create(x->th->host, x->th->work_dir, is_mount, on_volumes, x);
    has_disk = true;
    *state = x;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *x = *state;
    test_host_close(x->th);
    volumes_destroy(x->v);
    free(x);
    return 0;
}

static char *in(const struct fixture *x, const char *path)
{
    return mu_xasprintf("%s/%s", x->th->work_dir, path);
}

static bool is_there(const struct fixture *x, const char *path)
{
    mu_auto_free char *full = in(x, path);
    return access(full, F_OK) == 0;
}

static void write_file(const struct fixture *x, const char *path)
{
    mu_auto_free char *full = in(x, path);
    int fd = open(full, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
    assert_true(fd >= 0);
    close(fd);
}

/* Apply an operation on a volume and wait for its answer. */
static int try(struct fixture *x, uint32_t type, const char *uuid, const char *role)
{
    struct mu_operation o = {.type = type};
    (void)snprintf(o.uuid.s, sizeof(o.uuid.s), "%s", uuid);
    struct mu_error err;
    if (mu_resources_add_scalar(&o.resources, "disk", role, 1000, &err) < 0) {
        fail_msg("%s", err.text);
    }
    x->is_answered = false;
    volumes_apply(x->v, &o);
    mu_operation_release(&o);
    assert_true(test_host_run_until(x->th, &x->is_answered, WAIT_MS));
    return x->status;
}

static void apply(struct fixture *x, uint32_t type, const char *uuid, const char *role)
{
    assert_int_equal(try(x, type, uuid, role), 0);
}

static void destroy_removes_the_data(void **state)
{
    struct fixture *x = *state;
    apply(x, MU_OPERATION_CREATE, "a", VOLUME);
    write_file(x, DIRECTORY "/file");
    apply(x, MU_OPERATION_DESTROY, "b", VOLUME);
    assert_false(is_there(x, DIRECTORY));
    assert_false(is_there(x, "volumes/destroyed/b.0"));
    assert_true(is_there(x, "meta/destroyed/b"));
    volumes_forget(x->v, &(struct mu_uuid){"b"});
    assert_false(is_there(x, "meta/destroyed/b"));
}

static void a_repeated_create_keeps_the_existing_files(void **state)
{
    struct fixture *x = *state;
    apply(x, MU_OPERATION_CREATE, "a", VOLUME);
    write_file(x, DIRECTORY "/file");
    apply(x, MU_OPERATION_CREATE, "a", VOLUME);
    assert_true(is_there(x, DIRECTORY "/file"));
}

static void a_repeated_destroy_spares_the_next_volume(void **state)
{
    struct fixture *x = *state;
    apply(x, MU_OPERATION_CREATE, "a", VOLUME);
    apply(x, MU_OPERATION_DESTROY, "b", VOLUME);
    apply(x, MU_OPERATION_CREATE, "c", VOLUME);
    write_file(x, DIRECTORY "/file");
    apply(x, MU_OPERATION_DESTROY, "b", VOLUME);
    assert_true(is_there(x, DIRECTORY "/file"));
}

static void destroy_empties_a_mount_disk_but_keeps_lost_and_found(void **state)
{
    struct fixture *x = *state;
    mu_auto_free char *root = in(x, "disk");
    struct mu_error err;
    assert_int_equal(directories_make(root, 0755, &err), 0);
    mu_auto_free char *role =
        mu_xasprintf("web dynamic=web,ops mount=%s volume=data-1,ops,data,rw", root);
    apply(x, MU_OPERATION_CREATE, "a", role);
    write_file(x, "disk/file");
    mu_auto_free char *lost = in(x, "disk/lost+found");
    assert_int_equal(mkdir(lost, 0700), 0);
    apply(x, MU_OPERATION_DESTROY, "b", role);
    assert_true(is_there(x, "disk/lost+found"));
    assert_false(is_there(x, "disk/file"));
    assert_false(is_there(x, "disk/.destroyed-b"));
}

static void nothing_changes_below_a_disk_that_is_not_mounted(void **state)
{
    struct fixture *x = *state;
    mu_auto_free char *root = in(x, "disk");
    mu_auto_free char *role =
        mu_xasprintf("web dynamic=web,ops mount=%s volume=data-1,ops,data,rw", root);
    has_disk = false;
    assert_int_equal(try(x, MU_OPERATION_CREATE, "a", role), MU_E_UNAVAILABLE);
    assert_false(is_there(x, "disk"));
    has_disk = true;
    apply(x, MU_OPERATION_CREATE, "b", role);
    write_file(x, "disk/file");
    has_disk = false;
    assert_int_equal(try(x, MU_OPERATION_DESTROY, "c", role), MU_E_UNAVAILABLE);
    assert_true(is_there(x, "disk/file"));
}

static void a_task_gets_its_volumes(void **state)
{
    struct fixture *x = *state;
    struct mu_resources r = {0};
    struct mu_volumes out = {0};
    assert_int_equal(mu_resources_add_scalar(&r, "disk", VOLUME, 1000, NULL), 0);
    assert_int_equal(mu_resources_add_scalar(&r, "disk", ROLE, 1000, NULL), 0);
    volumes_add_to_container(x->th->work_dir, &r, &out);
    assert_int_equal(out.count, 1);
    mu_auto_free char *path = in(x, DIRECTORY);
    assert_string_equal(out.v[0].host_path, path);
    assert_string_equal(out.v[0].container_path, "data");
    assert_false(out.v[0].read_only);
    mu_volumes_release(&out);
    mu_resources_release(&r);
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(destroy_removes_the_data),
        T(a_repeated_create_keeps_the_existing_files),
        T(a_repeated_destroy_spares_the_next_volume),
        T(destroy_empties_a_mount_disk_but_keeps_lost_and_found),
        T(nothing_changes_below_a_disk_that_is_not_mounted),
        T(a_task_gets_its_volumes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
