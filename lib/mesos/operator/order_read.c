/* See order_read.h. */
#include "mesos/operator/order_read.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#include <muster/resources.h>

#include "base/alloc.h"
#include "base/vec.h"
#include "mesos/resources.h"
#include "mesos/resources/volume_resize.h"
#include "mesos/times.h"

#define TYPE(name) MESOS__V1__MASTER__CALL__TYPE__##name

/* Replace an id that is too long by one that matches nothing. A truncated id could match
 * another agent or framework. */
#define COPY_ID(id, text)                                                                \
    ((void)snprintf((id).s, sizeof((id).s), "%s",                                        \
                    strlen(text) < sizeof((id).s) ? (text) : "(too long)"))

/* The maximum length of each list in a call. Checking some of these lists takes quadratic
 * time. */
#define ITEMS_MAX 5000u

/* ---- quotas ---- */

/* The limit for the quotas in one call, and for the resources in one quota. Setting a
 * quota is slow if these numbers are large. */
#define QUOTAS_MAX 5000u

static int read_quantity(const char *role,
                         const char *name,
                         const Mesos__V1__Value__Scalar *m,
                         int64_t *out_milli,
                         struct mu_error *err)
{
    /* If a map entry lacks its value, the value is 0. The master refuses negative ones.
     */
    int status = mu_milli_from_double(m != NULL ? m->value : 0.0, out_milli, err);
    return status < 0 ? mu_wrap(err, MU_E_INVALID,
                                "Invalid quota of the role '%.200s', resource '%.200s'",
                                role, name)
                      : 0;
}

/* protobuf leaves out an empty key. */
static const char *key_of(const char *key)
{
    return key != NULL ? key : "";
}

static int read_config(const Mesos__V1__Quota__QuotaConfig *m,
                       struct role_quotas *out,
                       struct mu_error *err)
{
    if (role_quotas_find(out, m->role) != NULL) {
        return mu_fail(err, MU_E_INVALID, "The role '%.200s' appears more than once",
                       m->role);
    }
    struct role_quota *q = role_quotas_add(out, m->role);
    int status = 0;
    if (m->n_guarantees + m->n_limits > QUOTAS_MAX) {
        return mu_fail(err, MU_E_INVALID,
                       "The quota of the role '%.200s' has more than %u resources",
                       m->role, QUOTAS_MAX);
    }
    for (size_t i = 0; i < m->n_guarantees && status == 0; i++) {
        struct quota_item *item = role_quota_item(q, key_of(m->guarantees[i]->key));
        status = read_quantity(m->role, item->name, m->guarantees[i]->value,
                               &item->guarantee_milli, err);
    }
    for (size_t i = 0; i < m->n_limits && status == 0; i++) {
        struct quota_item *item = role_quota_item(q, key_of(m->limits[i]->key));
        status = read_quantity(m->role, item->name, m->limits[i]->value,
                               &item->limit_milli, err);
    }
    return status;
}

/* The caller must release *out, even after an error. MU_E_INVALID: err says which role
 * and resource is wrong. */
static int mesos_quota_update_read(const Mesos__V1__Master__Call__UpdateQuota *m,
                                   struct mu_order *out,
                                   struct mu_error *err)
{
    int status = 0;
    if (m->n_quota_configs > QUOTAS_MAX) {
        return mu_fail(err, MU_E_INVALID, "More than %u quotas in one call", QUOTAS_MAX);
    }
    out->type = MU_ORDER_UPDATE_QUOTAS;
    out->force = m->force != 0;
    for (size_t i = 0; i < m->n_quota_configs && status == 0; i++) {
        status = read_config(m->quota_configs[i], &out->quotas, err);
    }
    return status;
}

/* ---- the old form ---- */

/* A quota may contain only plain quantities. Return the rule that r breaks, or NULL. */
static const char *find_fault(const Mesos__V1__Resource *r)
{
    if (r->type != MESOS__V1__VALUE__TYPE__SCALAR || r->scalar == NULL) {
        return "must not include non-scalar resources";
    }
    if (r->reservation != NULL || r->n_reservations > 0 || strcmp(r->role, "*") != 0) {
        return "must not contain reserved resources";
    }
    if (r->disk != NULL) {
        return "must not contain DiskInfo";
    }
    return r->revocable != NULL ? "must not contain RevocableInfo" : NULL;
}

