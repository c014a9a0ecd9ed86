/* See leader.h. */
#include "leader.h"

#include <sys/resource.h>

#include "instances.h"
#include "kept.h"
#include "kit/alloc.h"
#include "kit/leadership.h"
#include "kit/no_work.h"
#include "maintenance.h"
#include "nodes.h"
#include "sites.h"
#include "withdrawal.h"

enum {
    TICK_MS = 1000,
    LOAD_POLL_MS = 20, /* no event says that the apps are loaded */
    STRANGERS_MS = 60 * 1000,
    TOLD_MS = 10 * 60 * 1000, /* the default of --agent_reregister_timeout */
    TURN_TASKS = 500,
    IDLE_MS = 60 * 1000,
    /* While no other instance is up, the wait for connections is downtime. */
    LAST_INSTANCE_MS = 5000,
    /* No other instance can take a role before its holder has got the signal. */
    ROLE_HOLDER_MS = 500,
};

/* The member `hold` of a task. */
enum { HOLD_NONE, HOLD_ACTIVE, HOLD_OVER };

static void on_step(void *arg);

static uint64_t leader_now(const struct svl_leader *l)
{
    return l->host->now_ms(l->host);
}

static void step_soon(void *arg)
{
    struct svl_leader *l = arg;
    if (l->step == NULL) {
        l->step = l->host->timer_start(l->host, 0, on_step, l);
    }
}

/* ---- hosts ---- */

static const char *name_of_agent(const struct svl_leader *l, const char *id)
{
    const struct svl_agent *a = mu_map_get(&l->catalog.agents, id);
    return a != NULL && a->hostname != NULL ? a->hostname : id;
}

/* A new leader does not know whether an awaited agent routes traffic. It may, if other
 * hosts do. */
static bool should_have_feed(const struct svl_leader *l, const struct svl_agent *a)
{
    return a != NULL && (a->routes_traffic || (a->is_awaited && l->knows_hosts));
}

static void review_agent(struct svl_leader *l, const struct svl_agent *a)
{
    bool is_expected =
        should_have_feed(l, a) && mu_map_get(svl_feed_peers(l->feed), a->id) == NULL;
    if (is_expected && mu_map_put(&l->expected, a->id, l) == NULL) {
        svcw_host_expected(l->withdrawal, a->id, name_of_agent(l, a->id), leader_now(l));
    } else if (!is_expected && mu_map_remove(&l->expected, a->id) != NULL) {
        svcw_host_gone(l->withdrawal, a->id);
    }
    if (is_expected && a->seems_dead) {
        svcw_host_dead(l->withdrawal, a->id, leader_now(l));
    }
    step_soon(l);
}

static void note_hosts(struct svl_leader *l)
{
    if (!l->knows_hosts) {
        l->knows_hosts = true;
        mu_map_foreach (e, &l->catalog.agents) {
            review_agent(l, e->value);
        }
    }
}

/* A host keeps the ports of a VIP that the leader may not know yet (services/copy.c).
 * The whole services replace them. */
static void repeat_vips(struct svl_leader *l)
{
    mu_map_foreach (e, &l->catalog.vips) {
        const struct svc_service *s = mu_map_get(&l->catalog.table.services, e->key);
        if (s != NULL) {
            svl_feed_table_events.service(l->feed, s, s);
        }
    }
}

static void set_awaited(struct svl_leader *l, const char *id, bool is_awaited)
{
    if (is_awaited ? mu_map_put(&l->awaited, id, l) == NULL
                   : mu_map_remove(&l->awaited, id) != NULL) {
        if (!is_awaited) {
            svl_kept_settle_agent(&l->catalog, id);
        }
        svl_feed_await(l->feed, id, is_awaited);
        if (l->awaited.count == 0) {
            repeat_vips(l);
        }
    }
}

static void await_stranger(void *arg, const void *data)
{
    struct svl_leader *l = arg;
    const struct mu_app_task_row *row = data;
    if (row->state == MU_TASK_RUNNING && row->agent_id != NULL &&
        svc_is_id(row->agent_id) &&
        mu_map_get(&l->catalog.agents, row->agent_id) == NULL) {
        (void)mu_map_put(&l->strangers, row->agent_id, l);
        set_awaited(l, row->agent_id, true);
    }
}

