/* Creates a terminal (a pty), and changes its size. The plugin uses this for programs
 * beside a command, and the supervisor for the command itself. */
#ifndef NAT_HELPER_PTY_H
#define NAT_HELPER_PTY_H

#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

#define NAT_HOST_PTMX "/dev/ptmx"

/* Open the program's end with an ioctl, and not by its path, because the path can refer
 * to another terminal if /dev/pts was mounted again. Kernels before 4.13 need the
 * path. */
static inline int nat_pty_open_peer(int own_fd)
{
    const int flags = O_RDWR | O_NOCTTY | O_CLOEXEC;
    char name[64];
    int fd = ioctl(own_fd, TIOCGPTPEER, flags);
    if (fd < 0 && ptsname_r(own_fd, name, sizeof(name)) == 0) {
        fd = open(name, flags);
    }
    return fd;
}

/* When a program reads whole lines, the kernel handles the backspace key. With IUTF8, the
 * kernel erases all bytes of a multi-byte character. */
static inline void nat_pty_set_utf8(int fd)
{
    struct termios t;
    if (tcgetattr(fd, &t) == 0) {
        t.c_iflag |= IUTF8;
        (void)tcsetattr(fd, TCSANOW, &t); /* the terminal also works without it */
    }
}

/* The programs in the foreground get SIGWINCH. */
static inline void nat_pty_resize(int own_fd, uint16_t rows, uint16_t columns)
{
    const struct winsize size = {.ws_row = rows, .ws_col = columns};
    (void)ioctl(own_fd, TIOCSWINSZ, &size); /* cannot fail for a terminal */
}

/* The caller owns both descriptors. Bytes written to *out_own_fd reach the program as
 * keyboard input. When *out_own_fd is closed, the kernel hangs the terminal up. Returns
 * a negative errno on failure. `ptmx` is NAT_HOST_PTMX, or that of a container. */
static inline int nat_pty_open(const char *ptmx,
                               uint16_t rows,
                               uint16_t columns,
                               int *out_own_fd,
                               int *out_program_fd)
{
    int own_fd = open(ptmx, O_RDWR | O_NOCTTY | O_CLOEXEC);
    if (own_fd < 0) {
        return -errno;
    }
    int program_fd = unlockpt(own_fd) == 0 ? nat_pty_open_peer(own_fd) : -1;
    if (program_fd < 0) {
        int err = errno;
        close(own_fd);
        return -err;
    }
    nat_pty_set_utf8(program_fd);
    nat_pty_resize(own_fd, rows, columns);
    *out_own_fd = own_fd;
    *out_program_fd = program_fd;
    return 0;
}

#endif
