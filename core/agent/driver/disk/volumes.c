/* See volumes.h. Some file system calls run on the loop thread, so that they happen in
 * the same order as the operations. They are few and quick: they create, rename or list
 * one directory for each volume. */
#include "agent/driver/disk/volumes.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/driver/disk/kept_store.h"
#include "agent/driver/disk/private.h"
#include "agent/driver/disk/remove_tree.h"
#include "apps/applying/sent_record.h"
#include "base/alloc.h"
#include "base/omap.h"
#include "containers/private_dirs.h"
#include "domain/reservation.h"
#include "system/file.h"

struct volumes {
    const struct mu_host *host;
    char *work_dir;
    uint64_t retention_ms;
    struct mu_omap keeping; /* roots of MOUNT disks whose data is about to be kept */
    struct mu_omap blocked; /* root of a MOUNT disk -> id of the volume that it retains */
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

static char *place_below(const char *base, const struct resource_details *d)
{
    mu_auto_free char *role = mu_xstrdup(d->count > 0 ? d->v[d->count - 1].role : "*");
    for (char *p = role; *p != '\0'; p++) {
        *p = *p == '/' ? ' ' : *p;
    }
    return mu_xasprintf("%s/volumes/roles/%s/%s", base, role, d->volume_id);
}

/* The link that exists if a volume on a MOUNT disk is not the disk's root. */
static char *link_of(const char *work_dir, const struct resource_details *d)
{
    mu_auto_free char *meta = mu_xasprintf("%s/meta", work_dir);
    return place_below(meta, d);
}

static char *directory_of(const char *work_dir, const struct resource_details *d)
{
    if (d->source != DISK_MOUNT) {
        return place_below(base_of(work_dir, d), d);
    }
    mu_auto_free char *link = link_of(work_dir, d);
    char target[PATH_MAX];
    ssize_t len = readlink(link, target, sizeof(target));
    return len > 0 ? mu_xstrndup(target, (size_t)len) : mu_xstrdup(d->root);
}

static int make_parent(const char *path, unsigned mode, struct mu_error *err)
{
    mu_auto_free char *above = mu_xstrndup(path, (size_t)(strrchr(path, '/') - path));
    return file_make_dirs(above, mode, err);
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
    if (d->source == DISK_MOUNT && !file_is_mount(d->root)) {
        return mu_fail(
            err, MU_E_UNAVAILABLE,
            "no file system is mounted at '%s', which has the persistent volume '%s'",
            d->root, d->container_path);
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

void volumes_find(const char *work_dir,
                  const struct mu_resources *r,
                  const char *id,
                  struct mu_strings *out)
{
    struct resource_details d;
    for (size_t i = 0; i < r->count; i++) {
        if (read_volume(&r->v[i], &d)) {
            mu_auto_free char *path =
                strcmp(d.volume_id, id) == 0 ? directory_of(work_dir, &d) : NULL;
            if (path != NULL && check_directory(&d, path, NULL) == 0) {
                mu_strings_add(out, path);
            }
            resource_details_release(&d);
        }
    }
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

/* A new volume on such a disk would show the old data. The repeated DESTROY would then
 * take the new data with it. */
static bool is_blocked(const struct volumes *v, const struct resource_details *d)
{
    return d->source == DISK_MOUNT && mu_omap_get(&v->blocked, d->root) != NULL;
}

/* Give a new volume on a MOUNT disk a directory of its own, if the disk has kept data or
 * is about to. The link also comes before a CREATE that will fail, because a task that is
 * on its way must not start in the root. */
static int step_aside(const struct volumes *v,
                      const struct mu_operation *o,
                      const struct resource_details *d,
                      struct mu_error *err)
{
    if (d->source != DISK_MOUNT ||
        (mu_pairs_get(&o->restore, d->container_path) == NULL && !is_blocked(v, d) &&
         mu_omap_get(&v->keeping, d->root) == NULL && !kept_store_is_on(d->root))) {
        return 0;
    }
    mu_auto_free char *link = link_of(v->work_dir, d);
    mu_auto_free char *id = kept_id_of(d->volume_id);
    mu_auto_free char *inner = mu_xasprintf("%s/.volume-%s", d->root, id);
    int status = make_parent(link, 0755, err);
    if (status == 0 && symlink(inner, link) < 0 && errno != EEXIST) {
        status = mu_fail(err, -errno, "make '%s': %s", link, mu_strerror(-errno));
    }
    return status == 0 ? file_sync_parent(link, err) : status;
}

/* Create the directories above a volume. A volume on a MOUNT disk needs none. */
static int make_volume_parent(const char *path, struct mu_error *err)
{
    struct plug_private_dir above;
    mu_auto_free char *parent = mu_xstrndup(path, (size_t)(strrchr(path, '/') - path));
    return plug_private_dir_of_volume(path, &above)
               ? private_make_dirs(above.path, parent, err)
               : 0;
}

/* The three passes of a CREATE. Data moves only if all kept volumes exist, and their
 * records go only when all data has moved. */
enum pass { PASS_CHECK, PASS_MAKE, PASS_FINISH, PASS_COUNT };

static int make_one(const struct volumes *v,
                    const struct mu_operation *o,
                    const struct resource_details *d,
                    enum pass pass,
                    struct mu_error *err)
{
    const char *kept = mu_pairs_get(&o->restore, d->container_path);
    int status = check_disk(v, d, err);
    status = status == 0 && pass == PASS_CHECK ? step_aside(v, o, d, err) : status;
    if (status < 0) {
        return status;
    }
    if (is_blocked(v, d)) {
        return mu_fail(err, MU_E_UNAVAILABLE,
                       "the disk '%s' still has the data of its previous volume",
                       d->root);
    }
    mu_auto_free char *path = directory_of(v->work_dir, d);
    if (kept == NULL) {
        if (pass == PASS_MAKE) {
            status = make_volume_parent(path, err);
            return status == 0 ? file_make_dirs(path, 0755, err) : status;
        }
        return pass == PASS_FINISH ? file_sync_parent(path, err) : status;
    }
    if (pass == PASS_FINISH) {
        kept_store_forget(v->work_dir, kept);
        v->host->log(v->host, MU_INFO, "a kept volume is restored", "volume=%s dir=%s",
                     kept, path);
        return 0;
    }
    /* The directory exists if the agent repeats the operation after a restart. */
    if (access(path, F_OK) == 0) {
        return 0;
    }
    mu_auto_free char *data = NULL;
    status = kept_store_find(v->work_dir, kept, &data, err);
    if (status < 0 || pass == PASS_CHECK) {
        return status;
    }
    status = make_volume_parent(path, err);
    if (status == 0 && rename(data, path) < 0) {
        status = mu_fail(err, -errno, "move '%s' to '%s': %s", data, path,
                         mu_strerror(-errno));
    }
    return status == 0 ? file_sync_parent(path, err) : status;
}

/* A CREATE has failed. Move the data that it has restored back to the kept volumes. */
static void put_back(const struct volumes *v, const struct mu_operation *o)
{
    struct resource_details d;
    for (size_t i = 0; i < o->resources.count; i++) {
        if (read_volume(&o->resources.v[i], &d)) {
            const char *kept = mu_pairs_get(&o->restore, d.container_path);
            mu_auto_free char *path = directory_of(v->work_dir, &d);
            if (kept != NULL) {
                kept_store_put_back(v->work_dir, kept, path);
            }
            resource_details_release(&d);
        }
    }
}

static int make_all(struct volumes *v, const struct mu_operation *o, struct mu_error *err)
{
    int status = 0;
    struct resource_details d;
    for (enum pass pass = PASS_CHECK; status == 0 && pass < PASS_COUNT; pass++) {
        for (size_t i = 0; status == 0 && i < o->resources.count; i++) {
            if (read_volume(&o->resources.v[i], &d)) {
                status = make_one(v, o, &d, pass, err);
                resource_details_release(&d);
            }
        }
        if (status < 0 && pass == PASS_MAKE) {
            put_back(v, o);
        }
    }
    return status;
}

/* ---- DESTROY ---- */

/* Create `to` with the owner and the mode of `root`, because it may become a volume
 * again. */
static int make_like(const char *to, const char *root, struct mu_error *err)
{
    struct stat st;
    /* The task could write to the root, so it may have left a link with this name. */
    (void)unlink(to);
    int made = mkdir(to, 0700);
    if (made < 0 && errno == EEXIST) {
        return 0; /* an earlier attempt made it */
    }
    if (made < 0 || stat(root, &st) < 0 ||
        (geteuid() == 0 && lchown(to, st.st_uid, st.st_gid) < 0) ||
        chmod(to, st.st_mode & 07777) < 0) {
        return mu_fail(err, -errno, "make '%s': %s", to, mu_strerror(-errno));
    }
    return 0;
}

/* Move everything in the root of a MOUNT disk into `trash`, a directory on the same disk.
 * The root itself is a mount point, so it cannot be moved. */
static int empty_root(const struct volumes *v,
                      const char *root,
                      const char *trash,
                      struct mu_error *err)
{
    int status = make_like(trash, root, err);
    if (status < 0) {
        return status;
    }
    const char *own = strrchr(trash, '/') + 1;
    DIR *dir = opendir(root);
    if (dir == NULL) {
        return mu_fail(err, -errno, "open '%s': %s", root, mu_strerror(-errno));
    }
    const struct dirent *e;
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): this thread alone reads dir */
    while (status == 0 && (e = readdir(dir)) != NULL) {
        /* The file system itself needs lost+found. */
        if (strcmp(e->d_name, ".") == 0 || strcmp(e->d_name, "..") == 0 ||
            strcmp(e->d_name, "lost+found") == 0 || strcmp(e->d_name, own) == 0 ||
            kept_store_owns(v->work_dir, e->d_name)) {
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
    int status = check_disk(v, d, err);
    if (status == 0 && d->source == DISK_MOUNT && strcmp(path, d->root) == 0) {
        return empty_root(v, path, trash, err);
    }
    plug_sent_put_back(path);
    status = status == 0 ? make_parent(trash, 0700, err) : status;
    /* The directory may be missing because it was removed from outside, or because an
     * earlier agent process was killed between this rename() and leave_mark(). */
    if (status == 0 && rename(path, trash) < 0 && errno != ENOENT) {
        status = mu_fail(err, -errno, "remove '%s': %s", path, mu_strerror(-errno));
    }
    return status;
}

/* Move the data of a volume to the kept volumes. The record comes first, so that no crash
 * leaves data that the agent does not list. */
static int keep(struct volumes *v,
                const char *app_id,
                const struct mu_resource *r,
                const struct resource_details *d,
                struct mu_error *err)
{
    mu_auto_free char *path = directory_of(v->work_dir, d);
    int status = check_disk(v, d, err);
    if (status < 0 || (access(path, F_OK) < 0 && errno == ENOENT)) {
        return status; /* see move_away() */
    }
    if (d->source == DISK_MOUNT) {
        (void)mu_omap_remove(&v->keeping, d->root);
    }
    struct kept_volume k;
    kept_volume_init(&k, app_id, d, r->scalar_milli);
    k.kept_ms = v->host->wall_ms(v->host);
    k.retention_ms = v->retention_ms;
    mu_auto_free char *data = kept_store_data(v->work_dir, &k);
    status = kept_store_write(v->work_dir, &k, err);
    status = status == 0 ? move_away(v, d, data, err) : status;
    status = status == 0 ? file_sync_parent(data, err) : status;
    /* The next task's user must be able to pass the root of a MOUNT disk, and the last
     * task's user must not be able to move the kept data. */
    if (status == 0 && d->source == DISK_MOUNT && geteuid() == 0 &&
        (chown(d->root, 0, 0) < 0 || chmod(d->root, 0755) < 0)) {
        v->host->log(v->host, MU_WARN,
                     "the root of a disk could not be given back to root",
                     "dir=%s error=%s", d->root, mu_strerror(-errno));
    }
    if (status == 0) {
        v->host->log(v->host, MU_INFO, "the data of a volume is kept",
                     "app=%s path=%s volume=%s for_s=%llu dir=%s", app_id,
                     k.container_path, k.id, (unsigned long long)k.retention_ms / 1000,
                     data);
    } else if (access(data, F_OK) < 0) {
        kept_store_forget(v->work_dir, k.id);
    }
    kept_volume_release(&k);
    return status;
}

static int leave_mark(const char *mark, struct mu_error *err)
{
    int status = make_parent(mark, 0755, err);
    int fd = status == 0 ? open(mark, O_WRONLY | O_CREAT | O_CLOEXEC, 0644) : -1;
    if (status == 0 && fd < 0) {
        return mu_fail(err, -errno, "make '%s': %s", mark, mu_strerror(-errno));
    }
    if (fd >= 0) {
        close(fd);
    }
    return status;
}

/* Call this only after the mark is left. Without its link, a repeated DESTROY would take
 * the whole disk for the volume. */
static void remove_links(const struct volumes *v, const struct mu_operation *o)
{
    struct resource_details d;
    for (size_t i = 0; i < o->resources.count; i++) {
        if (read_volume(&o->resources.v[i], &d)) {
            mu_auto_free char *link = link_of(v->work_dir, &d);
            (void)unlink(link); /* most volumes have none */
            resource_details_release(&d);
        }
    }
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
        if (!is_done && o->keep_for != NULL && v->retention_ms > 0) {
            status = keep(v, o->keep_for, &o->resources.v[i], &d, err);
        } else if (!is_done) {
            status = move_away(v, &d, place, err);
        }
        mu_strings_add(trash, place);
        resource_details_release(&d);
    }
    if (status < 0 || is_done) {
        return status;
    }
    if (o->keep_for != NULL && v->retention_ms == 0) {
        v->host->log(v->host, MU_WARN,
                     "the data of a volume is not kept, because --volume_retention is 0",
                     "app=%s", o->keep_for);
    }
    status = leave_mark(mark, err);
    if (status == 0) {
        remove_links(v, o);
    }
    return status;
}

/* A DESTROY is repeated as a whole, so its failure blocks all its MOUNT disks. */
static void set_blocked(struct volumes *v, const struct mu_operation *o, bool has_failed)
{
    struct resource_details d;
    for (size_t i = 0; i < o->resources.count; i++) {
        if (!read_volume(&o->resources.v[i], &d)) {
            continue;
        }
        const char *id = d.source == DISK_MOUNT ? mu_omap_get(&v->blocked, d.root) : NULL;
        if (has_failed && d.source == DISK_MOUNT && id == NULL) {
            (void)mu_omap_put(&v->blocked, d.root, mu_xstrdup(d.volume_id));
        } else if (!has_failed && id != NULL && strcmp(id, d.volume_id) == 0) {
            free(mu_omap_remove(&v->blocked, d.root));
        }
        resource_details_release(&d);
    }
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

void volumes_expect(struct volumes *v, const struct mu_operation *o)
{
    struct resource_details d;
    for (size_t i = 0; i < o->resources.count; i++) {
        if (!read_volume(&o->resources.v[i], &d)) {
            continue;
        }
        if (o->type == MU_OPERATION_CREATE) {
            (void)step_aside(v, o, &d, NULL); /* the CREATE tries again, and can fail */
        } else if (o->keep_for != NULL && v->retention_ms > 0 && d.source == DISK_MOUNT) {
            (void)mu_omap_put(&v->keeping, d.root, v);
        }
        resource_details_release(&d);
    }
}

void volumes_apply(struct volumes *v, const struct mu_operation *o)
{
    struct job *j = MU_NEW(struct job);
    j->of = v;
    j->operation = o->uuid;
    j->status = o->type == MU_OPERATION_CREATE ? make_all(v, o, &j->err)
                                               : detach_all(v, o, &j->trash, &j->err);
    if (o->type == MU_OPERATION_DESTROY) {
        set_blocked(v, o, j->status < 0);
    }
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
                               uint64_t retention_ms,
                               bool (*is_mount)(const char *path),
                               volumes_cb cb,
                               void *arg)
{
    struct volumes *v = MU_NEW(struct volumes);
    v->host = host;
    v->work_dir = mu_xstrdup(work_dir);
    v->is_mount = is_mount;
    v->retention_ms = retention_ms;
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
        mu_omap_release(&v->keeping);
        mu_omap_foreach (e, &v->blocked) {
            free(e->value);
        }
        mu_omap_release(&v->blocked);
        free(v->work_dir);
        free(v);
    }
}
