#include "private/rules.h"

#include "addresses.h"
#include "kit/alloc.h"
#include "private/direct.h"
#include "services/reach.h"

#define SCRIPT_MAX (SIZE_MAX / 2)

/* An element of a set. It is wanted while it has users. */
struct element {
    enum prv_set set;
    size_t users;
    const char *key;
    char *value;   /* empty, but in a map */
    char *applied; /* the value that the kernel has; NULL: it lacks the element */
};
/* The elements that one thing uses. It drops them all, and then holds those it needs. */
struct holdings {
    struct element **v;
    size_t count, cap;
};

/* A group or an app. Only a member within it and a policy that names it can be a pair. */
struct scope {
    struct mu_map members, policies;
};

struct policy {
    const char *key; /* its first word is the group */
    size_t users;
    struct trf_ip id;
    char *member; /* any that has this policy */
    struct svc_service service;
    bool is_public;
    struct holdings holdings;
};

struct member {
    const char *text;
    size_t users;
    struct trf_ip id;
    struct app *app;
    struct policy *policy;
    struct holdings holdings;
};

/* All that has the id of one service. The table need not have that service. */
struct app {
    const char *id;
    struct mu_map instances, members;
    struct member *member; /* of the service */
    char *chosen;          /* the id of the instance that gets the traffic */
    bool was_up;
    uint64_t gap_end_ms;
    struct prv_pool inner_pool, public_pool;
    struct holdings holdings;
};

/* It stays when its task has gone, to tell whether the next task is another member. */
struct address {
    const char *ip;
    char *lease, *last_member;
    char *last_caller; /* as last_member, but it outlasts a lease */
    struct mu_map instances;
    struct member *member;
    struct holdings holdings;
};

/* An instance with direct flows, on a mute host. */
struct silent_instance {
    char *agent_id;
    uint64_t dead_ms; /* when its flows end; UINT64_MAX: they have */
};

struct prv_rules {
    struct prv_rules_options o;
    struct mu_map sets[PRV_SET_COUNT], touched[PRV_SET_COUNT]; /* key -> element */
    struct mu_map policies, members, scopes, apps, addresses;
    struct mu_map numbered; /* a member's number -> struct member */
    struct mu_map changed_apps, changed_addresses, apps_in_gap, ended;
    struct mu_map mute_agents, poor_agents; /* sets of ids */
    struct mu_map silent;                   /* address -> struct silent_instance */
    struct mu_map leased;                   /* those of `addresses` that have a lease */
    struct mu_map patient_apps;             /* a pool of each is patient */
    struct mu_map fixed_apps;               /* an alias of each is an address */
    uint32_t last_number, last_direct_number;
    bool has_seen_udp;
};

static bool has_place(const struct prv_rules *r)
{
    return r->o.range.prefix_bits != 0;
}

static void replace_text(char **text, const char *with)
{
    char *copy = plug_strdup(with);
    free(*text);
    *text = copy;
}

/* ---- elements ---- */

static struct element *
get_element(struct prv_rules *r, enum prv_set set, const char *key, const char *value)
{
    struct element *e = mu_map_get(&r->sets[set], key);
    if (e == NULL) {
        e = PLUG_NEW(struct element);
        e->set = set;
        e->key = mu_map_add(&r->sets[set], key, e);
    }
    replace_text(&e->value, value);
    mu_map_put(&r->touched[set], key, e);
    return e;
}

static MU_PRINTF(5, 6) void hold(struct prv_rules *r,
                                 struct holdings *h,
                                 enum prv_set set,
                                 const char *value,
                                 const char *key_format,
                                 ...)
{
    char key[64];
    va_list args;
    va_start(args, key_format);
    (void)vsnprintf(key, sizeof(key), key_format, args); /* it has only a few numbers */
    va_end(args);
    h->v = plug_grow(h->v, h->count, &h->cap, sizeof(struct element *));
    h->v[h->count] = get_element(r, set, key, value);
    h->v[h->count++]->users++;
}

static void drop_holdings(struct prv_rules *r, struct holdings *h)
{
    for (size_t i = 0; i < h->count; i++) {
        h->v[i]->users--;
        mu_map_put(&r->touched[h->v[i]->set], h->v[i]->key, h->v[i]);
    }
    free(h->v);
    *h = (struct holdings){0};
}

/* ---- members and policies ---- */

static struct app *touch_app(struct prv_rules *r, const char *id)
{
    struct app *a = mu_map_get(&r->apps, id);
    if (a == NULL) {
        a = PLUG_NEW(struct app);
        a->id = mu_map_add(&r->apps, id, a);
    }
    mu_map_put(&r->changed_apps, id, a);
    return a;
}

static void
set_pair(struct prv_rules *r, const struct member *m, const struct policy *p, bool exists)
{
    enum svc_rule rule = svc_rule_between(m->text, p->member, &p->service);
    if (rule == SVC_RULE_OWN_GROUP || rule == SVC_RULE_OTHER_SEGMENT ||
        rule == SVC_RULE_SHARED || (rule == SVC_RULE_LISTED && !p->is_public)) {
        mu_auto_free char *key = plug_format("%s . %s", m->id.s, p->id.s);
        enum prv_set set = rule == SVC_RULE_OTHER_SEGMENT ? PRV_BARRED : PRV_FRIENDS;
        get_element(r, set, key, "")->users = exists;
    }
    if (svc_needs_exemption(m->text, p->member, &p->service)) {
        mu_auto_free char *key = plug_format("%s . %s", m->id.s, p->id.s);
        get_element(r, PRV_EXEMPT, key, "")->users = exists;
    }
}

