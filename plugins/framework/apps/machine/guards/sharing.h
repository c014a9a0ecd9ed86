/* Records in a service's description (<muster/compose.h>) who may write to its data.
 *
 * A Compose file states that itself. Each change passes the facts on, and adds what runs
 * at that moment, because a guard or the user has accepted that. So a service can always
 * return to what it did before, however few versions are kept. */
#ifndef MU_APPS_MACHINE_GUARDS_SHARING_H
#define MU_APPS_MACHINE_GUARDS_SHARING_H

#include "apps/mounts/mounts.h"
#include "machine/commands/proposal.h"

/* Complete the descriptions of the new definitions. The changes must be sorted. */
void sharing_record(const struct scheduler *s, struct proposal *p);
/* Add the replicas that the guards have let pass, so that a rollback can return to them.
 */
void sharing_record_accepted(struct proposal *p);

/* Does the description of `app` let its replicas write to the data together? */
bool sharing_allows_replicas(const struct mu_app *app, const struct plug_mount *data);
/* Does the description of either app let the other one write to the data? */
bool sharing_allows_both(const struct mu_app *app,
                         const struct mu_app *other,
                         const struct plug_mount *data);

#endif
