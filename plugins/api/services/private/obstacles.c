/* See obstacles.h. */
#include "obstacles.h"

#include "kit/alloc.h"

enum {
    REPORT_MS = 5000, /* the time that a host has for its feed and for its report */
    BLOCK_TASKS = 253,
    TUNNEL_OVERHEAD = 80, /* of WireGuard, in bytes */
    NAMES_MAX = 3,
    TEXT_MAX = 8 * SVC_TEXT_MAX
};

static const struct svc_node *report_of(const struct prl_network *n, const char *id)
{
    const struct prl_host *host = mu_map_get(&n->hosts, id);
    return host != NULL ? host->report : NULL;
}

static const char *address_of(const struct svc_node *peer)
{
    return peer->ip != NULL ? peer->ip : "its address";
}

bool prl_is_hindered(const struct prl_network *n,
                     const char *id,
                     const struct svc_node *report)
{
    const struct svl_peer *p = mu_map_get(svl_feed_peers(n->feed), id);
    return report->obstacle != NULL && p != NULL && p->has_names;
}

/* Only such a peer says something about the other end of a path. */
static bool should_answer(const struct prl_network *n, const char *id)
{
    const struct svc_node *report = report_of(n, id);
    return report != NULL && report->key != NULL && report->tunnel_obstacle == NULL &&
           !prl_is_hindered(n, id, report) && mu_map_get(&n->peers, id) != NULL;
}

/* ---- one host ---- */

static bool is_cut_off(const struct prl_network *n, const struct prl_host *host)
{
    bool is = false;
    for (struct mu_map_entry *e = host->paths.count > 0 ? n->peers.first : NULL;
         e != NULL; e = e->next) {
        if (strcmp(e->key, host->id) != 0 && should_answer(n, e->key)) {
            const struct prl_path *path = mu_map_get(&host->paths, e->key);
            if (path == NULL || path->state != SVC_PATH_NO_HANDSHAKE) {
                return false;
            }
            is = true;
        }
    }
    return is;
}

static bool has_company(const struct prl_network *n, const char *id)
{
    if (n->is_in_use) {
        return n->peers.count > (mu_map_get(&n->peers, id) != NULL ? 1 : 0);
    }
    return n->hosts.count > 1;
}

struct agent_facts {
    bool has_feed_flag;
    int64_t joined_ms;
};

static void on_agent_facts(void *arg, const void *data)
{
    const struct mu_agent_row *row = data;
    *(struct agent_facts *)arg = (struct agent_facts){
        row->routes_traffic, row->reregistered_ms > row->registered_ms
                                 ? row->reregistered_ms
                                 : row->registered_ms};
}

static enum prl_obstacle why_no_report(const struct prl_network *n, const char *id)
{
    const struct mu_core *core = n->catalog->core;
    const struct prl_host *host = mu_map_get(&n->hosts, id);
    uint64_t now = n->host->now_ms(n->host);
    struct agent_facts facts = {0};
    (void)core->query(core, MU_Q_AGENTS, id, on_agent_facts, &facts);
    if (host != NULL) {
        return now - host->joined_ms < REPORT_MS ? PRL_NOT_YET : PRL_NO_REPORT;
    }
    if (facts.joined_ms != 0 && !facts.has_feed_flag) {
        return PRL_NO_SERVICES;
    }
    return now - n->opened_ms < REPORT_MS ||
                   n->host->wall_ms(n->host) - facts.joined_ms < REPORT_MS
               ? PRL_NOT_YET
               : PRL_NO_FEED;
}

static enum prl_obstacle lack_of_room(const struct prl_network *n,
                                      const struct prl_host *host)
{
    const struct svc_node *peer = prl_network_peer(n, host->id);
    const struct svl_agent *a = mu_map_get(&n->catalog->agents, host->id);
    size_t count = peer != NULL ? peer->block_count : 0;
    /* A host asks for its next block before the last one is full. */
    if (count > 0 && (host->report->wanted_blocks <= count || a == NULL ||
                      a->member_count < count * BLOCK_TASKS)) {
        return PRL_NO_OBSTACLE;
    }
    if (!n->has_read || n->store_error != NULL) {
        return prl_network_is_known(n) ? PRL_NO_STORE : PRL_NOT_YET;
    }
    return n->blocks.is_full || count == SVC_BLOCKS_MAX ? PRL_FULL : PRL_NO_OBSTACLE;
}

