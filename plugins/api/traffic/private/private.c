#include "private/private.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>

#include "claims.h"
#include "interfaces/engine_network.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "kit/jobs.h"
#include "private/calls.h"
#include "private/drains.h"
#include "private/paths.h"
#include "private/routes.h"
#include "private/rules.h"
#include "program.h"

enum {
    TICK_MS = 500,     /* for the kernel's news */
    INSPECT_MS = 5000, /* for programs, the MTU and ended leases */
    /* A failure may be a race with a task's link, or with the start of wireguard-go. So
     * it is tried again quickly, and counts only if it lasts. */
    RETRY_MS = 100,
    PATIENCE_MS = 3000,
    CONFIRM_MS = 30000,    /* for the leader to confirm the reported blocks */
    WITHDRAW_MS = 1000,    /* for HAProxy to drop the private endpoints */
    UNNOTICED_MS = 600000, /* for the leader to mark a silent agent as unreachable */
    TUNNEL_BUFFER_BYTES = 1024 * 1024,
    TEXT_MAX = 64 * 1024
};

struct outcome {
    int status;
    struct mu_error error;
    uint64_t failing_since_ms; /* 0: it does not fail */
};

/* One comparison of the plan with the kernel. The worker owns it while it runs. */
struct check {
    struct prv_plan plan;
    bool may_change, must_inspect, must_compare, wants_key;
    char *master_ip, *own_ip;
    struct prv_routes routes;
    struct prv_tunnel tunnel;
    struct prv_session *sessions;
    bool has_sessions;
    uint32_t own_mtu, mtu;
    struct outcome of_routes, of_tunnel;
};

struct prv_network {
    const struct mu_host *host;
    const struct mu_core *core;
    struct trf_table *table;
    struct prv_options options;
    char *dir, *refusal;
    int lock, watch, rival_pid;
    bool is_owner, has_rival; /* of this network namespace's private network */

    struct prv_holdings held, placed; /* placed: what filter and leases have got */
    uint32_t placed_mtu;
    char *own_id;
    bool is_stored, must_forget_key;
    int store_status;
    uint64_t confirm_ms, withdrawn_ms, inspect_ms; /* when each is due; 0: not known */

    struct prv_filter *filter;
    bool has_filter_started;
    bool has_had_rules;     /* since this host has had its place */
    int64_t stale_since_ms; /* see prv_leases_hold_back() */
    char *filter_problem;
    struct prv_drains drains;
    struct prv_calls calls;
    struct prv_paths *paths;
    struct trf_program *program;
    struct plug_jobs jobs, program_jobs;
    struct mu_timer *timer;
    struct check check;
    bool has_news, wants_sessions;

    struct svc_node report; /* it has the last check's results; mtu 0: none yet */
    char *sent_report;
    const struct plug_engine_network_calls *engine_calls; /* NULL: no engine */
    void *engine;
    uint64_t opened_ms;
    bool awaits_engine;

    bool is_closing, must_end;
    mu_cb closed_cb;
    void *closed_arg;
};

static void on_tick(void *arg);

static void plan_tick(struct prv_network *n, uint64_t delay_ms)
{
    n->host->timer_cancel(n->host, mu_steal(&n->timer));
    if (!n->is_closing) {
        n->timer = n->host->timer_start(n->host, delay_ms, on_tick, n);
    }
}

static void on_news(void *arg)
{
    struct prv_network *n = arg;
    n->has_news = true;
    plan_tick(n, 0);
}

/* ---- the blocks on the disk ---- */

static bool on_stored_holding(void *arg, const char *text, size_t len)
{
    struct prv_network *n = arg;
    struct svc_line line = {0};
    struct mu_error err;
    /* After damage, the table still has the blocks. */
    if (text != NULL && svc_decode_line(text, len, &line, &err) == 0 &&
        line.node != NULL) {
        prv_holdings_take(&n->held, line.node);
        mu_text_set(&n->own_id, line.node->kind == SVC_PEER ? line.node->id : NULL);
    }
    svc_line_release(&line);
    return true;
}

static void load_holdings(struct prv_network *n)
{
    mu_auto_free char *path = plug_format("%s/blocks", n->dir),
                      *text = plug_alloc(TEXT_MAX);
    ssize_t len = plug_read_file(AT_FDCWD, path, text, TEXT_MAX);
    struct svc_splitter splitter = {0};
    (void)svc_split(&splitter, text, len > 0 ? (size_t)len : 0, on_stored_holding, n);
    svc_splitter_release(&splitter);
    n->is_stored = true;
}