/* Read the older call SET_QUOTA, in which each guarantee is also a limit. */
static int mesos_quota_request_read(const Mesos__V1__Quota__QuotaRequest *m,
                                    struct mu_order *out,
                                    struct mu_error *err)
{
    if (m->role == NULL) {
        return mu_fail(err, MU_E_INVALID, "QuotaInfo must specify a role");
    }
    if (m->n_guarantee == 0) {
        return mu_fail(err, MU_E_INVALID, "QuotaInfo with empty 'guarantee'");
    }
    if (m->n_guarantee > QUOTAS_MAX) {
        return mu_fail(err, MU_E_INVALID, "QuotaInfo has more than %u resources",
                       QUOTAS_MAX);
    }
    out->type = MU_ORDER_ADD_QUOTA;
    out->force = m->force != 0;
    struct role_quota *q = role_quotas_add(&out->quotas, m->role);
    for (size_t i = 0; i < m->n_guarantee; i++) {
        const Mesos__V1__Resource *r = m->guarantee[i];
        const char *fault = find_fault(r);
        if (fault != NULL) {
            return mu_fail(err, MU_E_INVALID, "QuotaInfo %s: '%.200s'", fault, r->name);
        }
        size_t count = q->count;
        struct quota_item *item = role_quota_item(q, r->name);
        if (q->count == count) {
            return mu_fail(err, MU_E_INVALID,
                           "QuotaInfo contains duplicate resource name '%.200s'",
                           r->name);
        }
        int status =
            read_quantity(m->role, r->name, r->scalar, &item->guarantee_milli, err);
        if (status < 0) {
            return status;
        }
        item->limit_milli = item->guarantee_milli;
    }
    return 0;
}

/* ---- orders ---- */

static int check_count(size_t count, const char *what, struct mu_error *err)
{
    return count <= ITEMS_MAX ? 0
                              : mu_fail(err, MU_E_INVALID, "More than %u %s in one call",
                                        ITEMS_MAX, what);
}

/* ---- weights ---- */

static int read_weights(const Mesos__V1__Master__Call__UpdateWeights *m,
                        struct mu_order *out,
                        struct mu_error *err)
{
    int status = check_count(m->n_weight_infos, "weights", err);
    if (status < 0) {
        return status;
    }
    out->type = MU_ORDER_SET_WEIGHTS;
    for (size_t i = 0; i < m->n_weight_infos; i++) {
        const char *role = m->weight_infos[i]->role;
        double weight = m->weight_infos[i]->weight;
        int64_t milli = 0;
        if (isnan(weight) || weight <= 0) {
            return mu_fail(err, MU_E_INVALID,
                           "Invalid weight '%g' of the role '%.200s': Weights must be "
                           "positive",
                           weight, role != NULL ? role : "");
        }
        if (mu_milli_from_double(weight, &milli, err) < 0 || milli == 0) {
            return mu_fail(err, MU_E_INVALID,
                           "Invalid weight '%g' of the role '%.200s': a weight is at "
                           "least 0.001, and has at most three decimals",
                           weight, role != NULL ? role : "");
        }
        role_weights_set(&out->weights, role != NULL ? role : "", (uint64_t)milli);
    }
    return 0;
}

/* ---- reservations and volumes ---- */

static int read_operation(uint32_t type,
                          const Mesos__V1__AgentID *agent,
                          Mesos__V1__Resource *const *v,
                          size_t count,
                          struct mu_order *out,
                          struct mu_error *err)
{
    const char *role = NULL;
    out->type = MU_ORDER_OPERATION;
    out->operation.type = type;
    COPY_ID(out->agent_id, agent->value);
    return mesos_resources_read(v, count, &out->operation.resources, &role, err);
}

/* Finish the order for GROW_VOLUME or SHRINK_VOLUME. `status` is the result of reading
 * the operation. agent_id is optional in Mesos, because the volumes of resource providers
 * have no agent. Muster has no resource providers, so it requires agent_id. */
static int read_resize(uint32_t type,
                       const Mesos__V1__AgentID *agent,
                       int status,
                       struct mu_order *out,
                       struct mu_error *err)
{
    if (status < 0) {
        return status;
    }
    if (agent == NULL) {
        return mu_fail(err, MU_E_INVALID, "'agent_id' is missing");
    }
    out->type = MU_ORDER_OPERATION;
    out->operation.type = type;
    COPY_ID(out->agent_id, agent->value);
    return 0;
}

