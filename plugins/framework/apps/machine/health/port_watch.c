/* See port_watch.h. */
#include "machine/health/port_watch.h"

#include "apps/app_ports.h"
#include "apps/port_check.h"
#include "base/parse.h"
#include "machine/apps/apps.h"
#include "machine/emit.h"
#include "machine/health/own_checks.h"
#include "machine/health/readiness.h"
#include "machine/machine.h"
#include "machine/tasks/tasks.h"

/* Unlike a port check, it goes on after a success. */
#define DOMAIN_CHECK_NAME "muster:domain"

enum {
    PORT_CHECK_INTERVAL_MS = 5000,
    LISTING_INTERVAL_MS = 10000,
    PORT_CHECK_TIMEOUT_MS = 1000,
    LISTING_LAG_MS = 3 * LISTING_INTERVAL_MS,
    DOMAIN_CHECK_INTERVAL_MS = 10000,
    DOMAIN_CHECK_TIMEOUT_MS = 5000
};

/* NULL: the port is not probed. */
static const struct probed_port *find_probed(const struct port_watch *w, uint16_t port)
{
    for (size_t i = 0; i < w->probed.count; i++) {
        if (w->probed.v[i].port == port) {
            return &w->probed.v[i];
        }
    }
    return NULL;
}

static const struct probed_port *find_second(const struct port_watch *w, uint16_t port)
{
    for (size_t i = 0; i < w->probed.count; i++) {
        if (w->probed.v[i].port == port && w->probed.v[i].is_second) {
            return &w->probed.v[i];
        }
    }
    return NULL;
}

/* ---- the checks ---- */

static void add_probed(struct port_watch *w, struct probed_port p)
{
    MU_VEC_PUSH(&w->probed, p);
    w->ask_ms = 0;
    w->is_reported = false;
}

static void probe_port(struct port_watch *w, uint16_t port)
{
    if (port != 0 && find_probed(w, port) == NULL) {
        add_probed(w, (struct probed_port){.port = port});
    }
}

static void probe_gateway_ports(struct port_watch *w, const struct mu_app *def)
{
    for (size_t i = 0; i < def->exposed_count; i++) {
        probe_port(w, plug_gateway_target(def, &def->exposed[i]));
    }
}

void port_watch_begin(struct sched_task *t, const struct mu_app *exposing)
{
    struct port_watch *w = &task_edit_rare(t)->listeners.watch;
    w->is_begun = true;
    w->listing = w->listing == LISTING_NONE ? LISTING_AWAITED : w->listing;
    /* The task's own version comes first, so that each leader has the same order. */
    probe_gateway_ports(w, t->def);
    probe_gateway_ports(w, exposing);
    /* Some servers log each idle connection, or accept only one. So the other ports get
     * none as long as the listing works. */
    for (size_t i = 0; w->listing == LISTING_FAILS && i < plug_port_count(t->def); i++) {
        const struct plug_port port = plug_port_at(t->def, i);
        probe_port(w, port.has_tcp ? port.container_port : 0);
    }
}

uint16_t port_watch_target(const struct sched_task *t,
                           const struct mu_app *exposing,
                           const struct mu_exposed *e)
{
    if (t->def->is_private) {
        return plug_gateway_target(exposing, e);
    }
    /* The agent's host may have no route into another network of containers. */
    int index = plug_exposed_port(exposing, e);
    if (index < 0 || t->def->network_mode == MU_APP_NET_CONTAINER) {
        return 0;
    }
    index = plug_port_in_version(exposing, (size_t)index, t->def);
    mu_auto_free uint16_t *host_ports = own_checks_host_ports(t);
    return index >= 0 && plug_port_at(t->def, (size_t)index).has_tcp ? host_ports[index]
                                                                     : 0;
}

