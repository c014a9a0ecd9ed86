/* See settings.h. */
#include "operator/master/settings.h"

#include <string.h>
#include <strings.h>

#include "base/alloc.h"
#include "mesos/fields.h"
#include "mesos/ids.h"
#include "mesos/operator/settings_write.h"
#include "mesos/times.h"

#define CREATE(name) mesos_message_create(&mesos__v1__##name##__descriptor)

/* Return the settings that operators have made. If this master has just lost the
 * leadership, refuse the call and return NULL. */
static const struct master_settings *settings_of(const struct mu_master *master,
                                                 struct operator_call *c)
{
    const struct master_settings *s = master->settings(master);
    if (s == NULL) {
        operator_call_refuse(c, 503, "This master does not lead");
    }
    return s;
}

static bool may(const struct operator_call *c, enum mu_action action, const char *role)
{
    return c->host->may(c->host, c->principal, action, role);
}

void master_read_weights(const struct mu_master *master, struct operator_call *c)
{
    const struct master_settings *s = settings_of(master, c);
    if (s == NULL) {
        return;
    }
    Mesos__V1__Master__Response__GetWeights *m = CREATE(master__response__get_weights);
    m->weight_infos = mu_xcalloc(s->weights.count, sizeof(*m->weight_infos));
    for (size_t i = 0; i < s->weights.count; i++) {
        if (may(c, MU_ACTION_VIEW_ROLES, s->weights.v[i].role)) {
            Mesos__V1__WeightInfo *w = CREATE(weight_info);
            w->role = mu_xstrdup(s->weights.v[i].role);
            w->weight = (double)s->weights.v[i].weight_milli / 1000.0;
            m->weight_infos[m->n_weight_infos++] = w;
        }
    }
    operator_call_answer(c, m);
}

void master_read_quota(const struct mu_master *master, struct operator_call *c)
{
    const struct master_settings *s = settings_of(master, c);
    if (s == NULL) {
        return;
    }
    Mesos__V1__Master__Response__GetQuota *m = CREATE(master__response__get_quota);
    m->status = CREATE(quota__quota_status);
    m->status->infos = mu_xcalloc(s->quotas.count, sizeof(*m->status->infos));
    m->status->configs = mu_xcalloc(s->quotas.count, sizeof(*m->status->configs));
    for (size_t i = 0; i < s->quotas.count; i++) {
        const struct role_quota *q = &s->quotas.v[i];
        if (may(c, MU_ACTION_VIEW_QUOTAS, q->role)) {
            m->status->infos[m->status->n_infos++] = mesos_quota_info_create(q);
            m->status->configs[m->status->n_configs++] = mesos_quota_config_create(q);
        }
    }
    operator_call_answer(c, m);
}

void master_read_schedule(const struct mu_master *master, struct operator_call *c)
{
    const struct master_settings *s = settings_of(master, c);
    if (s != NULL) {
        Mesos__V1__Master__Response__GetMaintenanceSchedule *m =
            CREATE(master__response__get_maintenance_schedule);
        m->schedule = mesos_schedule_create(&s->maintenance);
        operator_call_answer(c, m);
    }
}

/* A framework has answered an inverse offer, which asks the framework to leave a machine.
 * Add this answer to the machine's entry. */
static void add_status(void *arg, const struct master_inverse_status *from)
{
    Mesos__V1__Maintenance__ClusterStatus *all = arg;
    for (size_t i = 0; i < all->n_draining_machines; i++) {
        Mesos__V1__Maintenance__ClusterStatus__DrainingMachine *d =
            all->draining_machines[i];
        const char *hostname = d->id->hostname != NULL ? d->id->hostname : "";
        const char *ip = d->id->ip != NULL ? d->id->ip : "";
        if (strcasecmp(hostname, from->hostname) != 0 || strcmp(ip, from->ip) != 0) {
            continue;
        }
        Mesos__V1__Allocator__InverseOfferStatus *s =
            CREATE(allocator__inverse_offer_status);
        s->status = from->accepts
                        ? MESOS__V1__ALLOCATOR__INVERSE_OFFER_STATUS__STATUS__ACCEPT
                        : MESOS__V1__ALLOCATOR__INVERSE_OFFER_STATUS__STATUS__DECLINE;
        s->framework_id = mesos_framework_id_create(from->framework_id);
        s->timestamp = mesos_time_create(from->answered_ms);
        d->statuses =
            mu_xrealloc_array(d->statuses, d->n_statuses + 1, sizeof(*d->statuses));
        d->statuses[d->n_statuses++] = s;
    }
}

void master_read_machines(const struct mu_master *master, struct operator_call *c)
{
    const struct master_settings *s = settings_of(master, c);
    if (s != NULL) {
        Mesos__V1__Master__Response__GetMaintenanceStatus *m =
            CREATE(master__response__get_maintenance_status);
        m->status = mesos_cluster_status_create(&s->maintenance);
        master->inverse_statuses(master, add_status, m->status);
        operator_call_answer(c, m);
    }
}
