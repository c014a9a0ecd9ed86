#include "private/filter.h"

#include "addresses.h"
#include "kit/alloc.h"
#include "kit/jobs.h"
#include "private/chains.h"
#include "private/engine_rules.h"
#include "private/forwarding.h"
#include "private/rules.h"
#include "program.h"
#include "table_watch.h"

#define SCRIPT_MAX (SIZE_MAX / 2)

enum {
    GATHER_MS = 5,
    CHECK_MS = 500,
    RETRY_MS = 2000,
    SLOW_CHECK_MS = 10000, /* for the list of all links, and for iptables-legacy */
    DETOUR_MS = 600000,    /* a detour is a problem for so long */
    WALLED_PACKETS = 3     /* fewer may be between the two counters */
};

struct waiter {
    mu_cb cb;
    void *arg;
};

/* The worker owns this while it runs. */
struct kernel_side {
    struct prv_change change; /* without a script: the tables are not needed */
    struct trf_range range, guarded_range;
    bool is_slow_check;

    char *host_rules; /* the part of the script that depends on the host's links */
    int rule_count, iptables_count;
    unsigned script_count; /* of those that the watch has not been told of */
    uint64_t passed, arrived_at_last_pass;
    uint64_t stuck, detours; /* the counters of those chains */
    bool has_new_detour;
    bool must_rewrite, was_removed, is_walled;
    int status, flows_status, iptables_status;
    struct mu_error error, iptables_error;
    struct prv_engine_rules engine;
};

struct prv_filter {
    const struct mu_host *host;
    prv_filter_problem_cb problem_cb;
    void *arg;
    struct plug_jobs jobs;
    struct mu_timer *timer;
    struct trf_table_watch *watch;
    uint64_t due_ms, slow_check_ms, detour_end_ms;
    struct prv_rules_options options;
    struct prv_rules *rules; /* NULL: it is made anew for the next script */
    struct mu_map leases; /* address -> member, or "" if the rules must learn its end */
    struct waiter *waiters;
    size_t waiter_count, waiter_cap, served_count;
    bool is_started, is_working, has_changed, is_active, has_problem;
    bool is_closing, must_remove;
    mu_cb closed_cb;
    void *closed_arg;
    struct kernel_side kernel;
};

/* ---- on the worker ---- */

static int run_nft(struct kernel_side *k, const char *script)
{
    int rc = trf_program_run((const char *const[]){"nft", "-f", "-", NULL}, script, NULL,
                             &k->error);
    k->script_count += rc == 0;
    return rc;
}

static char *format_host_rules(const struct kernel_side *k)
{
    MU_AUTO_BUF(outer, SCRIPT_MAX);
    /* After an error, no bridge could be told from one that leads to other machines. */
    if (trf_outer_bridges(&outer) < 0) {
        return NULL;
    }
    bool is_no_router = k->range.prefix_bits != 0 && prv_forwarding_is_ours();
    return plug_format("%s%s%s%s",
                       outer.len > 0 ? "add element ip " PRV_TABLE " outer { " : "",
                       mu_buf_str(&outer), outer.len > 0 ? "}\n" : "",
                       is_no_router ? PRV_BE_NO_ROUTER : "");
}

static int rewrite_tables(struct kernel_side *k)
{
    free(k->host_rules);
    k->host_rules = format_host_rules(k);
    if (k->host_rules == NULL) {
        return mu_fail(&k->error, MU_E_UNAVAILABLE,
                       "the kernel does not list its links. Check this host");
    }
    mu_auto_free char *script = plug_format("%s%s", k->change.script, k->host_rules);
    int rc = run_nft(k, script);
    k->rule_count = trf_rules_count(PRV_TABLE);
    k->passed = k->arrived_at_last_pass = 0;
    k->stuck = k->detours = 0;
    k->is_walled = false;
    return rc;
}

/* Returns false if the tables must be rewritten. */
static bool change_tables(struct kernel_side *k)
{
    /* The watch may be missing, or may have overflowed. A count of 0 after nft has
     * succeeded means a flush in that very moment. */
    k->was_removed = k->rule_count <= 0 || trf_rules_count(PRV_TABLE) != k->rule_count;
    if (k->was_removed) {
        return false;
    }
    mu_auto_free char *host_rules = k->is_slow_check ? format_host_rules(k) : NULL;
    return (host_rules == NULL || strcmp(host_rules, k->host_rules) == 0) &&
           (k->change.script[0] == '\0' || run_nft(k, k->change.script) == 0);
}

