/* The api plugin `traffic`: an agent's names of services and its gateway. See README.md.
 */
#include <unistd.h>

#include <muster/plugin.h>
#include <muster/traffic.h>

#include "addresses.h"
#include "duties.h"
#include "interfaces/engine_test.h"
#include "kit/alloc.h"
#include "services/codec.h"
#include "services/traffic/networks.h"
#include "transit/guard.h"
#include "transit/watch.h"

struct traffic {
    const struct mu_host *host;
    const struct mu_core *core;
    const struct mu_flags *flags;
    uint32_t roles;
    struct trf_settings settings;
    struct hap_front front;
    char *certificates_dir;
    struct mu_traffic_host traffic_host;
    bool has_duties;
    int route_status;
    struct trf_duties *duties;
    struct prv_leases *leases;
    struct trf_watch watch;
    unsigned stopping_parts;
    mu_cb stopped_cb;
    void *stopped_arg;
};

static const struct mu_flag traffic_flags[] = {
    {"services", MU_FLAG_BOOL, MU_FLAG_GLOBAL_NAME, "false", NULL,
     "Let this host's tasks reach apps by name, such as db.shop.muster. Needs root, "
     "HAProxy and nftables. In 'muster local' it is on, unless you give --no-services."},
    {"service_range", MU_FLAG_STRING, MU_FLAG_GLOBAL_NAME, "198.18.0.0/15",
     "ADDRESS/BITS",
     "The IPv4 addresses that this host assigns to services. These addresses are used "
     "only inside the host, and your network must not use them."},
    {"gateway", MU_FLAG_BOOL, MU_FLAG_GLOBAL_NAME, "false", NULL,
     "Serve the public ports and the domains of apps on this host. Needs HAProxy. In "
     "'muster local' it is on, unless you give --no-gateway."},
    {"gateway_ip", MU_FLAG_STRING, MU_FLAG_GLOBAL_NAME, NULL, "IP",
     "The address at which the gateway listens. :: is all addresses, and 0.0.0.0 all "
     "IPv4 addresses. The default is all addresses, or 127.0.0.1 in 'muster local'. A "
     "host that was upgraded from a version whose default was 0.0.0.0 keeps that "
     "default."},
    {"gateway_http_port", MU_FLAG_INT, MU_FLAG_GLOBAL_NAME, "80", "PORT",
     "The gateway's port for HTTP. 0 disables the port."},
    {"gateway_https_port", MU_FLAG_INT, MU_FLAG_GLOBAL_NAME, "443", "PORT",
     "The gateway's port for HTTPS. It opens only if there are certificates. 0 disables "
     "the port."},
    {"gateway_certificates", MU_FLAG_STRING, MU_FLAG_GLOBAL_NAME, NULL, "DIR",
     "Directory with the gateway's certificates and keys. It is read again when it "
     "changes."},
    {"gateway_groups", MU_FLAG_STRING, MU_FLAG_GLOBAL_NAME, NULL, "GROUP,...",
     "Also serve the apps whose label HAPROXY_GROUP names one of these groups, as "
     "marathon-lb does. * stands for all groups."},
    {"gateway_trusted_proxies", MU_FLAG_STRING, MU_FLAG_GLOBAL_NAME, NULL, "NETWORK,...",
     "The load balancers and CDNs in front of the gateway, such as 10.0.0.0/24. Their "
     "forwarding headers identify the client and its scheme."},
    {"gateway_proxy_protocol", MU_FLAG_BOOL, MU_FLAG_GLOBAL_NAME, "false", NULL,
     "Each connection from --gateway_trusted_proxies begins with the PROXY protocol."},
    {"gateway_header_limit", MU_FLAG_BYTES, MU_FLAG_GLOBAL_NAME, "64KB", "SIZE",
     "Maximum size of request and response headers at the gateway, from 8KB to 256KB. A "
     "busy connection uses up to five times this size in memory. 'muster init' gives a "
     "new cluster 16KB."},
    {"gateway_access_log", MU_FLAG_STRING, MU_FLAG_GLOBAL_NAME, NULL, "FILE",
     "Write the gateway's access log to this file, one line of JSON per request."},
    {"gateway_access_log_limit", MU_FLAG_BYTES, MU_FLAG_GLOBAL_NAME, "100MB", "SIZE",
     "Maximum total size of the access log and its rotated file, FILE.1."},
    /* The masters' plugin has this flag too. */
    {"private_network", MU_FLAG_BOOL, MU_FLAG_GLOBAL_NAME, "true", NULL,
     "Join the cluster's private network. The host's network configuration does not "
     "change until an app uses the private network."},
    {"private_port", MU_FLAG_INT, MU_FLAG_GLOBAL_NAME, "61820", "PORT",
     "The UDP port of this host's WireGuard tunnel. The other hosts must reach it."},
    {0},
};

