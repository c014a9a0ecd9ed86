/* Reports the master's metrics, most of them under their Mesos names. Counters last as
 * long as the process. Gauges are computed from the current leadership. */
#include "master/machine/metrics.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "domain/quantities.h"
#include "master/machine/agents/agents.h"
#include "master/machine/framework_metrics.h"
#include "master/machine/master.h"
#include "master/machine/offers/allocator/roles.h"
#include "master/machine/structs.h"

/* ---- metrics of roles ---- */

/* The allocator's metrics of each role, under the names of Mesos:
 * "allocator/mesos/roles/ROLE/shares/dominant". The metrics of a role disappear when the
 * role has no frameworks, child roles, weight, quota or reservations. */

/* At most this many roles are reported, the oldest first. */
#define ROLE_METRICS_MAX 10000u

struct role_out {
    mu_metric_cb cb;
    void *arg;
    const struct allocator *al;
};

/* Report the role's dominant share: the largest fraction of any resource that the role
 * holds, from 0 to 1. As in Mesos, the share is divided by the role's weight. */
static void put_share(const struct role_out *o, const struct alloc_role *role)
{
    char name[512];
    (void)snprintf(name, sizeof(name), "allocator/mesos/roles/%s/shares/dominant",
                   role->name);
    double share = (double)quantities_share_ppb(&role->held, &o->al->total) / 1e9;
    o->cb(o->arg, name, share * ALLOC_WEIGHT_ONE / (double)role->weight_milli);
}

static void put_filters(const struct role_out *o, const struct alloc_role *role)
{
    char name[512];
    (void)snprintf(name, sizeof(name), "allocator/mesos/offer_filters/roles/%s/active",
                   role->name);
    o->cb(o->arg, name, (double)role->filters);
}

static void put_quantity(const struct role_out *o,
                         const struct alloc_role *role,
                         size_t place,
                         const char *what,
                         int64_t milli)
{
    char name[1024];
    (void)snprintf(name, sizeof(name), "allocator/mesos/quota/roles/%s/resources/%s/%s",
                   role->name, o->al->names->v[place], what);
    o->cb(o->arg, name, (double)milli / 1000);
}

/* A resource is reported if the quota names it. */
static void put_quota(const struct role_out *o, const struct alloc_role *role)
{
    const struct alloc_quota *q = &role->quota;
    for (size_t i = 0; q->is_set && i < o->al->names->count; i++) {
        int64_t guarantee = quantities_get(&q->guarantee, i);
        bool is_limited = i < q->limit.count && q->limit.v[i] != INT64_MAX;
        if (guarantee > 0) {
            put_quantity(o, role, i, "guarantee", guarantee);
        }
        if (is_limited) {
            put_quantity(o, role, i, "limit", q->limit.v[i]);
        }
        if (guarantee > 0 || is_limited) {
            put_quantity(o, role, i, "offered_or_allocated",
                         quantities_get(&role->held, i));
        }
    }
}

/* Call cb for each metric. This iterates once over all roles. */
static void master_role_metrics(const struct master *m, mu_metric_cb cb, void *arg)
{
    if (m->leadership == NULL) {
        return;
    }
    const struct role_out o = {cb, arg, &m->leadership->allocator};
    size_t count = 0;
    mu_list_each (const struct alloc_role, role, &o.al->roles, all) {
        /* The root has no name. */
        if (role->name != NULL && count++ < ROLE_METRICS_MAX) {
            put_share(&o, role);
            put_filters(&o, role);
            put_quota(&o, role);
        }
    }
}

/* ---- the master's metrics ---- */

/* The receiver of the metrics. */
struct out {
    mu_metric_cb cb;
    void *arg;
};

/* The names of Mesos begin with "master/". */
static void put(const struct out *o, const char *name, double value)
{
    char full[192];
    (void)snprintf(full, sizeof(full), "master/%s", name);
    o->cb(o->arg, full, value);
}

static void put_counters(const struct master *m, const struct out *o)
{
    static const char *const names[MASTER_COUNTERS] = {
#define MASTER_COUNTER_NAME(constant, name) [COUNT_##constant] = (name),
        MASTER_COUNTER_LIST(MASTER_COUNTER_NAME)
#undef MASTER_COUNTER_NAME
    };
    for (size_t i = 0; i < MASTER_COUNTERS; i++) {
        put(o, names[i], (double)m->counters[i]);
    }
    /* Older versions of Mesos use these names for agents that did not answer pings. */
    put(o, "slave_shutdowns_scheduled", (double)m->counters[COUNT_UNREACHABLE_SCHEDULED]);
    put(o, "slave_shutdowns_completed", (double)m->counters[COUNT_UNREACHABLE_COMPLETED]);
    put(o, "slave_shutdowns_canceled", (double)m->counters[COUNT_UNREACHABLE_CANCELED]);
}