/* Let either a member or a policy enter or leave a scope, and set its pairs there. */
static void set_in_scope(struct prv_rules *r,
                         const char *id,
                         size_t id_len,
                         struct member *m,
                         struct policy *p,
                         bool exists)
{
    mu_auto_free char *key = plug_copy(id, id_len);
    struct scope *s = mu_map_get(&r->scopes, key);
    if (s == NULL) {
        s = PLUG_NEW(struct scope);
        mu_map_put(&r->scopes, key, s);
    }
    struct mu_map *own = m != NULL ? &s->members : &s->policies;
    mu_map_foreach (e, m != NULL ? &s->policies : &s->members) {
        set_pair(r, m != NULL ? m : e->value, m != NULL ? e->value : p, exists);
    }
    if (exists) {
        mu_map_put(own, m != NULL ? m->text : p->key, m != NULL ? (void *)m : p);
    } else {
        (void)mu_map_remove(own, m != NULL ? m->text : p->key);
    }
    if (s->members.count + s->policies.count == 0) {
        mu_map_release(&s->members);
        mu_map_release(&s->policies);
        free(mu_map_remove(&r->scopes, key));
    }
}

/* A shared network is a segment of some group, so its pairs meet in that scope. */
static void set_shared_pairs(struct prv_rules *r,
                             const char *text,
                             struct member *m,
                             struct policy *p,
                             bool exists)
{
    const char *at = text;
    while ((at = svc_next_shared(at)) != NULL) {
        set_in_scope(r, at, svc_group_len(at), m, p, exists);
    }
}

static void set_member_pairs(struct prv_rules *r, struct member *m, bool exists)
{
    set_shared_pairs(r, m->text, m, NULL, exists);
    for (size_t len = svc_member_id_len(m->text); len > 0; len--) {
        if (m->text[len] == '/' || m->text[len] == ' ') {
            set_in_scope(r, m->text, len, m, NULL, exists);
        }
    }
}

static void set_policy_pairs(struct prv_rules *r, struct policy *p, bool exists)
{
    set_in_scope(r, p->key, strcspn(p->key, " "), NULL, p, exists);
    set_shared_pairs(r, p->member, NULL, p, exists);
    for (size_t i = 0; i < p->service.reachable_from.count; i++) {
        const char *listed = p->service.reachable_from.v[i];
        set_in_scope(r, listed, strlen(listed), NULL, p, exists);
    }
    for (size_t i = 0; i < p->service.exempt_callers.count; i++) {
        const char *exempt = p->service.exempt_callers.v[i];
        set_in_scope(r, exempt, strlen(exempt), NULL, p, exists);
    }
}

static struct policy *ref_policy(struct prv_rules *r, const struct member *m)
{
    /* A member without a service is reached like a closed service that lists nobody. */
    static const struct svc_service none = {.is_closed = true};
    const struct svc_service *s = mu_map_get(&r->o.table->services, m->app->id);
    s = s != NULL ? s : &none;
    const char *id = m->app->id, *slash = strrchr(id, '/');
    MU_AUTO_BUF(key, SCRIPT_MAX);
    mu_buf_append(&key, id,
                  slash != NULL && slash != id ? (size_t)(slash - id) : strlen(id));
    mu_buf_printf(&key, "%s\n%d%d", m->text + strlen(id), s->is_closed, s->is_of_project);
    for (size_t i = 0; s->is_closed && i < s->reachable_from.count; i++) {
        mu_buf_printf(&key, "\n%s", s->reachable_from.v[i]);
    }
    for (size_t i = 0; i < s->exempt_callers.count; i++) {
        mu_buf_printf(&key, "\nexempt %s", s->exempt_callers.v[i]);
    }
    struct policy *p = mu_map_get(&r->policies, mu_buf_str(&key));
    if (p == NULL) {
        p = PLUG_NEW(struct policy);
        p->key = mu_map_add(&r->policies, mu_buf_str(&key), p);
        uint32_t number = ++r->last_number;
        (void)snprintf(p->id.s, sizeof(p->id.s), "\"%x:%x\"", number >> 16,
                       number & 0xffff);
        p->member = plug_strdup(m->text);
        p->service.is_closed = s->is_closed;
        mu_strings_copy(&p->service.reachable_from, &s->reachable_from);
        p->service.is_of_project = s->is_of_project;
        mu_strings_copy(&p->service.exempt_callers, &s->exempt_callers);
        if (svc_needs_exemption(NULL, m->text, s)) {
            hold(r, &p->holdings, PRV_EXEMPT, "", "0 . %s", p->id.s);
        } else if (svc_rule_between(NULL, m->text, s) == SVC_RULE_OPEN) {
            hold(r, &p->holdings, PRV_OPEN, "", "%s", p->id.s);
            p->is_public = s->is_closed;
        }
        if (p->is_public) {
            hold(r, &p->holdings, PRV_PUBLIC, "", "%s", p->id.s);
        }
        set_policy_pairs(r, p, true);
    }
    p->users++;
    return p;
}

static void unref_policy(struct prv_rules *r, struct policy *p)
{
    if (p == NULL || --p->users > 0) {
        return;
    }
    set_policy_pairs(r, p, false);
    drop_holdings(r, &p->holdings);
    (void)mu_map_remove(&r->policies, p->key);
    mu_strings_release(&p->service.reachable_from);
    mu_strings_release(&p->service.exempt_callers);
    free(p->member);
    free(p);
}

