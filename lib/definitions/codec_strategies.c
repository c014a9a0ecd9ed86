/* See codec_strategies.h. */
#include "definitions/codec_strategies.h"

#include <math.h>
#include <strings.h>

#include <muster/json_writer.h>

#include "definitions/json/codec_value.h"
#include "definitions/json/problems.h"
#include "kit/json_members.h"

static void
decode_ppm(const struct mrt_at *at, const json_t *o, const char *key, uint32_t *out)
{
    double v;
    if (!mrt_read_double(at, o, key, &v)) {
        return;
    }
    /* Written this way, the test also refuses NaN. */
    if (!(v >= 0.0 && v <= 1.0)) {
        char path[MRT_PATH_MAX], text[MRT_DOUBLE_TEXT];
        mrt_path(at, key, path);
        mrt_double_text(v, text);
        mrt_problem_add(at->problems, MRT_MODEL, path,
                        "got %s, expected between 0.0 and 1.0", text);
        return;
    }
    /* Most fractions have no exact binary form, so round the result. */
    *out = (uint32_t)lround(v * 1e6);
}

static void
decode_unreachable(const struct mrt_at *at, const json_t *body, struct mu_app *app)
{
    json_t *v = mrt_get(at, body, "unreachableStrategy");
    if (v == NULL) {
        return;
    }
    if (json_is_string(v) && strcasecmp(json_string_value(v), "disabled") == 0) {
        app->unreachable = (struct mu_unreachable_strategy){.disabled = true};
        return;
    }
    json_t *o = mrt_read_object(at, body, "unreachableStrategy");
    if (o == NULL) {
        return;
    }
    char path[MRT_PATH_MAX];
    mrt_path(at, "unreachableStrategy", path);
    const struct mrt_at in = {at->problems, path};
    /* Marathon's defaults are 0 for both times. With these defaults, a task is replaced
     * as soon as its agent is unreachable. */
    app->unreachable = (struct mu_unreachable_strategy){0};
    mrt_read_seconds(&in, o, "inactiveAfterSeconds", &app->unreachable.inactive_after_ms);
    mrt_read_seconds(&in, o, "expungeAfterSeconds", &app->unreachable.expunge_after_ms);
    /* A task first becomes inactive, and is replaced. Later it is expunged, which means
     * forgotten. It cannot be expunged before it is inactive. */
    if (app->unreachable.inactive_after_ms > app->unreachable.expunge_after_ms) {
        mrt_problem_add(at->problems, MRT_MODEL, path,
                        "inactiveAfterSeconds (%llu) must be less or equal to "
                        "expungeAfterSeconds, which is %llu",
                        (unsigned long long)app->unreachable.inactive_after_ms / 1000,
                        (unsigned long long)app->unreachable.expunge_after_ms / 1000);
    }
}

void mrt_replacement_decode(const struct mrt_at *at, const json_t *o, struct mu_app *app)
{
    decode_unreachable(at, o, app);
    /* Marathon's documents also use the last two spellings. */
    static const char *const selections[] = {"YOUNGEST_FIRST", "OLDEST_FIRST",
                                             "YoungestFirst", "OldestFirst", NULL};
    int s = mrt_read_enum(at, o, "killSelection", selections);
    if (s >= 0) {
        app->kill_oldest_first = s % 2 == 1;
    }
}

void mrt_upgrade_decode(const struct mrt_at *at,
                        const json_t *o,
                        const char *key,
                        struct mu_upgrade_strategy *out)
{
    json_t *up = mrt_read_object(at, o, key);
    if (up != NULL) {
        char path[MRT_PATH_MAX];
        mrt_path(at, key, path);
        const struct mrt_at in = {at->problems, path};
        /* Members that the object leaves out get Marathon's defaults, which are 1.0. */
        *out = (struct mu_upgrade_strategy){1000000, 1000000};
        decode_ppm(&in, up, "minimumHealthCapacity", &out->min_health_ppm);
        decode_ppm(&in, up, "maximumOverCapacity", &out->max_over_ppm);
    }
}

