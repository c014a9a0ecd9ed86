/* Plans the operations for a selection (selection.h).
 *
 * The leader backs up, restores and moves all volumes of one owner together. So a project
 * or a service can need several operations, which run one after the other. */
#ifndef MU_CLI_VOLUMES_ORDERS_H
#define MU_CLI_VOLUMES_ORDERS_H

#include "cli/volumes/selection.h"

/* `model` is a body for POST /muster/backups/operations. Append one copy for each owner
 * to `out`, lenders first. `out` stays empty if the model itself is the right request.
 * Prints refusals, and returns the exit status. */
int cli_orders_plan(struct cli_session *s,
                    const struct cli_selection *selection,
                    json_t *model,
                    json_t *out);
/* Add the order before those of its app's borrowers, which can start only beside it. */
void cli_orders_insert(const json_t *apps, json_t *orders, json_t *order);
/* An order's `force` also lets the leader replace data that the host would not keep.
 * Refuse that without --allow-data-loss. Returns the exit status. */
int cli_orders_check_retention(struct cli_session *s, const json_t *order);

#endif