static bool leads_less_than(const struct svl_leader *l, int64_t ms)
{
    struct plug_leadership own;
    plug_leadership_note(&own, l->core);
    int64_t age_ms = l->host->wall_ms(l->host) - own.elected_ms;
    return age_ms >= 0 && age_ms < ms;
}

/* With --registry=in_memory, a new leader knows no agents. But the app scheduler knows
 * where its tasks run. No timer of the master ends the wait for these agents.
 * Returns false if more tasks are left to read. */
static bool await_strangers(struct svl_leader *l, size_t tasks_max)
{
    static const uint32_t views[] = {MU_Q_APP_TASKS, MU_Q_POD_INSTANCES};
    while (l->views_read < PLUG_COUNT_OF(views) &&
           (l->reader != NULL || leads_less_than(l, STRANGERS_MS))) {
        if (l->reader == NULL) {
            l->reader = l->core->read_begin(l->core, views[l->views_read], NULL);
        }
        if (l->core->read_next(l->reader, tasks_max, await_stranger, l) != 1) {
            l->core->read_end(l->reader);
            l->reader = NULL;
            l->views_read++;
        } else if (!l->host->has_time(l->host)) {
            step_soon(l);
            return false;
        }
    }
    return true;
}

static void give_up_agents(struct svl_leader *l, struct mu_map *ids, int64_t after_ms)
{
    if (ids->count > 0 && !leads_less_than(l, after_ms)) {
        mu_map_foreach (e, ids) {
            set_awaited(l, e->key, false);
        }
        mu_map_release(ids);
    }
}

static bool is_in_registry(const struct svl_leader *l, const char *agent_id)
{
    return mu_map_get(&l->catalog.agents, agent_id) != NULL ||
           l->core->query(l->core, MU_Q_UNREACHABLE_AGENTS, agent_id, plug_ignore_row,
                          NULL) > 0;
}

/* A registry that was lost or restored lacks agents, but the hosts know of them. */
static void on_told_instance(void *arg, const struct svc_instance *i)
{
    struct svl_leader *l = arg;
    if (i->agent_id == NULL || mu_map_get(&l->catalog.tasks, i->id) != NULL) {
        return;
    }
    bool is_awaited = mu_map_get(&l->awaited, i->agent_id) != NULL;
    if (!is_awaited && (!leads_less_than(l, TOLD_MS) || is_in_registry(l, i->agent_id))) {
        return;
    }
    bool is_lost =
        i->service != NULL ? svl_kept_instance(&l->catalog, i) : i->state == SVC_UP;
    if (is_lost && !is_awaited) {
        (void)mu_map_put(&l->told, i->agent_id, l);
        set_awaited(l, i->agent_id, true);
    }
}

static void on_told_service(void *arg, const struct svc_service *s)
{
    svl_kept_service(&((struct svl_leader *)arg)->catalog, s);
}

static void on_told_node(void *arg, const struct svc_node *n)
{
    struct svl_leader *l = arg;
    const char *id = prl_network_told(&l->network, n);
    if (id != NULL && mu_map_get(&l->awaited, id) == NULL &&
        leads_less_than(l, TOLD_MS)) {
        (void)mu_map_put(&l->told, id, l);
        set_awaited(l, id, true);
    }
}

static void
on_network_line(void *arg, const struct svl_peer *p, const struct svc_line *line)
{
    prl_network_heard(&((struct svl_leader *)arg)->network, p, line);
}

static void on_requests_line(void *arg, const struct svc_line *line)
{
    const struct svl_leader *l = arg;
    if (line->type == SVC_LINE_TCP_COUNTS) {
        svl_requests_tell(l->tcp_listeners, &l->catalog, line);
        return;
    }
    /* For a visitor, only the last attempt of a request counts. */
    struct svc_line seen = *line;
    seen.requests -= line->repeated;
    seen.bad -= line->repeated;
    seen.not_503 -= line->repeated;
    seen.slow = line->slow < seen.requests ? line->slow : seen.requests;
    if (seen.requests > 0) {
        svl_requests_tell(l->listeners, &l->catalog, &seen);
    }
    svl_requests_tell(l->attempt_listeners, &l->catalog, line);
}