static void watch_firewalls(struct kernel_side *k)
{
    /* The usual iptables keeps its rules in this table. A run of it costs far more. */
    int count = trf_rules_count("filter");
    bool has_changed = count != k->iptables_count;
    if (has_changed || k->is_slow_check) {
        k->iptables_status = prv_forwarding_pass_iptables(&k->iptables_error);
        k->iptables_count = trf_rules_count("filter");
        /* Look again if anything has changed meanwhile, even if that was our rule. */
        k->iptables_count = k->iptables_count == count ? count : -1;
    }
    uint64_t arrived = trf_packets_count(PRV_TABLE, "arrived");
    uint64_t passed = trf_packets_count(PRV_TABLE, "passed");
    if (passed != k->passed || has_changed || arrived < k->arrived_at_last_pass) {
        k->passed = passed;
        k->arrived_at_last_pass = arrived;
    }
    k->is_walled = arrived - k->arrived_at_last_pass >= WALLED_PACKETS;
}

static bool is_ended(void *arg, const struct trf_flow *flow)
{
    return prv_change_ends_flow(arg, flow);
}

static bool is_stuck(void *arg, const struct trf_flow *flow)
{
    (void)arg;
    return flow->mark == PRV_DIRECT_MARK && !flow->is_answered;
}

static void watch_direct_flows(struct kernel_side *k)
{
    uint64_t stuck = trf_packets_count(PRV_TABLE, "stuck");
    if (stuck != k->stuck) {
        k->stuck = stuck;
        k->flows_status = trf_flows_forget(is_stuck, NULL);
    }
    uint64_t detours = trf_packets_count(PRV_TABLE, "detours");
    k->has_new_detour |= detours > k->detours;
    k->detours = detours;
}

static void remove_all(void *arg)
{
    struct kernel_side *k = arg;
    prv_forwarding_remove();
    prv_engine_rules_remove(&k->engine);
    k->status = trf_rules_count(PRV_TABLE) > 0 ? run_nft(k, PRV_DELETE_TABLES) : 0;
    k->guarded_range = (struct trf_range){0};
    k->is_walled = false;
}

static void apply_change(void *arg)
{
    struct kernel_side *k = arg;
    k->status = 0;
    if (k->change.script == NULL) {
        remove_all(k);
        return;
    }
    if (k->change.is_whole && k->range.prefix_bits == 0) {
        prv_forwarding_remove();
        prv_engine_rules_remove(&k->engine);
        k->guarded_range = k->range;
    }
    if (k->change.is_whole) {
        k->status = rewrite_tables(k);
    }
    k->must_rewrite = k->change.is_whole ? k->status < 0 : !change_tables(k);
    if (k->must_rewrite) {
        return;
    }
    /* Only now, because an old rule could let a forgotten flow in again. */
    if (prv_change_ends_flows(&k->change)) {
        k->flows_status = trf_flows_forget(is_ended, &k->change);
    }
    prv_change_release(&k->change);
    if (k->range.prefix_bits != 0) {
        bool is_new = memcmp(&k->range, &k->guarded_range, sizeof(k->range)) != 0;
        k->status = prv_forwarding_keep(k->range, is_new, &k->error);
        k->guarded_range = k->status == 0 ? k->range : (struct trf_range){0};
        watch_firewalls(k);
        prv_engine_rules_keep(&k->engine, k->range, k->is_slow_check);
        watch_direct_flows(k);
    }
}

/* ---- on the loop ---- */

static void on_due(void *arg);

static void plan(struct prv_filter *f, uint64_t delay_ms)
{
    uint64_t due_ms = f->host->now_ms(f->host) + delay_ms;
    if (f->is_started && !f->is_closing && !f->is_working &&
        (f->timer == NULL || due_ms < f->due_ms)) {
        f->host->timer_cancel(f->host, f->timer);
        f->due_ms = due_ms;
        f->timer = f->host->timer_start(f->host, delay_ms, on_due, f);
    }
}

static void note_change(struct prv_filter *f)
{
    f->has_changed = true;
    if (!f->is_working) {
        plan(f, f->kernel.status < 0 ? RETRY_MS : f->waiter_count > 0 ? 0 : GATHER_MS);
    }
}

/* Returns whether the tables must be rewritten for that. The worker must not run. */
static bool note_foreign_changes(struct prv_filter *f)
{
    struct kernel_side *k = &f->kernel;
    bool is_changed =
        trf_table_watch_saw_others(f->watch, k->script_count) && f->is_active;
    k->script_count = 0;
    k->must_rewrite |= is_changed;
    k->was_removed |= is_changed;
    return is_changed;
}

static void on_table_changed(void *arg)
{
    struct prv_filter *f = arg;
    if (!f->is_working && note_foreign_changes(f)) {
        note_change(f);
    }
}

