/* The cgroups of one container, v1 and v2. This file creates, enters, empties and removes
 * them, and watches for OOM. The plugin chooses the groups and their settings
 * (../cgroups). This module treats them only as paths and strings. */
#ifndef NAT_HELPER_GROUPS_H
#define NAT_HELPER_GROUPS_H

#include "spec.h"

/* Create all groups, then write the settings. On failure, the new groups are removed
 * again. A group that exists already is an error, because it may belong to another
 * container. */
int nat_groups_make(const struct nat_spec *spec, struct nat_fault *fault);
/* Move the calling process into all groups. The process must have a single thread. If
 * is_in_v2 is true, the process is in its v2 group already. `first` is the container's
 * first process, or 0. */
int nat_groups_enter(const struct nat_spec *spec,
                     bool is_in_v2,
                     pid_t first,
                     struct nat_fault *fault);
/* Move the supervisor out of the agent's own groups, so that a service manager that kills
 * the agent's group does not kill tasks. is_v2 selects the groups of v2 or of v1. */
int nat_groups_leave(const struct nat_spec *spec, bool is_v2, struct nat_fault *fault);
/* Open the directory of the v2 group in the array v. Returns -1 if there is no such
 * group. */
int nat_groups_open_v2(const struct nat_cgroup *v, size_t count);
/* Fork a child directly into the v2 group of group_fd (-1: none). Such a fork needs Linux
 * 5.7. It costs no extra time, while moving the child later may cost tens of
 * milliseconds. In both the child and the parent, *out_is_inside is true if the child is
 * in that group. Otherwise the child is in the parent's group. */
pid_t nat_fork_into(int group_fd, bool *out_is_inside);

struct nat_oom_watch {
    int fd; /* poll it for nat_oom_poll_events(); -1: OOM cannot be watched */
    /* v1 also reports each OOM of an ancestor on `fd`. Those are the ones that the parent
     * group reports too. */
    int parent_fd;
    uint64_t events, parent_events;
};
struct nat_oom_watch nat_oom_open(const struct nat_spec *spec);
short nat_oom_poll_events(const struct nat_spec *spec);
/* Consume the pending events. Returns true if the container has run out of memory at its
 * own limit. */
bool nat_oom_is_at_limit(const struct nat_spec *spec, struct nat_oom_watch *w);
uint64_t nat_oom_kills(const struct nat_spec *spec);        /* by the OOM killer */
uint64_t nat_memory_max_bytes(const struct nat_spec *spec); /* 0: not known */
/* Return the current memory limit, or 0 if there is none. */
uint64_t nat_memory_limit_bytes(const struct nat_spec *spec);

/* Send a signal to every process in the groups and in the groups below them. Returns the
 * number of processes found. */
size_t nat_groups_signal(const struct nat_cgroup *v, size_t count, int signal_number);
/* Call this after SIGKILL. With v1, a frozen process does not die, and a privileged
 * container can freeze its own groups, as `docker pause` does. */
void nat_groups_thaw(const struct nat_cgroup *v, size_t count);
/* Remove the groups and all groups below them, without waiting. Returns true if none is
 * left. */
bool nat_groups_remove(const struct nat_cgroup *v, size_t count);

#endif
