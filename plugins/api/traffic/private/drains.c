#include "private/drains.h"

#include "kit/alloc.h"
#include "transit/sysctl.h"

enum {
    /* Each count reads all flows of the host, so the pause doubles. */
    FIRST_PAUSE_MS = 10,
    LONGEST_PAUSE_MS = 320,
    /* The kernel remembers a vanished client for days, and it would hold up each release.
     */
    ABANDONED_S = 600,
    /* Only a flow that is established and acknowledged has a longer timeout. */
    UNSETTLED_TIMEOUT_S = 300
};

enum leaver_state {
    LEAVER_NEW,      /* the rules may still lead to it */
    LEAVER_COUNTING, /* its first round runs */
    LEAVER_REPORTED
};

struct flow_end {
    char s[sizeof(struct trf_ip) + sizeof(":65535")];
};

struct direct_leaver {
    enum leaver_state state;
    uint64_t mark; /* the table's last one without this withdrawal */
    uint32_t count;
    /* Its known TCP ports. No stop waits for the connections to other ports. */
    size_t end_count;
    struct flow_end ends[];
};

static struct flow_end format_flow_end(uint32_t address, uint16_t port)
{
    struct flow_end end;
    (void)snprintf(end.s, sizeof(end.s), "%s:%u", trf_ip_format(address).s, port);
    return end;
}

static struct direct_leaver *create_direct_leaver(const struct svc_instance *i)
{
    struct direct_leaver *l =
        plug_alloc_array(1, sizeof(*l) + i->endpoint_count * sizeof(*l->ends));
    for (size_t k = 0; k < i->endpoint_count; k++) {
        const struct svc_endpoint *e = &i->endpoints[k];
        if (strcmp(e->service, i->service) == 0 &&
            strncmp(e->port_id, SVC_UDP_PREFIX, strlen(SVC_UDP_PREFIX)) != 0) {
            l->ends[l->end_count++] =
                format_flow_end(trf_ip_parse(i->container_ip), e->port);
        }
    }
    return l;
}

/* ---- on the worker ---- */

struct flow_census {
    struct mu_map *counts;
    int64_t full_timeout_s; /* negative: not known */
};

static bool count_flow(void *arg, const struct trf_flow *flow)
{
    const struct flow_census *c = arg;
    bool is_abandoned = flow->timeout_s > UNSETTLED_TIMEOUT_S &&
                        c->full_timeout_s - flow->timeout_s > ABANDONED_S;
    /* The flows of HAProxy and of checks are not translated. */
    if (flow->is_open && !is_abandoned && flow->address != flow->translated_address) {
        uint32_t *count = mu_map_get(
            c->counts,
            format_flow_end(flow->translated_address, flow->translated_port).s);
        if (count != NULL) {
            ++*count;
        }
    }
    return false;
}

static void count_flows(void *arg)
{
    struct prv_drains *d = arg;
    struct flow_census c = {
        &d->counts, trf_sysctl_get("netfilter/nf_conntrack_tcp_timeout_established")};
    /* It forgets none. The filter reports a kernel that does not list its flows. */
    (void)trf_flows_forget(count_flow, &c);
}

/* ---- a round: wait for the rules, count, report ---- */

static void free_values(struct mu_map *map)
{
    mu_map_foreach (e, map) {
        free(e->value);
    }
    mu_map_release(map);
}

static void on_round_due(void *arg);

static void settle_drains(struct prv_drains *d)
{
    const struct mu_host *host = d->table->host;
    uint64_t limit = UINT64_MAX;
    mu_map_foreach (e, &d->leavers) {
        const struct direct_leaver *l = e->value;
        limit = l->state != LEAVER_REPORTED && l->mark < limit ? l->mark : limit;
    }
    trf_table_limit_marks(d->table, limit);
    host->timer_cancel(host, mu_steal(&d->timer));
    if (!d->is_in_round && d->leavers.count > 0) {
        d->timer = host->timer_start(host, limit != UINT64_MAX ? 0 : d->pause_ms,
                                     on_round_due, d);
    }
}

