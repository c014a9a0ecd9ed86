/* See netns.h. */
#include "probe/netns.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sched.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"

#define OWN_PATH "/proc/thread-self/ns/net"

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

static int open_between(int own, int theirs, int domain, int type, int protocol)
{
    if (setns(theirs, CLONE_NEWNET) != 0) {
        return -errno;
    }
    int fd = socket(domain, type | SOCK_CLOEXEC, protocol);
    int rc = fd < 0 ? -errno : fd;
    /* This thread does other work for the agent later, which must not run in the
     * container's network. Switching back cannot fail, because the first setns() was
     * allowed. */
    int back = setns(own, CLONE_NEWNET);
    MU_ASSERT(back == 0);
    return rc;
}

int netns_socket(int64_t pid, int domain, int type, int protocol)
{
    char path[64];
    path_of(pid, path, sizeof(path));
    /* Open our own namespace first, because it is the only way back. */
    int own = open(OWN_PATH, O_RDONLY | O_CLOEXEC);
    int theirs = own < 0 ? -1 : open(path, O_RDONLY | O_CLOEXEC);
    int rc = theirs < 0 ? -errno : open_between(own, theirs, domain, type, protocol);
    if (theirs >= 0) {
        (void)close(theirs); /* nothing was written */
    }
    if (own >= 0) {
        (void)close(own);
    }
    return rc;
}
