/* See secrets.h. */
#include "agent/driver/secrets.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/driver/disk/remove_tree.h"
#include "agent/driver/mounts/plan.h"
#include "agent/driver/sandbox.h"
#include "apps/task_files.h"
#include "base/alloc.h"
#include "base/base64.h"
#include "system/file.h"

#define STORED "stored.%zu" /* with the index in secret_versions */

/* True if path is below dir. Both are real paths without links. */
static bool is_inside(const char *path, const char *dir)
{
    /* "/" is the only real path that ends with a slash. */
    size_t len = strcmp(dir, "/") == 0 ? 0 : strlen(dir);
    return strncmp(path, dir, len) == 0 && path[len] == '/';
}

/* Find the real path of a secret. Symbolic links within dir are allowed, because some
 * tools replace all secrets at once by pointing one link to a new directory. */
static int find_file(const struct secret_places *at,
                     const char *source,
                     char **out_path,
                     struct mu_error *err)
{
    for (size_t i = 0; i < at->stored->count; i++) {
        if (strcmp(at->stored->v[i].key, source) == 0) {
            *out_path =
                mu_xasprintf(TASK_FILES "/%s/" STORED, at->work_dir, at->container, i);
            return 0;
        }
    }
    const char *dir = at->dir;
    if (dir == NULL) {
        return mu_fail(err, MU_E_UNSUPPORTED, "this agent has no --secrets_dir");
    }
    /* A source may begin with '/', which stands for dir. */
    mu_auto_free char *framed = mu_xasprintf("/%s/", source);
    if (strstr(framed, "/../") != NULL) {
        return mu_fail(err, MU_E_INVALID,
                       "its source is not a path below the agent's --secrets_dir");
    }
    mu_auto_free char *path = mu_xasprintf("%s/%s", dir, source);
    mu_auto_free char *top = realpath(dir, NULL);
    mu_auto_free char *real = top == NULL ? NULL : realpath(path, NULL);
    if (real == NULL) {
        int code = -errno;
        return mu_fail(err, code, "%s below the agent's --secrets_dir",
                       mu_strerror(code));
    }
    if (!is_inside(real, top)) {
        return mu_fail(err, MU_E_INVALID,
                       "a link leads out of the agent's --secrets_dir");
    }
    *out_path = mu_steal(&real);
    return 0;
}

/* buf has room for max + 1 bytes, so that a file that is too long shows. */
static int read_secret(const struct secret_places *at,
                       const char *source,
                       char *buf,
                       size_t max,
                       size_t *out_len,
                       struct mu_error *err)
{
    mu_auto_free char *path = NULL;
    int rc = find_file(at, source, &path, err);
    if (path == NULL) {
        return rc;
    }
    /* O_NONBLOCK: opening a pipe must not block the agent. */
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    if (fd < 0) {
        int code = -errno;
        return mu_fail(err, code, "%s", mu_strerror(code));
    }
    struct stat st;
    if (fstat(fd, &st) < 0 || !S_ISREG(st.st_mode)) {
        rc = mu_fail(err, MU_E_INVALID, "it is not a regular file");
    } else if ((rc = file_read_all(fd, buf, max + 1, out_len)) < 0) {
        rc = mu_fail(err, rc, "%s", mu_strerror(rc));
    } else if (*out_len > max) {
        rc = mu_fail(err, -E2BIG, "it is longer than %zu KiB", max / 1024);
    }
    (void)close(fd); /* nothing was written */
    return rc;
}

static int read_value(const struct secret_places *at,
                      const char *source,
                      char *buf,
                      struct mu_error *err)
{
    size_t len = 0;
    int rc = read_secret(at, source, buf, SECRETS_VALUE_MAX, &len, err);
    if (rc < 0) {
        return rc;
    }
    if (memchr(buf, '\0', len) != NULL) {
        return mu_fail(
            err, MU_E_INVALID,
            "it contains a zero byte, which an environment variable cannot hold");
    }
    /* Editors and `echo` add a newline at the end, which does not belong to the
     * secret. OpenSSH refuses its keys without it. */
    static const char ssh_end[] = "\n-----END OPENSSH PRIVATE KEY-----\n";
    bool is_ssh_key = len >= strlen(ssh_end) &&
                      memcmp(buf + len - strlen(ssh_end), ssh_end, strlen(ssh_end)) == 0;
    if (len > 0 && buf[len - 1] == '\n' && !is_ssh_key) {
        len -= len > 1 && buf[len - 2] == '\r' ? 2 : 1;
    }
    buf[len] = '\0';
    return 0;
}

