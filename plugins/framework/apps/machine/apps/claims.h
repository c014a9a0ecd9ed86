/* The public ports, and the hosts with their paths, that the current definitions claim in
 * `expose`. Each belongs to one app. s->claims is an index of them, so a change is
 * checked without a look at the other apps.
 *
 * The labels of marathon-lb are not claims here, because stored apps have them, and two
 * apps share them on purpose during a blue/green release. */
#ifndef MU_APPS_MACHINE_APPS_CLAIMS_H
#define MU_APPS_MACHINE_APPS_CLAIMS_H

#include "base/map.h"
#include "machine/scheduler.h"

/* An app's definition changes. Either definition may be NULL. */
void claims_replace(struct scheduler *s,
                    const struct mu_app *before,
                    const struct mu_app *after);
/* Add the claims of app to a set, or tell whether the set has one of them. */
void claims_collect(const struct mu_app *app, struct mu_map *set);
bool claims_meet(const struct mu_app *app, const struct mu_map *set);
/* A refusal may name an app that the request does not name. See struct mu_named. */
struct other_app {
    const char *id;
    char without[320]; /* "": the refusal names no such app */
};

/* Return MU_E_INVALID if two apps would have the same claim after the changes, which are
 * sorted. So one command can move a claim from one app to another. */
MU_NODISCARD int claims_check(const struct scheduler *s,
                              const struct scheduler_change *changes,
                              size_t count,
                              struct other_app *out_other,
                              struct mu_error *err);

#endif
