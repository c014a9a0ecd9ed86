/* The history of a task: one record (struct master_note) for each state that the task
 * had.
 *
 * A struct mu_task_status has fixed buffers for the longest strings. With 100,000 tasks
 * that would waste hundreds of megabytes. So the history consists of struct master_note,
 * which allocates only the real length of the strings. */
#ifndef MU_MASTER_MACHINE_TASKS_HISTORY_H
#define MU_MASTER_MACHINE_TASKS_HISTORY_H

#include "master/machine/structs.h"

/* Add the host's IP address to s if s has no address and names a container that uses the
 * host's network. */
void master_status_locate(const struct master_task *t, struct mu_task_status *s);
/* Add s to the history of t. It replaces the last note if that note has the same
 * state. */
void master_note_add(struct master *m,
                     struct master_task *t,
                     const struct mu_task_status *s);
/* Convert a note to a status with the ids of info. out must be zeroed, or hold an earlier
 * result of this function. */
void master_note_expand(const struct mu_task_info *info,
                        const struct master_note *n,
                        struct mu_task_status *out);
uint16_t master_note_wait_status(const struct master_note *n);
/* "": the note has no address. */
const char *master_note_ip(const struct master_note *n);
/* Remember what the agent has reported. Empty members of c change nothing. */
void master_task_take_context(struct master_task *t,
                              const struct mu_container_context *c);
struct mu_container_context master_task_context(const struct master_task *t);
void master_notes_release(struct master_task *t);

#endif