static void put_messages(const struct master *m, const struct out *o)
{
    static const struct {
        uint32_t type;
        const char *name;
    } messages[] = {
        {MU_MSG_SUBSCRIBE, "messages_register_framework"},
        {MU_MSG_TEARDOWN, "messages_unregister_framework"},
        {MU_MSG_DEACTIVATE, "messages_deactivate_framework"},
        {MU_MSG_KILL, "messages_kill_task"},
        {MU_MSG_ACKNOWLEDGE, "messages_status_update_acknowledgement"},
        {MU_MSG_ACCEPT, "messages_launch_tasks"},
        {MU_MSG_DECLINE, "messages_decline_offers"},
        {MU_MSG_REQUEST, "messages_resource_request"},
        {MU_MSG_REVIVE, "messages_revive_offers"},
        {MU_MSG_SUPPRESS, "messages_suppress_offers"},
        {MU_MSG_RECONCILE, "messages_reconcile_tasks"},
        {MU_MSG_REGISTER, "messages_register_slave"},
        {MU_MSG_REREGISTER, "messages_reregister_slave"},
        {MU_MSG_UNREGISTER, "messages_unregister_slave"},
        {MU_MSG_STATUS_UPDATE, "messages_status_update"},
        {MU_MSG_EXECUTOR_EXITED, "messages_exited_executor"},
        {MU_MSG_OPERATION_STATUS, "messages_operation_status_update"},
        {MU_MSG_ACK_OPERATION, "messages_operation_status_update_acknowledgement"},
        {MU_MSG_RECONCILE_OPERATIONS, "messages_reconcile_operations"},
    };
    for (size_t i = 0; i < MU_COUNT_OF(messages); i++) {
        put(o, messages[i].name, (double)m->messages[messages[i].type]);
    }
}

/* Messages to and from executors both have the type EXECUTOR_DATA, so m->messages cannot
 * tell them apart. Each direction has its own counters. */
static void put_data(const struct master *m, const struct out *o)
{
    put(o, "messages_framework_to_executor",
        (double)(m->counters[COUNT_VALID_DATA_DOWN] +
                 m->counters[COUNT_INVALID_DATA_DOWN]));
    put(o, "messages_executor_to_framework",
        (double)(m->counters[COUNT_VALID_DATA_UP] + m->counters[COUNT_INVALID_DATA_UP]));
}

/* Convert the name of the state: "TASK_RUNNING" becomes "tasks_running". */
static void put_state(const struct out *o, enum mu_task_state state, double value)
{
    char name[64];
    (void)snprintf(name, sizeof(name), "tasks_%s",
                   mu_task_state_name(state) + strlen("TASK_"));
    for (char *p = name; *p != '\0'; p++) {
        *p = (char)tolower((unsigned char)*p);
    }
    put(o, name, value);
}

static void put_tasks(const struct master *m, const struct out *o)
{
    static const enum mu_task_state gauges[] = {MU_TASK_STAGING, MU_TASK_STARTING,
                                                MU_TASK_RUNNING, MU_TASK_KILLING,
                                                MU_TASK_UNREACHABLE};
    for (size_t i = 0; i < MU_COUNT_OF(gauges); i++) {
        put_state(o, gauges[i],
                  m->leadership != NULL ? m->leadership->by_state[gauges[i]] : 0);
    }
    /* The terminal states are counters since the start of the process. They cannot be
     * gauges, because the master forgets old tasks that have ended. */
    for (uint32_t s = 0; s < MU_TASK_STATE_COUNT; s++) {
        if (mu_task_state_is_terminal(s)) {
            put_state(o, s, (double)m->terminal[s]);
        }
    }
}

/* Report how tasks have ended: "task_lost/source_master/reason_invalid_offers". */
static void put_ends(const struct master *m, const struct out *o)
{
    mu_map_foreach (e, &m->ends) {
        put(o, e->key, (double)*(const uint64_t *)e->value);
    }
}

/* Report how many agents have come back since the failover. */
static void put_returns(const struct master *m, const struct out *o)
{
    const struct leadership *l = m->leadership;
    put(o, "recovery_slaves_known", l != NULL ? l->failover.known : 0);
    put(o, "recovery_slaves_back", l != NULL ? l->failover.back : 0);
    put(o, "recovery_slaves_unnamed", l != NULL ? l->failover.unnamed : 0);
    put(o, "recovery_slave_removals_held",
        l != NULL && l->failover.is_held ? l->agents_in[AGENT_RECOVERED] : 0);
}

