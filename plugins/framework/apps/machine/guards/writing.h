/* Tells which definitions write to a mount's data. Each app may be NULL. Pure. */
#ifndef MU_APPS_MACHINE_GUARDS_WRITING_H
#define MU_APPS_MACHINE_GUARDS_WRITING_H

#include "apps/mounts/mounts.h"
#include "base/omap.h"
#include "machine/commands/proposal.h"

bool writing_is_data(const struct plug_mount *m);
/* Would instances of the app write to this data? */
bool writing_would(const struct mu_app *app, const struct plug_mount *data);
bool writing_has_instances(const struct mu_app *app);
/* Both of these. */
bool writing_does(const struct mu_app *app, const struct plug_mount *data);

/* Has the command come with a file that has this app? */
bool writing_is_declared(const struct proposal *p, const char *id);
/* The definition that the app has after the proposal. */
const struct mu_app *writing_next(const struct proposal *p, const struct sched_app *a);
/* The other apps in the group of `id`, one after the other. `after` is NULL at first. */
const struct mu_omap_entry *writing_next_sibling(const struct scheduler *s,
                                                 const char *id,
                                                 const struct mu_omap_entry *after);

#endif