int secrets_add(const struct secret_places *at,
                const struct mu_pairs *secret_env,
                struct mu_pairs *env,
                struct mu_error *err)
{
    if (secret_env->count == 0) {
        return 0;
    }
    if (at->dir == NULL && at->stored->count == 0) {
        return mu_fail(err, MU_E_UNSUPPORTED,
                       "the task needs secret '%s', but this agent has no --secrets_dir",
                       secret_env->v[0].value);
    }
    mu_auto_free char *buf = mu_xcalloc(1, SECRETS_VALUE_MAX + 1);
    int rc = 0;
    for (size_t i = 0; i < secret_env->count && rc == 0; i++) {
        const struct mu_pair *e = &secret_env->v[i];
        /* mu_pairs_set() copies the value, so all secrets can use the same buffer. */
        rc = read_value(at, e->value, buf, err);
        if (rc < 0) {
            rc = mu_wrap(err, rc, "secret '%s' of variable %s", e->value, e->key);
        } else {
            mu_pairs_set(env, e->key, buf);
        }
    }
    /* The compiler could leave out a memset(), because buf is freed next. */
    explicit_bzero(buf, SECRETS_VALUE_MAX + 1);
    return rc;
}

/* ---- files ---- */

struct provision {
    const struct secret_places *at;
    const char *sandbox, *own; /* own: the directory of the copies */
    struct mu_task_info *task;
    struct plug_user user;
    size_t first_copy; /* its index in the task's volumes */
    bool can_mount, would_hide_mount;
};

/* Write a file of the given kind to dir/path. */
static int write_content(const struct provision *p,
                         const struct mu_task_file *f,
                         const char *dir,
                         struct file_content c,
                         struct mu_error *err)
{
    MU_AUTO_BUF(bytes, SECRETS_FILE_MAX);
    mu_auto_free char *secret = NULL;
    int rc = 0;
    c.data = f->source;
    c.len = strlen(f->source);
    if (f->kind == MU_FILE_SECRET) {
        c.data = secret = mu_xalloc(SECRETS_FILE_MAX + 1);
        c.len = 0;
        rc = read_secret(p->at, f->source, secret, SECRETS_FILE_MAX, &c.len, err);
    } else if (f->kind == MU_FILE_BASE64) {
        rc = base64_decode(c.data, c.len, BASE64_PADDED, &bytes);
        rc = rc < 0 ? mu_fail(err, rc, "it is not Base64, or longer than 1 MiB") : 0;
        c.data = mu_buf_str(&bytes);
        c.len = bytes.len;
    }
    rc = rc < 0 ? rc : file_place(dir, f->path, &c, err);
    char *decoded = secret != NULL ? secret : bytes.data;
    if (decoded != NULL) {
        explicit_bzero(decoded, c.len);
    }
    return rc;
}

/* If the innermost mount above `path` is a folder of the task's files, return the place
 * of `path` in its copy. Otherwise return the place for a new copy. */
static char *place_copy(const struct provision *p, const char *path, size_t index)
{
    const struct mu_volumes *mounts = &p->task->container.volumes;
    const char *rest = path, *folder = NULL;
    for (size_t k = 0; k < mounts->count; k++) {
        const struct mu_volume *v = &mounts->v[k];
        const char *below =
            v->container_path != NULL ? mount_path_below(path, v->container_path) : NULL;
        if (below != NULL && below > rest && below[0] != '\0') {
            rest = below;
            folder = k >= p->first_copy ? v->host_path : NULL;
        }
    }
    return folder != NULL ? mu_xasprintf("%s/%s", folder, rest)
                          : mu_xasprintf("%s/%zu", p->own, index);
}

