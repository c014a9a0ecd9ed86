/* The members of an entry of `expose` that struct mu_exposed has no room for.
 *
 * codec_expose.c checks them, and writes them into `exposed_options` of the app as JSON
 * without blanks. No value needs an escape, so the readers here need no parser. `entry`
 * is the entry's index. No I/O. */
#ifndef PLUG_TRAFFIC_SITE_H
#define PLUG_TRAFFIC_SITE_H

#include <stdio.h>
#include <stdlib.h>

#include <muster/app.h>

#include "services/traffic/routes.h"

/* There is a limit because each entry is compared with all others. */
enum { PLUG_EXPOSED_MAX = 256 };
enum { PLUG_REDIRECTS_MAX = 8 }; /* in one entry */
enum { PLUG_REQUESTS_PER_MINUTE_MAX = 1000 * 1000 };

/* Return the entry's JSON object, or NULL. */
static inline const char *plug_site_json(const struct mu_app *app, size_t entry)
{
    char key[24];
    (void)snprintf(key, sizeof(key), "%zu", entry);
    return mu_pairs_get(&app->exposed_options, key);
}

/* Return the text that begins with the member's value, or NULL. Defaults are absent. */
static inline const char *
plug_site_get(const struct mu_app *app, size_t entry, const char *member)
{
    char key[32];
    const char *json = app->exposed_options.count > 0 ? plug_site_json(app, entry) : NULL;
    int len = json != NULL ? snprintf(key, sizeof(key), "\"%s\":", member) : 0;
    const char *at = json != NULL ? strstr(json, key) : NULL;
    return at != NULL ? at + len : NULL;
}

/* Copy the item n of a list that plug_site_get() has returned, if there is one. */
static inline bool plug_site_item(const char *list, size_t n, char out[PLUG_HOST_MAX + 1])
{
    while (list != NULL && (list[0] == '[' || list[0] == ',') && list[1] == '"') {
        const char *item = list + 2, *end = strchr(item, '"');
        if (end != NULL && n-- == 0) {
            return snprintf(out, PLUG_HOST_MAX + 1, "%.*s", (int)(end - item), item) > 0;
        }
        list = end != NULL ? end + 1 : NULL;
    }
    return false;
}

/* Copy the entry's host name n, if there is one: `host`, then those of `redirectFrom`. */
static inline bool plug_site_name(const struct mu_app *app,
                                  size_t entry,
                                  size_t n,
                                  char out[PLUG_HOST_MAX + 1])
{
    const char *host = app->exposed[entry].host;
    return host != NULL &&
           (n == 0
                ? snprintf(out, PLUG_HOST_MAX + 1, "%s", host) > 0
                : plug_site_item(plug_site_get(app, entry, "redirectFrom"), n - 1, out));
}

enum plug_https { PLUG_HTTPS_AUTO, PLUG_HTTPS_REDIRECT, PLUG_HTTPS_OFF };
static inline enum plug_https plug_site_https(const struct mu_app *app, size_t entry)
{
    const char *value = plug_site_get(app, entry, "https");
    return value == NULL                       ? PLUG_HTTPS_AUTO
           : strncmp(value, "\"off\"", 5) == 0 ? PLUG_HTTPS_OFF
                                               : PLUG_HTTPS_REDIRECT;
}

/* Append the app's host names that want a certificate. A name may come several times. */
static inline void plug_https_names(const struct mu_app *app, struct mu_strings *out)
{
    char name[PLUG_HOST_MAX + 1];
    for (size_t i = 0; i < app->exposed_count; i++) {
        bool is_wanted = plug_site_https(app, i) != PLUG_HTTPS_OFF;
        for (size_t n = 0; is_wanted && plug_site_name(app, i, n, name); n++) {
            mu_strings_add(out, name);
        }
    }
}

#endif
