/* Checks the commands that concern the persistent volumes of an app. No function changes
 * the scheduler's state. */
#ifndef MU_APPS_MACHINE_COMMANDS_RESIDENT_CHECK_H
#define MU_APPS_MACHINE_COMMANDS_RESIDENT_CHECK_H

#include "machine/commands/proposal.h"

/* `old` is the definition that `app` replaces, or NULL for a new app. On an error, o has
 * the text and the JSON path of the invalid member. */
int resident_check(const struct scheduler *s,
                   const struct mu_app *old,
                   const struct mu_app *app,
                   struct outcome *o);
/* If p, a wipe with one id, names a single volume, fill p or o and return true. Only a
 * dropped volume (homes/single.h) can go alone. MU_E_EXISTS: its deletion has begun.
 * If the command has `keeps_guards`, the agent retains the data. */
bool resident_propose_deletion(const struct scheduler *s,
                               struct proposal *p,
                               struct outcome *o);

#endif
