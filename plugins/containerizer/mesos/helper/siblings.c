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
#include <sys/syscall.h>
#include <unistd.h>

#include "common/files.h"
#include "enter.h"
#include "inside.h"

#define SHM "/dev/shm"
#define LOCK_WAIT_MS 10000
#define LOCK_PAUSE_MS 20
/* These flags are in the headers of Linux 5.2, but not in those of every libc. */
#define CLONE_TREE 1u
#define FROM_FD 0x4u
#define TO_FD 0x40u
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

static bool is_sibling(const struct nat_spec *spec, const struct nat_spec *other)
{
    size_t len = group_len(spec->sandbox);
    return (other->flags & NAT_IMAGE) != 0 && other->sandbox != NULL &&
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
    if ((spec->flags & NAT_IMAGE) == 0 || len == 0 || len >= sizeof(group)) {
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
static int copy_mount(const char *state_dir)
{
    int dir = open(state_dir, O_PATH | O_DIRECTORY | O_CLOEXEC);
    int root = dir >= 0 ? openat(dir, "root", O_PATH | O_DIRECTORY | O_CLOEXEC) : -1;
    int shm = root >= 0 ? nat_inside_open(root, SHM) : -1;
    long tree = shm >= 0 ? syscall(SYS_open_tree, shm, "",
                                   CLONE_TREE | EMPTY_PATH | (unsigned)O_CLOEXEC)
                         : -1;
    plug_close(shm);
    plug_close(root);
    plug_close(dir);
    return (int)tree;
}

/* Returns a descriptor of the mount, or -1 if the mount cannot be taken from the other
 * container. *out_rc is negative if this process could not return to its own mount
 * namespace. */
static int take_from(const struct nat_spec *other, const char *state_dir, int *out_rc)
{
    char path[64];
    snprintf(path, sizeof(path), "/proc/%d/ns/mnt", (int)other->pid);
    int own = open("/proc/self/ns/mnt", O_RDONLY | O_CLOEXEC);
    int its = open(path, O_RDONLY | O_CLOEXEC);
    int tree = -1;
    if (own >= 0 && its >= 0 && setns(its, CLONE_NEWNS) == 0) {
        tree = copy_mount(state_dir);
        *out_rc = setns(own, CLONE_NEWNS) < 0 ? -errno : 0;
    }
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
    if (nat_enter_find(state_dir, &buf, &other, &fault) == 0 &&
        is_sibling(spec, &other)) {
        tree = take_from(&other, state_dir, out_rc);
    }
    nat_spec_release(&other);
    free(buf);
    return tree;
}

/* The state directories of all containers of an agent are in the same directory. */
static int find_shm(const struct nat_spec *spec, int *out_rc)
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

int nat_siblings_share(const struct nat_spec *spec, int root)
{
    int rc = 0;
    int tree = group_len(spec->sandbox) > 0 ? find_shm(spec, &rc) : -1;
    if (tree < 0) {
        return rc;
    }
    int place = rc == 0 ? nat_inside_open(root, SHM) : -1;
    if (rc == 0 && (place < 0 ||
                    syscall(SYS_move_mount, tree, "", place, "", FROM_FD | TO_FD) < 0)) {
        rc = -errno;
    }
    plug_close(place);
    close(tree);
    return rc;
}
