/* The functions of beyond_posix.h for Linux, with glibc or musl. That header describes
 * them, and no other file includes this one. */
#ifndef MU_OS_LINUX_H
#define MU_OS_LINUX_H

#include <errno.h>
#include <mntent.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/auxv.h>
#include <sys/epoll.h>
#include <sys/fsuid.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/sendfile.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <sys/vfs.h>

#define OS_CAN_BE_HOST true
#define OS_CLOCK_WITH_SUSPEND CLOCK_BOOTTIME
#define OS_UTF8_LOCALE "C.UTF-8"
/* The name is the same in all versions of libcurl since 2006. */
#define OS_LIBCURL "libcurl.so.4"
#define OS_LIBCRYPTO "libcrypto.so.3"
#define OS_LIBSSL "libssl.so.3"
#define OS_TCP_KEEPIDLE TCP_KEEPIDLE
#define OS_IN EPOLLIN
#define OS_OUT EPOLLOUT
#define OS_ERROR EPOLLERR
#define OS_ONCE EPOLLONESHOT

/* ---- texts and memory ---- */

static inline void os_wipe(void *data, size_t len)
{
    explicit_bzero(data, len);
}

static inline const char *os_errno_text(int number)
{
#ifdef __GLIBC__
    return strerrordesc_np(number);
#else
    return strerror(number); /* NOLINT(banned): the texts of musl are constants */
#endif
}

/* ---- files ---- */

static inline int os_scratch_file(const char *name)
{
    return memfd_create(name, MFD_CLOEXEC);
}

struct os_handle_path {
    char s[32];
};

static inline struct os_handle_path os_handle_path_of(int handle)
{
    struct os_handle_path path;
    (void)snprintf(path.s, sizeof(path.s), "/proc/self/fd/%d", handle);
    return path;
}

static inline int os_handle_open(int dir, const char *name)
{
    return openat(dir, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
}

static inline int os_handle_reopen(int handle, int flags)
{
    const struct os_handle_path path = os_handle_path_of(handle);
    return open(path.s, flags | O_CLOEXEC);
}

static inline int os_set_owner(int fd, uid_t uid, gid_t gid)
{
    return fchownat(fd, "", uid, gid, AT_EMPTY_PATH | AT_SYMLINK_NOFOLLOW);
}

static inline int os_set_directory_mode(int dir, const char *name, mode_t mode)
{
    int handle = openat(dir, name, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (handle < 0) {
        return -1;
    }
    const struct os_handle_path path = os_handle_path_of(handle);
    int rc = chmod(path.s, mode);
    (void)close(handle); /* it succeeds, so errno stays */
    return rc;
}

static inline int os_unlink(int dir, const char *name)
{
    return unlinkat(dir, name, 0);
}

static inline void os_begin_writeback(int fd)
{
    (void)sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WRITE); /* fsync() reports errors */
}

static inline int os_reserve(int fd, off_t size)
{
    return fallocate(fd, FALLOC_FL_KEEP_SIZE, 0, size);
}

/* The kernel refuses a read lease while the file has a writer. If a writer arrives during
 * the lease, the kernel sends a signal, and the default one would end this process. */
static inline bool os_has_writer(int fd)
{
    enum : uint32_t { NFS_TYPE = 0x6969, SMB2_TYPE = 0xfe534d42, CIFS_TYPE = 0xff534d42 };
    if (fcntl(fd, F_SETSIG, SIGURG) < 0) {
        return false;
    }
    if (fcntl(fd, F_SETLEASE, F_RDLCK) == 0) {
        (void)fcntl(fd, F_SETLEASE, F_UNLCK); /* or closing the file ends it */
        return false;
    }
    /* Network file systems also refuse if their server has granted no lease. */
    struct statfs fs;
    return errno == EAGAIN && fstatfs(fd, &fs) == 0 && fs.f_type != NFS_TYPE &&
           (uint32_t)fs.f_type != SMB2_TYPE && (uint32_t)fs.f_type != CIFS_TYPE;
}

static inline ssize_t os_copy_bytes(int to, int from, off_t *at, size_t len)
{
    return sendfile(to, from, at, len);
}

static inline FILE *os_mounts_open(void)
{
    return setmntent("/proc/self/mounts", "re");
}

static inline bool os_mounts_next(FILE *table, struct os_mount *out, char *room, int size)
{
    struct mntent m;
    if (getmntent_r(table, &m, room, size) == NULL) {
        return false;
    }
    *out = (struct os_mount){m.mnt_dir, m.mnt_type, m.mnt_opts};
    return true;
}

static inline void os_mounts_close(FILE *table)
{
    (void)endmntent(table); /* always 1 */
}

/* musl has statx() since version 1.2.5. */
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

/* ---- descriptors for poll() ---- */

static inline int os_signals_open(const sigset_t *set)
{
    return signalfd(-1, set, SFD_NONBLOCK | SFD_CLOEXEC);
}

static inline int os_signals_take(int fd)
{
    struct signalfd_siginfo info;
    return read(fd, &info, sizeof(info)) == sizeof(info) ? (int)info.ssi_signo : 0;
}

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

static inline int os_set_take(int set, struct os_event out[OS_EVENTS_MAX])
{
    struct epoll_event events[OS_EVENTS_MAX];
    int count = epoll_wait(set, events, OS_EVENTS_MAX, 0);
    for (int i = 0; i < count; i++) {
        out[i] = (struct os_event){events[i].data.u32, events[i].events};
    }
    return count;
}

/* ---- TCP ---- */

static inline int os_tcp_limit_silence(int fd, int ms)
{
    return setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &ms, sizeof(ms));
}

static inline int os_tcp_state_get(int fd, struct os_tcp_state *out)
{
    struct tcp_info info = {0};
    socklen_t len = sizeof(info);
    if (getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &len) < 0) {
        return -1;
    }
    out->unanswered = (unsigned)info.tcpi_retransmits + info.tcpi_probes;
    out->has_peer_closed =
        info.tcpi_state == TCP_CLOSE_WAIT || info.tcpi_state == TCP_CLOSE;
    return 0;
}

/* ---- this process and its host ---- */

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

static inline int os_execute(char *const *argv, char *const *env)
{
    return execvpe(argv[0], argv, env);
}

static inline void os_drop_groups(void)
{
    (void)syscall(SYS_setgroups, 0, NULL); /* only root calls this */
}

static inline uid_t os_set_file_user(uid_t uid)
{
    return (uid_t)setfsuid(uid);
}

static inline gid_t os_set_file_group(gid_t gid)
{
    return (gid_t)setfsgid(gid);
}

#endif
