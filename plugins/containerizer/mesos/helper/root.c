#include "root.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "devices.h"
#include "fault.h"
#include "inside.h"
#include "kit/files.h"
#include "mounts.h"
#include "network.h"
#include "overlay.h"
#include "procs.h"
#include "siblings.h"

#define SAFE ((unsigned long)(MS_NOSUID | MS_NODEV | MS_NOEXEC))

/* ---- mounts in the root directory ---- */

struct entry {
    const char *path, *source, *type;
    unsigned long flags;
    const char *data;
};

static bool is_privileged(const struct nat_spec *spec)
{
    return (spec->flags & NAT_PRIVILEGED) != 0;
}

static int place_fault(const char *path, int err, struct nat_fault *fault)
{
    return nat_fault_set(fault, err, "mount '%s' in the container", path);
}

/* Mount on an open descriptor. Its path is not resolved again. */
static int mount_on(int place, const struct entry *e)
{
    char target[48];
    snprintf(target, sizeof(target), "/proc/self/fd/%d", place);
    int rc = mount(e->source, target, e->type, e->flags, e->data) < 0 ? -errno : 0;
    close(place);
    return rc;
}

static int make_mounts(const struct nat_spec *spec, int root, struct nat_fault *fault)
{
    char shm[PATH_MAX], pts[PATH_MAX / 2];
    bool is_docker = (spec->flags & NAT_DOCKER) != 0;
    /* nat_ipc_make() has made this path, so it fits. */
    (void)nat_join(shm, sizeof(shm), spec->state_dir, NAT_SHM_NAME);
    (void)nat_join(pts, sizeof(pts), spec->state_dir,
                   NAT_PTS_NAME); /* or the mount fails */
    const struct entry new_terminals = {"/dev/pts", "devpts", "devpts",
                                        MS_NOSUID | MS_NOEXEC,
                                        "newinstance,ptmxmode=0666,mode=0620,gid=5"};
    const struct entry entries[] = {
        {"/proc", "proc", "proc", SAFE, NULL},
        {"/sys", "sysfs", "sysfs", is_privileged(spec) ? SAFE : SAFE | MS_RDONLY, NULL},
        {"/dev", "tmpfs", "tmpfs", MS_NOSUID | MS_STRICTATIME, "mode=755,size=64m"},
        is_docker ? (struct entry){"/dev/pts", pts, NULL, MS_BIND, NULL} : new_terminals,
        {"/dev/shm", shm, NULL, MS_BIND, NULL},
        {"/dev/mqueue", "mqueue", "mqueue", SAFE, NULL},
    };
    for (size_t i = 0; i < sizeof(entries) / sizeof(entries[0]); i++) {
        int place = nat_inside_make(root, entries[i].path, true);
        int rc = place < 0 ? -errno : mount_on(place, &entries[i]);
        /* A kernel may be built without message queues. */
        if (rc < 0 && rc != -ENODEV) {
            return place_fault(entries[i].path, -rc, fault);
        }
    }
    return 0;
}

/* The path must be a mount point. */
static int restrict_mount(int root, const char *path, bool is_read_only)
{
    const unsigned long flags =
        MS_REMOUNT | MS_BIND | SAFE | (is_read_only ? MS_RDONLY : 0u);
    int place = nat_inside_open(root, path);
    return place < 0 ? -errno : mount_on(place, &(struct entry){.flags = flags});
}

/* Make a path read-only. It is no error if the path does not exist on this kernel. */
static int protect(int root, const char *path)
{
    char self[48];
    int place = nat_inside_open(root, path);
    if (place < 0) {
        return errno == ENOENT ? 0 : -errno;
    }
    snprintf(self, sizeof(self), "/proc/self/fd/%d", place);
    int rc = mount_on(place, &(struct entry){.source = self, .flags = MS_BIND | MS_REC});
    return rc < 0 ? rc : restrict_mount(root, path, true);
}

/* Hide what a file contains, or what is in a directory. null_fd is the container's own
 * /dev/null: through a mount of the host's, root could change that file's mode. */
