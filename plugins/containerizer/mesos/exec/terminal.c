#include "terminal.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

/* Open the program's end with an ioctl, and not by its path, because the path can refer
 * to another terminal if /dev/pts was mounted again. Kernels before 4.13 need the
 * path. */
static int open_program_end(int agent_fd)
{
    const int flags = O_RDWR | O_NOCTTY | O_CLOEXEC;
    char name[64];
    int fd = ioctl(agent_fd, TIOCGPTPEER, flags);
    if (fd < 0 && ptsname_r(agent_fd, name, sizeof(name)) == 0) {
        fd = open(name, flags);
    }
    return fd;
}

/* When a program reads whole lines, the kernel handles the backspace key. With IUTF8, the
 * kernel erases all bytes of a multi-byte character. */
static void set_utf8(int fd)
{
    struct termios t;
    if (tcgetattr(fd, &t) == 0) {
        t.c_iflag |= IUTF8;
        (void)tcsetattr(fd, TCSANOW, &t); /* the terminal also works without it */
    }
}

int nat_terminal_open(uint16_t rows,
                      uint16_t columns,
                      int *out_agent_fd,
                      int *out_program_fd)
{
    int agent_fd = posix_openpt(O_RDWR | O_NOCTTY | O_CLOEXEC);
    if (agent_fd < 0) {
        return -errno;
    }
    int program_fd = unlockpt(agent_fd) == 0 ? open_program_end(agent_fd) : -1;
    if (program_fd < 0) {
        int err = errno;
        close(agent_fd);
        return -err;
    }
    set_utf8(program_fd);
    nat_terminal_resize(agent_fd, rows, columns);
    *out_agent_fd = agent_fd;
    *out_program_fd = program_fd;
    return 0;
}

void nat_terminal_resize(int agent_fd, uint16_t rows, uint16_t columns)
{
    const struct winsize size = {.ws_row = rows, .ws_col = columns};
    (void)ioctl(agent_fd, TIOCSWINSZ, &size); /* cannot fail for a terminal */
}