static void settle_member(struct prv_rules *r, struct member *m)
{
    struct policy *old = m->policy;
    m->policy = ref_policy(r, m);
    unref_policy(r, old);
    drop_holdings(r, &m->holdings);
    hold(r, &m->holdings, PRV_POLICIES, m->policy->id.s, "%s", m->id.s);
    if (svc_member_is_internal(m->text)) {
        hold(r, &m->holdings, PRV_INTERNAL, "", "%s", m->id.s);
    }
}

/* Let *at refer to the member with this text, or with NULL to none. A new member gets its
 * policy when its app is settled. */
static void set_member(struct prv_rules *r, struct member **at, const char *text)
{
    struct member *old = *at, *m = text != NULL ? mu_map_get(&r->members, text) : NULL;
    if (text != NULL && m == NULL) {
        mu_auto_free char *id = plug_copy(text, svc_member_id_len(text));
        m = PLUG_NEW(struct member);
        m->text = mu_map_add(&r->members, text, m);
        (void)snprintf(m->id.s, sizeof(m->id.s), "%u", ++r->last_number);
        mu_map_put(&r->numbered, m->id.s, m);
        m->app = touch_app(r, id);
        mu_map_put(&m->app->members, text, m);
        set_member_pairs(r, m, true);
    }
    *at = m;
    if (m != NULL) {
        m->users++;
    }
    if (old != NULL && --old->users == 0) {
        unref_policy(r, old->policy);
        set_member_pairs(r, old, false);
        drop_holdings(r, &old->holdings);
        (void)mu_map_remove(&touch_app(r, old->app->id)->members, old->text);
        (void)mu_map_remove(&r->numbered, old->id.s);
        (void)mu_map_remove(&r->members, old->text);
        free(old);
    }
}

/* ---- the addresses of tasks ---- */

static bool is_udp(const struct svc_endpoint *e)
{
    return strncmp(e->port_id, SVC_UDP_PREFIX, strlen(SVC_UDP_PREFIX)) == 0;
}

static struct address *touch_address(struct prv_rules *r, uint32_t address)
{
    /* The first address of a block is its host's, whatever an instance claims. */
    if (!has_place(r) || !trf_range_has(r->o.range, address) || (address & 255) == 1) {
        return NULL;
    }
    struct trf_ip ip = trf_ip_format(address);
    struct address *a = mu_map_get(&r->addresses, ip.s);
    if (a == NULL) {
        a = PLUG_NEW(struct address);
        a->ip = mu_map_add(&r->addresses, ip.s, a);
    }
    mu_map_put(&r->changed_addresses, ip.s, a);
    return a;
}

/* The table may still have the address' former task, which is then not running. */
static const char *member_at(const struct address *a)
{
    const struct svc_instance *best = NULL;
    mu_map_foreach (e, &a->instances) {
        const struct svc_instance *i = e->value;
        if (best == NULL || i->is_running > best->is_running ||
            (i->is_running == best->is_running && strcmp(i->member, best->member) < 0)) {
            best = i;
        }
    }
    return a->lease != NULL ? a->lease : best != NULL ? best->member : NULL;
}

static void settle_address(struct prv_rules *r, struct address *a)
{
    const char *text = member_at(a);
    drop_holdings(r, &a->holdings);
    set_member(r, &a->member, text);
    if (text == NULL) {
        return;
    }
    if (a->last_member != NULL && strcmp(a->last_member, text) != 0) {
        mu_map_put(&r->ended, a->ip, r);
    }
    replace_text(&a->last_member, text);
    replace_text(&a->last_caller, text);
    hold(r, &a->holdings, PRV_MEMBERS, a->member->id.s, "%s", a->ip);
    if (a->lease != NULL) {
        hold(r, &a->holdings, PRV_HAIRPINS, "", "%s . %s", a->ip, a->ip);
    }
    mu_map_foreach (e, &a->instances) {
        const struct svc_instance *i = e->value;
        if (i->service != NULL) {
            (void)touch_app(r, i->service);
        }
        for (size_t k = 0; strcmp(i->member, text) == 0 && k < i->endpoint_count; k++) {
            const struct svc_endpoint *p = &i->endpoints[k];
            if (strcmp(p->ip, a->ip) == 0) {
                hold(r, &a->holdings, PRV_KNOWN, "", "%s . %s . %u", a->ip,
                     is_udp(p) ? "17" : "6", p->port);
            }
        }
    }
}

/* ---- the addresses of services ---- */

struct wish {
    const char *port_id; /* NULL: any instance of the private network */
    bool must_be_up;
};

static bool fits(const struct prv_rules *r, const struct svc_instance *i, struct wish w)
{
    if (i == NULL || !(w.must_be_up ? i->state == SVC_UP : i->is_running) ||
        (w.port_id != NULL ? prv_endpoint_of(i, w.port_id) == NULL : i->member == NULL)) {
        return false;
    }
    if (i->member == NULL) {
        return true;
    }
    /* A host without a place knows no such address. */
    const struct address *a =
        i->container_ip != NULL ? mu_map_get(&r->addresses, i->container_ip) : NULL;
    return a != NULL && a->member != NULL && strcmp(a->member->text, i->member) == 0;
}

static bool is_on_mute_host(const struct prv_rules *r, const struct svc_instance *i)
{
    return i->agent_id != NULL && mu_map_get(&r->mute_agents, i->agent_id) != NULL;
}

/* The chosen instance stays for as long as it fits. On a mute host, it stays only while
 * all others that fit are on mute hosts too. */
