#include "duties.h"

#include <errno.h>
#include <fcntl.h>
#include <ifaddrs.h>
#include <netinet/in.h>
#include <sys/stat.h>
#include <unistd.h>

#include "apps/app_of_task.h"
#include "claims.h"
#include "containers/task_dns.h"
#include "interfaces/pushed_images.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "kit/tree.h"
#include "local_table.h"
#include "names/protocol.h"
#include "port_filter.h"
#include "private/private.h"
#include "program.h"

enum { RETIRING_CHECK_MS = 1000, SEARCH_GROUPS_MAX = 4 };

struct trf_duties {
    const struct mu_host *host;
    const struct mu_core *core;
    struct trf_settings settings;
    char *dir, *hap_dir; /* NULL: the directory cannot be made */
    struct trf_claim claim;
    int names_lock, gateway_lock;
    bool had_strays;
    bool spares_ipv6; /* the host has it, and only its past keeps the gateway from it */
    bool is_network_ours; /* no other agent has route and rules */
    bool is_network_well, is_walled;
    struct mu_timer *retiring_timer;
    struct trf_table table;
    struct prv_network *private_network;
    struct trf_port_filter *port_filter; /* NULL: the rules are not ours */
    struct mu_error names_error;         /* why the names have not started */

    /* The parts that are closing, and what happens when the last is closed. */
    size_t closing_count;
    bool must_remove_network, must_remove_dir, is_closing;
    mu_cb closed_cb;
    void *closed_arg;
};

static char *traffic_dir(const struct mu_host *host)
{
    const char *work_dir = host->work_dir(host);
    return work_dir != NULL ? plug_format("%s/traffic", work_dir) : NULL;
}

bool trf_duties_exist(const struct mu_host *host, const struct trf_settings *settings)
{
    mu_auto_free char *dir = traffic_dir(host);
    return settings->wants_names || settings->wants_gateway ||
           (dir != NULL && access(dir, F_OK) == 0);
}

static MU_PRINTF(3, 4) void complain(struct trf_duties *d,
                                     const char *id,
                                     const char *fmt,
                                     ...)
{
    char text[SVC_TEXT_MAX];
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof(text), fmt, args); /* a cut text will do */
    va_end(args);
    trf_table_problem(&d->table, id, NULL, text);
}

struct older_tasks {
    int64_t before_ms;
    size_t count;
};

static void on_local_task(void *arg, const void *data)
{
    struct older_tasks *older = arg;
    const struct mu_local_task_row *row = data;
    older->count += !row->completed &&
                    (row->executor_runs || !mu_task_state_is_terminal(row->state)) &&
                    row->accepted_ms <= older->before_ms;
}

static size_t count_tasks(const struct trf_duties *d, int64_t before_ms)
{
    struct older_tasks older = {before_ms, 0};
    (void)d->core->query(d->core, MU_Q_LOCAL_TASKS, NULL, on_local_task, &older);
    return older.count;
}

/* ---- ending ---- */

static void on_duty_closed(void *arg)
{
    struct trf_duties *d = arg;
    if (--d->closing_count > 0) {
        return;
    }
    struct mu_error err;
    if (d->must_remove_network && trf_network_remove(&err) < 0) {
        d->must_remove_dir = false;
        d->host->log(d->host, MU_WARN,
                     "the route or the rules for services are left behind", "error=%s",
                     err.text);
    } else if (d->must_remove_network) {
        d->claim = (struct trf_claim){0};
        (void)trf_claim_write(d->dir,
                              &d->claim); /* or the next agent removes them again */
        plug_close(d->names_lock);
        d->names_lock = -1;
    }
    if (d->must_remove_dir) {
        (void)plug_tree_remove(AT_FDCWD, d->dir, NULL, NULL); /* or the next agent does */
        d->host->log(d->host, MU_INFO, "names and gateway are removed from this host",
                     NULL);
    }
    d->must_remove_network = d->must_remove_dir = false;
    if (d->is_closing) {
        mu_cb cb = d->closed_cb;
        void *cb_arg = d->closed_arg;
        trf_table_release(&d->table);
        plug_close(d->names_lock);
        plug_close(d->gateway_lock);
        free(d->dir);
        free(d->hap_dir);
        free(d);
        cb(cb_arg);
    }
}

