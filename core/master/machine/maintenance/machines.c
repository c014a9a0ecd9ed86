/* See machines.h. */
#include "master/machine/maintenance/machines.h"

#include <muster/log.h>

#include "base/alloc.h"
#include "master/machine/agents/leaving.h"
#include "master/machine/effects.h"
#include "master/machine/offers/offers.h"

char *master_machine_key(const char *hostname, const char *ip)
{
    char *key =
        mu_xasprintf("%s %s", hostname != NULL ? hostname : "", ip != NULL ? ip : "");
    for (char *p = key; *p != '\0'; p++) {
        *p = (char)(*p >= 'A' && *p <= 'Z' ? *p - 'A' + 'a' : *p);
    }
    return key;
}

static void *look_up(const struct mu_map *map, const struct mu_agent_info *info)
{
    if (map->count == 0) {
        return NULL;
    }
    mu_auto_free char *key = master_machine_key(info->hostname, info->ip);
    return mu_map_get(map, key);
}

static void
add(struct mu_map *map, const struct mu_machines *machines, struct maintenance_window *w)
{
    for (size_t i = 0; i < machines->count; i++) {
        mu_auto_free char *key =
            master_machine_key(machines->v[i].hostname, machines->v[i].ip);
        (void)mu_map_put(map, key, w);
    }
}

struct mu_unavailability master_machine_when(const struct leadership *l,
                                             const struct mu_agent_info *info)
{
    const struct maintenance_window *w = look_up(&l->machines.scheduled, info);
    return w == NULL ? (struct mu_unavailability){0}
                     : (struct mu_unavailability){.is_set = true,
                                                  .start_ns = w->start_ns,
                                                  .duration_ns = w->duration_ns};
}

bool master_machine_is_down(const struct leadership *l, const struct mu_agent_info *info)
{
    return look_up(&l->machines.down, info) != NULL;
}

static bool is_same(const struct mu_unavailability *a, const struct mu_unavailability *b)
{
    return a->is_set == b->is_set && a->start_ns == b->start_ns &&
           a->duration_ns == b->duration_ns;
}

/* Warn about machines in the schedule that match no agent. Otherwise the operator would
 * not notice that a mistyped name has no effect. */
static void warn_of_strangers(struct master *m)
{
    const struct leadership *l = m->leadership;
    struct mu_map known;
    mu_map_init(&known, l->machines.scheduled.seed);
    mu_map_foreach (e, &l->agents) {
        const struct master_agent *a = e->value;
        mu_auto_free char *key = master_machine_key(a->info.hostname, a->info.ip);
        (void)mu_map_put(&known, key, e->value);
    }
    const char *first = NULL;
    size_t count = 0;
    mu_map_foreach (e, &l->machines.scheduled) {
        /* The agents of a machine that is down were removed. */
        if (mu_map_get(&known, e->key) == NULL &&
            mu_map_get(&l->machines.down, e->key) == NULL) {
            first = first != NULL ? first : e->key;
            count++;
        }
    }
    if (count > 0) {
        master_log(m, MU_WARN,
                   "some machines in the maintenance schedule match no agent (host name "
                   "and address must both match): machines=%zu first=\"%.300s\"",
                   count, first);
    }
    mu_map_release(&known);
}

void master_machines_take(struct master *m, const struct maintenance *schedule)
{
    struct leadership *l = m->leadership;
    struct maintenance *now = &l->settings.maintenance;
    maintenance_copy(now, schedule);
    master_machines_release(l);
    for (size_t i = 0; i < now->window_count; i++) {
        add(&l->machines.scheduled, &now->windows[i].machines, &now->windows[i]);
    }
    if (now->window_count > 0) {
        add(&l->machines.down, &now->down, &now->windows[0]); /* any value but NULL */
    }
    mu_map_foreach (e, &l->agents) {
        struct master_agent *a = e->value;
        const struct mu_unavailability when = master_machine_when(l, &a->info);
        if (!is_same(&when, &a->unavailable)) {
            a->unavailable = when;
            master_agent_rescind_offers(m, a);
            master_leaving_mark(m, a);
        }
        master_leaving_mark_if_affected(m, a); /* its machine may be down now */
    }
    if (m->mode == MASTER_LEADING) {
        warn_of_strangers(m);
    }
}

void master_machines_release(struct leadership *l)
{
    mu_map_release(&l->machines.scheduled);
    mu_map_release(&l->machines.down);
}
