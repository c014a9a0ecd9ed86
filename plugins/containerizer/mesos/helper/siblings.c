#include "siblings.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "enter.h"
#include "fault.h"
#include "inside.h"
#include "kit/files.h"
#include "procs.h"

#define SHM "/dev/shm"
#define LOCK_WAIT_MS 10000
#define LOCK_PAUSE_MS 20
/* These flags are in the headers of Linux 5.2, but not in those of every libc. */
#define CLONE_TREE 1u
#define FROM_FD 0x4u
#define TO_LINK 0x10u
#define EMPTY_PATH 0x1000u

/* The sandbox of a task in a task group is <group>/tasks/<task>. Returns the length of
 * <group>/tasks/, or 0 for all other tasks. */
static size_t group_len(const char *sandbox)
{
    static const char tasks[] = "/tasks/";
    const char *name = strrchr(sandbox, '/');
    size_t len = name != NULL ? (size_t)(name - sandbox) + 1 : 0;
    bool is_member = len > strlen(tasks) &&
                     memcmp(sandbox + len - strlen(tasks), tasks, strlen(tasks)) == 0;
    return is_member ? len : 0;
}

/* Return the flag that says what the container shares with its group, or 0. */
static uint32_t shared_part(const struct nat_spec *spec)
{
    if (group_len(spec->sandbox) == 0 ||
        (spec->flags & (NAT_OWN_IPC | NAT_HOST_IPC)) != 0) {
        return 0;
    }
    return (spec->flags & NAT_GROUP_IPC) != 0 ? NAT_GROUP_IPC : spec->flags & NAT_IMAGE;
}

static bool is_sibling(const struct nat_spec *spec, const struct nat_spec *other)
{
    size_t len = group_len(spec->sandbox);
    return other->sandbox != NULL && shared_part(other) == shared_part(spec) &&
           group_len(other->sandbox) == len &&
           memcmp(other->sandbox, spec->sandbox, len) == 0;
}

/* Wait for the lock only for a limited time. A task without an image can also open the
 * directory, and could hold the lock for ever. */
static int lock_in_time(int fd)
{
    int rc = flock(fd, LOCK_EX | LOCK_NB);
    for (int ms = 0; rc < 0 && ms < LOCK_WAIT_MS; ms += LOCK_PAUSE_MS) {
        (void)poll(NULL, 0, LOCK_PAUSE_MS);
        rc = flock(fd, LOCK_EX | LOCK_NB);
    }
    return rc;
}

int nat_siblings_lock(const struct nat_spec *spec)
{
    char group[PATH_MAX];
    size_t len = group_len(spec->sandbox);
    if (shared_part(spec) == 0 || len >= sizeof(group)) {
        return -1;
    }
    memcpy(group, spec->sandbox, len);
    group[len] = '\0';
    int fd = open(group, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd >= 0 && lock_in_time(fd) < 0) {
        close(fd);
        fd = -1;
    }
    return fd;
}

/* Clone the /dev/shm mount of another container. The caller must be in that container's
 * mount namespace. */
static int copy_mount(const struct nat_spec *other, const char *state_dir)
{
    int dir = open(state_dir, O_PATH | O_DIRECTORY | O_CLOEXEC);
    bool has_image = (other->flags & NAT_IMAGE) != 0;
    int shm = openat(dir, has_image ? NAT_SHM_NAME : SHM, O_PATH | O_CLOEXEC);
    /* Supervisors of released versions have the mount only in the root directory. */
    int root = shm < 0 ? openat(dir, "root", O_PATH | O_DIRECTORY | O_CLOEXEC) : -1;
    shm = root >= 0 ? nat_inside_open(root, SHM) : shm;
    long tree = shm >= 0 ? syscall(SYS_open_tree, shm, "",
                                   CLONE_TREE | EMPTY_PATH | (unsigned)O_CLOEXEC)
                         : -1;
    plug_close(shm);
    plug_close(root);
    plug_close(dir);
    return (int)tree;
}

/* Take the other container's /dev/shm, and with NAT_GROUP_IPC join its IPC namespace.
 * Returns a descriptor of the mount, or -1 if the other container has ended. *out_rc is
 * negative if this process could not enter a namespace. */
static int take_from(const struct nat_spec *other, const char *state_dir, int *out_rc)
{
    char path[64];
    snprintf(path, sizeof(path), "/proc/%d/ns/mnt", (int)other->pid);
    int own = open("/proc/self/ns/mnt", O_RDONLY | O_CLOEXEC);
    int its = open(path, O_RDONLY | O_CLOEXEC);
    snprintf(path, sizeof(path), "/proc/%d/ns/ipc", (int)other->pid);
    bool has_ipc = (other->flags & NAT_GROUP_IPC) != 0;
    int ipc = has_ipc ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    int tree = -1;
    if (own >= 0 && its >= 0 && (!has_ipc || ipc >= 0) && setns(its, CLONE_NEWNS) == 0) {
        tree = copy_mount(other, state_dir);
        int err = errno;
        *out_rc = setns(own, CLONE_NEWNS) < 0 ? -errno : 0;
        if (*out_rc == 0 && has_ipc) {
            *out_rc = tree < 0 ? -err : setns(ipc, CLONE_NEWIPC) < 0 ? -errno : 0;
        }
    }
    plug_close(ipc);
    plug_close(its);
    plug_close(own);
    return tree;
}

