/* The order in the child matters. First it switches to the task's user (child.h). Then it
 * opens files in the sandbox, with that user's rights, so that a link there cannot lead
 * to a file that the user may not open. Then it executes the command. */
#include "task.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "child.h"
#include "fault.h"
#include "groups.h"
#include "kit/files.h"

union outputs_control {
    struct cmsghdr align;
    char bytes[CMSG_SPACE(NAT_OUTPUTS * sizeof(int))];
};

/* Open an output file. O_NONBLOCK keeps open() from blocking if the file was replaced by
 * a FIFO. */
static int open_output(const char *name, struct nat_fault *fault)
{
    struct stat st;
    int fd = open(name, O_WRONLY | O_APPEND | O_CREAT | O_NOCTTY | O_NONBLOCK | O_CLOEXEC,
                  0644);
    if (fd < 0 || fstat(fd, &st) < 0) {
        return nat_fault_set(fault, errno, "open '%s' in the sandbox", name);
    }
    if (!S_ISREG(st.st_mode)) {
        return nat_fault_set(fault, 0, "'%s' in the sandbox is not a regular file", name);
    }
    return fd;
}

/* Send the descriptors to the supervisor. They were opened with the user's rights. If the
 * supervisor opened the files by their names, a link in the sandbox could lead it
 * anywhere. */
static int pass_outputs(int fd, const int files[NAT_OUTPUTS], struct nat_fault *fault)
{
    char byte = 0;
    struct iovec data = {.iov_base = &byte, .iov_len = 1};
    union outputs_control control = {0};
    struct msghdr m = {.msg_iov = &data,
                       .msg_iovlen = 1,
                       .msg_control = control.bytes,
                       .msg_controllen = sizeof(control.bytes)};
    struct cmsghdr *head = CMSG_FIRSTHDR(&m);
    head->cmsg_level = SOL_SOCKET;
    head->cmsg_type = SCM_RIGHTS;
    head->cmsg_len = CMSG_LEN(NAT_OUTPUTS * sizeof(int));
    memcpy(CMSG_DATA(head), files, NAT_OUTPUTS * sizeof(int));
    return sendmsg(fd, &m, 0) < 0 ? nat_fault_set(fault, errno, "pass the output files")
                                  : 0;
}

static int open_stdio(const struct nat_spec *spec, int fault_fd, struct nat_fault *fault)
{
    const char *sandbox = nat_child_sandbox(spec);
    if (chdir(sandbox) < 0) {
        return nat_fault_set(
            fault, errno, "enter sandbox '%s'%s", sandbox,
            errno == EACCES
                ? " (every directory above it needs the right x for the task's user)"
                : "");
    }
    int null = open("/dev/null", O_RDONLY | O_CLOEXEC);
    if (null < 0 || dup2(null, STDIN_FILENO) < 0) {
        return nat_fault_set(fault, errno, "open '/dev/null'");
    }
    /* The descriptors 1 and 2 are the supervisor's pipes or terminal already (outputs.h).
     */
    if (spec->window != 0 && nat_terminal_take(fault) < 0) {
        return -1;
    }
    int files[NAT_OUTPUTS];
    files[0] = open_output("stdout", fault);
    files[1] = files[0] < 0 ? -1 : open_output("stderr", fault);
    return files[1] < 0 ? -1 : pass_outputs(fault_fd, files, fault);
}

/* In namespaces, the command leads a session of its own. Without them, it leads a process
 * group but stays in the supervisor's session. If the supervisor is killed, a clean-up
 * finds the processes by that session. A terminal always needs a session of its own, and
 * hangs up when the supervisor is killed. */
static int
separate(const struct nat_spec *spec, pid_t supervisor, struct nat_fault *fault)
{
    if ((spec->flags & NAT_NAMESPACES) != 0) {
        return setsid() < 0 ? nat_fault_set(fault, errno, "make a session") : 0;
    }
    if ((spec->window != 0 ? setsid() : setpgid(0, 0)) < 0) {
        return nat_fault_set(fault, errno, "make a process group");
    }
    return nat_child_die_with(supervisor, fault);
}

