/* The functions of beyond_posix.h for macOS 13 and later. That header describes them, and
 * no other file includes this one.
 *
 * Only the CLI is built for macOS, and it has one thread. The functions that only hosts
 * call fail or do nothing. Each descriptor for poll() is a kqueue, which no child process
 * inherits. */
#ifndef MU_OS_MACOS_H
#define MU_OS_MACOS_H

#include <errno.h>
#include <limits.h>
#include <mach-o/dyld.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <sys/event.h>
#include <sys/socket.h>
#include <time.h>

#define OS_CAN_BE_HOST false
#define OS_CLOCK_WITH_SUSPEND CLOCK_MONOTONIC
#define OS_UTF8_LOCALE "en_US.UTF-8"
/* macOS has no OpenSSL 3. Its own libcurl may trust the system's CAs in addition to the
 * cluster's CA. So both come from Homebrew, whose links in opt/ survive its upgrades.
 * DYLD_LIBRARY_PATH takes precedence over these directories. */
#ifdef __aarch64__
#define OS_HOMEBREW "/opt/homebrew"
#else
#define OS_HOMEBREW "/usr/local"
#endif
#define OS_LIBCURL OS_HOMEBREW "/opt/curl/lib/libcurl.4.dylib"
#define OS_LIBCRYPTO OS_HOMEBREW "/opt/openssl@3/lib/libcrypto.3.dylib"
#define OS_LIBSSL OS_HOMEBREW "/opt/openssl@3/lib/libssl.3.dylib"
#define OS_TCP_KEEPIDLE TCP_KEEPALIVE
#define OS_IN 1u
#define OS_OUT 2u
#define OS_ERROR 4u
#define OS_ONCE 8u

static inline int os_fail_with(int number)
{
    errno = number;
    return -1;
}

/* ---- texts and memory ---- */

static inline void os_wipe(void *data, size_t len)
{
    for (volatile unsigned char *byte = data; len > 0; len--) {
        *byte++ = 0;
    }
}

static inline const char *os_errno_text(int number)
{
    /* NOLINT(banned): the texts of known numbers are constants */
    return number <= ELAST ? strerror(number) : NULL;
}

/* ---- files ---- */

/* The shared memory of macOS supports neither read() nor write(). So this is a file on
 * the disk, which loses its name before anything is written. */
static inline int os_scratch_file(const char *name)
{
    char path[PATH_MAX];
    const char *dir = getenv("TMPDIR");
    dir = dir != NULL && dir[0] != '\0' ? dir : "/tmp";
    if (snprintf(path, sizeof(path), "%s/muster-%s-XXXXXX", dir, name) >= PATH_MAX) {
        return os_fail_with(ENAMETOOLONG);
    }
    int fd = mkostemp(path, O_CLOEXEC);
    if (fd >= 0) {
        (void)unlink(path); /* this process has just made it */
    }
    return fd;
}

/* Without O_NONBLOCK, a named pipe would wait for a writer. */
static inline int os_handle_open(int dir, const char *name)
{
    return openat(dir, name, O_RDONLY | O_SYMLINK | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
}

static inline int os_handle_reopen(int handle, int flags)
{
    char path[PATH_MAX];
    struct stat wanted, found;
    if (fstat(handle, &wanted) < 0 || fcntl(handle, F_GETPATH, path) < 0) {
        return -1;
    }
    int fd = open(path, flags | O_NOFOLLOW | O_CLOEXEC);
    if (fd >= 0 && (fstat(fd, &found) < 0 || found.st_dev != wanted.st_dev ||
                    found.st_ino != wanted.st_ino)) {
        (void)close(fd); /* nothing was written */
        return os_fail_with(ESTALE);
    }
    return fd;
}

static inline int os_set_owner(int fd, uid_t uid, gid_t gid)
{
    return fchown(fd, uid, gid);
}

static inline int os_set_directory_mode(int dir, const char *name, mode_t mode)
{
    struct stat st;
    if (fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) < 0) {
        return -1;
    }
    return S_ISDIR(st.st_mode) ? fchmodat(dir, name, mode, AT_SYMLINK_NOFOLLOW)
                               : os_fail_with(ENOTDIR);
}

static inline int os_unlink(int dir, const char *name)
{
    struct stat st;
    int rc = unlinkat(dir, name, 0);
    if (rc == 0 || errno != EPERM) {
        return rc;
    }
    bool is_directory =
        fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) == 0 && S_ISDIR(st.st_mode);
    return os_fail_with(is_directory ? EISDIR : EPERM);
}

static inline void os_begin_writeback(int fd)
{
    (void)fd;
}

static inline int os_reserve(int fd, off_t size)
{
    (void)fd;
    (void)size;
    return os_fail_with(EOPNOTSUPP);
}

static inline bool os_has_writer(int fd)
{
    (void)fd;
    return false;
}

static inline ssize_t os_copy_bytes(int to, int from, off_t *at, size_t len)
{
    char piece[4096];
    ssize_t count = pread(from, piece, len < sizeof(piece) ? len : sizeof(piece), *at);
    if (count > 0) {
        count = write(to, piece, (size_t)count);
    }
    if (count > 0) {
        *at += count;
    }
    return count;
}

static inline FILE *os_mounts_open(void)
{
    errno = ENOSYS;
    return NULL;
}

