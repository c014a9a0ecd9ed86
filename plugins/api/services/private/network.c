/* See network.h. */
#include "network.h"

#include <arpa/inet.h>

#include "../apps.h"
#include "../catalog.h"
#include "../nodes.h"
#include "../vips.h"
#include "callers.h"
#include "interfaces/identities.h"
#include "kit/alloc.h"
#include "kit/no_work.h"
#include "kit/texts.h"

/* The keys in the store. That of a holder is the id of its node. */
#define RANGE_KEY "range"
#define ISOLATED_KEY "isolated"

enum {
    STORE_WAIT_MS = 60 * 1000, /* a table without the exemptions ends connections */
    HOSTS_WAIT_MS = 10 * 1000, /* for the feeds of hosts that may tell of blocks */
    RETRY_MS = 1000,
};

static uint64_t network_now(const struct prl_network *n)
{
    return n->host->now_ms(n->host);
}

static int64_t network_wall(const struct prl_network *n)
{
    return n->host->wall_ms(n->host);
}

const struct svc_node *prl_network_peer(const struct prl_network *n, const char *agent_id)
{
    mu_auto_free char *id = plug_format(SVC_PEER_PREFIX "%s", agent_id);
    return mu_map_get(&n->catalog->table.nodes, id);
}

const char *prl_network_name(const struct prl_network *n, const char *agent_id)
{
    const struct svl_agent *a = mu_map_get(&n->catalog->agents, agent_id);
    const struct prl_holder *h = mu_map_get(&n->blocks.holders, agent_id);
    return a != NULL && a->hostname != NULL     ? a->hostname
           : h != NULL && h->node->name != NULL ? h->node->name
                                                : agent_id;
}

/* ---- the registry ---- */

static bool is_in_registry(const struct prl_network *n, const char *id)
{
    const struct mu_core *core = n->catalog->core;
    const struct svl_agent *a = mu_map_get(&n->catalog->agents, id);
    return (a != NULL && a->is_listed) ||
           core->query(core, MU_Q_AGENTS, id, plug_ignore_row, NULL) != 0 ||
           core->query(core, MU_Q_UNREACHABLE_AGENTS, id, plug_ignore_row, NULL) != 0;
}

/* A restore brings a removed host back into the registry, and its key into the store. */
static bool is_locked_out(const struct prl_network *n, const char *id)
{
    if (mu_map_get(&n->hosts, id) != NULL) {
        return false; /* a revocation ends the feed */
    }
    const struct plug_identities ids = plug_identities_find(n->host);
    return ids.calls != NULL && ids.calls->is_locked_out(ids.instance, id);
}

/* Without its feed, only the address tells a copy of a host from the host itself. */
static bool is_alive(void *arg, const char *id, const char *ip)
{
    const struct prl_network *n = arg;
    const struct svl_agent *a = mu_map_get(&n->catalog->agents, id);
    const struct prl_holder *h = mu_map_get(&n->blocks.holders, id);
    return mu_map_get(&n->hosts, id) != NULL ||
           (a != NULL && (a->is_connected || a->is_awaited) && ip != NULL &&
            h->node->ip != NULL && strcmp(h->node->ip, ip) != 0);
}

/* `absent` is the state for a host that the registry has ceased to have. */
static void
review_holder(struct prl_network *n, struct prl_holder *h, enum prl_state absent)
{
    if (h == NULL || h->state == PRL_REMOVED) {
        return;
    }
    int64_t now = network_wall(n);
    bool is_known = is_in_registry(n, h->id);
    if (is_locked_out(n, h->id)) {
        prl_blocks_move(&n->blocks, h, PRL_REMOVED, now);
    } else if (h->state == PRL_TOLD && (is_known || now - h->since_ms >= PRL_TOLD_MS)) {
        prl_blocks_move(&n->blocks, h, is_known ? PRL_PEERED : PRL_REMOVED, now);
    } else if (h->state != PRL_TOLD && !is_known) {
        /* From PRL_TOLD, a barred host would become a peer. */
        prl_blocks_move(&n->blocks, h, h->state == PRL_PEERED ? absent : PRL_REMOVED,
                        now);
    }
}

/* ---- the table ---- */

