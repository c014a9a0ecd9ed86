/* Checks the rules that concern several apps: an app and a group may not have the same
 * id, two apps may not use the same external volume unless it is shared, and dependencies
 * may not form a cycle. Only the changed apps are checked, because the other apps were
 * checked when they were defined. */
#include "machine/commands/tree_check.h"

#include <string.h>

#include "base/alloc.h"
#include "machine/apps/apps.h"
#include "machine/commands/volume_check.h"
#include "machine/deployments/changes.h"
#include "machine/deployments/planner.h"
#include "machine/machine.h"

bool tree_is_below_app(const struct scheduler *s,
                       const struct scheduler_change *changes,
                       size_t count,
                       const char *id)
{
    /* Check whether a parent path of the id is an app. For /a/b/c, try /a/b and then
     * /a. */
    mu_auto_free char *above = mu_xstrdup(id);
    for (char *slash = strrchr(above, '/'); slash != NULL && slash != above;
         slash = strrchr(above, '/')) {
        *slash = '\0';
        if (changes_result(changes, count, &s->tree, above) != NULL) {
            return true;
        }
    }
    return false;
}

/* Return true if id is already a group, because an existing app below id remains after
 * the changes. A new app below id is not found here. tree_check() finds that clash when
 * it calls tree_is_below_app() for the new app. */
static bool above_an_app(const struct scheduler *s,
                         const struct scheduler_change *changes,
                         size_t count,
                         const char *id)
{
    mu_auto_free char *prefix = mu_xasprintf("%s/", id);
    size_t len = strlen(prefix);
    for (const struct mu_omap_entry *e = mu_omap_lower_bound(&s->tree, prefix);
         e != NULL && strncmp(e->key, prefix, len) == 0; e = e->next) {
        if (changes_result(changes, count, &s->tree, e->key) != NULL) {
            return true;
        }
    }
    return false;
}

int tree_check(const struct scheduler *s,
               const struct scheduler_change *changes,
               size_t count,
               const char **out_path,
               struct mu_error *err)
{
    for (size_t i = 0; i < count; i++) {
        const char *id = changes[i].app_id;
        if (changes[i].to == NULL) {
            continue;
        }
        *out_path = "/id";
        if (id[0] != '/' || strlen(id) < 2) {
            return mu_fail(err, MU_E_INVALID, "app id '%.200s' is not an absolute path",
                           id);
        }
        /* Task ids begin with the id of their app, and their length is limited. */
        if (strlen(id) > APP_ID_MAX) {
            return mu_fail(err, MU_E_INVALID, "app id is longer than %u bytes",
                           APP_ID_MAX);
        }
        /* Only the id of a new app can clash with a group or an app. */
        if (changes[i].from == NULL && (tree_is_below_app(s, changes, count, id) ||
                                        above_an_app(s, changes, count, id))) {
            return mu_fail(err, MU_E_INVALID, TREE_CLASH_TEXT);
        }
    }
    *out_path = "/container/volumes";
    if (volume_check(&s->tree, changes, count, err) < 0) {
        return MU_E_INVALID;
    }
    *out_path = "/dependencies";
    struct planner_input in = {
        .tree = &s->tree, .changes = changes, .change_count = count};
    if (planner_find_cycle(&in) != NULL) {
        return mu_fail(err, MU_E_INVALID, "Dependency graph has cyclic dependencies.");
    }
    *out_path = NULL;
    return 0;
}
