/* See report.h. */
#include "report.h"

#include <assert.h>

#include "apps/app_of_task.h"
#include "apps/task_key.h"
#include "claims.h"
#include "doors.h"
#include "ejected.h"
#include "kit/alloc.h"
#include "kit/json_members.h"
#include "kit/leadership.h"
#include "kit/list.h"
#include "lost_gateway.h"
#include "open_ports.h"
#include "rights/viewer.h"
#include "services/traffic/names.h"
#include "sites.h"
#include "views/problem_keys.h"
#include "withdrawal.h"

enum { INSTANCES_AT_ONCE = 64, ANSWERS_MAX = 64, ANSWER_PIECE_MAX = 256 * 1024 * 1024 };
/* The longest lists of a brief answer. */
enum { BRIEF_GATEWAYS = 3, BRIEF_PROBLEMS = 20, BRIEF_INSTANCES = 200 };
enum { STATUS_PROBLEMS_MAX = 10 };

static const char silent_text[] =
    "It does not confirm changes of services, so it may send traffic to instances that "
    "have stopped. Its agent's log says why.";

static const struct mu_http_header json_header[] = {{"Content-Type", "application/json"}};

/* The hosts may change between two pieces, so the answer has copies. */
struct gateway {
    char *name, *address; /* address: what a client types */
    char *groups;
    uint16_t http_port, https_port;
    bool carries_udp, defends_sites;
};

/* The instances of the service that is being written. */
struct listing {
    struct report *r;
    const char *service;
    bool has_ports;
    size_t up, others;
    char *wait; /* what the scheduler says that the last unfit task waits for */
    /* The app's task that comes next. NULL: no list is begun. */
    char *next_id;
    uint64_t next_joined;
    /* The ids of a VIP's tasks, each with its NUL. Their order in the VIP changes. */
    struct mu_buf of_vip;
    size_t of_vip_at;
};

struct report {
    struct plug_pieces pieces; /* first */
    struct svl_leader *leader;
    struct plug_leadership leadership;
    struct plug_viewer viewer;
    struct mu_jw w;
    struct mu_strings ids;
    size_t done;
    struct listing listing;
    struct gateway *gateways;
    size_t gateway_count, gateway_cap;
    bool is_brief, wants_problems, wants_domains; /* ?view= */
    size_t host_count, hosts_written;
    bool has_names;         /* some host has */
    struct mu_map problems; /* a service's id -> struct mu_pairs: host and text */
    /* Not NULL: the problems go to this reader, and nothing is written. */
    const struct mu_problem_reader *reader;
    size_t told;
    struct svl_lost_gateway lost_gateway;
};

void svl_refuse(const struct mu_host *host,
                struct mu_http_exchange *x,
                int status,
                const char *text)
{
    struct mu_buf body;
    struct mu_jw w;
    mu_buf_init(&body, (size_t)64 * 1024);
    mu_jw_init(&w, &body);
    mu_jw_object_begin(&w);
    mu_jw_kv_string(&w, "message", text);
    mu_jw_object_end(&w);
    host->http_reply(x, status, json_header, 1, body.data, body.len);
    mu_buf_release(&body);
}

/* Takes `text`, which may be NULL. */
static void write_made(struct mu_jw *w, const char *key, char *text)
{
    plug_kv_optional(w, key, text);
    free(text);
}

static char *format_place(const char *host, uint16_t port)
{
    return plug_format(strchr(host, ':') != NULL ? "[%s]:%u" : "%s:%u", host, port);
}

/* Either `service` or `host` may be NULL. */
static void
tell_reader(struct report *r, const char *service, const char *host, const char *text)
{
    if (!r->reader->is_survey && r->told++ >= STATUS_PROBLEMS_MAX) {
        return;
    }
    const char *subject = service != NULL ? service : host;
    assert(subject != NULL);
    mu_auto_free char *key =
        plug_format(PLUG_KEY_SERVICES "%s/%s", service != NULL ? "of" : "on",
                    subject + (subject[0] == '/'));
    mu_auto_free char *sentence = service != NULL && host != NULL
                                      ? plug_format("%s on %s: %s", service, host, text)
                                      : plug_format("%s: %s", subject, text);
    mu_auto_free char *cause = service == NULL ? plug_format("host/%s", host) : NULL;
    const struct mu_finding f = {.key = key,
                                 .text = sentence,
                                 .command = "muster service list",
                                 .app_id = service != NULL && service[0] == '/' ? service
                                                                                : NULL,
                                 .cause = cause};
    r->reader->tell(r->reader->arg, &f, NULL);
}

/* ---- hosts ---- */

static const char *host_name(const struct report *r, const char *agent_id)
{
    const struct svl_agent *a = mu_map_get(&r->leader->catalog.agents, agent_id);
    return a != NULL && a->hostname != NULL ? a->hostname : agent_id;
}

static void note_gateway(struct report *r, const struct svl_peer *p)
{
    const char *name = host_name(r, p->agent_id);
    bool has_ip = p->gateway_ip != NULL && strcmp(p->gateway_ip, "0.0.0.0") != 0 &&
                  strcmp(p->gateway_ip, "::") != 0;
    mu_auto_free char *peer_id = plug_format(SVC_PEER_PREFIX "%s", p->agent_id);
    bool carries_udp = mu_map_get(&r->leader->catalog.table.nodes, peer_id) != NULL &&
                       (!has_ip || strchr(p->gateway_ip, ':') == NULL);
    r->gateways =
        plug_grow(r->gateways, r->gateway_count, &r->gateway_cap, sizeof(*r->gateways));
    r->gateways[r->gateway_count++] = (struct gateway){
        plug_strdup(name),      plug_strdup(has_ip ? p->gateway_ip : name),
        plug_strdup(p->groups), p->http_port,
        p->https_port,          carries_udp,
        p->defends_sites};
}

