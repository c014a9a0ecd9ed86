/* Finds changes after which two processes would write to the same data unasked. That
 * destroys most databases.
 *
 * Sharing is intended if one file declares it: the command then names the file's
 * services. Other commands may only return to sharing that a description records.
 * Services of different projects are not compared, because they can share data only by
 * naming it. The searches append to p->hazards. */
#ifndef MU_APPS_MACHINE_GUARDS_WRITERS_H
#define MU_APPS_MACHINE_GUARDS_WRITERS_H

#include "machine/commands/proposal.h"

/* Several instances of one app. */
void writers_find_instances(const struct scheduler *s, struct proposal *p);
/* Two services of one Compose project, as after a rename. */
void writers_find_services(const struct scheduler *s, struct proposal *p);
/* Does `app` write to data that the Compose service `other` needs for itself? */
bool writers_conflict(const struct mu_app *app, const struct mu_app *other);

#endif
