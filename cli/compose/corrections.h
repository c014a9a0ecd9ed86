/* What the translation does about services that an earlier version has stored, and about
 * hosts that still run such a version.
 *
 * A better translation reaches a stored service in one of two ways. A correction changes
 * how it behaves, so the next `apply` makes it, and `diff` names it. A change that is not
 * worth a restart rides along with the next change that restarts the service anyway.
 *
 * All functions need `cluster` of struct cmp_apps, which the form's choice precedes. */
#ifndef MU_CLI_COMPOSE_CORRECTIONS_H
#define MU_CLI_COMPOSE_CORRECTIONS_H

#include "cli/compose/apps.h"

/* The service's stored app with its tasks, or the stored definition of its job. NULL if
 * the service is new, or if no cluster was asked. */
const json_t *cmp_stored(const struct cmp_apps *all, const struct cmp_app *a);
/* Whether its stored container has this option of `docker run`, with a value that begins
 * with `start`. */
bool cmp_stored_has_parameter(const struct cmp_apps *all,
                              const struct cmp_app *a,
                              const char *key,
                              const char *start);

/* Name a correction of a stored service in a sentence. Does nothing for a new service.
 * `member` is NULL, or a member of the app that only this correction changes. If no other
 * member changes and nothing restarts, `muster diff` exits with 0. */
void cmp_correct(struct cmp_apps *all,
                 const struct cmp_app *a,
                 const char *member,
                 const char *fmt,
                 ...) MU_PRINTF(4, 5);

/* Whether only an administrator may change the service, which `restarting` says with a
 * null. It then gets no corrections, and cmp_cluster_takes() is false for it. */
bool cmp_is_withheld(const struct cmp_apps *all, const struct cmp_app *a);

/* Whether to write a change that is not worth a restart. `is_stored`: the stored service
 * has it already. Always false in the bridge form. */
bool cmp_rides_along(struct cmp_apps *all, const struct cmp_app *a, bool is_stored);

/* Whether a correction that replaces an app's instances must ride along instead, with a
 * warning. It would run a service that has ended, or the jobs before a release, which an
 * unchanged file must not do without `rerun`. */
bool cmp_correction_waits(struct cmp_apps *all, const struct cmp_app *a);

/* Whether all those hosts have version 0.4.0 or later. Always false in the bridge form.
 * If one is older and `instead` is not NULL, a warning at `at` has that sentence and the
 * host. Do not ask for what the stored service has already, so that an older host that
 * joins takes nothing away. */
bool cmp_cluster_takes(const struct cmp_apps *all,
                       enum cmp_hosts hosts,
                       const struct cmp_node *at,
                       const char *instead);

#endif