/* Whether another peer may have got the key or a block of the table's node. */
static bool has_shrunk(const struct svc_node *old, const struct svc_node *now)
{
    return now == NULL || svc_node_common_blocks(old, now) < old->block_count ||
           (old->key != NULL && !plug_same_text(old->key, now->key));
}

static void publish_peers(struct prl_network *n)
{
    if (n->is_in_use) {
        svl_vips_spare(n->catalog, n->blocks.range.first,
                       1u << (32 - n->blocks.range.bits));
    }
    mu_map_foreach (e, &n->blocks.changed) {
        const struct svc_node *old = prl_network_peer(n, e->key);
        struct svc_node *peer = prl_blocks_peer(&n->blocks, e->key);
        if (old != NULL && has_shrunk(old, peer)) {
            (void)mu_map_remove(&n->peers, e->key);
            mu_auto_free char *id = plug_format(SVC_PEER_PREFIX "%s", e->key);
            n->host->log(n->host, MU_INFO, "removing a peer of the private network",
                         "agent=%s", e->key);
            svc_table_remove_node(&n->catalog->table, id);
        }
        svc_node_destroy(peer);
    }
    /* The removals have come first, so that no host sees a block with two owners. */
    mu_map_foreach (e, &n->blocks.changed) {
        struct svc_node *peer = prl_blocks_peer(&n->blocks, e->key);
        if (peer != NULL) {
            (void)mu_map_put(&n->peers, e->key, n);
            svc_table_put_node(&n->catalog->table, peer);
        }
        svl_catalog_publish_members(n->catalog, e->key);
        (void)mu_map_put(&n->touched, e->key, n);
    }
    mu_map_release(&n->blocks.changed);
}

static void publish_range(struct prl_network *n)
{
    struct svc_node *range = PLUG_NEW(struct svc_node);
    *range = (struct svc_node){.id = plug_strdup(SVC_RANGE_ID),
                               .kind = SVC_RANGE,
                               .ip = plug_strdup(prl_format_ip(n->blocks.range.first).s),
                               .prefix_bits = (uint16_t)n->blocks.range.bits};
    svc_table_put_node(&n->catalog->table, range);
}

enum svl_place
prl_network_place(const struct prl_network *n, const struct svl_agent *a, const char *ip)
{
    uint32_t address = ntohl(inet_addr(ip));
    const struct prl_holder *owner = prl_blocks_owner(&n->blocks, address);
    const struct prl_host *host = mu_map_get(&n->hosts, a->id);
    const struct svc_node *report = host != NULL ? host->report : NULL;
    if (owner != NULL && strcmp(owner->id, a->id) == 0) {
        return owner->state == PRL_PEERED || owner->state == PRL_TOLD ? SVL_INSIDE
                                                                      : SVL_ASTRAY;
    }
    for (size_t i = 0; report != NULL && i < report->block_count; i++) {
        if ((address ^ report->blocks[i].first) >> (32 - SVC_BLOCK_BITS) == 0) {
            return SVL_ASTRAY;
        }
    }
    if (!prl_blocks_cover(&n->blocks, address) || !(a->routes_traffic || a->is_awaited)) {
        return SVL_OUTSIDE;
    }
    /* An agent reports its tasks before its blocks, which the store may have lost. */
    return n->is_enabled && owner == NULL && report == NULL ? SVL_INSIDE : SVL_ASTRAY;
}

/* ---- what hosts say ---- */

static void apply_report(struct prl_network *n, const struct prl_host *host)
{
    if (host != NULL && host->report != NULL && n->is_enabled && n->is_in_use &&
        is_in_registry(n, host->id)) {
        prl_blocks_report(&n->blocks, host->report, network_wall(n));
        n->has_work(n->arg);
    }
}

static void begin_use(struct prl_network *n)
{
    if (!n->is_in_use && n->is_enabled) {
        n->is_in_use = true;
        mu_map_foreach (e, &n->hosts) {
            apply_report(n, e->value);
        }
    }
}