static char *format_problem(const struct kernel_side *k)
{
    if (k->status < 0) {
        return plug_format("%s on this host, because %s.",
                           k->range.prefix_bits != 0
                               ? "The rules of the private network cannot be set"
                               : "The UDP ports of services cannot be reached",
                           k->error.text);
    }
    if (k->engine.status < 0) {
        return plug_strdup(k->engine.error.text);
    }
    if (k->is_walled) {
        struct trf_ip range = trf_range_format(k->range);
        return plug_format(
            "This host's firewall drops the packets of the private network. Let it "
            "forward "
            "those from and to %s, as with 'ufw route allow from %s', or 'firewall-cmd "
            "--zone=trusted --add-source=%s'.%s%s",
            range.s, range.s, range.s,
            k->iptables_status < 0 ? " The agent cannot add its own rule: " : "",
            k->iptables_status < 0 ? k->iptables_error.text : "");
    }
    return k->flows_status == 0
               ? NULL
               : plug_format(
                     "This host cannot forget the flows of ended tasks: %s. Use a "
                     "kernel with nf_conntrack_netlink.",
                     mu_strerror(k->flows_status));
}

static void report_detours(struct prv_filter *f)
{
    uint64_t now_ms = f->host->now_ms(f->host);
    if (f->kernel.has_new_detour) {
        f->kernel.has_new_detour = false;
        f->detour_end_ms = now_ms + DETOUR_MS;
    }
    if (f->options.gate.tell_detour != NULL) {
        f->options.gate.tell_detour(f->options.gate.arg, now_ms < f->detour_end_ms);
    }
}

static void on_applied(void *arg)
{
    struct prv_filter *f = arg;
    struct kernel_side *k = &f->kernel;
    if (f->is_closing) {
        return;
    }
    (void)note_foreign_changes(f); /* the next line sees them */
    bool is_done = k->status == 0 && !k->must_rewrite;
    if (is_done && k->was_removed) {
        k->was_removed = false;
        f->host->log(f->host, MU_WARN,
                     "another program had removed the rules of the private network or of "
                     "UDP ports, and they are back",
                     NULL);
    }
    mu_auto_free char *text = format_problem(k);
    if (text != NULL || f->has_problem) {
        f->has_problem = text != NULL;
        f->problem_cb(f->arg, text);
    }
    report_detours(f);
    /* A callback may add a waiter, or close the filter. */
    size_t served = is_done ? f->served_count : 0;
    for (size_t i = 0; i < served && !f->is_closing; i++) {
        f->waiters[i].cb(f->waiters[i].arg);
    }
    f->waiter_count -= served;
    if (served > 0) {
        memmove(f->waiters, f->waiters + served, f->waiter_count * sizeof(*f->waiters));
    }
    f->is_working = false;
    if (f->has_changed || !is_done) {
        note_change(f);
    } else if (f->is_active) {
        plan(f, CHECK_MS);
    }
}

static void on_worker(void *arg)
{
    struct kernel_side *k = &((struct prv_filter *)arg)->kernel;
    if (k->range.prefix_bits == 0 || k->change.script == NULL) {
        apply_change(k);
        return;
    }
    k->status = prv_forwarding_begin(k->host_rules == NULL, &k->error);
    if (k->status == 0) {
        apply_change(k);
    } else {
        k->must_rewrite = true;
    }
    prv_forwarding_end();
}

static void make_rules(struct prv_filter *f)
{
    f->rules = prv_rules_create(&f->options);
    f->kernel.must_rewrite = true;
    mu_map_foreach_safe (e, &f->leases) {
        const char *member = e->value;
        prv_rules_lease(f->rules, trf_ip_parse(e->key),
                        member[0] != '\0' ? member : NULL);
        if (member[0] == '\0') {
            free(mu_map_remove(&f->leases, e->key));
        }
    }
}

static void on_due(void *arg)
{
    struct prv_filter *f = arg;
    struct kernel_side *k = &f->kernel;
    uint64_t now_ms = f->host->now_ms(f->host);
    f->timer = NULL;
    if (f->rules == NULL) {
        make_rules(f);
    }
    /* Tasks without a place keep the earlier rules, which are their only protection. */
    if (f->options.range.prefix_bits == 0 && f->leases.count > 0) {
        return;
    }
    f->has_changed = false;
    bool was_active = f->is_active;
    f->is_active = prv_rules_are_needed(f->rules, now_ms);
    if (f->is_active) {
        prv_rules_take(f->rules, now_ms, k->must_rewrite || !was_active, &k->change);
    } else if (k->must_rewrite || k->status < 0 || f->waiter_count > 0) {
        prv_change_release(&k->change);
        k->must_rewrite = false;
    } else {
        return;
    }
    k->range = f->options.range;
    k->is_slow_check = k->change.is_whole || now_ms >= f->slow_check_ms;
    f->slow_check_ms = k->is_slow_check ? now_ms + SLOW_CHECK_MS : f->slow_check_ms;
    f->served_count = f->waiter_count;
    f->is_working = true;
    plug_jobs_work(&f->jobs, on_worker, on_applied, f);
}