/* Without a mode, every user may read the file, because a program may change its user.
 * The directories above a copy keep the host's users out. */
static int provide_file(const struct provision *p, size_t i, struct mu_error *err)
{
    struct mu_task_info *t = p->task;
    struct mu_task_file f = t->files.v[i];
    const char *path = f.path, *owner = plug_file_owner(&t->files, i);
    bool is_folder = f.kind == MU_FILE_FOLDER;
    struct file_content c = {.mode = f.mode != 0 ? f.mode & 0777
                                     : is_folder ? 0755
                                                 : 0444,
                             .is_link = f.kind == MU_FILE_LINK,
                             .is_directory = is_folder,
                             .has_owner = p->user.must_switch,
                             .uid = p->user.uid,
                             .gid = p->user.gid};
    if (path[0] != '/' && (owner != NULL || f.kind >= MU_FILE_FOLDER)) {
        return mu_fail(err, MU_E_INVALID,
                       "a directory, link or owner needs an absolute path");
    }
    if (geteuid() != 0) {
        c.mode |= is_folder ? S_IRWXU : 0; /* the agent must fill and remove it */
    } else if (owner != NULL) {
        c.has_owner = plug_file_owner_parse(owner, &c.uid, &c.gid);
    }
    if (f.kind != MU_FILE_SECRET && path[0] != '/') {
        return write_content(p, &f, p->sandbox, c, err);
    }
    mu_auto_free char *copy = place_copy(p, path, i);
    f.path = copy + strlen(p->own) + 1;
    bool is_mounted = strchr(f.path, '/') == NULL;
    /* A mount would follow the link on the host. */
    if (c.is_link && is_mounted) {
        return mu_fail(err, MU_E_INVALID, "a link must lie in a directory of 'files'");
    }
    int rc = write_content(p, &f, p->own, c, err);
    /* An agent that cannot mount makes a link. The routes for files do not follow it,
     * because it leaves the sandbox. */
    if (rc == 0 && !p->can_mount && path[0] != '/' && !p->user.must_switch &&
        t->container.image == NULL && t->container.type != MU_CONTAINER_DOCKER) {
        return file_place(p->sandbox, path,
                          &(struct file_content){.data = copy, .is_link = true}, err);
    }
    if (is_mounted) {
        (void)mu_volumes_add(&t->container.volumes, path, copy, true);
    }
    /* The regular files among own_volumes go to the image's user. */
    if (is_folder ? is_mounted : owner == NULL && !c.is_link) {
        mu_strings_add(&t->own_volumes, copy);
    }
    return rc;
}

/* Would a mount on `dir` appear on the host? If the agent runs in a container or in a
 * sandbox of systemd, a Docker engine would not see it, and neither would the next agent.
 * In a container, the work directory is a mount of its own. */
static bool does_host_see_mounts(const char *dir)
{
    struct statx at, root;
    struct stat own, first;
    if (statx(AT_FDCWD, dir, 0, STATX_MNT_ID, &at) < 0 ||
        statx(AT_FDCWD, "/", 0, STATX_MNT_ID, &root) < 0 ||
        (at.stx_mask & STATX_MNT_ID) == 0) {
        return false;
    }
    bool is_on_root = at.stx_mnt_id == root.stx_mnt_id;
    bool can_compare =
        stat("/proc/self/ns/mnt", &own) == 0 && stat("/proc/1/ns/mnt", &first) == 0;
    if (is_on_root && can_compare && own.st_ino == first.st_ino) {
        return true;
    }
    FILE *table = fopen("/proc/self/mountinfo", "re");
    mu_auto_free char *line = NULL;
    mu_auto_free char *id = mu_xasprintf("%llu ", (unsigned long long)at.stx_mnt_id);
    bool is_found = false;
    for (size_t size = 0;
         table != NULL && !is_found && getline(&line, &size, table) > 0;) {
        is_found = strncmp(line, id, strlen(id)) == 0;
    }
    if (table != NULL) {
        (void)fclose(table); /* nothing was written */
    }
    return is_found && strstr(line, " master:") == NULL &&
           (strstr(line, " shared:") != NULL || (is_on_root && !can_compare));
}