static void store_holdings(struct prv_network *n)
{
    if (n->is_stored || n->own_id == NULL || n->held.range.prefix_bits == 0) {
        return;
    }
    MU_AUTO_BUF(text, TEXT_MAX);
    prv_holdings_encode(&n->held, n->own_id, &text);
    mu_auto_free char *path = plug_format("%s/blocks", n->dir);
    mu_auto_free char *fresh = plug_format("%s.new", path);
    n->store_status = plug_replace_file(AT_FDCWD, fresh, path, 0600, text.data, text.len);
    n->is_stored = n->store_status == 0;
}

/* ---- the report ---- */

static bool has_lasted(const struct prv_network *n, const struct outcome *o)
{
    return o->status < 0 && n->host->now_ms(n->host) - o->failing_since_ms >= PATIENCE_MS;
}

static char *find_obstacle(const struct prv_network *n)
{
    const struct check *c = &n->check;
    struct trf_range overlap = c->routes.overlap, services = n->options.service_range;
    struct trf_ip range = trf_range_format(n->held.range);
    if (n->has_rival) {
        return plug_format("another agent (pid %d) has the network in its network "
                           "namespace. Give one of them --no-private_network",
                           n->rival_pid);
    }
    if (!trf_program_exists("ip")) {
        return plug_strdup("ip is not installed. Install the package iproute2");
    }
    if (!trf_program_exists("nft")) {
        return plug_strdup("nft is not installed. Install the package nftables");
    }
    if (overlap.prefix_bits != 0) {
        return plug_format("the range %s overlaps its %s %s. Give the masters a "
                           "--private_range that no host uses",
                           range.s,
                           memcmp(&overlap, &services, sizeof(overlap)) == 0
                               ? "--service_range"
                               : "route to",
                           trf_range_format(overlap).s);
    }
    if (n->store_status < 0) {
        return plug_format("its blocks cannot be stored in %s: %s. Check the disk",
                           n->dir, mu_strerror(n->store_status));
    }
    if (has_lasted(n, &c->of_routes)) {
        return plug_strdup(c->of_routes.error.text);
    }
    if (n->held.count > 0 && n->held.usable_count == 0) {
        return plug_format("its tasks have addresses of %s that the leader does not give "
                           "to this host. Stop these tasks",
                           range.s);
    }
    return n->filter_problem == NULL
               ? NULL
               : plug_format("its rules are not in place. %.*s",
                             (int)strlen(n->filter_problem) - 1, n->filter_problem);
}

static void send_report(struct prv_network *n)
{
    /* A report without the key would make the peers drop this host. */
    if (n->own_id == NULL || n->table->feed == NULL || n->must_forget_key ||
        n->awaits_engine || (n->dir != NULL && n->report.mtu == 0)) {
        return;
    }
    struct svc_node node = n->report;
    node.id = n->own_id;
    node.blocks = n->held.blocks;
    node.block_count = n->held.count;
    MU_AUTO_BUF(line, TEXT_MAX);
    svc_encode_node(&line, &node, 0);
    if (n->sent_report == NULL || strcmp(n->sent_report, mu_buf_str(&line)) != 0) {
        mu_text_set(&n->sent_report, mu_buf_str(&line));
        trf_feed_send_lines(n->table->feed, &line);
    }
}

static void note_obstacle(const struct prv_network *n,
                          const char *about,
                          char **old,
                          const char *text)
{
    /* A network that nobody uses is nobody's problem. */
    if (text != NULL && n->held.count > 0 && text != n->refusal &&
        (*old == NULL || strcmp(*old, text) != 0)) {
        n->host->log(n->host, MU_WARN, "the private network has an obstacle",
                     "about=%s text=%s", about, text);
    }
    mu_text_set(old, text);
}

/* `muster apply` chooses a project's form for good, so the first report of an idle host
 * waits a little for the engine. */
static void ask_engine(struct prv_network *n)
{
    if (n->engine_calls != NULL) {
        n->awaits_engine = n->held.count == 0 && n->engine_calls->is_pending(n->engine) &&
                           n->host->now_ms(n->host) - n->opened_ms < PATIENCE_MS;
        note_obstacle(n, "engine", &n->report.engine_obstacle,
                      n->engine_calls->obstacle(n->engine));
    }
}

/* Other hosts believe this one about a task that they do not know yet. So a stored or an
 * older table, in which an address may have another owner, must judge no new task. */