static int read_reserve(const Mesos__V1__Master__Call__ReserveResources *m,
                        struct mu_order *out,
                        struct mu_error *err)
{
    /* `source` names the resources before the change. Muster supports only unreserved
     * resources here. A missing `source` also means unreserved resources. */
    for (size_t i = 0; i < m->n_source; i++) {
        const Mesos__V1__Resource *r = m->source[i];
        if (r->n_reservations > 0 || r->reservation != NULL ||
            strcmp(r->role, "*") != 0) {
            return mu_fail(err, MU_E_UNSUPPORTED,
                           "This version cannot change a reservation. Unreserve the "
                           "resources first, and leave out 'source'");
        }
    }
    return read_operation(MU_OPERATION_RESERVE, m->agent_id, m->resources, m->n_resources,
                          out, err);
}

/* ---- maintenance ---- */

static int read_machines(Mesos__V1__MachineID *const *v,
                         size_t count,
                         struct mu_machines *out,
                         struct mu_error *err)
{
    if (count == 0) {
        return mu_fail(err, MU_E_INVALID, "List of machines is empty");
    }
    for (size_t i = 0; i < count; i++) {
        machines_add(out, v[i]->hostname, v[i]->ip);
    }
    return check_count(count, "machines", err);
}

static int read_reactivation(const Mesos__V1__Master__Call__ReactivateAgent *m,
                             struct mu_order *out,
                             struct mu_error *err)
{
    COPY_ID(out->agent_id, m->agent_id->value);
    if (m->machine != NULL) {
        out->type = MU_ORDER_CONFIRM_HOST;
        return read_machines(&m->machine, 1, &out->machines, err);
    }
    out->type = MU_ORDER_REACTIVATE;
    out->force = m->force != 0;
    return 0;
}

static int read_window(const Mesos__V1__Maintenance__Window *m,
                       struct maintenance *out,
                       struct mu_error *err)
{
    const Mesos__V1__DurationInfo *duration = m->unavailability->duration;
    if (m->n_machine_ids == 0) {
        return mu_fail(err, MU_E_INVALID,
                       "List of machines in the maintenance window is empty");
    }
    if (duration != NULL && duration->nanoseconds < 0) {
        return mu_fail(err, MU_E_INVALID, "Unavailability 'duration' is negative");
    }
    struct maintenance_window *w = maintenance_add_window(out);
    w->start_ns = m->unavailability->start->nanoseconds;
    w->duration_ns = duration != NULL ? (uint64_t)duration->nanoseconds : 0;
    return read_machines(m->machine_ids, m->n_machine_ids, &w->machines, err);
}

static int read_schedule(const Mesos__V1__Maintenance__Schedule *m,
                         struct mu_order *out,
                         struct mu_error *err)
{
    int status = check_count(m->n_windows, "windows", err);
    out->type = MU_ORDER_SCHEDULE;
    for (size_t i = 0; i < m->n_windows && status == 0; i++) {
        status = read_window(m->windows[i], &out->maintenance, err);
    }
    return status;
}

/* ---- draining ---- */

/* d may be NULL. */
static int read_period(const Google__Protobuf__Duration *d,
                       const char *name,
                       uint64_t *out_ms,
                       struct mu_error *err)
{
    if (d == NULL) {
        return 0;
    }
    if (d->seconds < 0 || d->nanos < 0) {
        return mu_fail(err, MU_E_INVALID, "'%s' is negative", name);
    }
    /* Limit the period to about 292 years, so that the nanoseconds do not overflow. */
    const int64_t longest_s = INT64_MAX / 1000000000 - 2;
    int64_t seconds = d->seconds < longest_s ? d->seconds : longest_s;
    *out_ms = (uint64_t)mesos_ms_from_ns(seconds * 1000000000 + (int64_t)d->nanos);
    return 0;
}

static int read_drain(const Mesos__V1__Master__Call__DrainAgent *m,
                      struct mu_order *out,
                      struct mu_error *err)
{
    out->type = MU_ORDER_DRAIN;
    out->mark_gone = m->mark_gone != 0;
    COPY_ID(out->agent_id, m->agent_id->value);
    out->has_grace = m->max_grace_period != NULL;
    out->has_deadline = m->deadline != NULL;
    out->has_lease = m->lease != NULL;
    if (out->has_lease && (out->has_grace || out->has_deadline || out->mark_gone)) {
        return mu_fail(err, MU_E_INVALID, "A drain with a 'lease' has no other settings");
    }
    int status =
        read_period(m->max_grace_period, "max_grace_period", &out->grace_ms, err);
    status = status < 0 ? status : read_period(m->lease, "lease", &out->lease_ms, err);
    return status < 0 ? status
                      : read_period(m->deadline, "deadline", &out->deadline_ms, err);
}

