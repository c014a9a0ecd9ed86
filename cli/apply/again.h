/* The one-off services that `muster apply` runs although no app changes for them, and the
 * services that it leaves unwell although it succeeds.
 *
 * The command only chooses. The masters run them in the one deployment, so the order of
 * the file holds, also with --detach and across a failover. */
#ifndef MU_CLI_APPLY_AGAIN_H
#define MU_CLI_APPLY_AGAIN_H

#include "cli/translate/compose.h"

struct cli_session;

struct cli_dry_runs {
    const struct cli_stack *stack;
    const json_t *diff, *job_diff; /* the answers; job_diff may be NULL */
    const json_t *secrets;         /* the names of those that change */
    /* The list `again` of an attempt that has stored jobs or secrets, or NULL. */
    const json_t *owed;
};

/* Return the list `again` for the request, which the caller owns: the jobs whose work has
 * changed, and with `with_reruns` all that runs at each apply. */
json_t *cli_again_choose(const struct cli_dry_runs *runs, bool with_reruns);
/* Note in the rows of `diff` which jobs run because of that list. */
void cli_again_mark(json_t *diff, const json_t *again);
/* After a success, warn of the apps of `diff` that are unhealthy or have failed. */
void cli_again_report(struct cli_session *s, const struct cli_dry_runs *runs);
/* Whether the change in this row of the jobs' dry run makes the job run again. */
bool cli_again_has_other_work(const struct cli_stack *stack, const json_t *row);
/* The route that lists the status of a plan's apps. It names their top-level group, if
 * they share one. The caller frees it. */
char *cli_route_listing_apps(const json_t *apps);

#endif
