#include "records.h"

#include <ctype.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include <ldns/sha1.h>

#include <muster/abi.h>

#include "base/alloc.h"

/* Turn the name into lower case. Returns whether DNS can carry it. */
static bool settle_name(char *name)
{
    size_t label = 0;
    for (char *c = name; *c != '\0'; c++) {
        *c = (char)tolower((unsigned char)*c);
        if (*c == '.' && label > 0) {
            label = 0;
        } else if ((!isalnum((unsigned char)*c) && *c != '-' && *c != '_') ||
                   ++label > SVC_LABEL_MAX) {
            return false;
        }
    }
    return label > 0 && strlen(name) <= NAMES_MAX;
}

static MU_PRINTF(2, 3) bool format_name(char out[NAMES_ROOM], const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    (void)vsnprintf(out, NAMES_ROOM, fmt, ap); /* see NAMES_ROOM */
    va_end(ap);
    return settle_name(out);
}

/* A record of the name that `fmt` gives. Nothing happens if `value` is NULL. */
static MU_PRINTF(4, 5) void put_record(
    const struct records_sink *to, const char *value, uint16_t port, const char *fmt, ...)
{
    char name[NAMES_ROOM];
    va_list ap;
    va_start(ap, fmt);
    (void)vsnprintf(name, sizeof(name), fmt, ap); /* see NAMES_ROOM */
    va_end(ap);
    if (value != NULL && settle_name(name)) {
        to->put(to->arg, name, value, port);
    }
}

const char *records_domain_of(const char *name)
{
    static const char *const domains[] = {SVC_DOMAIN, NAMES_MESOS, NAMES_DCOS};
    size_t len = strlen(name);
    for (size_t k = 0; k < MU_COUNT_OF(domains); k++) {
        size_t n = strlen(domains[k]);
        if (len >= n && strcmp(name + len - n, domains[k]) == 0 &&
            (len == n || name[len - n - 1] == '.')) {
            return domains[k];
        }
    }
    return NULL;
}

void records_unify(char *name)
{
    for (size_t k = 1; name[0] != '\0' && name[k] != '\0'; k++) {
        if (name[k] == '_' && name[k - 1] != '.') {
            name[k] = '-';
        }
    }
}

bool records_name_in_group(char out[NAMES_ROOM],
                           const char *name,
                           const char *id,
                           size_t len)
{
    size_t n = (size_t)snprintf(out, NAMES_ROOM, "%s", name);
    for (const char *slash; n < NAMES_MAX && (slash = memrchr(id, '/', len)) != NULL;) {
        n += (size_t)snprintf(out + n, NAMES_ROOM - n, ".%.*s",
                              (int)(id + len - slash - 1), slash + 1);
        len = (size_t)(slash - id);
    }
    return n < NAMES_MAX && snprintf(out + n, NAMES_ROOM - n, "." SVC_DOMAIN) > 0 &&
           settle_name(out);
}

/* A framework's name keeps its dots. */
static void make_labels(char out[NAMES_ROOM], const char *text)
{
    size_t n = 0;
    out[0] = '\0';
    while (*text != '\0' && n <= NAMES_MAX) {
        char label[SVC_LABEL_MAX + 1];
        size_t len = strcspn(text, ".");
        svc_make_label(label, text, len);
        if (label[0] != '\0') {
            n += (size_t)snprintf(out + n, NAMES_ROOM - n, "%s%s", n > 0 ? "." : "",
                                  label);
        }
        text += len + (text[len] == '.');
    }
}

/* The first 25 bits of the id's SHA-1, in z-base-32. */
static void hash_task_id(char out[6], const char *id)
{
    unsigned char sum[LDNS_SHA1_DIGEST_LENGTH];
    ldns_sha1((const unsigned char *)id, (unsigned)strlen(id), sum);
    uint32_t bits =
        (uint32_t)sum[0] << 24 | (uint32_t)sum[1] << 16 | (uint32_t)sum[2] << 8 | sum[3];
    for (int k = 0; k < 5; k++) {
        out[k] = "ybndrfg8ejkmcpqxot1uwisza345h769"[bits >> (27 - 5 * k) & 31];
    }
    out[5] = '\0';
}

