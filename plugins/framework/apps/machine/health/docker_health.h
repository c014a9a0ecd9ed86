/* Docker's three states of health. An instance is "starting" until its check succeeds,
 * and "unhealthy" only when the check has used up its retries. Marathon calls an instance
 * unhealthy after one failure. Pure. */
#ifndef MU_APPS_MACHINE_HEALTH_DOCKER_HEALTH_H
#define MU_APPS_MACHINE_HEALTH_DOCKER_HEALTH_H

#include "domain/app/verdict.h"

struct sched_task;

/* HEALTH_UNKNOWN is "starting". */
enum health docker_health_of(const struct sched_task *t);
/* The health that users see: Docker's for a Compose service, and else Marathon's. */
enum health docker_health_shown(const struct sched_task *t);
/* The longest time for which an instance with these checks can be "starting". */
uint64_t docker_health_start_ms(const struct mu_checks *checks);

#endif