static void close_names(struct trf_duties *d, bool must_end)
{
    struct trf_table *t = &d->table;
    d->host->timer_cancel(d->host, mu_steal(&d->retiring_timer));
    t->hello.has_names = false;
    if (t->network != NULL) {
        d->closing_count++;
        trf_network_close(mu_steal(&t->network), on_duty_closed, d);
    }
    if (t->names != NULL) {
        d->closing_count++;
        trf_names_close(mu_steal(&t->names), must_end, on_duty_closed, d);
    } else if (must_end && d->dir != NULL) {
        const struct trf_program_spec spec = {.name = TRF_NAMES_FILES, .dir = d->dir};
        d->closing_count++;
        trf_program_close(trf_program_open(d->host, &spec), true, on_duty_closed, d);
    }
    if (must_end && d->is_network_ours && d->claim.range.prefix_bits != 0) {
        d->must_remove_network = true;
    }
}

static void close_port_filter(struct trf_duties *d, bool must_end)
{
    if (d->port_filter != NULL) {
        d->closing_count++;
        trf_port_filter_close(mu_steal(&d->port_filter), must_end, on_duty_closed, d);
    }
}

static void close_the_rest(struct trf_duties *d, bool must_end)
{
    struct trf_table *t = &d->table;
    if (d->private_network != NULL) {
        d->closing_count++;
        prv_network_close(mu_steal(&d->private_network), must_end, on_duty_closed, d);
    }
    if (t->hap != NULL) {
        d->closing_count++;
        hap_close(mu_steal(&t->hap), must_end, on_duty_closed, d);
    }
    if (t->store != NULL) {
        d->closing_count++;
        trf_store_close(mu_steal(&t->store), on_duty_closed, d);
    }
}

/* The feed stays, because the leader waits for this host until the agent ends. */
static void end_unwanted(struct trf_duties *d)
{
    close_names(d, true);
    /* No later agent would keep the rules up to date. */
    close_port_filter(d, true);
    if (!d->settings.wants_gateway && !d->settings.wants_names && d->dir != NULL) {
        close_the_rest(d, true);
        trf_table_report_absence(&d->table, trf_duties_refusal(&d->settings));
        d->must_remove_dir = true;
    }
}

void trf_duties_close(struct trf_duties *d, mu_cb closed_cb, void *arg)
{
    d->is_closing = true;
    d->closed_cb = closed_cb;
    d->closed_arg = arg;
    trf_feed_destroy(mu_steal(&d->table.feed));
    size_t tasks =
        d->settings.is_local && d->table.names != NULL ? count_tasks(d, INT64_MAX) : 0;
    if (tasks > 0) {
        d->host->log(d->host, MU_INFO,
                     "names and gateway keep running for the tasks. To remove them, "
                     "delete all apps before you stop 'muster local'",
                     "tasks=%zu", tasks);
    }
    /* The tasks' resolv.conf names our server, so without it they would find no name. */
    bool must_end = d->settings.is_local && tasks == 0;
    close_port_filter(d, d->settings.is_local && count_tasks(d, INT64_MAX) == 0);
    close_names(d, must_end);
    close_the_rest(d, must_end);
    d->closing_count++;
    (void)d->host->timer_start(d->host, 0, on_duty_closed, d); /* never cancelled */
}

/* ---- names ---- */

/* The tasks whose resolv.conf may name our server, although --services is gone. */
static size_t count_older_tasks(const struct trf_duties *d)
{
    return count_tasks(d, d->claim.retired_ms);
}

static void on_retiring_check(void *arg)
{
    struct trf_duties *d = arg;
    d->retiring_timer = NULL;
    if (count_older_tasks(d) == 0) {
        end_unwanted(d);
    } else {
        d->retiring_timer =
            d->host->timer_start(d->host, RETIRING_CHECK_MS, on_retiring_check, d);
    }
}

static void on_network_problem(void *arg, const char *text, bool is_walled)
{
    struct trf_duties *d = arg;
    d->is_network_well = text == NULL;
    trf_table_problem(&d->table, "network", NULL, text);
    d->is_walled = is_walled;
    if (is_walled) {
        struct trf_ip server = trf_ip_format(trf_server_address(d->claim.range));
        complain(d, "firewall",
                 "This host's firewall drops the queries of containers to the name "
                 "server, so new containers in their own network cannot resolve service "
                 "names. Let it accept packets to %s, as with 'ufw allow to %s'. Then "
                 "start the agent again.",
                 server.s, server.s);
    } else {
        trf_table_problem(&d->table, "firewall", NULL, NULL);
    }
}