/* Return whether the host has a problem of its own. */
static bool note_problems(struct report *r, const struct svl_peer *p)
{
    bool has_own = false;
    mu_map_foreach (e, &p->problems) {
        const struct svl_host_problem *problem = e->value;
        if (problem->service == NULL) {
            has_own = true;
            continue;
        }
        struct mu_pairs *list = mu_map_get(&r->problems, problem->service);
        if (list == NULL) {
            list = PLUG_NEW(struct mu_pairs);
            (void)mu_map_add(&r->problems, problem->service, list);
        }
        if (!r->is_brief || list->count < BRIEF_PROBLEMS) {
            mu_pairs_add(list, host_name(r, p->agent_id), problem->text);
        }
    }
    return has_own;
}

static void
write_kept_port(struct mu_jw *w, uint16_t port, const char *keeper, const char *flag)
{
    mu_jw_object_begin(w);
    plug_kv_uint(w, "port", port);
    plug_kv_optional(w, "for", keeper);
    plug_kv_optional(w, "flag", flag);
    mu_jw_object_end(w);
}

/* The gateway decides, and knows more of its addresses. So it may keep further ports. */
static void write_kept_ports(struct report *r, const char *agent_id)
{
    const struct svl_catalog *c = &r->leader->catalog;
    const struct svl_agent *a = mu_map_get(&c->agents, agent_id);
    mu_auto_free char *own_id = plug_format("agent:%s", agent_id);
    const struct svc_node *own = mu_map_get(&c->table.nodes, own_id);
    plug_kv_array(&r->w, "kept_ports");
    if (own != NULL && own->port != 0) {
        write_kept_port(&r->w, own->port, "the agent",
                        "--port (muster local: --agent_port)");
    }
    mu_map_foreach (e, &c->masters) {
        const struct svc_node *n = mu_map_get(&c->table.nodes, e->key);
        if (a != NULL && a->ip != NULL && n != NULL && n->kind == SVC_KEPT &&
            (strcmp(n->ip, a->ip) == 0 || strncmp(n->ip, "127.", 4) == 0)) {
            write_kept_port(&r->w, n->port, n->name,
                            n->port == c->master_port     ? "--port"
                            : n->port == c->marathon_port ? "--marathon_port"
                                                          : NULL);
        }
    }
    mu_jw_array_end(&r->w);
}

static void write_host(struct report *r, const char *agent_id, const struct svl_peer *p)
{
    struct mu_jw *w = &r->w;
    bool is_silent = svcw_is_silent(r->leader->withdrawal, agent_id);
    bool lacks_something = p == NULL || note_problems(r, p) || is_silent;
    r->host_count++;
    if (r->is_brief && (!lacks_something || r->hosts_written == BRIEF_PROBLEMS)) {
        return;
    }
    r->hosts_written++;
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "agent", agent_id);
    mu_jw_kv_string(w, "host", host_name(r, agent_id));
    mu_jw_kv_bool(w, "names", p != NULL && p->has_names);
    mu_jw_kv_bool(w, "gateway", p != NULL && p->is_gateway);
    mu_jw_kv_bool(w, "connected", p != NULL);
    mu_jw_kv_bool(w, "up_to_date",
                  p != NULL && svl_feed_is_applied_by(r->leader->feed, p));
    if (p != NULL && p->is_gateway && !r->is_brief) {
        mu_jw_kv_bool(w, "defends_sites", p->defends_sites);
        write_kept_ports(r, agent_id);
    }
    plug_kv_array(w, "problems");
    if (p != NULL && is_silent) {
        mu_jw_string(w, silent_text);
    }
    for (struct mu_map_entry *e = p != NULL ? p->problems.first : NULL; e != NULL;
         e = e->next) {
        const struct svl_host_problem *problem = e->value;
        if (problem->service == NULL) {
            mu_jw_string(w, problem->text);
        }
    }
    mu_jw_array_end(w);
    mu_jw_object_end(w);
}

static void tell_of_host(struct report *r, const char *agent_id, const struct svl_peer *p)
{
    const char *name = host_name(r, agent_id);
    r->host_count++;
    if (p == NULL) {
        tell_reader(
            r, NULL, name,
            "It gets no changes of services from the leader. Its agent's log says why.");
        return;
    }
    if (svcw_is_silent(r->leader->withdrawal, agent_id)) {
        tell_reader(r, NULL, name, silent_text);
    }
    if (!note_problems(r, p)) {
        return;
    }
    mu_map_foreach (e, &p->problems) {
        const struct svl_host_problem *problem = e->value;
        if (problem->service == NULL) {
            tell_reader(r, NULL, name, problem->text);
        }
    }
}

/* p is NULL for a host that should have a feed, and has none. */
typedef void (*host_cb)(struct report *r, const char *agent_id, const struct svl_peer *p);

static void visit_hosts(struct report *r, host_cb visit)
{
    mu_map_foreach (e, svl_feed_peers(r->leader->feed)) {
        const struct svl_peer *p = e->value;
        visit(r, e->key, p);
        r->has_names = r->has_names || p->has_names;
        if (p->is_gateway) {
            note_gateway(r, p);
        }
    }
    mu_map_foreach (e, &r->leader->expected) {
        if (mu_map_get(&r->leader->awaited, e->key) == NULL) {
            visit(r, e->key, NULL);
        }
    }
}

static void write_hosts(struct report *r)
{
    plug_kv_array(&r->w, "hosts");
    visit_hosts(r, write_host);
    mu_jw_array_end(&r->w);
    plug_kv_uint(&r->w, "host_count", r->host_count);
    plug_kv_uint(&r->w, "gateway_count", r->gateway_count);
}

static void note_behind(struct mu_strings *names, const char *name)
{
    if (names->count < BRIEF_PROBLEMS) {
        mu_strings_add(names, name);
    }
}

