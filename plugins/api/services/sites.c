/* See sites.h. */
#include "sites.h"

#include <inttypes.h>
#include <sys/random.h>

#include "apps.h"
#include "kit/alloc.h"
#include "kit/texts.h"
#include "services/traffic/basic_auth.h"
#include "services/traffic/console.h"
#include "views/problem_keys.h"

struct site_reader {
    struct svl_catalog *c;
    const struct svl_feed *feed;
    struct mu_map ids;
    bool has_console_changed;
};

static bool is_served_by_all(const struct svl_feed *f, const char *name)
{
    bool has_gateway = false;
    mu_map_foreach (e, svl_feed_peers(f)) {
        const struct svl_peer *p = e->value;
        const struct svl_peer_site *s = mu_map_get(&p->sites, name);
        if (p->is_gateway && (s == NULL || s->version == NULL)) {
            return false;
        }
        has_gateway |= p->is_gateway;
    }
    return has_gateway;
}

/* A new leader must not judge by the gateways that happen to return first. */
static bool has_heard_all(const struct svl_catalog *c, const struct svl_feed *f)
{
    mu_map_foreach (e, &c->agents) {
        const struct svl_agent *a = e->value;
        if (a->seems_dead) {
            continue;
        }
        if (a->is_awaited || (a->is_connected && a->routes_traffic &&
                              mu_map_get(svl_feed_peers(f), a->id) == NULL)) {
            return false;
        }
    }
    return true;
}

static void find_app_port(void *arg, const void *row)
{
    *(uint16_t *)arg = (uint16_t)((const struct mu_process_row *)row)->marathon_port;
}

/* Visitors get the app scheduler's port, because it has no routes for agents, masters and
 * frameworks. Only the leader serves event streams. */
static void place_console(const struct svl_catalog *c, struct svc_node *n)
{
    const struct svc_node *leader = mu_map_get(&c->table.nodes, "leader");
    if (leader != NULL && plug_console_obstacle(c->core) == NULL) {
        (void)c->core->query(c->core, MU_Q_PROCESS, NULL, find_app_port, &n->port);
        n->ip = n->port != 0 ? plug_strdup(leader->ip) : NULL;
    }
}

/* Returns NULL if anybody may read the table, because with the pass of
 * muster/visitors.h, a guesser of passwords need not wait. */
static char *make_pass(const struct svl_catalog *c)
{
    bool is_secret = mu_core_flag(c->core, "authenticate_agents").is_on;
    uint64_t bits[2];
    return is_secret && getrandom(bits, sizeof(bits), 0) == (ssize_t)sizeof(bits)
               ? plug_format("%016" PRIx64 "%016" PRIx64, bits[0], bits[1])
               : NULL;
}

bool svl_sites_is_pass(const struct svl_catalog *c, const char *text)
{
    mu_map_foreach (e, &c->sites) {
        const struct svc_node *n = mu_map_get(&c->table.nodes, e->key);
        if (n->key != NULL && strlen(n->key) == strlen(text)) {
            int difference = 0; /* the time must not tell where they differ */
            for (size_t i = 0; text[i] != '\0'; i++) {
                difference |= text[i] ^ n->key[i];
            }
            return difference == 0;
        }
    }
    return false;
}

static void on_https_name(void *arg, const struct plug_https_name *name)
{
    struct site_reader *r = arg;
    struct svc_node *n = PLUG_NEW(struct svc_node);
    *n = (struct svc_node){.id = plug_format(SVC_SITE_PREFIX "%s", name->name),
                           .kind = SVC_SITE,
                           .name = plug_strdup(name->name),
                           .thumbprint = plug_strdup(name->thumbprint),
                           .version = plug_strdup(name->version),
                           .is_console = name->is_console};
    const struct svc_node *old = mu_map_get(&r->c->table.nodes, n->id);
    n->is_everywhere =
        (old != NULL && old->is_everywhere) ||
        (is_served_by_all(r->feed, n->name) && has_heard_all(r->c, r->feed));
    r->has_console_changed |= n->is_console != (old != NULL && old->is_console);
    if (n->is_console) {
        place_console(r->c, n);
        n->key =
            old != NULL && old->key != NULL ? plug_strdup(old->key) : make_pass(r->c);
    }
    (void)mu_map_put(&r->ids, n->id, r->c);
    svc_table_put_node(&r->c->table, n);
}

void svl_sites_read(struct svl_catalog *c, const struct svl_feed *f)
{
    void *instance;
    const struct plug_https_calls *https =
        c->host->find_interface(c->host, PLUG_HTTPS_INTERFACE, &instance);
    struct site_reader r = {.c = c, .feed = f};
    if (https == NULL || !https->each(instance, on_https_name, &r)) {
        return;
    }
    mu_map_foreach (e, &c->sites) {
        if (mu_map_get(&r.ids, e->key) == NULL) {
            const struct svc_node *old = mu_map_get(&c->table.nodes, e->key);
            r.has_console_changed |= old->is_console;
            svc_table_remove_node(&c->table, e->key);
        }
    }
    mu_map_release(&c->sites);
    c->sites = r.ids;
    /* This comes last, because it lets hosts drop the names of earlier leaders. */
    struct svc_node *all = PLUG_NEW(struct svc_node);
    *all = (struct svc_node){.id = plug_strdup("sites"), .kind = SVC_ALL_SITES};
    svc_table_put_node(&c->table, all);
    if (r.has_console_changed) {
        mu_map_foreach (e, &c->apps) {
            svl_apps_unsettle(c, e->value);
        }
    }
}