static bool follows_leader(const struct prv_network *n)
{
    return n->has_filter_started && n->table->feed != NULL &&
           trf_feed_is_open(n->table->feed) && n->table->has_snapshot_ended;
}

static void update_report(struct prv_network *n)
{
    const struct check *c = &n->check;
    struct svc_node *r = &n->report;
    mu_auto_free char *found = find_obstacle(n);
    const char *obstacle = n->refusal != NULL ? n->refusal : found;
    note_obstacle(n, "tasks", &r->obstacle, obstacle);
    const struct outcome *o = &c->of_tunnel;
    /* A tunnel that has just been deleted keeps its port for a moment. */
    bool is_certain =
        o->status == MU_E_NOT_FOUND ||
        (o->status == -EADDRINUSE && n->held.count == 0 && n->withdrawn_ms == 0);
    const char *of_tunnel = is_certain || has_lasted(n, o) ? o->error.text : NULL;
    /* A gateway without names runs no tasks anyway, but it needs the network too. */
    bool is_hidden = n->refusal != NULL && found != NULL && !n->options.is_leaving;
    note_obstacle(n, "tunnel", &r->tunnel_obstacle, is_hidden ? found : of_tunnel);
    bool has_key = c->wants_key && c->tunnel.public_key[0] != '\0';
    mu_text_set(&r->key, has_key ? c->tunnel.public_key : NULL);
    r->mtu = (uint16_t)c->own_mtu;
    r->lacks_module = c->tunnel.is_userspace;
    ask_engine(n);
    send_report(n);
    if (obstacle == NULL && n->held.range.prefix_bits == 0) {
        obstacle = "the leader has no private network. Upgrade the masters, and start "
                   "them without --no-private_network";
    } else if (obstacle == NULL && !follows_leader(n)) {
        obstacle = "it waits for the leader's table of services";
    }
    prv_leases_set_obstacle(n->options.leases, obstacle);
}

/* ---- on the worker ---- */

static void check_routes(struct check *c)
{
    if (c->must_inspect) {
        c->own_mtu = prv_routes_mtu(&c->plan, c->master_ip, c->own_ip);
    }
    c->mtu = prv_plan_mtu(&c->plan, c->own_mtu);
    c->of_routes.status = prv_routes_apply(&c->routes, &c->plan, c->tunnel.name,
                                           c->may_change, &c->of_routes.error);
}

static void run_check(void *arg)
{
    static const struct prv_plan nothing;
    struct check *c = &((struct prv_network *)arg)->check;
    struct outcome *o = &c->of_tunnel;
    check_routes(c);
    int rc = 0;
    if (c->may_change) {
        bool is_guarded = c->routes.guarded.prefix_bits != 0;
        rc = prv_tunnel_apply(&c->tunnel, is_guarded ? &c->plan : &nothing, c->mtu,
                              c->must_compare, c->sessions, &o->error);
    }
    c->has_sessions = rc == 1;
    if (c->has_sessions) { /* the link may be new */
        c->must_inspect = false;
        check_routes(c);
    }
    o->status = rc < 0         ? rc
                : c->wants_key ? prv_tunnel_prepare(&c->tunnel, &o->error)
                               : 0;
}

/* ---- wireguard-go ---- */

static void on_tunnel_running(void *arg, enum trf_start how)
{
    (void)how; /* a restart for a newer version would lose packets */
    on_news(arg);
}

static void on_tunnel_output(void *arg, const char *line)
{
    const struct prv_network *n = arg;
    /* It prints a framed notice about the kernel's module at each start. */
    if ((unsigned char)line[0] < 0x80) {
        n->host->log(n->host, MU_INFO, "output of a program", "program=%s text=%s",
                     PRV_USERSPACE, line);
    }
}

static void on_program_gone(void *arg)
{
    plug_jobs_end(&((struct prv_network *)arg)->program_jobs);
}

static void close_program(struct prv_network *n, bool must_end)
{
    if (n->program != NULL) {
        plug_jobs_begin(&n->program_jobs);
        trf_program_close(mu_steal(&n->program), must_end, on_program_gone, n);
    }
}