static inline bool os_mounts_next(FILE *table, struct os_mount *out, char *room, int size)
{
    (void)table;
    (void)out;
    (void)room;
    (void)size;
    return false;
}

static inline void os_mounts_close(FILE *table)
{
    (void)table;
}

static inline bool os_is_mount(const char *path)
{
    (void)path;
    return false;
}

/* ---- descriptors for poll() ---- */

static inline int os_queue_change(int queue, struct kevent change)
{
    return kevent(queue, &change, 1, NULL, 0, NULL);
}

static inline int os_queue_take(int queue, struct kevent *out, int count)
{
    const struct timespec no_wait = {0};
    return kevent(queue, NULL, 0, out, count, &no_wait);
}

static inline int os_signals_open(const sigset_t *set)
{
    int queue = kqueue();
    for (int number = 1; queue >= 0 && number < NSIG; number++) {
        const struct kevent change = {
            .ident = (uintptr_t)number, .filter = EVFILT_SIGNAL, .flags = EV_ADD};
        if (sigismember(set, number) == 1 && os_queue_change(queue, change) < 0) {
            (void)close(queue); /* it succeeds, so errno stays */
            return -1;
        }
    }
    return queue;
}

static inline int os_signals_take(int fd)
{
    struct kevent event;
    if (os_queue_take(fd, &event, 1) != 1) {
        return 0;
    }
    /* A kqueue only observes the signal. POSIX discards a pending signal when its action
     * becomes SIG_IGN. Neither call can fail, because the number is valid. */
    int number = (int)event.ident;
    struct sigaction before;
    (void)sigaction(number, &(struct sigaction){.sa_handler = SIG_IGN}, &before);
    (void)sigaction(number, &before, NULL);
    return number;
}

static inline int os_timer_open(void)
{
    return kqueue();
}

static inline int os_timer_start(int fd, uint64_t ms)
{
    return os_queue_change(fd, (struct kevent){.filter = EVFILT_TIMER,
                                               .flags = EV_ADD | EV_ONESHOT,
                                               .data = (intptr_t)ms});
}

static inline int os_set_open(void)
{
    return kqueue();
}

static inline int os_set_watch(int set, int fd, bool is_new, struct os_event wanted)
{
    struct kevent change = {
        .ident = (uintptr_t)fd, .flags = EV_ADD, .udata = (void *)(uintptr_t)wanted.id};
    /* A filter keeps the flags with which it was added. */
    if (!is_new) {
        os_set_remove(set, fd);
    }
    change.filter = EVFILT_WRITE;
    if ((wanted.events & OS_OUT) != 0 && os_queue_change(set, change) < 0) {
        return -1;
    }
    /* The filter for reading also reports errors. With EV_CLEAR, it reports each change
     * once, so unread bytes do not keep the set readable. */
    change.filter = EVFILT_READ;
    if ((wanted.events & OS_IN) == 0) {
        change.flags |= EV_CLEAR;
    }
    return os_queue_change(set, change);
}

static inline void os_set_remove(int set, int fd)
{
    struct kevent change = {.ident = (uintptr_t)fd, .flags = EV_DELETE};
    /* Either filter may be missing. */
    change.filter = EVFILT_READ;
    (void)os_queue_change(set, change);
    change.filter = EVFILT_WRITE;
    (void)os_queue_change(set, change);
}

static inline int os_set_take(int set, struct os_event out[OS_EVENTS_MAX])
{
    struct kevent events[OS_EVENTS_MAX];
    int count = os_queue_take(set, events, OS_EVENTS_MAX);
    for (int i = 0; i < count; i++) {
        out[i].id = (uint32_t)(uintptr_t)events[i].udata;
        out[i].events = events[i].filter == EVFILT_READ ? OS_IN : OS_OUT;
        /* At the end of a stream, fflags is the socket's error. */
        if ((events[i].flags & EV_EOF) != 0 && events[i].fflags != 0) {
            out[i].events |= OS_ERROR;
        }
    }
    return count;
}

/* ---- TCP ---- */

static inline int os_tcp_limit_silence(int fd, int ms)
{
    const int seconds = (ms + 999) / 1000;
    return setsockopt(fd, IPPROTO_TCP, TCP_RXT_CONNDROPTIME, &seconds, sizeof(seconds));
}

/* macOS does not tell the number of unanswered segments. Its own limit of retransmissions
 * ends the connection to a dead host. */
static inline int os_tcp_state_get(int fd, struct os_tcp_state *out)
{
    (void)fd;
    (void)out;
    return os_fail_with(EOPNOTSUPP);
}

/* ---- this process and its host ---- */

static inline const char *os_started_path(void)
{
    static char path[PATH_MAX];
    uint32_t size = sizeof(path);
    return _NSGetExecutablePath(path, &size) == 0 ? path : "";
}

static inline int os_thread_id(void)
{
    return (int)getpid();
}

static inline void os_die_with_parent(void)
{
}

static inline int os_execute(char *const *argv, char *const *env)
{
    memcpy(&environ, &env, sizeof(environ)); /* no variable is changed */
    return execvp(argv[0], argv);
}

static inline void os_drop_groups(void)
{
}

static inline uid_t os_set_file_user(uid_t uid)
{
    (void)uid;
    return geteuid();
}

static inline gid_t os_set_file_group(gid_t gid)
{
    (void)gid;
    return getegid();
}

#endif
