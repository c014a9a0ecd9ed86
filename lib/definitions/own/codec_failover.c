/* See codec_failover.h. */
#include "definitions/own/codec_failover.h"

#include <jansson.h>

#include <muster/json_writer.h>

#include "apps/app_failover.h"
#include "definitions/json/codec_value.h"
#include "definitions/json/problems.h"

void mrt_quick_decode(const struct mrt_at *at, const json_t *body, struct mu_app *app)
{
    bool value = false;
    app->quick_failover = mrt_read_bool(at, body, "quickFailover", &value) && value;
}

void mrt_quick_keep(struct mu_app *app, const struct mu_app *stored)
{
    app->quick_failover = stored->quick_failover;
}

void mrt_quick_write(struct mu_jw *w, const struct mu_app *app)
{
    if (app->quick_failover) {
        mu_jw_kv_bool(w, "quickFailover", true);
    }
}

void mrt_spread_decode(const struct mrt_at *at, const json_t *body, struct mu_app *app)
{
    bool value = false;
    app->keeps_spread = mrt_read_bool(at, body, "keepSpread", &value) && value;
}

void mrt_spread_keep(struct mu_app *app, const struct mu_app *stored)
{
    app->keeps_spread = stored->keeps_spread;
}

void mrt_spread_write(struct mu_jw *w, const struct mu_app *app)
{
    if (app->keeps_spread) {
        mu_jw_kv_bool(w, "keepSpread", true);
    }
}

void mrt_once_decode(const struct mrt_at *at, const json_t *body, struct mu_app *app)
{
    bool value = false;
    app->never_twice = mrt_read_bool(at, body, "neverTwice", &value) && value;
}

void mrt_once_keep(struct mu_app *app, const struct mu_app *stored)
{
    app->never_twice = stored->never_twice;
}

void mrt_once_write(struct mu_jw *w, const struct mu_app *app)
{
    if (app->never_twice) {
        mu_jw_kv_bool(w, "neverTwice", true);
    }
}

static bool has_strategy(const json_t *body, const struct mu_app *app, const char *key)
{
    const json_t *outer = app->pod != NULL ? json_object_get(body, "scheduling") : body;
    const json_t *value = json_object_get(outer, key);
    return value != NULL && !json_is_null(value);
}

static void refuse_overlap(const struct mrt_at *at, const json_t *body, const char *text)
{
    char path[MRT_PATH_MAX];
    mrt_path(at, "neverTwice", path);
    mrt_problem_add(
        at->problems, MRT_MODEL, path, "%s%s", text,
        json_object_get(body, "neverTwice") == NULL
            ? " The stored definition has this field. Send false to remove it."
            : "");
}

static void
settle_never_twice(const struct mrt_at *at, const json_t *body, struct mu_app *app)
{
    if (app->every_host) {
        refuse_overlap(at, body, "cannot be combined with 'everyHost'.");
    }
    if (app->release.canaries > 0) {
        refuse_overlap(at, body, "allows no canaries. Leave 'canary' of 'release' out.");
    }
    if (!app->unreachable.disabled && has_strategy(body, app, "unreachableStrategy")) {
        refuse_overlap(at, body,
                       "allows no replacement while a host is away. Leave "
                       "'unreachableStrategy' out, or set it to \"disabled\".");
    }
    if (app->upgrade.max_over_ppm > 0 &&
        has_strategy(body, app, app->pod != NULL ? "upgrade" : "upgradeStrategy")) {
        refuse_overlap(at, body,
                       "allows no additional instance. Set 'maximumOverCapacity' to 0, "
                       "or leave the strategy for upgrades out.");
    }
    plug_forbid_overlap(app);
}

/* Scaling alone must not change the configuration, so both get the new number. */
static bool has_ceased_to_suit(const struct mu_app *stored, const struct mu_app *app)
{
    struct mu_app scaled = *stored;
    scaled.instances = app->instances;
    return plug_quick_suits(&scaled) && !plug_quick_suits(app);
}

void mrt_failover_settle(const struct mrt_at *at,
                         const json_t *body,
                         const struct mu_app *stored,
                         struct mu_app *app)
{
    if (app->never_twice) {
        settle_never_twice(at, body, app);
    }
    /* These two are mostly defaults, which a client sends back with its change. So they
     * give way to other members, and cause no refusal. */
    const char *obstacle = plug_quick_obstacle(app);
    if (app->quick_failover && obstacle != NULL) {
        app->quick_failover = false;
        mrt_drop(at, body, "quickFailover", obstacle);
    }
    /* Marathon's clients do not see the member, so they cannot remove it. */
    if (stored != NULL && json_object_get(body, "quickFailover") == NULL &&
        !mrt_problems_any(at->problems) && has_ceased_to_suit(stored, app)) {
        app->quick_failover = false;
    }
    if (app->keeps_spread && !plug_can_keep_spread(app)) {
        app->keeps_spread = false;
        mrt_drop(
            at, body, "keepSpread",
            app->kill_oldest_first
                ? "has no effect, because 'killSelection' chooses the oldest instances."
                : "has no effect with persistent volumes, 'borrows' or 'everyHost'.");
    }
}

struct mrt_defaults mrt_failover_defaults(const json_t *body, const struct mu_app *app)
{
    return (struct mrt_defaults){
        .quick_failover = json_object_get(body, "quickFailover") == NULL &&
                          !has_strategy(body, app, "unreachableStrategy") &&
                          plug_quick_suits(app),
        .keeps_spread = json_object_get(body, "keepSpread") == NULL &&
                        !has_strategy(body, app, "killSelection") &&
                        plug_can_keep_spread(app),
    };
}
