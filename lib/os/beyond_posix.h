/* All calls of the program `muster` that POSIX.1-2024 lacks. This file defines those that
 * Linux and macOS share, and declares the others. linux.h and macos.h define them.
 * tests/lint/client.py keeps such calls out of the program's other files.
 *
 * The functions are inline, because plugins, helper programs and the daemon share some of
 * those files, and link different libraries. Unless a comment says otherwise, a failure
 * returns -1 and sets errno. New descriptors are closed on exec. Any thread. */
#ifndef MU_OS_BEYOND_POSIX_H
#define MU_OS_BEYOND_POSIX_H

#include <fcntl.h>
#include <ifaddrs.h>
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <termios.h>
#include <unistd.h>

/* Each system's header also defines these constants:
 *
 *   OS_CAN_BE_HOST         whether masters and agents run on this system
 *   OS_CLOCK_WITH_SUSPEND  a monotonic clock that continues while the machine sleeps
 *   OS_UTF8_LOCALE         a locale with UTF-8 that is always installed
 *   OS_LIBCURL, OS_LIBCRYPTO, OS_LIBSSL   the names for dlopen()
 *   OS_TCP_KEEPIDLE        the socket option for the seconds before the first probe
 *   OS_IN, OS_OUT, OS_ERROR, OS_ONCE      the events of a set of sockets */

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
    while (len > 0) {
        if (text[--len] == c) {
            return text + len;
        }
    }
    return NULL;
}

/* Like strcmp(), but "host9" comes before "host10". Digits that begin with 0 are compared
 * as text. */
static inline int os_compare_numbered(const char *a, const char *b)
{
    static const char digits[] = "0123456789";
    size_t at = 0, start = 0;
    for (; a[at] == b[at] && a[at] != '\0'; at++) {
        start = strchr(digits, a[at]) != NULL ? start : at + 1;
    }
    size_t len_a = strspn(a + start, digits), len_b = strspn(b + start, digits);
    if (len_a != len_b && len_a > 0 && len_b > 0 && a[start] != '0' && b[start] != '0') {
        return len_a < len_b ? -1 : 1;
    }
    return strcmp(a + at, b + at);
}

/* Write zeros, which the compiler cannot leave out. */
static inline void os_wipe(void *data, size_t len);

/* A text that stays valid, or NULL. */
static inline const char *os_errno_text(int number);

/* ---- files ---- */

/* An empty file without a path. Only debuggers see the name. */
static inline int os_scratch_file(const char *name);

/* Wait for the lock, which ends when the descriptor is closed. */
static inline int os_lock_file(int fd)
{
    return flock(fd, LOCK_EX);
}

/* A handle of whatever has this name, even of a symbolic link. It serves only for
 * fstat() and the next two functions. */
static inline int os_handle_open(int dir, const char *name);

/* Open the handle's file, and no other one that has taken its name meanwhile. */
static inline int os_handle_reopen(int handle, int flags);

/* Like fchown(), but it also accepts a handle. */
static inline int os_set_owner(int fd, uid_t uid, gid_t gid);

/* Set the mode of a directory that may be unreadable. No link is followed. */
static inline int os_set_directory_mode(int dir, const char *name, mode_t mode);

/* Like unlinkat() without flags, but the error for a directory is always EISDIR. */
static inline int os_unlink(int dir, const char *name);

/* Reserve room on the disk, and keep the file's size. It may fail with EOPNOTSUPP. */
static inline int os_reserve(int fd, off_t size);

/* Begin to write the file's changes to the disk, so that a later fsync() has less to wait
 * for. It is only a hint. */
static inline void os_begin_writeback(int fd);

/* Whether a process has this file open for writing. `fd` must be read-only. Returns false
 * where that is unknown: on macOS, on NFS, and for another user's file without root. */
static inline bool os_has_writer(int fd);

/* Copy up to len bytes from the offset *at, and advance it. Returns their number. */
static inline ssize_t os_copy_bytes(int to, int from, off_t *at, size_t len);

/* The table of mounts. os_mounts_next() returns false at its end. Only hosts ask this. */
struct os_mount {
    const char *path, *type, *options;
};
static inline FILE *os_mounts_open(void);
static inline bool
os_mounts_next(FILE *table, struct os_mount *out, char *room, int size);
static inline void os_mounts_close(FILE *table);
static inline bool os_is_mount(const char *path);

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
static inline int os_signals_open(const sigset_t *set);

/* The next signal, or 0. It is not pending afterwards. */
static inline int os_signals_take(int fd);

/* Readable after the time that os_timer_start() sets. */
static inline int os_timer_open(void);
static inline int os_timer_start(int fd, uint64_t ms);

/* A set of sockets, which is readable if one of them has an event. With OS_ONCE alone, a
 * socket reports an error or hang-up, but does not keep the set readable. */
struct os_event {
    uint32_t id, events;
};
static inline int os_set_open(void);
static inline int os_set_watch(int set, int fd, bool is_new, struct os_event wanted);
static inline void os_set_remove(int set, int fd);

/* Does not wait. Returns the number of events. A socket may have several. */
enum { OS_EVENTS_MAX = 8 };
static inline int os_set_take(int set, struct os_event out[OS_EVENTS_MAX]);

/* ---- TCP ---- */

/* Drop the connection if sent bytes stay unacknowledged for this long. */
static inline int os_tcp_limit_silence(int fd, int ms);

struct os_tcp_state {
    unsigned unanswered; /* retransmissions and probes in a row */
    bool has_peer_closed;
};
static inline int os_tcp_state_get(int fd, struct os_tcp_state *out);

/* ---- this process and its host ---- */

/* The path by which the program was started. */
static inline const char *os_started_path(void);

static inline int os_thread_id(void);

/* Only Linux can do this. */
static inline void os_die_with_parent(void);

/* Like execvp(), with another environment. Call it only after fork(). */
static inline int os_execute(char *const *argv, char *const *env);

/* Drop the further groups of this thread alone. setgroups() would interrupt all threads.
 * Only hosts call this function and the next two. */
static inline void os_drop_groups(void);

/* Set the ids with which this thread uses files. Both return the old id, and no error. */
static inline uid_t os_set_file_user(uid_t uid);
static inline gid_t os_set_file_group(gid_t gid);

static inline int os_addresses_get(struct ifaddrs **out)
{
    return getifaddrs(out);
}

static inline void os_addresses_free(struct ifaddrs *all)
{
    freeifaddrs(all);
}

#ifdef __APPLE__
#include "macos.h"
#else
#include "linux.h"
#endif

#endif
