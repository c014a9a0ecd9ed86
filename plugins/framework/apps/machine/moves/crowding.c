/* See crowding.h. */
#include "machine/moves/crowding.h"

#include <stdlib.h>

#include "apps/app_failover.h"
#include "apps/mounts/mounts.h"
#include "base/alloc.h"
#include "machine/apps/apps.h"
#include "machine/hosts/room.h"
#include "machine/machine.h"
#include "machine/moves/balance.h"
#include "machine/moves/leaving.h"
#include "machine/moves/rebalance.h"
#include "machine/states.h"
#include "machine/tasks/tasks.h"

/* The search blocks the master, so it looks at no more hosts than this in all. */
#define LOOKS_MAX 1000u

static bool stays_behind(const struct plug_mount *m)
{
    return m->kind == PLUG_MOUNT_PIN || m->is_borrowed || plug_mount_writes_to_host(m);
}

/* Does all data of an instance move with its persistent volumes? */
static bool has_movable_volumes(const struct mu_app *def)
{
    return def->disk_count > 0 && def->pod == NULL && !plug_has_mount(def, stays_behind);
}

/* Return the host that has all instances of a steady app, or NULL. */
static const struct known_host *find_only_host(const struct scheduler *s,
                                               const struct sched_app *a)
{
    mu_omap_foreach (e, &a->tasks) {
        const struct sched_task *t = e->value;
        if (t->is_counted && t->counted_class == CLASS_UP) {
            bool has_all = agents_share(s, &t->agent->id, a).n[0] == a->def->instances;
            return has_all ? mu_omap_get(&s->hosts.all, t->agent->id.s) : NULL;
        }
    }
    return NULL;
}

/* As for a rebalancing. */
static bool is_open_host(const struct scheduler *s, const struct known_host *h)
{
    return leaving_takes_tasks(s, h) && !h->all.unavailable.is_set;
}

static const struct known_host *find_second_host(const struct scheduler *s,
                                                 const struct mu_app *def,
                                                 const struct known_host *only,
                                                 size_t *looks)
{
    size_t count = room_depends_on_others(def) ? def->instances - 1 : 0;
    mu_auto_free struct constraint_place *others = mu_xcalloc(count + 1, sizeof(*others));
    for (size_t i = 0; i < count; i++) {
        others[i] = (struct constraint_place){only->all.hostname, &only->all.attributes};
    }
    const struct mu_omap_entry *e = s->hosts.all.first;
    for (size_t i = 0; e != NULL && i < ROOM_HOSTS_MAX; i++, e = e->next) {
        const struct known_host *h = e->value;
        ++*looks;
        if (h != only && is_open_host(s, h) && room_is_on(s, h, def, others, count)) {
            return h;
        }
    }
    return NULL;
}

static enum crowding_remedy remedy_for(const struct mu_app *def)
{
    if (balance_may_move(def)) {
        return CROWDING_REBALANCE;
    }
    if (has_movable_volumes(def)) {
        return CROWDING_MOVE_VOLUME;
    }
    return plug_has_free_place(def) && !plug_has_mount(def, plug_mount_needs_its_host)
               ? CROWDING_RESTART
               : CROWDING_STAYS;
}

void crowding_each(const struct scheduler *s, crowded_cb cb, void *arg)
{
    size_t looks = 0;
    if (s->state != SCHED_READY || s->hosts.all.count < 2 || s->rebalance.open > 0) {
        return;
    }
    for (const struct mu_omap_entry *e = s->with_tasks.first;
         e != NULL && looks < LOOKS_MAX; e = e->next) {
        const struct sched_app *a = e->value;
        const struct known_host *only =
            rebalance_is_steady(a) && a->def->instances > 1 ? find_only_host(s, a) : NULL;
        if (only == NULL || !is_open_host(s, only) ||
            remedy_for(a->def) == CROWDING_STAYS) {
            continue;
        }
        const struct known_host *second = find_second_host(s, a->def, only, &looks);
        if (second != NULL) {
            cb(arg, &(struct crowded_app){a->def, only->all.hostname,
                                          second->all.hostname, remedy_for(a->def)});
        }
    }
}
