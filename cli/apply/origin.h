/* The guard against deploying from the wrong checkout. A release records the origin of
 * each service: its repository, its files and the names of its variables. The next
 * command stops if a service would change because it lacks some of that. origin_rules.h
 * decides. */
#ifndef MU_CLI_APPLY_ORIGIN_H
#define MU_CLI_APPLY_ORIGIN_H

#include <jansson.h>

struct cli_applying;

/* The repository of the checkout at `root`, as origins name it, or NULL. The caller frees
 * it. */
char *cli_origins_repository(const char *root);

/* The other functions need the plan of planning.h. */

/* Return a new `origins` for POST /muster/releases. */
json_t *cli_origins_describe(const struct cli_applying *a);
/* Prints the reasons, and returns the exit status. `diff` only gets warnings. */
int cli_origins_check(const struct cli_applying *a);
/* Name what this machine would add to a deployed project: a value in place of a stored
 * variable, or an untracked override file. Asks unless a flag has confirmed it.
 * Returns the exit status. */
int cli_origins_confirm_additions(struct cli_applying *a);

#endif
