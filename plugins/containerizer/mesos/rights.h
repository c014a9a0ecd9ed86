/* The rights of one container: its user, its capabilities and its filter of system calls.
 * The lookup of these rights reads files of the host, so it runs on a worker thread, once
 * for each container. */
#ifndef NAT_RIGHTS_H
#define NAT_RIGHTS_H

#include <muster/task.h>

#include "confine/confine.h"
#include "user.h"

struct nat_rights {
    struct plug_user user;
    /* The user is known already, so nat_rights_find() does not look it up on the host. */
    bool has_user;
    /* Allocated with malloc. NULL if the app asks for no special capabilities or filter,
     * so that the agent's flags alone apply. */
    struct nat_confine *confine;
};

/* Return true if nat_rights_find() is needed. Otherwise, a zeroed struct nat_rights
 * describes the task. */
bool nat_rights_are_special(const struct mu_task_info *task);
/* Find the rights of a task. On entry, *out must be zeroed or contain only a user.
 * `flags` has the restrictions that the agent's flags set. Fails if the user is unknown,
 * or if the app asks for more than the flags allow. Blocks. */
MU_NODISCARD int nat_rights_find(const struct nat_confine *flags,
                                 const struct mu_task_info *task,
                                 struct nat_rights *out,
                                 struct mu_error *err);

/* Return true if the task has `is_confined`. */
bool nat_rights_are_as_in_docker(const struct mu_task_info *task);
/* Return true if the task or its group asks for a seccomp profile, or for none. */
bool nat_rights_name_profile(const struct mu_task_info *task);

/* What a task and its group ask of the namespaces for IPC and pids. */
struct nat_namespaces {
    uint32_t flags; /* enum nat_spec_flags; NAT_OWN_MOUNTS: it shares the agent's pids */
    uint64_t shm_bytes; /* 0: not given */
    bool are_needed;    /* the task must not run without namespaces */
};
/* Pure. */
struct nat_namespaces nat_rights_namespaces(const struct mu_task_info *task);

/* The old content of dst is freed. */
void nat_rights_copy(struct nat_rights *dst, const struct nat_rights *src);
void nat_rights_release(struct nat_rights *r);

#endif
