/* The last step of `up --wait`. A release can succeed with an unhealthy service, and
 * leaves unchanged services out. So this looks at each selected service, as Docker
 * Compose does. */
#ifndef MU_CLI_COMPOSE_HEALTH_H
#define MU_CLI_COMPOSE_HEALTH_H

#include "cli/compose/project.h"

/* Wait until the services run, and those with a health check are healthy. Fails if one is
 * unhealthy, keeps failing, or has no host. Then, and after a timeout, `release` is
 * recorded as failed. It may be NULL. */
int verb_await_health(struct verb *v, const char *release);

#endif
