/* See paths.h. */
#include "agent/driver/mounts/paths.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/driver/mounts/plan.h"
#include "agent/driver/sandbox.h"
#include "apps/local_volume.h"
#include "base/alloc.h"
#include "containers/subpaths.h"
#include "kit/files.h"
#include "system/file.h"

enum making { MAKE_NOTHING, MAKE_DIRECTORY, MAKE_FILE };

/* A walk down from the base of a place. It holds each step open, so that a link which
 * appears meanwhile cannot redirect it. */
struct walk {
    int fd;
    char *base, *at;  /* both without links */
    const char *rest; /* the components that do not exist */
};

static int make(int dir, const char *name, enum making what, const struct plug_user *u)
{
    int rc = what == MAKE_FILE ? mknodat(dir, name, S_IFREG | 0644, 0)
                               : mkdirat(dir, name, 0755);
    if (rc == 0 && u->must_switch) {
        rc = fchownat(dir, name, u->uid, u->gid, AT_SYMLINK_NOFOLLOW);
    }
    return rc < 0 && errno != EEXIST ? -errno : 0;
}

/* Returns -ENOENT if the name is missing, and -EXDEV if it is a link that does not
 * provably stay below the base. */
static int step(struct walk *w, const char *name)
{
    struct stat st;
    int fd = openat(w->fd, name, O_PATH | O_CLOEXEC);
    if (fd < 0) {
        int rc = -errno;
        return rc == -ENOENT && fstatat(w->fd, name, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
                       S_ISLNK(st.st_mode)
                   ? -EXDEV
                   : rc;
    }
    close(w->fd);
    w->fd = fd;
    int rc = file_path_of(fd, w->at);
    return rc == 0 && mount_path_below(w->at, w->base) == NULL ? -EXDEV : rc;
}

/* The caller calls walk_end(), also after a failure. `user` is needed only to make
 * things. */
static int walk_to(struct walk *w,
                   const struct mount_place *p,
                   enum making what,
                   const struct plug_user *user)
{
    *w = (struct walk){
        .base = mu_xcalloc(PATH_MAX, 1), .at = mu_xalloc(PATH_MAX), .rest = p->below};
    w->fd = open(p->base, O_PATH | O_CLOEXEC);
    int rc = w->fd < 0 ? -errno : file_path_of(w->fd, w->base);
    memcpy(w->at, w->base, PATH_MAX);
    while (rc == 0 && w->rest[0] != '\0') {
        size_t len = strcspn(w->rest, "/");
        bool is_last = w->rest[len] == '\0';
        mu_auto_free char *name = mu_xstrndup(w->rest, len);
        rc = step(w, name);
        if (rc == -ENOENT && what != MAKE_NOTHING) {
            rc = make(w->fd, name, is_last ? what : MAKE_DIRECTORY, user);
            rc = rc == 0 ? step(w, name) : rc;
        }
        w->rest += rc < 0 ? 0 : is_last ? len : len + 1;
    }
    return rc;
}

static void walk_end(const struct walk *w)
{
    if (w->fd >= 0) {
        close(w->fd);
    }
    free(w->base);
    free(w->at);
}

static int refuse(const struct planned_mount *m, int rc, struct mu_error *err)
{
    const struct mount_place *p = &m->source;
    const char *where = p->way != NULL ? "the sandbox" : "its volume";
    if (rc == -EXDEV) {
        return mu_fail(err, MU_E_INVALID,
                       "volume '%.60s': the path '%.60s' has a symbolic link that leads "
                       "out of %s, or to nothing. Remove the link",
                       m->container_path, p->below, where);
    }
    return mu_fail(err, rc, "volume '%.60s': the path '%.60s' in %s%s: %s",
                   m->container_path, p->below, where,
                   p->is_read_only ? ", which is read-only" : "", mu_strerror(rc));
}

/* The caller frees *out_path. *out_subpath is set only for a subpath of a volume, and
 * points into it. */
static int find_source(const struct planned_mount *m,
                       const struct plug_user *user,
                       char **out_path,
                       const char **out_subpath,
                       struct mu_error *err)
{
    const struct mount_place *p = &m->source;
    if (p->base == NULL || p->below[0] == '\0') {
        *out_path = mu_xstrdup(p->base);
        return 0;
    }
    /* In a sandbox, the containerizer creates what is missing. It knows better whom that
     * must belong to, because an image may name the user. */
    bool is_sandbox = p->way != NULL;
    struct walk w = {0};
    int rc = walk_to(&w, p, is_sandbox || p->is_read_only ? MAKE_NOTHING : MAKE_DIRECTORY,
                     user);
    rc = rc == -ENOENT && is_sandbox && w.fd >= 0 ? 0 : rc;
    if (rc == 0) {
        mu_auto_free char *path =
            mu_xasprintf("%s%s%s", w.at, w.rest[0] != '\0' ? "/" : "", w.rest);
        mu_auto_free char *below = mu_xstrdup(mount_path_below(path, w.base));
        *out_path =
            mount_place_format(&(struct mount_place){p->base, below, p->way, false});
        if (!is_sandbox && below[0] != '\0') {
            *out_subpath = *out_path + strlen(*out_path) - strlen(below);
        }
    }
    walk_end(&w);
    return rc < 0 ? refuse(m, rc, err) : 0;
}

/* A containerizer cannot create a mount point in a mount that is read-only, or at an
 * absolute path of a container without an image. */
static void make_point(const struct planned_mount *m,
                       const char *source,
                       const struct plug_user *user)
{
    /* A relative source may not exist yet, so its kind is unknown. */
    if (source == NULL || source[0] != '/' || m->point.base == NULL ||
        m->point.is_read_only) {
        return;
    }
    struct stat st;
    bool is_file = stat(source, &st) == 0 && !S_ISDIR(st.st_mode);
    struct walk w = {0};
    /* If the mount point stays missing, the containerizer reports it. */
    (void)walk_to(&w, &m->point, is_file ? MAKE_FILE : MAKE_DIRECTORY, user);
    walk_end(&w);
}

/* Mark the directory that m is going to cover, if fetched files have created it. */
static void mark_covered(const struct planned_mount *m, const char *sandbox)
{
    if (m->container_path[0] == '/' || m->source.base == NULL || m->source.way != NULL) {
        return;
    }
    mu_auto_free char *base = mu_xstrdup(sandbox);
    const struct mount_place point = {.base = base, .below = m->container_path};
    struct walk w = {0};
    if (walk_to(&w, &point, MAKE_NOTHING, NULL) == 0) {
        /* Without the mark, the sandbox is only kept for longer than necessary. */
        (void)mknodat(w.fd, MOUNT_COVERED_MARK, S_IFREG | 0644, 0);
    }
    walk_end(&w);
}

int mount_paths_resolve(struct mu_task_info *task,
                        const char *sandbox,
                        struct mu_error *err)
{
    struct mount_plan plan;
    struct plug_user user = {0};
    int rc = mount_plan_make(task, sandbox, &plan, err);
    rc = rc == 0 ? sandbox_find_user(task->command.user, task->container.image != NULL,
                                     &user, err)
                 : rc;
    for (size_t i = 0; rc == 0 && i < plan.mounts.count; i++) {
        mark_covered(&plan.mounts.v[i], sandbox);
    }
    struct mu_volumes *out = &task->container.volumes;
    mu_volumes_release(out);
    mu_pairs_release(&task->subpaths);
    for (size_t i = 0; rc == 0 && i < plan.mounts.count; i++) {
        const struct planned_mount *m = &plan.mounts.v[i];
        mu_auto_free char *source = NULL;
        const char *subpath = NULL;
        rc = find_source(m, &user, &source, &subpath, err);
        mu_pairs_add(&task->subpaths, subpath != NULL ? m->source.base : "",
                     subpath != NULL ? subpath : "");
        /* The engine fills only a volume that is empty, and then makes the mount point.
         */
        if (mu_pairs_get(&task->labels, PLUG_LABEL_FILLS) == NULL || m->is_in_files ||
            m->point.base == NULL || m->point.way != NULL ||
            !plug_is_empty_directory(m->point.base)) {
            make_point(m, source, &user);
        }
        (void)mu_volumes_add(out, m->container_path, source, m->read_only);
    }
    /* An external volume and its mount are recognised by their equal container paths. */
    for (size_t i = 0; i < task->externals.count; i++) {
        char **path = &task->externals.v[i].container_path;
        mu_auto_free char *written = *path;
        *path = mount_path_clean(written);
    }
    mount_plan_release(&plan);
    return rc;
}

void mount_paths_unpin(const char *work_dir, const char *container)
{
    mu_auto_free char *directory = plug_pins_directory(work_dir, container);
    plug_pins_remove(directory);
}

int mount_paths_pin(struct mu_task_info *task,
                    const char *work_dir,
                    const char *container,
                    struct mu_error *err)
{
    mu_auto_free char *directory = plug_pins_directory(work_dir, container);
    plug_pins_remove(directory); /* an earlier agent may have begun this launch */
    for (size_t i = 0; i < task->container.volumes.count; i++) {
        const struct mu_pair *subpath = mu_task_subpath(task, i);
        if (subpath == NULL) {
            continue;
        }
        struct mu_volume *v = &task->container.volumes.v[i];
        mu_auto_free char *pin = mu_xasprintf("%s/%zu", directory, i);
        int fd = plug_subpath_open(subpath->key, subpath->value, false);
        int rc = fd < 0 ? fd : plug_pin(fd, pin);
        plug_close(fd);
        if (rc == -ELOOP) {
            return mu_fail(
                err, rc,
                "volume '%.60s': its path has become a symbolic link. Remove the link",
                v->container_path);
        }
        if (rc < 0) {
            return mu_fail(err, rc, "volume '%.60s': %s%s", v->container_path,
                           mu_strerror(rc), fd < 0 ? "" : ": " PLUG_PINS_ADVICE);
        }
        mu_text_set(&v->host_path, pin);
    }
    return 0;
}