static void on_unreachable_agent(void *arg, const void *data)
{
    const struct mu_agent_row *row = data;
    if (row->routes_traffic) {
        note_behind(arg, row->hostname);
    }
}

void svl_report_behind(const struct svl_leader *l, struct mu_http_exchange *x)
{
    struct mu_strings names = {0};
    mu_map_foreach (e, &l->catalog.agents) {
        const struct svl_agent *a = e->value;
        if (svcw_is_silent(l->withdrawal, a->id)) {
            note_behind(&names, a->hostname != NULL ? a->hostname : a->id);
        }
    }
    (void)l->core->query(l->core, MU_Q_UNREACHABLE_AGENTS, NULL, on_unreachable_agent,
                         &names);
    MU_AUTO_BUF(body, ANSWER_PIECE_MAX);
    struct mu_jw w;
    mu_jw_init(&w, &body);
    mu_jw_object_begin(&w);
    plug_kv_array(&w, "behind");
    for (size_t i = 0; i < names.count; i++) {
        mu_jw_string(&w, names.v[i]);
    }
    mu_jw_array_end(&w);
    mu_jw_object_end(&w);
    l->host->http_reply(x, 200, json_header, 1, body.data, body.len);
    mu_strings_release(&names);
}

/* ---- addresses ---- */

static bool gateway_serves(const struct gateway *g, const struct svc_door *d)
{
    for (const char *at = g->groups; at != NULL && *at != '\0';) {
        size_t len = strcspn(at, ",");
        for (size_t i = 0; i < d->groups.count; i++) {
            const char *group = d->groups.v[i];
            if ((len == 1 && *at == '*') ||
                (strlen(group) == len && memcmp(group, at, len) == 0)) {
                return true;
            }
        }
        at += len + (at[len] == ',');
    }
    return d->groups.count == 0;
}

static const struct gateway *first_gateway(const struct report *r,
                                           const struct svc_door *d)
{
    for (size_t i = 0; i < r->gateway_count; i++) {
        const struct gateway *g = &r->gateways[i];
        if (gateway_serves(g, d) &&
            (d->kind != SVC_ROUTE || g->http_port + g->https_port > 0)) {
            return g;
        }
    }
    return NULL;
}

/* The first public port or route that no gateway serves, or NULL. Labels may be meant for
 * a real marathon-lb, so they count only if they name no group and there are gateways. */
static const struct svc_door *unserved_door(const struct report *r, const char *id)
{
    const struct svc_service *s = mu_map_get(&r->leader->catalog.table.services, id);
    for (size_t i = 0; s != NULL && i < s->port_count; i++) {
        for (size_t k = 0; k < s->ports[i].door_count; k++) {
            const struct svc_door *d = &s->ports[i].doors[k];
            bool counts =
                d->groups.count == 0 || (r->gateway_count > 0 && d->groups.count == 1 &&
                                         strcmp(d->groups.v[0], "*") == 0);
            if (d->kind != SVC_INNER && counts && first_gateway(r, d) == NULL) {
                return d;
            }
        }
    }
    return NULL;
}

/* Return a sentence, or NULL. The caller frees it. */
static char *role_problem(const struct report *r, const char *id)
{
    const struct svc_service *s = mu_map_get(&r->leader->catalog.table.services, id);
    const struct svl_app *a = mu_map_get(&r->leader->catalog.apps, id);
    if (a == NULL || s == NULL || !svc_has_role_check(s)) {
        return NULL;
    }
    return svl_roles_vacancy(&r->leader->roles, a, s);
}

static bool lacks_udp_gateway(const struct report *r, const char *id)
{
    const struct svc_service *s = mu_map_get(&r->leader->catalog.table.services, id);
    bool lacks = false;
    for (size_t i = 0; s != NULL && i < s->udp_port_count; i++) {
        lacks = lacks || s->udp_ports[i].public_port != 0;
    }
    for (size_t i = 0; lacks && i < r->gateway_count; i++) {
        lacks = !r->gateways[i].carries_udp;
    }
    return lacks;
}

/* The caller adds members, and ends the object. */
static void begin_address(struct report *r,
                          const char *kind,
                          const struct svc_port *p,
                          bool is_served)
{
    mu_jw_object_begin(&r->w);
    mu_jw_kv_string(&r->w, "kind", kind);
    mu_jw_kv_string(&r->w, "port", p->id);
    bool is_http = strcmp(kind, "inner") == 0 ? svc_is_http_inside(p) : p->is_http;
    mu_jw_kv_string(&r->w, "protocol", is_http ? "http" : "tcp");
    mu_jw_kv_bool(&r->w, "served", is_served);
}

static void write_place(struct report *r, bool has_url, const char *host, uint16_t port)
{
    char *place = format_place(host, port);
    write_made(&r->w, "url", has_url ? plug_format("http://%s/", place) : NULL);
    write_made(&r->w, "text", place);
    mu_jw_object_end(&r->w);
}

static const char *address_on(const struct gateway *g, bool is_loopback)
{
    return is_loopback && strncmp(g->address, "127.", 4) != 0 ? "127.0.0.1" : g->address;
}

/* Only the rules of the private network carry such a port. */
static void write_public_udp(struct report *r, const struct svc_udp_port *p)
{
    size_t count = 0, most = r->is_brief ? BRIEF_GATEWAYS : SIZE_MAX;
    for (size_t i = 0; i <= r->gateway_count && count < most; i++) {
        const struct gateway *g = i < r->gateway_count ? &r->gateways[i] : NULL;
        if (g != NULL ? !g->carries_udp : count > 0) {
            continue;
        }
        count++;
        mu_jw_object_begin(&r->w);
        mu_jw_kv_string(&r->w, "kind", "public");
        mu_jw_kv_string(&r->w, "port", p->id);
        mu_jw_kv_string(&r->w, "protocol", "udp");
        mu_jw_kv_bool(&r->w, "served", g != NULL);
        plug_kv_optional(&r->w, "gateway", g != NULL ? g->name : NULL);
        write_made(&r->w, "text",
                   plug_format("%s:%u/udp",
                               g != NULL ? address_on(g, p->is_loopback) : "",
                               p->public_port));
        mu_jw_object_end(&r->w);
    }
}

