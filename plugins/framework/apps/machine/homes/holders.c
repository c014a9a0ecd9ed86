/* See holders.h. */
#include "machine/homes/holders.h"

#include <string.h>

#include "machine/apps/apps.h"
#include "machine/deployments/goals.h"
#include "machine/homes/resize.h"
#include "machine/homes/resources.h"
#include "machine/homes/restore.h"
#include "machine/homes/settle.h"
#include "machine/launch/queue.h"
#include "machine/machine.h"
#include "machine/store/batch.h"

void holders_settle(struct scheduler *s, struct sched_app *a, const struct goal *g)
{
    const struct sched_home *h = homes_first(s, a->id);
    while (h != NULL && !h->is_wanted) {
        h = homes_next(s, h);
    }
    bool is_complete = h != NULL && h->state == HOME_MADE && h->has_data &&
                       !h->is_missing && h->restore.count == 0 &&
                       home_find_volume(&h->resources, NULL) != NULL &&
                       resize_is_done(h, g->def);
    queue_want(s, a, g->def, g->count > 0 && !is_complete);
    a->launch.only_checks_room = false;
    a->held_version_ms =
        g->count == 0 || (is_complete && h->is_data_stored) ? g->def->version_ms : 0;
}

struct kept_search {
    const struct mu_pairs *restore;
    bool is_found;
};

static void on_volume(void *arg, const void *row)
{
    struct kept_search *k = arg;
    const struct mu_volume_row *v = row;
    for (size_t i = 0; v->role == NULL && i < k->restore->count; i++) {
        k->is_found = k->is_found || strcmp(k->restore->v[i].value, v->id) == 0;
    }
}

bool holders_await_data(struct scheduler *s,
                        struct sched_home *h,
                        const struct mu_offer *o)
{
    struct kept_search kept = {&h->restore, false};
    if (h->restore.count > 0 && s->cfg.query_master != NULL) {
        (void)s->cfg.query_master(s->cfg.explain_arg, MU_Q_VOLUMES, h->agent_id.s,
                                  on_volume, &kept);
    }
    if (kept.is_found && home_volume_is_in(&o->resources, h->id.s)) {
        home_hurry(s, h);
    }
    return kept.is_found;
}

void holders_found(struct scheduler *s, struct sched_app *a, struct sched_home *h)
{
    restore_end(s, h);
    h->has_data = true;
    /* The deployment and the borrowers wait for this record, which has all volumes. */
    h->is_data_stored = false;
    store_home(s, h);
    mu_omap_put(&s->homes.probed, h->key, h);
    queue_taken(s, a);
    app_mark_dirty(s, a);
}
