/* See netns.h. */
#include "agent/driver/probe/netns.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sched.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/alloc.h"
#include "base/check.h"

#define OWN_PATH "/proc/thread-self/ns/net"

struct opening {
    int64_t pid;
    bool is_ipv6;
    int fd;
    netns_socket_cb cb;
    void *arg;
};

static void path_of(int64_t pid, char *out, size_t size)
{
    (void)snprintf(out, size, "/proc/%" PRId64 "/ns/net", pid);
}

int netns_is_own(int64_t pid)
{
    char path[64];
    path_of(pid, path, sizeof(path));
    struct stat own, theirs;
    if (stat(OWN_PATH, &own) != 0 || stat(path, &theirs) != 0) {
        return -errno;
    }
    /* namespaces(7): processes with the same device and inode number here share a
     * namespace. */
    return own.st_dev == theirs.st_dev && own.st_ino == theirs.st_ino;
}

static int open_between(int own, int theirs, bool is_ipv6)
{
    if (setns(theirs, CLONE_NEWNET) != 0) {
        return -errno;
    }
    /* A socket stays in the network in which it was created, whichever thread uses it
     * later. */
    int fd = socket(is_ipv6 ? AF_INET6 : AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    int rc = fd < 0 ? -errno : fd;
    /* This thread does other work for the agent later, which must not run in the
     * container's network. Switching back cannot fail, because the first setns() was
     * allowed. */
    int back = setns(own, CLONE_NEWNET);
    MU_ASSERT(back == 0);
    return rc;
}

static void work(void *arg)
{
    struct opening *o = arg;
    char path[64];
    path_of(o->pid, path, sizeof(path));
    /* Open our own namespace first, because it is the only way back. */
    int own = open(OWN_PATH, O_RDONLY | O_CLOEXEC);
    int theirs = own < 0 ? -1 : open(path, O_RDONLY | O_CLOEXEC);
    o->fd = theirs < 0 ? -errno : open_between(own, theirs, o->is_ipv6);
    if (theirs >= 0) {
        (void)close(theirs); /* nothing was written */
    }
    if (own >= 0) {
        (void)close(own);
    }
}

static void done(void *arg)
{
    struct opening *o = arg;
    netns_socket_cb cb = o->cb;
    void *cb_arg = o->arg;
    int fd = o->fd;
    free(o);
    cb(cb_arg, fd);
}

int netns_open_socket(
    const struct mu_host *host, int64_t pid, bool is_ipv6, netns_socket_cb cb, void *arg)
{
    struct opening *o = MU_NEW(struct opening);
    *o = (struct opening){
        .pid = pid, .is_ipv6 = is_ipv6, .fd = -EIO, .cb = cb, .arg = arg};
    /* setns() changes only the thread that calls it. The loop thread must stay in the
     * host's network. */
    int rc = host->work(host, work, done, o);
    if (rc < 0) {
        free(o);
    }
    return rc;
}
