/* The roles of the framework.
 *
 * The master makes each offer for one role, and charges what is launched to that role. An
 * app uses only offers for its own role. A home stays in the role for which it was
 * reserved, even if its app gets another one. So the framework needs the scheduler's own
 * role, the roles of all definitions, and the roles of all homes. link.c tells the
 * master, and launch/demand.c suppresses the roles in which nothing waits.
 *
 * A master in another process may be one of Mesos, which drops a framework that asks for
 * a forbidden role. With such a master, everything has the scheduler's own role. */
#ifndef MU_APPS_MACHINE_ROLES_H
#define MU_APPS_MACHINE_ROLES_H

#include <muster/app.h>

#include "base/omap.h"

struct mu_offer;
struct sched_home;
struct scheduler;

/* A master accepts 1000 roles. The rest is for deployments that are undone. */
#define SCHED_ROLES_MAX 500u

struct sched_role {
    bool has_homes;     /* or apps that make homes */
    bool is_suppressed; /* only meaningful with are_many */
};

struct sched_roles {
    struct mu_omap used; /* name -> struct sched_role */
    /* Name -> size_t: the number of needs (launch/needs.h) that wait for offers of that
     * role. The needs of apps with persistent volumes have the name "". */
    struct mu_omap needs;
    bool is_stale; /* `used` may be wrong: see roles_update() */
    /* The framework has had several roles in this leadership, so offers name theirs. */
    bool are_many;
};

/* The role of the app's new tasks and new homes. Nothing can be reserved for "*", so an
 * app with persistent volumes has the role "marathon" instead. */
const char *roles_of_app(const struct scheduler *s, const struct mu_app *app);
/* May an app without volumes that has the role `own` use an offer for `offered`? The role
 * "marathon" stands in for "*" while it has homes, so the apps of "*" may use it too.
 * Otherwise a guarantee for "marathon" would keep resources from them. */
bool roles_may_use(const struct scheduler *s, const char *own, const char *offered);
/* The role for which the home is reserved. The caller frees it. */
char *roles_of_home(const struct scheduler *s, const struct sched_home *h);
/* Is the offer for that role? Only such an offer can contain the home. */
bool roles_fit_home(const struct scheduler *s,
                    const struct sched_home *h,
                    const struct mu_offer *o);
const char *roles_of_offer(const struct scheduler *s, const struct mu_offer *o);
/* The name of the top-level group of an app or of a group in it, which the caller frees.
 * NULL if the id is directly below the root. */
char *roles_group_name(const char *id);
/* Does the top-level group of the app have enforceRole? */
bool roles_is_enforced(const struct scheduler *s, const char *app_id);
/* Call this when a definition comes or goes. app may be NULL. */
void roles_note_app(struct scheduler *s, const struct mu_app *app);
/* Add `change`, which is 1 or -1, to the count of this name in `needs`. */
void roles_count_need(struct scheduler *s, const char *name, int change);
/* Bring `used` up to date. Returns true if the names have changed. No role is suppressed
 * then. */
bool roles_update(struct scheduler *s);
void roles_clear(struct scheduler *s);

#endif
