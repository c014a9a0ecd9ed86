/* See why.h. */
#include "why.h"

#include <muster/jobs.h>

#include "../doors.h"
#include "apps/app_network.h"
#include "apps/app_ports.h"
#include "apps/compose/host_ports.h"
#include "base/parse.h"
#include "kit/alloc.h"
#include "kit/json_members.h"
#include "services/codec.h"
#include "services/reach.h"

enum { WHY_TEXT_MAX = 16 * 1024 };

/* An app, a pod or a job. */
struct party {
    char id[MU_APP_ID_MAX + 2];
    const struct mu_app *def;          /* NULL: not found */
    const struct svc_service *service; /* NULL for a job, unless it is like an app */
    struct mu_buf member;              /* empty outside the private network */
    char like[MU_APP_ID_MAX];          /* of a job */
    bool is_job;
};

struct question {
    struct party from, to;
    bool is_host, is_outside, is_udp;
    uint64_t port; /* 0: none */
};

/* ---- the parties ---- */

static void on_job(void *arg, const struct mu_job_row *row)
{
    struct party *p = arg;
    if (p->def == NULL &&
        (strcmp(row->path, p->id) == 0 || strcmp(row->id, p->id + 1) == 0)) {
        (void)snprintf(p->id, sizeof(p->id), "%s", row->path);
        (void)snprintf(p->like, sizeof(p->like), "%s",
                       row->like != NULL ? row->like : "");
        p->def = row->task;
        p->is_job = true;
    }
}

static bool take_app(const struct svl_catalog *c, const char *id, struct party *p)
{
    const struct svl_app *a = mu_map_get(&c->apps, id);
    if (a != NULL && a->def != NULL) {
        p->def = a->def;
        p->service = mu_map_get(&c->table.services, id);
    }
    return a != NULL && a->def != NULL;
}

/* p->id has a slash, and then the parameter. A hidden party looks like a missing one. */
static bool
find_party(const struct svl_catalog *c, const struct plug_viewer *viewer, struct party *p)
{
    if (p->id[1] == '/') {
        memmove(p->id, p->id + 1, strlen(p->id));
    }
    void *instance;
    const struct mu_jobs_interface *jobs =
        c->host->find_interface(c->host, "jobs", &instance);
    if (!take_app(c, p->id, p) && jobs != NULL) {
        (void)jobs->each(instance, on_job, p); /* without the jobs, none is found */
    }
    const char *id = p->like[0] != '\0' && take_app(c, p->like, p) ? p->like : p->id;
    if (p->def == NULL || !plug_may(viewer, MU_ACTION_VIEW_APPS, p->id) ||
        !plug_may(viewer, MU_ACTION_VIEW_APPS, id)) {
        return false;
    }
    if (p->def->is_private) {
        plug_member_format(id, p->def, &p->member);
    }
    return true;
}

/* ---- ports ---- */

static void add_port(struct mu_strings *out, uint32_t port, const char *protocol)
{
    mu_auto_free char *text = plug_format("%u/%s", port, protocol);
    mu_strings_add(out, text);
}

static void list_known_ports(const struct party *p, struct mu_strings *out)
{
    const struct svc_service *s = p->is_job ? NULL : p->service;
    for (size_t i = 0; s != NULL && i < s->port_count; i++) {
        for (size_t k = 0; k < s->ports[i].door_count; k++) {
            if (s->ports[i].doors[k].kind == SVC_INNER) {
                add_port(out, s->ports[i].doors[k].port, "tcp");
            }
        }
    }
    for (size_t i = 0; s != NULL && i < s->udp_port_count; i++) {
        add_port(out, s->udp_ports[i].port, "udp");
    }
}

/* ---- the rules ---- */

struct verdict {
    enum svc_access access;
    const char *rule;
    bool is_published; /* from outside: the port has a gateway or a host port */
};

static void put_segments(const struct party *p, struct mu_buf *text)
{
    const struct mu_pairs *segments = &p->def->segments;
    (void)mu_buf_printf(text, " %s is in %s", p->id,
                        segments->count == 0 ? "default" : "");
    for (size_t i = 0; i < segments->count; i++) {
        (void)mu_buf_printf(text, "%s%s", i > 0 ? ", " : "", segments->v[i].key);
    }
    (void)mu_buf_putc(text, '.');
}