static void settle_program(struct prv_network *n)
{
    static const struct trf_program_events events = {.running = on_tunnel_running,
                                                     .output = on_tunnel_output};
    const struct prv_tunnel *t = &n->check.tunnel;
    if (!t->needs_program) {
        close_program(n, true);
    } else if (n->program == NULL && n->program_jobs.count == 0) {
        mu_auto_free char *path = trf_program_find(PRV_USERSPACE);
        const char *const argv[] = {path != NULL ? path : "/usr/bin/" PRV_USERSPACE,
                                    "--foreground", t->name, NULL};
        const struct trf_program_spec spec = {PRV_USERSPACE, n->dir, argv, &events, n};
        n->program = trf_program_open(n->host, &spec);
    } else if (n->program != NULL && n->check.of_tunnel.status == -ETIMEDOUT) {
        trf_program_restart(n->program);
    } else if (n->program != NULL) {
        /* Debian 12's wireguard-go keeps the kernel's default, which one TCP connection
         * overflows. It opens new sockets whenever its link comes up. */
        trf_program_widen_udp(n->program, TUNNEL_BUFFER_BYTES);
    }
}

/* ---- filter and leases ---- */

static void on_filter_problem(void *arg, const char *text)
{
    struct prv_network *n = arg;
    mu_text_set(&n->filter_problem, text);
    trf_table_problem(n->table, "private rules", NULL, text);
    on_news(n);
}

static void on_blocks_wanted(void *arg, size_t count)
{
    struct prv_network *n = arg;
    n->report.wanted_blocks = (uint16_t)(count < SVC_BLOCKS_MAX ? count : SVC_BLOCKS_MAX);
    send_report(n);
}

/* A gateway asks only when it has blocks, so that an agent with names comes first. */
static bool is_udp_port_free(void *arg, uint32_t ip, uint16_t port)
{
    const struct prv_network *n = arg;
    const union {
        struct sockaddr_in v4;
        struct sockaddr any;
    } at = {{.sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(ip)}}};
    int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    /* A lack of file descriptors must not close a port. */
    bool is_taken =
        fd >= 0 && bind(fd, &at.any, sizeof(at.v4)) < 0 && errno == EADDRINUSE;
    plug_close(fd);
    /* The tunnel may come later. */
    return !is_taken && port != n->options.port;
}

static void on_udp_port_taken(void *arg, const char *service_id, uint16_t port)
{
    const struct prv_network *n = arg;
    mu_auto_free char *id = plug_format("udp:%s", service_id);
    mu_auto_free char *text =
        port == 0 ? NULL
                  : plug_format(
                        "The public port %u/udp is taken by %s.", port,
                        port == n->options.port
                            ? "the tunnel of the private network. Choose another"
                            : "another process. It is opened when that process frees it");
    trf_table_problem(n->table, id, service_id, text);
}

static void on_detour(void *arg, bool exists)
{
    static const char text[] =
        "This host's firewall does not forward some clients of a public port. They wait "
        "a "
        "second, and the app does not see their addresses. Let it forward that port to "
        "the links 'mu-*' and 'muster-wg*', or give the app 'directClients: false'.";
    const struct prv_network *n = arg;
    trf_table_problem(n->table, "direct clients", NULL, exists ? text : NULL);
}

static void settle_ownership(struct prv_network *n)
{
    static const struct prv_leases_events events = {on_blocks_wanted};
    const struct prv_options *o = &n->options;
    if (n->is_owner || (!o->owns_leftovers && n->held.count == 0)) {
        return;
    }
    n->is_owner = trf_claim_lock("private", &n->lock, &n->rival_pid);
    n->has_rival = !n->is_owner;
    if (n->is_owner) {
        n->filter = prv_filter_create(n->host, &n->table->copy.table, o->service_range,
                                      on_filter_problem, n);
        if (o->is_gateway) {
            prv_filter_set_gate(n->filter,
                                &(struct prv_gate){o->gateway_ip, is_udp_port_free,
                                                   on_udp_port_taken, n,
                                                   &n->table->public_ports, on_detour});
        }
        prv_drains_begin(&n->drains, n->table, n->filter);
        prv_calls_begin(&n->calls, n->table, n->filter, o->service_range);
        prv_leases_start(o->leases, n->core, n->dir, n->filter, &events, n);
    }
}

static bool is_table_usable(const struct prv_network *n)
{
    return n->table->copy.is_complete && !n->table->is_behind;
}

/* Until the kernel has taken the rules, as after a boot, HAProxy would lead any container
 * to a closed service. Later, network.c drops what they have not judged. */
static bool lacks_first_rules(const struct prv_network *n)
{
    return n->options.service_range.prefix_bits != 0 &&
           n->check.routes.guarded.prefix_bits != 0 && !n->has_had_rules;
}

static bool expects_first_rules(const struct prv_network *n)
{
    return lacks_first_rules(n) && n->has_filter_started && n->filter_problem == NULL;
}

