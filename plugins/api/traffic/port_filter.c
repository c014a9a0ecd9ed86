#include "port_filter.h"

#include "apps/compose/host_ports.h"
#include "kit/alloc.h"
#include "kit/texts.h"
#include "private/layout.h"
#include "program.h"
#include "table_watch.h"

#define PORTS_TABLE "muster-ports"
#define DELETE_PORTS_TABLE                                                               \
    "table inet " PORTS_TABLE "\ndelete table inet " PORTS_TABLE "\n"

enum {
    PORTS_CHECK_MS = 500,
    PORTS_SLOW_MS = 10000, /* for the list of all links, and while nft fails */
    PORTS_SCRIPT_MAX = 16 * 1024 * 1024
};

/* The chain comes after connection tracking and before all address translation. So it
 * sees the host's port, whether the kernel or docker-proxy forwards it. It drops instead
 * of refusing, so that a host that has just joined gets through with its next SYN. Open
 * connections go on while the table lacks their host. */
static const char port_rules[] =
    "table inet " PORTS_TABLE " {\n"
    "set ports { type inet_proto . inet_service; }\n"
    "set outer { type iface_index; }\n"
    "set hosts { type ipv4_addr; }\n"
    "set hosts6 { type ipv6_addr; }\n"
    "chain guard {\n"
    "ct state established,related accept\n"
    "iif \"lo\" accept\n"
    "iifname \"" PRV_LINK_PREFIX "*\" accept\n"
    "meta iifkind \"bridge\" iif != @outer accept\n"
    "ip saddr @hosts accept\n"
    "ip6 saddr @hosts6 accept\n"
    "drop; }\n"
    "chain prerouting { type filter hook prerouting priority -130;\n"
    "meta l4proto . th dport @ports fib daddr type { local, broadcast, multicast } "
    "goto guard; }\n"
    "}\n";

struct trf_port_filter {
    const struct mu_core *core;
    struct trf_table *table;
    struct plug_jobs jobs;
    struct trf_table_watch *watch;
    struct mu_timer *timer;
    uint64_t slow_check_ms;
    /* Commands that fill the sets. They are NULL while no port is private. */
    char *ports, *hosts, *outer;
    uint64_t hosts_number; /* of the table from which `hosts` was made */
    bool must_rewrite;     /* the kernel may have other rules than these */
    bool has_failed;
    mu_cb closed_cb;
    void *closed_arg;
};

static void add_element(struct mu_buf *out, const char *set, const char *elements)
{
    if (elements[0] != '\0') {
        mu_buf_printf(out, "add element inet " PORTS_TABLE " %s { %s }\n", set, elements);
    }
}

/* ---- ports ---- */

static void add_private_ports(struct mu_map *ports, const struct mu_task_info *task)
{
    for (size_t i = 0; i < task->container.ports.count; i++) {
        const struct mu_port_mapping *port = &task->container.ports.v[i];
        if (plug_is_private_host_port(task, port)) {
            mu_auto_free char *element =
                plug_format("%s . %u", strcmp(port->protocol, "udp") == 0 ? "udp" : "tcp",
                            port->host_port);
            (void)mu_map_put(ports, element, ports);
        }
    }
}

static void on_task_with_ports(void *arg, const void *data)
{
    const struct mu_local_task_row *row = data;
    if (!row->completed && !mu_task_state_is_terminal(row->state)) {
        add_private_ports(arg, row->info);
    }
}

static char *format_ports(const struct trf_port_filter *f,
                          const struct mu_task_info *next)
{
    struct mu_map ports = {0};
    MU_AUTO_BUF(out, PORTS_SCRIPT_MAX);
    (void)f->core->query(f->core, MU_Q_LOCAL_TASKS, NULL, on_task_with_ports, &ports);
    if (next != NULL) {
        add_private_ports(&ports, next);
    }
    mu_map_foreach (e, &ports) {
        add_element(&out, "ports", e->key);
    }
    mu_map_release(&ports);
    return out.len > 0 ? mu_buf_take(&out) : NULL;
}

/* ---- sources ---- */

static void add_host_address(struct mu_map *known, const char *ip, struct mu_buf *out)
{
    if (ip != NULL && mu_map_put(known, ip, known) == NULL) {
        add_element(out, strchr(ip, ':') != NULL ? "hosts6" : "hosts", ip);
    }
}

static char *format_hosts(const struct svc_table *table)
{
    struct mu_map known = {0};
    MU_AUTO_BUF(out, PORTS_SCRIPT_MAX);
    mu_map_foreach (e, &table->nodes) {
        const struct svc_node *n = e->value;
        if (n->kind == SVC_MASTER || n->kind == SVC_AGENT || n->kind == SVC_PEER ||
            n->kind == SVC_SOURCE) {
            add_host_address(&known, n->ip, &out);
        }
    }
    /* An agent that the leader cannot reach has no node, but its tasks may run on. */
    mu_map_foreach (e, &table->instances) {
        const struct svc_instance *instance = e->value;
        add_host_address(&known, instance->agent_ip, &out);
    }
    mu_map_release(&known);
    return plug_strdup(mu_buf_str(&out));
}

static char *format_outer(void)
{
    MU_AUTO_BUF(bridges, PORTS_SCRIPT_MAX);
    MU_AUTO_BUF(out, PORTS_SCRIPT_MAX);
    if (trf_outer_bridges(&bridges) < 0) {
        return NULL;
    }
    add_element(&out, "outer", mu_buf_str(&bridges));
    return plug_strdup(mu_buf_str(&out));
}

/* ---- the kernel ---- */

static bool has_port_rules(void)
{
    return trf_inet_rules_count(PORTS_TABLE) > 0;
}

