/* See nursery_client.h. */
#include "nursery_client.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "helper/nursery.h"

/* The nursery answers in less than a millisecond. The limit keeps a worker thread from
 * waiting for ever if the nursery is suspended, for example by SIGSTOP. */
#define ANSWER_S 30

void nat_nursery_init(struct nat_nursery *y)
{
    *y = (struct nat_nursery){.fd = -1};
    if (uv_mutex_init(&y->lock) < 0) {
        abort(); /* out of memory */
    }
}

static void end(struct nat_nursery *y)
{
    if (y->fd >= 0) {
        close(y->fd);
        y->fd = -1;
        (void)kill(y->pid, SIGKILL); /* it may hang, and has no state to save */
        (void)waitpid(y->pid, NULL, 0);
    }
}

static bool begin(struct nat_nursery *y, const struct nat_spawn *first)
{
    struct nat_spawn s = {.helper = first->helper,
                          .mode = NAT_NURSERY_MODE,
                          .id = NAT_NURSERY_ID,
                          .leave_v2 = first->leave_v2};
    if (y->is_useless || nat_spawn(&s, NULL) < 0) {
        return false;
    }
    const struct timeval limit = {.tv_sec = ANSWER_S};
    (void)setsockopt(s.fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof(limit));
    y->fd = s.fd;
    y->pid = s.pid;
    y->is_in_v2 = s.is_in_v2;
    return true;
}

/* Returns the pid, or a negative errno value. 0: the nursery does not work. */
static pid_t
ask_for(struct nat_nursery *y, const struct nat_spawn *s, const int fds[NAT_NURSERY_FDS])
{
    struct nat_nursery_ask ask = {.has_namespaces = s->wants_namespaces};
    (void)snprintf(ask.id, sizeof(ask.id), "%s", s->id);
    struct iovec data = {.iov_base = &ask, .iov_len = sizeof(ask)};
    const size_t size = NAT_NURSERY_FDS * sizeof(int);
    union {
        struct cmsghdr align;
        char bytes[CMSG_SPACE(NAT_NURSERY_FDS * sizeof(int))];
    } control = {0};
    struct msghdr m = {.msg_iov = &data,
                       .msg_iovlen = 1,
                       .msg_control = control.bytes,
                       .msg_controllen = sizeof(control.bytes)};
    struct cmsghdr *head = CMSG_FIRSTHDR(&m);
    head->cmsg_level = SOL_SOCKET;
    head->cmsg_type = SCM_RIGHTS;
    head->cmsg_len = CMSG_LEN(size);
    memcpy(CMSG_DATA(head), fds, size);
    struct nat_nursery_answer answer;
    ssize_t n;
    /* SIGCHLD interrupts both calls when a container ends. SA_RESTART does not help,
     * because the socket has a time limit. */
    do {
        n = sendmsg(y->fd, &m, MSG_NOSIGNAL);
    } while (n < 0 && errno == EINTR);
    if (n != (ssize_t)sizeof(ask)) {
        return 0;
    }
    do {
        n = recv(y->fd, &answer, sizeof(answer), MSG_WAITALL);
    } while (n < 0 && errno == EINTR);
    return n == (ssize_t)sizeof(answer) ? answer.pid : 0;
}

/* Returns false if the supervisor must be started without the nursery. The nursery
 * creates a supervisor as its sibling (CLONE_PARENT), and old kernels refuse new
 * namespaces for a sibling. These kernels do allow new namespaces for a child, and
 * nat_spawn() creates a child. */
static bool fork_one(struct nat_nursery *y, struct nat_spawn *s, int socket_fd)
{
    const int fds[NAT_NURSERY_FDS] = {socket_fd, s->fds[0]};
    if (y->fd < 0 && !begin(y, s)) {
        return false;
    }
    pid_t pid = ask_for(y, s, fds);
    s->is_in_namespaces = s->wants_namespaces && pid > 0;
    s->pid = pid;
    s->is_in_v2 = y->is_in_v2;
    if (pid == 0) {
        end(y);
        y->is_useless = !y->has_answered;
    }
    y->has_answered = pid != 0;
    return pid > 0;
}

int nat_nursery_spawn(struct nat_nursery *y, struct nat_spawn *s, struct mu_error *err)
{
    int fds[2];
    s->is_in_namespaces = s->is_in_v2 = false;
    s->namespaces_errno = 0;
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds) < 0) {
        return nat_spawn(s, err); /* reports the reason */
    }
    uv_mutex_lock(&y->lock);
    bool is_started = fork_one(y, s, fds[1]);
    uv_mutex_unlock(&y->lock);
    close(fds[1]);
    if (is_started) {
        s->fd = fds[0];
        return 0;
    }
    close(fds[0]);
    return nat_spawn(s, err);
}

void nat_nursery_release(struct nat_nursery *y)
{
    end(y);
    uv_mutex_destroy(&y->lock);
}
