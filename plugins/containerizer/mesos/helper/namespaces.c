#include "namespaces.h"

#include <errno.h>
#include <limits.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include "new_network.h"
#include "procs.h"

static int set_names(const struct nat_spec *spec, struct nat_fault *fault)
{
    if (spec->host_name == NULL) {
        return 0;
    }
    const char *domain = spec->domain_name;
    return unshare(CLONE_NEWUTS) < 0 ||
                   sethostname(spec->host_name, strlen(spec->host_name)) < 0 ||
                   (domain != NULL && setdomainname(domain, strlen(domain)) < 0)
               ? nat_fault_set(fault, errno, "set the host name '%s'", spec->host_name)
               : 0;
}

static int mount_terminals(const struct nat_spec *spec, struct nat_fault *fault)
{
    char path[PATH_MAX];
    int rc = nat_join(path, sizeof(path), spec->state_dir, NAT_PTS_NAME);
    if (rc == 0 && (mkdir(path, 0755) < 0 ||
                    mount("devpts", path, "devpts", MS_NOSUID | MS_NOEXEC,
                          "newinstance,ptmxmode=0666,mode=0620,gid=5") < 0)) {
        rc = -errno;
    }
    return rc < 0 ? nat_fault_set(fault, -rc, "mount the container's terminals") : 0;
}

/* The plugin has checked that each sysctl belongs to one of these namespaces. */
static int set_sysctls(const struct nat_spec *spec, struct nat_fault *fault)
{
    struct nat_entry e;
    for (size_t at = 0; nat_spec_next(spec, NAT_KEY_SYSCTL, &at, &e);) {
        char path[256];
        int rc = nat_join(path, sizeof(path), "/proc/sys", e.first);
        for (char *dot = path; rc == 0 && (dot = strchr(dot, '.')) != NULL;) {
            *dot = '/';
        }
        rc = rc < 0 ? rc : nat_write_file(path, e.second);
        if (rc < 0) {
            return nat_fault_set(fault, -rc, "set the sysctl '%s'", e.first);
        }
    }
    return 0;
}

int nat_namespaces_finish(const struct nat_spec *spec, struct nat_fault *fault)
{
    if ((spec->flags & NAT_NO_NETWORK) != 0) {
        int rc = unshare(CLONE_NEWNET) < 0 ? -errno : nat_new_network_set_up();
        if (rc < 0) {
            return nat_fault_set(fault, -rc, "make a network namespace");
        }
    }
    int rc = set_names(spec, fault);
    if (rc == 0) {
        rc = mount_terminals(spec, fault);
    }
    return rc < 0 ? rc : set_sysctls(spec, fault);
}
