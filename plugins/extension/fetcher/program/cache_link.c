/* See cache_link.h. */
#include "cache_link.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cache.h"

struct message {
    uint32_t what, at;
};

union control {
    struct cmsghdr header;
    char bytes[CMSG_SPACE(sizeof(int))];
};

static bool send_message(int socket, struct message m, int fd)
{
    union control control = {.bytes = {0}};
    struct iovec part = {&m, sizeof(m)};
    struct msghdr h = {.msg_iov = &part, .msg_iovlen = 1};
    if (fd >= 0) {
        h.msg_control = &control;
        h.msg_controllen = sizeof(control);
        control.header.cmsg_len = CMSG_LEN(sizeof(fd));
        control.header.cmsg_level = SOL_SOCKET;
        control.header.cmsg_type = SCM_RIGHTS;
        memcpy(control.bytes + CMSG_LEN(0), &fd, sizeof(fd));
    }
    return TEMP_FAILURE_RETRY(sendmsg(socket, &h, MSG_NOSIGNAL)) == sizeof(m);
}

/* Returns 0, -EINTR, or -EPIPE if the other process has ended. */
static int receive_message(int socket, struct message *out, int *out_fd)
{
    union control control = {.bytes = {0}};
    struct iovec part = {out, sizeof(*out)};
    struct msghdr h = {.msg_iov = &part,
                       .msg_iovlen = 1,
                       .msg_control = &control,
                       .msg_controllen = sizeof(control)};
    ssize_t n = recvmsg(socket, &h, MSG_CMSG_CLOEXEC);
    *out_fd = -1;
    if (n != sizeof(*out)) {
        return n < 0 && errno == EINTR ? -EINTR : -EPIPE;
    }
    if (h.msg_controllen > 0 && control.header.cmsg_type == SCM_RIGHTS) {
        memcpy(out_fd, control.bytes + CMSG_LEN(0), sizeof(*out_fd));
    }
    return 0;
}

/* ---- the cache's process ---- */

static void on_tick(int number)
{
    (void)number; /* the signal only interrupts the waiting */
}

static int answer(struct cache *c, struct message m, int fd, dev_t sandbox_disk)
{
    switch ((enum cache_request)m.what) {
    case CACHE_FIND:
        return cache_find(c, m.at);
    case CACHE_STORE:
        cache_store(c, fd);
        break;
    case CACHE_FORGET:
        cache_forget(c, m.at);
        break;
    case CACHE_YIELD_DISK:
        cache_yield_disk(c, sandbox_disk);
        break;
    }
    return -1;
}

static void serve(int socket, const struct order *order)
{
    const struct sigaction action = {.sa_handler = on_tick};
    const struct timeval tick = {.tv_usec = CACHE_TICK_MS * 1000L};
    struct stat sandbox;
    struct cache c;
    if (stat(".", &sandbox) < 0 || chdir("/") < 0 ||
        sigaction(SIGALRM, &action, NULL) < 0 ||
        setitimer(ITIMER_REAL, &(struct itimerval){tick, tick}, NULL) < 0 ||
        cache_open(&c, order, socket) < 0) {
        return;
    }
    for (;;) {
        struct message m;
        int fd;
        int rc = receive_message(socket, &m, &fd);
        if (rc == -EINTR) {
            cache_tick(&c);
            continue;
        }
        if (rc < 0 || m.at >= order->uris.count) {
            return;
        }
        int entry = answer(&c, m, fd, sandbox.st_dev);
        (void)send_message(socket, m, entry); /* the next receive shows a failure */
        if (entry >= 0) {
            close(entry);
        }
        if (fd >= 0) {
            close(fd);
        }
    }
}

/* ---- the fetcher's side ---- */

void cache_link_open(struct cache_link *link, const struct order *order)
{
    *link = (struct cache_link){.socket = -1, .pid = -1};
    bool is_needed = false;
    for (size_t i = 0; i < order->uris.count; i++) {
        is_needed = is_needed || order->uris.v[i].cache;
    }
    if (!is_needed) {
        return;
    }
    int pair[2];
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) == 0) {
        link->pid = fork();
    }
    if (link->pid < 0) {
        (void)mu_fail(&order->board->warning, -errno, "the cache is not used: %s",
                      mu_strerror(-errno));
        return;
    }
    if (link->pid == 0) {
        close(pair[0]);
        serve(pair[1], order);
        _exit(0);
    }
    close(pair[1]);
    link->socket = pair[0];
}

void cache_link_close(struct cache_link *link)
{
    if (link->socket >= 0) {
        close(link->socket);
        link->socket = -1;
        (void)TEMP_FAILURE_RETRY(waitpid(link->pid, NULL, 0));
    }
}

int cache_link_ask(struct cache_link *link, enum cache_request what, unsigned at, int fd)
{
    struct message m = {what, at};
    int entry = -1;
    int rc = link->socket >= 0 && send_message(link->socket, m, fd) ? -EINTR : -EPIPE;
    while (rc == -EINTR) {
        rc = receive_message(link->socket, &m, &entry);
    }
    if (rc < 0) {
        cache_link_close(link);
    }
    return entry;
}