void svl_sites_each_gateway(const struct svl_catalog *c,
                            const struct svl_feed *f,
                            const char *name,
                            plug_gateway_cb cb,
                            void *arg)
{
    const struct svc_node *n = svc_table_get_site(&c->table, name);
    const char *closed = NULL;
    if (n != NULL && n->is_console && n->ip == NULL) {
        closed = plug_console_obstacle(c->core);
        closed = closed != NULL ? closed
                                : "the leader lacks an address for visitors. Give it "
                                  "--advertise_ip and a free --marathon_port";
    }
    mu_map_foreach (e, svl_feed_peers(f)) {
        const struct svl_peer *p = e->value;
        if (!p->is_gateway) {
            continue;
        }
        const struct svl_agent *a = mu_map_get(&c->agents, p->agent_id);
        const struct svl_peer_site *s = mu_map_get(&p->sites, name);
        struct plug_gateway g = {
            .hostname = a != NULL && a->hostname != NULL ? a->hostname : p->agent_id,
            .http_port = p->http_port,
            .why_not = closed};
        if (n != NULL && s != NULL) {
            g.answers_challenges =
                n->thumbprint != NULL && plug_same_text(n->thumbprint, s->thumbprint);
            g.serves_certificate =
                s->version != NULL && (plug_same_text(n->version, s->version) ||
                                       strcmp(s->version, SVC_OWN_FILE) == 0);
            g.why_not = s->obstacle != NULL ? s->obstacle : g.why_not;
        }
        cb(arg, &g);
    }
}

static bool has_certificate(const struct svl_catalog *c, const char *name)
{
    const struct svc_node *n = svc_table_get_site(&c->table, name);
    return n != NULL && (n->version != NULL || n->is_everywhere);
}

enum plug_site_tls
svl_sites_tls_of(const struct svl_catalog *c, const struct svl_feed *f, const char *name)
{
    mu_auto_free char *wildcard = plug_format("*%s", name + strcspn(name, "."));
    if (has_certificate(c, name) || has_certificate(c, wildcard)) {
        return PLUG_TLS_CERTIFICATE;
    }
    if (f == NULL) {
        return PLUG_TLS_NO_GATEWAY;
    }
    /* Soon after an election, the gateways may be serving without a feed. */
    bool has_gateway = !has_heard_all(c, f);
    mu_map_foreach (e, svl_feed_peers(f)) {
        const struct svl_peer *p = e->value;
        if (p->is_gateway && p->has_own_tls) {
            return PLUG_TLS_POSSIBLE;
        }
        has_gateway |= p->is_gateway;
    }
    return has_gateway ? PLUG_TLS_NONE : PLUG_TLS_NO_GATEWAY;
}

void svl_sites_tell_of_passwords(const struct svl_catalog *c,
                                 const struct svl_feed *f,
                                 const struct mu_app *app,
                                 const struct mu_problem_reader *reader)
{
    for (size_t i = 0; i < app->exposed_count; i++) {
        const char *host = app->exposed[i].host;
        enum plug_auth_http http = plug_auth_http_of(app, i);
        if (http == PLUG_AUTH_NO_RULE) {
            continue;
        }
        enum plug_site_tls tls = svl_sites_tls_of(c, f, host);
        /* The extension `certificates` reports the names that it looks after. */
        bool is_unreachable = http == PLUG_AUTH_NEVER_HTTP && tls == PLUG_TLS_NONE &&
                              svc_table_get_site(&c->table, host) == NULL;
        bool is_exposed = http == PLUG_AUTH_OLD_ENTRY && tls != PLUG_TLS_CERTIFICATE;
        if (!is_unreachable && !is_exposed) {
            continue;
        }
        mu_auto_free char *key = plug_format(PLUG_KEY_ADVICE "password/%s", host);
        mu_auto_free char *text = plug_format(
            "%s of %s %s. Give it a certificate with 'muster https enable', or write "
            "'https: off' in its entry of 'expose'",
            host, app->id,
            is_exposed ? "accepts its password over plain HTTP until the service changes"
                       : "has a password, so it needs HTTPS");
        const struct mu_finding finding = {.key = key, .text = text, .app_id = app->id};
        reader->tell(reader->arg, &finding, NULL);
    }
}

int svl_sites_open(const struct svl_catalog *c,
                   const struct svl_feed *f,
                   const char *agent_id,
                   const char *name,
                   const char *version,
                   struct mu_buf *out,
                   struct mu_error *err)
{
    const struct svl_peer *p = f != NULL ? mu_map_get(svl_feed_peers(f), agent_id) : NULL;
    const struct svl_agent *a = mu_map_get(&c->agents, agent_id);
    if (p == NULL || !p->is_gateway || a == NULL || !a->routes_traffic) {
        return mu_fail(err, MU_E_NOT_FOUND,
                       "the leader does not know this agent as a gateway");
    }
    void *instance;
    const struct plug_https_calls *https =
        c->host->find_interface(c->host, PLUG_HTTPS_INTERFACE, &instance);
    if (https == NULL || svc_table_get_site(&c->table, name) == NULL) {
        return mu_fail(err, MU_E_NOT_FOUND,
                       "the leader has no certificate for this name");
    }
    return https->open(instance, name, version, out, err);
}
