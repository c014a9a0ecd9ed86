#include "terminal.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "kit/files.h"
#include "procs.h"
#include "pty.h"

int nat_terminal_open(struct nat_terminal *t,
                      const struct nat_spec *spec,
                      struct nat_fault *fault)
{
    int own = -1;
    char ptmx[PATH_MAX] = NAT_HOST_PTMX;
    if ((spec->flags & NAT_DOCKER) != 0) {
        /* If the path does not fit, it is "". */
        (void)nat_join(ptmx, sizeof(ptmx), spec->state_dir, NAT_PTS_NAME "/ptmx");
    }
    int rc = nat_pty_open(ptmx, (uint16_t)(spec->window >> 16), (uint16_t)spec->window,
                          &t->fd, &own);
    /* The task's user must be able to open the terminal again. */
    if (rc == 0 && (fcntl(t->fd, F_SETFL, O_NONBLOCK) < 0 ||
                    (spec->has_user && fchown(own, spec->uid, (gid_t)-1) < 0) ||
                    dup2(own, STDOUT_FILENO) < 0 || dup2(own, STDERR_FILENO) < 0)) {
        rc = -errno;
    }
    plug_close(own);
    return rc < 0 ? nat_fault_set(fault, -rc, "make a terminal") : 0;
}

int nat_terminal_take(struct nat_fault *fault)
{
    return dup2(STDOUT_FILENO, STDIN_FILENO) < 0 || ioctl(STDIN_FILENO, TIOCSCTTY, 0) < 0
               ? nat_fault_set(fault, errno, "take the terminal")
               : 0;
}

void nat_terminal_be_console(void)
{
    /* The task's own mounts may have covered either path. */
    (void)mount("/dev/pts/0", "/dev/console", NULL, MS_BIND, NULL);
}

void nat_terminal_reopen(void)
{
    struct stat own, found;
    char path[32];
    if (fstat(STDOUT_FILENO, &own) < 0 || !S_ISCHR(own.st_mode)) {
        return;
    }
    (void)snprintf(path, sizeof(path), "/dev/pts/%u", minor(own.st_rdev)); /* fits */
    int fd = open(path, O_RDWR | O_NOCTTY | O_NOFOLLOW | O_CLOEXEC);
    if (fd >= 0 && fstat(fd, &found) == 0 && found.st_dev == own.st_dev &&
        found.st_ino == own.st_ino) {
        for (int i = 0; i < 3; i++) {
            (void)dup2(fd, i); /* otherwise the earlier descriptor stays */
        }
    }
    plug_close(fd);
}

void nat_terminal_resize(const struct nat_terminal *t, uint32_t window)
{
    if (t->fd >= 0) {
        nat_pty_resize(t->fd, (uint16_t)(window >> 16), (uint16_t)window);
    }
}

static void disconnect(struct nat_terminal *t)
{
    plug_close(t->client_fd);
    t->client_fd = -1;
    t->is_client_full = false;
}

void nat_terminal_attach(struct nat_terminal *t,
                         struct nat_client *client,
                         struct nat_out *out)
{
    disconnect(t);
    nat_out_begin(out, NAT_ATTACH);
    nat_client_send(client, out);
    t->client_fd = client->fd;
    /* Input may have come together with the frame. */
    memcpy(t->input, client->rx, client->len);
    t->input_len = client->len;
    *client = (struct nat_client){.fd = -1};
    if (t->fd < 0) {
        disconnect(t);
    }
}

void nat_terminal_poll(const struct nat_terminal *t, struct pollfd p[2])
{
    p[0] = (struct pollfd){.fd = t->input_len > 0 ? t->fd : -1, .events = POLLOUT};
    p[1] = (struct pollfd){.fd = t->client_fd,
                           .events = (short)((t->input_len == 0 ? POLLIN : 0) |
                                             (t->is_client_full ? POLLOUT : 0))};
}

void nat_terminal_on_ready(struct nat_terminal *t, const struct pollfd p[2])
{
    /* A new connection may have replaced the one that was polled. */
    int news = p[1].fd == t->client_fd ? p[1].revents : 0;
    t->is_client_full = t->is_client_full && (news & POLLOUT) == 0;
    if ((news & POLLIN) != 0 && t->input_len == 0) {
        ssize_t n = read(t->client_fd, t->input, sizeof(t->input));
        t->input_len = n > 0 ? (size_t)n : 0;
        if (n == 0 || (n < 0 && errno != EAGAIN)) {
            disconnect(t);
        }
    } else if ((news & (POLLHUP | POLLERR)) != 0) {
        disconnect(t);
    }
    ssize_t n = t->input_len > 0 ? write(t->fd, t->input, t->input_len) : 0;
    size_t taken = n >= 0 ? (size_t)n : errno == EAGAIN ? 0 : t->input_len;
    t->input_len -= taken;
    memmove(t->input, t->input + taken, t->input_len);
}

void nat_terminal_show(struct nat_terminal *t, const char *data, size_t len)
{
    if (t->client_fd < 0 || len == 0) {
        return;
    }
    if (!nat_stream_pass(t->client_fd, data, len, &t->is_client_full)) {
        disconnect(t);
    }
}

bool nat_stream_pass(int fd, const char *data, size_t len, bool *out_is_full)
{
    /* A socket counts as writable while most of its buffer is free. That is far more than
     * one piece of output. */
    struct pollfd p = {.fd = fd, .events = POLLOUT};
    bool is_sent = send(fd, data, len, MSG_NOSIGNAL | MSG_DONTWAIT) == (ssize_t)len;
    *out_is_full = is_sent && poll(&p, 1, 0) == 0;
    return is_sent;
}