/* Report the number of operations in each state, for all types together and for each
 * type. */
static void put_operations(const struct master *m, const struct out *o)
{
    static const struct {
        uint32_t state;
        const char *name;
    } states[] = {
        {MU_OPERATION_PENDING, "pending"},
        {MU_OPERATION_RECOVERING, "recovering"},
        {MU_OPERATION_UNREACHABLE, "unreachable"},
        {MU_OPERATION_FINISHED, "finished"},
        {MU_OPERATION_FAILED, "failed"},
        {MU_OPERATION_ERROR, "error"},
        {MU_OPERATION_DROPPED, "dropped"},
        {MU_OPERATION_GONE_BY_OPERATOR, "gone_by_operator"},
    };
    static const char *const types[MASTER_OPERATION_TYPES] = {
        [0] = "", /* all */
        [MU_OPERATION_RESERVE] = "reserve/",
        [MU_OPERATION_UNRESERVE] = "unreserve/",
        [MU_OPERATION_CREATE] = "create/",
        [MU_OPERATION_DESTROY] = "destroy/",
        [MU_OPERATION_GROW] = "grow_volume/",
        [MU_OPERATION_SHRINK] = "shrink_volume/",
    };
    uint32_t counts[MASTER_OPERATION_TYPES][MU_OPERATION_STATE_COUNT] = {0};
    uint32_t totals[MASTER_OPERATION_TYPES] = {0};
    for (size_t t = 0; m->leadership != NULL && t < MASTER_OPERATION_TYPES; t++) {
        for (size_t s = 0; s < MU_OPERATION_STATE_COUNT; s++) {
            uint32_t count = m->leadership->operations[t][s];
            counts[t][s] = count;
            totals[t] += count;
            /* In leadership->operations, type 0 means "unknown type". In `counts` and
             * `totals`, it means "all types". */
            counts[0][s] += t > 0 ? count : 0;
            totals[0] += t > 0 ? count : 0;
        }
    }
    for (size_t t = 0; t < MASTER_OPERATION_TYPES; t++) {
        char name[64];
        for (size_t i = 0; types[t] != NULL && i < MU_COUNT_OF(states); i++) {
            (void)snprintf(name, sizeof(name), "operations/%s%s", types[t],
                           states[i].name);
            put(o, name, counts[t][states[i].state]);
        }
        if (types[t] != NULL) {
            (void)snprintf(name, sizeof(name), "operations/%stotal", types[t]);
            put(o, name, totals[t]);
        }
    }
}

struct sums {
    uint32_t connected, deactivated, disconnected; /* frameworks */
    /* Connected agents that an operator has deactivated or drained. */
    uint32_t deactivated_agents;
    /* These are doubles, because absurd amounts that agents report could overflow
     * integers. */
    double total[4], used[4], offered[4];
};

static const char *const resource_names[4] = {"cpus", "gpus", "mem", "disk"};

/* This runs for each agent, and one pass is cheaper than a search for each name. */
static void add_amounts(double sums[4], const struct mu_resources *all)
{
    for (size_t k = 0; k < all->count; k++) {
        const struct mu_resource *r = &all->v[k];
        for (size_t i = 0; r->scalar_milli != 0 && i < 4; i++) {
            const char *name = resource_names[i];
            if (r->name[0] == name[0] && strcmp(r->name, name) == 0) {
                sums[i] += (double)r->scalar_milli;
            }
        }
    }
}

static struct sums sum_up(const struct master *m)
{
    struct sums s = {0};
    if (m->leadership == NULL) {
        return s;
    }
    mu_map_foreach (e, &m->leadership->frameworks) {
        const struct master_framework *f = e->value;
        s.connected += f->state == FRAMEWORK_CONNECTED ? 1 : 0;
        s.deactivated += f->state == FRAMEWORK_CONNECTED && !f->alloc.is_active ? 1 : 0;
        s.disconnected += f->state == FRAMEWORK_DISCONNECTED ? 1 : 0;
    }
    mu_map_foreach (e, &m->leadership->agents) {
        const struct master_agent *a = e->value;
        s.deactivated_agents += a->state == AGENT_ACTIVE && a->drain.deactivated ? 1 : 0;
        /* Only the resources of registered agents are part of the cluster. */
        if (master_agent_is_registered(a)) {
            add_amounts(s.total, &a->info.resources);
            add_amounts(s.used, &a->used);
            add_amounts(s.offered, &a->offered);
        }
    }
    return s;
}