bool port_watch_begin_domains(struct sched_task *t, const struct mu_app *exposing)
{
    struct port_watch *w = &task_edit_rare(t)->listeners.watch;
    w->listing = LISTING_NONE;
    /* A database may block a client whose connections stay idle, but a web server does
     * not. */
    for (size_t i = 0; i < exposing->exposed_count; i++) {
        if (exposing->exposed[i].host != NULL) {
            probe_port(w, port_watch_target(t, exposing, &exposing->exposed[i]));
        }
    }
    return w->probed.count > 0;
}

static struct mu_check *add_general_check(struct mu_checks *checks, const char *name)
{
    struct mu_check *c = mu_checks_add(checks);
    *c = (struct mu_check){.purpose = MU_CHECK_GENERAL,
                           .protocol = MU_CHECK_TCP,
                           .name = mu_xstrdup(name),
                           .has_port = true,
                           .interval_ms = PORT_CHECK_INTERVAL_MS,
                           .timeout_ms = PORT_CHECK_TIMEOUT_MS};
    return c;
}

/* The agent keeps the checks that it has already, and responds with all results. */
static void send_port_checks(struct scheduler *s, const struct sched_task *t)
{
    const struct port_watch *w = &task_rare(t)->listeners.watch;
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_SET_CHECKS);
    m.agent_id = t->agent->id;
    m.task_id = task_id_of(t);
    own_checks_build(t, &m.checks);
    bool has_listing = w->listing != LISTING_NONE;
    if (has_listing) {
        struct mu_check *listing = add_general_check(&m.checks, PLUG_LISTING_NAME);
        listing->keep_response = true;
        listing->interval_ms = LISTING_INTERVAL_MS;
    }
    /* Like a gateway, a check connects from outside the container. So a listener on
     * 127.0.0.1 does not count. */
    for (size_t i = 0; i < w->probed.count; i++) {
        struct mu_check *c = add_general_check(
            &m.checks, has_listing ? PLUG_PORT_CHECK_NAME : DOMAIN_CHECK_NAME);
        c->port = w->probed.v[i].port;
        /* The agent would take an equal check for the one that has ended. */
        c->timeout_ms += w->probed.v[i].is_second;
        if (!has_listing) {
            c->interval_ms = DOMAIN_CHECK_INTERVAL_MS;
            c->timeout_ms = DOMAIN_CHECK_TIMEOUT_MS;
        }
    }
    emit_send(s, &m);
}

uint64_t port_watch_ask(struct scheduler *s, struct sched_task *t, bool insists)
{
    struct port_watch *w = &task_edit_rare(t)->listeners.watch;
    /* An agent reports a failed listing only once, and the report can get lost. */
    if (w->is_reported && w->listing != LISTING_AWAITED && !insists) {
        return MU_NEVER_MS;
    }
    if (w->ask_ms <= s->now.mono_ms) {
        w->ask_ms = later_ms(s->now.mono_ms, PORT_CHECK_INTERVAL_MS);
        if (s->link == LINK_SUBSCRIBED) {
            send_port_checks(s, t);
        }
    }
    return w->ask_ms;
}

/* ---- their results ---- */

static bool has_udp_port(const struct mu_app *def, uint16_t port)
{
    for (size_t i = 0; i < def->mapping_count; i++) {
        const struct mu_app_port_mapping *m = &def->mappings[i];
        if (m->container_port == port && m->protocol != NULL &&
            strstr(m->protocol, "udp") != NULL) {
            return true;
        }
    }
    return false;
}

