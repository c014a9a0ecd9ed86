/* The changes that a deployment makes, one for each app, sorted by the app's id. Pure. */
#ifndef MU_APPS_MACHINE_DEPLOYMENTS_CHANGES_H
#define MU_APPS_MACHINE_DEPLOYMENTS_CHANGES_H

#include "base/omap.h"
#include "machine/scheduler.h"

void changes_sort(struct scheduler_change *changes, size_t count);
/* Index of the first change whose id is >= id. */
size_t
changes_lower_bound(const struct scheduler_change *changes, size_t count, const char *id);
/* Return the index of the change for this app, or `count` if the app has no change. */
size_t changes_find(const struct scheduler_change *changes, size_t count, const char *id);
/* Return the definition that the app will have after the changes, or NULL if the app will
 * not exist. tree holds the current definitions. */
const struct mu_app *changes_result(const struct scheduler_change *changes,
                                    size_t count,
                                    const struct mu_omap *tree,
                                    const char *id);
/* If c is a restart, return the version of the restart. All tasks with an older version
 * are replaced. Returns 0 if c is not a restart. c->restart alone does not identify a
 * restart, because proposal_deploy_again() sets that flag too. Only a real restart also
 * gives the app a new version. */
int64_t changes_restart_ms(const struct scheduler_change *c);
void changes_release(struct scheduler_change *changes, size_t count);
void changes_copy_before(struct scheduler_before *dst,
                         const struct scheduler_before *src);
void changes_copy_baseline(struct scheduler_baseline *dst,
                           const struct scheduler_baseline *src);

#endif
