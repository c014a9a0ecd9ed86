#include "volumes.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "containers/nest.h"
#include "containers/private_dirs.h"
#include "fault.h"
#include "inside.h"
#include "kit/files.h"
#include "mount_calls.h"
#include "procs.h"
#include "subpath_mark.h"

/* Hide our mounts from the host. But mounts that the operator adds on the host later are
 * still visible in the container. */
int nat_mounts_make_slave(struct nat_fault *fault)
{
    if (mount(NULL, "/", NULL, MS_REC | MS_SLAVE, NULL) < 0) {
        return nat_fault_set(fault, errno, "hide the container's mounts from the host");
    }
    return 0;
}

/* This /proc shows the container's processes with the pids of the container's
 * namespace. */
int nat_mounts_proc(struct nat_fault *fault)
{
    if (mount("proc", "/proc", "proc", MS_NOSUID | MS_NODEV | MS_NOEXEC, NULL) < 0) {
        return nat_fault_set(fault, errno, "mount /proc");
    }
    return 0;
}

/* Mount the directory `name` of `from` at the same name below `to`. */
static int show_again(int from, const char *to, const char *name)
{
    char source[48];
    char target[PATH_MAX];
    (void)snprintf(source, sizeof(source), "/proc/self/fd/%d/%s", from, name);
    return nat_join(target, sizeof(target), to, name) < 0 ||
                   (mkdirat(from, name, 0755) < 0 && errno != EEXIST) ||
                   mkdir(target, 0755) < 0 ||
                   mount(source, target, NULL, MS_BIND | MS_REC, NULL) < 0
               ? -1
               : 0;
}

int nat_mounts_open_sandbox(const struct nat_spec *spec, struct nat_fault *fault)
{
    struct plug_private_dir above;
    if (!plug_private_dir_of_sandbox(spec->sandbox, &above)) {
        return 0;
    }
    const unsigned long flags = MS_NOSUID | MS_NODEV | MS_NOEXEC;
    int fd = open(above.path, O_PATH | O_DIRECTORY | O_CLOEXEC);
    int rc = 0;
    /* An executor's nested containers come later, and have their sandboxes in "nest". */
    if (fd < 0 || mount("tmpfs", above.path, "tmpfs", flags, "mode=0755,size=4k") < 0 ||
        show_again(fd, above.path, "runs") < 0 ||
        show_again(fd, above.path, "nest") < 0) {
        rc = nat_fault_set(fault, errno, "mount the sandbox '%s'", spec->sandbox);
    }
    plug_close(fd);
    return rc;
}

void nat_volumes_admit_user(const struct nat_spec *spec)
{
    struct plug_private_dir above;
    if (!spec->has_user || spec->uid == 0) {
        return;
    }
    /* After a failure, the task reports the directory that it cannot enter. */
    if (plug_private_dir_of_sandbox(spec->sandbox, &above)) {
        (void)plug_private_dir_admit(above.path, spec->uid);
    }
    for (size_t i = 0; i < spec->volume_count; i++) {
        if (plug_private_dir_of_volume(spec->volumes[i].host, &above)) {
            (void)plug_private_dir_admit(above.path, spec->uid);
        }
    }
}

static int volume_fault(struct nat_fault *fault,
                        const struct nat_volume *v,
                        int err,
                        const char *what)
{
    return nat_fault_set(fault, err, "volume '%s': %s", v->container, what);
}

/* Open the directory parent/name. If it is missing, create it with the task's user as its
 * owner. Never follow a link. */
