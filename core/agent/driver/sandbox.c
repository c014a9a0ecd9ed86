/* See sandbox.h.
 *
 * A job occupies a worker thread from start to finish. The worker creates the directory,
 * and then waits for the fetcher. */
#include "agent/driver/sandbox.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include <muster/locked/agent_parts.h>

#include "agent/driver/disk/private.h"
#include "agent/driver/disk/remove_tree.h"
#include "agent/driver/disk/volumes.h"
#include "agent/driver/migration/modes.h"
#include "agent/driver/mounts/plan.h"
#include "base/alloc.h"
#include "containers/private_dirs.h"
#include "domain/resource_forms.h"
#include "system/file.h"

struct sandbox_job {
    const struct mu_host *host;
    char *dir, *user, *fetched;
    bool has_image, needs_admission;
    struct mu_uris uris;
    char *work_dir;
    struct mu_resources resources, shared, borrowed; /* with the persistent volumes */
    const struct mu_fetcher *fetcher;
    struct fetch_job *fetch; /* NULL: there are no URIs */
    bool is_cancelled;
    int status;
    struct mu_error err;
    sandbox_cb cb;
    void *arg;
};

/* ---- the directory, on a worker ---- */

int sandbox_find_user(const char *name,
                      bool has_image,
                      struct plug_user *out,
                      struct mu_error *err)
{
    *out = (struct plug_user){0};
    int rc = name != NULL && has_image
                 ? plug_user_find_in_image(name, NULL, NULL, out, err)
                 : plug_user_find(name, out, err);
    /* Only root can switch to another user. If the agent is not root, the containerizer
     * reports that problem later. */
    out->must_switch = out->must_switch && out->uid != 0 && geteuid() == 0;
    return rc == -EAGAIN ? 0 : rc;
}

/* Create a file for the task's output. The containerizer appends to it. An earlier
 * attempt to start the same container may have left anything under this name, so do not
 * follow links, and change the owner only if it is a plain file. */
static int make_output(const struct sandbox_job *p,
                       const struct plug_user *user,
                       const char *name,
                       struct mu_error *err)
{
    mu_auto_free char *path = mu_xasprintf("%s/%s", p->dir, name);
    const int flags = O_WRONLY | O_CREAT | O_APPEND | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC;
    int fd = open(path, flags, 0644);
    if (fd < 0) {
        return mu_fail(err, -errno, "make '%s': %s", path, mu_strerror(-errno));
    }
    struct stat st;
    int rc = 0;
    if (user->must_switch && fstat(fd, &st) == 0 && S_ISREG(st.st_mode) &&
        st.st_nlink == 1 && fchown(fd, user->uid, user->gid) < 0) {
        rc = mu_fail(err, -errno, "give '%s' to user '%s': %s", path, p->user,
                     mu_strerror(-errno));
    }
    close(fd);
    return rc;
}

/* Create a directory in which the task can create files. */
static int make_directory(const struct sandbox_job *p,
                          const struct plug_user *user,
                          const char *path,
                          struct mu_error *err)
{
    int rc = file_make_dirs(path, 0755, err);
    if (rc == 0 && user->must_switch && lchown(path, user->uid, user->gid) < 0) {
        rc = mu_fail(err, -errno, "give '%s' to user '%s': %s", path, p->user,
                     mu_strerror(-errno));
    }
    return rc;
}

/* The tasks of a group share the volumes of their executor. So the first user keeps such
 * a volume, and the containerizer lets the others in (containers/handover.h). A volume
 * that was created as shared is left to the containerizer altogether. */
static int give_volumes(const struct sandbox_job *p,
                        const struct plug_user *user,
                        const struct mu_resources *resources,
                        struct mu_error *err)
{
    int rc = volumes_check(p->work_dir, resources, err);
    struct mu_strings dirs = {0};
    struct mu_resources buffer = {0};
    volumes_directories(p->work_dir, resources_exclusive(resources, &buffer), &dirs);
    mu_resources_release(&buffer);
    for (size_t i = 0; rc == 0 && i < dirs.count && user->uid != PLUG_UNKNOWN_ID; i++) {
        struct stat st;
        if (resources != &p->shared || (lstat(dirs.v[i], &st) == 0 && st.st_uid == 0)) {
            /* The directory exists already, so this call only changes its owner. */
            rc = make_directory(p, user, dirs.v[i], err);
        }
    }
    mu_strings_release(&dirs);
    return rc;
}

/* If this fails, the task's launch reports the directory that it cannot enter. */
__attribute__((noinline)) static void
admit_user(const struct sandbox_job *p, const char *above_sandbox, uid_t uid)
{
    (void)plug_private_dir_admit(above_sandbox, uid);
    struct mu_strings dirs = {0};
    volumes_directories(p->work_dir, &p->resources, &dirs);
    volumes_directories(p->work_dir, &p->shared, &dirs);
    volumes_directories(p->work_dir, &p->borrowed, &dirs);
    for (size_t i = 0; i < dirs.count; i++) {
        struct plug_private_dir above;
        if (plug_private_dir_of_volume(dirs.v[i], &above)) {
            (void)plug_private_dir_admit(above.path, uid);
        }
    }
    mu_strings_release(&dirs);
}

