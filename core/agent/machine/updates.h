/* Status updates of tasks. The agent journals an update, then sends it, and repeats it
 * until the framework has acknowledged it. If two updates in a row report check results
 * and the first is not acknowledged yet, the second replaces the first. So the queue of a
 * task stays short, however often its health changes. */
#ifndef MU_AGENT_MACHINE_UPDATES_H
#define MU_AGENT_MACHINE_UPDATES_H

#include "agent/machine/structs.h"

/* The reasons of TASK_RUNNING updates that report check results. */
#define AGENT_REASON_HEALTH "REASON_TASK_HEALTH_CHECK_STATUS_UPDATED"
#define AGENT_REASON_CHECK "REASON_TASK_CHECK_STATUS_UPDATED"

/* Return `state` if the framework is partition-aware, and TASK_LOST otherwise. Use this
 * for the newer states of Mesos, which only partition-aware frameworks know. */
enum mu_task_state agent_update_state_for(const struct mu_framework_info *f,
                                          enum mu_task_state state);

void agent_update_add(struct agent *a,
                      struct task *t,
                      enum mu_task_state state,
                      const char *reason,
                      const char *message);
/* Replay s from the journal: only add it to the queue and the history of t. */
void agent_update_replay(struct agent *a,
                         struct task *t,
                         const struct mu_task_status *s,
                         const char *data,
                         size_t data_len);
/* Remove the update with this index from the queue. */
void agent_update_remove(struct task *t, size_t i);

/* Accept the update m->statuses[0], which a custom executor has sent about its task t.
 * The agent acknowledges the update to the executor once the journal has it. Returns
 * false if the update was ignored, for example because it arrived twice. */
bool agent_update_pass(struct agent *a, struct task *t, const struct mu_msg *m);
/* Tell a custom executor that it need not send this update again. */
void agent_update_confirm(struct agent *a,
                          const struct executor *e,
                          const struct mu_task_status *s);
/* Acknowledge all journalled updates of t to its custom executor. */
void agent_update_confirm_all(struct agent *a, struct task *t);
/* Remember that the framework has acknowledged this update of a custom executor, in case
 * the executor sends the update again. */
void agent_update_remember(struct task *t, const struct mu_uuid *uuid);

/* The journal has written this update of t, so it may be sent. */
void agent_update_durable(struct agent *a, struct task *t, const struct mu_uuid *uuid);
/* The external volumes of t are detached, so its end may be reported to the master. */
void agent_update_release(struct agent *a, struct task *t);
/* Return the newest status that may be reported to the master. This excludes a terminal
 * status that waits for the detach of volumes. NULL means that the task is staging. */
const struct mu_task_status *agent_update_newest_told(const struct task *t);
/* Returns the task if its end is now acknowledged, and NULL otherwise. */
struct task *agent_update_on_acknowledged(struct agent *a, const struct mu_msg *m);
/* Send the oldest update of every task. */
void agent_update_resend_all(struct agent *a);
void agent_update_on_retry(struct agent *a, struct task *t);
/* The link has closed: repeat no update until the agent is registered again. */
void agent_update_pause(struct agent *a);
/* Report a minor change in the check results of a running task, without journalling it.
 * The update is sent once, without a uuid, and only to a master that understands it. */
void agent_update_tell(struct agent *a,
                       struct task *t,
                       const char *reason,
                       const char *message);
/* Report that the launch of t makes progress. Like agent_update_tell(), this sends the
 * update once. next_ms tells the receiver how long it may have to wait for the next
 * report. */
void agent_update_tell_progress(struct agent *a,
                                struct task *t,
                                const char *message,
                                uint64_t next_ms);
/* Report the end of a task that this agent does not have, because it refused the task or
 * never knew it. The update is neither journalled nor repeated. It has a uuid, but the
 * agent ignores the acknowledgement. */
void agent_update_unkept(struct agent *a,
                         const struct mu_framework_id *f,
                         const struct mu_task_id *t,
                         enum mu_task_state state,
                         const char *reason,
                         const char *message);

#endif
