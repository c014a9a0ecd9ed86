/* Creates the status updates that come from the master itself, and sends all status
 * updates to frameworks. */
#ifndef MU_MASTER_MACHINE_TASKS_STATUS_H
#define MU_MASTER_MACHINE_TASKS_STATUS_H

#include "master/machine/structs.h"

/* Returns the state to report to the framework. The result depends on the framework's
 * capabilities, because Mesos added some states later. */
uint32_t master_state_for(const struct master_framework *f, uint32_t state);
/* The task and agent of a status, for master_status_make(). */
struct master_status_about {
    const struct mu_task_id *task_id;
    const struct mu_agent_id *agent_id;
    uint32_t state;
    const char *reason;
};
void master_status_make(struct master *m,
                        const struct master_framework *f,
                        const struct master_status_about *about,
                        struct mu_task_status *out,
                        const char *fmt,
                        ...) MU_PRINTF(5, 6);
/* Add the last known health and wait status of t to a status that the master creates
 * itself. */
void master_status_add_health(const struct master_task *t, struct mu_task_status *s);
/* Send s to the framework, if it is connected. */
void master_send_update(struct master *m,
                        const struct master_framework *f,
                        const struct mu_task_status *s);
/* Send s to the framework of t, with the results of the task's checks. */
void master_send_task_update(struct master *m,
                             const struct master_task *t,
                             const struct mu_task_status *s);
/* The same for a status of the master that probably follows one about another task. The
 * app scheduler of this process gets them in one message, and so needs fewer steps. */
void master_send_among_many(struct master *m,
                            const struct master_task *t,
                            const struct mu_task_status *s);
/* Pass on an update of an agent, with what its executor has added. t is the task, or NULL
 * if the master does not know it. */
void master_pass_update(struct master *m,
                        const struct master_framework *f,
                        const struct master_task *t,
                        const struct master_update *u);
/* Tell the framework how far the launch of t has progressed. s holds the progress. The
 * next report comes within next_ms. */
void master_send_progress(struct master *m,
                          const struct master_task *t,
                          const struct mu_task_status *s,
                          uint64_t next_ms);
/* f is being removed, so the master acknowledges s itself. If f has an heir
 * (frameworks/former.h), that scheduler must still learn of s. */
void master_tell_heir(struct master *m,
                      const struct master_framework *f,
                      const struct mu_task_status *s);

#endif