static void on_role_line(void *arg, const struct svl_peer *p, const struct svc_line *line)
{
    struct svl_leader *l = arg;
    svl_roles_heard(&l->roles, p->agent_id, line);
    if (line->service_id != NULL) {
        svl_primaries_update(&l->primaries, l->host, &l->roles,
                             mu_map_get(&l->catalog.apps, line->service_id));
    }
}

static enum svl_place place_of_task(void *arg, const struct svl_agent *a, const char *ip)
{
    return prl_network_place(&((const struct svl_leader *)arg)->network, a, ip);
}

static void on_agent_changed(void *arg, const struct svl_agent *a)
{
    struct svl_leader *l = arg;
    prl_network_agent(&l->network, a->id);
    if (a->is_listed) {
        (void)mu_map_remove(&l->strangers, a->id);
        (void)mu_map_remove(&l->told, a->id);
    }
    if (mu_map_get(&l->strangers, a->id) == NULL && mu_map_get(&l->told, a->id) == NULL) {
        set_awaited(l, a->id, a->is_awaited);
    }
    if (a->is_awaited && a->seems_dead) {
        svl_feed_await_dead(l->feed, a->id);
    }
    if (a->routes_traffic) {
        note_hosts(l);
    }
    /* Releases, certificates and checks of the network wait for all hosts with a feed. */
    if (a->seems_dead) {
        svl_feed_cut(l->feed, a->id, "its host seems dead");
    }
    review_agent(l, a);
}

static uint64_t latest_change(void *arg)
{
    return svl_feed_change(((const struct svl_leader *)arg)->feed);
}

static void on_peer_joined(void *arg, const struct svl_peer *p)
{
    struct svl_leader *l = arg;
    (void)mu_map_remove(&l->expected, p->agent_id);
    prl_network_joined(&l->network, p->agent_id);
    svcw_host_connected(l->withdrawal, p->agent_id, name_of_agent(l, p->agent_id),
                        leader_now(l));
    note_hosts(l);
    svl_catalog_agent_seen(&l->catalog, p->agent_id, p->ip);
}

static void on_peer_left(void *arg, const struct svl_peer *p)
{
    struct svl_leader *l = arg;
    const struct svl_agent *a = mu_map_get(&l->catalog.agents, p->agent_id);
    prl_network_left(&l->network, p->agent_id);
    svl_roles_forget_host(&l->roles, p->agent_id);
    if (should_have_feed(l, a)) {
        review_agent(l, a); /* its proxy outlives the agent, and still sends traffic */
    } else {
        svcw_host_gone(l->withdrawal, p->agent_id);
    }
}

static void on_peer_applied(void *arg, const struct svl_peer *p, uint64_t change)
{
    struct svl_leader *l = arg;
    svcw_applied(l->withdrawal, p->agent_id, change, leader_now(l));
    step_soon(l);
}

static void on_peer_connections(void *arg,
                                const struct svl_peer *p,
                                const char *instance,
                                uint64_t open)
{
    struct svl_leader *l = arg;
    svcw_connections(l->withdrawal, p->agent_id, instance,
                     open < UINT32_MAX ? (uint32_t)open : UINT32_MAX);
    step_soon(l);
}

/* The HTTP server does not limit the streams of members. It has about as many connections
 * as open files, and each agent needs two of them. A quarter stays for all others. */
static size_t links_max(const struct svl_leader *l)
{
    enum { OWN_FILES = 256, CONNECTIONS_MAX = 250000, LINKS_MIN = 8 };
    struct rlimit files;
    size_t all = CONNECTIONS_MAX;
    if (getrlimit(RLIMIT_NOFILE, &files) == 0 && files.rlim_cur < all + OWN_FILES) {
        all = files.rlim_cur > OWN_FILES ? (size_t)files.rlim_cur - OWN_FILES : 0;
    }
    size_t taken = all / 4 + 2 * l->catalog.agents.count;
    return all > taken + LINKS_MIN ? all - taken : LINKS_MIN;
}

/* ---- withdrawals ---- */

