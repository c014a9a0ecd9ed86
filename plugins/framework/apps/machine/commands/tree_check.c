/* Checks the rules that concern several apps: an app and a group may not have the same
 * id, two apps may not use the same external volume unless it is shared, nor claim the
 * same address, and dependencies may not form a cycle. Only the changed apps are checked,
 * because the other apps were checked when they were defined. */
#include "machine/commands/tree_check.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/vec.h"
#include "machine/apps/apps.h"
#include "machine/apps/claims.h"
#include "machine/deployments/changes.h"
#include "machine/deployments/planner.h"
#include "machine/machine.h"

/* ---- external volumes ---- */

/* Checks that no two apps use the same external volume, unless the volume is shared. The
 * check changes no state. */

/* All volumes are sorted by name, so that volumes with the same name
 * are adjacent. This is fast enough for thousands of apps in one command. */

struct claim {
    const char *name, *provider, *app;
};
struct claims {
    struct claim *v;
    size_t count, cap;
};

static void add_claims(const struct mu_app *app, struct claims *out)
{
    for (size_t i = 0; app != NULL && i < app->externals.count; i++) {
        const struct mu_external_volume *v = &app->externals.v[i];
        if (!v->is_shared) {
            MU_VEC_PUSH(out,
                        ((struct claim){v->name, v->provider != NULL ? v->provider : "",
                                        app->id}));
        }
    }
}

static int by_volume(const void *a, const void *b)
{
    const struct claim *x = a, *y = b;
    int order = strcmp(x->name, y->name);
    order = order != 0 ? order : strcmp(x->provider, y->provider);
    return order != 0 ? order : strcmp(x->app, y->app);
}

static bool has_volumes(const struct scheduler_change *changes, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (changes[i].to != NULL && changes[i].to->externals.count > 0) {
            return true;
        }
    }
    return false;
}

/* tree holds the current definitions. Returns 0, or MU_E_INVALID with Marathon's text. */
static int volume_check(const struct mu_omap *tree,
                        const struct scheduler_change *changes,
                        size_t count,
                        struct other_app *out_other,
                        struct mu_error *err)
{
    if (!has_volumes(changes, count)) {
        return 0;
    }
    struct claims all = {0};
    mu_omap_foreach (e, tree) {
        add_claims(changes_result(changes, count, tree, e->key), &all);
    }
    for (size_t i = 0; i < count; i++) {
        /* The tree does not have new apps yet. */
        if (mu_omap_get(tree, changes[i].app_id) == NULL) {
            add_claims(changes[i].to, &all);
        }
    }
    if (all.count > 1) {
        qsort(all.v, all.count, sizeof(*all.v), by_volume);
    }
    int rc = 0;
    for (size_t i = 1; i < all.count && rc == 0; i++) {
        const struct claim *x = &all.v[i - 1], *y = &all.v[i];
        if (strcmp(x->name, y->name) == 0 && strcmp(x->provider, y->provider) == 0 &&
            strcmp(x->app, y->app) != 0) {
            /* Either app may be the other one, so out_other->id stays NULL. */
            (void)snprintf(out_other->without, sizeof(out_other->without),
                           "Another app has an external volume of the same name. Choose "
                           "another name.");
            rc = mu_fail(err, MU_E_INVALID,
                         "Volume name '%.60s' in %.60s conflicts with volume(s) of same "
                         "name in app(s): %.60s",
                         x->name, x->app, y->app);
        }
    }
    MU_VEC_RELEASE(&all);
    return rc;
}

/* ---- ids and dependencies ---- */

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
               const char **out_app_id,
               const char **out_path,
               struct other_app *out_other,
               struct mu_error *err)
{
    for (size_t i = 0; i < count; i++) {
        const char *id = changes[i].app_id;
        if (changes[i].to == NULL) {
            continue;
        }
        *out_app_id = id;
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
    *out_app_id = NULL; /* the next two texts name their apps */
    *out_path = "/container/volumes";
    if (volume_check(&s->tree, changes, count, out_other, err) < 0) {
        return MU_E_INVALID;
    }
    *out_path = "/expose";
    if (claims_check(s, changes, count, out_other, err) < 0) {
        return MU_E_INVALID;
    }
    *out_path = "/dependencies";
    struct planner_input in = {
        .tree = &s->tree, .changes = changes, .change_count = count};
    *out_app_id = planner_find_cycle(&in);
    if (*out_app_id != NULL) {
        return mu_fail(err, MU_E_INVALID, "Dependency graph has cyclic dependencies.");
    }
    *out_path = NULL;
    return 0;
}