static void
write_public(struct report *r, const struct svc_port *p, const struct svc_door *d)
{
    size_t count = 0, most = r->is_brief ? BRIEF_GATEWAYS : SIZE_MAX;
    for (size_t i = 0; i < r->gateway_count && count < most; i++) {
        if (gateway_serves(&r->gateways[i], d)) {
            count++;
            begin_address(r, "public", p, true);
            mu_jw_kv_string(&r->w, "gateway", r->gateways[i].name);
            write_place(r, p->is_http,
                        address_on(&r->gateways[i], d->kind == SVC_LOOPBACK), d->port);
        }
    }
    if (count == 0) {
        begin_address(r, "public", p, false);
        write_place(r, false, "", d->port);
    }
}

static void
write_route(struct report *r, const struct svc_port *p, const struct svc_door *d)
{
    const struct gateway *g = first_gateway(r, d);
    const struct svc_node *site = svc_table_get_site(&r->leader->catalog.table, d->host);
    bool is_tls = d->wants_https || (site != NULL && site->is_everywhere) ||
                  (g != NULL && g->http_port == 0);
    uint16_t port = g == NULL ? 0 : is_tls ? g->https_port : g->http_port;
    const char *path = d->path != NULL ? d->path : "";
    char suffix[8] = "";
    if (port != 0 && port != (is_tls ? 443 : 80)) {
        (void)snprintf(suffix, sizeof(suffix), ":%u", port);
    }
    begin_address(r, "route", p, g != NULL);
    write_made(&r->w, "url",
               d->host[0] == '*' ? NULL
                                 : plug_format("%s://%s%s%s/", is_tls ? "https" : "http",
                                               d->host, suffix, path));
    write_made(&r->w, "text", plug_format("%s%s", d->host, path));
    plug_kv_optional(&r->w, "redirect_to", d->redirect_to);
    mu_jw_object_end(&r->w);
}

/* The label VIP_0=/NAME.muster:PORT gives an alias, unless an app has that name. Returns
 * the name that a task types, or NULL. The caller frees it. */
static char *typed_name(const struct report *r, const struct svc_service *s)
{
    const char *name = s != NULL ? s->name : NULL;
    size_t len = name != NULL && s->id[0] != '/' ? plug_alias_length(name) : 0;
    if (len == 0) {
        return plug_strdup(name);
    }
    mu_auto_free char *alias = plug_copy(name, len);
    return plug_strdup(svl_claims_have_name(&r->leader->catalog, alias) ? name : alias);
}

static void
write_addresses(struct report *r, const struct svc_service *s, const char *name)
{
    plug_kv_array(&r->w, "addresses");
    for (size_t i = 0; s != NULL && i < s->port_count; i++) {
        const struct svc_port *p = &s->ports[i];
        for (size_t k = 0; k < p->door_count; k++) {
            const struct svc_door *d = &p->doors[k];
            if (d->kind == SVC_INNER) {
                begin_address(r, "inner", p, r->has_names);
                write_place(r, svc_is_http_inside(p), name != NULL ? name : s->address,
                            d->port);
            } else if (d->kind != SVC_ROUTE) {
                write_public(r, p, d);
            } else {
                write_route(r, p, d);
            }
        }
    }
    for (size_t i = 0; s != NULL && name != NULL && i < s->udp_port_count; i++) {
        mu_jw_object_begin(&r->w);
        mu_jw_kv_string(&r->w, "kind", "inner");
        mu_jw_kv_string(&r->w, "port", s->udp_ports[i].id);
        mu_jw_kv_string(&r->w, "protocol", "udp");
        mu_jw_kv_bool(&r->w, "served", r->has_names);
        write_made(&r->w, "text", plug_format("%s:%u/udp", name, s->udp_ports[i].port));
        mu_jw_object_end(&r->w);
        if (s->udp_ports[i].public_port != 0) {
            write_public_udp(r, &s->udp_ports[i]);
        }
    }
    mu_jw_array_end(&r->w);
}

static void write_texts(struct mu_jw *w, const char *key, const struct mu_strings *texts)
{
    plug_kv_array(w, key);
    for (size_t i = 0; i < texts->count; i++) {
        mu_jw_string(w, texts->v[i]);
    }
    mu_jw_array_end(w);
}

static void write_membership(struct mu_jw *w, const struct svc_service *s)
{
    if (s != NULL && s->aliases.count > 0) {
        write_texts(w, "aliases", &s->aliases);
    }
    if (s != NULL && s->member != NULL) {
        mu_jw_kv_bool(w, "private", true);
        mu_jw_kv_bool(w, "closed", s->is_closed || s->is_of_project);
        write_texts(w, "reachable_from", &s->reachable_from);
    }
}

/* ---- instances ---- */

static void on_waiting_task(void *arg, const void *data)
{
    struct listing *l = arg;
    const struct mu_app_task_row *row = data;
    if (row->waiting_for != NULL && l->wait == NULL) {
        l->wait = plug_format("It waits for %s.", row->waiting_for);
    }
}

static const char *why_unfit(struct listing *l, const struct svl_task *t)
{
    if (!t->agent->is_listed) {
        return "Its agent is unreachable.";
    }
    mu_text_set(&l->wait, NULL);
    if (t->app != NULL && t->app->def != NULL) {
        struct plug_task_key key;
        (void)plug_view(&l->r->viewer,
                        t->app->def->pod != NULL ? MU_Q_POD_INSTANCES : MU_Q_APP_TASKS,
                        plug_task_key(t->task_id, &key), on_waiting_task, l);
    }
    return l->wait != NULL ? l->wait
           : t->was_fit    ? "It fails a health check."
                           : "It is not running, healthy and ready yet.";
}

