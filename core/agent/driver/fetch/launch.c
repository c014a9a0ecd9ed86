/* See launch.h. */
#include "agent/driver/fetch/launch.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <signal.h>
#include <spawn.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "agent/driver/fetch/fetcher.h"
#include "agent/driver/fetch/unpack.h"
#include "base/alloc.h"

extern char **environ;

int fetch_find_user(const char *name, struct fetch_user *out, struct mu_error *err)
{
    *out = (struct fetch_user){0};
    if (name == NULL) {
        return 0;
    }
    struct passwd pw, *found = NULL;
    char buf[4096];
    int rc = getpwnam_r(name, &pw, buf, sizeof(buf), &found);
    if (rc != 0 || found == NULL) {
        return mu_fail(err, MU_E_NOT_FOUND, "user '%s' is not known on this host", name);
    }
    /* Only root can switch to another user. If the agent is not root, the containerizer
     * reports that problem later. */
    if (geteuid() != 0 || pw.pw_uid == 0) {
        return 0;
    }
    int count = FETCH_GROUPS_MAX;
    if (getgrouplist(name, pw.pw_gid, out->groups, &count) < 0) {
        return mu_fail(err, -E2BIG, "user '%s' is in more than %d groups", name,
                       FETCH_GROUPS_MAX);
    }
    out->must_switch = true;
    out->uid = pw.pw_uid;
    out->gid = pw.pw_gid;
    out->group_count = (size_t)count;
    return 0;
}

/* SSL_CERT_FILE usually names the public CAs, which libcurl needs. But if SSL_ENABLED is
 * set, SSL_CERT_FILE names the certificate of this agent, as in old versions of Mesos. */
static bool has_public_authorities(void)
{
    for (size_t i = 0; environ[i] != NULL; i++) {
        if (strncmp(environ[i], "SSL_ENABLED=", 12) == 0) {
            return false;
        }
    }
    return true;
}

/* The agent's settings may contain secrets, and the fetcher does not need them. */
static bool is_for_fetcher(const char *variable)
{
    static const char *const hidden[] = {"MUSTER_", "MESOS_", "MARATHON_", "LIBPROCESS_",
                                         "SSL_"};
    if (strncmp(variable, "SSL_CERT_", 9) == 0) {
        return has_public_authorities();
    }
    for (size_t i = 0; i < MU_COUNT_OF(hidden); i++) {
        if (strncmp(variable, hidden[i], strlen(hidden[i])) == 0) {
            return false;
        }
    }
    return true;
}

/* The fetcher runs as the task's user, so it gets none of the agent's descriptors. It
 * does not even get the log, because it could truncate that file. */
static int place_descriptors(posix_spawn_file_actions_t *actions,
                             const char *dir,
                             int board_fd,
                             int life_fd)
{
    int rc = 0;
    for (int i = 0; i < 3 && rc == 0; i++) {
        rc = posix_spawn_file_actions_addopen(actions, i, "/dev/null", O_RDWR, 0);
    }
    if (rc == 0) {
        rc = posix_spawn_file_actions_adddup2(actions, board_fd, FETCHER_BOARD_FD);
    }
    if (rc == 0) {
        rc = posix_spawn_file_actions_adddup2(actions, life_fd, FETCHER_LIFE_FD);
    }
    if (rc == 0) {
        /* A library of a plugin may have descriptors without close-on-exec. */
        rc = posix_spawn_file_actions_addclosefrom_np(actions, FETCHER_LIFE_FD + 1);
    }
    /* Enter the sandbox before the fetcher switches to the task's user, who may have no
     * access to the directories above the sandbox. */
    return rc == 0 ? posix_spawn_file_actions_addchdir_np(actions, dir) : rc;
}

static int
start(const char *dir, int board_fd, int life_fd, pid_t *out_pid, struct mu_error *err)
{
    char name[] = FETCHER_NAME;
    char *const argv[] = {name, NULL};
    mu_auto_free char **envp = environment_where(is_for_fetcher);
    posix_spawn_file_actions_t actions;
    posix_spawnattr_t attributes;
    sigset_t none;
    sigemptyset(&none);
    (void)posix_spawn_file_actions_init(&actions); /* glibc: always 0 */
    (void)posix_spawnattr_init(&attributes);       /* glibc: always 0 */
    (void)posix_spawnattr_setsigmask(&attributes, &none);
    (void)posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK);
    int rc = place_descriptors(&actions, dir, board_fd, life_fd);
    if (rc == 0) {
        /* /proc/self/exe works even after an upgrade has replaced the agent's
         * executable. */
        rc = posix_spawn(out_pid, "/proc/self/exe", &actions, &attributes, argv, envp);
    }
    (void)posix_spawn_file_actions_destroy(&actions);
    (void)posix_spawnattr_destroy(&attributes);
    return rc == 0
               ? 0
               : mu_fail(err, -rc, "start a fetcher in '%s': %s", dir, mu_strerror(-rc));
}

static int read_result(const struct fetch_board *b, int wait_status, struct mu_error *err)
{
    int status = b->status; /* the fetcher has ended, so this cannot change */
    if (atomic_load(&b->is_over)) {
        if (status < 0) {
            fetch_board_error(b, err);
        }
        return status < 0 ? status : 0;
    }
    return WIFSIGNALED(wait_status)
               ? mu_fail(err, -EIO, "the fetcher was ended by signal %d",
                         WTERMSIG(wait_status))
               : mu_fail(err, -EIO, "the fetcher ended with status %d",
                         WEXITSTATUS(wait_status));
}

int fetch_run(const struct fetch_map *m,
              const char *dir,
              int life_fd,
              struct mu_error *err)
{
    /* posix_spawn() calls dup2() for one descriptor after the other. These copies have
     * higher numbers than all targets, so that no dup2() overwrites a descriptor that is
     * still needed. */
    int board_fd = fcntl(m->fd, F_DUPFD_CLOEXEC, FETCHER_FDS);
    int own_life_fd = fcntl(life_fd, F_DUPFD_CLOEXEC, FETCHER_FDS);
    pid_t pid = -1;
    int rc = board_fd < 0 || own_life_fd < 0
                 ? mu_fail(err, -errno, "start a fetcher: %s", mu_strerror(-errno))
                 : start(dir, board_fd, own_life_fd, &pid, err);
    if (board_fd >= 0) {
        close(board_fd);
    }
    if (own_life_fd >= 0) {
        close(own_life_fd);
    }
    if (rc < 0) {
        return rc;
    }
    int wait_status = 0;
    pid_t ended;
    do {
        ended = waitpid(pid, &wait_status, 0);
    } while (ended < 0 && errno == EINTR);
    return ended < 0 ? mu_fail(err, -errno, "wait for a fetcher: %s", mu_strerror(-errno))
                     : read_result(m->board, wait_status, err);
}