/* The claim that this agent should hold. It has no range if names are not needed. */
static struct trf_claim wanted_claim(const struct trf_duties *d)
{
    struct trf_claim c = d->claim;
    bool had_names = c.range.prefix_bits != 0;
    if (d->settings.wants_names) {
        if (had_names && c.range.first != d->settings.range.first) {
            c.former_server = trf_server_address(c.range);
        }
        c.range = d->settings.range;
        c.retired_ms = 0;
    } else if (had_names && c.retired_ms == 0) {
        c.retired_ms = d->host->wall_ms(d->host);
    }
    return c;
}

static int
store_claim(struct trf_duties *d, const struct trf_claim *c, struct mu_error *err)
{
    bool is_same = c->range.first == d->claim.range.first &&
                   c->range.prefix_bits == d->claim.range.prefix_bits &&
                   c->retired_ms == d->claim.retired_ms;
    int rc = is_same ? 0 : trf_claim_write(d->dir, c);
    if (rc < 0 && d->claim.range.prefix_bits == 0) {
        return mu_fail(err, rc, "%s cannot be written: %s. Check the disk", d->dir,
                       mu_strerror(rc));
    }
    d->claim =
        *c; /* an older claim on the disk is enough for the next agent to clean up */
    return 0;
}

static int
open_names(struct trf_duties *d, const struct trf_claim *claim, struct mu_error *err)
{
    struct trf_table *t = &d->table;
    int pid = 0;
    if (geteuid() != 0) {
        return mu_fail(err, -EPERM,
                       "only root can set a route and rules. Run the agent as root, or "
                       "give --no-services");
    }
    if (!trf_claim_lock("services", &d->names_lock, &pid)) {
        return mu_fail(err, MU_E_CONFLICT,
                       "another agent (pid %d) serves them in this network namespace. "
                       "Give --services to only one",
                       pid);
    }
    /* The lock ends with an agent, but its tasks still need its programs and rules. */
    if (d->claim.range.prefix_bits == 0 && !d->had_strays &&
        trf_claim_is_port_taken(trf_server_address(claim->range), TRF_DNS_PORT)) {
        plug_close(d->names_lock);
        d->names_lock = -1;
        return mu_fail(err, MU_E_CONFLICT,
                       "the UDP port %d is taken, probably by the " NAMES_PROGRAM
                       " of an agent with another --work_dir. Stop that process and its "
                       "haproxy, if no task needs them",
                       TRF_DNS_PORT);
    }
    d->is_network_ours = true;
    mu_auto_free char *program = trf_program_find(NAMES_PROGRAM);
    if (program == NULL) {
        return mu_fail(err, MU_E_NOT_FOUND,
                       "" NAMES_PROGRAM " is not installed. Build Muster with ldns");
    }
    int rc = store_claim(d, claim, err);
    if (rc < 0) {
        return rc;
    }
    if (!d->settings.wants_names && count_older_tasks(d) == 0) {
        return MU_E_NOT_FOUND;
    }
    t->network = trf_network_create(d->host, claim->range, claim->former_server,
                                    on_network_problem, d);
    trf_table_tell_network(t);
    rc = trf_network_start(t->network, err);
    /* Running tasks depend on a name server that runs, so it stays while the network
     * tries again. */
    if (rc < 0 && !trf_program_runs(d->dir, TRF_NAMES_FILES)) {
        return rc;
    }
    d->is_network_well = rc == 0;
    t->names = trf_names_open(d->host, d->core, program, d->dir, claim->range,
                              &trf_table_names_events, t);
    return 0;
}

