/* Each backup and each domain of a Compose project has one owner: the file, or the people
 * who added the setting in the web UI, the CLI or the API. The second kind is *manual*.
 *
 * `manual_settings` of an app lists them by name: "backup", or "domain example.org/api".
 * Deploys and rollbacks keep them through plug_manual_keep(). Other apps have none,
 * because their files describe the whole app. Pure functions. */
#ifndef PLUG_APPLYING_MANUAL_H
#define PLUG_APPLYING_MANUAL_H

#include <muster/app.h>

#define PLUG_MANUAL_BACKUP "backup"

/* Return true if another app needs this host and path. */
typedef bool (*plug_route_taken_cb)(const void *arg, const struct mu_exposed *route);

struct plug_manual_change {
    const struct mu_app *present; /* NULL: the app is new */
    /* A file takes over the settings that it has. An earlier version does not. */
    bool is_rollback;
    plug_route_taken_cb is_taken; /* may be NULL */
    const void *arg;
};

/* Add the manual settings of c->present to `next`, which comes from a file or is a copy
 * of an earlier version, and record their owners in it. out_lost may be NULL. It gets
 * name -> reason for each setting that cannot work with `next`. */
void plug_manual_keep(struct mu_app *next,
                      const struct plug_manual_change *c,
                      struct mu_pairs *out_lost);

/* Record the owners in `next`, which replaces `present` without a file. `restored` is the
 * version that a rollback returns to. If it is NULL, each new setting is manual. */
void plug_manual_record(struct mu_app *next,
                        const struct mu_app *present,
                        const struct mu_app *restored);

/* Return a copy of the app without its manual settings: what its file has set. */
struct mu_app *plug_manual_removed(const struct mu_app *app);

/* Could the app have manual settings that a master before 0.5.0 has not recorded? */
bool plug_manual_is_incomplete(const struct mu_app *app);
/* Return a reference to `app`, or to a copy whose list also has the settings that were
 * added since the version `applied`. That version may be NULL. */
struct mu_app *plug_manual_completed(const struct mu_app *app,
                                     const struct mu_app *applied);

/* Does the app serve or redirect exactly this host and path? */
bool plug_has_domain(const struct mu_app *app, const char *host, const char *path);
/* Could `app` have this backup_json? */
bool plug_backup_fits(const char *json, const struct mu_app *app);

#endif
