/* See volume_check.h. All volumes are sorted by name, so that volumes with the same name
 * are adjacent. This is fast enough for thousands of apps in one command. */
#include "machine/commands/volume_check.h"

#include <stdlib.h>
#include <string.h>

#include "base/vec.h"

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

int volume_check(const struct mu_omap *tree,
                 const struct scheduler_change *changes,
                 size_t count,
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
            rc = mu_fail(err, MU_E_INVALID,
                         "Volume name '%.60s' in %.60s conflicts with volume(s) of same "
                         "name in app(s): %.60s",
                         x->name, x->app, y->app);
        }
    }
    MU_VEC_RELEASE(&all);
    return rc;
}
