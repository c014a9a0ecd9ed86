/* The calls of POSIX.1-2024 that the CLI uses and macOS lacks.
 *
 * On macOS, meson.build puts this header before each source file, so that the sources can
 * use the standard's names. A new descriptor gets its flags in a second step. That is
 * safe because the CLI starts programs from its only thread. */
#ifndef MU_OS_MACOS_POSIX_CALLS_H
#define MU_OS_MACOS_POSIX_CALLS_H

#include <fcntl.h>
#include <sys/random.h> /* getentropy() */
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

extern char **environ;

/* A later macOS may define these names, but the program must also run on older ones. */
#undef SOCK_CLOEXEC
#undef SOCK_NONBLOCK
#define SOCK_CLOEXEC O_CLOEXEC
#define SOCK_NONBLOCK 0x10000000 /* O_NONBLOCK has the value of a socket type */
#define OS_SOCKET_FLAGS (SOCK_CLOEXEC | SOCK_NONBLOCK)

/* Returns fd, which may be -1. Neither call can fail for a new descriptor. */
static inline int os_with_flags(int fd, int flags)
{
    if (fd >= 0 && (flags & SOCK_CLOEXEC) != 0) {
        (void)fcntl(fd, F_SETFD, FD_CLOEXEC);
    }
    if (fd >= 0 && (flags & (SOCK_NONBLOCK | O_NONBLOCK)) != 0) {
        (void)fcntl(fd, F_SETFL, O_NONBLOCK);
    }
    return fd;
}

static inline int os_pair_with_flags(int rc, const int fds[2], int flags)
{
    for (int i = 0; rc == 0 && i < 2; i++) {
        (void)os_with_flags(fds[i], flags);
    }
    return rc;
}

static inline int os_pipe2(int fds[2], int flags)
{
    return os_pair_with_flags(pipe(fds), fds, flags);
}

static inline int os_socket(int family, int type, int protocol)
{
    return os_with_flags(socket(family, type & ~OS_SOCKET_FLAGS, protocol),
                         type & OS_SOCKET_FLAGS);
}

static inline int os_socketpair(int family, int type, int protocol, int fds[2])
{
    return os_pair_with_flags(socketpair(family, type & ~OS_SOCKET_FLAGS, protocol, fds),
                              fds, type & OS_SOCKET_FLAGS);
}

#define pipe2(...) os_pipe2(__VA_ARGS__)
#define socket(...) os_socket(__VA_ARGS__)
#define socketpair(...) os_socketpair(__VA_ARGS__)
#define accept4(fd, address, size, flags) os_with_flags(accept(fd, address, size), flags)
#define fdatasync(fd) fsync(fd)

#ifndef st_mtim
#define st_mtim st_mtimespec
#define st_ctim st_ctimespec
#endif

#endif
