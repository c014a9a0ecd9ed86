/* See old_passwords.h. */
#include "apps/applying/old_passwords.h"

#include "base/alloc.h"
#include "services/traffic/basic_auth.h"

/* Remove `httpsOnly` (basic_auth.h) from the entry's options. */
static void remove_https_only(struct mu_app *app, size_t entry)
{
    static const char field[] = ",\"" PLUG_AUTH_HTTPS_ONLY "\":true";
    const char *json = plug_site_json(app, entry);
    const char *at = json != NULL ? strstr(json, field) : NULL;
    if (at != NULL) {
        mu_auto_free char *key = mu_xasprintf("%zu", entry);
        mu_auto_free char *rest =
            mu_xasprintf("%.*s%s", (int)(at - json), json, at + strlen(field));
        mu_pairs_set(&app->exposed_options, key, rest);
    }
}

void plug_old_passwords_keep(const struct mu_app *old, struct mu_app *app)
{
    struct mu_app *same = NULL;
    for (size_t i = 0; old != NULL && i < old->exposed_count; i++) {
        if (plug_auth_http_of(old, i) == PLUG_AUTH_OLD_ENTRY) {
            same = same != NULL ? same : mu_app_clone(app);
            remove_https_only(same, i);
        }
    }
    if (same != NULL && (app->restores_ms != 0 || mu_app_same_config(old, same))) {
        mu_pairs_release(&app->exposed_options);
        mu_pairs_copy(&app->exposed_options, &same->exposed_options);
    }
    mu_app_unref(same);
}