/* Other hosts reach a task with host ports at its agent. Its container's address is often
 * that of a bridge, which only its own host can reach. */
static const char *reachable_ip(const struct svc_instance *i)
{
    return i->host_port_count == 0 && i->container_ip != NULL ? i->container_ip
                                                              : i->agent_ip;
}

/* Only the proxy knows which instance has a role, so these SRV records lead there. */
static void put_role_ports(const struct records_sink *to, const struct svc_service *s)
{
    for (size_t i = 0; i < s->port_count; i++) {
        const struct svc_port *p = &s->ports[i];
        for (size_t k = 0; p->role_path != NULL && k < p->door_count; k++) {
            if (p->doors[k].kind == SVC_INNER) {
                put_record(to, s->name, p->doors[k].port, "_%s._tcp.%s", p->id, s->name);
                break;
            }
        }
    }
}

void records_of_service(const struct records_sink *to, const struct svc_service *s)
{
    if (s->name == NULL) {
        return;
    }
    bool is_vip = strncmp(s->id, SVC_VIP_PREFIX, strlen(SVC_VIP_PREFIX)) == 0;
    bool is_winner = !is_vip && strncmp(s->name, NAMES_TASKS, strlen(NAMES_TASKS)) == 0;
    put_record(to, s->address, 0, "%s%s", s->name, is_winner ? NAMES_WINNER_END : "");
    put_role_ports(to, s);
    /* The label VIP_0=/NAME.muster:PORT gives an app an alias. The access rules must find
     * the same one: see plug_alias_length() in services/traffic/names.h. */
    const char *domain = is_vip ? strstr(s->name, "." SVC_DOMAIN ".") : NULL;
    if (domain != NULL) {
        put_record(to, s->address, 0, "%.*s." SVC_DOMAIN NAMES_ALIAS_END,
                   (int)(domain - s->name), s->name);
    }
}

/* The address at which the peers of an instance reach it, or NULL if it has none yet. */
static const char *peer_ip(const struct svc_instance *i, const struct svc_service *s)
{
    if (i->member != NULL) {
        return i->container_ip;
    }
    bool is_known = i->is_running || i->state == SVC_UP || i->container_ip != NULL ||
                    (i->host_port_count > 0 && s->member == NULL);
    return is_known ? reachable_ip(i) : NULL;
}

static bool is_role_port(const struct svc_service *s, const char *port_id)
{
    bool is = false;
    for (size_t i = 0; !is && i < s->port_count; i++) {
        is = s->ports[i].role_path != NULL && strcmp(s->ports[i].id, port_id) == 0;
    }
    return is;
}

static void put_lists(const struct records_sink *to,
                      const struct svc_instance *i,
                      const struct svc_service *s,
                      const char *end)
{
    bool is_listed = false;
    for (size_t k = 0; k < i->endpoint_count; k++) {
        const struct svc_endpoint *e = &i->endpoints[k];
        if (strcmp(e->service, i->service) != 0) {
            continue;
        }
        is_listed = true;
        put_record(to, e->ip, 0, "tasks.%s%s", s->name, end);
        /* The list of the running instances stays, for the instances themselves. */
        if (end[0] == '\0' && is_role_port(s, e->port_id)) {
            continue;
        }
        /* An SRV record needs a name as its target. */
        char label[SVC_LABEL_MAX + 1], target[NAMES_ROOM];
        (void)snprintf(label, sizeof(label), "ip-%s", e->ip);
        for (char *c = label; (c = strpbrk(c, ".:")) != NULL; c++) {
            *c = '-';
        }
        bool is_udp = strncmp(e->port_id, SVC_UDP_PREFIX, strlen(SVC_UDP_PREFIX)) == 0;
        if (e->port != 0 && format_name(target, "%s.tasks.%s", label, s->name)) {
            put_record(to, e->ip, 0, "%s", target);
            put_record(to, target, e->port, "_%s._%s.%s%s",
                       e->port_id + (is_udp ? strlen(SVC_UDP_PREFIX) : 0),
                       is_udp ? "udp" : "tcp", s->name, end);
        }
    }
    if (!is_listed) {
        put_record(to, peer_ip(i, s), 0, "tasks.%s%s", s->name, end);
    }
}