static void start_names(struct trf_duties *d, const struct trf_claim *claim)
{
    struct mu_error err;
    if (claim->range.prefix_bits != 0 && open_names(d, claim, &err) < 0) {
        close_names(d, true);
        d->names_error = err;
        if (d->settings.wants_names) {
            complain(d, "names",
                     "Tasks on this host cannot resolve service names, because %s. Then "
                     "start the agent again.",
                     err.text);
        }
    }
    if (d->is_network_ours) {
        d->port_filter = trf_port_filter_open(d->core, &d->table);
        d->table.hello.filters_ports = d->settings.wants_names;
    }
    if (d->table.names != NULL && !d->settings.wants_names) {
        d->host->log(
            d->host, MU_INFO,
            "names of services stay until the tasks that were given them have ended",
            "tasks=%zu", count_older_tasks(d));
        on_retiring_check(d);
    }
}

/* Add the domains of the groups above `app`, the innermost first. */
static void add_search_domains(char *app, struct mu_strings *domains)
{
    MU_AUTO_BUF(domain, 2 * MU_APP_ID_MAX);
    char *slash = strrchr(app, '/');
    while (slash != NULL && slash != app) {
        *slash = '\0';
        slash = strrchr(app, '/');
        mu_buf_printf(&domain, "%s.", slash != NULL ? slash + 1 : app);
    }
    mu_buf_puts(&domain, SVC_DOMAIN);
    const char *at = mu_buf_str(&domain);
    for (; strchr(at, '.') != NULL; at = strchr(at, '.') + 1) {
        bool is_new = true;
        for (size_t i = 0; i < domains->count; i++) {
            is_new = is_new && strcmp(domains->v[i], at) != 0;
        }
        if (is_new && domains->count < SEARCH_GROUPS_MAX && svc_is_name(at)) {
            mu_strings_add(domains, at);
        }
    }
}

/* "/shop/eu/api" gives "eu.shop.muster shop.muster muster". The resolver asks for each
 * domain in turn, and old ones keep only six, so the list is short. */
static void write_search_list(const struct mu_task_info *task, struct mu_buf *out)
{
    char app[MU_APP_ID_MAX];
    struct mu_strings domains = {0};
    /* A run has the variables and files of the app that it is like. The names in them
     * must mean what they mean to that app, so its groups come first. */
    const char *like = plug_like_of_task(task);
    if (like != NULL) {
        (void)snprintf(app, sizeof(app), "%s", like); /* the id of an app always fits */
        add_search_domains(app, &domains);
    }
    if (mu_app_of_task(task->id.s, app)) {
        add_search_domains(app, &domains);
    }
    for (size_t i = 0; i < domains.count; i++) {
        mu_buf_printf(out, "%s ", domains.v[i]);
    }
    mu_buf_puts(out, SVC_DOMAIN);
    mu_strings_release(&domains);
}

/* The containerizers add the host's domains, and shorten the list in the same way. */
static void
warn_of_long_search(const struct mu_host *host, const char *task_id, const char *search)
{
    struct mu_dns dns;
    size_t left_out = plug_task_dns("", search, &dns);
    if (left_out > 0) {
        host->log(host, MU_WARN,
                  "a task does not get all search domains, because musl ignores a line "
                  "of more than 255 bytes. Shorten the list in /etc/resolv.conf, or let "
                  "the task use full names",
                  "task=%s left_out=%zu", task_id, left_out);
    }
    plug_dns_release(&dns);
}

static bool has_own_network(const struct mu_task_info *task)
{
    return task->container.network > MU_NETWORK_HOST ||
           (task->executor != NULL &&
            task->executor->container.network > MU_NETWORK_HOST);
}

static bool serves_names(const struct trf_duties *d)
{
    return d->settings.wants_names && d->table.names != NULL && d->is_network_well &&
           trf_names_can_answer(d->table.names);
}

char *trf_duties_name_server(const struct trf_duties *d)
{
    if (!serves_names(d) || d->is_walled || !d->table.copy.is_complete) {
        return NULL;
    }
    return plug_strdup(trf_ip_format(trf_server_address(d->claim.range)).s);
}

void trf_duties_resolver(const struct trf_duties *d,
                         const struct mu_task_info *task,
                         struct mu_buf *out_server,
                         struct mu_buf *out_search)
{
    const struct trf_table *t = &d->table;
    if (d->port_filter != NULL) {
        trf_port_filter_expect(d->port_filter, task);
    }
    /* A server without a table would delay each lookup that goes through the list. */
    if (serves_names(d) && !(d->is_walled && has_own_network(task)) &&
        (t->copy.is_complete || !trf_feed_is_refused(t->feed))) {
        mu_buf_puts(out_server, trf_ip_format(trf_server_address(d->claim.range)).s);
        write_search_list(task, out_search);
        trf_names_expect_task(t->names);
        warn_of_long_search(d->host, task->id.s, mu_buf_str(out_search));
    }
}

