/* See secrets.h. */
#include "agent/driver/secrets.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/alloc.h"
#include "system/file.h"

/* True for a path like "a/b" that has no empty part and no "..". */
static bool stays_below(const char *source)
{
    const char *p = source;
    for (;;) {
        size_t len = strcspn(p, "/");
        /* A slash at the beginning makes the first part empty. So this also refuses
         * absolute paths. */
        if (len == 0 || (len == 2 && memcmp(p, "..", 2) == 0)) {
            return false;
        }
        if (p[len] == '\0') {
            return true;
        }
        p += len + 1;
    }
}

/* True if path is below dir. Both are real paths without links. */
static bool is_inside(const char *path, const char *dir)
{
    /* "/" is the only real path that ends with a slash. */
    size_t len = strcmp(dir, "/") == 0 ? 0 : strlen(dir);
    return strncmp(path, dir, len) == 0 && path[len] == '/';
}

/* Find the real path of a secret. Symbolic links within dir are allowed, because some
 * tools replace all secrets at once by pointing one link to a new directory. */
static int
find_file(const char *dir, const char *source, char **out_path, struct mu_error *err)
{
    if (!stays_below(source)) {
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

static int take_value(int fd, char *buf, struct mu_error *err)
{
    struct stat st;
    if (fstat(fd, &st) < 0 || !S_ISREG(st.st_mode)) {
        return mu_fail(err, MU_E_INVALID, "it is not a regular file");
    }
    /* Read one byte more than allowed, to detect a file that is too long. */
    size_t len = 0;
    int rc = file_read_all(fd, buf, SECRETS_VALUE_MAX + 1, &len);
    if (rc < 0) {
        return mu_fail(err, rc, "%s", mu_strerror(rc));
    }
    if (len > SECRETS_VALUE_MAX) {
        return mu_fail(err, -E2BIG, "it is longer than %u KiB", SECRETS_VALUE_MAX / 1024);
    }
    if (memchr(buf, '\0', len) != NULL) {
        return mu_fail(
            err, MU_E_INVALID,
            "it contains a zero byte, which an environment variable cannot hold");
    }
    /* Editors and `echo` add a newline at the end, which does not belong to the
     * secret. */
    if (len > 0 && buf[len - 1] == '\n') {
        len -= len > 1 && buf[len - 2] == '\r' ? 2 : 1;
    }
    buf[len] = '\0';
    return 0;
}

static int
read_value(const char *dir, const char *source, char *buf, struct mu_error *err)
{
    mu_auto_free char *path = NULL;
    int rc = find_file(dir, source, &path, err);
    if (rc < 0) {
        return rc;
    }
    /* O_NONBLOCK: opening a pipe must not block the agent. fstat() later finds out that
     * the pipe is not a regular file. */
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    if (fd < 0) {
        int code = -errno;
        return mu_fail(err, code, "%s", mu_strerror(code));
    }
    rc = take_value(fd, buf, err);
    (void)close(fd); /* nothing was written */
    return rc;
}

int secrets_add(const char *dir,
                const struct mu_pairs *secret_env,
                struct mu_pairs *env,
                struct mu_error *err)
{
    if (secret_env->count == 0) {
        return 0;
    }
    if (dir == NULL) {
        return mu_fail(err, MU_E_UNSUPPORTED,
                       "the task needs secret '%s', but this agent has no --secrets_dir",
                       secret_env->v[0].value);
    }
    mu_auto_free char *buf = mu_xcalloc(1, SECRETS_VALUE_MAX + 1);
    int rc = 0;
    for (size_t i = 0; i < secret_env->count && rc == 0; i++) {
        const struct mu_pair *e = &secret_env->v[i];
        /* mu_pairs_set() copies the value, so all secrets can use the same buffer. */
        rc = read_value(dir, e->value, buf, err);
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