static void explain_not_listed(const struct question *q, struct mu_buf *text)
{
    const struct party *from = &q->from, *to = &q->to;
    if (to->service == NULL) {
        (void)mu_buf_printf(text, "Only its own group reaches the job %s. Move %s there.",
                            to->id, from->id);
        return;
    }
    const char *app = to->service->id;
    (void)mu_buf_printf(text, "%s is closed to other groups by %s. ", app,
                        to->def->has_reachable_from ? "its reachableFrom"
                        : to->service->is_of_project
                            ? "default, like each Compose service"
                            : "the masters' flag --isolate_groups");
    if (from->member.len > 0) {
        (void)mu_buf_printf(text, "Add \"%.*s\" to reachableFrom of %s.",
                            (int)svc_member_id_len(from->member.data), from->member.data,
                            app);
        if (to->service->exempt_callers.count > 0 && !to->def->has_reachable_from) {
            (void)mu_buf_puts(text,
                              " List its present callers too, which 'muster status' "
                              "names.");
        }
    } else {
        (void)mu_buf_printf(
            text,
            "%s is outside the private network, so no group covers it. Put "
            "it into that network, or add \"/\" to reachableFrom of %s.",
            from->id, app);
    }
}

static void explain_open(const struct question *q, struct mu_buf *text)
{
    const char *from = q->from.id, *to = q->to.id;
    if (q->to.member.len == 0) {
        (void)mu_buf_printf(
            text,
            "%s is outside the private network, so its name leads only to "
            "its known ports, for everybody.",
            to);
    } else if (q->from.member.len == 0) {
        (void)mu_buf_printf(
            text,
            "%s is outside the private network, so it reaches only the known "
            "ports of %s.",
            from, to);
    } else {
        (void)mu_buf_printf(text,
                            "%s is in another group, and %s has no reachableFrom. So it "
                            "reaches only the known ports.",
                            from, to);
    }
}

static struct verdict judge_tasks(const struct question *q, struct mu_buf *text)
{
    static const char *const words[] = {
        [SVC_RULE_OWN_GROUP] = "own_group",   [SVC_RULE_OTHER_SEGMENT] = "other_segment",
        [SVC_RULE_NO_WAY_OUT] = "no_way_out", [SVC_RULE_LISTED] = "listed",
        [SVC_RULE_NOT_LISTED] = "not_listed", [SVC_RULE_OPEN] = "open",
        [SVC_RULE_SHARED] = "shared_network"};
    const char *from = q->from.id, *to = q->to.id;
    enum svc_rule rule =
        svc_rule_between(q->from.member.data, q->to.member.data, q->to.service);
    if (svc_needs_exemption(q->from.member.data, q->to.member.data, q->to.service)) {
        (void)mu_buf_printf(
            text,
            "%s is closed to other projects, but %s is exempt: it ran before the "
            "upgrade, or shares a bridge with the project's own containers.",
            to, from);
        return (struct verdict){svc_access_of(rule), words[rule], false};
    }
    switch (rule) {
    case SVC_RULE_OWN_GROUP:
        (void)mu_buf_printf(text, "%s is in the group of %s, so it reaches all ports.",
                            from, to);
        break;
    case SVC_RULE_OTHER_SEGMENT:
        (void)mu_buf_puts(text, "They are in one group, but have no segment in common.");
        put_segments(&q->from, text);
        put_segments(&q->to, text);
        (void)mu_buf_puts(text, " Add a segment of one to the segments of the other.");
        break;
    case SVC_RULE_NO_WAY_OUT:
        (void)mu_buf_printf(
            text,
            "All segments of %s are internal, so it reaches nothing outside "
            "them. Add a segment that is not internal.",
            from);
        break;
    case SVC_RULE_LISTED:
        (void)mu_buf_printf(
            text, "reachableFrom of %s covers %s, so it reaches all ports.", to, from);
        break;
    case SVC_RULE_SHARED:
        (void)mu_buf_printf(text, "%s shares a network with %s, so it reaches all ports.",
                            from, to);
        break;
    case SVC_RULE_NOT_LISTED:
        explain_not_listed(q, text);
        break;
    case SVC_RULE_OPEN:
        explain_open(q, text);
        break;
    }
    return (struct verdict){svc_access_of(rule), words[rule], false};
}

