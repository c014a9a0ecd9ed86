/* Members that Muster adds to Mesos' messages, so that a framework can use features that
 * only Muster's agents have, such as secrets and all kinds of checks. The field numbers
 * begin at 1000, and every other program ignores them.
 *
 * - FrameworkInfo.muster, FrameworkInfo.muster_moves: the framework has the capability
 *   MU_CAP_MUSTER or MU_CAP_MOVES (enum mu_framework_capability).
 * - Subscribed.muster_abilities: the abilities of the master, from enum mu_ability. A
 * master drops the members of a task that it does not know.
 * - Offer.muster_runtimes: how the agent runs tasks, from enum mu_runtimes.
 * - Offer.muster_abilities: what the agent can do, from enum mu_ability. The framework
 *   sends TaskInfo.muster only to agents whose offers have this member.
 * - TaskInfo.muster: the checks and the external volumes of the task, and the variables
 *   with secrets, in JSON.
 * - TaskStatus.muster: the results of these checks, and the wait status, in JSON.
 * - muster_version, beside each `version` of a master or agent: peers/mesos_release.h.
 *   Frameworks do not get it: some read JSON with a parser that refuses unknown members.
 * - DrainAgent.deadline: after this time, the master kills the tasks that are left.
 * - DrainAgent.lease: the drain is not stored, and ends by itself after this time.
 * - ReactivateAgent.force: reactivate the agent even while it is still being drained.
 * - ReactivateAgent.machine: only confirm that this refused host is the agent.
 *
 * Any thread may call these functions. */
#ifndef MU_MESOS_MUSTER_MEMBERS_H
#define MU_MESOS_MUSTER_MEMBERS_H

#include <muster/task.h>

/* Create the value of TaskInfo.muster. Returns NULL if the task does not need this
 * member, or if the value would be longer than 1 MiB. */
char *mesos_muster_task_create(const struct mu_task_info *t);
/* Replace the checks, secrets and external volumes of t. json may be NULL. If json has no
 * external volumes, t keeps its own. On MU_E_INVALID, t is unchanged. */
MU_NODISCARD int
mesos_muster_task_read(const char *json, struct mu_task_info *t, struct mu_error *err);

/* The value of TaskStatus.muster. NULL: there are no results and no wait status. */
char *mesos_muster_status_create(const struct mu_task_status *s,
                                 const struct mu_check_results *results);
/* out must be initialized. s gets the wait status. If json is NULL, both stay as they
 * are. */
MU_NODISCARD int mesos_muster_status_read(const char *json,
                                          struct mu_task_status *s,
                                          struct mu_check_results *out,
                                          struct mu_error *err);

#endif