struct prv_filter *prv_filter_create(const struct mu_host *host,
                                     const struct svc_table *table,
                                     struct trf_range service_range,
                                     prv_filter_problem_cb problem_cb,
                                     void *arg)
{
    struct prv_filter *f = PLUG_NEW(struct prv_filter);
    f->host = f->jobs.host = host;
    f->options = (struct prv_rules_options){
        .table = table, .service_range = service_range, .is_local = trf_address_is_local};
    f->problem_cb = problem_cb;
    f->arg = arg;
    return f;
}

void prv_filter_set_gate(struct prv_filter *f, const struct prv_gate *gate)
{
    f->options.gate = *gate;
}

void prv_filter_start(struct prv_filter *f)
{
    f->is_started = true;
    f->watch = trf_table_watch_open(&f->jobs, PRV_TABLE, on_table_changed, f);
    plan(f, 0);
}

void prv_filter_set_place(struct prv_filter *f, const struct prv_place *place)
{
    struct trf_range range = place != NULL ? place->range : (struct trf_range){0};
    uint32_t host_address = place != NULL ? prv_host_address(place) : 0;
    if (memcmp(&range, &f->options.range, sizeof(range)) != 0 ||
        host_address != f->options.host_address) {
        f->options.range = range;
        f->options.host_address = host_address;
        prv_rules_destroy(mu_steal(&f->rules));
        note_change(f);
    }
}

void prv_filter_set_lease(struct prv_filter *f, uint32_t address, const char *member)
{
    struct trf_ip ip = trf_ip_format(address);
    free(mu_map_remove(&f->leases, ip.s));
    if (member != NULL || f->rules == NULL) {
        mu_map_put(&f->leases, ip.s, plug_strdup(member != NULL ? member : ""));
    }
    if (f->rules != NULL) {
        prv_rules_lease(f->rules, address, member);
    }
    note_change(f);
}

void prv_filter_set_path(struct prv_filter *f,
                         const char *agent_id,
                         bool is_mute,
                         bool is_poor)
{
    if (f->rules != NULL && prv_rules_poor(f->rules, agent_id, is_poor)) {
        note_change(f);
    }
    if (f->rules != NULL && prv_rules_mute(f->rules, agent_id, is_mute)) {
        note_change(f);
    }
}

void prv_filter_ports(struct prv_filter *f)
{
    if (f->rules != NULL) {
        prv_rules_ports(f->rules);
        note_change(f);
    }
}

void prv_filter_service(struct prv_filter *f,
                        const struct svc_service *before,
                        const struct svc_service *after)
{
    if (f->rules != NULL) {
        prv_rules_service(f->rules, (after != NULL ? after : before)->id);
        note_change(f);
    }
}

void prv_filter_instance(struct prv_filter *f,
                         const struct svc_instance *before,
                         const struct svc_instance *after)
{
    if (f->rules != NULL) {
        prv_rules_instance(f->rules, before, after);
        note_change(f);
    }
}

const char *prv_filter_member_at(const struct prv_filter *f, uint32_t address)
{
    return f->rules != NULL ? prv_rules_member_at(f->rules, address) : NULL;
}

void prv_filter_sync(struct prv_filter *f, mu_cb cb, void *arg)
{
    f->waiters =
        plug_grow(f->waiters, f->waiter_count, &f->waiter_cap, sizeof(*f->waiters));
    f->waiters[f->waiter_count++] = (struct waiter){cb, arg};
    note_change(f);
}

/* ---- closing ---- */

static void on_filter_closed(void *arg)
{
    struct prv_filter *f = arg;
    mu_cb cb = f->closed_cb;
    void *cb_arg = f->closed_arg;
    if (f->must_remove) {
        remove_all(&f->kernel); /* it blocks, as the removal in duties.c does */
        if (f->kernel.status < 0) {
            f->host->log(f->host, MU_WARN,
                         "the rules of the private network are left behind", "error=%s",
                         f->kernel.error.text);
        }
    }
    mu_map_foreach (e, &f->leases) {
        free(e->value);
    }
    mu_map_release(&f->leases);
    prv_rules_destroy(f->rules);
    prv_change_release(&f->kernel.change);
    free(f->kernel.host_rules);
    free(f->waiters);
    free(f);
    cb(cb_arg);
}

void prv_filter_close(struct prv_filter *f, bool must_remove, mu_cb closed_cb, void *arg)
{
    f->is_closing = true;
    f->must_remove = must_remove;
    f->closed_cb = closed_cb;
    f->closed_arg = arg;
    f->host->timer_cancel(f->host, mu_steal(&f->timer));
    trf_table_watch_close(mu_steal(&f->watch));
    plug_jobs_wait(&f->jobs, on_filter_closed, f);
}
