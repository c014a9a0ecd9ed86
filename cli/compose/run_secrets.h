/* Gives `compose run` the secrets of this checkout without changing those of the deployed
 * project. A value that differs is stored under a name of its own, for this run only. */
#ifndef MU_CLI_COMPOSE_RUN_SECRETS_H
#define MU_CLI_COMPOSE_RUN_SECRETS_H

#include "cli/compose/project.h"

/* `secrets` is `run_secrets` of struct cli_stack, and `unique` is a random number.
 * Changes the job, and adds the names of the copies to `out_copies`, also after a
 * failure. */
int verb_run_secrets_store(struct verb *v,
                           json_t *secrets,
                           uint64_t unique,
                           json_t *job,
                           struct mu_strings *out_copies);
/* Prints nothing. The leader deletes the copies that remain, when the run has ended. */
void verb_run_secrets_delete(struct verb *v, const struct mu_strings *copies);

#endif