static int mask(int root, int null_fd, const char *path)
{
    static const struct entry empty = {
        .source = "tmpfs", .type = "tmpfs", .flags = SAFE | MS_RDONLY, .data = "size=0"};
    char source[48];
    snprintf(source, sizeof(source), "/proc/self/fd/%d", null_fd);
    const struct entry null = {.source = source, .flags = MS_BIND};
    struct stat st;
    int place = nat_inside_open(root, path);
    if (place < 0 || fstat(place, &st) < 0) {
        return errno == ENOENT ? 0 : -errno;
    }
    return mount_on(place, S_ISDIR(st.st_mode) ? &empty : &null);
}

/* These are the paths of Mesos and of Docker together. The `protected` ones show or
 * change settings of the host. The `masked` ones reveal details of the host. */
static int hide_host(int root, int null_fd, bool is_masked, struct nat_fault *fault)
{
    static const char *const protected[] = {"/proc/bus", "/proc/fs", "/proc/irq",
                                            "/proc/sys", "/proc/sysrq-trigger"};
    static const char *const masked[] = {"/proc/acpi",
                                         "/proc/asound",
                                         "/proc/kcore",
                                         "/proc/keys",
                                         "/proc/key-users",
                                         "/proc/scsi",
                                         "/proc/latency_stats",
                                         "/proc/sched_debug",
                                         "/proc/timer_list",
                                         "/sys/firmware",
                                         "/proc/timer_stats",
                                         "/proc/interrupts",
                                         "/sys/devices/virtual/powercap"};
    for (size_t i = 0; i < sizeof(protected) / sizeof(protected[0]); i++) {
        int rc = protect(root, protected[i]);
        if (rc < 0) {
            return place_fault(protected[i], -rc, fault);
        }
    }
    for (size_t i = 0; is_masked && i < sizeof(masked) / sizeof(masked[0]); i++) {
        int rc = mask(root, null_fd, masked[i]);
        if (rc < 0) {
            return place_fault(masked[i], -rc, fault);
        }
    }
    return 0;
}

/* ---- /sys/fs/cgroup ---- */

#define CGROUPS "/sys/fs/cgroup"

/* Show one group. A hierarchy with several controllers, such as "cpu,cpuacct", also gets
 * a link for each of them. */
static int show_group(int root, const struct nat_view *v, bool is_writable)
{
    char path[64];
    int rc = nat_join(path, sizeof(path), CGROUPS, v->name);
    int place = rc == 0 ? nat_inside_make(root, path, true) : -1;
    if (place < 0) {
        return rc < 0 ? rc : -errno;
    }
    rc = mount_on(place, &(struct entry){.source = v->path, .flags = MS_BIND});
    rc = rc < 0 ? rc : restrict_mount(root, path, !is_writable);
    if (rc < 0 || strchr(v->name, ',') == NULL) {
        return rc;
    }
    int dir = nat_inside_open(root, CGROUPS);
    for (const char *at = v->name; rc == 0 && *at != '\0'; at += strspn(at, ",")) {
        size_t len = strcspn(at, ",");
        snprintf(path, sizeof(path), "%.*s", (int)len, at);
        rc = symlinkat(v->name, dir, path) < 0 ? -errno : 0;
        at += len;
    }
    plug_close(dir);
    return rc;
}

/* Runtimes such as a JVM find their limits in /sys/fs/cgroup. As under Docker, the
 * container's own group is at the top of each hierarchy. */
static int show_groups(const struct nat_spec *spec, int root, struct nat_fault *fault)
{
    static const struct entry top = {CGROUPS, "tmpfs", "tmpfs", SAFE, "mode=755"};
    bool is_v1 = spec->view_count > 0 && spec->views[0].name[0] != '\0';
    int rc = 0;
    if (is_v1) {
        int place = nat_inside_open(root, CGROUPS);
        rc = place < 0 ? -errno : mount_on(place, &top);
    }
    for (size_t i = 0; rc == 0 && i < spec->view_count; i++) {
        rc = show_group(root, &spec->views[i], is_privileged(spec));
    }
    if (rc == 0 && is_v1 && !is_privileged(spec)) {
        rc = restrict_mount(root, CGROUPS, true);
    }
    return rc < 0 ? place_fault(CGROUPS, -rc, fault) : 0;
}