/* ---- HAProxy ---- */

static bool may_be_gateway(struct trf_duties *d)
{
    int pid = 0;
    const char *ip = d->settings.gateway_ip;
    bool is_everywhere = strspn(ip, "0.:") == strlen(ip);
    mu_auto_free char *what = plug_format("gateway/%s", is_everywhere ? "0.0.0.0" : ip);
    if (d->settings.wants_gateway && !trf_claim_lock(what, &d->gateway_lock, &pid)) {
        complain(
            d, "gateway",
            "This agent is no gateway, because another agent (pid %d) is the gateway "
            "at %s. Give each its own --gateway_ip, or give --no-gateway.",
            pid, ip);
        return false;
    }
    return d->settings.wants_gateway;
}

struct keeper_search {
    uint16_t port;
    const char *keeper;
};

static void find_own_port(void *arg, const void *data)
{
    struct keeper_search *s = arg;
    const struct mu_process_row *row = data;
    if (s->port == row->master_port || s->port == row->marathon_port) {
        s->keeper = "a master";
    } else if (s->port == row->agent_port) {
        s->keeper = "the agent";
    }
}

static void find_offered_port(void *arg, const void *data)
{
    struct keeper_search *s = arg;
    const struct mu_resources *all = ((const struct mu_agent_row *)data)->total;
    for (size_t i = 0; i < all->count; i++) {
        const struct mu_resource *r = &all->v[i];
        for (size_t k = 0; k < r->range_count && strcmp(r->name, "ports") == 0; k++) {
            if (r->ranges[k].begin <= s->port && s->port <= r->ranges[k].end) {
                s->keeper = "tasks (the agent's --resources)";
            }
        }
    }
}

static const char *keeper_of_port(void *arg, uint16_t port, bool is_label)
{
    const struct trf_duties *d = arg;
    struct keeper_search s = {port, trf_table_keeper(&d->table, port)};
    /* The hosts of marathon-lb offer its ports, and the gateway takes its place. */
    if (!is_label && s.keeper == NULL) {
        (void)d->core->query(d->core, MU_Q_LOCAL_AGENT, NULL, find_offered_port, &s);
    }
    (void)d->core->query(d->core, MU_Q_PROCESS, NULL, find_own_port, &s);
    void *images;
    return port == PLUG_PUSHED_PORT && plug_pushed_find(d->host, &images) != NULL
               ? "the agent"
               : s.keeper;
}

static void on_public_ports(void *arg, struct mu_map *ports)
{
    trf_table_set_public_ports(&((struct trf_duties *)arg)->table, ports);
}

static void start_hap(struct trf_duties *d)
{
    struct trf_table *t = &d->table;
    const struct trf_settings *s = &d->settings;
    bool is_gateway = may_be_gateway(d), is_needed = is_gateway || t->names != NULL;
    mu_auto_free char *program = is_needed ? trf_program_find("haproxy") : NULL;
    if (is_needed && program == NULL) {
        complain(d, "proxy",
                 "This host forwards no traffic to services, because haproxy is not "
                 "installed. Install the package haproxy, and start the agent again.");
    }
    const char *ca_file = mu_core_flag(d->core, "ssl_ca_file").text;
    struct trf_ip inner = trf_ip_format(trf_server_address(d->claim.range));
    const struct hap_options options = {.program = program,
                                        .dir = d->hap_dir,
                                        .inner_ip = t->names != NULL ? inner.s : NULL,
                                        .inner_port = TRF_PROXY_PORT,
                                        .gateway_ip = is_gateway ? s->gateway_ip : NULL,
                                        .http_port = s->http_port,
                                        .https_port = s->https_port,
                                        .spares_web_ports = s->is_local,
                                        .certificates_dir = s->certificates_dir,
                                        .groups = s->groups,
                                        .ca_file = ca_file,
                                        .edge = s->edge,
                                        .keeper = keeper_of_port,
                                        .tell_ports = on_public_ports,
                                        .keeper_arg = d};
    struct mu_error err;
    if (hap_open(d->host, &options, &trf_table_hap_events, t, &t->hap, &err) < 0) {
        complain(d, "proxy", "This host forwards no traffic to services: %s.", err.text);
    } else if (program ==
               NULL) { /* an earlier one would keep an outdated table for ever */
        d->closing_count++;
        hap_close(mu_steal(&t->hap), true, on_duty_closed, d);
    } else {
        trf_table_tell_hap(t);
        t->hello.has_names = t->names != NULL;
        t->hello.is_gateway = is_gateway;
    }
    t->hello.checks_roles = true;
    t->hello.checks_passwords = true;
    t->hello.defends_sites = true;
    if (t->hello.is_gateway) {
        bool is_everywhere = strspn(s->gateway_ip, "0.:") == strlen(s->gateway_ip);
        t->hello.gateway_ip = is_everywhere ? NULL : s->gateway_ip;
        t->hello.http_port = s->http_port;
        t->hello.https_port = s->https_port;
        t->hello.text = s->groups;
        t->hello.takes_sites = true;
        t->hello.has_own_tls = s->edge.trusted != NULL || s->certificates_dir != NULL;
        t->hello.spares_ipv6 = d->spares_ipv6;
    }
}