static void on_serving_task(void *arg, const void *data)
{
    *(uint16_t *)arg = ((const struct mu_app_task_row *)data)->closed_port;
}

/* Hosts keep trying an instance whose port has closed, so the table does not show it. */
static uint16_t find_closed_port(const struct listing *l, const struct svl_task *t)
{
    uint16_t port = 0;
    struct plug_task_key key;
    if (t->app != NULL && t->app->def != NULL && t->app->def->pod == NULL) {
        (void)plug_view(&l->r->viewer, MU_Q_APP_TASKS, plug_task_key(t->task_id, &key),
                        on_serving_task, &port);
    }
    return port;
}

/* Returns NULL if the instance gets traffic. */
static const char *why_idle(struct listing *l, const struct svl_task *t, size_t endpoints)
{
    if (t->agent->ip == NULL) {
        return "Its agent has no address. Start the agent with --advertise_ip.";
    }
    if (t->fitness == MU_DOOMED) {
        return "It is being stopped.";
    }
    bool is_orphan = t->app != NULL && !t->is_own;
    if (is_orphan && t->app->shuns_orphans) {
        return "It is an orphan, and its app has had instances of its own.";
    }
    if (is_orphan && t->app->def != NULL && t->fitness == MU_FIT && !t->was_unfit) {
        return "It is an orphan, so the hosts treat it as before.";
    }
    if (t->fitness == MU_FITNESS_UNKNOWN && !t->resort.is_used) {
        return "The leader has no results of its checks yet, so the hosts treat it as "
               "before.";
    }
    if (t->awaits_ports || (t->fitness != MU_FIT && !t->resort.is_used)) {
        return why_unfit(l, t);
    }
    const struct svl_catalog *c = &l->r->leader->catalog;
    if (t->member != NULL && t->ip != NULL &&
        c->place(c->arg, t->agent, t->ip) == SVL_ASTRAY) {
        return "Its host is not in the private network. 'muster network' says why.";
    }
    return endpoints > 0 || !l->has_ports ? NULL
           : t->discovery.port_count == 0 ? "It has no port."
           : t->ip == NULL && t->discovery.ports[0].host_port == 0
               ? "It has no host port, and the address of its container is not known."
               : "Its version has none of the service's ports.";
}

static void write_instance(struct listing *l, const struct svl_task *t)
{
    static const char *const states[] = {[SVC_UNKNOWN] = "unknown",
                                         [SVC_UP] = "up",
                                         [SVC_DOWN] = "down",
                                         [SVC_LEAVING] = "leaving"};
    const struct svc_instance *i =
        mu_map_get(&l->r->leader->catalog.table.instances, t->id);
    struct mu_jw *w = &l->r->w;
    size_t endpoints = 0;
    for (size_t k = 0; i != NULL && k < i->endpoint_count; k++) {
        endpoints += strcmp(i->endpoints[k].service, l->service) == 0;
    }
    const char *why = why_idle(l, t, endpoints);
    uint32_t state =
        i == NULL || (i->state == SVC_UP && why != NULL) ? SVC_DOWN : i->state;
    if (state == SVC_UP && (t->agent->is_silent || !t->agent->is_connected)) {
        state = SVC_UNKNOWN;
        why = "Its agent does not respond. Hosts use the instance while they reach it.";
    }
    uint16_t closed_port = state == SVC_UP ? find_closed_port(l, t) : 0;
    mu_auto_free char *refusal =
        closed_port != 0 ? plug_format("Nothing listens on its port %u.", closed_port)
                         : NULL;
    /* Each kind has its own limit, so that many good instances hide no bad one. */
    size_t place = state == SVC_UP && refusal == NULL ? l->up++ : l->others++;
    if (l->r->is_brief && place >= BRIEF_INSTANCES) {
        return;
    }
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "task", t->task_id);
    mu_jw_kv_string(w, "agent", t->agent->id);
    mu_jw_kv_string(w, "host", host_name(l->r, t->agent->id));
    plug_kv_array(w, "endpoints");
    for (size_t k = 0; i != NULL && k < i->endpoint_count; k++) {
        const struct svc_endpoint *e = &i->endpoints[k];
        if (strcmp(e->service, l->service) == 0) {
            mu_jw_object_begin(w);
            mu_jw_kv_string(w, "port", e->port_id);
            write_made(w, "address", format_place(e->ip, e->port));
            mu_jw_object_end(w);
        }
    }
    mu_jw_array_end(w);
    mu_jw_kv_string(w, "state", states[state]);
    plug_kv_optional(w, "why", refusal != NULL ? refusal : why);
    mu_jw_object_end(w);
}

/* ---- services ---- */

static bool sees_app(const struct report *r, const struct svl_app *a)
{
    return a != NULL &&
           (a->def != NULL ||
            (a->kept != NULL && (a->is_confirmed || a->problems.count > 0))) &&
           (r->viewer.sees_apps || plug_may(&r->viewer, MU_ACTION_VIEW_APPS, a->id));
}

static bool sees_instance(const struct report *r, const struct svl_task *t)
{
    return r->viewer.sees_all || sees_app(r, t->app);
}

/* The text of a conflict names the other app, which the person may not be allowed to see.
 */