static void settle_place(struct prv_network *n)
{
    const struct check *c = &n->check;
    bool is_guarded = c->routes.guarded.prefix_bits != 0;
    const struct prv_holdings held = is_guarded ? n->held : (struct prv_holdings){0};
    n->has_had_rules = is_guarded && (n->has_had_rules || trf_routing_rules_read() != 0);
    trf_table_set_private_range(n->table, lacks_first_rules(n) ? (struct trf_range){0}
                                                               : c->routes.guarded);
    if (!n->is_owner) {
        return;
    }
    bool is_same =
        held.count == n->placed.count && held.usable_count == n->placed.usable_count &&
        (!is_guarded || (c->mtu == n->placed_mtu &&
                         memcmp(&held.range, &n->placed.range, sizeof(held.range)) == 0));
    for (size_t i = 0; is_same && i < held.count; i++) {
        is_same = held.blocks[i].first == n->placed.blocks[i].first;
    }
    if (!is_same) {
        n->placed = held;
        n->placed_mtu = c->mtu;
        const struct prv_place place = prv_place_of(&held, c->mtu);
        prv_filter_set_place(n->filter, is_guarded ? &place : NULL);
        if (lacks_first_rules(n)) {
            prv_filter_sync(n->filter, on_news, n);
        }
        prv_leases_set_place(n->options.leases, is_guarded ? &place : NULL);
        n->host->log(n->host, MU_INFO, "this host's place in the private network",
                     "address=%s blocks=%zu mtu=%u",
                     is_guarded ? trf_ip_format(prv_host_address(&place)).s : "none",
                     place.block_count, c->mtu);
    }
    if (!n->has_filter_started && is_table_usable(n)) {
        n->has_filter_started = true;
        prv_filter_start(n->filter);
    }
}

/* ---- a check ---- */

static bool has_leases(void *arg, uint32_t block)
{
    return prv_leases_count(((struct prv_network *)arg)->options.leases, block) > 0;
}

static void on_own_row(void *arg, const void *data)
{
    struct prv_network *n = arg;
    const struct mu_agent_row *row = data;
    mu_text_set(&n->report.name, row->hostname);
    mu_text_set(&n->report.ip, row->ip != NULL && svc_is_ip(row->ip) ? row->ip : NULL);
    const char *colon = row->master != NULL ? strrchr(row->master, ':') : NULL;
    if (colon != NULL && n->jobs.count == 0) {
        size_t bracket = row->master[0] == '[';
        free(n->check.master_ip);
        n->check.master_ip = plug_format(
            "%.*s", (int)(colon - row->master - 2 * (int)bracket), row->master + bracket);
    }
}

static void make_plan(struct prv_network *n, uint64_t now_ms)
{
    static const struct svc_table no_table;
    struct check *c = &n->check;
    const struct prv_holdings old = n->held;
    const struct prv_circumstances now = {
        .table = is_table_usable(n) ? &n->table->copy.table : &no_table,
        .own_id = n->own_id,
        .is_leaving = n->options.is_leaving,
        .is_overdue = n->confirm_ms != 0 && now_ms >= n->confirm_ms,
        .has_leases = has_leases,
        .arg = n};
    if (is_table_usable(n) && prv_holdings_follow(&n->held, &now)) {
        n->is_stored = false;
        /* The leases may still know a block that this host has just given up. */
        prv_leases_set_obstacle(n->options.leases, "its addresses are being set");
    }
    /* Without the unreachable route, HAProxy's connections would leave in plain text. */
    if (old.count > 0 && (n->held.count == 0 || old.range.first != n->held.range.first ||
                          old.range.prefix_bits != n->held.range.prefix_bits)) {
        trf_table_set_private_range(n->table, (struct trf_range){0});
        n->withdrawn_ms = now_ms + WITHDRAW_MS;
    }
    if (n->must_forget_key) {
        prv_tunnel_forget_key(&c->tunnel);
        n->must_forget_key = false;
        n->report.mtu = 0;
    }
    store_holdings(n);
    settle_ownership(n);
    bool kept_old_peers = c->plan.keeps_old_peers;
    prv_plan_make(&c->plan, &n->held, &now);
    n->has_news |= kept_old_peers && !c->plan.keeps_old_peers; /* time alone does that */
    (void)n->core->query(n->core, MU_Q_LOCAL_AGENT, NULL, on_own_row, n); /* one row */
    mu_text_set(&c->own_ip, n->report.ip);
    c->may_change = n->is_owner;
    c->wants_key = !n->has_rival && n->held.range.prefix_bits != 0 &&
                   (!n->options.is_leaving || n->held.count > 0);
}