static void take_report(struct prl_network *n,
                        struct prl_host *host,
                        const struct svc_node *report,
                        const char *seen_ip)
{
    const struct svl_agent *a = mu_map_get(&n->catalog->agents, host->id);
    svc_node_destroy(host->report);
    host->report = svc_node_clone(report);
    if (!svl_is_usable_ip(report->ip)) {
        const char *ip = a != NULL && a->ip != NULL ? a->ip : seen_ip;
        mu_text_set(&host->report->ip, svl_is_usable_ip(ip) ? ip : NULL);
    }
    if (a != NULL && a->hostname != NULL) {
        mu_text_set(&host->report->name, a->hostname);
    }
    if (report->block_count + report->wanted_blocks > 0) {
        begin_use(n);
    }
    apply_report(n, host);
    (void)mu_map_put(&n->blocks.changed, host->id, n); /* its tasks' places may change */
    publish_peers(n);
}

static void
take_path(struct prl_network *n, struct prl_host *host, const struct svc_line *line)
{
    struct prl_path *old = mu_map_remove(&host->paths, line->id);
    bool is_answer = line->probe != 0 && line->probe == n->probe;
    bool had_answer = old != NULL && old->probe != 0 && old->probe == n->probe;
    bool is_fault = line->path != SVC_PATH_GOOD && line->path != SVC_PATH_UNKNOWN;
    struct in_addr task = {0};
    if (is_answer && line->text != NULL) {
        (void)inet_pton(AF_INET, line->text, &task); /* after an error it stays 0 */
    }
    uint32_t silent_task =
        had_answer && !is_answer ? old->silent_task : ntohl(task.s_addr);
    host->answers += is_answer && !had_answer;
    free(old);
    if (mu_map_get(&n->peers, line->id) != NULL &&
        (is_fault || silent_task != 0 ||
         ((is_answer || had_answer) && n->peers.count <= PRL_LISTED_PEERS_MAX))) {
        const struct prl_path path = {
            line->path,          line->mtu,
            line->round_trip_us, is_answer || had_answer ? n->probe : 0,
            silent_task,         line->loss_percent};
        (void)mu_map_put(&host->paths, line->id, plug_copy(&path, sizeof(path)));
    }
    (void)mu_map_put(&n->touched, host->id, n);
}

void prl_network_heard(struct prl_network *n,
                       const struct svl_peer *from,
                       const struct svc_line *line)
{
    struct prl_host *host = mu_map_get(&n->hosts, from->agent_id);
    if (line->type == SVC_LINE_PATH) {
        take_path(n, host, line);
    } else if (line->type == SVC_LINE_CALL) {
        prl_callers_heard(n, line);
    } else if (line->type == SVC_LINE_ALL_CALLS) {
        host->calls_probe = line->probe;
    } else if (line->node->kind == SVC_PEER &&
               strcmp(line->node->id + strlen(SVC_PEER_PREFIX), host->id) == 0) {
        take_report(n, host, line->node, from->ip);
    }
    n->has_work(n->arg);
}

static struct prl_holder *take_told(struct prl_network *n, const struct svc_node *peer)
{
    const char *id = peer->id + strlen(SVC_PEER_PREFIX);
    prl_blocks_told(&n->blocks, peer, network_wall(n));
    review_holder(n, mu_map_get(&n->blocks.holders, id), PRL_REMOVED);
    return mu_map_get(&n->blocks.holders, id);
}

const char *prl_network_told(struct prl_network *n, const struct svc_node *peer)
{
    if (!n->is_enabled || peer->kind != SVC_PEER) {
        return NULL;
    }
    const struct prl_holder *h = take_told(n, peer);
    const char *id = peer->id + strlen(SVC_PEER_PREFIX);
    bool is_told = h != NULL && h->state == PRL_TOLD;
    if (h != NULL) {
        begin_use(n);
    }
    publish_peers(n);
    n->has_work(n->arg);
    return is_told ? id : NULL;
}

void prl_network_joined(struct prl_network *n, const char *agent_id)
{
    struct prl_host *host = PLUG_NEW(struct prl_host);
    host->id = mu_map_add(&n->hosts, agent_id, host);
    host->joined_ms = network_now(n);
}

