/* Makes effects, and the rows that describe runs. The effects of this file leave in the
 * current step. Those that must wait for the store come from store.h. */
#ifndef MU_JOBS_MACHINE_EFFECTS_H
#define MU_JOBS_MACHINE_EFFECTS_H

#include "machine/tables.h"

/* Append a zeroed effect. The pointer is valid until the next one is appended. */
struct jobs_effect *jobs_effects_add(struct jobs_effects *fx, enum jobs_effect_type type);
void jobs_effect_release(struct jobs_effect *fx);
/* The content of msg moves into the effect. */
void jobs_emit_send(struct jobs_machine *m, struct mu_msg *msg);
void jobs_emit_log(struct jobs_machine *m, int level, const char *fmt, ...)
    MU_PRINTF(3, 4);

struct jobs_row {
    struct job_run_row row;
    struct job_task_row tasks[JOBS_ATTEMPTS_KEPT];
};
/* The row borrows from the run, and has no waits_for. */
void jobs_row_fill(const struct jobs_machine *m,
                   const struct jobs_run *r,
                   struct jobs_row *out);
/* Make a row that owns its strings, for the result of an effect. */
const struct job_run_row *jobs_row_create(const struct jobs_machine *m,
                                          const struct jobs_run *r,
                                          const char *waits_for,
                                          const char *quota);

#endif