static bool note_outcome(const struct prv_network *n, struct outcome *o)
{
    if (o->status == 0 || o->failing_since_ms == 0) {
        o->failing_since_ms = o->status < 0 ? n->host->now_ms(n->host) : 0;
    }
    return o->status < 0 && o->status != MU_E_NOT_FOUND && !has_lasted(n, o);
}

/* The leader lists no agent that it has marked as unreachable. That agent's host stays a
 * peer, and its tasks and proxies go on with their last table. */
static bool has_stale_peer(const struct prv_network *n)
{
    for (size_t i = 0; i < n->check.plan.peer_count; i++) {
        const char *id = n->check.plan.peers[i]->id;
        mu_auto_free char *agent = plug_format("agent:%s", id + strlen(SVC_PEER_PREFIX));
        if (mu_map_get(&n->table->copy.table.nodes, agent) == NULL &&
            !prv_paths_is_silent(n->paths, id)) {
            return true;
        }
    }
    return false;
}

static void settle_stale_peers(struct prv_network *n)
{
    if (!has_stale_peer(n)) {
        n->stale_since_ms = 0;
    } else if (n->stale_since_ms == 0) {
        n->stale_since_ms = n->host->wall_ms(n->host) - UNNOTICED_MS;
    }
    prv_leases_hold_back(n->options.leases, n->stale_since_ms);
}

static void on_check_done(void *arg)
{
    struct prv_network *n = arg;
    struct check *c = &n->check;
    if (n->is_closing) {
        return;
    }
    bool must_retry = note_outcome(n, &c->of_routes);
    must_retry |= note_outcome(n, &c->of_tunnel);
    settle_place(n);
    settle_program(n);
    prv_paths_follow(
        n->paths, c->routes.guarded.prefix_bits != 0 ? &c->plan : &(struct prv_plan){0},
        c->mtu);
    if (c->has_sessions) {
        prv_paths_take_sessions(n->paths, &c->plan, c->sessions);
    }
    settle_stale_peers(n);
    update_report(n);
    bool is_awake = n->held.count > 0;
    if (is_awake != (n->watch >= 0)) {
        plug_close(n->watch);
        n->watch = is_awake ? prv_routes_watch() : -1;
    }
    must_retry = must_retry && is_awake;
    /* A lasting failure must not keep the other apps closed. */
    if (!must_retry && !expects_first_rules(n)) {
        trf_table_await_tunnel(n->table, false);
    }
    n->inspect_ms =
        must_retry || (c->has_sessions && c->tunnel.is_unfinished) ? 0 : n->inspect_ms;
    plan_tick(n, n->has_news || n->wants_sessions ? 0
                 : must_retry || n->awaits_engine ? RETRY_MS
                 : is_awake                       ? TICK_MS
                                                  : INSPECT_MS);
}

static void on_tick(void *arg)
{
    struct prv_network *n = arg;
    struct check *c = &n->check;
    uint64_t now_ms = n->host->now_ms(n->host);
    n->timer = NULL;
    if (n->jobs.count > 0 || n->dir == NULL) { /* the running check plans the next tick */
        return;
    }
    bool must_inspect = n->has_news || n->held.count == 0 || now_ms >= n->inspect_ms;
    bool is_due = prv_routes_have_changed(n->watch) || must_inspect || n->wants_sessions;
    if (is_due) {
        make_plan(n, now_ms);
    }
    if (!is_due || now_ms < n->withdrawn_ms) {
        n->has_news |= is_due;
        plan_tick(n, TICK_MS);
        return;
    }
    c->must_inspect = must_inspect;
    c->must_compare = n->has_news || n->wants_sessions || c->of_tunnel.status < 0 ||
                      n->held.usable_count != n->placed.usable_count;
    n->has_news = n->wants_sessions = false;
    n->inspect_ms = must_inspect ? now_ms + INSPECT_MS : n->inspect_ms;
    free(c->sessions);
    c->sessions = plug_alloc_array(c->plan.peer_count + 1, sizeof(*c->sessions));
    for (size_t i = 0; i < c->plan.peer_count; i++) {
        c->sessions[i].is_silent = prv_paths_is_silent(n->paths, c->plan.peers[i]->id);
    }
    if (c->plan.peer_count == 0 && !c->plan.keeps_old_peers) {
        close_program(n, true); /* or it would start again when its link goes */
    }
    plug_jobs_work(&n->jobs, run_check, on_check_done, n);
}