static void set_hold(struct svl_leader *l, struct svl_task *t, uint32_t hold)
{
    t->hold = hold;
    if (hold == HOLD_ACTIVE) {
        (void)mu_map_put(&l->held, t->id, t);
    } else {
        (void)mu_map_remove(&l->held, t->id);
    }
}

static void tell_core(struct svl_leader *l, struct svl_task *t, const char *waiting_for)
{
    set_hold(l, t, waiting_for != NULL ? HOLD_ACTIVE : HOLD_OVER);
    l->core->hold_kill(l->core, &l->watcher, t->framework->id, t->task_id, waiting_for);
}

static void hosts_let_go(struct svl_leader *l, struct svl_task *t)
{
    if (!traefik_keeps(&l->traefik, t->id)) {
        tell_core(l, t, NULL);
    }
}

static void on_waits_for(void *arg, const char *instance, const char *phrase)
{
    struct svl_leader *l = arg;
    tell_core(l, mu_map_get(&l->catalog.tasks, instance), phrase);
}

static void
on_let_go(void *arg, const char *instance, enum svcw_reason why, const char *phrase)
{
    struct svl_leader *l = arg;
    struct svl_task *t = mu_map_get(&l->catalog.tasks, instance);
    l->host->counter_add(l->host,
                         why == SVCW_DRAINED ? "services/withdrawals/drained"
                         : why == SVCW_LIMIT ? "services/withdrawals/timed_out"
                                             : "services/withdrawals/silent_host",
                         1);
    if (why != SVCW_DRAINED) {
        l->host->log(l->host, MU_WARN, "stopping a task before its traffic has ended",
                     "task=%s limit=%s waited_for=%s", t->task_id,
                     why == SVCW_LIMIT ? "timed_out" : "silent_host", phrase);
    }
    hosts_let_go(l, t);
}

static bool may_hold_role(const struct svl_leader *l, const struct svl_task *t)
{
    enum mu_role_check result =
        svl_roles_result(&l->roles, t->app != NULL ? t->app->def : NULL, t->task_id);
    return result == MU_ROLE_CHECK_PASSES || result == MU_ROLE_CHECK_UNKNOWN;
}

/* The limit is chosen after the turn of the loop, because a deletion dooms all instances
 * of an app, one after the other. */
static void begin_withdrawals(struct svl_leader *l)
{
    while (l->doomed.first != NULL && l->catalog.agent_reader == NULL) {
        struct svl_task *t = mu_map_remove(&l->doomed, l->doomed.first->key);
        bool is_short =
            l->drain_ms > LAST_INSTANCE_MS && svl_instance_was_last(&l->catalog, t);
        uint64_t limit_ms = is_short ? LAST_INSTANCE_MS : l->drain_ms;
        if (limit_ms > ROLE_HOLDER_MS && may_hold_role(l, t)) {
            limit_ms = ROLE_HOLDER_MS;
        }
        traefik_leave(&l->traefik, t, limit_ms);
        const struct svcw_succession succession = {t->served_since,
                                                   svl_instance_heir(&l->catalog, t)};
        if (!svcw_hand_over(l->withdrawal, t->id, svl_feed_change(l->feed), succession,
                            limit_ms, leader_now(l))) {
            hosts_let_go(l, t);
        }
    }
}

/* ---- events of the core ---- */

static bool take_task_event(struct svl_leader *l,
                            const char *id,
                            const struct mu_task_event *ev,
                            bool may_hold)
{
    struct svl_task *t = mu_map_get(&l->catalog.tasks, id);
    bool is_own = t != NULL && strcmp(t->agent->id, ev->info->agent_id.s) == 0;
    /* A framework may use the id of an unreachable task again, on another agent. */
    if (!is_own && ev->fitness == MU_ENDED) {
        return false;
    }
    if (t != NULL && t->hold != HOLD_NONE && (!is_own || ev->fitness != MU_DOOMED)) {
        set_hold(l, t, HOLD_NONE);
        (void)mu_map_remove(&l->doomed, id);
        svcw_ended(l->withdrawal, id);
        traefik_ended(&l->traefik, id);
    }
    if (t != NULL && (!is_own || ev->fitness == MU_ENDED)) {
        svl_catalog_task_ended(&l->catalog, t);
    }
    if (ev->fitness == MU_ENDED) {
        return false;
    }
    t = svl_catalog_task(&l->catalog, id, ev);
    if (!is_own) {
        traefik_meet(&l->traefik, t);
    }
    /* An agent that has not been read yet may route traffic. */
    bool has_hosts = l->expected.count + svl_feed_peers(l->feed)->count > 0 ||
                     l->catalog.agent_reader != NULL;
    if (t->is_leaving && t->hold == HOLD_NONE &&
        (has_hosts || traefik_may_use(&l->traefik, t)) && l->drain_ms > 0 && may_hold) {
        set_hold(l, t, HOLD_ACTIVE);
        (void)mu_map_put(&l->doomed, id, t);
        step_soon(l);
    }
    return t->hold == HOLD_ACTIVE;
}

