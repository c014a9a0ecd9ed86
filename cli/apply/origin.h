/* The guard against deploying from the wrong checkout. A release records the origin of
 * each service: its repository, its files and the names of its variables. The next
 * command stops if a service would change because it lacks some of that. origin_rules.h
 * decides. */
#ifndef MU_CLI_APPLY_ORIGIN_H
#define MU_CLI_APPLY_ORIGIN_H

#include <jansson.h>

struct cli_session;
struct cli_stack;

/* Parts of the response to a dry run of POST /muster/releases. Each may be NULL. */
struct cli_origin_plan {
    json_t *recorded; /* its `origins` */
    const json_t *diff, *job_diff;
    const json_t *changed_secrets; /* a list of names */
};

/* Return a new `origins` for the request that follows this dry run. `stack` is zeroed if
 * the command has no Compose file. */
json_t *cli_origins_describe(const struct cli_session *s,
                             const struct cli_stack *stack,
                             const struct cli_origin_plan *plan);
/* Prints the reasons, and returns the exit status. `diff` only gets warnings. */
int cli_origins_check(struct cli_session *s,
                      const struct cli_stack *stack,
                      const struct cli_origin_plan *plan);

#endif
