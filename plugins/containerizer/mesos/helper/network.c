#include "network.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sched.h>
#include <string.h>
#include <sys/mount.h>
#include <unistd.h>

#include "fault.h"
#include "kit/files.h"
#include "procs.h"

/* Each container has its own host name, so it needs its own UTS namespace. With
 * NAT_DOCKER, namespaces.h decides that. */
static int take_name(int dir)
{
    char name[HOST_NAME_MAX + 2];
    long len = plug_read_file(dir, "hostname", name, sizeof(name));
    if (len < 0) {
        return (int)len;
    }
    return unshare(CLONE_NEWUTS) < 0 || sethostname(name, strcspn(name, "\n")) < 0
               ? -errno
               : 0;
}

int nat_network_enter(const struct nat_spec *spec, struct nat_fault *fault)
{
    if (spec->network_dir == NULL) {
        return 0;
    }
    int dir = open(spec->network_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int ns = dir < 0 ? -1 : openat(dir, "ns", O_RDONLY | O_CLOEXEC);
    int rc = ns < 0 || setns(ns, CLONE_NEWNET) < 0 ? -errno : 0;
    if (rc < 0) {
        (void)nat_fault_set(fault, -rc, "join the network '%s'", spec->network_dir);
    } else if ((spec->flags & NAT_DOCKER) == 0 && (rc = take_name(dir)) < 0) {
        (void)nat_fault_set(fault, -rc, "set the container's host name");
    }
    plug_close(ns);
    plug_close(dir);
    return rc;
}

int nat_network_cover(const struct nat_spec *spec, struct nat_fault *fault)
{
    static const char *const names[] = NAT_NETWORK_FILES;
    if (spec->network_dir == NULL || (spec->flags & NAT_IMAGE) != 0) {
        return 0;
    }
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        char own[PATH_MAX];
        char host[32];
        int rc = nat_join(own, sizeof(own), spec->network_dir, names[i]);
        rc = rc < 0 ? rc : nat_join(host, sizeof(host), "/etc", names[i]);
        /* A bind mount needs a file to cover. If the host lacks this file, the container
         * does without it too. */
        if (rc == 0 && access(host, F_OK) == 0 &&
            mount(own, host, NULL, MS_BIND, NULL) < 0) {
            rc = -errno;
        }
        if (rc < 0) {
            return nat_fault_set(fault, -rc, "make the container's /etc/%s", names[i]);
        }
    }
    return 0;
}