static enum prl_obstacle find_obstacle(const struct prl_network *n, const char *id)
{
    const struct prl_host *host = mu_map_get(&n->hosts, id);
    const struct prl_holder *h = mu_map_get(&n->blocks.holders, id);
    if (!n->is_enabled) {
        return PRL_OFF;
    }
    if (host == NULL || host->report == NULL) {
        return why_no_report(n, id);
    }
    if (h != NULL && h->state == PRL_BARRED && h->rival != NULL) {
        return PRL_CONFLICT;
    }
    if (host->report->obstacle != NULL) {
        return PRL_OWN;
    }
    const struct svl_peer *p = mu_map_get(svl_feed_peers(n->feed), id);
    if (p != NULL && !p->has_names) {
        return PRL_NO_SERVICES;
    }
    if (host->report->tunnel_obstacle != NULL && has_company(n, id)) {
        return PRL_NO_TUNNEL;
    }
    return is_cut_off(n, host) ? PRL_CUT_OFF : lack_of_room(n, host);
}

static void put_conflict(const struct prl_network *n, const char *id, struct mu_buf *text)
{
    const struct prl_holder *h = mu_map_get(&n->blocks.holders, id);
    const char *name = prl_network_name(n, id), *rival = prl_network_name(n, h->rival);
    if (h->disputed == 0) {
        (void)mu_buf_printf(
            text,
            "it has the same key as %s, as a copy of that host would. Remove "
            "it with 'muster node remove %s', and let it join again",
            rival, name);
    } else {
        (void)mu_buf_printf(
            text,
            "%s has had its addresses %s/%d for longer. Move its tasks away "
            "with 'muster node drain %s', so that it gets other addresses, "
            "and undrain it",
            rival, prl_format_ip(h->disputed).s, SVC_BLOCK_BITS, name);
    }
}

static void put_reason(const struct prl_network *n,
                       const char *id,
                       enum prl_obstacle obstacle,
                       struct mu_buf *text)
{
    static const char *const fixed[PRL_OBSTACLES] = {
        [PRL_NOT_YET] = "the leader has not heard from it yet",
        [PRL_OFF] = "the leader runs with --no-private_network. Remove that flag",
        [PRL_NO_REPORT] =
            "its agent does not report on that network. See the agent's log",
        [PRL_NO_SERVICES] = "its agent runs without --services. Add that flag",
        [PRL_NO_FEED] = "it gets no changes of services. Its agent's log says why",
        [PRL_NO_STORE] = "the leader cannot store blocks of addresses"};
    const struct svc_node *report = report_of(n, id);
    if (fixed[obstacle] != NULL) {
        (void)mu_buf_puts(text, fixed[obstacle]);
    } else if (obstacle == PRL_CONFLICT) {
        put_conflict(n, id, text);
    } else if (obstacle == PRL_FULL) {
        (void)mu_buf_printf(text,
                            "the range %s has no block of addresses left for it. Remove "
                            "hosts that will not come back, or choose a larger "
                            "--private_range",
                            prl_format_range(n->blocks.range).s);
    } else if (obstacle == PRL_CUT_OFF) {
        (void)mu_buf_printf(
            text,
            "its tunnel has no handshake with any other host. Open UDP port "
            "%u at %s for the other hosts",
            report->port, address_of(report));
    } else {
        (void)mu_buf_puts(text, obstacle == PRL_OWN ? report->obstacle
                                                    : report->tunnel_obstacle);
    }
    if (obstacle == PRL_NO_STORE) {
        (void)mu_buf_printf(
            text, ": %s",
            n->store_error != NULL ? n->store_error
            : n->store == NULL     ? "it lacks the extension store"
                               : "its store is not loaded, and 'muster status' says why");
    }
}

enum prl_obstacle
prl_obstacle_of(const struct prl_network *n, const char *agent_id, struct mu_buf *text)
{
    enum prl_obstacle obstacle = find_obstacle(n, agent_id);
    if (obstacle != PRL_NO_OBSTACLE) {
        (void)mu_buf_printf(text, "%s cannot run tasks of the private network, because ",
                            prl_network_name(n, agent_id));
        put_reason(n, agent_id, obstacle, text);
    }
    return obstacle;
}

bool prl_engine_obstacle_of(const struct prl_network *n,
                            const char *agent_id,
                            struct mu_buf *text)
{
    const struct svc_node *report = report_of(n, agent_id);
    if (report == NULL || report->engine_obstacle == NULL) {
        return false;
    }
    (void)mu_buf_printf(text,
                        "%s runs only native tasks in the private network, because %s",
                        prl_network_name(n, agent_id), report->engine_obstacle);
    return true;
}

/* ---- paths ---- */

