/* The tasks of a service, as Compose would number its containers. */
#ifndef MU_CLI_COMPOSE_INSTANCES_H
#define MU_CLI_COMPOSE_INSTANCES_H

#include "cli/compose/project.h"

/* The tasks of an answer of cli_view_app(), oldest first. Those that a release has
 * replaced have the state "killing". The caller owns the list. */
json_t *verb_sorted_tasks(const json_t *app);
/* The service's running tasks, or only that of --index. None is an error. The caller owns
 * *out in any case. */
int verb_running_tasks(struct verb *v, const char *service, json_t **out);
/* The same, but a service that has no running task is no error. */
int verb_running_tasks_if_any(struct verb *v, const char *service, json_t **out);

#endif
