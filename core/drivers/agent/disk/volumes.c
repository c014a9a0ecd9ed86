/* See volumes.h. Some file system calls run on the loop thread, so that they happen in
 * the same order as the operations. They are few and quick: they create, rename or list
 * one directory for each volume. */
#include "drivers/agent/disk/volumes.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/vec.h"
#include "domain/reservation.h"
#include "drivers/agent/directories.h"
#include "drivers/agent/disk/remove_tree.h"

struct volumes {
    const struct mu_host *host;
    char *work_dir;
    bool (*is_mount)(const char *path);
    atomic_bool is_cancelled;
    volumes_cb cb;
    void *arg;
};

struct job {
    struct volumes *of;
    struct mu_uuid operation;
    struct mu_strings trash; /* directories to remove */
    int status;
    struct mu_error err;
};

/* ---- paths ---- */

/* The directory that holds volumes/: the root of a disk, or the work_dir. */
static const char *base_of(const char *work_dir, const struct resource_details *d)
{
    return d->source == DISK_WORK_DIR ? work_dir : d->root;
}

static char *directory_of(const char *work_dir, const struct resource_details *d)
{
    if (d->source == DISK_MOUNT) {
        return mu_xstrdup(d->root);
    }
    mu_auto_free char *role = mu_xstrdup(d->count > 0 ? d->v[d->count - 1].role : "*");
    for (char *p = role; *p != '\0'; p++) {
        *p = *p == '/' ? ' ' : *p;
    }
    return mu_xasprintf("%s/volumes/roles/%s/%s", base_of(work_dir, d), role,
                        d->volume_id);
}

/* The place to which DESTROY moves the data. It is on the same disk. */
static char *trash_of(const char *work_dir,
                      const struct resource_details *d,
                      const struct mu_uuid *operation,
                      size_t number)
{
    return d->source == DISK_MOUNT
               ? mu_xasprintf("%s/.destroyed-%s", d->root, operation->s)
               : mu_xasprintf("%s/volumes/destroyed/%s.%zu", base_of(work_dir, d),
                              operation->s, number);
}

static char *mark_of(const struct volumes *v, const struct mu_uuid *operation)
{
    return mu_xasprintf("%s/meta/destroyed/%s", v->work_dir, operation->s);
}

/* Returns false if the resource is not a volume. */
static bool read_volume(const struct mu_resource *r, struct resource_details *out)
{
    return reservation_is_volume(r->role) &&
           resource_details_parse(r->role, out, NULL) == 0;
}

void volumes_directories(const char *work_dir,
                         const struct mu_resources *r,
                         struct mu_strings *out)
{
    struct resource_details d;
    for (size_t i = 0; i < r->count; i++) {
        if (read_volume(&r->v[i], &d)) {
            mu_auto_free char *path = directory_of(work_dir, &d);
            mu_strings_add(out, path);
            resource_details_release(&d);
        }
    }
}

static int
check_directory(const struct resource_details *d, const char *path, struct mu_error *err)
{
    struct stat st;
    if (d->source == DISK_MOUNT && !directories_is_mount(path)) {
        return mu_fail(
            err, MU_E_UNAVAILABLE,
            "no file system is mounted at '%s', which has the persistent volume '%s'",
            path, d->container_path);
    }
    if (lstat(path, &st) < 0 || !S_ISDIR(st.st_mode)) {
        return mu_fail(
            err, MU_E_UNAVAILABLE,
            "the persistent volume '%s' has no directory '%s'. Its disk may not "
            "be mounted",
            d->container_path, path);
    }
    return 0;
}

int volumes_check(const char *work_dir,
                  const struct mu_resources *r,
                  struct mu_error *err)
{
    int status = 0;
    struct resource_details d;
    for (size_t i = 0; status == 0 && i < r->count; i++) {
        if (read_volume(&r->v[i], &d)) {
            mu_auto_free char *path = directory_of(work_dir, &d);
            status = check_directory(&d, path, err);
            resource_details_release(&d);
        }
    }
    return status;
}

