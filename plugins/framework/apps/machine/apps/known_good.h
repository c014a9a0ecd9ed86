/* Decides whether a version of an app is "known good", so that the app may return to it.
 * Rollbacks, pruning, the jobs of a release and the retention of images all ask here.
 * Other plugins read is_known_good of struct mu_app_row.
 *
 * A version is known good if its deployment has succeeded. A stored mark overrules that
 * result in both directions. releases/probation.h sets the mark. Pure. */
#ifndef MU_APPS_MACHINE_APPS_KNOWN_GOOD_H
#define MU_APPS_MACHINE_APPS_KNOWN_GOOD_H

#include <muster/kind/api.h>

struct sched_app;

/* `index` refers to a->versions. */
bool known_good(const struct sched_app *a, size_t index);
/* The same, if the version's deployment ended with this result. */
bool known_good_after(const struct sched_app *a, size_t index, enum mu_release result);
/* The same, but a suspended version counts only while the app is suspended. */
bool known_good_as_target(const struct sched_app *a, size_t index);
/* May this version's instances start in place of a newer version that has to wait? */
bool known_good_may_substitute(const struct sched_app *a, size_t index);
/* NULL: no version is known good. */
const struct mu_app *known_good_newest(const struct sched_app *a);

#endif