void prl_network_left(struct prl_network *n, const char *agent_id)
{
    struct prl_host *host = mu_map_get(&n->hosts, agent_id);
    mu_map_foreach (e, &host->paths) {
        free(e->value);
    }
    mu_map_release(&host->paths);
    svc_node_destroy(host->report);
    free(mu_map_remove(&n->hosts, agent_id));
}

void prl_network_agent(struct prl_network *n, const char *agent_id)
{
    review_holder(n, mu_map_get(&n->blocks.holders, agent_id), PRL_REMOVED);
    apply_report(n, mu_map_get(&n->hosts, agent_id));
    (void)mu_map_put(&n->blocks.changed, agent_id, n);
    publish_peers(n);
}

/* ---- the store ---- */

/* Begin with an empty machine. Returns the former one, which the caller releases. */
static struct prl_blocks renew_blocks(struct prl_network *n, struct prl_range range)
{
    struct prl_blocks old = n->blocks;
    n->blocks = (struct prl_blocks){.is_alive = is_alive, .arg = n};
    prl_blocks_init(&n->blocks, range);
    n->is_own_commit = n->has_range = false;
    return old;
}

/* What the hosts have said so far stays true. */
static void carry_over(struct prl_network *n, struct prl_blocks *old)
{
    mu_map_foreach (e, &n->hosts) {
        apply_report(n, e->value);
    }
    mu_map_foreach (e, &old->holders) {
        const struct prl_holder *h = e->value;
        struct svc_node *peer = prl_blocks_peer(old, e->key);
        if (peer != NULL || h->state == PRL_TOLD) {
            (void)take_told(n, peer != NULL ? peer : h->node);
        }
        svc_node_destroy(peer);
        (void)mu_map_put(&n->blocks.changed, e->key, n);
    }
    prl_blocks_release(old);
    mu_map_foreach (e, &n->catalog->agents) {
        if (((const struct svl_agent *)e->value)->member_count > 0) {
            (void)mu_map_put(&n->blocks.changed, e->key, n);
        }
    }
    publish_range(n);
    publish_peers(n);
}

struct loading {
    struct prl_blocks *blocks;
    bool is_damaged;
};

static void on_entry(void *arg, const char *key, const void *value, size_t len)
{
    struct loading *l = arg;
    (void)key;
    l->is_damaged |= strlen(value) != len || !prl_blocks_load(l->blocks, value);
}

static void read_store(struct prl_network *n)
{
    struct mu_error err;
    struct mu_slice text;
    struct prl_range range = n->flag_range;
    int has_range = n->store->get(n->part, RANGE_KEY, &text, &err);
    if (has_range < 0) {
        return; /* `lost` follows */
    }
    struct loading l = {&n->blocks,
                        has_range > 0 && prl_parse_range(text.data, &range, &err) < 0};
    struct prl_blocks old = renew_blocks(n, range);
    if (n->store->list(n->part, SVC_PEER_PREFIX, on_entry, &l, &err) < 0 ||
        l.is_damaged) {
        struct prl_blocks partial = renew_blocks(n, range);
        prl_blocks_release(&partial);
        n->is_loaded = false;
        n->store->report_damage(n->part, "an entry of the private network is damaged");
    } else {
        n->has_read = true;
        n->has_range = has_range > 0;
        n->is_unsure = !n->has_range || n->is_restored;
        n->is_in_use = n->is_in_use || n->has_range;
    }
    /* This leader has not seen these agents go, so the registry may have lost them. */
    mu_map_foreach_safe (e, &n->blocks.holders) {
        review_holder(n, e->value, PRL_TOLD);
    }
    carry_over(n, &old);
}

static void on_stored(void *arg, int status, const char *text)
{
    struct prl_network *n = arg;
    n->is_committing = false;
    if (n->feed == NULL) {
        return;
    }
    if (n->is_own_commit) {
        prl_blocks_stored(&n->blocks, status == 0);
        n->has_range = n->has_range || status == 0;
        mu_text_set(&n->store_error, status != 0 ? text : NULL);
        n->retry_ms = status != 0 ? network_now(n) + RETRY_MS : 0;
    }
    n->has_work(n->arg);
}

static void note_key(void *arg, const char *key, const void *value, size_t len)
{
    static char no_value[] = "";
    (void)value;
    (void)len;
    (void)mu_map_put(arg, key, no_value);
}

