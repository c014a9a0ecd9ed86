/* See nursery.h. */
#include "nursery.h"

#include <errno.h>
#include <sched.h>
#include <signal.h>
#include <stdbool.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

union control {
    struct cmsghdr align;
    char bytes[CMSG_SPACE(NAT_NURSERY_FDS * sizeof(int))];
};

/* Receive one request. Returns false if the agent has closed the connection or has sent
 * anything other than a request. */
static bool take_ask(int agent, struct nat_nursery_ask *ask, int fds[NAT_NURSERY_FDS])
{
    struct iovec data = {.iov_base = ask, .iov_len = sizeof(*ask)};
    union control control;
    struct msghdr m = {.msg_iov = &data,
                       .msg_iovlen = 1,
                       .msg_control = control.bytes,
                       .msg_controllen = sizeof(control.bytes)};
    ssize_t n;
    do {
        n = recvmsg(agent, &m, MSG_CMSG_CLOEXEC);
    } while (n < 0 && errno == EINTR);
    const struct cmsghdr *head = n == (ssize_t)sizeof(*ask) ? CMSG_FIRSTHDR(&m) : NULL;
    const size_t size = NAT_NURSERY_FDS * sizeof(int);
    if (head == NULL || head->cmsg_type != SCM_RIGHTS ||
        head->cmsg_len != CMSG_LEN(size)) {
        return false;
    }
    memcpy(fds, CMSG_DATA(head), size);
    return true;
}

/* CLONE_PARENT makes the new process a child of the agent, which waits for its end. */
static pid_t start(const struct nat_nursery_ask *ask)
{
    unsigned long flags = SIGCHLD | CLONE_PARENT;
    if (ask->has_namespaces != 0) {
        flags |= CLONE_NEWPID | CLONE_NEWNS;
    }
    return (pid_t)syscall(SYS_clone, flags, NULL, NULL, NULL, NULL);
}

void nat_nursery(int agent, int listen, char *argv_mode, char *argv_id)
{
    struct nat_nursery_ask ask;
    int fds[NAT_NURSERY_FDS];
    while (take_ask(agent, &ask, fds)) {
        pid_t pid = start(&ask);
        if (pid == 0) {
            /* Keep this order. fds[0] may have the number `listen`, which the second call
             * overwrites. */
            (void)dup2(fds[0], agent);
            (void)dup2(fds[1], listen);
            memcpy(argv_mode, "run", 3);
            size_t size = strlen(argv_id);
            memset(argv_id, 0, size);
            memcpy(argv_id, ask.id, strnlen(ask.id, size));
            return;
        }
        const struct nat_nursery_answer answer = {.pid = pid < 0 ? -errno : pid};
        /* Only the supervisor may hold these descriptors. Otherwise the agent would not
         * notice when the supervisor exits. */
        close(fds[0]);
        close(fds[1]);
        if (send(agent, &answer, sizeof(answer), MSG_NOSIGNAL) != sizeof(answer)) {
            break;
        }
    }
    _exit(0);
}
