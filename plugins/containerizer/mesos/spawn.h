/* Starts the helper, muster-container. Any thread may call nat_spawn(). The call waits
 * until the child has executed the helper, which takes a fraction of a millisecond. So
 * use a worker thread to start many helpers.
 *
 * The child shares the agent's memory until it executes the helper, as with vfork.
 * Copying the page tables of a process with many libraries would cost more than all other
 * steps together. (A child that starts inside a v2 cgroup does get a copy, as with fork.)
 * The child is created inside its PID and mount namespaces, so the helper does not have
 * to fork again. */
#ifndef NAT_SPAWN_H
#define NAT_SPAWN_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#include <muster/error.h>

#define NAT_SPAWN_FDS 4

struct nat_spawn {
    const char *helper, *mode, *id;
    /* Execute a read-only copy in memory, because a container can reach the file through
     * /proc/PID/exe. Each helper has its own copy, because no seal protects the mode. */
    bool is_sealed;
    /* These become the helper's descriptors 3 and up. The caller still owns the
     * originals. */
    const int *fds;
    size_t fd_count; /* at most NAT_SPAWN_FDS */
    /* Start the helper in this v2 cgroup, which is created if it is missing. NULL: the
     * helper stays in the agent's cgroup. */
    const char *leave_v2;
    /* Create PID and mount namespaces. If that fails, the helper starts without them. */
    bool wants_namespaces;
    /* results */
    pid_t pid;
    /* Connected to the helper's descriptor 0. The caller owns it. */
    int fd;
    bool is_in_namespaces, is_in_v2;
    int namespaces_errno; /* why there are no namespaces */
};

int nat_spawn(struct nat_spawn *s, struct mu_error *err);
/* Whether this host allows `is_sealed`. */
bool nat_spawn_can_seal(void);
/* Start a child that enters a cgroup through its file `members`, and ends. Returns 0, or
 * why the child could not enter. This blocks, but does not copy the process. */
int nat_spawn_trial(const char *members);

/* Waits for child processes that have ended, so that they do not stay zombies. Call these
 * functions on the loop thread only. */

struct nat_instance;

/* pid has ended or will end soon. If it is our child, reap it now, or when SIGCHLD
 * reports its end. */
void nat_reap(struct nat_instance *n, pid_t pid);
/* Call this function after SIGCHLD. The signal does not identify every child that has
 * ended, so try to reap each pid that nat_reap() has saved. */
void nat_reap_all(struct nat_instance *n);

#endif
