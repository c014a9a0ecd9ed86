/* Which definitions can have the members `quickFailover`, `keepSpread` and `neverTwice`.
 * The decoder, the defaults of `muster apply` and rollbacks share these rules. The
 * functions are pure. */
#ifndef PLUG_APP_FAILOVER_H
#define PLUG_APP_FAILOVER_H

#include <string.h>

#include <muster/app.h>

#include "apps/backups/pins.h"
#include "apps/compose_service.h"
#include "apps/mounts/mounts.h"

/* May the scheduler choose the host at each launch? */
static inline bool plug_has_free_place(const struct mu_app *app)
{
    return app->disk_count == 0 && app->borrows.count == 0 && !app->every_host;
}

/* Return the warning for a `quickFailover` that cannot work, or NULL. */
static inline const char *plug_quick_obstacle(const struct mu_app *app)
{
    bool has_volume = app->disk_count > 0 || app->borrows.count > 0;
    for (size_t i = 0; i < app->externals.count; i++) {
        has_volume = has_volume || !app->externals.v[i].is_shared;
    }
    if (has_volume) {
        return "has no effect, because only one host at a time can use the volumes.";
    }
    if (app->every_host) {
        return "has no effect with 'everyHost', because no host stands in for another.";
    }
    if (app->never_twice) {
        return "has no effect, because 'neverTwice' forbids a replacement.";
    }
    if (app->unreachable.disabled || app->unreachable.inactive_after_ms > 0) {
        return "has no effect, because 'unreachableStrategy' delays or forbids a "
               "replacement.";
    }
    return NULL;
}

/* Is this a Compose service that stops first because two instances do not fit on one
 * host? See must_stop_first in cli/translate. */
static inline bool plug_stops_for_room(const struct mu_app *app)
{
    bool yes = app->network_mode == MU_APP_NET_HOST;
    for (size_t i = 0; i < app->mapping_count; i++) {
        yes = yes || app->mappings[i].host_port != 0;
    }
    for (size_t i = 0; i < app->constraint_count; i++) {
        yes = yes || app->constraints[i].op == MU_OP_MAX_PER;
    }
    return yes && app->container_type == MU_CONTAINER_DOCKER &&
           plug_is_compose_service(app);
}

/* These are the two ways in which Marathon's users say "never two". */
static inline bool plug_asks_for_one(const struct mu_app *app)
{
    const char *single = mu_pairs_get(&app->labels, "MARATHON_SINGLE_INSTANCE_APP");
    return (single != NULL && strcmp(single, "true") == 0) ||
           (app->instances <= 1 && app->upgrade.max_over_ppm == 0 &&
            !plug_stops_for_room(app));
}

/* A device may be a disk, and a directory below /run may hold locks. */
static inline bool plug_mount_slows_service(const struct plug_mount *m)
{
    bool is_harmless =
        m->kind == PLUG_MOUNT_SYSTEM &&
        (plug_is_stateless_path(m->source) || strstr(m->source, ".sock") != NULL);
    return !is_harmless && plug_mount_needs_its_host(m);
}

/* Is a stand-in harmless, as far as the definition shows? After a false alarm, the data
 * that a stand-in has written to its host would stay behind there. */
static inline bool plug_quick_suits(const struct mu_app *app)
{
    bool needs_its_host =
        plug_has_mount(app, plug_has_private_form(app) ? plug_mount_slows_service
                                                       : plug_mount_needs_its_host);
    return plug_quick_obstacle(app) == NULL && app->externals.count == 0 &&
           !needs_its_host && !plug_asks_for_one(app);
}

static inline bool plug_can_keep_spread(const struct mu_app *app)
{
    return plug_has_free_place(app) && !app->kill_oldest_first;
}

/* Give the app the strategies that `neverTwice` needs. */
static inline void plug_forbid_overlap(struct mu_app *app)
{
    app->unreachable = (struct mu_unreachable_strategy){.disabled = true};
    if (app->upgrade.max_over_ppm > 0) {
        /* With any minimum above 0, a drain could not move an only instance. */
        app->upgrade = (struct mu_upgrade_strategy){.min_health_ppm =
                                                        app->instances > 1 ? 500000 : 0};
    }
}

#endif