void records_of_member(const struct records_sink *to,
                       const struct svc_instance *i,
                       const struct svc_service *s)
{
    bool runs = i->is_running || i->state == SVC_UP;
    if (i->state == SVC_UP || i->awaits_ports) {
        put_lists(to, i, s, "");
    }
    if (runs) {
        put_lists(to, i, s, NAMES_RUNNING_END);
    }
    if (i->has_number) {
        put_record(to, peer_ip(i, s), 0, "%u.%s%s", i->number, s->name,
                   runs ? NAMES_RUNNING_END : NAMES_IDLE_END);
    }
}

/* One of the two names that Mesos-DNS gives a task. */
struct task_naming {
    const struct records_sink *to;
    const struct svc_instance *i;
    const char *name, *framework;
    char own[NAMES_ROOM]; /* NAME-HASH-AGENT.FRAMEWORK */
};

static bool is_host_port(const struct svc_instance *i, uint16_t port)
{
    for (size_t k = 0; k < i->host_port_count; k++) {
        if (i->host_ports[k] == port) {
            return true;
        }
    }
    return false;
}

static void put_listed_port(const struct task_naming *t, const struct svc_listed_port *p)
{
    char target[NAMES_ROOM], port_name[SVC_LABEL_MAX + 1], protocol[SVC_LABEL_MAX + 1];
    /* The task's own name has the agent's address if any port is mapped. A port that is
     * not mapped must not be paired with that address. */
    bool is_inside = t->i->container_ip != NULL && t->i->host_port_count > 0 &&
                     !is_host_port(t->i, p->port);
    if (p->port == 0 ||
        !format_name(target, "%s.%s", t->own,
                     is_inside ? "containerip.dcos." NAMES_DCOS : NAMES_MESOS)) {
        return;
    }
    if (is_inside) {
        put_record(t->to, t->i->container_ip, 0, "%s", target);
    }
    svc_make_label(port_name, p->name, p->name != NULL ? strlen(p->name) : 0);
    const char *rest =
        p->protocol != NULL && *p->protocol != '\0' ? p->protocol : "tcp,udp";
    while (*rest != '\0') {
        size_t len = strcspn(rest, ",");
        svc_make_label(protocol, rest, len);
        rest += len + (rest[len] == ',');
        put_record(t->to, target, p->port, "_%s._%s.%s." NAMES_MESOS, t->name, protocol,
                   t->framework);
        if (port_name[0] != '\0') {
            put_record(t->to, target, p->port, "_%s._%s._%s.%s." NAMES_MESOS, port_name,
                       t->name, protocol, t->framework);
        }
    }
}

static void put_host_port(const struct task_naming *t, const char *target, uint16_t port)
{
    for (int k = 0; k < 2 && port != 0; k++) {
        const char *protocol = k == 0 ? "tcp" : "udp";
        put_record(t->to, target, port, "_%s._%s.%s.slave." NAMES_MESOS, t->name,
                   protocol, t->framework);
        if (t->i->discovery_name == NULL) {
            put_record(t->to, target, port, "_%s._%s.%s." NAMES_MESOS, t->name, protocol,
                       t->framework);
        }
    }
}

