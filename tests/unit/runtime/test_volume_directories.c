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

#include "agent/driver/disk/kept_store.h"
#include "agent/driver/disk/volumes.h"
#include "base/alloc.h"
#include "lib/test_host.h"
#include "system/file.h"

#define ROLE "eng/web"
#define VOLUME ROLE " dynamic=eng/web,ops volume=data-1,ops,data,rw"
#define DIRECTORY "volumes/roles/eng web/data-1"

enum { WAIT_MS = TEST_LIMIT_MS };

struct fixture {
    struct test_host *th;
    struct volumes *v;
    bool is_answered;
    int status;
    char *keep_for;          /* for the next DESTROY */
    struct mu_pairs restore; /* for the next CREATE */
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
    x->v = volumes_create(x->th->host, x->th->work_dir, 60000, is_mount, on_volumes, x);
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
    struct mu_operation o = {
        .type = type, .keep_for = mu_steal(&x->keep_for), .restore = x->restore};
    x->restore = (struct mu_pairs){0};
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
    assert_int_equal(file_make_dirs(root, 0755, &err), 0);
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

/* ---- kept volumes ---- */

#define SECOND ROLE " dynamic=eng/web,ops volume=data-2,ops,data,rw"

static void keep(struct fixture *x, const char *uuid, const char *role)
{
    x->keep_for = mu_xstrdup("/db");
    apply(x, MU_OPERATION_DESTROY, uuid, role);
}

/* The id of the only kept volume, or NULL if none is kept. */
static char *kept_id(const struct fixture *x)
{
    struct mu_strings names = {0};
    kept_store_list(x->th->work_dir, &names);
    assert_in_range(names.count, 0, 1);
    char *id = names.count > 0 ? mu_xstrndup(names.v[0], strcspn(names.v[0], ".")) : NULL;
    mu_strings_release(&names);
    return id;
}

static int restore(struct fixture *x, const char *uuid, const char *role, const char *id)
{
    mu_pairs_add(&x->restore, "data", id);
    return try(x, MU_OPERATION_CREATE, uuid, role);
}

/* The path of a file as a task with this volume would reach it. */
static char *in_volume(const struct fixture *x, const char *role, const char *name)
{
    struct mu_resources r = {0};
    struct mu_strings dirs = {0};
    assert_int_equal(mu_resources_add_scalar(&r, "disk", role, 1000, NULL), 0);
    volumes_directories(x->th->work_dir, &r, &dirs);
    char *path = mu_xasprintf("%s/%s", dirs.v[0] + strlen(x->th->work_dir) + 1, name);
    mu_strings_release(&dirs);
    mu_resources_release(&r);
    return path;
}

static bool volume_has(const struct fixture *x, const char *role, const char *name)
{
    mu_auto_free char *path = in_volume(x, role, name);
    return is_there(x, path);
}

static void write_to_volume(const struct fixture *x, const char *role, const char *name)
{
    mu_auto_free char *path = in_volume(x, role, name);
    write_file(x, path);
}

static char *role_on(const struct fixture *x, const char *kind, int number)
{
    mu_auto_free char *root = in(x, "disk");
    struct mu_error err;
    assert_int_equal(file_make_dirs(root, 0755, &err), 0);
    mu_auto_free char *disk = mu_xasprintf(" %s=%s", kind, root);
    return mu_xasprintf("web dynamic=web,ops%s volume=data-%d,ops,data,rw",
                        kind[0] != '\0' ? disk : "", number);
}

/* Each operation comes twice, as after a crash of the agent. */
static void kept_data_comes_back_on_every_kind_of_disk(void **state)
{
    static const char *const kinds[] = {"", "path", "mount"};
    struct fixture *x = *state;
    for (size_t i = 0; i < MU_COUNT_OF(kinds); i++) {
        mu_auto_free char *first = role_on(x, kinds[i], 1),
                          *other = role_on(x, kinds[i], 2);
        mu_auto_free char *last = role_on(x, kinds[i], 3);
        apply(x, MU_OPERATION_CREATE, "a", first);
        write_to_volume(x, first, "old");
        keep(x, "b", first);
        volumes_forget(x->v, &(struct mu_uuid){"b"}); /* the crash came before the mark */
        keep(x, "b", first);
        assert_false(volume_has(x, first, "old"));
        mu_auto_free char *id = kept_id(x);
        assert_non_null(id);
        /* The next user of the disk neither sees the kept data nor destroys it. */
        mu_auto_free char *hidden = mu_xasprintf(".kept-%s", id);
        apply(x, MU_OPERATION_CREATE, "c", other);
        write_to_volume(x, other, "new");
        assert_false(volume_has(x, other, "old") || volume_has(x, other, hidden));
        apply(x, MU_OPERATION_DESTROY, "d", other);
        apply(x, MU_OPERATION_DESTROY, "d", other);
        assert_int_equal(restore(x, "e", last, id), 0);
        assert_int_equal(restore(x, "e", last, id), 0);
        assert_true(volume_has(x, last, "old"));
        assert_false(volume_has(x, last, "new"));
        assert_null(kept_id(x));
        volumes_forget(x->v, &(struct mu_uuid){"b"});
        volumes_forget(x->v, &(struct mu_uuid){"d"});
    }
}

/* PostgreSQL, for example, closes its directory to other users, and checks that. */
static void the_mode_of_a_mount_disk_goes_with_its_data(void **state)
{
    struct fixture *x = *state;
    mu_auto_free char *old = role_on(x, "mount", 1), *new = role_on(x, "mount", 2);
    mu_auto_free char *root = in(x, "disk");
    struct stat st;
    apply(x, MU_OPERATION_CREATE, "a", old);
    assert_int_equal(chmod(root, 0750), 0);
    keep(x, "b", old);
    assert_int_equal(stat(root, &st), 0);
    assert_int_equal(st.st_mode & 0777, geteuid() == 0 ? 0755 : 0750);
    mu_auto_free char *id = kept_id(x);
    assert_int_equal(restore(x, "c", new, id), 0);
    mu_auto_free char *inner = in_volume(x, new, "."), *path = in(x, inner);
    assert_int_equal(stat(path, &st), 0);
    assert_int_equal(st.st_mode & 0777, 0750);
}

/* The task gets its paths while both operations still wait for the journal. */
static void an_early_task_does_not_get_the_root_with_the_kept_data(void **state)
{
    struct fixture *x = *state;
    mu_auto_free char *old = role_on(x, "mount", 1), *new = role_on(x, "mount", 2);
    apply(x, MU_OPERATION_CREATE, "a", old);
    struct mu_operation sent[] = {
        {.type = MU_OPERATION_DESTROY, .keep_for = mu_xstrdup("/db")},
        {.type = MU_OPERATION_CREATE}};
    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(mu_resources_add_scalar(&sent[i].resources, "disk",
                                                 i == 0 ? old : new, 1000, NULL),
                         0);
        volumes_expect(x->v, &sent[i]);
        mu_operation_release(&sent[i]);
    }
    mu_auto_free char *early = in_volume(x, new, ".");
    keep(x, "b", old);
    apply(x, MU_OPERATION_CREATE, "c", new);
    mu_auto_free char *late = in_volume(x, new, ".");
    assert_string_equal(early, late);
    assert_string_not_equal(late, "disk/.");
}