/* ---- /dev ---- */

static int fill_dev(int root, struct nat_fault *fault)
{
    static const struct {
        const char *name;
        unsigned major, minor;
    } nodes[] = {{"null", 1, 3},   {"zero", 1, 5},    {"full", 1, 7},
                 {"random", 1, 8}, {"urandom", 1, 9}, {"tty", 5, 0}};
    static const struct {
        const char *name, *target;
    } links[] = {{"fd", "/proc/self/fd"},       {"stdin", "/proc/self/fd/0"},
                 {"stdout", "/proc/self/fd/1"}, {"stderr", "/proc/self/fd/2"},
                 {"core", "/proc/kcore"},       {"ptmx", "pts/ptmx"}};
    int dev = nat_inside_open(root, "/dev");
    int rc = dev < 0 ? -errno : 0;
    mode_t before = umask(0); /* everybody may use these devices */
    for (size_t i = 0; rc == 0 && i < sizeof(nodes) / sizeof(nodes[0]); i++) {
        dev_t number = makedev(nodes[i].major, nodes[i].minor);
        rc = mknodat(dev, nodes[i].name, S_IFCHR | 0666, number) < 0 ? -errno : 0;
    }
    (void)umask(before);
    for (size_t i = 0; rc == 0 && i < sizeof(links) / sizeof(links[0]); i++) {
        rc = symlinkat(links[i].target, dev, links[i].name) < 0 ? -errno : 0;
    }
    plug_close(dev);
    return rc < 0 ? nat_fault_set(fault, -rc, "make the container's /dev") : 0;
}

/* ---- files for the network ---- */

static int copy(int from, int to)
{
    char data[4096];
    ssize_t n;
    while ((n = read(from, data, sizeof(data))) > 0) {
        if (write(to, data, (size_t)n) != n) {
            return -1;
        }
    }
    return (int)n;
}

/* Copy a file to the container's /etc. A missing source file is no error: if the host
 * works without the file, the container does, too. */
static int copy_name(int root, int dir, const char *name)
{
    int from = openat(dir, name, O_RDONLY | O_CLOEXEC);
    if (from < 0) {
        return 0;
    }
    int to = nat_inside_create(root, "/etc", name);
    int rc = to < 0 || copy(from, to) < 0 ? -errno : 0;
    close(from);
    plug_close(to);
    return rc;
}

static int put_name(int root, const char *name, const char *text)
{
    int to = nat_inside_create(root, "/etc", name);
    int rc = to < 0 ? -errno : plug_write_all(to, text, strlen(text));
    plug_close(to);
    return rc;
}

/* Copy the files for name resolution into the container: from the container's network
 * directory, or from the host's /etc if the container uses the host's network. The
 * container may change its copies. */
static int copy_names(const struct nat_spec *spec, int root, struct nat_fault *fault)
{
    static const char *const names[] = NAT_NETWORK_FILES;
    const char *path = spec->network_dir != NULL ? spec->network_dir : "/etc";
    int dir = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int rc = dir < 0 ? nat_fault_set(fault, errno, "open '%s'", path) : 0;
    for (size_t i = 0; rc == 0 && i < sizeof(names) / sizeof(names[0]); i++) {
        bool is_given = spec->resolvers != NULL && spec->network_dir == NULL &&
                        strcmp(names[i], "resolv.conf") == 0;
        rc = is_given ? put_name(root, names[i], spec->resolvers)
                      : copy_name(root, dir, names[i]);
        if (rc < 0) {
            (void)nat_fault_set(fault, -rc, "make the container's /etc/%s", names[i]);
        }
    }
    plug_close(dir);
    return rc;
}

/* ---- the sandbox ---- */

static int place_sandbox(const struct nat_spec *spec, int root, struct nat_fault *fault)
{
    int place = nat_inside_make(root, spec->inside, true);
    int rc = place < 0 ? -errno
                       : mount_on(place, &(struct entry){.source = spec->sandbox,
                                                         .flags = MS_BIND | MS_REC});
    return rc < 0 ? place_fault(spec->inside, -rc, fault) : 0;
}

/* ---- the type DOCKER ---- */

