/* The rules that a task must satisfy before it is launched. The rules and their error
 * texts are the same as in Mesos, because users and tools know them. The rules for
 * executors are in launch.c. */
#ifndef MU_MASTER_MACHINE_LAUNCH_TASK_RULES_H
#define MU_MASTER_MACHINE_LAUNCH_TASK_RULES_H

#include "master/machine/structs.h"

/* The framework, the agent and the resources of a launch. */
struct master_launch_site {
    struct master_framework *f;
    struct master_agent *a;
    const char *role;          /* of the offers */
    struct mu_resources *pool; /* what is left of the offers */
};

/* How the framework learns that a task never started. */
struct master_refusal {
    uint32_t state;     /* for partition-aware frameworks */
    const char *reason; /* such as "REASON_TASK_INVALID" */
    const char *text;
};

/* Check the id of a task or an executor. */
int master_id_check(const char *id, struct mu_error *err);
/* Check a task, but not its executor, and not whether the offers have its resources.
 * Report the first problem. */
int master_task_check(const struct master_launch_site *s,
                      const struct mu_task_info *info,
                      struct mu_error *err);
/* Check that --acls and --root_submissions let the framework run the task, and its custom
 * executor, as the users and with the secrets that they ask for. */
int master_user_check(const struct master *m,
                      const struct master_framework *f,
                      const struct mu_task_info *info,
                      struct mu_error *err);
/* Check that the resources of a task or an executor are valid. `what` begins the error
 * text, and is "Task" or "Executor". */
int master_resources_check(const char *what,
                           const struct mu_resources *r,
                           struct mu_error *err);
/* Check that the rest of the offers contains `needed`. `who` is a part of the error text,
 * with a subject and a verb, such as "task and its executor is". */
int master_pool_check(const struct master_launch_site *s,
                      const char *who,
                      const struct mu_resources *needed,
                      struct mu_error *err);

#endif
