/* The steps of a child process between fork and exec. Used for a container's command
 * (task.c) and for other programs in the container, such as health checks (exec.c). */
#ifndef NAT_HELPER_CHILD_H
#define NAT_HELPER_CHILD_H

#include "spec.h"

/* Reset the signals, enter the cgroups and the container's root directory, set the
 * limits, then switch to the task's user.
 * After this, the child has no more rights than the task. */
int nat_child_prepare(const struct nat_spec *spec,
                      bool is_in_v2,
                      struct nat_fault *fault);
/* Return the path of the sandbox as the child sees it after nat_child_prepare(). */
const char *nat_child_sandbox(const struct nat_spec *spec);
/* Enter the directory where the program starts. */
int nat_child_go(const struct nat_spec *spec, struct nat_fault *fault);
/* Let the kernel kill this child when its parent ends. Call this function after switching
 * the user, because the switch clears this setting. */
int nat_child_die_with(pid_t parent, struct nat_fault *fault);
/* Confine the child, and execute the program. The program is searched for in
 * the PATH of spec->envp. */
_Noreturn void nat_child_exec(const struct nat_spec *spec, int fault_fd);
/* Report the failure to the parent, and exit. The fault is sent as one message. */
_Noreturn void nat_child_fail(int fault_fd, const struct nat_fault *fault);
/* For NAT_DOCKER, in place of nat_child_prepare() and nat_child_go(). The standard
 * streams must be in place. Afterwards the process is fully confined, and has no other
 * descriptor than those and fault_fd. `first` is NULL for the container's command. For a
 * further program, it is the record of the first process, whose namespaces this process
 * joins. Only its children are then in the container's PID namespace. */
int nat_child_prepare_docker(const struct nat_spec *spec,
                             const struct nat_spec *first,
                             bool is_in_v2,
                             int fault_fd,
                             struct nat_fault *fault);

#endif
