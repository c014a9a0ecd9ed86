#include "network.h"

#include <errno.h>

#include "addresses.h"
#include "interfaces/engine_test.h"
#include "kit/alloc.h"
#include "kit/jobs.h"
#include "private/layout.h"
#include "program.h"
#include "table_watch.h"

#define RULES_TABLE "muster"
/* nft runs a file as one transaction, so no packet sees the table missing. */
#define DELETE_TABLE "table ip " RULES_TABLE "\ndelete table ip " RULES_TABLE "\n"

enum {
    CHECK_MS = 1000,
    SLOW_CHECKS = 10, /* the list of all links may be long, and nft may keep failing */
    SCRIPT_MAX = 16 * 1024 * 1024
};

struct literal_door {
    uint32_t address;
    uint16_t port;
    size_t users;
};

struct trf_network {
    const struct mu_host *host;
    trf_network_cb problem_cb;
    void *arg;
    struct plug_jobs jobs;
    struct mu_timer *timer;
    struct trf_table_watch *watch;
    struct mu_map literals; /* address and port -> struct literal_door */
    bool have_literals_changed, is_started, is_checking, is_closing;
    mu_cb closed_cb;
    void *closed_arg;

    /* The worker owns the rest while it runs. */
    struct trf_range range;
    uint32_t former_server;
    struct literal_door *doors;
    size_t door_count;
    unsigned checks;
    bool must_look_closely, has_repaired, is_walled;
    bool has_private_network;
    bool has_new_rules; /* older flows may have missed them */
    int flows_status;
    char *script;          /* the one that is in effect */
    int rule_count;        /* -1: the script must run again */
    unsigned script_count; /* of those that the watch has not been told of */
    int status;
    struct mu_error error;
};

/* ---- on the worker ---- */

static int run_nft(const char *script, struct mu_error *err)
{
    return trf_program_run((const char *const[]){"nft", "-f", "-", NULL}, script, NULL,
                           err);
}

static void
write_set(struct mu_buf *out, const char *name, const char *type, const char *list)
{
    mu_buf_printf(out, "set %s { type %s; ", name, type);
    if (list[0] != '\0') {
        mu_buf_printf(out, "elements = { %s}; ", list);
    }
    mu_buf_puts(out, "}\n");
}

