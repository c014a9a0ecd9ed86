/* The checks that a running task has from its definition, for SET_CHECKS. Pure. */
#ifndef MU_APPS_MACHINE_HEALTH_OWN_CHECKS_H
#define MU_APPS_MACHINE_HEALTH_OWN_CHECKS_H

#include <muster/task.h>

struct sched_task;

/* The host ports of t, one for each port that its definition has. The caller frees them.
 */
uint16_t *own_checks_host_ports(const struct sched_task *t);
/* Append the checks as they were at the task's launch. */
void own_checks_build(const struct sched_task *t, struct mu_checks *out);

#endif
