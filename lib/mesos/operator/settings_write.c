/* See settings_write.h. */
#include "mesos/operator/settings_write.h"

#include "base/alloc.h"
#include "base/map.h"
#include "mesos/fields.h"
#include "mesos/values.h"

#define CREATE(name) mesos_message_create(&mesos__v1__##name##__descriptor)

/* ---- quotas ---- */

Mesos__V1__Quota__QuotaConfig *mesos_quota_config_create(const struct role_quota *q)
{
    Mesos__V1__Quota__QuotaConfig *m = CREATE(quota__quota_config);
    m->role = mu_xstrdup(q->role);
    m->guarantees = mu_xcalloc(q->count, sizeof(*m->guarantees));
    m->limits = mu_xcalloc(q->count, sizeof(*m->limits));
    for (size_t i = 0; i < q->count; i++) {
        const struct quota_item *item = &q->v[i];
        if (item->guarantee_milli != 0) {
            Mesos__V1__Quota__QuotaConfig__GuaranteesEntry *e =
                CREATE(quota__quota_config__guarantees_entry);
            e->key = mu_xstrdup(item->name);
            e->value = mesos_scalar_create(item->guarantee_milli);
            m->guarantees[m->n_guarantees++] = e;
        }
        if (item->limit_milli != INT64_MAX) {
            Mesos__V1__Quota__QuotaConfig__LimitsEntry *e =
                CREATE(quota__quota_config__limits_entry);
            e->key = mu_xstrdup(item->name);
            e->value = mesos_scalar_create(item->limit_milli);
            m->limits[m->n_limits++] = e;
        }
    }
    return m;
}

Mesos__V1__Quota__QuotaInfo *mesos_quota_info_create(const struct role_quota *q)
{
    Mesos__V1__Quota__QuotaInfo *m = CREATE(quota__quota_info);
    m->role = mu_xstrdup(q->role);
    m->guarantee = mu_xcalloc(q->count, sizeof(*m->guarantee));
    for (size_t i = 0; i < q->count; i++) {
        if (q->v[i].guarantee_milli != 0) {
            Mesos__V1__Resource *r = CREATE(resource);
            r->name = mu_xstrdup(q->v[i].name);
            r->type = MESOS__V1__VALUE__TYPE__SCALAR;
            r->scalar = mesos_scalar_create(q->v[i].guarantee_milli);
            m->guarantee[m->n_guarantee++] = r;
        }
    }
    return m;
}

/* ---- maintenance ---- */

static Mesos__V1__MachineID *create_machine(const struct mu_machine *machine)
{
    Mesos__V1__MachineID *m = CREATE(machine_id);
    m->hostname = machine->hostname[0] != '\0' ? mu_xstrdup(machine->hostname) : NULL;
    m->ip = machine->ip[0] != '\0' ? mu_xstrdup(machine->ip) : NULL;
    return m;
}

static Mesos__V1__Maintenance__Window *create_window(const struct maintenance_window *w)
{
    Mesos__V1__Maintenance__Window *m = CREATE(maintenance__window);
    m->machine_ids = mu_xcalloc(w->machines.count, sizeof(*m->machine_ids));
    for (size_t i = 0; i < w->machines.count; i++) {
        m->machine_ids[m->n_machine_ids++] = create_machine(&w->machines.v[i]);
    }
    m->unavailability = CREATE(unavailability);
    m->unavailability->start = CREATE(time_info);
    m->unavailability->start->nanoseconds = w->start_ns;
    if (w->duration_ns != 0) {
        m->unavailability->duration = CREATE(duration_info);
        m->unavailability->duration->nanoseconds = (int64_t)w->duration_ns;
    }
    return m;
}

Mesos__V1__Maintenance__Schedule *mesos_schedule_create(const struct maintenance *m)
{
    Mesos__V1__Maintenance__Schedule *s = CREATE(maintenance__schedule);
    s->windows = mu_xcalloc(m->window_count, sizeof(*s->windows));
    for (size_t i = 0; i < m->window_count; i++) {
        s->windows[s->n_windows++] = create_window(&m->windows[i]);
    }
    return s;
}

/* The caller frees the result. */
static char *key_of(const struct mu_machine *machine)
{
    return mu_xasprintf("%s %s", machine->hostname, machine->ip);
}

static void add_draining(Mesos__V1__Maintenance__ClusterStatus *s,
                         const struct mu_map *down,
                         const struct maintenance_window *w)
{
    s->draining_machines = mu_xrealloc_array(s->draining_machines,
                                             s->n_draining_machines + w->machines.count,
                                             sizeof(*s->draining_machines));
    for (size_t i = 0; i < w->machines.count; i++) {
        const struct mu_machine *machine = &w->machines.v[i];
        mu_auto_free char *key = key_of(machine);
        if (mu_map_get(down, key) == NULL) {
            Mesos__V1__Maintenance__ClusterStatus__DrainingMachine *d =
                CREATE(maintenance__cluster_status__draining_machine);
            d->id = create_machine(machine);
            s->draining_machines[s->n_draining_machines++] = d;
        }
    }
}

Mesos__V1__Maintenance__ClusterStatus *
mesos_cluster_status_create(const struct maintenance *m)
{
    Mesos__V1__Maintenance__ClusterStatus *s = CREATE(maintenance__cluster_status);
    struct mu_map down = {0};
    for (size_t i = 0; i < m->down.count; i++) {
        mu_auto_free char *key = key_of(&m->down.v[i]);
        mu_map_put(&down, key, &down);
    }
    for (size_t i = 0; i < m->window_count; i++) {
        if (m->windows[i].machines.count > 0) {
            add_draining(s, &down, &m->windows[i]);
        }
    }
    mu_map_release(&down);
    s->down_machines = mu_xcalloc(m->down.count, sizeof(*s->down_machines));
    for (size_t i = 0; i < m->down.count; i++) {
        s->down_machines[s->n_down_machines++] = create_machine(&m->down.v[i]);
    }
    return s;
}