static void
write_rules(const struct trf_network *n, const char *outer, struct mu_buf *out)
{
    struct trf_ip range = trf_range_format(n->range);
    struct trf_ip server = trf_ip_format(trf_server_address(n->range));
    MU_AUTO_BUF(list, SCRIPT_MAX);
    for (size_t i = 0; i < n->door_count; i++) {
        /* An app must not take over a port of the host itself. */
        if (!trf_address_is_local(n->doors[i].address)) {
            mu_buf_printf(&list, "%s . %u, ", trf_ip_format(n->doors[i].address).s,
                          n->doors[i].port);
        }
    }
    mu_buf_puts(out, DELETE_TABLE "table ip " RULES_TABLE " {\n");
    write_set(out, "vips", "ipv4_addr . inet_service", mu_buf_str(&list));
    write_set(out, "outer", "iface_index", outer);
    mu_buf_clear(&list);
    mu_buf_printf(&list, "%s, ", server.s);
    if (n->former_server != 0) {
        mu_buf_printf(&list, "%s, ", trf_ip_format(n->former_server).s);
    }
    write_set(out, "servers", "ipv4_addr", mu_buf_str(&list));
    mu_buf_printf(out,
                  "chain services {\n"
                  "ip daddr @servers udp dport 53 dnat to %s:%d\n"
                  "ip daddr @servers tcp dport 53 dnat to %s:%d\n"
                  "ip daddr %s ip daddr != %s ip protocol tcp dnat to %s:%d\n"
                  "ip daddr . tcp dport @vips dnat to %s:%d\n}\n",
                  server.s, TRF_DNS_PORT, server.s, TRF_DNS_PORT, range.s, server.s,
                  server.s, TRF_PROXY_PORT, server.s, TRF_PROXY_PORT);
    /* The priority -110 comes before the rules of Docker and CNI, which take each local
     * address for one of their published ports. */
    mu_buf_puts(out,
                "chain output { type nat hook output priority -110; jump services; }\n"
                "chain prerouting { type nat hook prerouting priority -110;\n");
    /* After a reload of the firewall, this table may be back before the one that knows
     * which services are closed. */
    if (n->has_private_network) {
        mu_buf_printf(out, "ip daddr %s ip daddr != %s meta mark & %d == 0 drop\n",
                      range.s, server.s, TRF_JUDGED_MARK);
        /* No routing rule keeps an internal task from its host. */
        mu_buf_printf(out, "iifname \"" PRV_LINK_PREFIX "*\" meta mark & %d == 0 drop\n",
                      TRF_JUDGED_MARK);
    }
    mu_buf_printf(out,
                  "iifname \"" PRV_LINK_PREFIX "*\" meta mark & %d != 0 jump services\n"
                  "meta iifkind \"bridge\" iif != @outer jump services; }\n",
                  TRF_JUDGED_MARK);
    /* Without the last rule, the range would be one more way to all servers of the host.
     */
    mu_buf_printf(out,
                  "chain input { type filter hook input priority -10;\n"
                  "ip daddr %s jump guard; }\n"
                  "chain guard {\n"
                  "ct state established,related accept\n"
                  "ct status dnat accept\n"
                  "iif != \"lo\" meta l4proto != icmp drop\n"
                  "udp dport %d accept\n"
                  "tcp dport { %d, %d } accept\n"
                  "ct state new meta l4proto { tcp, udp } reject\n}\n",
                  range.s, TRF_DNS_PORT, TRF_DNS_PORT, TRF_PROXY_PORT);
    /* No rule of ours can overrule a firewall. So count the containers' queries before
     * and behind all firewalls. The counts decide whether tasks get the name server, so
     * the engine test must not change them. */
    for (int is_behind = 0; is_behind < 2; is_behind++) {
        const char *name = is_behind ? "passed" : "arrived";
        mu_buf_printf(out,
                      "chain %s { counter; }\n"
                      "chain count_%s { type filter hook input priority %d;\n"
                      "ip daddr %s udp dport %d udp sport != %d "
                      "iif != \"lo\" ct status dnat jump %s; }\n",
                      name, name, is_behind ? 1000 : -1000, server.s, TRF_DNS_PORT,
                      PLUG_ENGINE_TEST_PORT, name);
    }
    mu_buf_puts(out, "}\n");
}

static int route_failure(int rc, struct mu_error *err)
{
    return mu_fail(err, rc, "the kernel refuses a route: %s. %s", mu_strerror(rc),
                   rc == -EPERM ? "Give the agent the capability NET_ADMIN"
                                : "Check that the interface lo is up");
}

static int put_in_place(struct trf_network *n, struct mu_error *err)
{
    struct trf_routes routes;
    MU_AUTO_BUF(outer, SCRIPT_MAX);
    int rc = trf_routes_read(n->range, &routes);
    rc = rc < 0 ? rc : trf_outer_bridges(&outer);
    if (rc < 0) {
        return route_failure(rc, err);
    }
    if (!routes.has_ours && routes.colliding.prefix_bits != 0) {
        return mu_fail(err, MU_E_CONFLICT,
                       "the range %s overlaps this host's route to %s. Give "
                       "--service_range a range that your network does not use",
                       trf_range_format(n->range).s,
                       trf_range_format(routes.colliding).s);
    }
    int rule_count = trf_rules_count(RULES_TABLE);
    if (rule_count == -EPERM) {
        return route_failure(rule_count, err);
    }
    n->has_repaired =
        n->script != NULL && (rule_count != n->rule_count || !routes.has_ours);
    n->has_private_network = trf_routing_rules_read() != 0;
    MU_AUTO_BUF(script, SCRIPT_MAX);
    write_rules(n, mu_buf_str(&outer), &script);
    /* The rules come first, because the route alone opens the host's servers. */
    if (n->script == NULL || rule_count != n->rule_count ||
        strcmp(n->script, mu_buf_str(&script)) != 0) {
        rc = run_nft(mu_buf_str(&script), err);
        if (rc < 0) {
            return rc;
        }
        n->script_count++;
        free(n->script);
        n->script = mu_buf_take(&script);
        n->rule_count = trf_rules_count(RULES_TABLE);
        n->has_new_rules = true;
    }
    if (routes.outdated.prefix_bits != 0) {
        (void)trf_route_change(routes.outdated, false); /* the next check tries again */
    }
    rc = routes.has_ours ? 0 : trf_route_change(n->range, true);
    return rc < 0 ? route_failure(rc, err) : 0;
}