static bool on_task_event(void *arg, const struct mu_task_event *ev)
{
    struct svl_leader *l = arg;
    char id[2 * MU_ID_MAX];
    (void)snprintf(id, sizeof(id), "%s/%s", ev->info->framework_id.s, ev->info->id.s);
    return take_task_event(l, id, ev, !l->is_replaying);
}

/* Fetch some of the tasks that existed when the leader woke up. */
static void take_old_tasks(struct svl_leader *l, bool wants_all)
{
    l->is_replaying = true;
    do {
        l->catalog.has_tasks = !l->core->report_tasks(l->core, &l->watcher, &l->place);
    } while (!l->catalog.has_tasks && (wants_all || l->host->has_time(l->host)));
    l->is_replaying = false;
    if (!l->catalog.has_tasks) {
        step_soon(l);
    }
}

static void on_scheduler_event(void *arg, const struct mu_event *ev)
{
    struct svl_leader *l = arg;
    if (l->feed == NULL) {
        return;
    }
    l->must_restart = l->must_restart || ev->type == MU_EV_LEADERSHIP_LOST;
    if (l->must_restart || svl_catalog_event(&l->catalog, ev)) {
        step_soon(l);
    }
}

/* ---- sleeping and waking ---- */

static void set_gauges(const struct svl_leader *l)
{
    size_t behind = 0;
    uint64_t lag_ms = 0;
    const struct mu_map none = {0};
    const struct mu_map *peers = l->feed != NULL ? svl_feed_peers(l->feed) : &none;
    mu_map_foreach (e, peers) {
        uint64_t since_ms = ((const struct svl_peer *)e->value)->behind_since_ms;
        uint64_t ms = since_ms != 0 ? leader_now(l) - since_ms : 0;
        behind += since_ms != 0;
        lag_ms = ms > lag_ms ? ms : lag_ms;
    }
    const struct mu_host *h = l->host;
    h->gauge_set(h, "services/services", (double)l->catalog.table.services.count);
    h->gauge_set(h, "services/instances", (double)l->catalog.table.instances.count);
    h->gauge_set(h, "services/hosts/connected", (double)peers->count);
    h->gauge_set(h, "services/hosts/missing", (double)l->expected.count);
    h->gauge_set(h, "services/hosts/behind", (double)behind);
    h->gauge_set(h, "services/hosts/lag_ms", (double)lag_ms);
}

static void cancel_timer(struct svl_leader *l, struct mu_timer **timer)
{
    l->host->timer_cancel(l->host, *timer);
    *timer = NULL;
}

struct svl_retired {
    struct svl_retired *next;
    struct svl_catalog catalog;
    struct svl_feed *feed; /* NULL: it has been freed */
};

static void sweep_step(struct svl_leader *l)
{
    struct svl_retired *r = l->retired;
    if (r->feed != NULL) {
        r->feed = svl_feed_destroy_some(r->feed) ? NULL : r->feed;
    } else if (svl_catalog_release_some(&r->catalog)) {
        l->retired = r->next;
        free(r);
    }
}

static void on_sweep(void *arg)
{
    struct svl_leader *l = arg;
    do {
        sweep_step(l);
    } while (l->retired != NULL && l->host->has_time(l->host));
    l->sweep = l->retired != NULL ? l->host->timer_start(l->host, 0, on_sweep, l) : NULL;
}