static void put_task(struct task_naming *t, const char *name)
{
    const struct svc_instance *i = t->i;
    char hash[6], agent[SVC_LABEL_MAX + 1], target[NAMES_ROOM];
    t->name = name;
    put_record(t->to, reachable_ip(i), 0, "%s.%s." NAMES_MESOS, name, t->framework);
    put_record(t->to, i->agent_ip, 0, "%s.%s.slave." NAMES_MESOS, name, t->framework);

    const char *dash = strrchr(i->agent_id, '-');
    const char *tail = dash != NULL ? dash + 1 : i->agent_id;
    svc_make_label(agent, tail, strnlen(tail, 40));
    hash_task_id(hash, i->task_id);
    /* A long name is shortened, so that the task still has SRV records. */
    const char *dot = strrchr(name, '.');
    size_t keep = (dot != NULL ? (size_t)(dot + 1 - name) : 0) + SVC_LABEL_MAX -
                  strlen("-hhhhh-") - strlen(agent);
    if (!format_name(t->own, "%.*s-%s-%s.%s", (int)keep, name, hash, agent,
                     t->framework) ||
        !format_name(target, "%s.slave." NAMES_MESOS, t->own)) {
        return;
    }
    put_record(t->to, reachable_ip(i), 0, "%s." NAMES_MESOS, t->own);
    put_record(t->to, i->agent_ip, 0, "%s", target);
    for (size_t k = 0; k < i->host_port_count; k++) {
        put_host_port(t, target, i->host_ports[k]);
    }
    for (size_t k = 0; k < i->listed_count && i->discovery_name != NULL; k++) {
        put_listed_port(t, &i->listed[k]);
    }
}

void records_of_task(const struct records_sink *to, const struct svc_instance *i)
{
    const char *name = i->discovery_name != NULL ? i->discovery_name : i->task_name;
    if (name == NULL || i->framework_name == NULL || i->task_id == NULL ||
        i->agent_id == NULL) {
        return;
    }
    char label[SVC_LABEL_MAX + 1], framework[NAMES_ROOM];
    svc_make_label(label, name, strlen(name));
    make_labels(framework, i->framework_name);
    if (label[0] == '\0') {
        return;
    }
    struct task_naming t = {.to = to, .i = i, .framework = framework};
    if (i->discovery_name != NULL && strcasecmp(name, label) != 0) {
        put_task(&t, name);
    }
    if (i->lacks_label) {
        return;
    }
    put_task(&t, label);
    put_record(to, i->agent_ip, 0, "%s.%s.agentip.dcos." NAMES_DCOS, label, framework);
    put_record(to, reachable_ip(i), 0, "%s.%s.autoip.dcos." NAMES_DCOS, label, framework);
    put_record(to, i->container_ip != NULL ? i->container_ip : i->agent_ip, 0,
               "%s.%s.containerip.dcos." NAMES_DCOS, label, framework);
}

/* The address of HOST.mesos, and the SRV record `service` that leads there. */
static void put_host(const struct records_sink *to,
                     const struct svc_node *n,
                     const char *host,
                     const char *service)
{
    char target[NAMES_ROOM];
    if (n->ip != NULL && format_name(target, "%s." NAMES_MESOS, host)) {
        put_record(to, n->ip, 0, "%s", target);
        put_record(to, n->port != 0 ? target : NULL, n->port, "%s." NAMES_MESOS, service);
    }
}

void records_of_node(const struct records_sink *to, const struct svc_node *n)
{
    char framework[NAMES_ROOM], service[NAMES_ROOM];
    switch ((enum svc_node_kind)n->kind) {
    case SVC_LEADER:
        put_host(to, n, "leader", "_leader._tcp");
        put_host(to, n, "leader", "_leader._udp");
        put_record(to, n->ip, 0, "master." NAMES_MESOS);
        break;
    case SVC_MASTER:
        put_record(to, n->ip, 0, "master." NAMES_MESOS);
        break;
    case SVC_AGENT:
        put_host(to, n, "slave", "_slave._tcp");
        break;
    case SVC_FRAMEWORK:
        make_labels(framework, n->name != NULL ? n->name : "");
        if (format_name(service, "_framework._tcp.%s", framework)) {
            put_host(to, n, framework, service);
        }
        break;
    case SVC_KEPT:
    case SVC_RANGE:
    case SVC_PEER:
    case SVC_SITE:
    case SVC_ALL_SITES:
    case SVC_SOURCE:
        break;
    }
}
