/* Connects the tasks with their checks (checks/checks.h). This module runs the checks
 * while a task runs, and reports the results to the master. */
#ifndef MU_AGENT_MACHINE_PROBES_H
#define MU_AGENT_MACHINE_PROBES_H

#include "agent/machine/structs.h"

/* Start the checks of a running task. The task may be older than this agent process. */
void agent_probes_begin(struct agent *a, struct task *t);
/* Stop the checks of a task that was killed or has ended. */
void agent_probes_end(struct agent *a, struct task *t);
void agent_probes_run_due(struct agent *a);
/* A check has run. Returns the task if the agent must kill it, because the task has
 * failed its health check too often, and NULL otherwise. */
struct task *agent_probes_on_probed(struct agent *a, const struct agent_event *ev);
/* SET_CHECKS: the master replaces the checks of a task. */
void agent_probes_on_set(struct agent *a, const struct mu_msg *m);

#endif
