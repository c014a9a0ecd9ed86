/* A patch stores a task's description as its difference from the description of a similar
 * task, which is called the base.
 *
 * A description takes about 3 kB, but the instances of one app differ in few bytes: the
 * agent, the ports, and the strings that contain these values. A patch holds only these
 * bytes. It is valid only with its base, and it exists only in memory. A patch does not
 * contain the task's id. These functions do no I/O. */
#ifndef MU_DOMAIN_TASK_PATCH_H
#define MU_DOMAIN_TASK_PATCH_H

#include <muster/buf.h>
#include <muster/task.h>

/* A limit for the buffer of a patch. A longer patch is not worth keeping. */
#define TASK_PATCH_MAX (64u * 1024)

/* Append to out the patch that turns base into t. A patch can change:
 * - the agent id and the discovery information;
 * - the names and values of the environment variables, but not their number;
 * - the ranges of resources, the port mappings, and the ports of checks.
 *
 * Returns false if t differs in anything else, or if out is too small. In that case,
 * discard the content of `out`. */
bool task_patch_make(const struct mu_task_info *base,
                     const struct mu_task_info *t,
                     struct mu_buf *out);
/* The same, but quick if task_patch_apply() has made t from base. t must be counted, and
 * no copy on the stack. */
bool task_patch_find(const struct mu_task_info *base,
                     const struct mu_task_info *t,
                     struct mu_buf *out);
/* Rebuild only the resources. patch may be NULL. The result borrows from base. The caller
 * must not change it, and frees only its member `v`. */
struct mu_resources
task_patch_resources(const struct mu_task_info *base, const char *id, const void *patch);
/* Rebuild a task's description from base and the patch, and give it the task id `id`. The
 * caller owns one reference to the result. */
const struct mu_task_info *
task_patch_apply(const struct mu_task_info *base, const char *id, const void *patch);

#endif
