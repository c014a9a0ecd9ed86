#include "resolv_conf.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include "fault.h"
#include "kit/files.h"
#include "procs.h"

#define HOST_FILE "/etc/resolv.conf"
#define COVER_AGAIN_MS 250

static int own_file(const struct nat_spec *spec, char out[PATH_MAX])
{
    const char *dir = spec->network_dir != NULL ? spec->network_dir : spec->state_dir;
    return nat_join(out, PATH_MAX, dir, "resolv.conf");
}

/* No sync is needed, because the container ends with the host. */
static int write_own_file(const struct nat_spec *spec)
{
    char path[PATH_MAX];
    int rc = own_file(spec, path);
    if (rc < 0) {
        return rc;
    }
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
    /* The task's user must be able to read the file, whatever the umask is. */
    rc = fd < 0 || fchmod(fd, 0644) < 0
             ? -errno
             : plug_write_all(fd, spec->resolvers, strlen(spec->resolvers));
    plug_close(fd);
    return rc;
}

/* If the host's file is a link, mount on the link itself. Its target may be missing, and
 * systemd-resolved replaces the target often. */
static int cover_host_file(const struct nat_spec *spec)
{
    char own[PATH_MAX];
    char target[48];
    int rc = own_file(spec, own);
    if (rc < 0) {
        return rc;
    }
    int place = open(HOST_FILE, O_PATH | O_NOFOLLOW | O_CLOEXEC);
    (void)snprintf(target, sizeof(target), "/proc/self/fd/%d", place); /* fits */
    rc = place < 0 || mount(own, target, NULL, MS_BIND, NULL) < 0 ? -errno : 0;
    plug_close(place);
    return rc;
}

/* The agent has brought the paths of volumes into their shortest form. */
static bool has_volume_there(const struct nat_spec *spec)
{
    for (size_t i = 0; i < spec->volume_count; i++) {
        const char *path = spec->volumes[i].container;
        if (strcmp(path, HOST_FILE) == 0 || strcmp(path, "/etc") == 0) {
            return true;
        }
    }
    return false;
}

int nat_resolv_conf_cover(struct nat_resolv_conf *r,
                          const struct nat_spec *spec,
                          struct nat_fault *fault)
{
    if (spec->resolvers == NULL || (spec->flags & NAT_IMAGE) != 0 ||
        has_volume_there(spec)) {
        return 0;
    }
    if ((spec->flags & (NAT_NAMESPACES | NAT_OWN_MOUNTS)) == 0) {
        return nat_fault_set(fault, 0,
                             NAT_LACKS_RESOLVERS
                             "the task has no mount namespace. Run the agent as root, "
                             "and not with --launcher=posix");
    }
    /* Watch first, so that no change is missed. */
    r->mounts_fd = open("/proc/self/mounts", O_RDONLY | O_CLOEXEC);
    int rc = spec->network_dir == NULL ? write_own_file(spec) : 0;
    rc = rc < 0 ? rc : cover_host_file(spec);
    if (rc < 0) {
        plug_close(r->mounts_fd);
        return nat_fault_set(fault, -rc, NAT_LACKS_RESOLVERS "mount on '" HOST_FILE "'");
    }
    r->is_watching = r->mounts_fd >= 0;
    return 0;
}

void nat_resolv_conf_poll(const struct nat_resolv_conf *r,
                          struct pollfd *out,
                          int *timeout_ms)
{
    *out = (struct pollfd){.fd = r->is_watching ? r->mounts_fd : -1, .events = POLLPRI};
    /* The host may have removed its file, and not yet have made the new one. */
    if (r->is_lost && (*timeout_ms < 0 || *timeout_ms > COVER_AGAIN_MS)) {
        *timeout_ms = COVER_AGAIN_MS;
    }
}

/* A mount that the task has made there counts too. Kernels before 5.8 do not show mount
 * points, so look for our file as well. */
static bool is_covered(const struct nat_spec *spec)
{
    char path[PATH_MAX];
    struct statx seen;
    struct stat own, host;
    if (statx(AT_FDCWD, HOST_FILE, AT_SYMLINK_NOFOLLOW, 0, &seen) == 0 &&
        (seen.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0) {
        return true;
    }
    return own_file(spec, path) == 0 && stat(path, &own) == 0 &&
           lstat(HOST_FILE, &host) == 0 && own.st_dev == host.st_dev &&
           own.st_ino == host.st_ino;
}

void nat_resolv_conf_on_ready(struct nat_resolv_conf *r,
                              const struct nat_spec *spec,
                              const struct pollfd *p)
{
    if (p->revents != 0 || r->is_lost) {
        int rc = is_covered(spec) ? 0 : cover_host_file(spec);
        r->is_lost = rc == -ENOENT;
    }
}