void volumes_add_to_container(const char *work_dir,
                              const struct mu_resources *r,
                              struct mu_volumes *out)
{
    struct resource_details d;
    for (size_t i = 0; i < r->count; i++) {
        if (read_volume(&r->v[i], &d)) {
            mu_auto_free char *path = directory_of(work_dir, &d);
            (void)mu_volumes_add(out, d.container_path, path, d.is_read_only);
            resource_details_release(&d);
        }
    }
}

/* Check that a MOUNT disk is still mounted. If it was unmounted after the agent started,
 * the bare mount point has neither the data nor the space of the volume. */
static int check_disk(const struct volumes *v,
                      const struct resource_details *d,
                      struct mu_error *err)
{
    return d->source != DISK_MOUNT || v->is_mount(d->root)
               ? 0
               : mu_fail(err, MU_E_UNAVAILABLE, "no file system is mounted at '%s'",
                         d->root);
}

/* ---- CREATE ---- */

static int make_all(struct volumes *v, const struct mu_operation *o, struct mu_error *err)
{
    int status = 0;
    struct resource_details d;
    for (size_t i = 0; status == 0 && i < o->resources.count; i++) {
        if (read_volume(&o->resources.v[i], &d)) {
            mu_auto_free char *path = directory_of(v->work_dir, &d);
            status = check_disk(v, &d, err);
            status = status == 0 ? directories_make(path, 0755, err) : status;
            resource_details_release(&d);
        }
    }
    return status;
}

/* ---- DESTROY ---- */

/* Move everything in the root of a MOUNT disk into `trash`, a directory on the same disk.
 * The root itself is a mount point, so it cannot be moved. */
static int empty_root(const char *root, const char *trash, struct mu_error *err)
{
    if (mkdir(trash, 0700) < 0 && errno != EEXIST) {
        return mu_fail(err, -errno, "make '%s': %s", trash, mu_strerror(-errno));
    }
    const char *own = strrchr(trash, '/') + 1;
    DIR *dir = opendir(root);
    if (dir == NULL) {
        return mu_fail(err, -errno, "open '%s': %s", root, mu_strerror(-errno));
    }
    int status = 0;
    const struct dirent *e;
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): this thread alone reads dir */
    while (status == 0 && (e = readdir(dir)) != NULL) {
        /* The file system itself needs lost+found. */
        if (strcmp(e->d_name, ".") == 0 || strcmp(e->d_name, "..") == 0 ||
            strcmp(e->d_name, "lost+found") == 0 || strcmp(e->d_name, own) == 0) {
            continue;
        }
        mu_auto_free char *from = mu_xasprintf("%s/%s", root, e->d_name);
        mu_auto_free char *to = mu_xasprintf("%s/%s", trash, e->d_name);
        if (rename(from, to) < 0 && errno != ENOENT) {
            status = mu_fail(err, -errno, "remove '%s': %s", from, mu_strerror(-errno));
        }
    }
    (void)closedir(dir); /* nothing was written */
    return status;
}

static int move_away(struct volumes *v,
                     const struct resource_details *d,
                     const char *trash,
                     struct mu_error *err)
{
    mu_auto_free char *path = directory_of(v->work_dir, d);
    if (d->source == DISK_MOUNT) {
        int status = check_disk(v, d, err);
        return status == 0 ? empty_root(path, trash, err) : status;
    }
    mu_auto_free char *above = mu_xstrndup(trash, (size_t)(strrchr(trash, '/') - trash));
    int status = directories_make(above, 0700, err);
    /* The directory may be missing because it was removed from outside, or because an
     * earlier agent process was killed between this rename() and leave_mark(). */
    if (status == 0 && rename(path, trash) < 0 && errno != ENOENT) {
        status = mu_fail(err, -errno, "remove '%s': %s", path, mu_strerror(-errno));
    }
    return status;
}