/* A large table takes long to free, and the next one may be needed at once. */
static void retire_table(struct svl_leader *l)
{
    svl_instances_retire(&l->catalog);
    struct svl_retired *r = PLUG_NEW(struct svl_retired);
    *r = (struct svl_retired){l->retired, l->catalog, l->feed};
    svl_feed_close(l->feed);
    l->retired = r;
    l->catalog = (struct svl_catalog){0};
    if (l->sweep == NULL) {
        l->sweep = l->host->timer_start(l->host, 0, on_sweep, l);
    }
}

/* Changes nothing in the core, so a callback of the watcher may use it. */
static void fall_asleep(struct svl_leader *l)
{
    if (l->feed == NULL) {
        return;
    }
    l->watcher.task = NULL;
    l->place = (struct mu_report_place){0};
    if (l->reader != NULL) {
        l->core->read_end(l->reader);
    }
    l->reader = NULL;
    l->views_read = 0;
    retire_table(l);
    prl_network_close(&l->network);
    svl_roles_clear(&l->roles);
    svl_primaries_prune(&l->primaries, NULL);
    svcw_destroy(l->withdrawal);
    traefik_release(&l->traefik);
    mu_map_release(&l->expected);
    mu_map_release(&l->awaited);
    mu_map_release(&l->strangers);
    mu_map_release(&l->told);
    mu_map_release(&l->doomed);
    mu_map_release(&l->held);
    cancel_timer(l, &l->step);
    cancel_timer(l, &l->due);
    cancel_timer(l, &l->tick);
    l->feed = NULL;
    l->withdrawal = NULL;
    l->is_watching = l->is_open = l->knows_hosts = l->must_restart = false;
    l->has_read_sites = l->knows_maintenance = false;
    set_gauges(l);
}

static void let_all_go(struct svl_leader *l)
{
    struct mu_strings held = {0};
    mu_map_foreach (e, &l->held) {
        const struct svl_task *t = e->value;
        mu_strings_add(&held, t->framework->id);
        mu_strings_add(&held, t->task_id);
    }
    fall_asleep(l);
    for (size_t i = 0; i < held.count; i += 2) {
        l->core->hold_kill(l->core, &l->watcher, held.v[i], held.v[i + 1], NULL);
    }
    mu_strings_release(&held);
}

void svl_leader_sites_changed(void *arg)
{
    struct svl_leader *l = arg;
    if (l->feed != NULL) {
        l->has_read_sites = false;
        step_soon(l);
    }
}

void svl_leader_maintenance_changed(void *arg)
{
    struct svl_leader *l = arg;
    if (l->feed != NULL) {
        l->knows_maintenance = false;
        step_soon(l);
    }
}

static void on_tick(void *arg)
{
    struct svl_leader *l = arg;
    l->tick = l->host->timer_start(l->host, TICK_MS, on_tick, l);
    svl_masters_read(&l->catalog);
    if (l->catalog.sites.count > 0) {
        svl_leader_sites_changed(l); /* the gateways may have caught up */
    }
    give_up_agents(l, &l->strangers, STRANGERS_MS);
    give_up_agents(l, &l->told, TOLD_MS);
    svl_feed_tick(l->feed, links_max(l));
    prl_network_tick(&l->network);
    prl_askers_tell(&l->askers, &l->network, true);
    set_gauges(l);
    if (svl_feed_link_count(l->feed) + l->expected.count + l->askers.refused.count > 0) {
        l->needed_ms = leader_now(l);
    } else if (leader_now(l) - l->needed_ms >= IDLE_MS) {
        let_all_go(l);
    }
}

/* Only queries the core, so a callback of the watcher may use it. From here on, kills are
 * held. The next step fetches the tasks that exist already. */