/* Only the first packet of a flow meets the rules for translation. So a flow that began
 * without ours never gets through, and each retry of its client keeps it alive. A TCP
 * connection that somebody has answered is left alone. */
static bool has_missed_rules(void *arg, const struct trf_flow *f)
{
    const struct trf_network *n = arg;
    uint32_t server = trf_server_address(n->range);
    if ((!f->is_udp && f->is_answered) ||
        (f->translated_address == server &&
         (f->translated_port == TRF_DNS_PORT || f->translated_port == TRF_PROXY_PORT))) {
        return false;
    }
    if (f->address == server || (f->address == n->former_server && f->address != 0)) {
        return f->port == 53;
    }
    bool is_ours = trf_range_has(n->range, f->address);
    for (size_t i = 0; !f->is_udp && !is_ours && i < n->door_count; i++) {
        /* The rules leave out the host's own addresses: see write_rules(). */
        is_ours = n->doors[i].address == f->address && n->doors[i].port == f->port &&
                  !trf_address_is_local(f->address);
    }
    return is_ours && !f->is_udp;
}

static void check_network(void *arg)
{
    struct trf_network *n = arg;
    bool is_due = n->must_look_closely || ++n->checks % SLOW_CHECKS == 0;
    /* A count of 0 after nft has succeeded means a flush in that very moment. */
    if (is_due || (n->status == 0 &&
                   (n->rule_count == 0 || trf_rules_count(RULES_TABLE) != n->rule_count ||
                    n->has_private_network != (trf_routing_rules_read() != 0) ||
                    !trf_address_is_local(trf_server_address(n->range))))) {
        if (n->rule_count == 0) {
            n->rule_count = -1;
        }
        n->status = put_in_place(n, &n->error);
    }
    n->must_look_closely = false;
    if (n->has_new_rules) {
        n->has_new_rules = false;
        n->flows_status = trf_flows_forget(has_missed_rules, n);
    }
    /* One query may be between the two counters. */
    n->is_walled = trf_packets_count(RULES_TABLE, "arrived") > 1 &&
                   trf_packets_count(RULES_TABLE, "passed") == 0;
}

int trf_network_remove(struct mu_error *err)
{
    struct trf_routes routes;
    int rc = trf_routes_read((struct trf_range){0}, &routes);
    if (rc == 0 && routes.outdated.prefix_bits != 0) {
        rc = trf_route_change(routes.outdated, false);
    }
    if (rc < 0) {
        return route_failure(rc, err);
    }
    return trf_rules_count(RULES_TABLE) > 0 ? run_nft(DELETE_TABLE, err) : 0;
}

/* ---- on the loop ---- */

static void on_check_due(void *arg);

static void plan_check(struct trf_network *n)
{
    if (n->is_started && !n->is_closing && !n->is_checking) {
        if (trf_table_watch_saw_others(n->watch, n->script_count)) {
            n->rule_count = -1;
            n->must_look_closely = true;
        }
        n->script_count = 0;
        bool is_due = n->have_literals_changed || n->must_look_closely;
        n->host->timer_cancel(n->host, n->timer);
        n->timer = n->host->timer_start(n->host, is_due ? 0 : CHECK_MS, on_check_due, n);
    }
}

static void on_table_changed(void *arg)
{
    plan_check(arg);
}

static void hand_over_literals(struct trf_network *n)
{
    if (!n->have_literals_changed) {
        return;
    }
    n->have_literals_changed = false;
    n->must_look_closely = true;
    n->doors = mu_xrealloc_array(n->doors, n->literals.count, sizeof(*n->doors));
    n->door_count = 0;
    mu_map_foreach (e, &n->literals) {
        n->doors[n->door_count++] = *(struct literal_door *)e->value;
    }
}