static const struct svc_instance *
choose(const struct prv_rules *r, const struct app *a, struct wish w)
{
    const struct svc_instance *best =
        a->chosen != NULL ? mu_map_get(&a->instances, a->chosen) : NULL;
    best = fits(r, best, w) ? best : NULL;
    mu_map_foreach (e, &a->instances) {
        if (best != NULL && !is_on_mute_host(r, best)) {
            break;
        }
        if (fits(r, e->value, w) && (best == NULL || !is_on_mute_host(r, e->value))) {
            best = e->value;
        }
    }
    return best;
}

static void lead_udp_port(struct prv_rules *r,
                          struct app *a,
                          const char *service_ip,
                          const struct svc_udp_port *port,
                          const struct svc_instance *i)
{
    const struct svc_endpoint *e = prv_endpoint_of(i, port->id);
    uint32_t ip = trf_ip_parse(e->ip);
    uint32_t inside = i->container_ip != NULL ? trf_ip_parse(i->container_ip) : 0;
    /* The kernel translates a flow once, so it would miss this host's own mapping from
     * the host port to the container. */
    bool is_mapped_here =
        inside != 0 && inside != ip && r->o.is_local(ip) && !r->o.is_local(inside);
    mu_auto_free char *target = plug_format(
        "%s . %u", trf_ip_format(is_mapped_here ? inside : ip).s,
        is_mapped_here && e->container_port != 0 ? e->container_port : e->port);
    hold(r, &a->holdings, PRV_UDP, target, "%s . %u", service_ip, port->port);
    if (!is_mapped_here && ip >> 24 == 127) {
        mu_auto_free char *near = plug_format(
            "%s . %u", trf_ip_format(trf_server_address(r->o.service_range)).s, e->port);
        hold(r, &a->holdings, PRV_UDP_NEAR, near, "%s . %u", service_ip, port->port);
    }
}

/* Returns false if a program of this host has the port. The rules would take its traffic.
 */
static bool open_udp_port(struct prv_rules *r,
                          struct app *a,
                          const struct svc_udp_port *port,
                          const struct svc_instance *i)
{
    const struct svc_endpoint *e = prv_endpoint_of(i, port->id);
    uint32_t ip = port->is_loopback ? trf_ip_parse("127.0.0.1") : r->o.gate.ip;
    if (!r->o.gate.is_free(r->o.gate.arg, ip, port->public_port)) {
        return false;
    }
    mu_auto_free char *target =
        plug_format("%s . %u", trf_ip_format(trf_ip_parse(e->ip)).s, e->port);
    hold(r, &a->holdings, PRV_GATE, target, "%u", port->public_port);
    if (ip == 0 || ip >> 24 == 127) {
        hold(r, &a->holdings, PRV_GATE_LOOPBACK, "", "%u", port->public_port);
    } else {
        hold(r, &a->holdings, PRV_GATE_AT, "", "%s . %u", trf_ip_format(ip).s,
             port->public_port);
    }
    if (ip == 0) {
        hold(r, &a->holdings, PRV_GATE_ALL, "", "%u", port->public_port);
    }
    return true;
}

/* Returns one of the instances that get the traffic, or NULL. `s` may be NULL. */
static const struct svc_instance *
open_udp_ports(struct prv_rules *r, struct app *a, const struct svc_service *s)
{
    const struct svc_instance *chosen = NULL;
    uint16_t taken = 0;
    for (size_t k = 0; s != NULL && k < s->udp_port_count; k++) {
        const struct svc_udp_port *port = &s->udp_ports[k];
        const struct svc_instance *i =
            port->public_port != 0 ? choose(r, a, (struct wish){port->id, true}) : NULL;
        if (i != NULL && i->member != NULL) {
            chosen = i;
            taken = open_udp_port(r, a, port, i) ? taken : port->public_port;
        }
    }
    if (taken != 0) {
        mu_map_put(&r->apps_in_gap, a->id, a); /* so the next check looks again */
    }
    r->o.gate.tell_taken(r->o.gate.arg, a->id, taken);
    return chosen;
}

static bool has_instance_up(const struct app *a)
{
    mu_map_foreach (e, &a->instances) {
        if (((const struct svc_instance *)e->value)->state == SVC_UP) {
            return true;
        }
    }
    return false;
}

/* Returns the instance for the ports that are not known, or NULL. */
static const struct svc_instance *lead_private(struct prv_rules *r,
                                               struct app *a,
                                               const struct svc_service *s,
                                               uint64_t now_ms)
{
    struct holdings *h = &a->holdings;
    hold(r, h, PRV_MEMBERS, a->member->id.s, "%s", s->address);
    hold(r, h, PRV_SERVICES, "", "%s", s->address);
    for (size_t k = 0; k < s->port_count; k++) {
        for (size_t d = 0; d < s->ports[k].door_count; d++) {
            const struct svc_door *door = &s->ports[k].doors[d];
            if (door->kind == SVC_INNER) {
                hold(r, h, PRV_KNOWN, "", "%s . 6 . %u", s->address, door->port);
            }
        }
    }
    for (size_t k = 0; k < s->udp_port_count; k++) {
        hold(r, h, PRV_KNOWN, "", "%s . 17 . %u", s->address, s->udp_ports[k].port);
    }
    bool is_up = has_instance_up(a);
    if (a->was_up && !is_up) {
        a->gap_end_ms = now_ms + PRV_GAP_MS;
    }
    a->was_up = is_up;
    const struct svc_instance *i = choose(r, a, (struct wish){NULL, is_up});
    if (i != NULL) {
        hold(r, h, PRV_ANY, i->container_ip, "%s", s->address);
    }
    if (!is_up && now_ms < a->gap_end_ms) {
        mu_map_put(&r->apps_in_gap, a->id, a);
    } else if (!is_up && i != NULL && !svc_has_role_check(s)) {
        hold(r, h, PRV_FALLBACK, "", "%s", s->address);
    }
    return i;
}

