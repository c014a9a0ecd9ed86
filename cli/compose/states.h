/* `muster compose down`, `stop`, `rm`, `start` and `restart`. The leader does the work.
 */
#ifndef MU_CLI_COMPOSE_STATES_H
#define MU_CLI_COMPOSE_STATES_H

#include "cli/compose/project.h"

/* As cli_project_act(). */
int verb_act(struct verb *v, const char *action, const struct mu_strings *apps);
int verb_down(struct verb *v);
int verb_stop(struct verb *v);
int verb_rm(struct verb *v);
int verb_start(struct verb *v);
int verb_restart(struct verb *v);

/* For `up --timeout`: refuse it if the file or a running service gives less time. */
int verb_check_grace_of_up(struct verb *v);
/* Refuse a group without Compose services, unless -p names it. */
int verb_check_project_is_meant(struct verb *v, const json_t *project);

#endif