/* ---- all calls ---- */

static int
read_call(const Mesos__V1__Master__Call *c, struct mu_order *out, struct mu_error *err)
{
    switch ((int)c->type) { /* read-only calls never reach this function */
    case TYPE(TEARDOWN):
        out->type = MU_ORDER_TEARDOWN;
        COPY_ID(out->framework_id, c->teardown->framework_id->value);
        return 0;
    case TYPE(MARK_AGENT_GONE):
        out->type = MU_ORDER_MARK_GONE;
        COPY_ID(out->agent_id, c->mark_agent_gone->agent_id->value);
        return 0;
    case TYPE(UPDATE_WEIGHTS):
        return read_weights(c->update_weights, out, err);
    case TYPE(UPDATE_QUOTA):
        return mesos_quota_update_read(c->update_quota, out, err);
    case TYPE(SET_QUOTA):
        return mesos_quota_request_read(c->set_quota->quota_request, out, err);
    case TYPE(REMOVE_QUOTA):
        out->type = MU_ORDER_REMOVE_QUOTA;
        (void)role_quotas_add(&out->quotas, c->remove_quota->role);
        return 0;
    case TYPE(RESERVE_RESOURCES):
        return read_reserve(c->reserve_resources, out, err);
    case TYPE(UNRESERVE_RESOURCES):
        return read_operation(MU_OPERATION_UNRESERVE, c->unreserve_resources->agent_id,
                              c->unreserve_resources->resources,
                              c->unreserve_resources->n_resources, out, err);
    case TYPE(CREATE_VOLUMES):
        return read_operation(MU_OPERATION_CREATE, c->create_volumes->agent_id,
                              c->create_volumes->volumes, c->create_volumes->n_volumes,
                              out, err);
    case TYPE(DESTROY_VOLUMES):
        return read_operation(MU_OPERATION_DESTROY, c->destroy_volumes->agent_id,
                              c->destroy_volumes->volumes, c->destroy_volumes->n_volumes,
                              out, err);
    case TYPE(GROW_VOLUME):
        return read_resize(MU_OPERATION_GROW, c->grow_volume->agent_id,
                           mesos_grow_read(c->grow_volume->volume,
                                           c->grow_volume->addition, &out->operation,
                                           err),
                           out, err);
    case TYPE(SHRINK_VOLUME):
        return read_resize(MU_OPERATION_SHRINK, c->shrink_volume->agent_id,
                           mesos_shrink_read(c->shrink_volume->volume,
                                             c->shrink_volume->subtract, &out->operation,
                                             err),
                           out, err);
    case TYPE(UPDATE_MAINTENANCE_SCHEDULE):
        return read_schedule(c->update_maintenance_schedule->schedule, out, err);
    case TYPE(START_MAINTENANCE):
        out->type = MU_ORDER_TAKE_DOWN;
        return read_machines(c->start_maintenance->machines,
                             c->start_maintenance->n_machines, &out->machines, err);
    case TYPE(STOP_MAINTENANCE):
        out->type = MU_ORDER_BRING_UP;
        return read_machines(c->stop_maintenance->machines,
                             c->stop_maintenance->n_machines, &out->machines, err);
    case TYPE(DRAIN_AGENT):
        return read_drain(c->drain_agent, out, err);
    case TYPE(DEACTIVATE_AGENT):
        out->type = MU_ORDER_DEACTIVATE;
        COPY_ID(out->agent_id, c->deactivate_agent->agent_id->value);
        return 0;
    case TYPE(REACTIVATE_AGENT):
        return read_reactivation(c->reactivate_agent, out, err);
    default:
        return mu_fail(err, MU_E_UNSUPPORTED, "This version does not know the call");
    }
}

int mesos_order_read(const Mesos__V1__Master__Call *call,
                     struct mu_order *out,
                     struct mu_error *err)
{
    struct mu_order o = {0};
    int status = read_call(call, &o, err);
    if (status < 0) {
        mu_order_release(&o);
        return status;
    }
    *out = o;
    return 0;
}
