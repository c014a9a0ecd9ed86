/* See default_dir.h. */
#include "system/default_dir.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/alloc.h"
#include "system/file.h"

static bool is_absolute(const char *path)
{
    return path != NULL && path[0] == '/';
}

struct default_dir_env default_dir_env(void)
{
    /* NOLINTBEGIN(concurrency-mt-unsafe): no threads yet */
    return (struct default_dir_env){.uid = getuid(),
                                    .system = "/var/lib",
                                    .state_home = getenv("XDG_STATE_HOME"),
                                    .home = getenv("HOME"),
                                    .tmp = getenv("TMPDIR")};
    /* NOLINTEND(concurrency-mt-unsafe) */
}

/* Check the directory's owner, because any other user could have created the directory in
 * /tmp. */
static bool is_own_dir(const char *path, uid_t uid)
{
    struct stat st;
    return lstat(path, &st) == 0 && S_ISDIR(st.st_mode) && st.st_uid == uid;
}

static bool has_journal(const char *dir)
{
    mu_auto_free char *path = mu_xasprintf("%s/meta/agent.journal", dir);
    return access(path, F_OK) == 0;
}

/* Return a directory that is not cleaned automatically, or NULL if this user has none. */
static char *lasting_dir(const struct default_dir_env *env)
{
    if (env->uid == 0) {
        return mu_xasprintf("%s/muster/agent", env->system);
    }
    if (is_absolute(env->state_home)) {
        return mu_xasprintf("%s/muster", env->state_home);
    }
    return is_absolute(env->home) ? mu_xasprintf("%s/.local/state/muster", env->home)
                                  : NULL;
}

char *default_dir_prepare(const struct default_dir_env *env, struct mu_error *err)
{
    mu_auto_free char *temporary = mu_xasprintf(
        "%s/muster-%u", is_absolute(env->tmp) ? env->tmp : "/tmp", (unsigned)env->uid);
    if (is_own_dir(temporary, env->uid) && has_journal(temporary)) {
        return mu_steal(&temporary); /* an agent used it, and its tasks may still run */
    }
    mu_auto_free char *lasting = lasting_dir(env);
    if (lasting != NULL && file_prepare_dir(lasting, err) == 0) {
        if (env->uid != 0) { /* root's tasks may run as users who need access */
            (void)chmod(lasting, 0700); /* if this fails, the mode stays as it is */
        }
        return mu_steal(&lasting);
    }
    (void)mkdir(temporary, 0700); /* the next line checks the result */
    if (!is_own_dir(temporary, env->uid)) {
        (void)mu_fail(err, MU_E_INVALID,
                      "the default work_dir '%s' is not a directory of this user; give "
                      "--work_dir",
                      temporary);
        return NULL;
    }
    return mu_steal(&temporary);
}

char *default_dir_of_master(const struct default_dir_env *env,
                            unsigned port,
                            struct mu_error *err)
{
    mu_auto_free char *parent = env->uid == 0 ? mu_xasprintf("%s/muster", env->system)
                                              : default_dir_prepare(env, err);
    return parent != NULL ? mu_xasprintf("%s/master-%u", parent, port) : NULL;
}

int default_dir_claim(const char *dir, struct mu_error *err)
{
    int status = file_prepare_dir(dir, err);
    if (status < 0) {
        return mu_wrap(err, status,
                       "give --work_dir, because the default cannot be used");
    }
    /* Other users could lock the directory itself, because they can open it. */
    mu_auto_free char *path = mu_xasprintf("%s/master.lock", dir);
    int fd = open(path, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) == 0) {
        return fd;
    }
    status = -errno;
    if (fd >= 0) {
        (void)close(fd); /* nothing was written */
    }
    return mu_fail(err, status, "the default work_dir '%s': %s; give --work_dir", dir,
                   status == -EWOULDBLOCK ? "another master uses it"
                                          : mu_strerror(status));
}