static int read_port(const struct mu_flags *flags,
                     const char *name,
                     uint16_t *out,
                     struct mu_error *err)
{
    int64_t port = mu_flags_int(flags, name);
    if (port < 0 || port > UINT16_MAX) {
        return mu_fail(err, MU_E_INVALID, "--%s must be a port from 1 to 65535, or 0",
                       name);
    }
    *out = (uint16_t)port;
    return 0;
}

static int
read_edge(const struct mu_flags *flags, struct hap_edge *e, struct mu_error *err)
{
    uint64_t header_bytes = mu_flags_bytes(flags, "gateway_header_limit");
    *e =
        (struct hap_edge){.trusted = mu_flags_string(flags, "gateway_trusted_proxies"),
                          .expects_proxy = mu_flags_bool(flags, "gateway_proxy_protocol"),
                          .header_bytes = (uint32_t)header_bytes,
                          .log_path = mu_flags_string(flags, "gateway_access_log"),
                          .log_bytes = mu_flags_bytes(flags, "gateway_access_log_limit")};
    mu_auto_free char *list = plug_strdup(e->trusted);
    for (char *rest = list, *item; (item = strsep(&rest, ",")) != NULL;) {
        if (!plug_is_network(item)) {
            return mu_fail(err, MU_E_INVALID,
                           "--gateway_trusted_proxies must be addresses or networks such "
                           "as 10.0.0.0/24 with commas between them, and '%.60s' is none",
                           item);
        }
    }
    const char *fault = NULL;
    if (e->expects_proxy && e->trusted == NULL) {
        fault = "--gateway_proxy_protocol needs --gateway_trusted_proxies";
    } else if (header_bytes < 8 << 10 || header_bytes > 256 << 10) {
        fault = "--gateway_header_limit must be from 8KB to 256KB";
    } else if (e->log_bytes < 64 << 10) {
        fault = "--gateway_access_log_limit must be at least 64KB";
    } else if (e->log_path == NULL &&
               mu_flags_is_set(flags, "gateway_access_log_limit")) {
        fault = "--gateway_access_log_limit needs --gateway_access_log";
    }
    return fault != NULL ? mu_fail(err, MU_E_INVALID, "%s", fault) : 0;
}

static int
read_settings(const struct mu_flags *flags, struct trf_settings *s, struct mu_error *err)
{
    s->gateway_ip = mu_flags_string(flags, "gateway_ip");
    s->groups = mu_flags_string(flags, "gateway_groups");
    if (s->gateway_ip != NULL && !svc_is_ip(s->gateway_ip)) {
        return mu_fail(err, MU_E_INVALID,
                       "--gateway_ip must be a numeric address, and '%.60s' is none",
                       s->gateway_ip);
    }
    if (s->groups != NULL && !svc_is_id(s->groups)) {
        return mu_fail(err, MU_E_INVALID,
                       "--gateway_groups must be names with commas between them, of at "
                       "most %d bytes together",
                       SVC_TEXT_MAX);
    }
    int rc = trf_range_parse(mu_flags_string(flags, "service_range"), &s->range, err);
    if (rc < 0) {
        return mu_wrap(err, rc, "--service_range");
    }
    int64_t private_port = mu_flags_int(flags, "private_port");
    if (private_port < 1 || private_port > UINT16_MAX) {
        return mu_fail(err, MU_E_INVALID,
                       "--private_port must be a port from 1 to 65535");
    }
    s->private_port = (uint16_t)private_port;
    s->wants_private = mu_flags_bool(flags, "private_network");
    rc = read_port(flags, "gateway_http_port", &s->http_port, err);
    rc = rc < 0 ? rc : read_port(flags, "gateway_https_port", &s->https_port, err);
    if (rc == 0 && s->http_port != 0 && s->http_port == s->https_port) {
        return mu_fail(err, MU_E_INVALID,
                       "--gateway_http_port and --gateway_https_port must differ");
    }
    return rc < 0 ? rc : read_edge(flags, &s->edge, err);
}

static int traffic_create(const struct mu_host *host,
                          const struct mu_flags *values,
                          void **out_instance,
                          struct mu_error *err)
{
    struct trf_settings settings = {0};
    int rc = read_settings(values, &settings, err);
    if (rc < 0) {
        return rc;
    }
    struct traffic *t = PLUG_NEW(struct traffic);
    t->host = host;
    t->watch.jobs.host = host;
    t->flags = values;
    t->settings = settings;
    t->leases = prv_leases_create(host);
    *out_instance = t;
    return 0;
}