/* Only stored secrets get a tmpfs. The others are on this host's disk anyway, and a mount
 * would be in the way of those who remove a work directory. */
static int make_own_directory(struct provision *p, struct mu_error *err)
{
    bool has_stored = p->at->stored->count > 0, has_copies = has_stored;
    for (size_t i = 0; i < p->task->files.count; i++) {
        const struct mu_task_file *f = &p->task->files.v[i];
        has_copies = has_copies || f->kind == MU_FILE_SECRET ||
                     (f->path != NULL && f->path[0] == '/');
    }
    int rc = has_copies ? file_make_dirs(p->own, 0700, err) : 0;
    if (rc < 0 || !has_copies) {
        return rc;
    }
    /* The agent may have restarted during an earlier attempt. Without the right to mount,
     * the error is EPERM. */
    p->can_mount = umount2(p->own, MNT_DETACH | UMOUNT_NOFOLLOW) == 0 || errno == EINVAL;
    p->would_hide_mount = p->can_mount && has_stored && !does_host_see_mounts(p->own);
    if (p->can_mount && has_stored && !p->would_hide_mount) {
        p->can_mount = mount("muster-secrets", p->own, "tmpfs", MS_NOSUID | MS_NODEV,
                             "mode=0700") == 0;
    }
    return 0;
}

int secrets_provide(const struct secret_places *at,
                    const struct mu_pairs *values,
                    const char *sandbox,
                    struct mu_task_info *task,
                    struct mu_error *err)
{
    if (task->files.count + at->stored->count == 0) {
        return 0;
    }
    mu_auto_free char *own = mu_xasprintf(TASK_FILES "/%s", at->work_dir, at->container);
    struct provision p = {.at = at, .sandbox = sandbox, .own = own, .task = task};
    p.first_copy = task->container.volumes.count;
    int rc = sandbox_find_user(task->command.user, task->container.image != NULL, &p.user,
                               err);
    rc = rc < 0 ? rc : make_own_directory(&p, err);
    for (size_t i = 0; i < at->stored->count && rc == 0; i++) {
        const char *source = at->stored->v[i].key;
        mu_auto_free char *name = mu_xasprintf(STORED, i);
        char *value = (char *)(uintptr_t)mu_pairs_get(values, source); /* only read */
        const struct mu_task_file f = {MU_FILE_BASE64, 0, name, value};
        rc = value == NULL
                 ? mu_fail(err, MU_E_NOT_FOUND, "the master has sent no value")
                 : write_content(&p, &f, own, (struct file_content){.mode = 0400}, err);
        rc = rc < 0 ? mu_wrap(err, rc, "secret '%s'", source) : 0;
    }
    for (size_t i = 0; i < task->files.count && rc == 0; i++) {
        struct mu_task_file *f = &task->files.v[i];
        if (f->kind == MU_FILE_PULL_CONFIG) {
            mu_text_set(&f->path, NULL);
            rc = find_file(at, f->source, &f->path, err);
            rc = rc < 0 ? mu_wrap(err, rc, "secret '%s' of pullConfig", f->source) : 0;
        } else if (f->kind < MU_FILE_OWNER && (rc = provide_file(&p, i, err)) < 0) {
            rc = f->kind == MU_FILE_SECRET
                     ? mu_wrap(err, rc, "secret '%s' of volume %s", f->source, f->path)
                     : mu_wrap(err, rc, "file %s", f->path);
        }
    }
    return rc == 0 && p.would_hide_mount ? SECRETS_ON_DISK : rc;
}

void secrets_remove(const char *work_dir, const char *container)
{
    static const atomic_bool never;
    mu_auto_free char *own = mu_xasprintf(TASK_FILES "/%s", work_dir, container);
    /* Most containers have no mount. The removal of the directory also removes the mount
     * from the namespaces of other containers, which frees its memory. */
    (void)umount2(own, MNT_DETACH | UMOUNT_NOFOLLOW);
    /* After a failure, launches_sweep() tries again when the agent restarts. */
    int rc = remove_tree(own, &never, NULL);
    (void)rc;
}
