#include "private/calls.h"

#include "addresses.h"
#include "kit/alloc.h"
#include "private/chains.h"
#include "services/reach.h"

enum { ROUND_MS = 1000 };

/* The addresses as the client wrote them. */
struct call_ends {
    uint32_t from, to;
};
struct call_key {
    char s[sizeof("ffffffff ffffffff")];
};

static struct call_key format_call_key(uint32_t from, uint32_t to)
{
    struct call_key key;
    (void)snprintf(key.s, sizeof(key.s), "%x %x", from, to);
    return key;
}

static void add_call(void *map, uint32_t from, uint32_t to)
{
    const struct call_ends ends = {from, to};
    free(mu_map_put(map, format_call_key(from, to).s, plug_copy(&ends, sizeof(ends))));
}

static void release_calls(struct mu_map *map)
{
    mu_map_foreach (e, map) {
        free(e->value);
    }
    mu_map_release(map);
}

/* ---- on the worker ---- */

static bool is_in_range(struct trf_range range, uint32_t address)
{
    return range.prefix_bits != 0 && trf_range_has(range, address);
}

static bool is_forbidden_flow(void *arg, const struct trf_flow *flow)
{
    struct prv_calls_round *r = arg;
    if (r->reads_flows && (is_in_range(r->range, flow->address) ||
                           is_in_range(r->service_range, flow->address))) {
        add_call(&r->open, flow->source, flow->address);
    }
    return mu_map_get(&r->forbidden, format_call_key(flow->source, flow->address).s) !=
           NULL;
}

/* The filter reports a kernel that lacks the rules, or does not list its flows. */
static void ask_kernel_for_calls(void *arg)
{
    struct prv_calls_round *r = &((struct prv_calls *)arg)->round;
    /* The rules may be new, and their counter may have reached the same number. */
    uint64_t counted = trf_packets_count(PRV_TABLE, PRV_NEW_CALLS);
    if (counted != r->counted || r->reads_flows) {
        r->counted = counted;
        (void)trf_pairs_each(PRV_TABLE, PRV_CALLS, add_call, &r->noted);
    }
    if (r->reads_flows || r->forbidden.count > 0) {
        (void)trf_flows_forget(is_forbidden_flow, r);
        release_calls(&r->forbidden);
    }
    /* Hosts reach everything. */
    mu_map_foreach_safe (e, &r->open) {
        uint32_t from = ((const struct call_ends *)e->value)->from;
        if (!trf_range_has(r->range, from) && trf_address_is_local(from)) {
            free(mu_map_remove(&r->open, e->key));
        }
    }
}

/* ---- on the loop ---- */

static void send_call(const struct prv_calls *c, const char *call, bool passes)
{
    size_t len = strcspn(call, " ");
    mu_auto_free char *caller = plug_copy(call, len);
    if (c->table->feed != NULL) {
        trf_feed_send(c->table->feed, &(struct svc_line){.type = SVC_LINE_CALL,
                                                         .id = caller,
                                                         .service_id = call + len + 1,
                                                         .passes = passes});
    }
}

static void judge_call(struct prv_calls *c, const struct call_ends *ends, bool is_open)
{
    const char *to = prv_filter_member_at(c->filter, ends->to);
    const char *from = NULL;
    if (trf_range_has(c->round.range, ends->from)) {
        from = prv_filter_member_at(c->filter, ends->from);
        if (from == NULL) {
            return; /* a host, or a task that its own host judges */
        }
    }
    const struct svc_service *s =
        to != NULL
            ? mu_map_get_len(&c->table->copy.table.services, to, svc_member_id_len(to))
            : NULL;
    if (s == NULL) {
        return;
    }
    const char *caller = from != NULL ? from : SVC_BRIDGES;
    mu_auto_free char *call =
        plug_format("%.*s %s", (int)svc_member_id_len(caller), caller, s->id);
    if (svc_needs_exemption(from, to, s)) {
        if (mu_map_put(&c->exempt, call, c) == NULL) {
            send_call(c, call, true);
        }
    } else if (svc_rule_between(from, to, s) == SVC_RULE_NOT_LISTED) {
        if (!is_open) {
            send_call(c, call, false);
        } else if (s->is_of_project) {
            add_call(&c->round.forbidden, ends->from, ends->to);
        }
    }
}

