/* See network.h. */
#include "network.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include "base/alloc.h"
#include "base/check.h"
#include "kit/files.h"

#define OWN_NETWORK "/proc/thread-self/ns/net"

enum { MOUNTS_MAX = 1024 * 1024 };

/* An engine may report the end of a container late, or count pids in another namespace.
 * So its pid is no proof. Only the container has a mount whose root is its sandbox, and
 * in mountinfo only the root is followed by another path. */
static bool has_sandbox_mounted(int process, const struct mu_local_task_row *task)
{
    mu_auto_free char *mounts = mu_xcalloc(1, MOUNTS_MAX);
    mu_auto_free char *root = mu_xasprintf("/%s /", task->container->s);
    return plug_read_file(process, "mountinfo", mounts, MOUNTS_MAX) > 0 &&
           strstr(mounts, root) != NULL;
}

static int open_namespace(const struct mu_local_task_row *task)
{
    mu_auto_free char *path = mu_xasprintf("/proc/%" PRId64, task->pid);
    int process = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (process < 0) {
        return errno == ENOENT ? -ESRCH : -errno;
    }
    const struct mu_task_info *info = task->info;
    const struct mu_container_info *container =
        info->executor != NULL ? &info->executor->container : &info->container;
    int fd = -ESRCH;
    if (container->type != MU_CONTAINER_DOCKER || has_sandbox_mounted(process, task)) {
        fd = openat(process, "ns/net", O_RDONLY | O_CLOEXEC);
        fd = fd < 0 ? -errno : fd;
    }
    plug_close(process);
    return fd;
}

int fwd_network_open(const struct mu_local_task_row *task,
                     struct fwd_network *out,
                     struct mu_error *err)
{
    if (task->pid <= 0) {
        return mu_fail(err, MU_E_UNSUPPORTED, "its containerizer names no process");
    }
    int fd = open_namespace(task);
    if (fd < 0) {
        return mu_fail(err, fd, "%s%s", mu_strerror(fd),
                       fd == -EACCES ? ". The agent must run as root for this" : "");
    }
    /* An agent without root's rights may not even enter its own namespace. */
    struct stat own, its;
    if (stat(OWN_NETWORK, &own) == 0 && fstat(fd, &its) == 0 &&
        own.st_dev == its.st_dev && own.st_ino == its.st_ino) {
        plug_close(fd);
        fd = -1;
    }
    *out = (struct fwd_network){.fd = fd};
    for (size_t i = 0; i < task->status_count; i++) {
        if (task->statuses[i].ip[0] != '\0') {
            (void)snprintf(out->ip, sizeof(out->ip), "%s", task->statuses[i].ip);
        }
    }
    return 0;
}

void fwd_network_close(struct fwd_network *n)
{
    plug_close(n->fd);
    n->fd = -1;
}

static int make_socket(int family)
{
    int fd = socket(family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    return fd < 0 ? -errno : fd;
}

/* A socket stays in the network in which it was made. */
static int make_socket_in(int network, int family)
{
    int own = open(OWN_NETWORK, O_RDONLY | O_CLOEXEC);
    int fd;
    /* The first call proves that the way back is allowed. */
    if (own < 0 || setns(own, CLONE_NEWNET) < 0 || setns(network, CLONE_NEWNET) < 0) {
        fd = -errno;
    } else {
        fd = make_socket(family);
        int back = setns(own, CLONE_NEWNET);
        MU_ASSERT(back == 0);
    }
    plug_close(own);
    return fd;
}

int fwd_network_dial(const struct fwd_network *n, unsigned address, uint16_t port)
{
    const char *const texts[FWD_ADDRESSES] = {"127.0.0.1", "::1", n->ip};
    MU_PRE(address < FWD_ADDRESSES);
    struct sockaddr_in v4 = {.sin_family = AF_INET};
    struct sockaddr_in6 v6 = {.sin6_family = AF_INET6};
    bool is_v4 = inet_pton(AF_INET, texts[address], &v4.sin_addr) == 1;
    if (!is_v4 && inet_pton(AF_INET6, texts[address], &v6.sin6_addr) != 1) {
        return -EADDRNOTAVAIL;
    }
    const struct sockaddr *to = is_v4 ? (void *)&v4 : (void *)&v6;
    socklen_t size = is_v4 ? sizeof(v4) : sizeof(v6);
    int family = is_v4 ? AF_INET : AF_INET6;
    int fd = n->fd < 0 ? make_socket(family) : make_socket_in(n->fd, family);
    if (fd < 0) {
        return fd;
    }
    /* A status may name the host's address. bind() accepts only one of this network. */
    int rc = texts[address] == n->ip ? bind(fd, to, size) : 0;
    v4.sin_port = htons(port);
    v6.sin6_port = htons(port);
    if (rc < 0 || (connect(fd, to, size) < 0 && errno != EINPROGRESS)) {
        rc = -errno;
        plug_close(fd);
        return rc;
    }
    return fd;
}
