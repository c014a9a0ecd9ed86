/* Tells which definitions write to a mount's data. Each app may be NULL. Pure. */
#ifndef PLUG_MOUNTS_WRITES_H
#define PLUG_MOUNTS_WRITES_H

#include "apps/mounts/mounts.h"

bool plug_is_written_data(const struct plug_mount *m);
/* Would instances of the app write to this data? */
bool plug_would_write(const struct mu_app *app, const struct plug_mount *data);
bool plug_has_instances(const struct mu_app *app);
/* Both of these. */
bool plug_writes(const struct mu_app *app, const struct plug_mount *data);

#endif
