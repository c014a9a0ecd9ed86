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

/* As cli_jobs_below() for the project, but it fails if the leader does not respond. */
int verb_read_jobs(struct verb *v, json_t **out);
/* The leader gives no other grace period to a service with a `pre_stop` hook. */
void verb_warn_of_unused_timeout(struct verb *v);
/* Refuse a group without Compose services, unless -p names it. */
int verb_check_project_is_meant(struct verb *v, const json_t *project);

#endif