static void wake_up(struct svl_leader *l)
{
    static const struct svl_feed_events feed_events = {.has_work = step_soon,
                                                       .joined = on_peer_joined,
                                                       .left = on_peer_left,
                                                       .applied = on_peer_applied,
                                                       .connections = on_peer_connections,
                                                       .told_instance = on_told_instance,
                                                       .told_service = on_told_service,
                                                       .told_node = on_told_node,
                                                       .network = on_network_line,
                                                       .requests = on_requests_line,
                                                       .role = on_role_line};
    static const struct svcw_outputs outputs = {on_let_go, on_waits_for};
    static const char *const counters[] = {
        "services/withdrawals/drained",     "services/withdrawals/timed_out",
        "services/withdrawals/silent_host", "services/feed/snapshots",
        "services/feed/sent_bytes",         "services/feed/cut"};
    l->needed_ms = leader_now(l);
    if (l->feed != NULL) {
        return;
    }
    for (size_t i = 0; i < PLUG_COUNT_OF(counters); i++) {
        l->host->counter_add(l->host, counters[i], 0);
    }
    l->tables++;
    l->feed = svl_feed_create(l->host, &feed_events, l);
    l->withdrawal = svcw_create(&outputs, l);
    l->catalog =
        (struct svl_catalog){.host = l->host,
                             .core = l->core,
                             .table = {.events = &svl_feed_table_events, .arg = l->feed},
                             .agent_changed = on_agent_changed,
                             .change = latest_change,
                             .place = place_of_task,
                             .isolates_groups = l->network.isolates_groups,
                             .arg = l};
    l->traefik.catalog = &l->catalog;
    l->traefik.awaited = &l->awaited;
    prl_network_open(&l->network, l->feed);
    svl_catalog_open(&l->catalog);
    l->watcher.task = on_task_event;
    l->tick = l->host->timer_start(l->host, TICK_MS, on_tick, l);
    step_soon(l);
}

static void count_tasks(void *arg, const void *row)
{
    *(size_t *)arg += ((const struct mu_framework_row *)row)->task_count;
}

static bool has_at_most_tasks(const struct svl_leader *l, size_t most)
{
    size_t tasks = 0;
    (void)l->core->query(l->core, MU_Q_FRAMEWORKS, NULL, count_tasks, &tasks);
    return tasks <= most;
}

static void catch_up(struct svl_leader *l, bool is_asked)
{
    if (!l->is_watching) {
        /* The watch may be one of an earlier leadership, which has had its last event. */
        l->core->unwatch(l->watch);
        l->watch = l->core->watch(l->core, on_scheduler_event, l);
        l->is_watching = true;
    }
    bool wants_all = is_asked && !l->is_open && has_at_most_tasks(l, SVL_ASKED_TASKS_MAX);
    while (l->catalog.agent_reader != NULL) {
        svl_catalog_read_agents(&l->catalog);
        if (!wants_all && !l->host->has_time(l->host)) {
            step_soon(l);
            return;
        }
    }
    if (!l->has_read_sites) {
        l->has_read_sites = true;
        svl_sites_read(&l->catalog, l->feed);
    }
    l->knows_maintenance = l->knows_maintenance || svl_maintenance_read(&l->catalog);
    while (svl_catalog_settle(&l->catalog)) {
        if (!wants_all && !l->host->has_time(l->host)) {
            step_soon(l);
            return;
        }
    }
    prl_network_settle(&l->network);
    if (!l->catalog.has_tasks) {
        take_old_tasks(l, wants_all);
    }
    if (l->catalog.has_apps && l->catalog.has_tasks && !l->is_open &&
        l->knows_maintenance && prl_network_is_known(&l->network) &&
        await_strangers(l, wants_all ? SVL_ASKED_TASKS_MAX : TURN_TASKS)) {
        l->is_open = l->traefik.is_open = true;
        set_gauges(l);
        svl_feed_open(l->feed);
    }
}

static void on_due(void *arg)
{
    struct svl_leader *l = arg;
    l->due = NULL;
    step_soon(l);
}

