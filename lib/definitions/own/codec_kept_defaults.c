/* See codec_kept_defaults.h. */
#include "definitions/own/codec_kept_defaults.h"

#include "definitions/json/members.h"

#define KEPT_DEFAULTS_KEY "keptDefaults"

/* A service may have an entry for each of its 2,000 variables and 256 files. */
enum { KEPT_DEFAULTS_MAX = 4096 };

void mrt_kept_defaults_decode(const struct mrt_at *at,
                              const json_t *body,
                              struct mu_app *app)
{
    mu_strings_release(&app->kept_defaults);
    app->has_kept_defaults = false;
    if (json_array_size(mrt_get(at, body, KEPT_DEFAULTS_KEY)) > KEPT_DEFAULTS_MAX) {
        mrt_refuse(at, KEPT_DEFAULTS_KEY, "must have at most 4096 entries");
        return;
    }
    app->has_kept_defaults =
        mrt_read_strings(at, body, KEPT_DEFAULTS_KEY, &app->kept_defaults);
}

void mrt_kept_defaults_keep(struct mu_app *app, const struct mu_app *stored)
{
    mu_strings_copy(&app->kept_defaults, &stored->kept_defaults);
    app->has_kept_defaults = stored->has_kept_defaults;
}

void mrt_kept_defaults_write(struct mu_jw *w, const struct mu_app *app)
{
    if (app->has_kept_defaults) {
        mrt_strings_write(w, KEPT_DEFAULTS_KEY, &app->kept_defaults);
    }
}