static void write_problem(struct report *r, const char *text, const char *host)
{
    struct mu_buf shown;
    mu_buf_init(&shown, (size_t)8 * SVC_TEXT_MAX);
    while (*text != '\0') {
        size_t len = strcspn(text, " ,");
        len -= len > 1 && text[len - 1] == '.'; /* no id ends with a dot */
        const struct svl_app *a = mu_map_get_len(&r->leader->catalog.apps, text, len);
        /* A receiver of alerts may be limited to one app. */
        bool is_alert = r->reader != NULL && r->reader->is_survey;
        if (a != NULL &&
            (is_alert ? strcmp(a->id, r->listing.service) != 0 : !sees_app(r, a))) {
            (void)mu_buf_puts(&shown, "another app");
        } else {
            len += len == 0;
            (void)mu_buf_append(&shown, text, len);
        }
        text += len;
    }
    if (r->reader != NULL) {
        tell_reader(r, r->listing.service, host, mu_buf_str(&shown));
    } else {
        mu_jw_object_begin(&r->w);
        mu_jw_kv_string(&r->w, "text", mu_buf_str(&shown));
        plug_kv_optional(&r->w, "host", host);
        mu_jw_object_end(&r->w);
    }
    mu_buf_release(&shown);
}

/* In a cluster that does not use services, labels and ids need not suit them. */
static bool tells_of_definitions(const struct report *r)
{
    return !r->wants_problems || r->host_count > 0;
}

/* Whether the service has a setting that a gateway of 0.6.0 ignores. */
static bool is_defended(const struct svc_service *s)
{
    for (size_t i = 0; s != NULL && i < s->port_count; i++) {
        for (size_t k = 0; k < s->ports[i].door_count; k++) {
            const struct svc_door *d = &s->ports[i].doors[k];
            if (d->kind == SVC_ROUTE &&
                (s->maintenance.retry_after_s != 0 || d->requests_per_minute != 0 ||
                 d->headers != NULL)) {
                return true;
            }
        }
    }
    return false;
}

/* Return the name of a gateway that ignores such a setting of the service, or NULL. */
static const char *ignoring_gateway(const struct report *r, const char *id)
{
    for (size_t i = 0; i < r->gateway_count; i++) {
        if (!r->gateways[i].defends_sites) {
            return is_defended(mu_map_get(&r->leader->catalog.table.services, id))
                       ? r->gateways[i].name
                       : NULL;
        }
    }
    return NULL;
}

static void write_problems(struct report *r,
                           const char *id,
                           const struct svl_app *a,
                           const struct svl_vip *v)
{
    const struct svc_door *unserved = unserved_door(r, id);
    for (size_t i = 0; a != NULL && tells_of_definitions(r) && i < a->problems.count;
         i++) {
        write_problem(r, a->problems.v[i], NULL);
    }
    if (v != NULL && v->refusal != NULL) {
        write_problem(r, v->refusal, NULL);
    }
    bool is_outage = unserved != NULL && r->reader != NULL && a != NULL &&
                     r->gateway_count == 0 &&
                     svl_lost_gateway_tell(&r->lost_gateway, r->leader, r->reader, id);
    bool lacks_udp = lacks_udp_gateway(r, id);
    bool is_early = (unserved != NULL || lacks_udp) &&
                    svl_lost_gateway_is_awaited(&r->lost_gateway, r->leader);
    if (is_early) {
        write_problem(r,
                      "The leader is still waiting for agents to reconnect, so the "
                      "gateways are not known yet.",
                      NULL);
    } else if (unserved != NULL && !is_outage) {
        char *door = svl_door_text(unserved);
        const char *advice =
            unserved->groups.count > 0 ? "Name a gateway's group in HAPROXY_GROUP, or "
                                         "replace the HAPROXY labels with expose"
            : r->gateway_count == 0    ? "Start an agent with --gateway"
                                       : "Start an agent with --gateway_http_port";
        char *text = plug_format("No gateway serves %s. %s.", door, advice);
        write_problem(r, text, NULL);
        free(text);
        free(door);
    }
    const char *older = ignoring_gateway(r, id);
    if (older != NULL) {
        write_problem(r,
                      "This gateway ignores maintenance mode, 'requestsPerMinute' and "
                      "'responseHeaders'. Upgrade all gateways to version 0.7.0.",
                      older);
    }
    mu_auto_free char *of_role = role_problem(r, id);
    if (of_role != NULL) {
        write_problem(r, of_role, NULL);
    }
    if (lacks_udp && !is_early) {
        write_problem(r,
                      "No gateway serves its public UDP ports. Start an agent of the "
                      "private network with --gateway.",
                      NULL);
    }
    const struct mu_pairs *reported = mu_map_get(&r->problems, id);
    for (size_t i = 0; reported != NULL && i < reported->count; i++) {
        write_problem(r, reported->v[i].value, reported->v[i].key);
    }
}

static void end_service(struct listing *l)
{
    struct mu_jw *w = &l->r->w;
    mu_jw_array_end(w);
    plug_kv_uint(w, "up", l->up);
    plug_kv_uint(w, "instance_count", l->up + l->others);
    mu_jw_object_end(w);
}

/* Write some tasks of an app, beginning with t. End the service after the last. */
static void write_tasks(struct listing *l, const struct svl_task *t)
{
    for (size_t i = 0; t != NULL && i < INSTANCES_AT_ONCE; i++, t = t->next) {
        /* A pod's container without ports is no instance that could get traffic. */
        bool is_of_pod = plug_container_of_task(t->task_id) != NULL;
        if (!is_of_pod || !l->has_ports || t->discovery.port_count > 0) {
            write_instance(l, t);
        }
    }
    mu_text_set(&l->next_id, t != NULL ? t->id : NULL);
    if (t != NULL) {
        l->next_joined = t->joined;
    } else {
        end_service(l);
    }
}

/* Write some tasks of a VIP. End the service after the last. */
static void write_vip_tasks(struct listing *l)
{
    const struct svl_vip *v = mu_map_get(&l->r->leader->catalog.vips, l->service);
    for (size_t i = 0; l->of_vip_at < l->of_vip.len && i < INSTANCES_AT_ONCE; i++) {
        const char *id = l->of_vip.data + l->of_vip_at;
        const struct svl_task *t = v != NULL ? mu_map_get(&v->tasks, id) : NULL;
        l->of_vip_at += strlen(id) + 1;
        if (t != NULL && sees_instance(l->r, t)) {
            write_instance(l, t);
        }
    }
    if (l->of_vip_at == l->of_vip.len) {
        end_service(l);
    }
}