static void on_calls_due(void *arg);

static void plan_calls(struct prv_calls *c)
{
    const struct mu_host *host = c->table->host;
    bool is_urgent = c->wants_flows || c->round.forbidden.count > 0;
    host->timer_cancel(host, c->timer);
    c->timer = host->timer_start(host, is_urgent ? 0 : ROUND_MS, on_calls_due, c);
}

static void on_calls_read(void *arg)
{
    struct prv_calls *c = arg;
    if (c->filter == NULL) {
        return;
    }
    mu_map_foreach (e, &c->round.noted) {
        judge_call(c, e->value, false);
    }
    mu_map_foreach (e, &c->round.open) {
        judge_call(c, e->value, true);
    }
    release_calls(&c->round.noted);
    release_calls(&c->round.open);
    if (c->round.reads_flows) {
        mu_map_foreach (e, &c->exempt) {
            send_call(c, e->key, true);
        }
    }
    if (c->round_probe != 0 && c->table->feed != NULL) {
        trf_feed_send(c->table->feed, &(struct svc_line){.type = SVC_LINE_ALL_CALLS,
                                                         .probe = c->round_probe});
    }
    plan_calls(c);
}

static void read_calls(void *arg)
{
    struct prv_calls *c = arg;
    if (c->filter != NULL) {
        plug_jobs_work(&c->jobs, ask_kernel_for_calls, on_calls_read, c);
    }
}

static void on_calls_due(void *arg)
{
    struct prv_calls *c = arg;
    c->timer = NULL;
    c->round.range = c->table->private_range;
    if (c->round.range.prefix_bits == 0) {
        c->timer = c->table->host->timer_start(c->table->host, ROUND_MS, on_calls_due, c);
        return;
    }
    c->round.reads_flows = c->wants_flows;
    c->round_probe = c->wants_flows ? c->probe : 0;
    c->wants_flows = false;
    /* The rules note each connection that begins after they are in effect. */
    if (c->round.reads_flows) {
        prv_filter_sync(c->filter, read_calls, c);
    } else {
        read_calls(c);
    }
}

static void want_flows(struct prv_calls *c)
{
    c->wants_flows = true;
    if (c->timer != NULL) {
        plan_calls(c);
    }
}

/* ---- the owner's calls ---- */

void prv_calls_begin(struct prv_calls *c,
                     struct trf_table *table,
                     struct prv_filter *filter,
                     struct trf_range service_range)
{
    c->table = table;
    c->filter = filter;
    c->jobs.host = table->host;
    c->round.service_range = service_range;
    plan_calls(c);
}

void prv_calls_service(struct prv_calls *c,
                       const struct svc_service *before,
                       const struct svc_service *after)
{
    if (before != NULL && after != NULL && after->is_of_project &&
        !svc_same_policy(before, after)) {
        want_flows(c);
    }
}

void prv_calls_report_all(struct prv_calls *c, uint64_t probe)
{
    c->probe = probe;
    /* Each leader counts anew. */
    c->round_probe = probe != 0 ? c->round_probe : 0;
    want_flows(c);
}

void prv_calls_close(struct prv_calls *c, mu_cb closed_cb, void *arg)
{
    c->filter = NULL;
    c->table->host->timer_cancel(c->table->host, mu_steal(&c->timer));
    plug_jobs_wait(&c->jobs, closed_cb, arg);
}

void prv_calls_release(struct prv_calls *c)
{
    release_calls(&c->round.noted);
    release_calls(&c->round.open);
    release_calls(&c->round.forbidden);
    mu_map_release(&c->exempt);
}