static void on_resolver(void *arg,
                        const struct mu_task_info *task,
                        struct mu_buf *out_server,
                        struct mu_buf *out_search)
{
    const struct traffic *t = arg;
    if (t->duties != NULL) {
        trf_duties_resolver(t->duties, task, out_server, out_search);
    }
}

static bool is_switched_on(const struct traffic *t, const char *flag, bool by_default)
{
    return mu_flags_is_set(t->flags, flag) ? mu_flags_bool(t->flags, flag) : by_default;
}

static void traffic_attach(void *instance, uint32_t roles, const struct mu_core *core)
{
    struct traffic *t = instance;
    struct trf_settings *s = &t->settings;
    bool is_local = (roles & MU_ROLE_MASTER) != 0 && (roles & MU_ROLE_AGENT) != 0;
    t->core = core;
    t->roles = roles;
    s->wants_names = is_switched_on(t, "services", is_local);
    s->wants_gateway = is_switched_on(t, "gateway", is_local);
    s->is_local = is_local;
    if (s->gateway_ip == NULL && is_local) {
        s->gateway_ip = "127.0.0.1";
    }
    prv_leases_set_obstacle(t->leases, trf_duties_refusal(s));
    t->has_duties = (roles & MU_ROLE_AGENT) != 0 && trf_duties_exist(t->host, s);
    if (t->has_duties) {
        t->traffic_host = (struct mu_traffic_host){
            .struct_size = sizeof(t->traffic_host), .arg = t, .resolver = on_resolver};
        t->route_status = core->route_traffic(core, &t->traffic_host);
    }
}

static void warn_of_idle_flags(const struct traffic *t)
{
    for (const struct mu_flag *f = traffic_flags; f->name != NULL; f++) {
        bool is_of_gateway = strncmp(f->name, "gateway_", 8) == 0;
        bool has_effect =
            is_of_gateway ? t->settings.wants_gateway : t->settings.wants_names;
        has_effect |= t->settings.wants_gateway && strcmp(f->name, "private_port") == 0;
        /* Each host of a cluster gets this one, and a master's host hands it on. */
        has_effect |= strcmp(f->name, "gateway_header_limit") == 0;
        if (f->type != MU_FLAG_BOOL && !has_effect &&
            mu_flags_is_set(t->flags, f->name)) {
            t->host->log(t->host, MU_WARN, "a flag has no effect without another",
                         "flag=--%s needs=--%s", f->name,
                         is_of_gateway ? "gateway" : "services");
        }
    }
}

static int traffic_start(void *instance, struct mu_error *err)
{
    struct traffic *t = instance;
    struct trf_settings *s = &t->settings;
    if ((t->roles & MU_ROLE_AGENT) == 0 && (s->wants_names || s->wants_gateway)) {
        return mu_fail(err, MU_E_INVALID,
                       "--services and --gateway are flags of an agent");
    }
    if (t->route_status < 0) {
        return mu_fail(
            err, t->route_status,
            "another plugin routes this host's traffic. Take one of the two out "
            "of --api");
    }
    warn_of_idle_flags(t);
    /* HAProxy has another working directory. The directory may appear later. */
    const char *dir = mu_flags_string(t->flags, "gateway_certificates");
    mu_auto_free char *cwd = dir != NULL && dir[0] != '/' ? realpath(".", NULL) : NULL;
    t->certificates_dir = cwd != NULL ? plug_format("%s/%s", cwd, dir) : plug_strdup(dir);
    s->certificates_dir = t->certificates_dir;
    if (t->has_duties) {
        t->duties = trf_duties_open(t->host, t->core, t->leases, s);
    }
    if ((t->roles & MU_ROLE_AGENT) != 0 && geteuid() == 0) {
        trf_watch_start(&t->watch);
    }
    return 0;
}

static void on_traffic_part_stopped(void *arg)
{
    struct traffic *t = arg;
    if (--t->stopping_parts == 0) {
        t->stopped_cb(t->stopped_arg);
    }
}

static void traffic_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    struct traffic *t = instance;
    t->stopped_cb = stopped_cb;
    t->stopped_arg = arg;
    t->stopping_parts = 2;
    trf_watch_stop(&t->watch, on_traffic_part_stopped, t);
    if (t->duties != NULL) {
        trf_duties_close(mu_steal(&t->duties), on_traffic_part_stopped, t);
    } else {
        prv_leases_stop(t->leases, on_traffic_part_stopped, t);
    }
}