/* A task that is already on its way must fail, and not start with an empty volume. */
static void a_restore_without_its_data_makes_no_volume(void **state)
{
    struct fixture *x = *state;
    mu_auto_free char *mount = role_on(x, "mount", 1);
    assert_int_equal(restore(x, "a", VOLUME, "0123"), MU_E_NOT_FOUND);
    assert_int_equal(restore(x, "b", mount, "0123"), MU_E_NOT_FOUND);
    assert_int_equal(restore(x, "c", VOLUME, "../meta"), MU_E_NOT_FOUND);
    assert_false(volume_has(x, VOLUME, ".") || volume_has(x, mount, "."));
}

static void a_restore_that_fails_leaves_the_data_kept(void **state)
{
    struct fixture *x = *state;
    apply(x, MU_OPERATION_CREATE, "a", VOLUME);
    write_to_volume(x, VOLUME, "old");
    keep(x, "b", VOLUME);
    mu_auto_free char *id = kept_id(x);
    write_file(x, "volumes/roles/web"); /* no directory can be made below a file */
    mu_auto_free char *blocked = role_on(x, "", 1);
    assert_true(restore(x, "c", blocked, id) < 0);
    assert_int_equal(restore(x, "d", SECOND, id), 0);
    assert_true(volume_has(x, SECOND, "old"));
}

static void data_stays_in_its_volume_if_it_cannot_be_kept(void **state)
{
    struct fixture *x = *state;
    apply(x, MU_OPERATION_CREATE, "a", VOLUME);
    write_to_volume(x, VOLUME, "old");
    write_file(x, "kept");
    x->keep_for = mu_xstrdup("/db");
    assert_true(try(x, MU_OPERATION_DESTROY, "b", VOLUME) < 0);
    assert_true(volume_has(x, VOLUME, "old"));
}

/* The master gives the disk to the next app while the agent still repeats the DESTROY. */
static void a_mount_disk_gets_no_volume_until_its_old_data_has_left(void **state)
{
    struct fixture *x = *state;
    for (int keeps = 0; keeps < 2; keeps++) {
        mu_auto_free char *old = role_on(x, "mount", 1 + 2 * keeps);
        mu_auto_free char *new = role_on(x, "mount", 2 + 2 * keeps);
        const char *destroy = keeps ? "keep" : "destroy";
        apply(x, MU_OPERATION_CREATE, "a", old);
        write_to_volume(x, old, "old");
        has_disk = false;
        x->keep_for = keeps ? mu_xstrdup("/db") : NULL;
        assert_true(try(x, MU_OPERATION_DESTROY, destroy, old) < 0);
        has_disk = true;
        assert_int_equal(try(x, MU_OPERATION_CREATE, "b", new), MU_E_UNAVAILABLE);
        assert_false(volume_has(x, new, "."));
        apply(x, MU_OPERATION_DESTROY, keeps ? "f" : "g", new);
        assert_int_equal(try(x, MU_OPERATION_CREATE, "b", new), MU_E_UNAVAILABLE);
        x->keep_for = keeps ? mu_xstrdup("/db") : NULL;
        apply(x, MU_OPERATION_DESTROY, destroy, old);
        apply(x, MU_OPERATION_CREATE, "c", new);
        assert_true(volume_has(x, new, ".") && !volume_has(x, new, "old"));
        apply(x, MU_OPERATION_DESTROY, keeps ? "d" : "e", new);
    }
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
        T(kept_data_comes_back_on_every_kind_of_disk),
        T(the_mode_of_a_mount_disk_goes_with_its_data),
        T(an_early_task_does_not_get_the_root_with_the_kept_data),
        T(a_restore_without_its_data_makes_no_volume),
        T(a_restore_that_fails_leaves_the_data_kept),
        T(data_stays_in_its_volume_if_it_cannot_be_kept),
        T(a_mount_disk_gets_no_volume_until_its_old_data_has_left),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
