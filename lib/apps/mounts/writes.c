/* See writes.h. */
#include "apps/mounts/writes.h"

#include <string.h>

#include "apps/app_borrows.h"

/* A service may own a volume that only other services mount. */
bool plug_is_written_data(const struct plug_mount *m)
{
    return plug_mount_keeps_data(m) && m->origin != PLUG_ORIGIN_VOLUME;
}

bool plug_would_write(const struct mu_app *app, const struct plug_mount *data)
{
    if (app == NULL || app->holds_only) {
        return false;
    }
    /* This saves listing the mounts of all services for each volume. */
    if (plug_mount_is_persistent(data) && strcmp(app->id, data->owner) != 0 &&
        !plug_borrows_from(app, data->owner, data->source)) {
        return false;
    }
    PLUG_AUTO_MOUNTS mounts = plug_mounts_of(app);
    for (size_t i = 0; i < mounts.count; i++) {
        if (plug_is_written_data(&mounts.v[i]) &&
            plug_mounts_overlap(&mounts.v[i], data)) {
            return true;
        }
    }
    return false;
}

bool plug_has_instances(const struct mu_app *app)
{
    return app != NULL && !app->holds_only && (app->instances > 0 || app->every_host);
}

bool plug_writes(const struct mu_app *app, const struct plug_mount *data)
{
    return plug_has_instances(app) && plug_would_write(app, data);
}