struct child_args {
    pid_t supervisor;
    bool is_in_v2;
    int fault_fd;
    nat_task_step_cb first_step;
    void *arg;
};

static _Noreturn void child_main(const struct nat_spec *spec, const struct child_args *a)
{
    struct nat_fault fault = {0};
    if ((spec->flags & NAT_DOCKER) != 0) {
        if (a->first_step(a->arg, &fault) < 0 ||
            nat_child_prepare_docker(spec, NULL, a->is_in_v2, a->fault_fd, &fault) < 0 ||
            (setsid() < 0 && nat_fault_set(&fault, errno, "make a session") < 0) ||
            (spec->window != 0 && nat_terminal_take(&fault) < 0)) {
            nat_child_fail(a->fault_fd, &fault);
        }
    } else if (a->first_step(a->arg, &fault) < 0 ||
               nat_child_prepare(spec, a->is_in_v2, &fault) < 0 ||
               separate(spec, a->supervisor, &fault) < 0 ||
               open_stdio(spec, a->fault_fd, &fault) < 0 ||
               (spec->workdir != NULL && nat_child_go(spec, &fault) < 0)) {
        nat_child_fail(a->fault_fd, &fault);
    }
    nat_child_exec(spec, a->fault_fd);
}

pid_t nat_task_fork(const struct nat_spec *spec,
                    nat_task_step_cb first_step,
                    void *arg,
                    int *out_fd,
                    struct nat_fault *fault)
{
    int fds[2];
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, fds) < 0) {
        return nat_fault_set(fault, errno, "socketpair");
    }
    struct child_args args = {
        .supervisor = getpid(), .fault_fd = fds[1], .first_step = first_step, .arg = arg};
    int group_fd = nat_groups_open_v2(spec->cgroups, spec->cgroup_count);
    pid_t pid = nat_fork_into(group_fd, &args.is_in_v2);
    if (pid == 0) {
        child_main(spec, &args);
    }
    int err = errno;
    plug_close(group_fd);
    close(fds[1]);
    if (pid < 0) {
        close(fds[0]);
        return nat_fault_set(fault, err, "fork");
    }
    *out_fd = fds[0];
    return pid;
}

static void take_outputs(struct msghdr *m, struct nat_outputs *outputs)
{
    struct cmsghdr *head = CMSG_FIRSTHDR(m);
    int fds[NAT_OUTPUTS];
    if (head != NULL && head->cmsg_type == SCM_RIGHTS &&
        head->cmsg_len == CMSG_LEN(sizeof(fds))) {
        memcpy(fds, CMSG_DATA(head), sizeof(fds));
        nat_outputs_take(outputs, fds);
    }
}

int nat_task_fault(int fd, struct nat_outputs *outputs, struct nat_fault *fault)
{
    struct iovec data = {.iov_base = fault, .iov_len = sizeof(*fault)};
    union outputs_control control;
    struct msghdr m = {.msg_iov = &data,
                       .msg_iovlen = 1,
                       .msg_control = control.bytes,
                       .msg_controllen = sizeof(control.bytes)};
    ssize_t n = recvmsg(fd, &m, MSG_CMSG_CLOEXEC);
    if (n == 0) {
        /* The child's end of the connection is closed when the command is executed. It is
         * also closed if the child was killed before that. */
        return 0;
    }
    if (n < 0 && (errno == EINTR || errno == EAGAIN)) {
        return 1;
    }
    if (n == 1) {
        /* The child has sent its output files, with a single byte. */
        *fault = (struct nat_fault){0};
        take_outputs(&m, outputs);
        return 1;
    }
    if (n != (ssize_t)sizeof(*fault)) {
        return nat_fault_set(fault, n < 0 ? errno : EIO, "start the command");
    }
    return -1;
}
