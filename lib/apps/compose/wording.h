/* How the leader's sentences name an app, and the command that they advise for it.
 *
 * The user of a Compose project knows services and `muster compose`. Other apps are named
 * by their ids, and get `muster app`. The task of a job counts as an app. Pure. */
#ifndef PLUG_COMPOSE_WORDING_H
#define PLUG_COMPOSE_WORDING_H

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "apps/compose_service.h"

/* Returned by value, so `plug_app_title(app).s` can be an argument of printf(). */
struct plug_phrase {
    char s[MU_APP_ID_MAX + 128];
};

__attribute__((format(printf, 1, 2))) static inline struct plug_phrase
plug_phrase_format(const char *fmt, ...)
{
    struct plug_phrase p;
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(p.s, sizeof(p.s), fmt, args); /* only an absurd name is cut */
    va_end(args);
    return p;
}

/* The length of the id of the app's project. 0: the app is in none, or is NULL. */
static inline int plug_project_len(const struct mu_app *app)
{
    const char *slash = app != NULL && app->id != NULL && plug_is_of_compose(app)
                            ? strrchr(app->id, '/')
                            : NULL;
    return slash != NULL ? (int)(slash - app->id) : 0;
}

static inline bool plug_has_project(const struct mu_app *app)
{
    return plug_project_len(app) > 0;
}

/* An app that only owns volumes has a project, but is no service. */
static inline bool plug_is_project_service(const struct mu_app *app)
{
    return app != NULL && plug_has_project(app) && plug_is_compose_service(app);
}

static inline bool plug_is_in_project_of(const struct mu_app *app, const char *id)
{
    size_t len = (size_t)plug_project_len(app);
    return len > 0 && strncmp(id, app->id, len + 1) == 0 &&
           strchr(id + len + 1, '/') == NULL;
}

/* For a sentence whose reader knows the project: "web". */
static inline const char *plug_app_name(const struct mu_app *app)
{
    if (!plug_has_project(app)) {
        return app->id;
    }
    return app->compose != NULL && app->compose->service != NULL
               ? app->compose->service
               : app->id + plug_project_len(app) + 1;
}

/* "service" or "app". `app` may be NULL. */
static inline const char *plug_app_noun(const struct mu_app *app)
{
    return plug_has_project(app) ? "service" : "app";
}

/* The same as plug_app_name() for the app `id`, in a sentence about `app`, which may be
 * NULL. */
static inline const char *plug_name_beside(const struct mu_app *app, const char *id)
{
    if (!plug_is_in_project_of(app, id)) {
        return id;
    }
    return strcmp(id, app->id) == 0 ? plug_app_name(app) : id + plug_project_len(app) + 1;
}

/* For a sentence about the whole cluster: "web of the project shop". */
static inline struct plug_phrase plug_app_title(const struct mu_app *app)
{
    if (!plug_has_project(app)) {
        return plug_phrase_format("%s", app->id);
    }
    return plug_phrase_format("%s of the project %.*s", plug_app_name(app),
                              plug_project_len(app) - 1, app->id + 1);
}

/* The same where the owner of volumes is meant, because no user has named a holder. */
static inline struct plug_phrase plug_owner_title(const struct mu_app *app)
{
    if (!app->holds_only || !plug_has_project(app)) {
        return plug_app_title(app);
    }
    return plug_phrase_format("the shared volumes of the project %.*s",
                              plug_project_len(app) - 1, app->id + 1);
}

/* "muster compose -p shop why web" if `id` is in the project of `app`, and otherwise
 * "muster app why ID". `id` may lack its first slash. */
static inline struct plug_phrase
plug_app_command(const struct mu_app *app, const char *verb, const char *id)
{
    const struct plug_phrase path = plug_phrase_format("/%s", id + (id[0] == '/'));
    if (!plug_is_in_project_of(app, path.s)) {
        return plug_phrase_format("muster app %s %s", verb, id);
    }
    return plug_phrase_format("muster compose -p %.*s %s %s", plug_project_len(app) - 1,
                              app->id + 1, verb, plug_name_beside(app, path.s));
}

/* The command that undoes the last release of the app. `muster compose rollback` takes no
 * service. */
static inline struct plug_phrase plug_rollback_command(const struct mu_app *app)
{
    if (!plug_has_project(app)) {
        return plug_phrase_format("muster app rollback %s", app->id + 1);
    }
    return plug_phrase_format("muster compose -p %.*s rollback",
                              plug_project_len(app) - 1, app->id + 1);
}

#endif