static const char *const path_faults[] = {
    [SVC_PATH_NO_HANDSHAKE] = "has no handshake with",
    [SVC_PATH_NO_ANSWER] = "gets no response through the tunnel from",
    [SVC_PATH_TOO_NARROW] = "loses large packets on the way to",
    [SVC_PATH_LOSSY] = "loses packets on the way to and from"};

static const struct prl_path *
path_between(const struct prl_network *n, const char *from, const char *to)
{
    const struct prl_host *host = mu_map_get(&n->hosts, from);
    return host != NULL ? mu_map_get(&host->paths, to) : NULL;
}

uint32_t prl_path_state(const struct prl_network *n,
                        const char *from,
                        const char *to,
                        const struct prl_path *path)
{
    const struct prl_path *back = path_between(n, to, from);
    return path->state == SVC_PATH_NO_ANSWER && back != NULL &&
                   back->state == SVC_PATH_NO_HANDSHAKE
               ? SVC_PATH_NO_HANDSHAKE
               : path->state;
}

static void put_remedy(const struct prl_network *n,
                       const char *from,
                       const char *to,
                       const struct prl_path *path,
                       struct mu_buf *text)
{
    const struct svc_node *a = prl_network_peer(n, from), *b = prl_network_peer(n, to);
    uint32_t state = prl_path_state(n, from, to, path);
    if (state == SVC_PATH_LOSSY) {
        (void)mu_buf_puts(text,
                          ". Requests between them are slow. Check the network "
                          "interfaces with 'ip -s link', and the network between them");
        return;
    }
    /* A handshake stays valid for minutes after the port has been closed. */
    if (state != SVC_PATH_TOO_NARROW) {
        (void)mu_buf_printf(text, ". Open UDP port %u of %s at %s", a->port,
                            prl_network_name(n, from), address_of(a));
        (void)mu_buf_printf(text,
                            " and UDP port %u of %s at %s in the firewalls between them",
                            b->port, prl_network_name(n, to), address_of(b));
        (void)mu_buf_puts(text, state == SVC_PATH_NO_ANSWER
                                    ? ". If they are open, let the hosts' firewalls "
                                      "accept packets on the interface muster-wg+"
                                    : "");
    } else {
        (void)mu_buf_printf(
            text,
            ". The tunnel carries only %u bytes. Set the MTU of the hosts' "
            "network interfaces to %u",
            path->mtu, path->mtu + TUNNEL_OVERHEAD);
    }
}

void prl_path_explain(const struct prl_network *n,
                      const char *from,
                      const char *to,
                      const struct prl_path *path,
                      struct mu_buf *text)
{
    /* Both directions of one fault get the same sentence, which clients show once. */
    const struct prl_path *back = path_between(n, to, from);
    if (back != NULL && strcmp(prl_network_name(n, from), prl_network_name(n, to)) > 0 &&
        prl_path_state(n, to, from, back) == prl_path_state(n, from, to, path)) {
        const char *first = to;
        to = from;
        from = first;
        path = back;
    }
    (void)mu_buf_printf(text, "%s %s %s", prl_network_name(n, from),
                        path_faults[prl_path_state(n, from, to, path)],
                        prl_network_name(n, to));
    put_remedy(n, from, to, path, text);
}

/* ---- the whole cluster ---- */

/* Hosts with the same fault share a sentence. */
struct group {
    size_t count;
    const char *ids[NAMES_MAX];
};

static void group_add(struct group *g, const char *id)
{
    if (g->count++ < NAMES_MAX) {
        g->ids[g->count - 1] = id;
    }
}

static void put_names(const struct prl_network *n,
                      const struct group *g,
                      size_t first,
                      struct mu_buf *text)
{
    for (size_t i = first; i < g->count && i < NAMES_MAX; i++) {
        (void)mu_buf_printf(text, "%s%s",
                            i == first          ? ""
                            : i + 1 == g->count ? " and "
                                                : ", ",
                            prl_network_name(n, g->ids[i]));
    }
    if (g->count > NAMES_MAX) {
        (void)mu_buf_printf(text, " and %zu more", g->count - NAMES_MAX);
    }
}

