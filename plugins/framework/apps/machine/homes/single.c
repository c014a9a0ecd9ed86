/* See single.h. */
#include "machine/homes/single.h"

#include <stdlib.h>
#include <string.h>

#include "apps/app_borrows.h"
#include "base/alloc.h"
#include "base/check.h"
#include "machine/apps/apps.h"
#include "machine/emit.h"
#include "machine/homes/lending.h"
#include "machine/homes/resources.h"
#include "machine/machine.h"
#include "machine/store/batch.h"

/* The master does not destroy a volume that a task borrows. */
#define DESTROY_PAUSE_MS 5000u

static void remove_at(struct mu_strings *list, size_t i)
{
    free(list->v[i]);
    list->v[i] = list->v[--list->count];
}

/* Move the volume with this path, if there is one, to `out`. That may be NULL. */
static void
take_volume(struct mu_resources *from, const char *path, struct mu_resources *out)
{
    const struct mu_resource *r = home_find_volume(from, path);
    struct mu_resources one = {0};
    if (r != NULL) {
        int rc = mu_resources_add_scalar(&one, r->name, r->role, r->scalar_milli, NULL);
        rc = rc == 0 ? mu_resources_subtract(from, &one, NULL) : rc;
        rc = rc == 0 && out != NULL ? mu_resources_add(out, &one, NULL) : rc;
        MU_ASSERT(rc == 0); /* r is a part of `from` */
    }
    mu_resources_release(&one);
}

/* ---- added volumes ---- */

void single_note_added(struct scheduler *s,
                       struct sched_home *h,
                       const struct mu_app *def,
                       const struct mu_resources *next)
{
    for (size_t i = 0; i < def->disk_count; i++) {
        const char *path = def->disks[i].container_path;
        if (home_find_volume(&h->resources, path) == NULL &&
            home_find_volume(next, path) != NULL) {
            mu_strings_add(&h->added, path);
            mu_omap_put(&s->homes.probed, h->key, h);
            lending_wake(s, h);
        }
    }
}

void single_confirm(struct scheduler *s, struct sched_home *h, const struct mu_app *def)
{
    for (size_t i = h != NULL ? h->added.count : 0; i-- > 0;) {
        if (plug_disk_at(def, h->added.v[i]) != NULL) {
            remove_at(&h->added, i);
            store_home(s, h);
        }
    }
}

static void
check_added(struct scheduler *s, struct sched_home *h, const struct mu_resources *total)
{
    for (size_t i = 0; i < h->added.count; i++) {
        const struct mu_resource *r = home_find_volume(&h->resources, h->added.v[i]);
        if (r != NULL && mu_resources_find(total, r->name, r->role) == NULL) {
            emit_log(s, MU_WARN,
                     "an agent has not created an added volume, trying again: app=%s "
                     "host=%s volume=%s",
                     h->app_id, h->host, h->added.v[i]);
            take_volume(&h->resources, h->added.v[i], NULL);
        }
    }
    mu_strings_release(&h->added);
}

void single_on_report(struct scheduler *s, const struct mu_agent_info *agent)
{
    /* An agent whose disk is full reports no resources at all. */
    if (mu_resources_empty(&agent->resources)) {
        return;
    }
    mu_omap_foreach (e, &s->homes.probed) {
        struct sched_home *h = e->value;
        struct sched_app *a = app_get(s, h->app_id);
        bool is_there = home_volume_is_in(&agent->resources, h->id.s);
        bool is_its_agent = strcmp(h->agent_id.s, agent->id.s) == 0;
        if (a == NULL || h->state != HOME_MADE || (!is_there && !is_its_agent)) {
            continue;
        }
        bool has_changed = is_there && h->added.count > 0;
        if (has_changed) {
            check_added(s, h, &agent->resources);
        }
        /* No launch of its own tells a holder that its volumes are gone, or that their
         * agent has a new id. */
        if (a->def != NULL && a->def->holds_only &&
            (!is_its_agent || h->is_missing == is_there)) {
            has_changed = true;
            h->is_missing = !is_there;
            h->agent_id = agent->id;
            mu_text_set(&h->host,
                        agent->hostname != NULL ? agent->hostname : agent->id.s);
        }
        if (has_changed) {
            store_home(s, h);
            app_mark_dirty(s, a);
            lending_wake(s, h);
        }
    }
}

