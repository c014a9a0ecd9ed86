/* See nodes.h. */
#include "nodes.h"

#include "counts.h"
#include "kit/alloc.h"
#include "services/codec.h"
#include "vips.h"

bool svl_is_usable_ip(const char *ip)
{
    return ip != NULL && svc_is_ip(ip) && strcmp(ip, "0.0.0.0") != 0 &&
           strcmp(ip, "::") != 0;
}

/* Returns true if the text was another. */
static bool replace_text(char **slot, const char *text)
{
    bool is_same =
        *slot == NULL || text == NULL ? *slot == text : strcmp(*slot, text) == 0;
    if (!is_same) {
        mu_text_set(slot, text);
    }
    return !is_same;
}

static void count_own_ip(struct svl_catalog *c, const struct svc_node *n, bool is_new)
{
    if (n != NULL && n->kind != SVC_FRAMEWORK) {
        svl_count_step(&c->own_ips, n->ip, is_new);
        svl_vips_check(c, n->ip);
    }
}

/* Takes `id`. Without an address, the node is removed. */
static void set_node(struct svl_catalog *c,
                     char *id,
                     uint32_t kind,
                     const char *name,
                     const char *ip,
                     uint32_t port)
{
    const struct svc_node *old = mu_map_get(&c->table.nodes, id);
    if (!svl_is_usable_ip(ip)) {
        count_own_ip(c, old, false);
        svc_table_remove_node(&c->table, id);
        free(id);
        return;
    }
    struct svc_node *n = PLUG_NEW(struct svc_node);
    *n = (struct svc_node){.id = id,
                           .kind = kind,
                           .name = plug_strdup(name),
                           .ip = plug_strdup(ip),
                           .port = (uint16_t)port};
    count_own_ip(c, n, true);
    count_own_ip(c, old, false);
    svc_table_put_node(&c->table, n);
}

/* ---- agents ---- */

struct agent_reader {
    struct svl_agent *a;
    uint32_t port;
    bool has_moved;
};

static void on_agent_row(void *arg, const void *data)
{
    struct agent_reader *r = arg;
    const struct mu_agent_row *row = data;
    struct svl_agent *a = r->a;
    const char *ip = svl_is_usable_ip(row->ip)         ? row->ip
                     : svl_is_usable_ip(row->hostname) ? row->hostname
                                                       : a->seen_ip;
    r->has_moved = replace_text(&a->ip, ip);
    r->port = row->port;
    (void)replace_text(&a->hostname, row->hostname);
    a->routes_traffic = row->routes_traffic;
    a->is_connected = row->connected;
    a->is_silent = row->silence != MU_SILENCE_NONE;
    a->seems_dead = row->seems_dead;
    a->is_awaited = row->registered_ms == 0 && !row->connected;
}

bool svl_agent_read(struct svl_catalog *c, struct svl_agent *a)
{
    struct agent_reader r = {.a = a};
    a->is_awaited = a->routes_traffic = a->is_connected = false;
    a->is_silent = a->seems_dead = false;
    a->is_listed = c->core->query(c->core, MU_Q_AGENTS, a->id, on_agent_row, &r) > 0;
    set_node(c, plug_format("agent:%s", a->id), SVC_AGENT, NULL,
             a->is_listed ? a->ip : NULL, r.port);
    set_node(c, plug_format("source:%s", a->id), SVC_SOURCE, NULL,
             a->is_listed ? a->source_ip : NULL, 0);
    return r.has_moved;
}

struct svl_agent *svl_agent_make(struct svl_catalog *c, const char *id)
{
    struct svl_agent *a = mu_map_get(&c->agents, id);
    if (a == NULL) {
        a = PLUG_NEW(struct svl_agent);
        a->id = mu_map_add(&c->agents, id, a);
        mu_list_init(&a->tasks);
        (void)svl_agent_read(c, a);
    }
    return a;
}

void svl_agent_tidy(struct svl_catalog *c, struct svl_agent *a)
{
    if (!a->is_listed && a->task_count == 0) {
        free(a->hostname);
        free(a->ip);
        free(a->seen_ip);
        free(a->source_ip);
        free(mu_map_remove(&c->agents, a->id));
    }
}

/* ---- frameworks ---- */

struct framework_reader {
    struct svl_catalog *c;
    struct svl_framework *f;
    bool is_changed;
    char ip[64];
    uint32_t port;
};

/* The master knows a scheduler only by the name of its host. Most schedulers run as
 * tasks, so the agents tell the address, and no resolver is needed. */
static const char *ip_of_host(const struct svl_catalog *c, const char *hostname)
{
    if (hostname == NULL || svl_is_usable_ip(hostname)) {
        return hostname;
    }
    mu_map_foreach (e, &c->agents) {
        const struct svl_agent *a = e->value;
        if (a->hostname != NULL && strcmp(a->hostname, hostname) == 0) {
            return a->ip;
        }
    }
    return NULL;
}

static void on_framework_row(void *arg, const void *data)
{
    struct framework_reader *r = arg;
    const struct mu_framework_row *row = data;
    const char *ip = ip_of_host(r->c, row->hostname);
    r->f->is_listed = !row->completed;
    r->f->runs_apps = row->is_former;
    r->is_changed |= replace_text(&r->f->name, row->name);
    r->is_changed |= replace_text(&r->f->principal, row->principal);
    (void)snprintf(r->ip, sizeof(r->ip), "%s", ip != NULL && !row->is_former ? ip : "");
}