static void traffic_destroy(void *instance)
{
    struct traffic *t = instance;
    prv_leases_destroy(t->leases);
    free(t->certificates_dir);
    free(t);
}

/* ---- the interface "network" ---- */

static struct prv_leases *leases_of(void *instance)
{
    return ((struct traffic *)instance)->leases;
}

static void network_lease(void *instance,
                          const char *key,
                          const struct mu_task_info *task,
                          mu_lease_cb cb,
                          void *arg)
{
    prv_leases_calls.lease(leases_of(instance), key, task, cb, arg);
}

static void network_connect(void *instance,
                            const char *key,
                            const char *namespace_path,
                            mu_connected_cb cb,
                            void *arg)
{
    prv_leases_calls.connect(leases_of(instance), key, namespace_path, cb, arg);
}

static void network_cancel(void *instance, const void *arg)
{
    prv_leases_calls.cancel(leases_of(instance), arg);
}

static bool network_waits_for(void *instance, const char *key, struct mu_buf *text)
{
    return prv_leases_calls.waits_for(leases_of(instance), key, text);
}

static const struct mu_network_calls network_calls = {
    .struct_size = sizeof(network_calls),
    .lease = network_lease,
    .connect = network_connect,
    .cancel = network_cancel,
    .waits_for = network_waits_for,
};

/* ---- the interface "transit" ---- */

static void transit_end(void *instance)
{
    trf_guard_end();
    trf_watch_wake(&((struct traffic *)instance)->watch);
}

static const struct plug_transit_calls transit_calls = {
    .struct_size = sizeof(transit_calls),
    .begin = trf_guard_begin,
    .end = transit_end,
};

/* ---- the interface "gateway" ---- */

static void gateway_wish(void *instance, const struct plug_gateway_wishes *wishes)
{
    struct traffic *t = instance;
    bool has_changed = wishes->address_count != t->front.wishes.address_count;
    for (size_t i = 0; i < wishes->address_count; i++) {
        has_changed |= !hap_front_is_floating(&t->front, wishes->addresses[i]);
    }
    t->front.wishes = *wishes;
    t->settings.edge.front = &t->front;
    if (has_changed && t->duties != NULL) {
        trf_duties_front_changed(t->duties);
    }
}

static struct plug_gateway_facts gateway_describe(void *instance)
{
    const struct traffic *t = instance;
    return t->duties != NULL ? trf_duties_describe_gateway(t->duties)
                             : (struct plug_gateway_facts){.is_unknown = t->has_duties};
}

static void gateway_hosts(void *instance, plug_cluster_host_cb cb, void *arg)
{
    const struct traffic *t = instance;
    if (t->duties != NULL) {
        trf_duties_list_hosts(t->duties, cb, arg);
    }
}

static bool gateway_depends_on_others(void *instance, const char *agent_id)
{
    const struct traffic *t = instance;
    return t->duties != NULL && trf_duties_depend_on_others(t->duties, agent_id);
}

static const struct plug_own_gateway_calls gateway_calls = {
    .struct_size = sizeof(gateway_calls),
    .wish = gateway_wish,
    .describe = gateway_describe,
    .hosts = gateway_hosts,
    .depends_on_others = gateway_depends_on_others,
};

static char *name_server_address(void *instance)
{
    const struct traffic *t = instance;
    return t->duties != NULL ? trf_duties_name_server(t->duties) : NULL;
}

static const struct plug_name_server_calls name_server_calls = {
    .struct_size = sizeof(name_server_calls),
    .address = name_server_address,
};

static const struct mu_interface traffic_interfaces[] = {
    {MU_NETWORK_INTERFACE, &network_calls},
    {PLUG_NAME_SERVER_INTERFACE, &name_server_calls},
    {PLUG_TRANSIT_INTERFACE, &transit_calls},
    {PLUG_GATEWAY_INTERFACE, &gateway_calls},
    {0}};

static const struct mu_api_ops traffic_ops = {
    .struct_size = sizeof(struct mu_api_ops),
    .attach = traffic_attach,
};

MU_PLUGIN_DEFINE(api_traffic) = {
    MU_PLUGIN_HEAD,
    .kind = MU_KIND_API,
    .name = "traffic",
    .version = MU_PLUGIN_VERSION,
    .summary = "service names and the gateway, with HAProxy and nftables",
    .flags = traffic_flags,
    .ops = &traffic_ops,
    .create = traffic_create,
    .start = traffic_start,
    .stop = traffic_stop,
    .destroy = traffic_destroy,
    .interfaces = traffic_interfaces,
};
