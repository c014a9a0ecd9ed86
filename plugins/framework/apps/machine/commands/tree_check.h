/* Checks the rules that concern several apps: an app and a group may not have the same
 * id, two apps may not use the same external volume unless it is shared, and dependencies
 * may not form a cycle. Only the changed apps are checked, because the other apps were
 * checked when they were defined. */
#ifndef MU_APPS_MACHINE_COMMANDS_TREE_CHECK_H
#define MU_APPS_MACHINE_COMMANDS_TREE_CHECK_H

#include "machine/apps/claims.h"
#include "machine/scheduler.h"

/* Marathon's text for an id that names both an app and a group. */
#define TREE_CLASH_TEXT "Groups and Applications may not have the same identifier."

/* Returns 0, or MU_E_INVALID with the JSON path of the invalid member in *out_path.
 * *out_app_id is the app that has this member, or NULL. changes must be sorted. */
int tree_check(const struct scheduler *s,
               const struct scheduler_change *changes,
               size_t count,
               const char **out_app_id,
               const char **out_path,
               struct other_app *out_other,
               struct mu_error *err);

/* Return true if a parent path of id, such as /a for /a/b, will be the id of an app after
 * the changes. */
bool tree_is_below_app(const struct scheduler *s,
                       const struct scheduler_change *changes,
                       size_t count,
                       const char *id);

#endif