/* The host with the most faulty paths is most likely their cause. */
static void
add_path_problem(const struct prl_network *n, uint32_t state, struct mu_strings *out)
{
    const struct prl_host *worst = NULL;
    struct group partners = {0};
    size_t hosts = 0;
    mu_map_foreach (e, &n->hosts) {
        const struct prl_host *host = e->value;
        struct group own = {0};
        mu_map_foreach (p, &host->paths) {
            if (prl_path_state(n, host->id, p->key, p->value) == state &&
                should_answer(n, p->key) && should_answer(n, host->id)) {
                group_add(&own, p->key);
            }
        }
        hosts += own.count > 0;
        if (own.count > partners.count) {
            worst = host;
            partners = own;
        }
    }
    if (worst == NULL) {
        return;
    }
    MU_AUTO_BUF(text, TEXT_MAX);
    (void)mu_buf_printf(&text, "in the private network, %s %s ",
                        prl_network_name(n, worst->id), path_faults[state]);
    put_names(n, &partners, 0, &text);
    put_remedy(n, worst->id, partners.ids[0], mu_map_get(&worst->paths, partners.ids[0]),
               &text);
    if (hosts > 2) {
        (void)mu_buf_puts(&text, ". 'muster network check' lists all such pairs");
    }
    mu_strings_add(out, mu_buf_str(&text));
}

/* A host with names or a gateway matters if it cannot reach private services, and any
 * host if it is at odds with the leader. Other problems have sentences elsewhere. */
static enum prl_obstacle problem_of(const struct prl_network *n, const char *id)
{
    enum prl_obstacle obstacle = find_obstacle(n, id);
    const struct svc_node *report = report_of(n, id);
    if (obstacle == PRL_CONFLICT || obstacle == PRL_FULL || obstacle == PRL_NO_REPORT) {
        return obstacle;
    }
    if (report == NULL) {
        return PRL_NO_OBSTACLE;
    }
    if (!prl_is_hindered(n, id, report) && report->tunnel_obstacle != NULL &&
        has_company(n, id)) {
        return PRL_NO_TUNNEL;
    }
    if (prl_is_hindered(n, id, report) ||
        (report->obstacle != NULL && report->key == NULL)) {
        return PRL_OWN;
    }
    obstacle = lack_of_room(n, mu_map_get(&n->hosts, id));
    return obstacle != PRL_NOT_YET ? obstacle : PRL_NO_OBSTACLE;
}

static void add_host_problems(const struct prl_network *n, struct mu_strings *out)
{
    struct group groups[PRL_OBSTACLES] = {0};
    bool is_needed = n->catalog->private_count > 0;
    mu_map_foreach (e, &n->hosts) {
        enum prl_obstacle problem = problem_of(n, e->key);
        group_add(&groups[is_needed || problem == PRL_CONFLICT ? problem : 0], e->key);
    }
    for (uint32_t i = PRL_NO_OBSTACLE + 1; i < PRL_OBSTACLES; i++) {
        const struct group *g = &groups[i];
        if (g->count == 0) {
            continue;
        }
        MU_AUTO_BUF(text, TEXT_MAX);
        (void)mu_buf_printf(&text, "the host %s lacks the private network, because ",
                            prl_network_name(n, g->ids[0]));
        put_reason(n, g->ids[0], i, &text);
        if (g->count > 1) {
            (void)mu_buf_puts(&text, ". 'muster network' shows the same for ");
            put_names(n, g, 1, &text);
        }
        mu_strings_add(out, mu_buf_str(&text));
    }
}

void prl_host_problems(const struct prl_network *n, struct mu_strings *out)
{
    if (n->isolates_groups && !n->is_enabled) {
        mu_strings_add(out,
                       "--isolate_groups closes nothing, because the leader has "
                       "--no-private_network. Remove that, or give --no-isolate_groups");
    } else if (n->isolates_groups && !n->has_isolation_flag && n->is_loaded) {
        mu_strings_add(out, "the groups stay closed to each other, because an earlier "
                            "leader had --isolate_groups. Give all masters that flag, or "
                            "--no-isolate_groups to open the groups");
    }
    if (n->feed == NULL || !n->is_enabled) {
        return;
    }
    if (memcmp(&n->flag_range, &n->blocks.range, sizeof(n->flag_range)) != 0) {
        mu_auto_free char *text = plug_format(
            "the private network keeps its range %s, although --private_range is %s. It "
            "changes when all its hosts are connected and none of its tasks runs. Stop "
            "those tasks, or set the flag back",
            prl_format_range(n->blocks.range).s, prl_format_range(n->flag_range).s);
        mu_strings_add(out, text);
    }
    add_host_problems(n, out);
}

void prl_problems(const struct prl_network *n, struct mu_strings *out)
{
    prl_host_problems(n, out);
    for (uint32_t state = SVC_PATH_NO_HANDSHAKE; state <= SVC_PATH_LOSSY; state++) {
        add_path_problem(n, state, out);
    }
}

