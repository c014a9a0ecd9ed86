#include "handover.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <search.h>
#include <sys/stat.h>
#include <unistd.h>

#include "kit/alloc.h"
#include "kit/files.h"
#include "nest.h"
#include "private_dirs.h"
#include "subpaths.h"

enum {
    /* Each level of the walk holds a descriptor. */
    HANDOVER_DEPTH_MAX = 200,
    OPEN_DIRECTORY = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC,
};

struct handover {
    uid_t uid;
    gid_t gid;
    struct stat sandbox; /* as the agent has left it */
    bool is_in_group;
    bool is_shared; /* the directories that are given now belong to a shared volume */
    void *links;    /* a tree of struct linked_file */
    int status;
    struct mu_error *err;
};

static void note_failure(struct handover *h, int code, const char *path)
{
    if (code < 0 && h->status == 0) {
        h->status = mu_fail(h->err, code, "give '%s' to the user id %u: %s", path,
                            (unsigned)h->uid, mu_strerror(code));
    }
}

static bool is_mount_root(int fd)
{
    struct statx st;
    return statx(fd, "", AT_EMPTY_PATH, 0, &st) == 0 &&
           (st.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
}

/* Return the next name other than "." and "..", or NULL. */
static const char *next_name(DIR *dir)
{
    const struct dirent *e;
    do {
        /* NOLINTNEXTLINE(concurrency-mt-unsafe): this thread alone reads dir */
        e = readdir(dir);
    } while (e != NULL && (strcmp(e->d_name, ".") == 0 || strcmp(e->d_name, "..") == 0));
    return e != NULL ? e->d_name : NULL;
}

static DIR *list_directory(int fd)
{
    int own = openat(fd, ".", OPEN_DIRECTORY);
    DIR *dir = own >= 0 ? fdopendir(own) : NULL;
    if (dir == NULL) {
        plug_close(own);
    }
    return dir;
}

/* ---- the sandbox ---- */

struct linked_file {
    ino_t inode;
    nlink_t seen;
};

static int compare_inodes(const void *a, const void *b)
{
    const struct linked_file *x = a, *y = b;
    return (x->inode > y->inode) - (x->inode < y->inode);
}

/* A file with several names may also be a file of the host. So it changes its owner only
 * when the walk has met all its names. */
static bool is_last_link(struct handover *h, const struct stat *st)
{
    if (st->st_nlink <= 1) {
        return true;
    }
    struct linked_file *file = PLUG_NEW(struct linked_file);
    file->inode = st->st_ino;
    struct linked_file **known = tsearch(file, &h->links, compare_inodes);
    if (known == NULL || *known != file) {
        free(file);
    }
    return known != NULL && ++(*known)->seen == st->st_nlink;
}

/* fd may be an O_PATH descriptor. A directory comes after its content, so that the new
 * owner cannot disturb the walk, and so that an interrupted walk is repeated. */
static void give_tree(struct handover *h, int fd, const char *name, unsigned depth)
{
    struct stat st;
    if (fstat(fd, &st) < 0 || st.st_uid != h->sandbox.st_uid ||
        st.st_dev != h->sandbox.st_dev || (depth > 0 && is_mount_root(fd))) {
        return;
    }
    if (S_ISDIR(st.st_mode)) {
        DIR *dir = depth < HANDOVER_DEPTH_MAX ? list_directory(fd) : NULL;
        if (dir == NULL) {
            note_failure(h, depth < HANDOVER_DEPTH_MAX ? -errno : -ENAMETOOLONG, name);
            return;
        }
        for (const char *inner = next_name(dir); inner != NULL; inner = next_name(dir)) {
            int next = openat(fd, inner, O_PATH | O_NOFOLLOW | O_CLOEXEC);
            note_failure(h, next < 0 ? -errno : 0, inner);
            if (next >= 0) {
                give_tree(h, next, inner, depth + 1);
            }
            plug_close(next);
        }
        (void)closedir(dir); /* nothing was written */
    } else if (S_ISCHR(st.st_mode) || S_ISBLK(st.st_mode) || !is_last_link(h, &st)) {
        return;
    }
    note_failure(h, fchownat(fd, "", h->uid, h->gid, AT_EMPTY_PATH) < 0 ? -errno : 0,
                 name);
}

/* ---- volumes ---- */

static bool is_empty_directory(int fd)
{
    DIR *dir = list_directory(fd);
    bool is_empty = dir != NULL && next_name(dir) == NULL;
    if (dir != NULL) {
        (void)closedir(dir); /* nothing was written */
    }
    return is_empty;
}

static void give_directory(struct handover *h, int fd, const char *path)
{
    /* The tasks of a group start at the same time, and only one may become the owner. A
     * lock on the directory would not do, because a running task could hold it. */
    static pthread_mutex_t turn = PTHREAD_MUTEX_INITIALIZER;
    struct stat st;
    bool has_others = h->is_in_group || h->is_shared;
    (void)pthread_mutex_lock(&turn);
    if (fstat(fd, &st) < 0 || st.st_uid == h->uid) {
        /* There is nothing to do. */
    } else if ((st.st_uid == 0 && (!h->is_shared || is_empty_directory(fd))) ||
               st.st_uid == PLUG_UNKNOWN_ID ||
               (!has_others &&
                (st.st_uid == h->sandbox.st_uid || is_empty_directory(fd)))) {
        /* A group that an operator has chosen stays. */
        bool is_chosen = st.st_uid == 0 && st.st_gid != 0;
        note_failure(
            h, fchown(fd, h->uid, is_chosen ? st.st_gid : h->gid) < 0 ? -errno : 0, path);
    } else if (has_others && (st.st_mode & S_IXOTH) != 0) {
        note_failure(h, plug_acl_allow(fd, h->uid, 7), path);
    } else if (has_others && h->status == 0) {
        /* An entry would show as the group's right to write. Programs such as PostgreSQL
         * then refuse to start. */
        h->status = mu_fail(h->err, -EPERM,
                            "the user id %u has closed '%s' to others, and the task runs "
                            "as %u. Give that user a subdirectory of the volume",
                            (unsigned)st.st_uid, path, (unsigned)h->uid);
    } else if (h->status == 0) {
        h->status =
            mu_fail(h->err, -EPERM,
                    "'%s' has data of the user id %u, and the task runs as %u. If "
                    "the task needs this data, change its owner with chown -R",
                    path, (unsigned)st.st_uid, (unsigned)h->uid);
    }
    (void)pthread_mutex_unlock(&turn);
}

/* Go down from the directory `at`, create what is missing, and close `at`. The path may
 * also name a file. The containerizer reports a path that cannot be mounted. */
static void
give_path(struct handover *h, int at, const char *below, const struct mu_volume *v)
{
    for (const char *p = below + strspn(below, "/"); at >= 0 && *p != '\0';
         p += strspn(p, "/")) {
        mu_auto_free char *name = mu_xstrndup(p, strcspn(p, "/"));
        p += strlen(name);
        int next = -1;
        if (strcmp(name, "..") != 0 && strcmp(name, ".") != 0) {
            (void)mkdirat(at, name, 0755); /* it usually exists */
            next = openat(at, name, OPEN_DIRECTORY);
        }
        plug_close(at);
        at = next;
        if (at >= 0 && is_mount_root(at)) {
            break;
        }
        if (at >= 0 && !v->read_only) {
            give_directory(h, at, v->host_path);
        }
    }
    plug_close(at);
}

/* If `path` is `dir` or lies below it, return the rest of the path. */
static const char *rest_below(const char *path, const char *dir)
{
    size_t len = strlen(dir);
    return strncmp(path, dir, len) == 0 && (path[len] == '/' || path[len] == '\0')
               ? path + len
               : NULL;
}

/* The sandbox of the executor, if this is the sandbox of a nested container. Otherwise
 * NULL. */
static char *parent_sandbox(const char *sandbox)
{
    mu_auto_free char *path = plug_strdup(sandbox);
    char *end = strrchr(path, '/');
    const size_t len = strlen("/tasks");
    if (end == NULL || (size_t)(end - path) < len ||
        memcmp(end - len, "/tasks", len) != 0) {
        return NULL;
    }
    *(end - len) = '\0';
    return plug_nest_swap(path, strlen(path), false) ? mu_steal(&path) : NULL;
}

/* The agent's copy of one of the task's `files`, in a directory of the agent's own. */
static void give_copy(struct handover *h, const char *path)
{
    struct stat st;
    if (lstat(path, &st) == 0 && S_ISREG(st.st_mode)) {
        note_failure(h, lchown(path, h->uid, h->gid) < 0 ? -errno : 0, path);
    }
}

static void give_volume(struct handover *h,
                        const struct mu_task_info *task,
                        const char *sandbox,
                        const struct mu_volume *v)
{
    const char *shared = h->is_in_group ? rest_below(v->host_path, "../..") : NULL;
    mu_auto_free char *parent = parent_sandbox(sandbox);
    const char *of_parent = parent != NULL ? rest_below(v->host_path, parent) : NULL;
    if (of_parent != NULL) {
        give_path(h, open(parent, OPEN_DIRECTORY), of_parent, v);
    } else if (shared != NULL) {
        /* The executor's sandbox holds the sandboxes of the group below "tasks". */
        if (rest_below(shared, "/tasks") == NULL) {
            mu_auto_free char *executor = plug_format("%s/../..", sandbox);
            give_path(h, open(executor, OPEN_DIRECTORY), shared, v);
        }
    } else if (v->host_path[0] != '/') {
        give_path(h, open(sandbox, OPEN_DIRECTORY), v->host_path, v);
    }
    for (size_t i = 0; !v->read_only && i < task->own_volumes.count; i++) {
        const char *base = task->own_volumes.v[i];
        const char *below = rest_below(v->host_path, base);
        int fd = below != NULL ? open(base, OPEN_DIRECTORY) : -1;
        if (fd >= 0) {
            for (size_t k = 0; k < task->shared_volumes.count; k++) {
                h->is_shared =
                    h->is_shared || strcmp(task->shared_volumes.v[k], base) == 0;
            }
            give_directory(h, fd, base);
            give_path(h, fd, below, v);
            h->is_shared = false;
        }
    }
}

int plug_hand_over(const struct mu_task_info *task,
                   const char *sandbox,
                   const struct plug_user *user,
                   struct mu_error *err)
{
    if (!user->must_switch || user->uid == 0 || geteuid() != 0) {
        return 0;
    }
    struct handover h = {.uid = user->uid,
                         .gid = user->gid,
                         .is_in_group = task->group.s[0] != '\0',
                         .err = err};
    int fd = open(sandbox, OPEN_DIRECTORY);
    if (fd < 0 || fstat(fd, &h.sandbox) < 0) {
        note_failure(&h, -errno, sandbox);
        plug_close(fd);
        return h.status;
    }
    if (h.sandbox.st_uid != h.uid || h.sandbox.st_gid != h.gid) {
        give_tree(&h, fd, sandbox, 0);
        tdestroy(h.links, free);
    }
    plug_close(fd);
    for (size_t i = 0; i < task->container.volumes.count; i++) {
        struct mu_volume v = task->container.volumes.v[i];
        mu_auto_free char *source = plug_volume_source(task, i);
        v.host_path = source;
        /* A volume without a host path is the sandbox's directory of the same name. */
        if (v.host_path == NULL || v.host_path[0] == '\0') {
            v.host_path = v.container_path + strspn(v.container_path, "/");
        }
        give_volume(&h, task, sandbox, &v);
    }
    for (size_t i = 0; task->files.count > 0 && i < task->own_volumes.count; i++) {
        give_copy(&h, task->own_volumes.v[i]);
    }
    return h.status;
}
