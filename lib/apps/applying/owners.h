/* The apps of a Compose project that exist only to own volumes.
 *
 * A holder has `holdsOnly`. A retired owner is the app of a service that has left the
 * file. It stays an ordinary app with 0 instances, because a rollback must be able to
 * make it a service again, and `holdsOnly` of an app cannot change. Pure. */
#ifndef PLUG_APPLYING_OWNERS_H
#define PLUG_APPLYING_OWNERS_H

#include "apps/compose_service.h"

static inline bool plug_is_retired_owner(const struct mu_app *app)
{
    return !app->holds_only && app->instances == 0 && !app->every_host &&
           app->disk_count > 0 && plug_is_volume_owner(app);
}

/* A holder of a Compose project, or a removed service that still has volumes. */
static inline bool plug_only_owns_volumes(const struct mu_app *app)
{
    return plug_is_volume_owner(app) && (app->holds_only || app->instances == 0);
}

#endif