struct plug_gateway_facts trf_duties_describe_gateway(const struct trf_duties *d)
{
    const struct hap_front *front = d->settings.edge.front;
    const char *ip = d->settings.gateway_ip;
    if (!d->table.hello.is_gateway || front == NULL) {
        return (struct plug_gateway_facts){0};
    }
    bool has_table = d->table.copy.is_complete || d->table.is_behind;
    return (struct plug_gateway_facts){
        .dir = d->hap_dir,
        .is_on_loopback = strncmp(ip, "127.", 4) == 0 || strcmp(ip, "::1") == 0,
        .is_ready = has_table && !front->lacks_web_port && !front->awaits_keys};
}

void trf_duties_list_hosts(const struct trf_duties *d, plug_cluster_host_cb cb, void *arg)
{
    trf_table_list_hosts(&d->table, cb, arg);
}

bool trf_duties_depend_on_others(const struct trf_duties *d, const char *agent_id)
{
    return trf_table_depends_on_others(&d->table, agent_id);
}

void trf_duties_front_changed(const struct trf_duties *d)
{
    if (d->table.hap != NULL) {
        hap_keepers_changed(d->table.hap); /* it chooses its listeners again */
    }
}

/* ---- the private network ---- */

const char *trf_duties_refusal(const struct trf_settings *settings)
{
    if (!settings->wants_private) {
        return "its agent has --no-private_network. Start the agent without that flag";
    }
    return settings->wants_names
               ? NULL
               : "its agent lacks --services. Start the agent with that flag";
}

static void start_private(struct trf_duties *d, struct prv_leases *leases)
{
    const struct trf_settings *s = &d->settings;
    bool has_names = d->table.names != NULL;
    mu_auto_free char *refusal = plug_strdup(trf_duties_refusal(s));
    if (refusal == NULL && !has_names) {
        refusal = plug_format("it serves no names: %s. Then start the agent again",
                              d->dir != NULL
                                  ? d->names_error.text
                                  : "its directory cannot be made. Check --work_dir");
    } else if (refusal == NULL && !trf_program_exists("haproxy")) {
        refusal = plug_strdup("haproxy is not installed. Install the package haproxy, "
                              "and start the agent again");
    }
    /* An agent without both flags still removes what it has had. */
    bool takes_part =
        geteuid() == 0 && (has_names || s->wants_gateway || !s->wants_names);
    bool is_everywhere = strspn(s->gateway_ip, "0.:") == strlen(s->gateway_ip);
    uint32_t gateway_ip = trf_ip_parse(s->gateway_ip);
    const struct prv_options options = {
        .dir = takes_part ? d->dir : NULL,
        .refusal = refusal,
        .is_leaving = !s->wants_private || (!s->wants_names && !s->wants_gateway),
        .owns_leftovers = d->is_network_ours || d->had_strays,
        .port = s->private_port,
        .is_gateway = s->wants_gateway && (gateway_ip != 0 || is_everywhere),
        .gateway_ip = gateway_ip,
        .service_range = has_names ? d->claim.range : (struct trf_range){0},
        .leases = leases};
    d->private_network = prv_network_open(&d->table, d->core, &options);
}