/* ---- the table and the feed ---- */

static void on_path_line(void *arg, const struct svc_line *line)
{
    const struct prv_network *n = arg;
    if (n->table->feed != NULL) {
        trf_feed_send(n->table->feed, line);
    }
}

static void on_sessions_wanted(void *arg)
{
    struct prv_network *n = arg;
    n->wants_sessions = true;
    plan_tick(n, 0);
}

static void on_path_quality(void *arg, const char *agent_id, bool is_mute, bool is_poor)
{
    struct prv_network *n = arg;
    if (n->filter != NULL) {
        prv_filter_set_path(n->filter, agent_id, is_mute, is_poor);
    }
    trf_table_set_path(n->table, agent_id, is_mute, is_poor);
}

static void on_service_changed(void *arg,
                               const struct svc_service *before,
                               const struct svc_service *after)
{
    struct prv_network *n = arg;
    if (n->filter != NULL) {
        prv_filter_service(n->filter, before, after);
        prv_drains_service(&n->drains, before, after);
        prv_calls_service(&n->calls, before, after);
    }
}

static void on_instance_changed(void *arg,
                                const struct svc_instance *before,
                                const struct svc_instance *after)
{
    struct prv_network *n = arg;
    if (before != NULL && before->container_ip != NULL && n->paths != NULL &&
        (after == NULL || !after->is_running)) {
        prv_paths_spare(n->paths, before->container_ip);
    }
    if (n->filter != NULL) {
        prv_filter_instance(n->filter, before, after);
        prv_drains_instance(&n->drains, before, after);
    }
}

static void
on_node_changed(void *arg, const struct svc_node *before, const struct svc_node *after)
{
    uint32_t kind = (after != NULL ? after : before)->kind;
    if (kind == SVC_RANGE || kind == SVC_PEER) {
        on_news(arg);
    }
}

static void on_ports_changed(void *arg)
{
    const struct prv_network *n = arg;
    if (n->filter != NULL) {
        prv_filter_ports(n->filter);
    }
}

static void on_feed_opened(void *arg, const char *id)
{
    struct prv_network *n = arg;
    if (n->own_id == NULL || strcmp(n->own_id, id) != 0) {
        /* The key of a removed agent stays revoked, also if its host returns. */
        n->must_forget_key |= n->own_id != NULL && n->dir != NULL;
        n->is_stored = false;
        mu_text_set(&n->own_id, id);
        on_news(n);
    }
    n->confirm_ms = 0;
    free(mu_steal(&n->sent_report));
    (void)n->core->query(n->core, MU_Q_LOCAL_AGENT, NULL, on_own_row, n); /* one row */
    send_report(n);
    prv_paths_report_again(n->paths);
}

static void on_leader_line(void *arg, const struct svc_line *line)
{
    struct prv_network *n = arg;
    if (line->type == SVC_LINE_END) {
        n->confirm_ms = n->host->now_ms(n->host) + CONFIRM_MS;
        prv_drains_report_again(&n->drains);
        prv_calls_report_all(&n->calls, 0);
        on_news(n);
    } else if (line->type == SVC_LINE_ALL_CALLS) {
        prv_calls_report_all(&n->calls, line->probe);
    } else if (line->type == SVC_LINE_PROBE) {
        prv_paths_probe(n->paths, line->probe, &n->table->copy.table);
        mu_map_foreach (e, &n->table->copy.table.nodes) {
            const struct svc_node *peer = e->value;
            if (peer->kind == SVC_PEER && strcmp(peer->id, n->own_id) != 0 &&
                !prv_paths_has(n->paths, peer->id)) {
                on_path_line(n,
                             &(struct svc_line){.type = SVC_LINE_PATH,
                                                .id = peer->id + strlen(SVC_PEER_PREFIX),
                                                .probe = line->probe});
            }
        }
    }
}

/* ---- opening and closing ---- */

static void resume(struct prv_network *n)
{
    struct check *c = &n->check;
    (void)mkdir(n->dir, 0700); /* it may exist; the first write reports a failure */
    prv_tunnel_init(&c->tunnel, n->dir, n->options.port);
    load_holdings(n);
    settle_ownership(n); /* first, because the blocks follow the leases */
    make_plan(n, n->host->now_ms(n->host));
    c->tunnel.needs_program = n->is_owner && trf_program_runs(n->dir, PRV_USERSPACE);
    settle_program(n);
    if (n->is_owner && n->held.count > 0 && n->withdrawn_ms == 0) {
        c->must_inspect = true;
        check_routes(c);
        settle_place(n);
        trf_table_await_tunnel(n->table,
                               c->plan.peer_count > 0 || expects_first_rules(n));
    }
    on_news(n);
}

