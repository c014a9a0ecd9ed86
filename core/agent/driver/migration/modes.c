/* See modes.h. */
#include "agent/driver/migration/modes.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/driver/disk/volumes.h"
#include "agent/driver/mounts/plan.h"
#include "base/alloc.h"
#include "containers/private_dirs.h"
#include "containers/sandboxes.h"

void modes_open_path(const char *work_dir, const char *dir, const struct plug_user *user)
{
    const char *rest = mount_path_below(dir, work_dir);
    int fd = rest != NULL ? open(work_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
    struct stat st;
    while (fd >= 0 && *rest != '\0' && fstat(fd, &st) == 0 && st.st_uid == 0) {
        bool is_member = false;
        for (size_t i = 0; i < user->group_count; i++) {
            is_member = is_member || user->groups[i] == st.st_gid;
        }
        mode_t needed = is_member ? S_IXGRP : S_IXOTH;
        if ((st.st_mode & needed) == 0) {
            (void)fchmod(fd, (st.st_mode & 07777) | needed); /* else the launch fails */
        }
        mu_auto_free char *name = mu_xstrndup(rest, strcspn(rest, "/"));
        rest += strlen(name);
        rest += strspn(rest, "/");
        int next = openat(fd, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
        close(fd);
        fd = next;
    }
    if (fd >= 0) {
        close(fd);
    }
}

/* ---- directories that must become private ---- */

struct closing {
    const struct mu_host *host;
    /* The real paths of the open directories above running tasks without an image. */
    struct mu_strings in_use;
};

static void warn_of_mode(const struct closing *c, const char *dir, int code)
{
    if (code < 0) {
        c->host->log(c->host, MU_WARN, "the permissions of a directory cannot be changed",
                     "dir=%s error=%s", dir, mu_strerror(code));
    }
}

/* Let the owner of `path` pass, unless the directory is private already. */
static void admit_owner(const struct closing *c, const char *dir, const char *path)
{
    struct stat st;
    if (stat(path, &st) == 0 && st.st_uid != geteuid() && plug_private_dir_is_open(dir)) {
        warn_of_mode(c, dir, plug_private_dir_admit(dir, st.st_uid));
    }
}

static void
admit_running_task(void *arg, const char *name, const struct mu_container_known *k)
{
    (void)name;
    struct closing *c = arg;
    struct plug_private_dir above;
    if (k->spec.task->container.image != NULL ||
        !plug_private_dir_of_sandbox(k->spec.sandbox, &above) ||
        !plug_private_dir_is_open(above.path)) {
        return;
    }
    mu_auto_free char *real = realpath(above.path, NULL);
    if (real != NULL) {
        mu_strings_add(&c->in_use, real);
    }
    admit_owner(c, above.path, k->spec.sandbox);
    /* Without a mount namespace, a volume is a link in the sandbox. */
    const struct mu_volumes *volumes = &k->spec.task->container.volumes;
    for (size_t i = 0; i < volumes->count; i++) {
        mu_auto_free char *point =
            mu_xasprintf("%s/%s", k->spec.sandbox, volumes->v[i].container_path);
        mu_auto_free char *target = realpath(point, NULL);
        if (target != NULL && plug_private_dir_of_volume(target, &above)) {
            admit_owner(c, above.path, k->spec.sandbox);
        }
    }
}

/* A task that starts as root may have switched to another user, as nginx does. A process
 * that works in the sandbox is past the private directory anyway. */
static void admit_switched_users(const struct closing *c)
{
    struct mu_strings pids = plug_names_in("/proc", ".");
    for (size_t i = 0; i < pids.count; i++) {
        mu_auto_free char *process = mu_xasprintf("/proc/%s", pids.v[i]);
        mu_auto_free char *link = mu_xasprintf("%s/cwd", process);
        char cwd[PATH_MAX] = "";
        (void)!readlink(link, cwd, sizeof(cwd) - 1); /* an empty path matches nothing */
        for (size_t k = 0; k < c->in_use.count; k++) {
            if (mount_path_below(cwd, c->in_use.v[k]) != NULL) {
                admit_owner(c, c->in_use.v[k], process);
            }
        }
    }
    mu_strings_release(&pids);
}

/* NOLINTNEXTLINE(misc-no-recursion): there are three levels */
static void close_executors(const struct closing *c, const char *dir, size_t level)
{
    static const char *const subs[] = {"slaves", "frameworks", "executors"};
    if (level == MU_COUNT_OF(subs)) {
        warn_of_mode(c, dir, plug_private_dir_close(dir));
        return;
    }
    struct mu_strings names = plug_names_in(dir, subs[level]);
    for (size_t i = 0; i < names.count; i++) {
        mu_auto_free char *path = mu_xasprintf("%s/%s/%s", dir, subs[level], names.v[i]);
        close_executors(c, path, level + 1);
    }
    mu_strings_release(&names);
}

static void
close_volumes(const struct closing *c, const struct agent *machine, const char *work_dir)
{
    mu_auto_free char *own = mu_xasprintf("%s/volumes", work_dir);
    warn_of_mode(c, own, plug_private_dir_close(own));
    struct mu_strings dirs = {0};
    volumes_directories(work_dir, agent_reserved(machine), &dirs);
    for (size_t i = 0; i < dirs.count; i++) {
        struct plug_private_dir above;
        if (plug_private_dir_of_volume(dirs.v[i], &above)) {
            warn_of_mode(c, above.path, plug_private_dir_close(above.path));
        }
    }
    mu_strings_release(&dirs);
}

void modes_close_old(const struct mu_host *host,
                     const struct agent *machine,
                     const char *work_dir)
{
    struct closing c = {.host = host};
    /* Only root runs tasks of other users. */
    if (geteuid() == 0) {
        (void)agent_known(machine, admit_running_task, &c);
    }
    if (c.in_use.count > 0) {
        admit_switched_users(&c);
    }
    close_volumes(&c, machine, work_dir);
    close_executors(&c, work_dir, 0);
    mu_strings_release(&c.in_use);
}