/* ---- deleted volumes ---- */

/* Returns list->count if the path is absent. */
static size_t index_of_path(const struct mu_strings *list, const char *path)
{
    size_t i = 0;
    while (i < list->count && strcmp(list->v[i], path) != 0) {
        i++;
    }
    return i;
}

void single_doom(struct scheduler *s, struct sched_home *h, const char *path, bool wipes)
{
    emit_log(s, MU_INFO, "a dropped volume will be destroyed: app=%s host=%s volume=%s",
             h->app_id, h->host, path);
    take_volume(&h->resources, path, NULL);
    mu_strings_add(&h->doomed, path);
    if (!wipes) {
        mu_strings_add(&h->retained, path);
    }
    h->dooms++;
    h->destroyed_ms = 0;
    store_home(s, h);
    mu_omap_put(&s->homes.resizing, h->key, h);
}

bool single_is_doomed(const struct sched_home *h, const char *path)
{
    return index_of_path(&h->doomed, path) < h->doomed.count;
}

void single_hide_doomed(const struct sched_home *h, struct mu_resources *offered)
{
    for (size_t i = 0; i < h->doomed.count; i++) {
        take_volume(offered, h->doomed.v[i], NULL);
    }
}

/* keep_for: as in struct mu_operation. */
static void destroy_volumes(const struct scheduler *s,
                            struct sched_home *h,
                            const struct mu_resources *volumes,
                            char *keep_for,
                            const struct resize_offer *o)
{
    if (mu_resources_empty(volumes)) {
        return;
    }
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_ACCEPT);
    home_add_clearing(&m, volumes, h->id.s, keep_for);
    for (size_t i = 0; i < m.operation_count; i++) {
        struct mu_operation copy;
        mu_operation_copy(&copy, &m.operations[i]);
        MU_VEC_PUSH(o->ops, copy);
    }
    mu_msg_release(&m);
    int rc = mu_resources_subtract(o->free, volumes, NULL);
    MU_ASSERT(rc == 0); /* they were taken from o->free */
    h->destroyed_ms = s->now.mono_ms;
}

void single_use_offer(struct scheduler *s,
                      struct sched_home *h,
                      const struct resize_offer *o)
{
    if (h->doomed.count == 0 || h->stored_dooms != h->dooms) {
        return;
    }
    struct mu_resources own = {0}, wiped = {0}, retained = {0};
    home_collect(o->free, h->id.s, &own);
    for (size_t i = h->doomed.count; i-- > 0;) {
        size_t at = index_of_path(&h->retained, h->doomed.v[i]);
        /* A command may name the path again as soon as this leader has forgotten it. The
         * next leader can still find it in the record, and must not destroy it then. */
        if (home_find_volume(&own, h->doomed.v[i]) != NULL &&
            plug_disk_at(app_definition(s, h->app_id), h->doomed.v[i]) == NULL) {
            take_volume(&own, h->doomed.v[i],
                        at < h->retained.count ? &retained : &wiped);
        } else {
            if (at < h->retained.count) {
                remove_at(&h->retained, at);
            }
            remove_at(&h->doomed, i);
            store_home(s, h);
        }
    }
    bool may_ask =
        h->destroyed_ms == 0 || s->now.mono_ms - h->destroyed_ms >= DESTROY_PAUSE_MS;
    if (may_ask) {
        destroy_volumes(s, h, &wiped, NULL, o);
        destroy_volumes(s, h, &retained, h->app_id, o);
    }
    mu_resources_release(&own);
    mu_resources_release(&wiped);
    mu_resources_release(&retained);
}