static void on_process_row(void *arg, const void *data)
{
    struct framework_reader *r = arg;
    const struct mu_process_row *row = data;
    (void)snprintf(r->ip, sizeof(r->ip), "%s", row->ip != NULL ? row->ip : "");
    r->port = row->marathon_port;
}

bool svl_framework_read(struct svl_catalog *c, struct svl_framework *f)
{
    struct framework_reader r = {.c = c, .f = f};
    bool ran_apps = f->runs_apps;
    f->is_listed = false;
    (void)c->core->query(c->core, MU_Q_FRAMEWORKS, f->id, on_framework_row, &r);
    /* The app scheduler is here, also before it has subscribed to this leader. */
    if (c->scheduler_id != NULL && strcmp(c->scheduler_id, f->id) == 0) {
        f->is_listed = f->runs_apps = true;
        r.is_changed |= f->name == NULL && replace_text(&f->name, c->scheduler_name);
        (void)c->core->query(c->core, MU_Q_PROCESS, NULL, on_process_row, &r);
    }
    f->runs_apps = f->runs_apps || ran_apps;
    bool has_node = f->is_listed && f->name != NULL && svc_is_id(f->name);
    set_node(c, plug_format("framework:%s", f->id), SVC_FRAMEWORK, f->name,
             has_node ? r.ip : NULL, r.port);
    return r.is_changed || f->runs_apps != ran_apps;
}

struct svl_framework *svl_framework_make(struct svl_catalog *c, const char *id)
{
    struct svl_framework *f = mu_map_get(&c->frameworks, id);
    if (f == NULL) {
        f = PLUG_NEW(struct svl_framework);
        f->id = mu_map_add(&c->frameworks, id, f);
        (void)svl_framework_read(c, f);
    }
    return f;
}

void svl_framework_tidy(struct svl_catalog *c, struct svl_framework *f)
{
    if (!f->is_listed && f->task_count == 0) {
        free(f->name);
        free(f->principal);
        free(mu_map_remove(&c->frameworks, f->id));
    }
}

/* ---- masters ---- */

static void add_master(struct svl_catalog *c, const char *ip, uint32_t port)
{
    if (ip != NULL) {
        char *id = plug_format("master:%s:%u", ip, port);
        (void)mu_map_put(&c->masters, id, c);
        set_node(c, id, SVC_MASTER, NULL, ip, port);
    }
}

struct master_reader {
    struct svl_catalog *c;
    uint32_t app_port; /* the leader's */
    bool has_zookeeper;
};

static void
keep_port(struct svl_catalog *c, const char *ip, uint32_t port, const char *who)
{
    if (ip != NULL && port != 0) {
        char *id = plug_format("kept:%s:%u", ip, port);
        (void)mu_map_put(&c->masters, id, c);
        set_node(c, id, SVC_KEPT, who, ip, port);
    }
}

/* ZooKeeper usually runs beside the masters, with a port for clients and two for its
 * peers. */
static void keep_ports(const struct master_reader *r,
                       const char *ip,
                       uint32_t port,
                       uint32_t app_port)
{
    static const uint16_t zookeeper[] = {2181, 2888, 3888};
    keep_port(r->c, ip, port, "a master");
    keep_port(r->c, ip, app_port, "a master");
    for (size_t i = 0; r->has_zookeeper && i < PLUG_COUNT_OF(zookeeper); i++) {
        keep_port(r->c, ip, zookeeper[i], "ZooKeeper");
    }
}

static void on_own_process(void *arg, const void *data)
{
    const struct mu_process_row *row = data;
    ((struct master_reader *)arg)->app_port = row->marathon_port;
}

static void on_own_row(void *arg, const void *data)
{
    const struct mu_master_row *row = data;
    const struct master_reader *r = arg;
    set_node(r->c, plug_strdup("leader"), SVC_LEADER, NULL, row->ip, row->port);
    add_master(r->c, row->ip, row->port);
    keep_ports(r, row->ip, row->port, r->app_port);
}

static void on_member_row(void *arg, const void *data)
{
    const struct mu_member_row *row = data;
    const struct master_reader *r = arg;
    if (row->state != MU_MEMBER_AWAY) {
        add_master(r->c, row->member->ip, row->member->port);
    }
    /* A master that is away needs its ports to return. */
    keep_ports(r, row->member->ip, row->member->port, row->member->app_port);
}

void svl_masters_read(struct svl_catalog *c)
{
    struct mu_map old = c->masters;
    c->masters = (struct mu_map){0};
    struct master_reader r = {.c = c};
    r.has_zookeeper = mu_core_flag(c->core, "zk").text != NULL;
    (void)c->core->query(c->core, MU_Q_PROCESS, NULL, on_own_process, &r);
    (void)c->core->query(c->core, MU_Q_MASTER, NULL, on_own_row, &r);
    /* Not every election can list its members. */
    (void)c->core->query(c->core, MU_Q_MASTERS, NULL, on_member_row, &r);
    mu_map_foreach (e, &old) {
        if (mu_map_get(&c->masters, e->key) == NULL) {
            set_node(c, plug_strdup(e->key), SVC_MASTER, NULL, NULL, 0);
        }
    }
    mu_map_release(&old);
}