/* ---- direct connections ---- */

struct pool_holder {
    struct prv_rules *rules;
    struct app *app;
};

static void hold_for_pool(void *arg, enum prv_set set, const char *key, const char *value)
{
    const struct pool_holder *h = arg;
    hold(h->rules, &h->app->holdings, set, value, "%s", key);
}

static void
note_silent(struct prv_rules *r, const struct svc_instance *i, uint64_t now_ms)
{
    if (mu_map_get(&r->silent, i->container_ip) == NULL) {
        struct silent_instance *s = PLUG_NEW(struct silent_instance);
        *s = (struct silent_instance){plug_strdup(i->agent_id), now_ms + PRV_DEAD_MS};
        mu_map_put(&r->silent, i->container_ip, s);
    }
}

/* agent_id NULL: of all hosts. */
static void forget_silent(struct prv_rules *r, const char *agent_id)
{
    mu_map_foreach_safe (e, &r->silent) {
        struct silent_instance *s = e->value;
        if (agent_id == NULL || strcmp(s->agent_id, agent_id) == 0) {
            free(s->agent_id);
            free(mu_map_remove(&r->silent, e->key));
        }
    }
}

/* `out` has room for all instances. Returns false if one outside the network is up, as
 * during a move. Only the proxy reaches that one. */
static bool list_candidates(struct prv_rules *r,
                            const struct app *a,
                            uint64_t now_ms,
                            struct prv_candidate *out,
                            size_t *out_count)
{
    size_t count = 0;
    mu_map_foreach (e, &a->instances) {
        const struct svc_instance *i = e->value;
        if (i->member == NULL && i->state == SVC_UP) {
            return false;
        }
        if (fits(r, i, (struct wish){NULL, i->state == SVC_UP})) {
            bool is_here = mu_map_get(&r->leased, i->container_ip) != NULL;
            bool is_poor =
                i->agent_id != NULL && mu_map_get(&r->poor_agents, i->agent_id) != NULL;
            out[count++] =
                (struct prv_candidate){i, is_here, is_on_mute_host(r, i), is_poor};
            if (is_on_mute_host(r, i)) {
                note_silent(r, i, now_ms);
            }
        }
    }
    *out_count = count;
    return true;
}

/* `s` may be NULL. */
static void lead_directly(struct prv_rules *r,
                          struct app *a,
                          const struct svc_service *s,
                          uint64_t now_ms)
{
    const struct prv_gate *gate = &r->o.gate;
    bool is_direct = s != NULL && has_place(r) && (s->direct_peers || s->direct_clients);
    mu_auto_free struct prv_candidate *candidates =
        is_direct ? plug_alloc_array(a->instances.count + 1, sizeof(*candidates)) : NULL;
    struct prv_pool_view v = {.service = s,
                              .open_ports = gate->tcp_ports,
                              .candidates = candidates,
                              .host_number = r->o.host_address >> 8,
                              .now_ms = now_ms,
                              .last_number = &r->last_direct_number,
                              .hold = hold_for_pool,
                              .arg = &(struct pool_holder){r, a}};
    is_direct =
        is_direct && list_candidates(r, a, now_ms, candidates, &v.candidate_count);
    if (is_direct && s->direct_peers && a->member != NULL) {
        v.kind = SVC_INNER;
        v.address = s->address;
        prv_pool_settle(&a->inner_pool, &v);
    } else {
        prv_pool_release(&a->inner_pool);
    }
    if (is_direct && s->direct_clients && gate->tcp_ports != NULL &&
        gate->ip >> 24 != 127) {
        const struct trf_ip ip = trf_ip_format(gate->ip);
        v.kind = SVC_PUBLIC;
        v.address = gate->ip != 0 ? ip.s : NULL;
        prv_pool_settle(&a->public_pool, &v);
    } else {
        prv_pool_release(&a->public_pool);
    }
    if (now_ms < a->inner_pool.patient_until_ms ||
        now_ms < a->public_pool.patient_until_ms) {
        mu_map_put(&r->patient_apps, a->id, a);
    }
}

/* An alias that is an address leads the tasks of the own group to `to`, which may be
 * NULL. Other groups may have the same alias. */
static void lead_fixed(struct prv_rules *r,
                       struct app *a,
                       const struct svc_service *s,
                       const struct svc_instance *to)
{
    for (size_t k = 0; s->direct_peers && k < s->aliases.count; k++) {
        uint32_t ip = trf_ip_parse(s->aliases.v[k]);
        if (ip == 0 || trf_range_has(r->o.range, ip) ||
            trf_range_has(r->o.service_range, ip)) {
            continue;
        }
        mu_map_put(&r->fixed_apps, a->id, a);
        mu_map_foreach (e, &r->leased) {
            const struct address *from = e->value;
            if (svc_rule_between(from->lease, s->member, s) != SVC_RULE_OWN_GROUP) {
                continue;
            }
            mu_auto_free char *key =
                plug_format("%s . %s", from->ip, trf_ip_format(ip).s);
            hold(r, &a->holdings, PRV_FIXED_KEYS, "", "%s", key);
            if (to != NULL) {
                hold(r, &a->holdings, PRV_FIXED, to->container_ip, "%s", key);
            }
        }
    }
}