static void on_checked(void *arg)
{
    struct trf_network *n = arg;
    n->is_checking = false;
    if (n->is_closing) {
        return;
    }
    if (n->has_repaired && n->status == 0) {
        n->host->log(n->host, MU_WARN,
                     "another program had removed the route or the rules for services, "
                     "and they are back",
                     NULL);
    }
    if (n->flows_status < 0) {
        n->host->log(n->host, MU_WARN,
                     "sockets that are older than the rules for services may get no "
                     "names. Use a kernel with nf_conntrack_netlink",
                     "error=%s", mu_strerror(n->flows_status));
    }
    n->has_repaired = false;
    n->flows_status = 0;
    plan_check(n);
    mu_auto_free char *text =
        n->status < 0
            ? plug_format("Services cannot be reached on this host, because %s.",
                          n->error.text)
            : NULL;
    n->problem_cb(n->arg, text, n->is_walled);
}

static void on_check_due(void *arg)
{
    struct trf_network *n = arg;
    n->timer = NULL;
    n->is_checking = true;
    hand_over_literals(n);
    plug_jobs_work(&n->jobs, check_network, on_checked, n);
}

struct trf_network *trf_network_create(const struct mu_host *host,
                                       struct trf_range range,
                                       uint32_t former_server,
                                       trf_network_cb problem_cb,
                                       void *arg)
{
    struct trf_network *n = PLUG_NEW(struct trf_network);
    n->host = n->jobs.host = host;
    n->range = range;
    n->former_server = former_server;
    n->problem_cb = problem_cb;
    n->arg = arg;
    return n;
}

int trf_network_start(struct trf_network *n, struct mu_error *err)
{
    hand_over_literals(n);
    n->must_look_closely = false;
    n->watch = trf_table_watch_open(&n->jobs, RULES_TABLE, on_table_changed, n);
    n->status = put_in_place(n, &n->error);
    *err = n->error;
    n->is_started = true;
    plan_check(n);
    return n->status;
}

static void
count_literal(struct trf_network *n, uint32_t address, uint16_t port, bool is_new)
{
    mu_auto_free char *key = plug_format("%u . %u", address, port);
    struct literal_door *door = mu_map_get(&n->literals, key);
    if (door == NULL) {
        door = PLUG_NEW(struct literal_door);
        *door = (struct literal_door){address, port, 0};
        mu_map_put(&n->literals, key, door);
        n->have_literals_changed = true;
    }
    door->users = is_new ? door->users + 1 : door->users - 1;
    if (door->users == 0) {
        free(mu_map_remove(&n->literals, key));
        n->have_literals_changed = true;
    }
}

static void
count_literals(struct trf_network *n, const struct svc_service *s, bool is_new)
{
    bool is_literal = s != NULL && s->name == NULL && s->address != NULL;
    for (size_t k = 0; is_literal && k < s->port_count; k++) {
        for (size_t d = 0; d < s->ports[k].door_count; d++) {
            const struct svc_door *door = &s->ports[k].doors[d];
            if (door->kind == SVC_INNER) {
                count_literal(n, trf_ip_parse(s->address), door->port, is_new);
            }
        }
    }
}

void trf_network_changed(struct trf_network *n,
                         const struct svc_service *before,
                         const struct svc_service *after)
{
    count_literals(n, after, true);
    count_literals(n, before, false);
    if (n->have_literals_changed) {
        plan_check(n);
    }
}

static void on_network_closed(void *arg)
{
    struct trf_network *n = arg;
    mu_cb cb = n->closed_cb;
    void *cb_arg = n->closed_arg;
    mu_map_foreach (e, &n->literals) {
        free(e->value);
    }
    mu_map_release(&n->literals);
    free(n->doors);
    free(n->script);
    free(n);
    cb(cb_arg);
}

void trf_network_close(struct trf_network *n, mu_cb closed_cb, void *arg)
{
    n->is_closing = true;
    n->closed_cb = closed_cb;
    n->closed_arg = arg;
    n->host->timer_cancel(n->host, n->timer);
    trf_table_watch_close(mu_steal(&n->watch));
    plug_jobs_wait(&n->jobs, on_network_closed, n);
}