static int leave_mark(const char *mark, struct mu_error *err)
{
    mu_auto_free char *above = mu_xstrndup(mark, (size_t)(strrchr(mark, '/') - mark));
    int status = directories_make(above, 0755, err);
    int fd = status == 0 ? open(mark, O_WRONLY | O_CREAT | O_CLOEXEC, 0644) : -1;
    if (status == 0 && fd < 0) {
        return mu_fail(err, -errno, "make '%s': %s", mark, mu_strerror(-errno));
    }
    if (fd >= 0) {
        close(fd);
    }
    return status;
}

/* Move the data of all volumes away, and append its new paths to `trash`. */
static int detach_all(struct volumes *v,
                      const struct mu_operation *o,
                      struct mu_strings *trash,
                      struct mu_error *err)
{
    mu_auto_free char *mark = mark_of(v, &o->uuid);
    bool is_done = access(mark, F_OK) == 0;
    int status = 0;
    struct resource_details d;
    for (size_t i = 0; status == 0 && i < o->resources.count; i++) {
        if (!read_volume(&o->resources.v[i], &d)) {
            continue;
        }
        mu_auto_free char *place = trash_of(v->work_dir, &d, &o->uuid, i);
        status = is_done ? 0 : move_away(v, &d, place, err);
        mu_strings_add(trash, place);
        resource_details_release(&d);
    }
    return status == 0 && !is_done ? leave_mark(mark, err) : status;
}

static void work_remove(void *arg)
{
    struct job *j = arg;
    for (size_t i = 0; i < j->trash.count && j->status == 0; i++) {
        j->status = remove_tree(j->trash.v[i], &j->of->is_cancelled, &j->err);
    }
}

/* ---- jobs ---- */

static void finish(struct job *j)
{
    struct agent_event ev = {.type = AGENT_EV_VOLUMES,
                             .operation = &j->operation,
                             .status = j->status,
                             .text = j->status < 0 ? j->err.text : ""};
    j->of->cb(j->of->arg, &ev);
    mu_strings_release(&j->trash);
    free(j);
}

static void on_answer(void *arg)
{
    finish(arg);
}

static void on_removed(void *arg)
{
    struct job *j = arg;
    /* Report success even if the data could not be removed. The volume was already moved
     * away, so no task can use it. Only its space is not free yet. */
    if (j->status < 0 && j->status != -ECANCELED) {
        const struct mu_host *host = j->of->host;
        host->log(host, MU_WARN, "data of a destroyed volume could not be removed",
                  "operation=%s error=%s", j->operation.s, j->err.text);
        j->status = 0;
    }
    finish(j);
}

void volumes_apply(struct volumes *v, const struct mu_operation *o)
{
    struct job *j = MU_NEW(struct job);
    j->of = v;
    j->operation = o->uuid;
    j->status = o->type == MU_OPERATION_CREATE ? make_all(v, o, &j->err)
                                               : detach_all(v, o, &j->trash, &j->err);
    /* If no worker is available, the moved data is not removed. */
    if (j->status < 0 || j->trash.count == 0 ||
        v->host->work(v->host, work_remove, on_removed, j) < 0) {
        (void)v->host->timer_start(v->host, 0, on_answer, j);
    }
}

void volumes_forget(struct volumes *v, const struct mu_uuid *operation)
{
    mu_auto_free char *mark = mark_of(v, operation);
    (void)unlink(mark); /* a CREATE has no mark; a leftover mark is harmless */
}

/* ---- life ---- */

struct volumes *volumes_create(const struct mu_host *host,
                               const char *work_dir,
                               bool (*is_mount)(const char *path),
                               volumes_cb cb,
                               void *arg)
{
    struct volumes *v = MU_NEW(struct volumes);
    v->host = host;
    v->work_dir = mu_xstrdup(work_dir);
    v->is_mount = is_mount;
    v->cb = cb;
    v->arg = arg;
    return v;
}

void volumes_cancel(struct volumes *v)
{
    atomic_store(&v->is_cancelled, true);
}

void volumes_destroy(struct volumes *v)
{
    if (v != NULL) {
        free(v->work_dir);
        free(v);
    }
}