/* Create the sandbox's directory below a private one. */
static int make_below_private(const struct sandbox_job *p,
                              const struct plug_user *user,
                              struct mu_error *err)
{
    struct plug_private_dir above;
    if (p->work_dir == NULL || !plug_private_dir_of_sandbox(p->dir, &above)) {
        return make_directory(p, user, p->dir, err);
    }
    int rc = private_make_dirs(above.path, p->dir, err);
    rc = rc == 0 ? make_directory(p, user, p->dir, err) : rc;
    if (rc == 0 && user->must_switch && !p->has_image) {
        modes_open_path(p->work_dir, above.path, user);
        if (p->needs_admission) {
            admit_user(p, above.path, user->uid);
        }
    }
    return rc;
}

static int make_sandbox(const struct sandbox_job *p,
                        const struct plug_user *user,
                        struct mu_error *err)
{
    int rc = make_below_private(p, user, err);
    rc = rc == 0 ? volumes_check(p->work_dir, &p->borrowed, err) : rc;
    rc = rc == 0 ? give_volumes(p, user, &p->resources, err) : rc;
    return rc == 0 ? give_volumes(p, user, &p->shared, err) : rc;
}

/* Replace the empty sandbox by the directory that was fetched ahead. That fails if the
 * two are on different file systems, or if an earlier attempt has left files. */
static bool take_fetched(const struct sandbox_job *p)
{
    static const atomic_bool never;
    if (p->status == 0 && rename(p->fetched, p->dir) == 0) {
        return true;
    }
    (void)!remove_tree(p->fetched, &never, NULL); /* or the agent's next start does */
    return false;
}

static void work(void *arg)
{
    struct sandbox_job *p = arg;
    struct plug_user user;
    p->status = sandbox_find_user(p->user, p->has_image, &user, &p->err);
    if (p->status == 0) {
        p->status = make_sandbox(p, &user, &p->err);
    }
    if (p->fetched != NULL && take_fetched(p)) {
        return;
    }
    p->status = p->status < 0 ? p->status : make_output(p, &user, "stdout", &p->err);
    p->status = p->status < 0 ? p->status : make_output(p, &user, "stderr", &p->err);
    if (p->status == 0 && p->fetch != NULL) {
        p->status = p->fetcher->run(p->fetch, &user, &p->err);
    }
}

/* ---- life ---- */

static void finish(void *arg)
{
    struct sandbox_job *p = arg;
    if (p->is_cancelled) {
        p->status = mu_fail(&p->err, -ECANCELED, "sandbox '%s': cancelled", p->dir);
    }
    if (p->fetch != NULL) {
        p->fetcher->end(mu_steal(&p->fetch));
    }
    /* The text is in p, so call the owner before p is freed. */
    p->cb(p->arg, p->status, p->status < 0 ? p->err.text : "");
    mu_uris_release(&p->uris);
    free(p->work_dir);
    mu_resources_release(&p->resources);
    mu_resources_release(&p->shared);
    mu_resources_release(&p->borrowed);
    free(p->dir);
    free(p->user);
    free(p->fetched);
    free(p);
}

static int begin(struct sandbox_job *p)
{
    void *instance = NULL;
    p->fetcher = p->host->find_interface(p->host, MU_FETCHER, &instance);
    if (p->uris.count > 0) {
        int rc = p->fetcher != NULL
                     ? p->fetcher->begin(instance, p->dir, p->user, &p->uris, &p->fetch,
                                         &p->err)
                     : mu_fail(&p->err, MU_E_UNSUPPORTED,
                               "the task has URIs to fetch, but the agent's extension "
                               "'fetcher' is switched off or not installed");
        if (rc < 0) {
            return rc;
        }
    }
    int rc = p->host->work(p->host, work, finish, p);
    return rc < 0 ? mu_fail(&p->err, rc, "sandbox '%s': no worker: %s", p->dir,
                            mu_strerror(rc))
                  : 0;
}

struct sandbox_job *sandbox_prepare(const struct mu_host *host,
                                    const struct sandbox_wish *wish,
                                    sandbox_cb cb,
                                    void *arg)
{
    struct sandbox_job *p = MU_NEW(struct sandbox_job);
    p->host = host;
    p->dir = mu_xstrdup(wish->dir);
    p->user = mu_xstrdup(wish->user);
    p->fetched = mu_xstrdup(wish->fetched);
    p->has_image = wish->has_image;
    p->needs_admission = wish->needs_admission;
    p->cb = cb;
    p->arg = arg;
    mu_uris_copy(&p->uris, wish->uris);
    if (wish->resources != NULL) {
        p->work_dir = mu_xstrdup(wish->work_dir);
        mu_resources_copy(&p->resources, wish->resources);
    }
    if (wish->shared != NULL) {
        mu_resources_copy(&p->shared, wish->shared);
    }
    if (wish->borrowed != NULL) {
        mu_resources_copy(&p->borrowed, wish->borrowed);
    }
    /* Do not assign the result to p->status directly, because the worker can set that
     * field before begin() returns. */
    int rc = begin(p);
    if (rc < 0) {
        p->status = rc;
        (void)host->timer_start(host, 0, finish, p);
    }
    return p;
}

void sandbox_cancel(struct sandbox_job *p)
{
    p->is_cancelled = true;
    if (p->fetch != NULL) {
        p->fetcher->cancel(p->fetch);
    }
}

uint64_t sandbox_progress(const struct sandbox_job *p, struct mu_buf *text)
{
    return p->fetch != NULL ? p->fetcher->progress(p->fetch, text) : 0;
}