static int replace_port_rules(struct trf_port_filter *f, struct mu_error *err)
{
    /* The script replaces all that others have done so far. */
    (void)trf_table_watch_saw_others(f->watch, 0);
    f->must_rewrite = false;
    /* A host that has never had the table may lack nft. */
    if (f->ports == NULL && !has_port_rules()) {
        return 0;
    }
    if (f->ports != NULL && f->outer == NULL) {
        return mu_fail(err, MU_E_UNAVAILABLE,
                       "the kernel does not list its links. Check this host");
    }
    /* nft runs a file as one transaction, so no packet sees the table missing. */
    mu_auto_free char *script =
        f->ports == NULL ? plug_strdup(DELETE_PORTS_TABLE)
                         : plug_format(DELETE_PORTS_TABLE "%s%s%s%s", port_rules,
                                       f->ports, f->hosts, f->outer);
    int rc =
        trf_program_run((const char *const[]){"nft", "-f", "-", NULL}, script, NULL, err);
    f->must_rewrite = trf_table_watch_saw_others(f->watch, rc < 0 ? 0 : 1);
    return rc;
}

/* Takes `text`. Returns true if the slot had another one. */
static bool renew(char **slot, char *text)
{
    bool is_new = !plug_same_text(*slot, text);
    free(*slot);
    *slot = text;
    return is_new;
}

/* Returns true if the kernel's rules are outdated. */
static bool renew_sets(struct trf_port_filter *f, const struct mu_task_info *next)
{
    const struct mu_host *host = f->table->host;
    const struct svc_copy *copy = &f->table->copy;
    bool is_slow_check = host->now_ms(host) >= f->slow_check_ms;
    if (is_slow_check) {
        f->slow_check_ms = host->now_ms(host) + PORTS_SLOW_MS;
    }
    bool is_outdated = renew(&f->ports, format_ports(f, next));
    bool is_thorough = is_outdated || is_slow_check;
    if (f->ports != NULL && (is_thorough || copy->number != f->hosts_number)) {
        f->hosts_number = copy->number;
        is_outdated |= renew(&f->hosts, format_hosts(&copy->table));
    }
    if (f->ports != NULL && is_thorough) {
        is_outdated |= renew(&f->outer, format_outer());
    }
    /* The slow check covers a watch that the kernel has refused. */
    return is_outdated || f->must_rewrite ||
           (is_slow_check && (f->has_failed || (f->ports != NULL && !has_port_rules())));
}

static void apply_port_rules(struct trf_port_filter *f)
{
    struct mu_error err;
    f->has_failed = replace_port_rules(f, &err) < 0;
    mu_auto_free char *text =
        f->has_failed ? plug_format("This host cannot filter the ports of Compose "
                                    "projects in bridge mode, because %s.",
                                    err.text)
                      : NULL;
    trf_table_problem(f->table, SVC_PORTS_PROBLEM, NULL, text);
}

static void on_ports_check(void *arg);

static void plan_ports_check(struct trf_port_filter *f, uint64_t delay_ms)
{
    const struct mu_host *host = f->table->host;
    host->timer_cancel(host, mu_steal(&f->timer));
    if (f->ports != NULL || f->has_failed || f->must_rewrite) {
        f->timer = host->timer_start(host, delay_ms, on_ports_check, f);
    }
}

static void on_ports_check(void *arg)
{
    struct trf_port_filter *f = arg;
    f->timer = NULL;
    /* An earlier agent's rules may know more hosts than the stored table does. */
    bool must_wait = f->ports == NULL && f->table->is_behind && has_port_rules();
    if (!must_wait && renew_sets(f, NULL)) {
        apply_port_rules(f);
    }
    plan_ports_check(f, PORTS_CHECK_MS);
}

static void on_port_rules_changed(void *arg)
{
    struct trf_port_filter *f = arg;
    if (trf_table_watch_saw_others(f->watch, 0)) {
        f->must_rewrite = true;
        plan_ports_check(f, 0);
    }
}

struct trf_port_filter *trf_port_filter_open(const struct mu_core *core,
                                             struct trf_table *table)
{
    struct trf_port_filter *f = PLUG_NEW(struct trf_port_filter);
    f->core = core;
    f->table = table;
    f->jobs.host = table->host;
    f->watch = trf_table_watch_open(&f->jobs, PORTS_TABLE, on_port_rules_changed, f);
    f->must_rewrite = true;
    on_ports_check(f);
    return f;
}

void trf_port_filter_expect(struct trf_port_filter *f, const struct mu_task_info *task)
{
    if (f->ports == NULL && !f->must_rewrite && !plug_has_private_host_port(task)) {
        return;
    }
    if (renew_sets(f, task)) {
        apply_port_rules(f);
    }
    plan_ports_check(f, PORTS_CHECK_MS);
}

static void on_port_filter_closed(void *arg)
{
    struct trf_port_filter *f = arg;
    mu_cb cb = f->closed_cb;
    void *cb_arg = f->closed_arg;
    free(f->hosts);
    free(f->outer);
    free(f);
    cb(cb_arg);
}

void trf_port_filter_close(struct trf_port_filter *f,
                           bool must_remove,
                           mu_cb closed_cb,
                           void *arg)
{
    f->closed_cb = closed_cb;
    f->closed_arg = arg;
    f->table->host->timer_cancel(f->table->host, mu_steal(&f->timer));
    free(mu_steal(&f->ports));
    if (must_remove) {
        apply_port_rules(f);
    }
    trf_table_watch_close(mu_steal(&f->watch));
    plug_jobs_wait(&f->jobs, on_port_filter_closed, f);
}