/* The task that was to come next may have ended since the last piece. */
static const struct svl_task *next_task(const struct listing *l)
{
    const struct svl_catalog *c = &l->r->leader->catalog;
    const struct svl_app *a = mu_map_get(&c->apps, l->service);
    if (a == NULL) {
        return NULL;
    }
    const struct svl_task *t = mu_map_get(&c->tasks, l->next_id);
    t = t != NULL && t->app == a && t->joined == l->next_joined ? t : a->tasks;
    while (t != NULL && t->joined > l->next_joined) {
        t = t->next;
    }
    return t;
}

/* Either `a` or `v` is NULL. */
static void write_service(struct report *r,
                          const char *id,
                          const struct svl_app *a,
                          const struct svl_vip *v)
{
    const struct svc_service *s = mu_map_get(&r->leader->catalog.table.services, id);
    struct listing *l = &r->listing;
    l->r = r;
    l->service = id;
    l->has_ports = s != NULL && s->port_count + s->udp_port_count > 0;
    l->up = l->others = 0;
    struct mu_jw *w = &r->w;
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "id", id);
    plug_kv_array(w, "problems");
    write_problems(r, id, a, v);
    mu_jw_array_end(w);
    if (r->wants_problems) {
        mu_jw_object_end(w);
        return;
    }
    mu_jw_kv_string(w, "kind",
                    a == NULL             ? "vip"
                    : a->def == NULL      ? "orphans"
                    : a->def->pod != NULL ? "pod"
                                          : "app");
    mu_auto_free char *name = typed_name(r, s);
    plug_kv_optional(w, "name", name);
    write_addresses(r, s, name);
    if (r->wants_domains) {
        mu_jw_object_end(w);
        return;
    }
    write_membership(w, s);
    plug_kv_array(w, "instances");
    if (v == NULL) {
        write_tasks(l, a->tasks);
        return;
    }
    mu_buf_clear(&l->of_vip);
    l->of_vip_at = 0;
    mu_map_foreach (e, &v->tasks) {
        (void)mu_buf_append(&l->of_vip, e->key, strlen(e->key) + 1);
    }
    r->pieces.out.overflow |= l->of_vip.overflow;
    write_vip_tasks(l);
}

static int write_next_service(struct plug_pieces *p)
{
    struct report *r = (struct report *)p;
    const struct svl_catalog *c = &r->leader->catalog;
    if (!c->has_apps || plug_leadership_check(&r->leadership, r->leader->core) < 0) {
        return MU_E_NOT_LEADER;
    }
    if (r->listing.next_id != NULL) {
        write_tasks(&r->listing, next_task(&r->listing));
        return 1;
    }
    if (r->listing.of_vip_at < r->listing.of_vip.len) {
        write_vip_tasks(&r->listing);
        return 1;
    }
    if (r->done == r->ids.count) {
        mu_jw_array_end(&r->w);
        mu_jw_object_end(&r->w);
        return 0;
    }
    const char *id = r->ids.v[r->done++];
    const struct svl_app *a = mu_map_get(&c->apps, id);
    const struct svl_vip *v = mu_map_get(&c->vips, id);
    if (v != NULL || sees_app(r, a)) {
        write_service(r, id, a, v);
    }
    return 1;
}

/* ---- the answer ---- */

static bool has_domain(const struct report *r, const char *id)
{
    return svl_has_door(mu_map_get(&r->leader->catalog.table.services, id), SVC_ROUTE, 0);
}

static void select_service(struct report *r, const char *id, bool has_own_problem)
{
    if (r->wants_domains && !has_domain(r, id)) {
        return;
    }
    mu_auto_free char *of_role = r->wants_problems ? role_problem(r, id) : NULL;
    if (!r->wants_problems ||
        ((r->ids.count < BRIEF_PROBLEMS || r->reader != NULL) &&
         ((has_own_problem && tells_of_definitions(r)) ||
          mu_map_get(&r->problems, id) != NULL || unserved_door(r, id) != NULL ||
          of_role != NULL || lacks_udp_gateway(r, id) ||
          ignoring_gateway(r, id) != NULL))) {
        mu_strings_add(&r->ids, id);
    }
}

static void select_app(struct report *r, const struct svl_app *a, struct mu_map *vips)
{
    if (sees_app(r, a)) {
        select_service(r, a->id, a->problems.count > 0);
        for (size_t i = 0; i < a->vips.count; i++) {
            (void)mu_map_put(vips, a->vips.v[i].vip->id, r);
        }
    }
}

/* Apps come before VIPs, because a slash is sorted before letters. */
static void select_services(struct report *r, const char *app_id)
{
    const struct svl_catalog *c = &r->leader->catalog;
    struct mu_map vips = {0};
    if (app_id != NULL) {
        select_app(r, mu_map_get(&c->apps, app_id), &vips);
    } else {
        mu_map_foreach (e, &c->apps) {
            select_app(r, e->value, &vips);
        }
    }
    mu_map_foreach (e, app_id == NULL && r->viewer.sees_all ? &c->vips : &vips) {
        const struct svl_vip *v = mu_map_get(&c->vips, e->key);
        select_service(r, e->key, v != NULL && v->refusal != NULL);
    }
    mu_map_release(&vips);
    if (r->ids.count > 0) {
        qsort(r->ids.v, r->ids.count, sizeof(*r->ids.v), plug_compare_texts);
    }
}