/* Take the mount from the container in state_dir, if that container runs and is in our
 * group. The results are those of take_from(). */
static int try_one(const struct nat_spec *spec, const char *state_dir, int *out_rc)
{
    char *buf = NULL;
    struct nat_spec other = {0};
    struct nat_fault fault;
    int tree = -1;
    if (nat_enter_find(state_dir, "record", &buf, &other, &fault) == 0 &&
        is_sibling(spec, &other)) {
        tree = take_from(&other, state_dir, out_rc);
    }
    nat_spec_release(&other);
    free(buf);
    return tree;
}

/* The state directories of all containers of an agent are in the same directory. If
 * this function were inlined, its caller's frame would be too large. */
__attribute__((noinline)) static int find_shm(const struct nat_spec *spec, int *out_rc)
{
    char path[PATH_MAX];
    const char *own = strrchr(spec->state_dir, '/');
    size_t len = own != NULL ? (size_t)(own - spec->state_dir) + 1 : 0;
    if (len == 0 || len + NAME_MAX >= sizeof(path)) {
        return -1;
    }
    memcpy(path, spec->state_dir, len);
    path[len] = '\0';
    DIR *d = opendir(path);
    const struct dirent *e;
    int tree = -1;
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): this program has one thread */
    while (d != NULL && tree < 0 && *out_rc == 0 && (e = readdir(d)) != NULL) {
        if (e->d_name[0] != '.' && strcmp(e->d_name, own + 1) != 0) {
            snprintf(path + len, sizeof(path) - len, "%s", e->d_name);
            tree = try_one(spec, path, out_rc);
        }
    }
    if (d != NULL) {
        closedir(d);
    }
    return tree;
}

static int make_shm(const struct nat_spec *spec, const char *place, bool has_namespace)
{
    int rc = 0;
    if ((spec->flags & NAT_HOST_IPC) != 0) {
        return mount(SHM, place, NULL, MS_BIND, NULL) < 0 ? -errno : 0;
    }
    int tree = shared_part(spec) != 0 ? find_shm(spec, &rc) : -1;
    if (tree >= 0 && rc == 0 &&
        syscall(SYS_move_mount, tree, "", AT_FDCWD, place, FROM_FD | TO_LINK) < 0) {
        rc = -errno;
    }
    plug_close(tree);
    if (tree >= 0 || rc < 0) {
        return rc;
    }
    if (has_namespace && unshare(CLONE_NEWIPC) < 0) {
        return -errno;
    }
    char data[48] = "mode=1777";
    if (spec->shm_bytes > 0) {
        snprintf(data, sizeof(data), "mode=1777,size=%llu",
                 (unsigned long long)spec->shm_bytes);
    }
    unsigned long flags =
        MS_NOSUID | MS_NODEV | ((spec->flags & NAT_DOCKER) != 0 ? MS_NOEXEC : 0ul);
    return mount("shm", place, "tmpfs", flags, data) < 0 ? -errno : 0;
}

int nat_ipc_make(const struct nat_spec *spec, struct nat_fault *fault)
{
    bool has_image = (spec->flags & NAT_IMAGE) != 0;
    bool has_namespace = (spec->flags & (NAT_OWN_IPC | NAT_GROUP_IPC)) != 0;
    char place[PATH_MAX] = SHM;
    int rc = 0;
    if (has_image) {
        static const char *const names[] = {"work", NAT_SHM_NAME};
        for (size_t i = 0; rc == 0 && i < sizeof(names) / sizeof(names[0]); i++) {
            rc = nat_join(place, sizeof(place), spec->state_dir, names[i]);
            rc = rc == 0 && mkdir(place, 0755) < 0 ? -errno : rc;
        }
    }
    if (rc == 0 && (has_image || has_namespace)) {
        rc = make_shm(spec, place, has_namespace);
    }
    if (rc < 0) {
        return nat_fault_set(fault, -rc, "make the container's IPC namespace and " SHM);
    }
    /* The host's /dev/mqueue shows the message queues of the host's namespace. */
    const unsigned long flags = MS_NOSUID | MS_NODEV | MS_NOEXEC;
    if (has_namespace && !has_image &&
        mount("mqueue", "/dev/mqueue", "mqueue", flags, NULL) < 0 && errno != ENOENT &&
        errno != ENODEV) {
        return nat_fault_set(fault, errno, "mount '/dev/mqueue' in the container");
    }
    return 0;
}
