/* Chooses between a default of an earlier version and today's, and lists the old defaults
 * that each service keeps. README.md explains the list.
 *
 * All functions need `cluster` of struct cmp_apps, which the form's choice precedes. */
#ifndef MU_CLI_TRANSLATE_DEFAULTS_DEFAULTS_H
#define MU_CLI_TRANSLATE_DEFAULTS_DEFAULTS_H

#include "cli/translate/defaults/derive.h"

/* Whether the service keeps the old default, which is then added to its list. Ask only
 * where the answer changes the definition. */
bool cmp_keeps(struct cmp_apps *all, const struct cmp_app *a, struct cmp_default d);
#define CMP_KEEPS(all, a, ...) cmp_keeps(all, a, (struct cmp_default){.old = __VA_ARGS__})
/* Add an old default to the list, for a reason that the table does not know. */
void cmp_default_keep(struct cmp_apps *all,
                      const struct cmp_app *a,
                      struct cmp_default d);
/* Put the list into the finished definition, if all masters can store it. */
void cmp_defaults_write(struct cmp_apps *all, struct cmp_app *a);

/* Whether only an administrator may change the service, which `restarting` says with a
 * null. It then keeps all its old defaults. */
bool cmp_is_withheld(const struct cmp_apps *all, const struct cmp_app *a);
/* Whether to write a change that is not worth a restart. `is_stored`: the stored service
 * has it already. Always false in the bridge form. */
bool cmp_rides_along(struct cmp_apps *all, const struct cmp_app *a, bool is_stored);
/* Whether new `files` must wait for a change of the service, because they would run a job
 * or an exited service, which an unchanged file must not do. */
bool cmp_files_must_wait(struct cmp_apps *all, const struct cmp_app *a);

/* Whether all those hosts have version 0.4.0 or later. Always false in the bridge form.
 * If one is older and `instead` is not NULL, a warning at `at` has that sentence and the
 * host. */
bool cmp_cluster_takes(const struct cmp_apps *all,
                       enum cmp_hosts hosts,
                       const struct cmp_node *at,
                       const char *instead);

#endif