static void advise_on_ipv6(const struct prl_network *n, struct mu_strings *out)
{
    if (n->feed == NULL) {
        return;
    }
    struct group spared = {0};
    mu_map_foreach (e, svl_feed_peers(n->feed)) {
        if (((const struct svl_peer *)e->value)->spares_ipv6) {
            group_add(&spared, e->key);
        }
    }
    if (spared.count > 0) {
        MU_AUTO_BUF(text, TEXT_MAX);
        (void)mu_buf_puts(&text, "visitors over IPv6 are refused on ");
        put_names(n, &spared, 0, &text);
        (void)mu_buf_puts(&text, ". Check the firewall's rules for IPv6, and start the "
                                 "agent with --gateway_ip=:: to serve them, or with "
                                 "--gateway_ip=0.0.0.0 to turn off this advice");
        mu_strings_add(out, mu_buf_str(&text));
    }
}

void prl_advice(const struct prl_network *n, struct mu_strings *out)
{
    advise_on_ipv6(n, out);
    struct group slow = {0};
    mu_map_foreach (e, &n->peers) {
        const struct svc_node *report = report_of(n, e->key);
        if (n->peers.count > 1 && report != NULL && report->lacks_module &&
            should_answer(n, e->key)) {
            group_add(&slow, e->key);
        }
    }
    if (slow.count > 0) {
        MU_AUTO_BUF(text, TEXT_MAX);
        (void)mu_buf_puts(&text, "the private network runs wireguard-go on ");
        put_names(n, &slow, 0, &text);
        (void)mu_buf_puts(&text, ". A kernel with the module wireguard is much faster");
        mu_strings_add(out, mu_buf_str(&text));
    }
}

/* ---- schedulers ---- */

/* A cluster may have a CNI or Docker network of that name. Only the host can tell, so the
 * task goes there if the private network is out of the question. */
static void put_refusal(const struct prl_network *n,
                        const char *agent_id,
                        bool is_for_engine,
                        struct mu_buf *text)
{
    if (n->is_enabled &&
        (n->hosts.count + n->expected->count > 0 || prl_network_is_stored(n)) &&
        prl_obstacle_of(n, agent_id, text) == PRL_NO_OBSTACLE && is_for_engine) {
        (void)prl_engine_obstacle_of(n, agent_id, text);
    }
}

bool prl_askers_ask(struct prl_askers *a,
                    const struct prl_network *n,
                    const char *agent_id,
                    bool is_for_engine,
                    struct mu_buf *text)
{
    MU_AUTO_BUF(own, TEXT_MAX);
    put_refusal(n, agent_id, is_for_engine, &own);
    if (own.len > 0 && mu_map_get(&a->refused, agent_id) == NULL) {
        (void)mu_map_add(&a->refused, agent_id, plug_strdup(own.data));
    }
    (void)mu_buf_puts(text, mu_buf_str(&own));
    return own.len > 0;
}

void prl_askers_watch(struct prl_askers *a, struct prl_watch watch)
{
    size_t at = 0;
    while (at < a->watch_count && a->watches[at].arg != watch.arg) {
        at++;
    }
    if (at == a->watch_count) {
        a->watches = mu_xrealloc_array(a->watches, ++a->watch_count, sizeof(watch));
    }
    a->watches[at] = watch;
}

void prl_askers_tell(struct prl_askers *a, struct prl_network *n, bool of_all)
{
    struct mu_strings ids = {0};
    MU_AUTO_BUF(text, TEXT_MAX);
    mu_map_foreach (e, of_all ? &a->refused : &n->touched) {
        const char *former = mu_map_get(&a->refused, e->key);
        mu_buf_clear(&text);
        if (former != NULL && mu_map_get(&n->catalog->agents, e->key) != NULL) {
            put_refusal(n, e->key, true, &text); /* this covers native tasks too */
        }
        if (former != NULL && strcmp(former, mu_buf_str(&text)) != 0) {
            mu_strings_add(&ids, e->key);
        }
    }
    mu_map_release(&n->touched);
    /* The callbacks may ask again. */
    for (size_t i = 0; i < ids.count; i++) {
        free(mu_map_remove(&a->refused, ids.v[i]));
        for (size_t k = 0; k < a->watch_count; k++) {
            if (a->watches[k].cb != NULL) {
                a->watches[k].cb(a->watches[k].arg, ids.v[i]);
            }
        }
    }
    mu_strings_release(&ids);
}

void prl_askers_release(struct prl_askers *a)
{
    mu_map_foreach (e, &a->refused) {
        free(e->value);
    }
    mu_map_release(&a->refused);
    free(a->watches);
    *a = (struct prl_askers){0};
}