/* If one of these were a link, its mount could cover the root, or end up where the paths
 * that hide the host do not lead. */
static int check_system_directories(int root, struct nat_fault *fault)
{
    static const char *const names[] = {"proc", "sys", "dev"};
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        struct stat st;
        if (fstatat(root, names[i], &st, AT_SYMLINK_NOFOLLOW) == 0 &&
            !S_ISDIR(st.st_mode)) {
            return nat_fault_set(fault, 0, "'/%s' of the image is not a directory",
                                 names[i]);
        }
    }
    return 0;
}

/* Docker puts these entries above every image. Programs test for /.dockerenv to choose
 * their data directory. The files in /etc replace links of the image, which would lead
 * their mounts elsewhere. A directory of the image stays, as under Docker. */
static int add_engine_files(int root, struct nat_fault *fault)
{
    static const struct {
        const char *dir, *name;
        const char *target; /* of a link; NULL: an empty file */
    } rows[] = {{"/", ".dockerenv", NULL},
                {"/etc/", "hosts", NULL},
                {"/etc/", "hostname", NULL},
                {"/etc/", "resolv.conf", NULL},
                {"/etc/", "mtab", "/proc/mounts"}};
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        const char *name = rows[i].name;
        int dir = nat_inside_make(root, rows[i].dir, true);
        int rc = dir < 0 ? -1 : 0;
        if (rc == 0) {
            (void)unlinkat(dir, name, 0); /* an entry that stays causes EEXIST below */
            rc = rows[i].target != NULL ? symlinkat(rows[i].target, dir, name)
                                        : mknodat(dir, name, S_IFREG | 0755, 0);
        }
        int err = rc < 0 ? errno : 0;
        plug_close(dir);
        if (err != 0 && err != EEXIST) {
            return nat_fault_set(fault, err, "make the container's %s%s", rows[i].dir,
                                 name);
        }
    }
    return 0;
}

/* These counters show what other processes of the host do. */
static int mask_throttling(int root, int null_fd, struct nat_fault *fault)
{
    long count = sysconf(_SC_NPROCESSORS_CONF);
    for (long i = 0; i < count; i++) {
        char path[80];
        snprintf(path, sizeof(path), "/sys/devices/system/cpu/cpu%ld/thermal_throttle",
                 i);
        int rc = mask(root, null_fd, path);
        if (rc < 0) {
            return place_fault(path, -rc, fault);
        }
    }
    return 0;
}

/* The command's terminal does not exist yet. nat_terminal_be_console() mounts it here. */
static int reserve_console(int root, struct nat_fault *fault)
{
    int fd = nat_inside_create(root, "/dev", "console");
    int rc = fd < 0 ? place_fault("/dev/console", errno, fault) : 0;
    plug_close(fd);
    return rc;
}

static int
furnish_as_docker(const struct nat_spec *spec, int root, struct nat_fault *fault)
{
    if (check_system_directories(root, fault) < 0 || add_engine_files(root, fault) < 0 ||
        nat_mounts_prepare(spec, root, fault) < 0 || make_mounts(spec, root, fault) < 0 ||
        show_groups(spec, root, fault) < 0 || fill_dev(root, fault) < 0 ||
        (spec->window != 0 && reserve_console(root, fault) < 0) ||
        nat_devices_add(spec, root, fault) < 0) {
        return -1;
    }
    /* The masks come last, so that they also apply to a mount of the host's /sys. */
    int null_fd = nat_inside_open(root, "/dev/null");
    bool has_failed =
        nat_mounts_make(spec, root, fault) < 0 ||
        (!is_privileged(spec) && (hide_host(root, null_fd, true, fault) < 0 ||
                                  mask_throttling(root, null_fd, fault) < 0));
    plug_close(null_fd);
    return has_failed ? -1 : 0;
}

/* ---- creating and entering the root directory ---- */

