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

/* A CLI before 0.5.0 writes a retired owner without `networks`, which means the host's.
 * It has an image and persistent volumes, and nothing else of a service. */
static inline bool plug_is_older_retired_owner(const struct mu_app *app)
{
    size_t mounts = app->volumes.count + app->borrows.count + app->externals.count +
                    app->files.count + app->fetch.count;
    size_t settings = app->args.count + app->env.count + app->secrets.count +
                      app->parameters.count + app->port_count + app->checks.count;
    return plug_is_retired_owner(app) && app->network_mode == MU_APP_NET_HOST &&
           app->pod == NULL && app->cmd == NULL && mounts + settings == 0;
}

#endif