/* ---- settling ---- */

static void settle_app(struct prv_rules *r, struct app *a, uint64_t now_ms)
{
    const struct svc_service *s = mu_map_get(&r->o.table->services, a->id);
    bool has_address = s != NULL && s->name != NULL && s->address != NULL &&
                       r->o.service_range.prefix_bits != 0 &&
                       trf_range_has(r->o.service_range, trf_ip_parse(s->address));
    drop_holdings(r, &a->holdings);
    (void)mu_map_remove(&r->apps_in_gap, a->id);
    (void)mu_map_remove(&r->patient_apps, a->id);
    (void)mu_map_remove(&r->fixed_apps, a->id);
    set_member(r, &a->member, has_address && has_place(r) ? s->member : NULL);
    mu_map_foreach (e, &a->members) {
        settle_member(r, e->value);
    }
    const struct svc_instance *chosen =
        has_address && a->member != NULL ? lead_private(r, a, s, now_ms) : NULL;
    if (has_address && a->member != NULL) {
        lead_fixed(r, a, s, svc_has_role_check(s) ? NULL : chosen);
    }
    lead_directly(r, a, s, now_ms);
    for (size_t k = 0; has_address && k < s->udp_port_count; k++) {
        const struct svc_instance *i =
            choose(r, a, (struct wish){s->udp_ports[k].id, true});
        r->has_seen_udp |= s->member == NULL;
        if (i != NULL) {
            lead_udp_port(r, a, s->address, &s->udp_ports[k], i);
            chosen = chosen != NULL ? chosen : i;
        }
    }
    if (r->o.gate.is_free != NULL && has_place(r)) {
        const struct svc_instance *i = open_udp_ports(r, a, s);
        chosen = chosen != NULL ? chosen : i;
    }
    replace_text(&a->chosen, chosen != NULL ? chosen->id : NULL);
}

static void destroy_app(struct prv_rules *r, struct app *a)
{
    drop_holdings(r, &a->holdings);
    mu_map_release(&a->instances);
    mu_map_release(&a->members);
    free(a->chosen);
    prv_pool_release(&a->inner_pool);
    prv_pool_release(&a->public_pool);
    (void)mu_map_remove(&r->patient_apps, a->id);
    (void)mu_map_remove(&r->apps, a->id);
    free(a);
}

static void touch_fixed_apps(struct prv_rules *r)
{
    mu_map_foreach (e, &r->fixed_apps) {
        (void)touch_app(r, e->key);
    }
}

/* Returns whether one of them had a fixed address. */
static bool settle_changed_apps(struct prv_rules *r, uint64_t now_ms)
{
    bool had_fixed = false;
    while (r->changed_apps.first != NULL) {
        struct app *a = r->changed_apps.first->value;
        had_fixed |= mu_map_get(&r->fixed_apps, a->id) != NULL;
        settle_app(r, a, now_ms);
        (void)mu_map_remove(&r->changed_apps, a->id);
        if (a->instances.count + a->members.count == 0 && a->member == NULL) {
            destroy_app(r, a);
        }
    }
    return had_fixed;
}

static void settle(struct prv_rules *r, uint64_t now_ms)
{
    mu_map_foreach (e, &r->apps_in_gap) {
        if (now_ms >= ((const struct app *)e->value)->gap_end_ms) {
            (void)touch_app(r, e->key);
        }
    }
    mu_map_foreach (e, &r->patient_apps) {
        (void)touch_app(r, e->key);
    }
    /* The client's next packet then meets another instance, which resets it. */
    mu_map_foreach (e, &r->silent) {
        struct silent_instance *s = e->value;
        if (now_ms >= s->dead_ms) {
            s->dead_ms = UINT64_MAX;
            mu_map_put(&r->ended, e->key, r);
        }
    }
    mu_map_foreach (e, &r->changed_addresses) {
        settle_address(r, e->value);
    }
    mu_map_release(&r->changed_addresses);
    /* Two apps may have one fixed address, as in a renaming. Its element must not keep
     * the instance of an app that has let go of it. */
    if (settle_changed_apps(r, now_ms)) {
        touch_fixed_apps(r);
        (void)settle_changed_apps(r, now_ms);
    }
}

/* ---- what changes ---- */

void prv_rules_service(struct prv_rules *r, const char *id)
{
    (void)touch_app(r, id);
}

void prv_rules_ports(struct prv_rules *r)
{
    mu_map_foreach (e, &r->apps) {
        if (((const struct app *)e->value)->public_pool.number != 0) {
            (void)touch_app(r, e->key);
        }
    }
}

static void list_instance(struct prv_rules *r, const struct svc_instance *i, bool exists)
{
    struct address *at = i->member != NULL && i->container_ip != NULL
                             ? touch_address(r, trf_ip_parse(i->container_ip))
                             : NULL;
    struct mu_map *lists[] = {at != NULL ? &at->instances : NULL,
                              i->service != NULL ? &touch_app(r, i->service)->instances
                                                 : NULL};
    for (size_t k = 0; k < PLUG_COUNT_OF(lists); k++) {
        if (lists[k] != NULL && exists) {
            mu_map_put(lists[k], i->id, mu_map_get(&r->o.table->instances, i->id));
        } else if (lists[k] != NULL && mu_map_get(lists[k], i->id) == i) {
            (void)mu_map_remove(lists[k], i->id);
        }
    }
}

