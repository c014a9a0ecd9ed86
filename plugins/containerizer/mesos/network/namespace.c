#include "namespace.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <net/if.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <sys/vfs.h>
#include <unistd.h>

#define OWN_PATH "/proc/thread-self/ns/net"

static int raise_loopback(void)
{
    struct ifreq lo = {.ifr_name = "lo"};
    int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    int rc = fd < 0 || ioctl(fd, SIOCGIFFLAGS, &lo) < 0 ? -errno : 0;
    lo.ifr_flags = (short)(lo.ifr_flags | IFF_UP);
    if (rc == 0 && ioctl(fd, SIOCSIFFLAGS, &lo) < 0) {
        rc = -errno;
    }
    if (fd >= 0) {
        close(fd);
    }
    return rc;
}

static int make_and_mount(const char *path, int own)
{
    if (unshare(CLONE_NEWNET) < 0) {
        return -errno;
    }
    int rc = raise_loopback();
    if (rc == 0 && mount(OWN_PATH, path, NULL, MS_BIND, NULL) < 0) {
        rc = -errno;
    }
    /* Return to the agent's network namespace, because this thread does other work for
     * the agent later. Switching back cannot fail, because it needs the same rights as
     * the unshare() above. */
    if (setns(own, CLONE_NEWNET) < 0) {
        abort();
    }
    return rc;
}

int nat_namespace_make(const char *path, struct mu_error *err)
{
    int file = open(path, O_RDONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    int own = file < 0 ? -1 : open(OWN_PATH, O_RDONLY | O_CLOEXEC);
    int rc = own < 0 ? -errno : make_and_mount(path, own);
    if (own >= 0) {
        close(own);
    }
    if (file >= 0) {
        close(file);
    }
    return rc < 0 ? mu_fail(err, rc, "make a network namespace: %s", mu_strerror(rc)) : 0;
}

bool nat_namespace_is_there(const char *path)
{
    struct statfs fs;
    return statfs(path, &fs) == 0 && fs.f_type == NSFS_MAGIC;
}

int nat_namespace_remove(const char *path)
{
    if (nat_namespace_is_there(path) && umount2(path, MNT_DETACH) < 0) {
        return -errno;
    }
    /* The mount namespaces of other containers may have copies of the mount, which would
     * keep the network alive. unlink() removes these copies, too. */
    return unlink(path) < 0 && errno != ENOENT ? -errno : 0;
}
