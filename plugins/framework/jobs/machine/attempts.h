/* What happens to a run while it has a task: status updates, kills, lost hosts, and the
 * decision whether another attempt follows. */
#ifndef MU_JOBS_MACHINE_ATTEMPTS_H
#define MU_JOBS_MACHINE_ATTEMPTS_H

#include "machine/tables.h"

/* Give a waiting run its next attempt, and store it. */
void jobs_attempt_begin(struct jobs_machine *m,
                        struct jobs_run *r,
                        const struct mu_task_id *task_id,
                        const struct mu_offer *o);
/* The master has been asked to launch the attempt, by this leader or an earlier one. */
void jobs_attempt_launched(struct jobs_machine *m, struct jobs_run *r);
/* The attempt has certainly started nothing. It does not count, and the run waits again
 * or ends. */
void jobs_attempt_take_back(struct jobs_machine *m, struct jobs_run *r);
/* Kill a task that belongs to no run. The next sweep shows whether it has ended. */
void jobs_attempt_kill_stray(struct jobs_machine *m,
                             const char *task_id,
                             const char *agent_id);
/* Apply and acknowledge an update. strays.h must have seen it before. */
void jobs_attempt_on_update(struct jobs_machine *m, const struct mu_task_status *s);
void jobs_attempt_on_timer(struct jobs_machine *m, struct jobs_run *r);
/* The master has removed the framework with all its tasks. */
void jobs_attempt_on_removal(struct jobs_machine *m, struct jobs_run *r);

enum jobs_stop {
    JOBS_STOP_PLAIN,
    JOBS_STOP_FORCED,  /* the run ends at once, although its task may go on */
    JOBS_STOP_REPLACED /* a due time that has started nothing counts as missed */
};
/* Stop a run that has not ended. If it has a task, it ends when the task has ended. */
void jobs_attempt_stop(struct jobs_machine *m,
                       struct jobs_run *r,
                       enum jobs_stop how,
                       const char *reason);

#endif