static void commit_blocks(struct prl_network *n)
{
    struct mu_pairs entries = {0};
    struct mu_map values = {0};
    struct mu_error err;
    struct prl_text range = prl_format_range(n->blocks.range);
    MU_AUTO_BUF(exemptions, MU_STORE_BYTES_MAX);
    prl_blocks_take(&n->blocks, &entries);
    if (!n->has_range) {
        /* Entries of another range go in the same commit. */
        (void)n->store->list(n->part, SVC_PEER_PREFIX, note_key, &values, &err);
        (void)mu_map_put(&values, RANGE_KEY, range.s);
        /* A range without them would look like an upgrade to the next leader. */
        prl_exemptions_encode(&n->callers.exemptions, &exemptions);
        (void)mu_map_put(&values, PRL_EXEMPTIONS_KEY, exemptions.data);
    }
    for (size_t i = 0; i < entries.count; i++) {
        mu_auto_free char *key = plug_format(SVC_PEER_PREFIX "%s", entries.v[i].key);
        (void)mu_map_put(&values, key, entries.v[i].value);
    }
    struct mu_registry_op *ops = plug_alloc_array(values.count + 1, sizeof(*ops));
    size_t count = 0;
    mu_map_foreach (e, &values) {
        size_t len = strlen(e->value);
        ops[count++] = (struct mu_registry_op){e->key, len > 0 ? e->value : NULL, len};
    }
    n->is_committing = n->is_own_commit = count > 0;
    if (count > 0 && n->store->commit(n->part, ops, count, on_stored, n, &err) < 0) {
        on_stored(n, err.code, err.text);
    }
    free(ops);
    mu_map_release(&values);
    mu_pairs_release(&entries);
}

static void on_isolation_stored(void *arg, int status, const char *text)
{
    struct prl_network *n = arg;
    n->is_storing_isolation = false;
    if (status < 0) {
        n->host->log(n->host, MU_WARN,
                     "--isolate_groups is not stored for the next leader", "error=%s",
                     text);
    }
}

/* A failover to a master that lacks the flag must not open the groups. */
static void settle_isolation(struct prl_network *n)
{
    struct mu_slice value;
    struct mu_error err;
    int stored = n->is_loaded ? n->store->get(n->part, ISOLATED_KEY, &value, &err) : -1;
    if (stored < 0 || (stored > 0) == n->isolates_groups || n->is_storing_isolation) {
        return;
    }
    if (!n->has_isolation_flag) {
        n->isolates_groups = stored > 0;
        return;
    }
    const struct mu_registry_op op = {ISOLATED_KEY, stored > 0 ? NULL : "1",
                                      stored > 0 ? 0 : 1};
    n->is_storing_isolation = true;
    if (n->store->commit(n->part, &op, 1, on_isolation_stored, n, &err) < 0) {
        on_isolation_stored(n, err.code, err.text);
    }
}

/* A store without the range is new or lost. Then the hosts must speak first. */
static bool may_grant(const struct prl_network *n)
{
    return !n->is_unsure ||
           (svl_feed_untold_count(n->feed) == 0 && n->catalog->agent_reader == NULL &&
            (n->expected->count == 0 || network_now(n) - n->opened_ms >= HOSTS_WAIT_MS));
}

void prl_network_settle(struct prl_network *n)
{
    svl_apps_isolate(n->catalog, n->isolates_groups);
    if (n->is_enabled && n->is_loaded && !n->has_read && !n->is_committing) {
        read_store(n);
    }
    prl_callers_settle(n);
    if (n->catalog->private_count > 0) {
        begin_use(n);
    }
    if (n->has_read && n->is_in_use && !n->is_committing &&
        network_now(n) >= n->retry_ms && (n->has_range || n->blocks.holders.count > 0)) {
        if (may_grant(n)) {
            prl_blocks_grant(&n->blocks, network_wall(n));
        }
        commit_blocks(n);
    }
    publish_peers(n);
}

static bool has_addresses(const struct svl_agent *a)
{
    mu_list_each (const struct svl_task, t, &a->tasks, on_agent) {
        if (t->member != NULL && t->ip != NULL) {
            return true;
        }
    }
    return false;
}