static int
furnish_as_mesos(const struct nat_spec *spec, int root, struct nat_fault *fault)
{
    int rc = make_mounts(spec, root, fault);
    if (rc == 0) {
        rc = show_groups(spec, root, fault);
    }
    if (rc == 0) {
        rc = fill_dev(root, fault);
    }
    if (rc == 0) {
        int null_fd = nat_inside_open(root, "/dev/null");
        rc = hide_host(root, null_fd, (spec->flags & NAT_UNMASKED) == 0, fault);
        plug_close(null_fd);
    }
    if (rc == 0) {
        rc = copy_names(spec, root, fault);
    }
    if (rc == 0) {
        rc = place_sandbox(spec, root, fault);
    }
    return rc;
}

int nat_root_make(const struct nat_spec *spec, struct nat_fault *fault)
{
    if (spec->layer_count == 0 || spec->inside == NULL) {
        return nat_fault_set(fault, EPROTO, "description of an image");
    }
    int root = nat_overlay_make(spec, fault);
    if (root < 0) {
        return root;
    }
    bool is_docker = (spec->flags & NAT_DOCKER) != 0;
    int rc = (is_docker ? furnish_as_docker : furnish_as_mesos)(spec, root, fault);
    if (rc < 0) {
        close(root);
    }
    return rc < 0 ? rc : root;
}

/* Return true if the part of the path that exists ends in the container's own layer. */
static bool ends_in_layer(int root, const char *path)
{
    char part[1 + PATH_MAX] = "/";
    struct stat layer, st;
    if (nat_inside_resolve(root, path, part + 1) < 0) {
        return false;
    }
    int fd;
    char *slash;
    while ((fd = nat_inside_open(root, part)) < 0 && errno == ENOENT &&
           (slash = strrchr(part, '/')) != NULL && part[1] != '\0') {
        slash[slash == part ? 1 : 0] = '\0';
    }
    bool is_in_layer = fd >= 0 && fstat(fd, &st) == 0 && fstat(root, &layer) == 0 &&
                       st.st_dev == layer.st_dev;
    plug_close(fd);
    return is_in_layer;
}

void nat_root_add_directories(const struct nat_spec *spec, int root)
{
    for (size_t i = 0; i < spec->directory_count; i++) {
        /* An image must not make directories in the task's volumes. */
        if (ends_in_layer(root, spec->directories[i])) {
            /* An error is ignored, because the task may not need the directory. */
            plug_close(nat_inside_make(root, spec->directories[i], true));
        }
    }
}

int nat_root_enter(const struct nat_spec *spec, struct nat_fault *fault)
{
    char root[PATH_MAX];
    if ((spec->flags & NAT_IMAGE) == 0) {
        return 0;
    }
    int rc = nat_join(root, sizeof(root), spec->state_dir, "root");
    /* With v2, runtimes append the path from /proc/self/cgroup to /sys/fs/cgroup. In a
     * cgroup namespace, that path is "/". The caller has entered its groups already. */
    bool is_v2 = spec->cgroup_count > 0 && (spec->cgroups[0].flags & NAT_CGROUP_V2) != 0;
    int kinds = CLONE_NEWNS | (is_v2 ? CLONE_NEWCGROUP : 0);
    if (rc < 0 || unshare(kinds) < 0 || chdir(root) < 0) {
        return nat_fault_set(fault, rc < 0 ? -rc : errno, "enter '%s/root'",
                             spec->state_dir);
    }
    /* This method is from pivot_root(2). If both arguments are the same directory, the
     * old root is mounted on top of the new root. Unmounting the old root then uncovers
     * the new root. */
    if (syscall(SYS_pivot_root, ".", ".") < 0 || umount2(".", MNT_DETACH) < 0 ||
        chdir("/") < 0) {
        return nat_fault_set(fault, errno, "leave the host's root directory");
    }
    return 0;
}

int nat_root_check(const struct nat_spec *spec, struct nat_fault *fault)
{
    char path[PATH_MAX];
    if ((spec->flags & NAT_IMAGE) == 0) {
        return 0;
    }
    /* The kernel begins the path with "(unreachable)" if the directory is outside. libc's
     * getcwd() may hide that prefix, so use the raw system call. */
    if (syscall(SYS_getcwd, path, sizeof(path)) < 0) {
        return nat_fault_set(fault, errno, "look up the working directory");
    }
    return path[0] == '/'
               ? 0
               : nat_fault_set(fault, 0,
                               "the working directory is outside the container");
}
