/* See codec_labels.h. */
#include "definitions/codec_labels.h"

#include <string.h>

#include <muster/json_writer.h>

#include "definitions/json/codec_value.h"
#include "definitions/json/members.h"

void mrt_labels_decode(const struct mrt_at *at, const json_t *body, struct mu_app *app)
{
    (void)mrt_read_pairs(at, body, "labels", &app->labels);
}

static bool is_single_instance(const struct mu_app *app)
{
    const char *single = mu_pairs_get(&app->labels, "MARATHON_SINGLE_INSTANCE_APP");
    return single != NULL && strcmp(single, "true") == 0;
}

void mrt_single_instance_default(const struct mrt_at *at,
                                 const json_t *body,
                                 struct mu_app *app)
{
    /* Overwrite the stored strategy, because it may have been set before the app got the
     * label. */
    if (is_single_instance(app) && mrt_get(at, body, "upgradeStrategy") == NULL) {
        app->upgrade = (struct mu_upgrade_strategy){0, 0};
    }
}

void mrt_single_instance_settle(const struct mrt_at *at, const struct mu_app *app)
{
    if (!is_single_instance(app)) {
        return;
    }
    if (app->instances > 1) {
        mrt_refuse(at, "instances", "Single instance app may only have one instance");
    }
    /* With a minimumHealthCapacity above 0, the old instance could stop only after a
     * second instance has started. */
    if (app->upgrade.min_health_ppm != 0 || app->upgrade.max_over_ppm != 0) {
        mrt_refuse(at, "upgradeStrategy",
                   "Single instance app must have an upgradeStrategy of "
                   "minimumHealthCapacity 0 and maximumOverCapacity 0");
    }
}

void mrt_labels_write(struct mu_jw *w, const struct mu_app *app)
{
    mrt_pairs_write(w, "labels", &app->labels);
}