static bool is_on_removed_host(const struct prv_rules *r, const struct svc_instance *i)
{
    mu_auto_free char *id =
        i->agent_id != NULL ? plug_format(SVC_PEER_PREFIX "%s", i->agent_id) : NULL;
    return id != NULL && mu_map_get(&r->o.table->nodes, id) == NULL;
}

/* A host that returns under a new id inherits its addresses before its old tasks go. */
static bool is_taken(const struct prv_rules *r, const char *ip)
{
    const struct address *at = mu_map_get(&r->addresses, ip);
    return at != NULL && (at->lease != NULL || at->instances.count > 0);
}

void prv_rules_instance(struct prv_rules *r,
                        const struct svc_instance *before,
                        const struct svc_instance *after)
{
    /* In this order, an instance keeps its place among those of its service. */
    if (after != NULL) {
        list_instance(r, after, true);
    }
    if (before != NULL) {
        list_instance(r, before, false);
    }
    /* A living host resets the connections of its ended task. A dead one cannot, and once
     * it is removed, nothing watches its silence. Host and task may go in either order.
     */
    bool loses_address = before != NULL && before->member != NULL &&
                         before->container_ip != NULL &&
                         (after == NULL || after->container_ip == NULL);
    if (loses_address && !is_taken(r, before->container_ip) &&
        (is_on_mute_host(r, before) || is_on_removed_host(r, before))) {
        mu_map_put(&r->ended, before->container_ip, r);
    }
}

void prv_rules_lease(struct prv_rules *r, uint32_t address, const char *member)
{
    struct address *a = touch_address(r, address);
    if (a != NULL) {
        replace_text(&a->lease, member);
        mu_map_put(&r->leased, a->ip, a);
    }
    touch_fixed_apps(r);
    if (a != NULL && member == NULL) {
        mu_map_put(&r->ended, a->ip, r);
        replace_text(&a->last_member, NULL);
        (void)mu_map_remove(&r->leased, a->ip);
    }
}

/* Returns whether the set has changed. The apps then choose their instances again. */
static bool
mark_agent(struct prv_rules *r, struct mu_map *set, const char *agent_id, bool is_marked)
{
    bool is_news = is_marked ? mu_map_put(set, agent_id, r) == NULL
                             : mu_map_remove(set, agent_id) != NULL;
    if (!is_news) {
        return false;
    }
    mu_map_foreach (e, &r->apps) {
        const struct app *a = e->value;
        const struct svc_instance *i =
            a->chosen != NULL ? mu_map_get(&a->instances, a->chosen) : NULL;
        if ((i != NULL && is_on_mute_host(r, i)) || a->inner_pool.number != 0 ||
            a->public_pool.number != 0) {
            (void)touch_app(r, a->id);
        }
    }
    return true;
}

bool prv_rules_mute(struct prv_rules *r, const char *agent_id, bool is_mute)
{
    if (!mark_agent(r, &r->mute_agents, agent_id, is_mute)) {
        return false;
    }
    forget_silent(r, agent_id);
    return true;
}

bool prv_rules_poor(struct prv_rules *r, const char *agent_id, bool is_poor)
{
    return mark_agent(r, &r->poor_agents, agent_id, is_poor);
}

const char *prv_rules_member_at(const struct prv_rules *r, uint32_t address)
{
    const struct trf_ip ip = trf_ip_format(address);
    const struct address *a = mu_map_get(&r->addresses, ip.s);
    if (a != NULL) {
        return a->last_caller;
    }
    const struct element *e = mu_map_get(&r->sets[PRV_MEMBERS], ip.s);
    const struct member *m = e != NULL ? mu_map_get(&r->numbered, e->value) : NULL;
    return m != NULL ? m->text : NULL;
}

bool prv_rules_are_needed(struct prv_rules *r, uint64_t now_ms)
{
    settle(r, now_ms);
    return has_place(r) || r->has_seen_udp;
}

/* ---- scripts ---- */

static void
write_list(struct mu_buf *out, const char *verb, enum prv_set set, struct mu_buf *list)
{
    if (list->len > 0) {
        mu_buf_printf(out, "%s element ip " PRV_TABLE " %s {\n%s}\n", verb,
                      prv_set_name(set), mu_buf_str(list));
    }
}

static void
write_set(struct prv_rules *r, enum prv_set set, struct mu_buf *out, struct prv_change *c)
{
    MU_AUTO_BUF(gone, SCRIPT_MAX);
    MU_AUTO_BUF(added, SCRIPT_MAX);
    mu_map_foreach_safe (at, c->is_whole ? &r->sets[set] : &r->touched[set]) {
        struct element *e = at->value;
        bool was_there = e->applied != NULL && !c->is_whole;
        if (was_there && e->users > 0 && strcmp(e->applied, e->value) == 0) {
            continue;
        }
        if (was_there) {
            mu_buf_printf(&gone, "%s,\n", e->key);
        }
        if (e->users > 0) {
            mu_buf_printf(&added, "%s%s%s,\n", e->key, e->value[0] != '\0' ? " : " : "",
                          e->value);
        }
        /* A sender may have begun its flow while the public port was closed. */
        if (set == PRV_GATE || set == PRV_FIXED ||
            ((set == PRV_ANY || set == PRV_UDP) && (was_there || c->is_whole))) {
            mu_map_put(&c->targets, e->key, plug_strdup(e->users > 0 ? e->value : ""));
        }
        replace_text(&e->applied, e->users > 0 ? e->value : NULL);
        if (e->users == 0) {
            (void)mu_map_remove(&r->sets[set], e->key);
            free(e->value);
            free(e);
        }
    }
    mu_map_release(&r->touched[set]);
    write_list(out, "delete", set, &gone);
    write_list(out, "add", set, &added);
}