/* The question may have the port's number inside or outside. */
static bool is_exposed(const struct question *q)
{
    const struct svc_service *s = q->to.is_job || q->is_udp ? NULL : q->to.service;
    bool is = false;
    for (size_t i = 0; s != NULL && i < s->port_count && !is; i++) {
        bool is_asked = q->port == 0, has_way_in = false;
        for (size_t k = 0; k < s->ports[i].door_count; k++) {
            is_asked |= s->ports[i].doors[k].port == q->port;
            has_way_in |= s->ports[i].doors[k].kind != SVC_INNER;
        }
        is = is_asked && has_way_in;
    }
    return is;
}

static bool has_host_port(const struct question *q, bool is_filtered)
{
    const struct mu_app *def = q->to.def;
    bool has = def->network_mode == MU_APP_NET_HOST;
    for (size_t i = 0; i < def->mapping_count && !q->to.is_job; i++) {
        const struct mu_app_port_mapping *m = &def->mappings[i];
        bool fits = (m->host_port == q->port || m->container_port == q->port) &&
                    (q->is_udp ? svl_port_has_udp(def, i) : plug_port_at(def, i).has_tcp);
        has |= m->has_host_port && (q->port == 0 || fits) &&
               plug_is_private_mapping(def, m) == is_filtered;
    }
    return has;
}

static struct verdict judge_outside(const struct question *q, struct mu_buf *text)
{
    const char *way = is_exposed(q)             ? "through the gateways"
                      : has_host_port(q, false) ? "at ports of its hosts"
                                                : NULL;
    if (way != NULL) {
        (void)mu_buf_printf(
            text, "Machines outside the cluster reach %s %s, as its definition asks.",
            q->to.id, way);
    } else if (has_host_port(q, true)) {
        (void)mu_buf_printf(text,
                            "%s does not publish %s, so its hosts filter connections "
                            "from outside the cluster. 'muster status' names a host that "
                            "cannot. To publish a port, add it to 'ports'.",
                            q->to.id, q->port != 0 ? "this port" : "a port");
    } else {
        (void)mu_buf_printf(
            text,
            "Machines outside the cluster reach only host ports and gateways, and %s has "
            "neither%s. Give a port \"public\" or \"host\" in expose, or a hostPort.",
            q->to.id, q->port != 0 ? " for this port" : "");
    }
    return (struct verdict){SVC_NO_PORT, "outside", way != NULL};
}

static struct verdict judge(const struct question *q, struct mu_buf *text)
{
    const struct party *from = &q->from, *to = &q->to;
    bool is_private = to->member.len > 0;
    if (q->is_outside) {
        return judge_outside(q, text);
    }
    for (int i = q->is_host; i < 2; i++) {
        const struct party *p = i == 0 ? from : to;
        if (p->like[0] != '\0' && p->service != NULL) {
            (void)mu_buf_printf(text, "The job %s has the network of %s. ", p->id,
                                p->like);
        }
        if (p->def->network_mode == MU_APP_NET_NONE) {
            (void)mu_buf_printf(text, "%s has no network. Give it one in networks.",
                                p->id);
            return (struct verdict){SVC_NO_PORT, "no_network", false};
        }
    }
    if (!q->is_host && from->def->network_mode != MU_APP_NET_HOST) {
        return judge_tasks(q, text);
    }
    if (!q->is_host) {
        (void)mu_buf_printf(text, "%s runs in its host's network. ", from->id);
    }
    if (is_private) {
        (void)mu_buf_puts(text, "Hosts reach all ports of the private network.");
    } else {
        explain_open(q, text);
    }
    return (struct verdict){is_private ? SVC_ALL_PORTS : SVC_KNOWN_PORTS,
                            is_private ? "host" : "open", false};
}

