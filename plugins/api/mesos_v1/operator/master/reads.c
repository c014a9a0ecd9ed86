/* See reads.h. */
#include "operator/master/reads.h"

#include <string.h>
#include <strings.h>

#include "base/alloc.h"
#include "base/vec.h"
#include "kit/no_work.h"
#include "mesos/fields.h"
#include "mesos/ids.h"
#include "mesos/operator/operation_write.h"
#include "mesos/operator/rows_write.h"
#include "mesos/operator/settings_write.h"
#include "mesos/resources.h"
#include "mesos/scheduler/master_info.h"
#include "mesos/times.h"
#include "peers/mesos_release.h"

#define CREATE(name)                                                                     \
    mesos_message_create(&mesos__v1__master__response__##name##__descriptor)

typedef Mesos__V1__Master__Response__GetRoles get_roles;

void master_viewer_init(struct master_viewer *v,
                        const struct mu_master *master,
                        const char *principal)
{
    const struct mu_http_request by = {.struct_size = sizeof(by), .principal = principal};
    v->master = master;
    plug_viewer_init(&v->see, master->core->host, &master->core->core, &by);
}

/* A growing list of messages. The enclosing message takes over its memory. */
struct messages {
    void **v;
    size_t count, cap;
};

/* ---- agents ---- */

Mesos__V1__Master__Response__GetAgents__Agent *
master_agent_message(const struct plug_viewer *v, const struct mu_agent_row *row)
{
    Mesos__V1__Master__Response__GetAgents__Agent *m = mesos_agent_row_create(row);
    struct plug_sums sums;
    plug_sums_read(&sums, v, PLUG_SUM_ROLES, row->id);
    for (size_t i = 0; i < sums.count; i++) {
        const struct plug_sum *s = &sums.v[i];
        mesos_resources_show(
            &s->resources, s->role,
            s->is_offered ? &m->n_offered_resources : &m->n_allocated_resources,
            s->is_offered ? &m->offered_resources : &m->allocated_resources);
    }
    plug_sums_release(&sums);
    return m;
}

/* ---- frameworks ---- */

struct offer {
    struct mu_offer_row row;
    Mesos__V1__Offer *message;
};

static void on_agent_of_offer(void *arg, const void *agent)
{
    struct offer *o = arg;
    o->message = mesos_offer_row_create(&o->row, agent);
}

Mesos__V1__Offer *master_offer_message(const struct master_viewer *v,
                                       const struct mu_offer_row *row)
{
    const struct mu_resources *all =
        v->master->offer_resources(v->master->state, row->id);
    if (all == NULL) {
        return NULL;
    }
    struct offer o = {.row = *row};
    struct mu_resources visible;
    plug_view_resources(&v->see, all, &visible);
    o.row.resources = &visible;
    (void)plug_view(&v->see, MU_Q_AGENTS, row->agent_id, on_agent_of_offer, &o);
    free(visible.v);
    return o.message;
}

Mesos__V1__Master__Response__GetFrameworks__Framework *
master_framework_message(const struct mu_framework_row *row, const struct plug_sums *sums)
{
    Mesos__V1__Master__Response__GetFrameworks__Framework *m =
        mesos_framework_row_create(row);
    m->offer_constraints = mesos_constraints_row_create(row);
    for (size_t i = 0; i < sums->count; i++) {
        const struct plug_sum *s = &sums->v[i];
        if (s->framework_id != NULL && strcmp(s->framework_id, row->id) == 0) {
            mesos_resources_show(
                &s->resources, s->role,
                s->is_offered ? &m->n_offered_resources : &m->n_allocated_resources,
                s->is_offered ? &m->offered_resources : &m->allocated_resources);
        }
    }
    return m;
}

/* ---- executors ---- */

Mesos__V1__Master__Response__GetExecutors__Executor *
master_executor_message(const struct mu_executor_row *row)
{
    Mesos__V1__Master__Response__GetExecutors__Executor *m =
        CREATE(get_executors__executor);
    m->executor_info = mesos_executor_row_create(row->info, row->role);
    m->agent_id = mesos_agent_id_create(row->agent_id);
    return m;
}

/* ---- operations ---- */

struct operation_list {
    const struct plug_viewer *v;
    struct messages list;
};

static void add_operation(void *arg,
                          const struct mu_framework_id *framework,
                          const struct mu_operation *op,
                          const char *role,
                          const struct mu_operation_status *s)
{
    struct operation_list *o = arg;
    /* The id of an operation may name the same app as its resources do. */
    if (plug_sees_resources(o->v, &op->resources) &&
        plug_sees_resources(o->v, &s->converted) &&
        plug_view(o->v, MU_Q_FRAMEWORKS, framework->s, plug_ignore_row, NULL) > 0) {
        MU_VEC_PUSH(&o->list, (void *)mesos_operation_row_create(framework, op, role, s));
    }
}

/* ---- roles ---- */

static void add_role(void *arg, const void *data)
{
    static const struct mesos_resources_form form = {.has_reservations = true};
    const struct mu_role_row *row = data;
    Mesos__V1__Role *m = mesos_message_create(&mesos__v1__role__descriptor);
    m->name = mu_xstrdup(row->name);
    m->weight = (double)row->weight_milli / 1000.0;
    m->frameworks = mu_xcalloc(row->framework_count, sizeof(*m->frameworks));
    for (size_t i = 0; i < row->framework_count; i++) {
        m->frameworks[m->n_frameworks++] = mesos_framework_id_create(row->frameworks[i]);
    }
    struct mu_resources sum = {0};
    mu_resources_copy(&sum, row->allocated);
    /* This fails only if the sum overflows. */
    int status = mu_resources_add(&sum, row->offered, NULL);
    mesos_resources_write(status == 0 ? &sum : row->allocated, &form, &m->n_resources,
                          &m->resources);
    mu_resources_release(&sum);
    struct messages *list = arg;
    MU_VEC_PUSH(list, (void *)m);
}

static get_roles *create_roles(const struct plug_viewer *v)
{
    struct messages list = {0};
    get_roles *m = CREATE(get_roles);
    plug_view_roles(v, add_role, &list);
    m->roles = (void *)list.v;
    m->n_roles = list.count;
    return m;
}

/* ---- the master ---- */

static void fill_master(void *arg, const void *data)
{
    Mesos__V1__Master__Response__GetMaster *m = arg;
    const struct mu_master_row *row = data;
    const struct mu_member self = {.struct_size = sizeof(self),
                                   .id = row->id,
                                   .hostname = row->hostname,
                                   .ip = row->ip,
                                   .port = (uint16_t)row->port,
                                   .version = row->version};
    m->master_info = mesos_master_info_create(&self);
    m->master_info->muster_version =
        mu_xstrndup(self.version, plug_release_len(self.version));
    m->has_start_time = m->has_elected_time = 1;
    m->start_time = (double)row->start_ms / 1000.0;
    m->elected_time = (double)row->elected_ms / 1000.0;
}

/* ---- the calls ---- */

void master_read_operations(const struct mu_master *master, struct operator_call *c)
{
    struct master_viewer v;
    master_viewer_init(&v, master, c->principal);
    struct operation_list o = {.v = &v.see};
    Mesos__V1__Master__Response__GetOperations *m = CREATE(get_operations);
    master->operations(master->state, add_operation, &o);
    m->operations = (void *)o.list.v;
    m->n_operations = o.list.count;
    operator_call_answer(c, m);
}

void master_read_roles(const struct mu_master *master, struct operator_call *c)
{
    struct master_viewer v;
    master_viewer_init(&v, master, c->principal);
    operator_call_answer(c, create_roles(&v.see));
}

void master_read_master(const struct mu_master *master, struct operator_call *c)
{
    Mesos__V1__Master__Response__GetMaster *m = CREATE(get_master);
    (void)master->core->core.query(&master->core->core, MU_Q_MASTER, NULL, fill_master,
                                   m);
    operator_call_answer(c, m);
}

/* ---- what operators have set: weights, quotas and maintenance ---- */

#define CREATE_V1(name) mesos_message_create(&mesos__v1__##name##__descriptor)

/* Return the settings that operators have made. If this master has just lost the
 * leadership, refuse the call and return NULL. */
static const struct master_settings *settings_of(const struct mu_master *master,
                                                 struct operator_call *c)
{
    const struct master_settings *s = master->settings(master->state);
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
    Mesos__V1__Master__Response__GetWeights *m = CREATE(get_weights);
    m->weight_infos = mu_xcalloc(s->weights.count, sizeof(*m->weight_infos));
    for (size_t i = 0; i < s->weights.count; i++) {
        if (may(c, MU_ACTION_VIEW_ROLES, s->weights.v[i].role)) {
            Mesos__V1__WeightInfo *w = CREATE_V1(weight_info);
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
    Mesos__V1__Master__Response__GetQuota *m = CREATE(get_quota);
    m->status = CREATE_V1(quota__quota_status);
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
            CREATE(get_maintenance_schedule);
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
            CREATE_V1(allocator__inverse_offer_status);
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
            CREATE(get_maintenance_status);
        m->status = mesos_cluster_status_create(&s->maintenance);
        master->inverse_statuses(master->state, add_status, m->status);
        operator_call_answer(c, m);
    }
}
