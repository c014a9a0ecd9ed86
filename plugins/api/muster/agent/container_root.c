/* See container_root.h. */
#include "agent/container_root.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#include "containers/volume_files.h"
#include "interfaces/folders.h"
#include "kit/alloc.h"
#include "kit/files.h"

/* Kernels before 5.8 do not say. There, the file system tells. */
static bool is_mount_point(int dir, const char *name)
{
    struct statx st;
    struct statfs outer, inner;
    if (statx(dir, name, AT_SYMLINK_NOFOLLOW, 0, &st) == 0 &&
        (st.stx_attributes_mask & STATX_ATTR_MOUNT_ROOT) != 0) {
        return (st.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
    }
    int fd = openat(dir, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
    bool differs = fstatfs(dir, &outer) == 0 && fstatfs(fd, &inner) == 0 &&
                   outer.f_type != inner.f_type;
    plug_close(fd);
    return differs;
}

/* vf_run() refuses malformed orders. */
static int
check_copy_orders(int dir, const char *orders, size_t len, struct mu_error *err)
{
    struct vf_entry o;
    for (const char *at = orders; vf_decode(&at, orders + len, &o);) {
        if (o.kind == VF_SWAP || strcmp(o.path, PLUG_SENT) == 0 ||
            strchr(o.path, '/') != NULL) {
            return mu_fail(err, -EINVAL, "this order is only for volumes");
        }
        /* From the agent's namespace, that would succeed, and take the mount away. */
        bool replaces = o.kind == VF_FILE || o.kind == VF_LINK || o.kind == VF_REMOVE;
        if (replaces && is_mount_point(dir, o.path)) {
            return mu_fail(err, -EBUSY, "'%.150s' is mounted. Change it in the project",
                           o.path);
        }
    }
    return 0;
}

/* The open directory stays with its process, even if another one gets the pid. */
static int open_root_of(const struct mu_container_process *first)
{
    char groups[4096];
    mu_auto_free char *path = plug_format("/proc/%lld", (long long)first->pid);
    int root = -1, process = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (process >= 0 && plug_read_file(process, "cgroup", groups, sizeof(groups)) > 0 &&
        strstr(groups, first->cgroup) != NULL) {
        root = openat(process, "root", O_PATH | O_DIRECTORY | O_CLOEXEC);
    }
    plug_close(process);
    return root;
}

int mst_container_folder_open(const struct mu_container_process *first,
                              const char *folder,
                              const char *orders,
                              size_t len,
                              struct mu_error *err)
{
    int dir = open_root_of(first);
    if (dir < 0) {
        return mu_fail(err, -EPERM,
                       "the agent cannot see the files. It must run as root, and see the "
                       "engine's processes");
    }
    mu_auto_free char *names = plug_strdup(folder);
    char *rest = NULL;
    for (const char *name = strtok_r(names, "/", &rest); name != NULL;
         name = strtok_r(NULL, "/", &rest)) {
        bool leads_up = strcmp(name, "..") == 0;
        int next = leads_up
                       ? -1
                       : openat(dir, name, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
        int rc = leads_up ? -EINVAL : -errno;
        plug_close(dir);
        if (next < 0) {
            return mu_fail(err, rc, "'%.150s': %s", folder, mu_strerror(rc));
        }
        dir = next;
    }
    /* In /proc, /sys and their like, the agent may do more than the container's root.
     * Such file systems have no blocks. vf_run() does not leave the one that it begins
     * in. */
    struct statfs fs;
    int rc = fstatfs(dir, &fs) < 0 || fs.f_blocks == 0
                 ? mu_fail(err, -EPERM, "'%.150s' belongs to the kernel", folder)
                 : check_copy_orders(dir, orders, len, err);
    if (rc < 0) {
        plug_close(dir);
    }
    return rc < 0 ? rc : dir;
}