static void on_step(void *arg)
{
    struct svl_leader *l = arg;
    l->step = NULL;
    if (l->must_restart) {
        let_all_go(l); /* the hosts dial again, and that wakes the leader */
        return;
    }
    catch_up(l, false);
    begin_withdrawals(l);
    svl_feed_send(l->feed);
    prl_askers_tell(&l->askers, &l->network, false);
    uint64_t now = leader_now(l);
    uint64_t due_ms = svcw_settle(l->withdrawal, now);
    uint64_t traefik_ms = traefik_settle(&l->traefik, on_waits_for, l);
    due_ms = traefik_ms < due_ms ? traefik_ms : due_ms;
    if (!l->catalog.has_apps && due_ms > now + LOAD_POLL_MS) {
        due_ms = now + LOAD_POLL_MS;
    }
    if (l->due == NULL || due_ms != l->due_ms) {
        cancel_timer(l, &l->due);
        l->due_ms = due_ms;
        if (due_ms != SVCW_NEVER) {
            l->due =
                l->host->timer_start(l->host, due_ms > now ? due_ms - now : 0, on_due, l);
        }
    }
}

/* A Traefik may need some seconds to reach a new leader, and kills must wait for it. */
static void wake_for_traefik(struct svl_leader *l)
{
    if (l->feed == NULL && !l->knows_labels &&
        traefik_is_asked_for(l->core, &l->knows_labels)) {
        wake_up(l);
    }
}

static void on_leading(void *arg, bool is_leading)
{
    ((struct svl_leader *)arg)->knows_labels = false;
    if (!is_leading) {
        fall_asleep(arg);
    }
}

static void find_routing(void *arg, const void *row)
{
    *(bool *)arg = ((const struct mu_agent_row *)row)->routes_traffic;
}

static void on_agent_event(void *arg, const char *id)
{
    struct svl_leader *l = arg;
    bool routes_traffic = false;
    wake_for_traefik(l);
    if (l->feed != NULL) {
        svl_catalog_agent(&l->catalog, id);
    } else if (l->core->query(l->core, MU_Q_AGENTS, id, find_routing, &routes_traffic) >
                   0 &&
               routes_traffic) {
        wake_up(l);
    }
}

static void on_framework_event(void *arg, const char *id)
{
    struct svl_leader *l = arg;
    wake_for_traefik(l);
    if (l->feed != NULL) {
        svl_catalog_framework(&l->catalog, id);
    }
}

int svl_leader_attach(struct svl_leader *l)
{
    l->network.host = l->host;
    l->network.catalog = &l->catalog;
    l->network.expected = &l->expected;
    l->network.awaited = &l->awaited;
    l->network.has_work = step_soon;
    l->network.arg = l;
    l->watcher = (struct mu_task_watcher){.struct_size = sizeof(l->watcher),
                                          .arg = l,
                                          .leading = on_leading,
                                          .agent = on_agent_event,
                                          .framework = on_framework_event};
    return l->core->watch_tasks(l->core, &l->watcher);
}

void svl_leader_stop(struct svl_leader *l)
{
    fall_asleep(l);
    prl_network_stop(&l->network);
    prl_askers_release(&l->askers);
    cancel_timer(l, &l->sweep);
    while (l->retired != NULL) {
        sweep_step(l);
    }
    if (l->watch != NULL) {
        l->core->unwatch(l->watch);
        l->watch = NULL;
    }
}

bool svl_leader_wake(struct svl_leader *l)
{
    wake_up(l);
    catch_up(l, true);
    return l->is_open;
}

bool svl_leader_is_worth_waking(const struct svl_leader *l)
{
    return (l->feed != NULL && svl_feed_link_count(l->feed) + l->expected.count > 0) ||
           has_at_most_tasks(l, SVL_ASKED_TASKS_MAX);
}

bool svl_leader_obstacle(struct svl_leader *l,
                         const char *agent_id,
                         bool is_for_engine,
                         struct mu_buf *text)
{
    /* After a failover, an agent that routes no traffic may be the first to return. */
    if (l->feed == NULL && l->network.is_enabled && prl_network_is_stored(&l->network)) {
        wake_up(l);
    }
    return l->feed != NULL &&
           prl_askers_ask(&l->askers, &l->network, agent_id, is_for_engine, text);
}

const char *svl_leader_feed(struct svl_leader *l, struct mu_http_exchange *x)
{
    wake_up(l);
    if (svl_feed_link_count(l->feed) >= links_max(l)) {
        return "The leader has no connection left for this host. Raise its limit of open "
               "files (LimitNOFILE= of the unit, ulimit -n).";
    }
    svl_feed_accept(l->feed, x);
    return NULL;
}