static void put_resources(const struct sums *s, const struct out *o)
{
    for (size_t i = 0; i < 4; i++) {
        char name[32];
        (void)snprintf(name, sizeof(name), "%s_total", resource_names[i]);
        /* Resources are stored in thousandths. */
        put(o, name, s->total[i] / 1000);
        (void)snprintf(name, sizeof(name), "%s_used", resource_names[i]);
        put(o, name, s->used[i] / 1000);
        (void)snprintf(name, sizeof(name), "%s_percent", resource_names[i]);
        put(o, name, s->total[i] > 0 ? s->used[i] / s->total[i] : 0);
        /* No agent has revocable resources, but dashboards ask for them. */
        static const char *const kinds[] = {"total", "used", "percent"};
        for (size_t k = 0; k < MU_COUNT_OF(kinds); k++) {
            (void)snprintf(name, sizeof(name), "%s_revocable_%s", resource_names[i],
                           kinds[k]);
            put(o, name, 0);
        }
    }
}

/* ---- the allocator and the registry ---- */

static void
put_allocator(const struct master *m, const struct sums *s, const struct out *o)
{
    o->cb(o->arg, "allocator/mesos/allocation_runs",
          m->leadership != NULL ? (double)m->leadership->allocator.runs : 0);
    o->cb(o->arg, "allocator/mesos/allocation_run_ms", m->run_ms);
    samples_report(&m->runs, "allocator/mesos/allocation_run_ms", o->cb, o->arg);
    o->cb(o->arg, "allocator/mesos/allocation_run_latency_ms", m->latency_ms);
    samples_report(&m->latencies, "allocator/mesos/allocation_run_latency_ms", o->cb,
                   o->arg);
    for (size_t i = 0; i < 4; i++) {
        char name[80];
        (void)snprintf(name, sizeof(name), "allocator/mesos/resources/%s/total",
                       resource_names[i]);
        o->cb(o->arg, name, s->total[i] / 1000);
        (void)snprintf(name, sizeof(name),
                       "allocator/mesos/resources/%s/offered_or_allocated",
                       resource_names[i]);
        o->cb(o->arg, name, (s->used[i] + s->offered[i]) / 1000);
    }
}

static void put_registry(const struct master *m, const struct out *o)
{
    o->cb(o->arg, "registrar/queued_operations",
          m->leadership != NULL ? (double)m->leadership->commits.count : 0);
    o->cb(o->arg, "registrar/state_fetch_ms", m->fetch_ms);
    o->cb(o->arg, "registrar/state_store_ms", m->store_ms);
    samples_report(&m->stores, "registrar/state_store_ms", o->cb, o->arg);
}

void master_metrics(const struct master *m, mu_metric_cb cb, void *arg)
{
    const struct out o = {cb, arg};
    static const uint32_t none[AGENT_STATES] = {0};
    const uint32_t *in = m->leadership != NULL ? m->leadership->agents_in : none;
    struct sums s = sum_up(m);
    put(&o, "elected", m->mode == MASTER_LEADING ? 1 : 0);
    put(&o, "outstanding_offers",
        m->leadership != NULL ? (double)m->leadership->offers.count : 0);
    put(&o, "kills_waiting",
        m->leadership != NULL ? (double)m->leadership->holds.count : 0);
    put(&o, "slaves_connected", in[AGENT_ACTIVE]);
    put(&o, "slaves_active", in[AGENT_ACTIVE] - s.deactivated_agents);
    put(&o, "slaves_disconnected", in[AGENT_DISCONNECTED]);
    put(&o, "slaves_inactive", in[AGENT_DISCONNECTED] + s.deactivated_agents);
    put(&o, "slaves_unreachable", in[AGENT_UNREACHABLE]);
    put(&o, "slaves_recovered", in[AGENT_RECOVERED]);
    put(&o, "slaves_gone", in[AGENT_GONE]);
    put_returns(m, &o);
    put(&o, "frameworks_connected", s.connected);
    put(&o, "frameworks_active", s.connected - s.deactivated);
    put(&o, "frameworks_disconnected", s.disconnected);
    put(&o, "frameworks_inactive", s.disconnected + s.deactivated);
    put_tasks(m, &o);
    put_ends(m, &o);
    put_resources(&s, &o);
    put_counters(m, &o);
    put_messages(m, &o);
    put_data(m, &o);
    put_operations(m, &o);
    put_allocator(m, &s, &o);
    put_registry(m, &o);
    master_framework_metrics(m, cb, arg);
    master_role_metrics(m, cb, arg);
}