/* The default range may collide with a host's routes, and that shows only when blocks
 * exist. So the flag wins when it is certain that no task has an address. */
static bool may_change_range(const struct prl_network *n)
{
    bool may = n->has_read && n->callers.is_known && !n->is_committing &&
               n->awaited->count == 0 && n->catalog->has_tasks &&
               memcmp(&n->flag_range, &n->blocks.range, sizeof(n->flag_range)) != 0;
    for (struct mu_map_entry *e = n->blocks.holders.first; may && e != NULL;
         e = e->next) {
        const struct prl_holder *h = e->value;
        const struct svl_agent *a = mu_map_get(&n->catalog->agents, h->id);
        may = h->state == PRL_REMOVED || (a != NULL && a->is_connected);
        may = may && (a == NULL || !has_addresses(a));
    }
    return may;
}

void prl_network_tick(struct prl_network *n)
{
    settle_isolation(n); /* a commit may have failed */
    prl_callers_tick(n);
    if (may_change_range(n)) {
        n->host->log(n->host, MU_INFO, "changing the range of the private network",
                     "range=%s", prl_format_range(n->flag_range).s);
        struct prl_blocks old = renew_blocks(n, n->flag_range);
        carry_over(n, &old);
    }
    /* No event tells that an unreachable agent is gone. */
    mu_map_foreach_safe (e, &n->blocks.holders) {
        review_holder(n, e->value, PRL_REMOVED);
    }
    mu_map_foreach (e, &n->hosts) {
        const struct prl_holder *h = mu_map_get(&n->blocks.holders, e->key);
        if (h == NULL || h->state != PRL_PEERED) {
            apply_report(n, e->value);
        }
    }
    n->has_work(n->arg);
}

/* ---- life cycle ---- */

bool prl_network_is_known(const struct prl_network *n)
{
    struct mu_slice value;
    struct mu_error err;
    if (n->has_read) {
        return n->callers.is_known;
    }
    return !n->is_enabled || n->part == NULL ||
           network_now(n) - n->opened_ms >= STORE_WAIT_MS ||
           n->store->get(n->part, RANGE_KEY, &value, &err) == MU_E_CORRUPT;
}

bool prl_network_is_stored(const struct prl_network *n)
{
    struct mu_slice value;
    struct mu_error err;
    return n->part != NULL && n->store->get(n->part, RANGE_KEY, &value, &err) > 0;
}

void prl_network_open(struct prl_network *n, struct svl_feed *feed)
{
    n->feed = feed;
    n->opened_ms = network_now(n);
    (void)renew_blocks(n, n->flag_range); /* the former one is empty */
    if (n->is_enabled) {
        publish_range(n);
    }
}

void prl_network_close(struct prl_network *n)
{
    while (n->hosts.first != NULL) {
        prl_network_left(n, n->hosts.first->key);
    }
    mu_map_release(&n->hosts);
    mu_map_release(&n->peers);
    mu_map_release(&n->touched);
    prl_blocks_release(&n->blocks);
    prl_callers_release(&n->callers);
    free(n->store_error);
    memset(&n->feed, 0, sizeof(*n) - offsetof(struct prl_network, feed));
}

static void on_loaded(void *arg, bool is_restored)
{
    struct prl_network *n = arg;
    n->is_loaded = true;
    n->is_restored = is_restored;
    settle_isolation(n);
    if (n->feed != NULL) {
        n->has_work(n->arg);
    }
}

static void on_lost(void *arg)
{
    struct prl_network *n = arg;
    n->is_loaded = n->has_read = false;
}

int prl_network_start(struct prl_network *n, struct mu_error *err)
{
    const struct mu_store_user user = {sizeof(user), MU_STORE_BYTES_MAX, on_loaded,
                                       on_lost, n};
    void *instance;
    n->store = n->host->find_interface(n->host, MU_STORE_INTERFACE, &instance);
    return n->store != NULL ? n->store->open(instance, n->host, &user, &n->part, err) : 0;
}

void prl_network_stop(struct prl_network *n)
{
    if (n->part != NULL) {
        n->store->close(mu_steal(&n->part));
    }
    on_lost(n);
}
