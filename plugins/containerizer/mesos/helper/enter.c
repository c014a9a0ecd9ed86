#include "enter.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "fault.h"
#include "kit/files.h"
#include "procs.h"
#include "state_dir.h"

/* The mount namespace must come last, because it may have a different /proc. */
static const struct {
    const char *name;
    int type;
} namespaces[] = {
    {"ipc", CLONE_NEWIPC},       {"uts", CLONE_NEWUTS}, {"net", CLONE_NEWNET},
    {"cgroup", CLONE_NEWCGROUP}, {"pid", CLONE_NEWPID}, {"mnt", CLONE_NEWNS},
};
enum { NAMESPACES = sizeof(namespaces) / sizeof(namespaces[0]) };

/* A pid alone is no proof, because the kernel reuses pids. So compare the boot id and the
 * start time, too. */
static bool is_alive(const struct nat_spec *record)
{
    struct nat_proc p;
    return record->pid > 1 && nat_is_same_boot(record) &&
           nat_proc_read((pid_t)record->pid, &p) == 0 && p.start == record->start &&
           p.state != 'Z';
}

static int not_running(struct nat_fault *fault)
{
    return nat_fault_set(fault, ESRCH, "the container is not running");
}

int nat_enter_find(const char *state_dir,
                   const char *name,
                   char **buf,
                   struct nat_spec *out_record,
                   struct nat_fault *fault)
{
    int dir = open(state_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    struct nat_frame frame;
    int rc = dir < 0 ? -errno : nat_state_read(dir, name, buf, &frame);
    plug_close(dir);
    if (rc == -ENOENT) {
        return not_running(fault);
    }
    if (rc < 0) {
        return nat_fault_set(fault, -rc, "read '%s/%s'", state_dir, name);
    }
    rc = nat_spec_decode(&frame, out_record, fault);
    return rc == 0 && !is_alive(out_record) ? not_running(fault) : rc;
}

bool nat_enter_finds_nested(void)
{
    return access("/proc/self/ns/pid_for_children", F_OK) == 0;
}

/* Open a namespace of the process. Returns -1 if that fails, or if we are in this
 * namespace already. In the second case, *out_err is 0. */
static int open_other(pid_t pid, const char *name, int *out_err)
{
    char path[64];
    struct stat own;
    struct stat its;
    /* The command of an image is in a PID namespace below that of its supervisor. */
    if (strcmp(name, "pid") == 0 && nat_enter_finds_nested()) {
        name = "pid_for_children";
    }
    (void)snprintf(path, sizeof(path), "/proc/self/ns/%s", name); /* fits */
    *out_err = 0;
    if (stat(path, &own) < 0) {
        /* The kernel does not have this kind of namespace. */
        return -1;
    }
    (void)snprintf(path, sizeof(path), "/proc/%d/ns/%s", (int)pid, name); /* fits */
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0 || fstat(fd, &its) < 0) {
        *out_err = errno;
    } else if (own.st_dev != its.st_dev || own.st_ino != its.st_ino) {
        return fd;
    }
    plug_close(fd);
    return -1;
}

static int open_all(const struct nat_spec *record, int *fds, struct nat_fault *fault)
{
    /* An agent without root's rights may be unable to open namespaces. But the containers
     * of such an agent have no namespaces, so the error does not matter. */
    bool is_needed = (record->flags & (NAT_NAMESPACES | NAT_OWN_MOUNTS)) != 0;
    int rc = 0;
    for (size_t i = 0; i < NAMESPACES; i++) {
        int err;
        fds[i] = open_other((pid_t)record->pid, namespaces[i].name, &err);
        if (err != 0 && is_needed && rc == 0) {
            rc = nat_fault_set(fault, err, "open the container's %s namespace",
                               namespaces[i].name);
        }
    }
    return rc;
}

int nat_enter_join(const struct nat_spec *record,
                   bool *out_must_fork,
                   struct nat_fault *fault)
{
    int fds[NAMESPACES];
    bool must_fork = false;
    int rc = open_all(record, fds, fault);
    /* Check the process again after opening the namespaces. If its pid was not reused
     * meanwhile, all descriptors belong to this container. */
    if (!is_alive(record)) {
        rc = not_running(fault);
    }
    for (size_t i = 0; i < NAMESPACES; i++) {
        if (fds[i] < 0) {
            continue;
        }
        must_fork = must_fork || namespaces[i].type == CLONE_NEWPID;
        if (rc == 0 && setns(fds[i], namespaces[i].type) < 0) {
            rc = nat_fault_set(fault, errno, "join the container's %s namespace",
                               namespaces[i].name);
        }
        close(fds[i]);
    }
    if (rc == 0) {
        *out_must_fork = must_fork;
    }
    return rc;
}
