/* Describes how a container ended, as a status and as text, in m->exit. The agent turns
 * the description into TASK_FAILED or TASK_FINISHED (core/agent/machine/task_end.c).
 * Pure. */
#ifndef DKR_CONTAINER_EXIT_STATUS_H
#define DKR_CONTAINER_EXIT_STATUS_H

#include "machine.h"

/* The exit status cannot be found out, for the reason `why`. */
void dkr_exit_lost(struct dkr_machine *m, const char *why);
/* An inspect call has found that the container does not run. Describe the end from the
 * call's result. */
void dkr_exit_from(struct dkr_machine *m, const struct dkr_found *found);
/* The engine does not know the container. Use the exit status of the long poll, if there
 * is one. */
void dkr_exit_of_missing(struct dkr_machine *m);

#endif
