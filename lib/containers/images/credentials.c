#include "credentials.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <muster/buf.h>

#include "kit/alloc.h"

enum { FILE_SIZE_MAX = 1024 * 1024, ORIGIN_MAX = 1024 };

struct plug_credentials_search {
    char *sandbox, *image, *flag, *pull_config, *project_config;
    struct plug_credentials found;
    struct mu_buf origin;
    plug_credentials_cb cb; /* NULL: cancelled */
    void *arg;
};

/* ---- files; on a worker thread ---- */

/* Read the whole file and close fd. */
static int read_file(int fd, struct mu_buf *out, struct mu_error *err)
{
    struct stat st;
    ssize_t n = 0;
    if (fstat(fd, &st) < 0 || !S_ISREG(st.st_mode)) {
        close(fd);
        return mu_fail(err, MU_E_INVALID, "not a regular file");
    }
    do {
        char piece[4096];
        n = read(fd, piece, sizeof(piece));
        if (n > 0 && mu_buf_append(out, piece, (size_t)n) < 0) {
            close(fd);
            return mu_fail(err, MU_E_LIMIT, "larger than %d bytes", FILE_SIZE_MAX);
        }
    } while (n > 0 || (n < 0 && errno == EINTR));
    int rc = n < 0 ? mu_fail(err, -errno, "%s", mu_strerror(-errno)) : 0;
    close(fd);
    return rc;
}

/* The task's owner decides what is in the sandbox, and the agent may read more files than
 * that owner. A symbolic link could lead to somebody else's credentials, so no link is
 * followed. O_NONBLOCK keeps a named pipe from blocking the worker thread. */
static int open_in_sandbox(const char *sandbox, const char *dir, const char *file)
{
    const int flags = O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY;
    int at = open(sandbox, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (at >= 0 && dir != NULL) {
        int below = openat(at, dir, flags);
        int why = errno;
        close(at);
        at = below;
        errno = why;
    }
    if (at < 0) {
        return -errno;
    }
    int fd = openat(at, file, flags);
    int rc = fd < 0 ? -errno : fd;
    close(at);
    return rc;
}

/* ---- sources; on a worker thread ---- */

/* Record why a source has no credentials. If no source has credentials, the user sees all
 * recorded reasons. */
static void note(struct plug_credentials_search *s, const char *source, const char *why)
{
    (void)mu_buf_printf(&s->origin, "%s%s: %s",
                        s->origin.len == 0 ? "no credentials: " : "; ", source,
                        why); /* a text that is too long is truncated */
}

/* Returns true if this source has credentials for the image. */
static bool try_text(struct plug_credentials_search *s,
                     const char *source,
                     const char *text,
                     size_t len)
{
    struct mu_error err;
    if (plug_decode_credentials(text, len, s->image, &s->found.login, &err) < 0) {
        note(s, source, err.text);
        return false;
    }
    /* Errors of earlier sources do not matter any more. */
    mu_buf_clear(&s->origin);
    (void)mu_buf_printf(&s->origin, "credentials of %s", source);
    return true;
}

/* fd: an open file, or a negative errno code. */
static bool try_file(struct plug_credentials_search *s, const char *source, int fd)
{
    struct mu_error err;
    struct mu_buf text;
    bool is_found = false;
    if (fd < 0) {
        note(s, source,
             fd == -ELOOP ? "symbolic links are not followed" : mu_strerror(fd));
        return false;
    }
    mu_buf_init(&text, FILE_SIZE_MAX);
    if (read_file(fd, &text, &err) < 0) {
        note(s, source, err.text);
    } else {
        is_found = try_text(s, source, mu_buf_str(&text), text.len);
    }
    mu_buf_release(&text);
    return is_found;
}

static bool try_sandbox(struct plug_credentials_search *s,
                        const char *source,
                        const char *dir,
                        const char *file)
{
    int fd = s->sandbox == NULL ? -ENOENT : open_in_sandbox(s->sandbox, dir, file);
    /* Most tasks have no such file, so a missing file is not reported as an error. */
    return fd != -ENOENT && try_file(s, source, fd);
}

static bool
try_path(struct plug_credentials_search *s, const char *source, const char *path)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
    return try_file(s, source, fd < 0 ? -errno : fd);
}

static bool try_flag(struct plug_credentials_search *s)
{
    if (s->flag == NULL) {
        return false;
    }
    /* A value that is not a path is the content of a configuration file. */
    if (s->flag[0] != '/') {
        return try_text(s, "--docker_config", s->flag, strlen(s->flag));
    }
    return try_path(s, "--docker_config", s->flag);
}

static bool try_project(struct plug_credentials_search *s)
{
    return s->project_config != NULL &&
           try_text(s, "the last --with-registry-auth", s->project_config,
                    strlen(s->project_config));
}

static void on_work(void *arg)
{
    struct plug_credentials_search *s = arg;
    /* The first source with credentials for the image wins. A task's own files come
     * before the agent's flag. */
    (void)((s->pull_config != NULL && try_path(s, "pullConfig", s->pull_config)) ||
           try_project(s) ||
           try_sandbox(s, ".docker/config.json", ".docker", "config.json") ||
           try_sandbox(s, ".dockercfg", NULL, ".dockercfg") || try_flag(s));
}

/* ---- the loop thread ---- */

static void on_work_done(void *arg)
{
    struct plug_credentials_search *s = arg;
    s->found.origin = mu_buf_take(&s->origin);
    if (s->cb != NULL) {
        s->cb(s->arg, &s->found);
    }
    plug_login_release(&s->found.login);
    free(s->found.origin);
    free(s->sandbox);
    free(s->image);
    free(s->flag);
    free(s->pull_config);
    free(s->project_config);
    free(s);
}

struct plug_credentials_search *
plug_credentials_find(struct plug_jobs *jobs,
                      const struct plug_credentials_ask *ask,
                      plug_credentials_cb cb,
                      void *arg)
{
    struct plug_credentials_search *s = plug_alloc(sizeof(*s));
    *s = (struct plug_credentials_search){.sandbox = plug_strdup(ask->sandbox),
                                          .image = plug_strdup(ask->image),
                                          .flag = plug_strdup(ask->flag),
                                          .pull_config = plug_strdup(ask->pull_config),
                                          .project_config =
                                              plug_strdup(ask->project_config),
                                          .cb = cb,
                                          .arg = arg};
    mu_buf_init(&s->origin, ORIGIN_MAX);
    plug_jobs_work(jobs, on_work, on_work_done, s);
    return s;
}

const char *plug_pull_config(const struct mu_task_info *task)
{
    for (size_t i = 0; i < task->files.count; i++) {
        if (task->files.v[i].kind == MU_FILE_PULL_CONFIG) {
            return task->files.v[i].path;
        }
    }
    return NULL;
}

void plug_credentials_cancel(struct plug_credentials_search *search)
{
    if (search != NULL) {
        /* The worker cannot be stopped. on_work_done() drops its result. */
        search->cb = NULL;
    }
}

int plug_credentials_check_flag(const char *value, struct mu_error *err)
{
    if (value[0] == '/') {
        return 0;
    }
    int rc = plug_check_docker_config(value, strlen(value), err);
    return rc < 0 ? mu_wrap(err, rc, "neither the path of a file nor its text") : 0;
}