static void write_verdict(const struct question *q, struct mu_jw *w)
{
    static const char *const words[] = {[SVC_NO_PORT] = "none",
                                        [SVC_KNOWN_PORTS] = "known_ports",
                                        [SVC_ALL_PORTS] = "all_ports"};
    MU_AUTO_BUF(text, WHY_TEXT_MAX);
    struct verdict v = judge(q, &text);
    struct mu_strings known = {0};
    list_known_ports(&q->to, &known);
    mu_auto_free char *asked =
        plug_format("%u/%s", (unsigned)q->port, q->is_udp ? "udp" : "tcp");
    bool is_known = q->port == 0 && known.count > 0;
    plug_kv_array(w, "known_ports");
    for (size_t i = 0; i < known.count; i++) {
        mu_jw_string(w, known.v[i]);
        is_known = is_known || strcmp(known.v[i], asked) == 0;
    }
    mu_jw_array_end(w);
    mu_strings_release(&known);
    if (v.access == SVC_KNOWN_PORTS && !is_known) {
        (void)mu_buf_printf(&text,
                            q->port != 0 ? " %s is none of them." : " %s has none.",
                            q->port != 0 ? asked : q->to.id);
        (void)mu_buf_puts(&text, q->to.is_job ? "" : " Add the port to its definition");
        if (q->from.member.len > 0 && q->to.member.len > 0) {
            (void)mu_buf_printf(&text, ", or \"%.*s\" to its reachableFrom",
                                (int)svc_member_id_len(q->from.member.data),
                                q->from.member.data);
        }
        (void)mu_buf_puts(&text, q->to.is_job ? "" : ".");
    }
    mu_jw_kv_bool(w, "allowed",
                  v.is_published || v.access == SVC_ALL_PORTS ||
                      (v.access == SVC_KNOWN_PORTS && is_known));
    mu_jw_kv_string(w, "access", words[v.access]);
    mu_jw_kv_string(w, "rule", v.rule);
    mu_jw_kv_string(w, "text", mu_buf_str(&text));
}

/* Returns NULL, or the sentence for a bad parameter. */
static const char *read_question(const char *query, struct question *q)
{
    char port[8] = "", protocol[8] = "tcp";
    struct mu_error err;
    if (mu_http_query_get(query, "from", 0, q->from.id + 1, MU_APP_ID_MAX) <= 0 ||
        mu_http_query_get(query, "to", 0, q->to.id + 1, MU_APP_ID_MAX) <= 0) {
        return "The parameters from and to must name an app, a pod or a job. from may "
               "also "
               "be host or outside.";
    }
    int rc = mu_http_query_get(query, "port", 0, port, sizeof(port));
    if (rc != MU_E_NOT_FOUND && (rc <= 0 || mu_parse_u64(port, &q->port, &err) < 0 ||
                                 q->port == 0 || q->port > UINT16_MAX)) {
        return "The parameter port must be a number from 1 to 65535.";
    }
    rc = mu_http_query_get(query, "protocol", 0, protocol, sizeof(protocol));
    q->is_udp = rc > 0 && strcmp(protocol, "udp") == 0;
    if (rc != MU_E_NOT_FOUND && !q->is_udp && (rc <= 0 || strcmp(protocol, "tcp") != 0)) {
        return "The parameter protocol must be tcp or udp.";
    }
    q->is_host = strcmp(q->from.id, "/host") == 0;
    q->is_outside = strcmp(q->from.id, "/outside") == 0;
    return NULL;
}

int prl_write_why(const struct svl_catalog *c,
                  const struct plug_viewer *viewer,
                  const char *query,
                  struct mu_jw *w)
{
    struct question q = {.from = {.id = "/", .member = {.max = WHY_TEXT_MAX}},
                         .to = {.id = "/", .member = {.max = WHY_TEXT_MAX}}};
    const char *refusal = read_question(query, &q);
    if (refusal != NULL) {
        mu_jw_kv_string(w, "message", refusal);
        return 400;
    }
    /* The sentence repeats what was typed, and not what a hidden job is called. */
    const struct question typed = q;
    const char *missing = !q.is_host && !q.is_outside && !find_party(c, viewer, &q.from)
                              ? typed.from.id
                          : !find_party(c, viewer, &q.to) ? typed.to.id
                                                          : NULL;
    if (missing != NULL) {
        mu_auto_free char *text =
            plug_format("There is no app, pod or job %s.", missing + 1);
        mu_jw_kv_string(w, "message", text);
    } else {
        write_verdict(&q, w);
    }
    mu_buf_release(&q.from.member);
    mu_buf_release(&q.to.member);
    return missing != NULL ? 404 : 200;
}