static void release_report(struct report *r)
{
    for (size_t i = 0; i < r->gateway_count; i++) {
        free(r->gateways[i].name);
        free(r->gateways[i].address);
        free(r->gateways[i].groups);
    }
    free(r->gateways);
    free(r->lost_gateway.host);
    free(r->listing.wait);
    free(r->listing.next_id);
    mu_buf_release(&r->listing.of_vip);
    mu_map_foreach (e, &r->problems) {
        mu_pairs_release(e->value);
        free(e->value);
    }
    mu_map_release(&r->problems);
    mu_strings_release(&r->ids);
}

static void destroy_report(struct plug_pieces *p)
{
    release_report((struct report *)p);
    plug_pieces_release(p);
    free(p);
}

static bool reader_sees_app(const void *report, const struct svl_app *a)
{
    return sees_app(report, a);
}

static void tell_of_primaries(struct report *r)
{
    struct svl_leader *l = r->leader;
    svl_primaries_prune(&l->primaries, &l->catalog.apps);
    mu_map_foreach (e, &l->primaries.by_app) {
        const struct svl_app *a = mu_map_get(&l->catalog.apps, e->key);
        /* The votes of a lost host end without a line. */
        svl_primaries_update(&l->primaries, l->host, &l->roles, a);
        mu_auto_free char *text = svl_primaries_note(&l->primaries, l->host, e->key);
        if (text != NULL && sees_app(r, a)) {
            const struct mu_finding f = {PLUG_KEY_NOTE "primary", text, .app_id = a->id};
            r->reader->tell(r->reader->arg, &f, NULL);
        }
    }
}

void svl_report_problems(struct svl_leader *l, const struct mu_problem_reader *reader)
{
    struct report r = {
        .leader = l, .is_brief = true, .wants_problems = true, .reader = reader};
    plug_viewer_init_all(&r.viewer, l->host, l->core);
    if (!reader->is_survey) {
        plug_viewer_init_person(&r.viewer, l->host, l->core, reader->principal);
    }
    tell_of_primaries(&r);
    mu_map_foreach (e, &l->catalog.apps) {
        const struct svl_app *a = e->value;
        if (a->def != NULL && a->def->exposed_options.count > 0 && !a->is_deleted &&
            sees_app(&r, a)) {
            svl_sites_tell_of_passwords(&l->catalog, l->feed, a->def, reader);
        }
        if (a->tasks != NULL && sees_app(&r, a)) {
            svl_open_ports_tell(a, l->feed, reader);
        }
    }
    visit_hosts(&r, tell_of_host);
    select_services(&r, NULL);
    for (size_t i = 0; i < r.ids.count; i++) {
        const char *id = r.ids.v[i];
        r.listing.service = id;
        write_problems(&r, id, mu_map_get(&l->catalog.apps, id),
                       mu_map_get(&l->catalog.vips, id));
    }
    svl_ejected_tell(&l->catalog, svl_feed_peers(l->feed), reader_sees_app, &r, reader);
    if (r.told > STATUS_PROBLEMS_MAX) {
        const struct mu_finding more = {.key = PLUG_KEY_SERVICES,
                                        .text =
                                            "'muster service list' shows more problems."};
        reader->tell(reader->arg, &more, NULL);
    }
    release_report(&r);
}

void svl_report(struct svl_leader *l,
                struct plug_pieces **answers,
                struct mu_http_exchange *x,
                const struct mu_http_request *req)
{
    char id[MU_APP_ID_MAX + 1] = "/";
    int len = mu_http_query_get(req->query, "app", 0, id + 1, sizeof(id) - 1);
    if (len <= 0 && len != MU_E_NOT_FOUND) {
        svl_refuse(l->host, x, 400,
                   "The parameter app must be the id of an app or a pod.");
        return;
    }
    char view[16] = "";
    int view_len = mu_http_query_get(req->query, "view", 0, view, sizeof(view));
    bool wants_problems = view_len > 0 && strcmp(view, "problems") == 0 && len < 0;
    bool wants_domains = view_len > 0 && strcmp(view, "domains") == 0 && len < 0;
    bool is_brief =
        wants_problems || wants_domains || (view_len > 0 && strcmp(view, "brief") == 0);
    bool wants_hosts = view_len > 0 && strcmp(view, "hosts") == 0 && len < 0;
    if (view_len != MU_E_NOT_FOUND && !is_brief && !wants_hosts) {
        svl_refuse(l->host, x, 400,
                   "The parameter view must be brief, behind or web-ports, or without "
                   "app also domains, hosts or problems.");
        return;
    }
    struct report *r = PLUG_NEW(struct report);
    r->is_brief = is_brief;
    r->wants_problems = wants_problems;
    r->wants_domains = wants_domains;
    struct plug_pieces *p = &r->pieces;
    plug_pieces_init(p, l->host, x, ANSWER_PIECE_MAX);
    p->write = write_next_service;
    p->destroy = destroy_report;
    r->leader = l;
    mu_buf_init(&r->listing.of_vip, ANSWER_PIECE_MAX);
    plug_leadership_note(&r->leadership, l->core);
    plug_viewer_init(&r->viewer, l->host, l->core, req);
    mu_jw_init(&r->w, &p->out);
    mu_jw_object_begin(&r->w);
    write_hosts(r);
    if (!wants_hosts) {
        select_services(r, len > 0 ? id + (id[1] == '/') : NULL);
    }
    plug_kv_array(&r->w, "services");
    int rc = plug_pieces_fill(p);
    if (len > 0 && r->ids.count == 0) {
        svl_refuse(l->host, x, 404, "There is no such app or pod.");
    } else if (rc == 0) {
        l->host->http_reply(x, 200, json_header, 1, p->out.data, p->out.len);
    } else if (rc < 0) {
        svl_refuse(l->host, x, 500, "The answer is too long.");
    } else if (plug_pieces_count(*answers) >= ANSWERS_MAX) {
        svl_refuse(l->host, x, 503, "Too many long answers are under way. Try again.");
    } else {
        plug_pieces_send(p, answers, json_header, 1);
        return;
    }
    destroy_report(p);
}