void prv_rules_take(struct prv_rules *r,
                    uint64_t now_ms,
                    bool is_whole,
                    struct prv_change *out)
{
    settle(r, now_ms);
    mu_map_foreach (e, &out->ended) {
        mu_map_put(&r->ended, e->key, r);
    }
    prv_change_release(out);
    *out = (struct prv_change){.is_whole = is_whole,
                               .service_range = r->o.service_range,
                               .ended = r->ended,
                               .is_local = r->o.is_local};
    r->ended = (struct mu_map){0};
    MU_AUTO_BUF(script, SCRIPT_MAX);
    if (is_whole) {
        prv_chains_write(&script, r->o.service_range, r->o.range, r->o.host_address);
    }
    for (int set = 0; set < PRV_SET_COUNT; set++) {
        write_set(r, (enum prv_set)set, &script, out);
    }
    out->script = mu_buf_take(&script);
}

bool prv_change_ends_flows(const struct prv_change *c)
{
    return c->is_whole || c->ended.count + c->targets.count > 0;
}

bool prv_change_ends_flow(const struct prv_change *c, const struct trf_flow *flow)
{
    struct trf_ip service = trf_ip_format(flow->address);
    struct trf_ip target = trf_ip_format(flow->translated_address);
    if (mu_map_get(&c->ended, trf_ip_format(flow->source).s) != NULL ||
        mu_map_get(&c->ended, target.s) != NULL) {
        return true;
    }
    /* A TCP connection stays with its instance. A UDP flow has no end, so it must move.
     */
    bool is_to_service = c->service_range.prefix_bits != 0 &&
                         trf_range_has(c->service_range, flow->address);
    if (!flow->is_udp ||
        (is_to_service && flow->address == trf_server_address(c->service_range))) {
        return false;
    }
    mu_auto_free char *pair =
        plug_format("%s . %s", trf_ip_format(flow->source).s, service.s);
    const char *fixed = mu_map_get(&c->targets, pair);
    if (fixed != NULL) {
        return strcmp(fixed, target.s) != 0;
    }
    mu_auto_free char *key = is_to_service ? plug_format("%s . %u", service.s, flow->port)
                                           : plug_format("%u", flow->port);
    mu_auto_free char *led_to = plug_format("%s . %u", target.s, flow->translated_port);
    const char *known = mu_map_get(&c->targets, key);
    if (!is_to_service) {
        return known != NULL && strcmp(known, led_to) != 0 && c->is_local(flow->address);
    }
    const char *any = mu_map_get(&c->targets, service.s);
    return known != NULL ? strcmp(known, led_to) != 0
           : any != NULL ? strcmp(any, target.s) != 0
                         : c->is_whole;
}

void prv_change_release(struct prv_change *c)
{
    mu_map_foreach (e, &c->targets) {
        free(e->value);
    }
    mu_map_release(&c->targets);
    mu_map_release(&c->ended);
    free(c->script);
    *c = (struct prv_change){0};
}

/* ---- life ---- */

struct prv_rules *prv_rules_create(const struct prv_rules_options *options)
{
    struct prv_rules *r = PLUG_NEW(struct prv_rules);
    r->o = *options;
    mu_map_foreach (e, &r->o.table->services) {
        prv_rules_service(r, e->key);
    }
    mu_map_foreach (e, &r->o.table->instances) {
        list_instance(r, e->value, true);
    }
    return r;
}

void prv_rules_destroy(struct prv_rules *r)
{
    if (r == NULL) {
        return;
    }
    /* Without scopes, no policy looks for its pairs among the freed members. */
    mu_map_foreach (e, &r->scopes) {
        struct scope *s = e->value;
        mu_map_release(&s->members);
        mu_map_release(&s->policies);
        free(s);
    }
    mu_map_release(&r->scopes);
    mu_map_release(&r->numbered);
    mu_map_foreach (e, &r->members) {
        struct member *m = e->value;
        unref_policy(r, m->policy);
        free(m->holdings.v);
        free(m);
    }
    mu_map_foreach (e, &r->addresses) {
        struct address *a = e->value;
        mu_map_release(&a->instances);
        free(a->holdings.v);
        free(a->lease);
        free(a->last_member);
        free(a->last_caller);
        free(a);
    }
    mu_map_foreach_safe (e, &r->apps) {
        destroy_app(r, e->value);
    }
    for (size_t set = 0; set < PRV_SET_COUNT; set++) {
        mu_map_foreach (at, &r->sets[set]) {
            struct element *e = at->value;
            free(e->value);
            free(e->applied);
            free(e);
        }
        mu_map_release(&r->sets[set]);
        mu_map_release(&r->touched[set]);
    }
    struct mu_map *maps[] = {&r->members, &r->scopes,      &r->policies,
                             &r->apps,    &r->addresses,   &r->changed_apps,
                             &r->ended,   &r->apps_in_gap, &r->changed_addresses};
    for (size_t i = 0; i < PLUG_COUNT_OF(maps); i++) {
        mu_map_release(maps[i]);
    }
    mu_map_release(&r->mute_agents);
    mu_map_release(&r->poor_agents);
    forget_silent(r, NULL);
    mu_map_release(&r->silent);
    mu_map_release(&r->leased);
    mu_map_release(&r->patient_apps);
    mu_map_release(&r->fixed_apps);
    free(r);
}