/* ---- the start ---- */

static bool has_ipv6_address(void)
{
    struct ifaddrs *all = NULL;
    bool has = false;
    (void)getifaddrs(&all); /* without the list, the host only gets no advice */
    for (const struct ifaddrs *a = all; a != NULL && !has; a = a->ifa_next) {
        const struct sockaddr_in6 *at = (const void *)a->ifa_addr;
        has = at != NULL && at->sin6_family == AF_INET6 &&
              !IN6_IS_ADDR_LOOPBACK(&at->sin6_addr) &&
              !IN6_IS_ADDR_LINKLOCAL(&at->sin6_addr);
    }
    freeifaddrs(all);
    return has;
}

/* The firewall of an upgraded host may have rules for IPv4 alone. So only a directory
 * that has had the mark from its beginning gets IPv6 by default. */
static void choose_gateway_ip(struct trf_duties *d, bool is_new)
{
    mu_auto_free char *mark = d->dir != NULL ? plug_format("%s/ipv6", d->dir) : NULL;
    if (is_new && mark != NULL) {
        mu_auto_free char *fresh = plug_format("%s.new", mark);
        /* After a failure the host counts as upgraded, and the advice says so. */
        (void)plug_replace_file(AT_FDCWD, fresh, mark, 0600, "", 0);
    }
    if (d->settings.gateway_ip == NULL) {
        bool is_marked = mark != NULL && access(mark, F_OK) == 0;
        int probe = socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);
        d->settings.gateway_ip = is_marked && probe >= 0 ? "::" : "0.0.0.0";
        d->spares_ipv6 = !is_marked && has_ipv6_address();
        plug_close(probe);
    }
}

/* HAProxy gives up root, and still has to reach its own directory. Returns true if the
 * directory is new. */
static bool make_dir(struct trf_duties *d)
{
    mu_auto_free char *dir = traffic_dir(d->host);
    bool is_new = dir != NULL && mkdir(dir, 0711) == 0;
    if (is_new || (dir != NULL && errno == EEXIST)) {
        d->dir = realpath(dir, NULL);
    }
    if (d->dir == NULL) {
        complain(d, "directory",
                 "This host serves neither names nor a gateway, because the directory "
                 "'traffic' cannot be made: %s. Check --work_dir.",
                 mu_strerror(dir != NULL ? -errno : -ENOENT));
        return false;
    }
    d->hap_dir = plug_format("%s/haproxy", d->dir);
    /* People delete a work directory to start afresh. Its programs would keep the ports,
     * and serve their last table for ever. */
    if (is_new) {
        d->had_strays = trf_program_kill_strays(d->dir, NAMES_PROGRAM);
        d->had_strays |= hap_kill_strays(d->hap_dir);
    }
    if (d->had_strays) {
        d->host->log(d->host, MU_INFO,
                     "the programs of a deleted work directory are ended", NULL);
    }
    return is_new;
}

struct trf_duties *trf_duties_open(const struct mu_host *host,
                                   const struct mu_core *core,
                                   struct prv_leases *leases,
                                   const struct trf_settings *settings)
{
    struct trf_duties *d = PLUG_NEW(struct trf_duties);
    struct trf_table *t = &d->table;
    d->host = t->host = host;
    d->core = core;
    d->settings = *settings;
    d->names_lock = d->gateway_lock = -1;
    choose_gateway_ip(d, make_dir(d));
    if (d->dir == NULL) {
        t->addresses.range = settings->range;
        trf_table_load(t, NULL, false);
        start_private(d, leases);
    } else {
        d->claim = trf_claim_read(d->dir);
        const struct trf_claim claim = wanted_claim(d);
        t->addresses.range = claim.range.prefix_bits != 0 ? claim.range : settings->range;
        trf_table_load(t, d->dir,
                       trf_program_runs(d->dir, TRF_NAMES_FILES) || hap_runs(d->hap_dir));
        start_names(d, &claim);
        start_private(d, leases);
        start_hap(d);
    }
    if (t->names == NULL && !settings->wants_names && !settings->wants_gateway) {
        end_unwanted(d);
    }
    t->feed = trf_feed_create(host, core, &trf_table_feed_events, t);
    return d;
}
