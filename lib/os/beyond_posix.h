/* All calls of the program `muster` that POSIX.1-2024 lacks, for Linux with glibc or
 * musl. A port to another system begins here. tests/lint/client.py keeps such calls out
 * of the program's other files.
 *
 * The functions are inline, because plugins, helper programs and the daemon share some of
 * those files, and link different libraries. Unless a comment says otherwise, a failure
 * returns -1 and sets errno. New descriptors are closed on exec. Any thread. */
#ifndef MU_OS_BEYOND_POSIX_H
#define MU_OS_BEYOND_POSIX_H

#include <fcntl.h>
#include <ifaddrs.h>
#include <mntent.h>
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/epoll.h>
#include <sys/file.h>
#include <sys/fsuid.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/sendfile.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <termios.h>
#include <unistd.h>

/* ---- texts and memory ---- */

/* End the text at its first separator, and move *rest past it. NULL after the last part.
 */
static inline char *os_split(char **rest, const char *separators)
{
    return strsep(rest, separators);
}

static inline const char *os_find_caseless(const char *text, const char *part)
{
    return strcasestr(text, part);
}

static inline const char *os_find_last(const char *text, char c, size_t len)
{
    return memrchr(text, c, len);
}

/* Like strcmp(), but "host9" comes before "host10". */
static inline int os_compare_numbered(const char *a, const char *b)
{
    return strverscmp(a, b);
}

/* Write zeros, which the compiler cannot leave out. */
static inline void os_wipe(void *data, size_t len)
{
    explicit_bzero(data, len);
}

/* A text that stays valid, or NULL. */
static inline const char *os_errno_text(int number)
{
#ifdef __GLIBC__
    return strerrordesc_np(number);
#else
    return strerror(number); /* NOLINT(banned): the texts of musl are constants */
#endif
}

/* ---- files ---- */

/* An empty file in memory. Only debuggers see the name. */
static inline int os_scratch_file(const char *name)
{
    return memfd_create(name, MFD_CLOEXEC);
}

/* Wait for the lock, which ends when the descriptor is closed. */
static inline int os_lock_file(int fd)
{
    return flock(fd, LOCK_EX);
}

/* Reserve room on the disk, and keep the file's size. */
static inline int os_reserve(int fd, off_t size)
{
    return fallocate(fd, FALLOC_FL_KEEP_SIZE, 0, size);
}

/* Copy up to len bytes from the offset *at, and advance it. Returns their number. */
static inline ssize_t os_copy_bytes(int to, int from, off_t *at, size_t len)
{
    return sendfile(to, from, at, len);
}

/* The table of mounts. os_mounts_next() returns false at its end. */
static inline FILE *os_mounts_open(void)
{
    return setmntent("/proc/self/mounts", "re");
}

static inline bool os_mounts_next(FILE *table, struct mntent *out, char *room, int size)
{
    return getmntent_r(table, out, room, size) != NULL;
}

static inline void os_mounts_close(FILE *table)
{
    (void)endmntent(table); /* always 1 */
}

/* musl has statx() since version 1.2.5. Only servers ask this. */
static inline bool os_is_mount(const char *path)
{
#ifdef STATX_ATTR_MOUNT_ROOT
    struct statx st;
    return statx(AT_FDCWD, path, 0, STATX_BASIC_STATS, &st) == 0 &&
           (st.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
#else
    (void)path;
    return false;
#endif
}

/* ---- terminals ---- */

/* Changes nothing after a failure. */
static inline int os_terminal_size(int fd, struct winsize *out)
{
    return ioctl(fd, TIOCGWINSZ, out);
}

static inline void os_terminal_make_raw(struct termios *t)
{
    cfmakeraw(t);
}

static inline bool os_has_unread_bytes(int fd)
{
    int count = 0;
    return ioctl(fd, FIONREAD, &count) == 0 && count > 0;
}

/* ---- descriptors for poll() ---- */

/* Readable when one of these blocked signals has arrived. */
static inline int os_signals_open(const sigset_t *set)
{
    return signalfd(-1, set, SFD_NONBLOCK | SFD_CLOEXEC);
}

/* The next signal, or 0. */
static inline int os_signals_take(int fd)
{
    struct signalfd_siginfo info;
    return read(fd, &info, sizeof(info)) == sizeof(info) ? (int)info.ssi_signo : 0;
}

/* Readable after the time that os_timer_start() sets. */
static inline int os_timer_open(void)
{
    return timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC);
}

static inline int os_timer_start(int fd, uint64_t ms)
{
    const struct itimerspec limit = {
        .it_value = {(time_t)(ms / 1000), (long)(ms % 1000) * 1000000}};
    return timerfd_settime(fd, 0, &limit, NULL);
}

/* A set of sockets, which is readable if one of them has an event. With OS_ONCE alone, a
 * socket reports only its first error or hang-up. */
#define OS_IN EPOLLIN
#define OS_OUT EPOLLOUT
#define OS_ERROR EPOLLERR
#define OS_ONCE EPOLLONESHOT
struct os_event {
    uint32_t id, events;
};

static inline int os_set_open(void)
{
    return epoll_create1(EPOLL_CLOEXEC);
}

static inline int os_set_watch(int set, int fd, bool is_new, struct os_event wanted)
{
    struct epoll_event e = {.events = wanted.events, .data.u32 = wanted.id};
    return epoll_ctl(set, is_new ? EPOLL_CTL_ADD : EPOLL_CTL_MOD, fd, &e);
}

static inline void os_set_remove(int set, int fd)
{
    (void)epoll_ctl(set, EPOLL_CTL_DEL, fd, NULL); /* it may not be in the set */
}

/* Does not wait. Returns the number of events. */
enum { OS_EVENTS_MAX = 8 };
static inline int os_set_take(int set, struct os_event out[OS_EVENTS_MAX])
{
    struct epoll_event events[OS_EVENTS_MAX];
    int count = epoll_wait(set, events, OS_EVENTS_MAX, 0);
    for (int i = 0; i < count; i++) {
        out[i] = (struct os_event){events[i].data.u32, events[i].events};
    }
    return count;
}

/* ---- this process and its host ---- */

/* The path by which the program was started. */
static inline const char *os_started_path(void)
{
    /* NOLINTNEXTLINE(performance-no-int-to-ptr): the kernel passes an address */
    return (const char *)getauxval(AT_EXECFN);
}

static inline int os_thread_id(void)
{
    return (int)gettid();
}

static inline void os_die_with_parent(void)
{
    (void)prctl(PR_SET_PDEATHSIG, SIGKILL); /* the signal is valid */
}

/* Like execvp(), with another environment. */
static inline int os_execute(char *const *argv, char *const *env)
{
    return execvpe(argv[0], argv, env);
}

/* Drop the further groups of this thread alone. setgroups() would interrupt all threads.
 */
static inline void os_drop_groups(void)
{
    (void)syscall(SYS_setgroups, 0, NULL); /* only root calls this */
}

/* Set the ids with which this thread uses files. Both return the old id, and no error. */
static inline uid_t os_set_file_user(uid_t uid)
{
    return (uid_t)setfsuid(uid);
}

static inline gid_t os_set_file_group(gid_t gid)
{
    return (gid_t)setfsgid(gid);
}

static inline int os_addresses_get(struct ifaddrs **out)
{
    return getifaddrs(out);
}

static inline void os_addresses_free(struct ifaddrs *all)
{
    freeifaddrs(all);
}

#endif