struct prv_network *prv_network_open(struct trf_table *table,
                                     const struct mu_core *core,
                                     const struct prv_options *options)
{
    static const struct prv_paths_events path_events = {on_path_line, on_sessions_wanted,
                                                        on_path_quality};
    static const struct trf_table_follower follower = {
        {on_service_changed, on_instance_changed, on_node_changed},
        on_feed_opened,
        on_leader_line,
        on_ports_changed};
    struct prv_network *n = PLUG_NEW(struct prv_network);
    n->host = n->jobs.host = n->program_jobs.host = table->host;
    n->core = core;
    n->table = table;
    n->options = *options;
    n->lock = n->watch = -1;
    n->opened_ms = n->host->now_ms(n->host);
    n->engine_calls =
        n->host->find_interface(n->host, PLUG_ENGINE_NETWORK_INTERFACE, &n->engine);
    n->refusal = plug_strdup(options->refusal);
    n->report = (struct svc_node){
        .kind = SVC_PEER, .port = options->port, .obstacle = plug_strdup(n->refusal)};
    n->paths = prv_paths_create(n->host, &path_events, n);
    table->follower = &follower;
    table->follower_arg = n;
    prv_leases_set_obstacle(options->leases,
                            n->refusal != NULL ? n->refusal : "its agent starts");
    if (options->dir != NULL) {
        n->dir = plug_format("%s/private", options->dir);
        resume(n);
    }
    return n;
}

static void on_all_closed(void *arg)
{
    struct prv_network *n = arg;
    struct check *c = &n->check;
    prv_plan_release(&c->plan);
    if (n->must_end && n->is_owner) {
        c->may_change = true;
        c->wants_key = c->must_inspect = false;
        run_check(n);
        const struct outcome *o = c->of_routes.status < 0 ? &c->of_routes : &c->of_tunnel;
        if (o->status < 0) {
            n->host->log(n->host, MU_WARN, "parts of the private network are left behind",
                         "error=%s", o->error.text);
        }
    }
    mu_cb cb = n->closed_cb;
    void *cb_arg = n->closed_arg;
    prv_tunnel_release(&c->tunnel);
    prv_drains_release(&n->drains);
    prv_calls_release(&n->calls);
    plug_close(n->lock);
    plug_close(n->watch);
    void *const memory[] = {c->sessions,
                            c->master_ip,
                            c->own_ip,
                            n->report.name,
                            n->report.ip,
                            n->report.key,
                            n->report.obstacle,
                            n->report.tunnel_obstacle,
                            n->report.engine_obstacle,
                            n->sent_report,
                            n->filter_problem,
                            n->own_id,
                            n->refusal,
                            n->dir,
                            n};
    for (size_t i = 0; i < PLUG_COUNT_OF(memory); i++) {
        free(memory[i]);
    }
    cb(cb_arg);
}

static void on_job_closed(void *arg)
{
    plug_jobs_end(&((struct prv_network *)arg)->jobs);
}

static void on_program_closed_too(void *arg)
{
    struct prv_network *n = arg;
    plug_jobs_wait(&n->jobs, on_all_closed, n);
}

/* The leases call the filter until they have stopped. */
static void on_leases_stopped(void *arg)
{
    struct prv_network *n = arg;
    if (n->filter != NULL) {
        plug_jobs_begin(&n->jobs);
        prv_filter_close(mu_steal(&n->filter), n->must_end, on_job_closed, n);
    }
    plug_jobs_wait(&n->program_jobs, on_program_closed_too, n);
}

void prv_network_close(struct prv_network *n, bool must_end, mu_cb closed_cb, void *arg)
{
    n->is_closing = true;
    n->must_end = must_end;
    n->closed_cb = closed_cb;
    n->closed_arg = arg;
    n->table->follower = NULL;
    n->host->timer_cancel(n->host, mu_steal(&n->timer));
    close_program(n, must_end);
    plug_jobs_begin(&n->jobs);
    prv_paths_close(mu_steal(&n->paths), on_job_closed, n);
    if (n->filter != NULL) {
        plug_jobs_begin(&n->jobs);
        prv_drains_close(&n->drains, on_job_closed, n);
        plug_jobs_begin(&n->jobs);
        prv_calls_close(&n->calls, on_job_closed, n);
    }
    prv_leases_stop(n->options.leases, on_leases_stopped, n);
}