void mrt_backoff_factor_decode(const struct mrt_at *at,
                               const json_t *body,
                               struct mu_app *app)
{
    int64_t factor;
    if (mrt_read_milli(at, body, "backoffFactor", &factor)) {
        /* A factor below 1 would make the pause shorter after each failure. */
        if (factor < 1000 || factor > 1000000) {
            char path[MRT_PATH_MAX], text[MRT_DOUBLE_TEXT];
            mrt_path(at, "backoffFactor", path);
            mrt_double_text((double)factor / 1000.0, text);
            mrt_problem_add(at->problems, MRT_MODEL, path, "got %s, expected %s", text,
                            factor < 1000 ? "1.0 or more" : "1000.0 or less");
        } else {
            app->backoff_factor_milli = (uint32_t)factor;
        }
    }
}

void mrt_strategies_decode(const struct mrt_at *at,
                           const json_t *body,
                           struct mu_app *app)
{
    mrt_upgrade_decode(at, body, "upgradeStrategy", &app->upgrade);
    mrt_read_seconds(at, body, "backoffSeconds", &app->backoff_ms);
    mrt_read_seconds(at, body, "maxLaunchDelaySeconds", &app->max_launch_delay_ms);
    mrt_backoff_factor_decode(at, body, app);
    if (mrt_get(at, body, "taskKillGracePeriodSeconds") != NULL) {
        /* 0 is a valid grace period, so a flag distinguishes it from an absent member. */
        app->has_kill_grace = true;
        mrt_read_seconds(at, body, "taskKillGracePeriodSeconds", &app->kill_grace_ms);
    }
    mrt_replacement_decode(at, body, app);
}

void mrt_strategies_for_volumes(const struct mrt_at *at,
                                const json_t *body,
                                struct mu_app *app)
{
    if (mrt_get(at, body, app->pod != NULL ? "upgrade" : "upgradeStrategy") == NULL) {
        app->upgrade = (struct mu_upgrade_strategy){.min_health_ppm = 500000};
    }
    /* Do not replace an unreachable task, because it may still write to its volume. */
    if (mrt_get(at, body, "unreachableStrategy") == NULL) {
        app->unreachable = (struct mu_unreachable_strategy){.disabled = true};
    }
}

void mrt_upgrade_write(struct mu_jw *w,
                       const char *key,
                       const struct mu_upgrade_strategy *up)
{
    plug_kv_object(w, key);
    mu_jw_key(w, "maximumOverCapacity");
    mu_jw_double(w, up->max_over_ppm / 1e6);
    mu_jw_key(w, "minimumHealthCapacity");
    mu_jw_double(w, up->min_health_ppm / 1e6);
    mu_jw_object_end(w);
}

void mrt_strategies_write(struct mu_jw *w, const struct mu_app *app)
{
    mu_jw_kv_milli(w, "backoffFactor", app->backoff_factor_milli);
    mu_jw_kv_int(w, "backoffSeconds", (int64_t)(app->backoff_ms / 1000));
    mu_jw_kv_int(w, "maxLaunchDelaySeconds", (int64_t)(app->max_launch_delay_ms / 1000));
    if (app->has_kill_grace) {
        mu_jw_kv_int(w, "taskKillGracePeriodSeconds",
                     (int64_t)(app->kill_grace_ms / 1000));
    }
    mrt_upgrade_write(w, "upgradeStrategy", &app->upgrade);
    mrt_replacement_write(w, app);
}

void mrt_replacement_write(struct mu_jw *w, const struct mu_app *app)
{
    mu_jw_kv_string(w, "killSelection",
                    app->kill_oldest_first ? "OLDEST_FIRST" : "YOUNGEST_FIRST");
    mu_jw_key(w, "unreachableStrategy");
    if (app->unreachable.disabled) {
        mu_jw_string(w, "disabled");
    } else {
        mu_jw_object_begin(w);
        mu_jw_kv_int(w, "inactiveAfterSeconds",
                     (int64_t)(app->unreachable.inactive_after_ms / 1000));
        mu_jw_kv_int(w, "expungeAfterSeconds",
                     (int64_t)(app->unreachable.expunge_after_ms / 1000));
        mu_jw_object_end(w);
    }
}
