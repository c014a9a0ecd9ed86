/* Finds the apps that may write to the same data after a proposal. Pure. */
#ifndef MU_APPS_MACHINE_GUARDS_WRITING_H
#define MU_APPS_MACHINE_GUARDS_WRITING_H

#include "base/omap.h"
#include "machine/commands/proposal.h"

/* Has the command come with a file that has this app? */
bool writing_is_declared(const struct proposal *p, const char *id);
/* The definition that the app has after the proposal. */
const struct mu_app *writing_next(const struct proposal *p, const struct sched_app *a);
/* The other apps in the group of `id`, one after the other. `after` is NULL at first. */
const struct mu_omap_entry *writing_next_sibling(const struct scheduler *s,
                                                 const char *id,
                                                 const struct mu_omap_entry *after);

#endif
