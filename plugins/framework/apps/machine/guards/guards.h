/* Refuses a change that would lose the data of a Compose service, or add a writer that
 * its file has not asked for. Other apps only get warnings.
 *
 * Deleting an app and killing a task say what they do, so they pass. If an automatic
 * rollback is refused, its release pauses. */
#ifndef MU_APPS_MACHINE_GUARDS_GUARDS_H
#define MU_APPS_MACHINE_GUARDS_GUARDS_H

#include "machine/commands/proposal.h"

/* Complete the new descriptions (sharing.h), and fill p->hazards. The changes must be
 * sorted. Returns MU_E_INVALID for a refusal. */
MU_NODISCARD int
guards_check(const struct scheduler *s, struct proposal *p, struct outcome *o);

#endif