static void on_flows_counted(void *arg)
{
    struct prv_drains *d = arg;
    if (d->filter == NULL) {
        return;
    }
    mu_map_foreach_safe (e, &d->leavers) {
        struct direct_leaver *l = e->value;
        if (l->state == LEAVER_NEW) {
            continue;
        }
        uint32_t count = 0;
        for (size_t k = 0; k < l->end_count; k++) {
            count += *(const uint32_t *)mu_map_get(&d->counts, l->ends[k].s);
        }
        if (l->state == LEAVER_COUNTING || count != l->count) {
            trf_table_direct_connections(d->table, e->key, count);
        }
        l->state = LEAVER_REPORTED;
        l->count = count;
        if (count == 0) {
            free(mu_map_remove(&d->leavers, e->key));
        }
    }
    free_values(&d->counts);
    d->is_in_round = false;
    d->pause_ms = d->pause_ms < LONGEST_PAUSE_MS ? 2 * d->pause_ms : d->pause_ms;
    settle_drains(d);
}

static void on_rules_in_effect(void *arg)
{
    struct prv_drains *d = arg;
    if (d->filter != NULL) {
        plug_jobs_work(&d->jobs, count_flows, on_flows_counted, d);
    }
}

static void on_round_due(void *arg)
{
    struct prv_drains *d = arg;
    bool has_new = false;
    d->timer = NULL;
    d->is_in_round = true;
    mu_map_foreach (e, &d->leavers) {
        struct direct_leaver *l = e->value;
        if (l->state == LEAVER_NEW) {
            l->state = LEAVER_COUNTING;
            has_new = true;
        }
        for (size_t k = 0; k < l->end_count; k++) {
            free(mu_map_put(&d->counts, l->ends[k].s, PLUG_NEW(uint32_t)));
        }
    }
    if (has_new) {
        d->pause_ms = FIRST_PAUSE_MS;
        prv_filter_sync(d->filter, on_rules_in_effect, d);
    } else {
        on_rules_in_effect(d);
    }
}

/* ---- the owner's calls ---- */

void prv_drains_begin(struct prv_drains *d,
                      struct trf_table *table,
                      struct prv_filter *filter)
{
    d->table = table;
    d->filter = filter;
    d->jobs.host = table->host;
    mu_map_foreach (e, &table->copy.table.services) {
        prv_drains_service(d, NULL, e->value);
    }
}

void prv_drains_service(struct prv_drains *d,
                        const struct svc_service *before,
                        const struct svc_service *after)
{
    /* A service that goes back to the proxy keeps its open connections. */
    if (after == NULL && before != NULL) {
        (void)mu_map_remove(&d->services, before->id);
    } else if (after != NULL && (after->direct_peers || after->direct_clients)) {
        mu_map_put(&d->services, after->id, d);
    }
}

void prv_drains_instance(struct prv_drains *d,
                         const struct svc_instance *before,
                         const struct svc_instance *after)
{
    const struct svc_instance *either = after != NULL ? after : before;
    if (d->filter == NULL || either == NULL) {
        return;
    }
    mu_auto_free struct direct_leaver *old = mu_map_remove(&d->leavers, either->id);
    /* A host outside the network has no such flows, and may be unable to set rules. */
    if (d->table->private_range.prefix_bits != 0 && after != NULL &&
        after->state == SVC_LEAVING && after->member != NULL &&
        after->container_ip != NULL && after->service != NULL &&
        mu_map_get(&d->services, after->service) != NULL) {
        struct direct_leaver *l = create_direct_leaver(after);
        l->mark = old != NULL && old->state != LEAVER_REPORTED ? old->mark
                                                               : d->table->last_mark;
        mu_map_put(&d->leavers, after->id, l);
        settle_drains(d);
    } else if (old != NULL) {
        settle_drains(d);
    }
}

void prv_drains_report_again(struct prv_drains *d)
{
    if (d->filter != NULL) {
        mu_map_foreach (e, &d->table->copy.table.instances) {
            prv_drains_instance(d, e->value, e->value);
        }
    }
}

void prv_drains_close(struct prv_drains *d, mu_cb closed_cb, void *arg)
{
    d->filter = NULL;
    free_values(&d->leavers);
    settle_drains(d);
    plug_jobs_wait(&d->jobs, closed_cb, arg);
}

void prv_drains_release(struct prv_drains *d)
{
    free_values(&d->counts);
    mu_map_release(&d->services);
}
