/* See sandbox.h.
 *
 * A job occupies a worker thread from start to finish. The worker creates the directory,
 * and then waits for the fetcher process. The loop thread owns a pipe to the fetcher, and
 * closes it to stop the fetcher. The loop thread also reads the progress from memory that
 * it shares with the fetcher. */
#include "agent/driver/sandbox.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/driver/disk/remove_tree.h"
#include "agent/driver/disk/volumes.h"
#include "agent/driver/fetch/launch.h"
#include "agent/driver/mounts/plan.h"
#include "base/alloc.h"
#include "common/users.h"
#include "domain/resource_forms.h"
#include "system/file.h"
#include "system/log_sinks.h"

struct sandbox_job {
    const struct mu_host *host;
    char *dir, *user, *fetched;
    bool has_image;
    struct mu_uris uris;
    char *work_dir;
    struct mu_resources resources, shared, borrowed; /* with the persistent volumes */
    struct fetcher *fetcher;
    struct fetch_map map; /* empty if there are no URIs */
    bool has_fetched;     /* the fetcher was started */
    int life[2];          /* pipe to the fetcher; -1: closed */
    bool is_cancelled;
    int status;
    struct mu_error err;
    sandbox_cb cb;
    void *arg;
};

/* ---- the directory, on a worker ---- */

/* Create a file for the task's output. The containerizer appends to it. An earlier
 * attempt to start the same container may have left anything under this name, so do not
 * follow links, and change the owner only if it is a plain file. */
static int make_output(const struct sandbox_job *p,
                       const struct fetch_user *user,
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
                          const struct fetch_user *user,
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

/* An older agent with a strict umask has made directories that other users cannot pass.
 * A task without an image reaches its sandbox through them. */
static void open_the_way(const struct sandbox_job *p, const struct fetch_user *user)
{
    const char *rest = mount_path_below(p->dir, p->work_dir);
    int fd = rest != NULL ? open(p->work_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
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

/* The tasks of a group share the volumes of their executor. So the first user keeps such
 * a volume, and the containerizer lets the others in (common/handover.h). A volume
 * that was created as shared is left to the containerizer altogether. */
static int give_volumes(const struct sandbox_job *p,
                        const struct fetch_user *user,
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

static int make_sandbox(const struct sandbox_job *p,
                        const struct fetch_user *user,
                        struct mu_error *err)
{
    int rc = make_directory(p, user, p->dir, err);
    if (rc == 0 && user->must_switch && !p->has_image && p->work_dir != NULL) {
        open_the_way(p, user);
    }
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

/* ---- the files ---- */

/* The current URI for a status message. User and password are hidden, because more people
 * can read a task's messages than its definition. The caller releases the buffer. */
static struct mu_buf shown_uri(const struct sandbox_job *p, unsigned at)
{
    const char *uri = p->uris.v[at].uri;
    struct mu_buf shown;
    mu_buf_init(&shown, strlen(uri));
    (void)mu_buf_puts(&shown, uri);
    rt_hide_credentials(&shown);
    return shown;
}

static void work(void *arg)
{
    struct sandbox_job *p = arg;
    struct fetch_user user;
    p->status = fetch_find_user(p->user, p->has_image, &user, &p->err);
    if (p->status == 0) {
        p->status = make_sandbox(p, &user, &p->err);
    }
    if (p->fetched != NULL && take_fetched(p)) {
        return;
    }
    p->status = p->status < 0 ? p->status : make_output(p, &user, "stdout", &p->err);
    p->status = p->status < 0 ? p->status : make_output(p, &user, "stderr", &p->err);
    if (p->status < 0 || p->map.board == NULL) {
        return;
    }
    p->map.board->user = user;
    p->has_fetched = true;
    p->status = fetch_run(p->fetcher, &p->map, p->dir, p->life[0], &p->err);
    unsigned at = atomic_load(&p->map.board->at);
    if (p->status < 0 && at < p->uris.count) {
        struct mu_buf shown = shown_uri(p, at);
        (void)mu_wrap(&p->err, p->status, "fetch '%s'", mu_buf_str(&shown));
        mu_buf_release(&shown);
    }
}

/* ---- life ---- */

static void close_pipe(struct sandbox_job *p, int end)
{
    if (p->life[end] >= 0) {
        close(p->life[end]);
        p->life[end] = -1;
    }
}

static void finish(void *arg)
{
    struct sandbox_job *p = arg;
    if (p->is_cancelled) {
        p->status = mu_fail(&p->err, -ECANCELED, "sandbox '%s': cancelled", p->dir);
    }
    if (p->has_fetched) {
        fetcher_report(p->fetcher, p->host, p->map.board, p->dir);
    }
    if (p->has_fetched && !p->is_cancelled) {
        p->host->counter_add(p->host,
                             p->status < 0
                                 ? "containerizer/fetcher/task_fetches_failed"
                                 : "containerizer/fetcher/task_fetches_succeeded",
                             1);
    }
    /* The text is in p, so call the owner before p is freed. */
    p->cb(p->arg, p->status, p->status < 0 ? p->err.text : "");
    close_pipe(p, 0);
    close_pipe(p, 1);
    fetch_board_release(&p->map);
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
    if (p->uris.count > 0) {
        if (pipe2(p->life, O_CLOEXEC) < 0) {
            return mu_fail(&p->err, -errno, "sandbox '%s': %s", p->dir,
                           mu_strerror(-errno));
        }
        int rc = fetch_board_create(&p->map, p->fetcher, p->user, &p->uris, &p->err);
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
    p->life[0] = p->life[1] = -1;
    p->fetcher = wish->fetcher;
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
    /* Closing the pipe stops the fetcher, even if the fetcher only starts later. */
    close_pipe(p, 1);
}

/* ---- progress ---- */

static void put_size(struct mu_buf *out, uint64_t bytes)
{
    if (bytes < 10000) {
        (void)mu_buf_printf(out, "%" PRIu64 " bytes", bytes);
    } else if (bytes < 10000000) {
        (void)mu_buf_printf(out, "%" PRIu64 " kB", bytes / 1000);
    } else {
        (void)mu_buf_printf(out, "%" PRIu64 " MB", bytes / 1000000);
    }
}

uint64_t sandbox_progress(const struct sandbox_job *p, struct mu_buf *text)
{
    const struct fetch_board *b = p->map.board;
    unsigned at = b != NULL ? atomic_load(&b->at) : 0;
    if (b == NULL || at >= p->uris.count) {
        return 0;
    }
    uint64_t bytes = atomic_load(&b->bytes), size = atomic_load(&b->size);
    uint64_t unpacked = fetch_unpacked_bytes(b);
    struct mu_buf uri = shown_uri(p, at);
    if (unpacked > 0) {
        (void)mu_buf_printf(text, "unpacking '%s'", mu_buf_str(&uri));
    } else {
        (void)mu_buf_printf(text, "%s '%s': ",
                            atomic_load(&b->is_waiting)
                                ? "waiting for another task's download of"
                                : "fetching",
                            mu_buf_str(&uri));
        put_size(text, bytes);
        if (size > 0) {
            (void)mu_buf_puts(text, " of ");
            put_size(text, size);
        }
    }
    mu_buf_release(&uri);
    /* `bytes` starts at 0 for each URI. The index in the upper bits keeps the numbers of
     * two URIs apart. */
    return ((uint64_t)at << 48) + bytes + unpacked + atomic_load(&b->moved);
}