static void take_listing(struct port_watch *w,
                         const struct mu_app *def,
                         const struct mu_check_result *r)
{
    /* A listing that has worked fails only when the container exits. */
    if (!r->is_good) {
        w->listing =
            r->is_known && w->listing == LISTING_AWAITED ? LISTING_FAILS : w->listing;
        return;
    }
    w->listing = LISTING_WORKS;
    w->lists_udp = false;
    MU_VEC_CLEAR(&w->listed);
    const char *rest = r->body != NULL ? r->body : "";
    for (unsigned n = 0; *rest != '\0' && n < PLUG_LISTING_PORTS_MAX; n++) {
        size_t len = strcspn(rest, " "), digits = strspn(rest, "0123456789");
        mu_auto_free char *number = mu_xstrndup(rest, digits);
        uint64_t port = 0;
        bool is_port =
            mu_parse_u64(number, &port, NULL) == 0 && port > 0 && port <= UINT16_MAX;
        if (is_port && digits == len) {
            port_set_add(&w->listed, (uint16_t)port);
        } else if (is_port &&
                   strncmp(rest + digits, PLUG_LISTING_UDP, len - digits) == 0) {
            w->lists_udp = w->lists_udp || has_udp_port(def, (uint16_t)port);
        }
        rest += len + (rest[len] == ' ');
    }
}

static void take_probed(struct port_watch *w,
                        size_t index,
                        const struct mu_check_result *r,
                        int64_t wall_ms)
{
    struct probed_port *p = &w->probed.v[index];
    p->is_known = r->is_known;
    p->is_open = w->listing == LISTING_NONE ? r->is_good : r->first_success_ms != 0;
    p->was_listed |= port_set_has(&w->listed, p->port);
    /* Either the port was closed before this leader came, or it is in a virtual machine.
     * Only another connection can tell. */
    if (w->listing == LISTING_WORKS && p->is_open && !p->was_listed &&
        wall_ms - r->first_success_ms >= LISTING_LAG_MS &&
        find_second(w, p->port) == NULL) {
        add_probed(w, (struct probed_port){.port = p->port, .is_second = true});
    }
}

struct mu_check_results port_watch_take(struct scheduler *s,
                                        struct sched_task *t,
                                        const struct mu_check_results *all)
{
    size_t own_count = t->def->checks.count;
    if (all == NULL) {
        return (struct mu_check_results){0};
    }
    /* The agent may still have the checks of another leader. */
    bool may_have_more = t->def->is_private && t->def->pod == NULL;
    if (all->count <= own_count || (own_count > 0 && !may_have_more)) {
        return *all;
    }
    const struct port_watch *seen = &task_rare(t)->listeners.watch;
    size_t first = own_count + (seen->listing != LISTING_NONE);
    /* Before the first request, an equal count would be a coincidence. */
    if (seen->ask_ms != 0 && all->count == first + seen->probed.count) {
        struct port_watch *w = &task_edit_rare(t)->listeners.watch;
        if (first > own_count) {
            take_listing(w, t->def, &all->v[own_count]);
        }
        w->is_reported = true;
        for (size_t i = 0; first + i < all->count; i++) {
            take_probed(w, i, &all->v[first + i], s->now.wall_ms);
        }
        app_mark_dirty(s, t->app);
    }
    struct mu_check_results own = *all;
    own.count = own_count;
    return own;
}

bool port_watch_says_closed(const struct port_watch *w, uint16_t port)
{
    const struct probed_port *p = find_probed(w, port);
    return p != NULL && p->is_known && !p->is_open;
}

bool port_watch_says_lost(const struct port_watch *w, uint16_t port)
{
    const struct probed_port *p = find_probed(w, port), *second = find_second(w, port);
    return p != NULL && !port_set_has(&w->listed, port) &&
           (p->was_listed || (second != NULL && second->is_known && !second->is_open));
}

void port_watch_add_opened(const struct port_watch *w, struct port_set *out)
{
    port_set_add_all(out, &w->listed);
    for (size_t i = 0; i < w->probed.count; i++) {
        if (w->probed.v[i].is_open) {
            port_set_add(out, w->probed.v[i].port);
        }
    }
}

void port_watch_add_open(const struct port_watch *w, struct port_set *out)
{
    /* The sockets of a container in a virtual machine are in no listing. */
    if (w->listed.count > 0) {
        port_set_add_all(out, &w->listed);
    } else {
        port_watch_add_opened(w, out);
    }
}

void port_watch_release(struct port_watch *w)
{
    MU_VEC_RELEASE(&w->probed);
    MU_VEC_RELEASE(&w->listed);
}