static int step_into(const struct nat_spec *spec, int parent, const char *name)
{
    bool is_new = mkdirat(parent, name, 0755) == 0;
    if (!is_new && errno != EEXIST) {
        return -1;
    }
    if (is_new && spec->has_user &&
        fchownat(parent, name, spec->uid, spec->gid, AT_SYMLINK_NOFOLLOW) < 0) {
        return -1;
    }
    return openat(parent, name, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
}

/* Close fd and return -1 with this errno. */
static int give_up(int fd, int err)
{
    close(fd);
    errno = err;
    return -1;
}

/* Follow a relative path below the sandbox up to its last component, and create missing
 * directories. Returns a descriptor of that component's parent, and copies the component
 * into `last`. An empty path is an error. */
static int walk_to(const struct nat_spec *spec,
                   const char *sandbox,
                   const char *path,
                   char *last,
                   size_t size)
{
    int at = open(sandbox, O_PATH | O_DIRECTORY | O_CLOEXEC);
    last[0] = '\0';
    while (at >= 0) {
        path += strspn(path, "/");
        size_t len = strcspn(path, "/");
        if (len == 0) {
            break;
        }
        bool is_bad = len >= size || (len == 1 && path[0] == '.') ||
                      (len == 2 && path[0] == '.' && path[1] == '.');
        if (is_bad) {
            return give_up(at, EINVAL);
        }
        if (last[0] != '\0') {
            int next = step_into(spec, at, last);
            if (next < 0) {
                return give_up(at, errno);
            }
            close(at);
            at = next;
        }
        memcpy(last, path, len);
        last[len] = '\0';
        path += len;
    }
    return at >= 0 && last[0] == '\0' ? give_up(at, EINVAL) : at;
}

/* The tasks of a task group share directories in their executor's sandbox. A task's
 * sandbox is <executor>/tasks/<task>, so the paths of such directories begin with
 * "../../". For such a path, set `dir` to the executor's sandbox and return the rest of
 * the path. For other paths, set `dir` to the task's sandbox and return the whole
 * path. */
static const char *
find_owner(const char *sandbox, const char *path, char *dir, size_t size)
{
    static const char shared[] = "../../";
    static const char tasks[] = "/tasks";
    (void)snprintf(dir, size, "%s", sandbox);
    char *name = strrchr(dir, '/');
    if (strncmp(path, shared, strlen(shared)) != 0 || name == NULL) {
        return path;
    }
    size_t len = (size_t)(name - dir);
    if (len < strlen(tasks) || memcmp(name - strlen(tasks), tasks, strlen(tasks)) != 0) {
        return path; /* not in a task group, so walk_to() refuses the path */
    }
    dir[len - strlen(tasks)] = '\0';
    return path + strlen(shared);
}

/* If this is a nested container and `path` is below the sandbox of its executor, set
 * `dir` to that sandbox and return the rest of the path. Otherwise return NULL. */
static const char *
below_parent(const char *sandbox, const char *path, char *dir, size_t size)
{
    bool has_executor = find_owner(sandbox, "../../", dir, size)[0] == '\0';
    size_t len = strlen(dir);
    return has_executor && plug_nest_swap(dir, len, false) &&
                   strncmp(path, dir, len) == 0 && path[len] == '/'
               ? path + len
               : NULL;
}

/* The agent has resolved all links of the path. But the executor may have made a new one
 * since then, so follow none. */
static int open_in_parent(const struct nat_spec *spec, const char *dir, const char *path)
{
    char last[NAME_MAX + 1];
    struct stat st;
    int parent = walk_to(spec, dir, path, last, sizeof(last));
    if (parent < 0) {
        return -1;
    }
    int fd = openat(parent, last, O_PATH | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0) {
        return give_up(parent, errno);
    }
    close(parent);
    return fstat(fd, &st) < 0 || S_ISLNK(st.st_mode) ? give_up(fd, ELOOP) : fd;
}

/* Create a directory of the host and its missing parents. `part` is a buffer. */
static void make_on_host(const char *path, char *part, size_t size)
{
    for (size_t len = 1; len < size && path[len - 1] != '\0'; len++) {
        if (path[len] == '/' || path[len] == '\0') {
            (void)snprintf(part, size, "%.*s", (int)len, path);
            (void)mkdir(part, 0755); /* the caller reports a path that is still missing */
        }
    }
}

/* Open or create the directory `path` below `dir`, and follow no link. */
static int make_below(const struct nat_spec *spec, const char *dir, const char *path)
{
    char last[NAME_MAX + 1];
    int parent = walk_to(spec, dir, path, last, sizeof(last));
    if (parent < 0) {
        return -1;
    }
    int fd = step_into(spec, parent, last);
    int err = errno;
    close(parent);
    errno = err;
    return fd;
}

/* Open the host path. If it is relative, it is a directory below the sandbox, which is
 * created if it is missing. As under Docker, a container with an image also gets a
 * directory for a missing absolute path. */
int nat_volumes_open_source(const struct nat_spec *spec, const struct nat_volume *v)
{
    char dir[PATH_MAX];
    const char *in_parent = below_parent(spec->sandbox, v->host, dir, sizeof(dir));
    if (in_parent != NULL) {
        return open_in_parent(spec, dir, in_parent);
    }
    const char *part = nat_subpath_of(v->host);
    if (part != NULL) {
        (void)snprintf(dir, sizeof(dir), "%.*s", (int)(part - v->host), v->host);
        return open_in_parent(spec, dir, part);
    }
    if (v->host[0] == '/') {
        if ((spec->flags & NAT_IMAGE) != 0 && access(v->host, F_OK) < 0) {
            make_on_host(v->host, dir, sizeof(dir));
        }
        return open(v->host, O_PATH | O_CLOEXEC);
    }
    const char *path = find_owner(spec->sandbox, v->host, dir, sizeof(dir));
    return make_below(spec, dir, path);
}

int nat_volumes_make_part(const struct nat_spec *spec, const char *path)
{
    char volume[PATH_MAX];
    const char *part = nat_subpath_of(path);
    if (part == NULL || (size_t)(part - path) >= sizeof(volume)) {
        errno = EINVAL;
        return -1;
    }
    (void)snprintf(volume, sizeof(volume), "%.*s", (int)(part - path), path); /* fits */
    return make_below(spec, volume, part);
}

/* Open or create a mount point in the image. Refuse the root directory, because a volume
 * there would hide the whole image. */
static int open_inside(int root_fd, const struct nat_volume *v, bool is_dir)
{
    struct stat root, st;
    int fd = nat_inside_make(root_fd, v->container, is_dir);
    if (fd >= 0 && fstat(root_fd, &root) == 0 && fstat(fd, &st) == 0 &&
        root.st_dev == st.st_dev && root.st_ino == st.st_ino) {
        return give_up(fd, EINVAL);
    }
    return fd;
}

/* Open the mount point. If it is below the sandbox or in an image, create it. It becomes
 * a directory if the source is a directory, and a file otherwise. */
static int open_target(const struct nat_spec *spec,
                       int root_fd,
                       const struct nat_volume *v,
                       bool is_dir)
{
    if (root_fd >= 0) {
        return open_inside(root_fd, v, is_dir);
    }
    if (v->container[0] == '/') {
        return open(v->container, O_PATH | O_CLOEXEC);
    }
    char last[NAME_MAX + 1];
    int parent = walk_to(spec, spec->sandbox, v->container, last, sizeof(last));
    if (parent < 0) {
        return -1;
    }
    int fd;
    if (is_dir) {
        fd = step_into(spec, parent, last);
    } else {
        int file = openat(parent, last,
                          O_WRONLY | O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0644);
        plug_close(file);
        fd = openat(parent, last, O_PATH | O_NOFOLLOW | O_CLOEXEC);
    }
    int err = errno;
    close(parent);
    errno = err;
    return fd;
}

/* Return the flags of the source's mount. A remount must repeat them, or they are
 * lost. */
static unsigned long kept_flags(const char *path)
{
    struct statvfs st;
    unsigned long flags = 0;
    if (statvfs(path, &st) == 0) {
        flags |= (st.f_flag & ST_NOSUID) != 0 ? MS_NOSUID : 0;
        flags |= (st.f_flag & ST_NODEV) != 0 ? MS_NODEV : 0;
        flags |= (st.f_flag & ST_NOEXEC) != 0 ? MS_NOEXEC : 0;
    }
    return flags;
}

static int remount_read_only(const char *path)
{
    unsigned long flags = MS_REMOUNT | MS_BIND | MS_RDONLY | kept_flags(path);
    return mount(NULL, path, NULL, flags, NULL) < 0 ? -errno : 0;
}

static int on_submount(void *arg, const char *path, const char *type)
{
    (void)arg, (void)type;
    int rc = remount_read_only(path);
    /* With these errors, another mount covers this one. So no path leads into it. */
    return rc == -ENOENT || rc == -EINVAL ? 0 : rc;
}

/* Make a mount and all mounts below it read-only. */
static int seal(const char *path)
{
    /* The argument of mount_setattr(), which not every libc declares. */
    const struct {
        uint64_t set, clear, propagation, user_namespace;
    } attributes = {.set = 1 /* MOUNT_ATTR_RDONLY */};
    /* A file system that the host mounts here later would be writable. So do not pass
     * such mounts on to the container. */
    if (mount(NULL, path, NULL, MS_REC | MS_PRIVATE, NULL) < 0) {
        return -errno;
    }
    if (syscall(NAT_SYS_MOUNT_SETATTR, AT_FDCWD, path, NAT_AT_RECURSIVE, &attributes,
                sizeof(attributes)) == 0) {
        return 0;
    }
    /* Kernels before 5.12 do not have that call. */
    int rc = remount_read_only(path);
    return rc < 0 ? rc : plug_writable_mounts_below(path, on_submount, NULL);
}

/* Like a bind mount, but setuid programs and device files have no effect. Root in a
 * Docker container can leave both in a volume. Kernels before 5.12 need the remount by
 * path. */
static int bind_tamed(const char *from, const char *to, const char *path)
{
    enum {
        COPY = 1,
        FROM_FD = 0x4,
        TO_LINK = 0x10
    }; /* of open_tree() and move_mount() */
    const uint64_t attributes[4] = {MS_NOSUID | MS_NODEV}; /* see seal() */
    int tree =
        (int)syscall(SYS_open_tree, AT_FDCWD, from, COPY | O_CLOEXEC | NAT_AT_RECURSIVE);
    bool is_done =
        tree >= 0 &&
        syscall(NAT_SYS_MOUNT_SETATTR, tree, "", AT_EMPTY_PATH, attributes,
                sizeof(attributes)) == 0 &&
        syscall(SYS_move_mount, tree, "", AT_FDCWD, to, FROM_FD | TO_LINK) == 0;
    plug_close(tree);
    struct statvfs st;
    if (is_done || statvfs(from, &st) < 0 ||
        mount(from, to, NULL, MS_BIND | MS_REC, NULL) < 0) {
        return is_done ? 0 : -1;
    }
    unsigned long flags =
        kept_flags(from) | ((st.f_flag & ST_RDONLY) != 0 ? MS_RDONLY : 0);
    return mount(NULL, path, NULL, MS_REMOUNT | MS_BIND | MS_NOSUID | MS_NODEV | flags,
                 NULL);
}

/* Bind the source to the target. The paths go through /proc/self/fd, so that the kernel
 * does not resolve the original paths again. They may have changed since they were
 * opened. */
static int bind_fds(int source, int target, const struct nat_volume *v, bool is_tamed)
{
    char from[48];
    char to[48];
    char path[PATH_MAX];
    (void)snprintf(from, sizeof(from), "/proc/self/fd/%d", source);
    (void)snprintf(to, sizeof(to), "/proc/self/fd/%d", target);
    ssize_t len = readlink(to, path, sizeof(path) - 1);
    if (len < 0) {
        return -errno;
    }
    path[len] = '\0';
    if ((is_tamed ? bind_tamed(from, to, path)
                  : mount(from, to, NULL, MS_BIND | MS_REC, NULL)) < 0) {
        return -errno;
    }
    if (!v->read_only) {
        return 0;
    }
    /* The descriptor `target` still refers to the directory that the new mount covers. So
     * remount by path, which leads to the mount itself. */
    return seal(path);
}

static int bind_volume(const struct nat_spec *spec,
                       int root_fd,
                       const struct nat_volume *v,
                       struct nat_fault *fault)
{
    struct stat st;
    int source = nat_volumes_open_source(spec, v);
    if (source < 0 || fstat(source, &st) < 0) {
        int rc = nat_fault_set(fault, errno, "volume '%s': host path '%s'", v->container,
                               v->host);
        plug_close(source);
        return rc;
    }
    int rc = 0;
    int target = open_target(spec, root_fd, v, S_ISDIR(st.st_mode));
    if (target < 0) {
        rc = volume_fault(fault, v, errno, "container path");
    } else {
        /* A single file of a volume may be a device or a setuid program of a task. */
        bool is_of_host = nat_subpath_of(v->host) == NULL;
        bool is_for_devices = (is_of_host && !S_ISDIR(st.st_mode)) ||
                              strcmp(v->host, "/dev") == 0 ||
                              strncmp(v->host, "/dev/", 5) == 0;
        rc = bind_fds(source, target, v,
                      (spec->flags & NAT_NO_SETUID) != 0 && !is_for_devices);
        close(target);
        if (rc < 0) {
            rc = volume_fault(fault, v, -rc, "bind mount");
        }
    }
    close(source);
    return rc;
}

static int link_volume(const struct nat_spec *spec,
                       const struct nat_volume *v,
                       struct nat_fault *fault)
{
    if (v->container[0] == '/' || v->read_only) {
        /* Without a mount namespace, the volume is a link in the sandbox. It cannot be
         * outside of the sandbox, and it cannot be read-only. */
        return volume_fault(fault, v, 0,
                            "needs a mount namespace, which the agent may not make here");
    }
    int source = nat_volumes_open_source(spec, v);
    if (source < 0) {
        return nat_fault_set(fault, errno, "volume '%s': host path '%s'", v->container,
                             v->host);
    }
    close(source);
    char target[PATH_MAX];
    bool is_relative = v->host[0] != '/';
    (void)snprintf(target, sizeof(target), "%s/%s", spec->sandbox, v->host);
    char last[NAME_MAX + 1];
    int parent = walk_to(spec, spec->sandbox, v->container, last, sizeof(last));
    int rc = parent < 0 || last[0] == '\0' ||
                     symlinkat(is_relative ? target : v->host, parent, last) < 0
                 ? volume_fault(fault, v, errno, "link in the sandbox")
                 : 0;
    plug_close(parent);
    return rc;
}

int nat_volumes_make(const struct nat_spec *spec, int root_fd, struct nat_fault *fault)
{
    for (size_t i = 0; i < spec->volume_count; i++) {
        const struct nat_volume *v = &spec->volumes[i];
        bool is_inside = (spec->flags & NAT_IMAGE) != 0 && v->container[0] == '/';
        if (is_inside != (root_fd >= 0)) {
            /* This function is called twice (see volumes.h), and the other call creates
             * this volume. */
            continue;
        }
        int rc = (spec->flags & (NAT_NAMESPACES | NAT_OWN_MOUNTS)) != 0
                     ? bind_volume(spec, root_fd, v, fault)
                     : link_volume(spec, v, fault);
        if (rc < 0) {
            return rc;
        }
    }
    return 0;
}
