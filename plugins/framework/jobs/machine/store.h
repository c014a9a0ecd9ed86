/* Collects changed records in batches, and commits one batch at a time, in order.
 *
 * Records that are written between two calls of jobs_store_cut() are stored together or
 * not at all. An effect from jobs_store_hold() leaves when all that was written before it
 * is stored.
 *
 * A commit that the store has refused is repeated. Until it succeeds, users' commands are
 * refused, no offer is taken, and no due time starts a run. If the outcome of a commit is
 * unknown, the machine stops. */
#ifndef MU_JOBS_MACHINE_STORE_H
#define MU_JOBS_MACHINE_STORE_H

#include "machine/tables.h"

/* Every registry takes a value, and a commit, of these sizes. */
#define JOBS_DEFINITION_MAX_BYTES ((size_t)850 * 1024)
#define JOBS_COMMAND_MAX_BYTES ((size_t)12 * 1024 * 1024)

/* The bytes that a record with this definition needs. */
size_t jobs_store_job_size(const struct jobs_machine *m, const struct job *job);
size_t jobs_store_app_size(const struct jobs_machine *m, const struct mu_app *app);

void jobs_store_cut(struct jobs_machine *m);
void jobs_store_framework(struct jobs_machine *m);
void jobs_store_job(struct jobs_machine *m, const struct job *job);
void jobs_store_drop_job(struct jobs_machine *m, const char *id, int64_t version_ms);
/* Is the result of either function not committed yet? */
bool jobs_store_has_pending_job(const struct jobs_machine *m,
                                const char *id,
                                int64_t version_ms);
/* This removes the record of a deleted job. */
void jobs_store_state(struct jobs_machine *m, const struct jobs_entry *e);
/* This also tells the watchers. */
void jobs_store_run(struct jobs_machine *m, const struct jobs_run *r);
/* `kind` is JOBS_REC_RELEASE or JOBS_REC_LAUNCH. */
void jobs_store_app(struct jobs_machine *m,
                    const struct jobs_run *r,
                    enum jobs_record_kind kind,
                    const struct mu_app *app);
void jobs_store_drop_of_run(struct jobs_machine *m,
                            const struct jobs_run *r,
                            enum jobs_record_kind kind);
/* Remove the key of this record. */
void jobs_store_drop(struct jobs_machine *m, const struct jobs_record *rec);

/* The pointer is valid until the next effect is made. A message is dropped if the machine
 * is not subscribed when its time has come. */
struct jobs_effect *jobs_store_hold(struct jobs_machine *m, enum jobs_effect_type type);
/* Hand the offer back to jobs_store_answer() later. Something must have been written. */
void jobs_store_hold_accept(struct jobs_machine *m, struct jobs_accept *a);

/* Send the next batch, if it is time. Call this at the end of each step. */
void jobs_store_flush(struct jobs_machine *m);
/* Take the answer to a commit. The offers whose attempts are stored now move to
 * out_accepts. Returns false if the machine must stop. */
bool jobs_store_answer(struct jobs_machine *m,
                       const struct jobs_event *ev,
                       struct mu_list *out_accepts);
/* Drop all batches, and fail the commands that wait for them. */
void jobs_store_clear(struct jobs_machine *m);

#endif
