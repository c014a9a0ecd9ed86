/* See manual_settings.h. */
#include "apply/manual_settings.h"

#include "apps/applying/manual.h"
#include "apps/applying/owners.h"
#include "endpoints/lookup.h"
#include "interfaces/projects.h"
#include "kit/alloc.h"
#include "rights/walls.h"

/* The file may give a manual domain to another service. */
static bool is_route_in_batch(const void *arg, const struct mu_exposed *route)
{
    const struct mrt_batch *b = arg;
    for (size_t i = 0; i < b->app_count; i++) {
        if (plug_has_domain(b->apps[i].app, route->host, route->path)) {
            return true;
        }
    }
    return false;
}

static void refuse_loss(struct mrt_batch *b,
                        const struct mrt_batch_app *given,
                        const struct mu_pair *lost)
{
    mu_auto_free char *text = plug_format(
        "The %s of %s was added outside the file, and this deploy would remove it, "
        "because %s. Set it in the file, or remove it first in the web UI or with "
        "'muster app set'. A deploy with --drop-manual-settings also removes it.",
        lost->key, given->app->id, lost->value);
    mrt_batch_add_fault(b, given->path, "", text);
}

int mrt_manual_keep(struct mrt_batch *b,
                    const struct plug_viewer *v,
                    bool forces,
                    bool prunes,
                    struct mu_pairs *out_dropped)
{
    for (size_t i = 0; i < b->app_count; i++) {
        struct mu_app *app = b->apps[i].app;
        PLUG_AUTO_APP *stored = NULL;
        int rc = mrt_find_app(v, app->id, &stored);
        if (rc == 0 && stored != NULL) {
            rc = plug_projects_complete_owners(v->host, &stored);
        }
        if (rc < 0) {
            return rc;
        }
        const struct plug_manual_change change = {
            .present = stored, .is_taken = is_route_in_batch, .arg = b};
        struct mu_pairs lost = {0};
        plug_manual_keep(app, &change, &lost);
        app->sets_owners = true;
        for (size_t k = 0; k < lost.count; k++) {
            if (forces || (prunes && plug_is_retired_owner(app))) {
                mu_pairs_add(out_dropped, app->id, lost.v[k].key);
            } else {
                refuse_loss(b, &b->apps[i], &lost.v[k]);
            }
        }
        mu_pairs_release(&lost);
    }
    return 0;
}
