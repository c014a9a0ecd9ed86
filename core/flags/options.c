/* See options.h; the tables are in options_table.c. */
#include "flags/options.h"

#include <netinet/in.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include <uv.h>

#include <muster/kind/api.h>
#include <muster/resources.h>

#include "base/alloc.h"
#include "base/parse.h"
#include "codec/resources_json.h"
#include "domain/role_weights.h"
#include "flags/defaults.h"
#include "flags/passwords.h"
#include "system/default_dir.h"
#include "system/file.h"
#include "system/host_address.h"
#include "system/log_sinks.h"

static const struct default_service *const service = &plugin_defaults.service;

/* The subcommands, and the roles that each of them starts. */
static const struct {
    const char *name;
    uint32_t command, roles;
} commands[] = {
    {"master", OPTIONS_MASTER, MU_ROLE_MASTER | MU_ROLE_SCHEDULER},
    {"agent", OPTIONS_AGENT, MU_ROLE_AGENT},
    {"local", OPTIONS_LOCAL, MU_ROLE_MASTER | MU_ROLE_SCHEDULER | MU_ROLE_AGENT},
    {"log", OPTIONS_LOG, 0},
    {"scheduler", OPTIONS_SCHEDULER, MU_ROLE_SCHEDULER},
};

uint32_t options_command_parse(const char *name)
{
    for (size_t i = 0; i < MU_COUNT_OF(commands); i++) {
        if (strcmp(commands[i].name, name) == 0) {
            return commands[i].command;
        }
    }
    return 0;
}

const char *options_command_name(uint32_t command)
{
    for (size_t i = 0; i < MU_COUNT_OF(commands); i++) {
        if (commands[i].command == command) {
            return commands[i].name;
        }
    }
    return NULL;
}

static uint32_t options_roles(uint32_t command)
{
    for (size_t i = 0; i < MU_COUNT_OF(commands); i++) {
        if (commands[i].command == command) {
            return commands[i].roles;
        }
    }
    return 0;
}

static bool is_master(uint32_t command)
{
    return (options_roles(command) & MU_ROLE_MASTER) != 0;
}

static bool has_scheduler(uint32_t command)
{
    return (options_roles(command) & MU_ROLE_SCHEDULER) != 0;
}

static bool is_agent(uint32_t command)
{
    return (options_roles(command) & MU_ROLE_AGENT) != 0;
}

bool options_lists(const struct mu_flags *flags, const char *flag, const char *name)
{
    const char *const *items = NULL;
    size_t count = mu_flags_list(flags, flag, &items);
    while (count > 0 && strcmp(items[count - 1], name) != 0) {
        count--;
    }
    return count > 0;
}

/* Marathon is the framework `apps`, with the api `marathon` and a port in front of it. */
static bool lacks_marathon(uint32_t command, const struct mu_flags *flags)
{
    return has_scheduler(command) && !options_lists(flags, "frameworks", "apps");
}

static bool lacks_frameworks(uint32_t command, const struct mu_flags *flags)
{
    const char *const *items = NULL;
    return is_master(command) && mu_flags_list(flags, "frameworks", &items) == 0;
}

void options_doubt(uint32_t command,
                   const struct mu_flags *flags,
                   struct mu_buf *warnings)
{
    static const char *const of_port[] = {
        "marathon_port",     "http_address",         "http",
        "http_realm",        "https_address",        "https_port",
        "ssl_keystore_path", "ssl_keystore_password"};
    bool lacks_port = is_master(command) && lacks_marathon(command, flags);
    for (size_t i = 0; i < MU_COUNT_OF(of_port) && lacks_port; i++) {
        if (mu_flags_is_set(flags, of_port[i])) {
            (void)mu_buf_printf(warnings,
                                "--%s has no effect: there is no Marathon port, because "
                                "--frameworks does not name apps\n",
                                of_port[i]);
        }
    }
    if (lacks_frameworks(command, flags) && mu_flags_is_set(flags, "app_registry")) {
        (void)mu_buf_puts(warnings,
                          "--app_registry has no effect: --frameworks is empty\n");
    }
}

/* The input of the check functions, and the place for their errors. */
struct check {
    uint32_t command;
    const struct mu_flags *flags;
    struct mu_buf *errors;
    bool failed;
};

__attribute__((format(printf, 2, 3))) static void
complain(struct check *c, const char *fmt, ...)
{
    char text[512];
    va_list ap;
    va_start(ap, fmt);
    (void)vsnprintf(text, sizeof(text), fmt, ap);
    va_end(ap);
    (void)mu_buf_printf(c->errors, "%s\n", text);
    c->failed = true;
}

/* ---- which plugins ---- */

/* Read the names of plugins from a list flag. Returns their number. */
static size_t
select_list(struct check *c, const char *flag, const char *out[OPTIONS_PLUGINS_MAX])
{
    const char *const *items = NULL;
    size_t count = mu_flags_list(c->flags, flag, &items);
    if (count == 0) {
        complain(c, "--%s: names no plugin", flag);
    }
    if (count > OPTIONS_PLUGINS_MAX) {
        complain(c, "--%s: more than %d plugins", flag, OPTIONS_PLUGINS_MAX);
        count = OPTIONS_PLUGINS_MAX;
    }
    for (size_t i = 0; i < count; i++) {
        out[i] = items[i];
        for (size_t k = 0; k < i; k++) {
            if (strcmp(items[i], items[k]) == 0) {
                complain(c, "--%s: '%s' is given twice", flag, items[i]);
            }
        }
    }
    return count;
}

const char *options_master_url(const struct mu_flags *flags)
{
    const char *master = mu_flags_string(flags, "master");
    return service->is_url(master) ? master : NULL;
}

static bool wants_service(const struct mu_flags *flags)
{
    return mu_flags_string(flags, service->flag) != NULL ||
           options_master_url(flags) != NULL;
}

static bool is_service_election(const char *plugin)
{
    return plugin != NULL && strcmp(plugin, service->election) == 0;
}

/* `muster scheduler` uses --zk for the election among app schedulers, and --master to
 * find the masters. */
static void select_for_scheduler(struct check *c, struct options_selection *out)
{
    bool has_url = mu_flags_string(c->flags, service->flag) != NULL;
    if (out->election == NULL) {
        out->election = has_url ? service->election : plugin_defaults.lone_election;
    }
    out->master_election =
        options_master_url(c->flags) != NULL ? service->election : NULL;
    out->app_registry = mu_flags_string(c->flags, "app_registry");
    if (out->app_registry == NULL) {
        out->app_registry = has_url ? service->registry : plugin_defaults.disk_registry;
    }
}

static void select_registries(const struct mu_flags *flags, struct options_selection *out)
{
    out->registry = mu_flags_string(flags, "registry");
    if (out->registry == NULL) {
        /* Other masters cannot read this master's disk. */
        out->registry = is_service_election(out->election)
                            ? service->registry
                            : plugin_defaults.disk_registry;
    }
    out->registry = defaults_registry_name(out->registry);
    out->app_registry = mu_flags_string(flags, "app_registry");
    if (out->app_registry == NULL) {
        /* The registry holds the only copy of the apps, so that copy must outlive the
         * master. If the master's registry is in memory and the masters share a
         * ZooKeeper, store the apps in ZooKeeper. */
        bool is_lost = strcmp(out->registry, plugin_defaults.memory_registry) == 0;
        out->app_registry = is_lost && is_service_election(out->election)
                                ? service->registry
                                : out->registry;
    }
}

/* The flag --mesos_v1 selects the plugin of the same name. That plugin does not depend on
 * --api, because a command line that names other plugins there expects /api/v1 too. */
static void select_apis(struct check *c, struct options_selection *out)
{
    static const char name[] = "mesos_v1";
    out->api_count = select_list(c, "api", out->apis);
    bool is_named = options_lists(c->flags, "api", name);
    bool is_on = mu_flags_bool(c->flags, name);
    if (is_on && !is_named) {
        out->apis[out->api_count++] = name;
    } else if (!is_on && is_named && mu_flags_is_set(c->flags, name)) {
        complain(c, "--no-%s: --api names this plugin; remove it there", name);
    }
}

/* The rest of the process knows only the plugin's own name. So the journal stays valid if
 * the operator changes the spelling. */
static void select_containerizers(struct check *c, struct options_selection *out)
{
    const char *name = plugin_defaults.native, *alias = plugin_defaults.native_alias;
    out->containerizer_count = select_list(c, "containerizers", out->containerizers);
    for (size_t i = 0; i < out->containerizer_count; i++) {
        if (strcmp(out->containerizers[i], alias) == 0) {
            out->containerizers[i] = name;
            out->is_native_equal = true;
        }
    }
    if (out->is_native_equal && options_lists(c->flags, "containerizers", name)) {
        complain(c, "--containerizers: '%s' and '%s' are the same plugin; keep one",
                 alias, name);
    }
}

int options_select(uint32_t command,
                   const struct mu_flags *flags,
                   struct options_selection *out,
                   struct mu_buf *errors)
{
    struct check c = {.command = command, .flags = flags, .errors = errors};
    *out = (struct options_selection){.plugin_dir = mu_flags_string(flags, "plugin_dir")};
    out->roles = options_roles(command);
    if (is_master(command) && lacks_marathon(command, flags)) {
        out->roles &= ~(uint32_t)MU_ROLE_SCHEDULER;
    }
    out->election = mu_flags_string(flags, "election");
    if (command == OPTIONS_SCHEDULER) {
        select_for_scheduler(&c, out);
    } else if (out->election == NULL && wants_service(flags)) {
        out->election = service->election;
    } else if (out->election == NULL && is_master(command)) {
        /* An agent with a fixed master needs no election. */
        out->election = plugin_defaults.lone_election;
    }
    if (is_master(command)) {
        select_registries(flags, out);
    }
    if (lacks_frameworks(command, flags)) {
        out->app_registry = NULL;
    } else if (has_scheduler(command)) {
        out->framework_count = select_list(&c, "frameworks", out->frameworks);
    }
    if (is_agent(command)) {
        select_containerizers(&c, out);
    }
    select_apis(&c, out);
    return c.failed ? MU_E_INVALID : 0;
}

/* ---- values ---- */

/* Return the normalized URL, which the caller frees. Return NULL if the flag is missing
 * or its value is invalid. */
static char *check_service_url(struct check *c, const char *flag)
{
    const char *url = mu_flags_string(c->flags, flag);
    char *out = NULL;
    struct mu_error err;
    if (url != NULL && service->normalise(url, &out, &err) < 0) {
        complain(c, "--%s: %s", flag, err.text);
    }
    return out;
}

/* Check --zk, and --master if it is a zk:// URL. */
static void check_service_urls(struct check *c)
{
    mu_auto_free char *zk = check_service_url(c, service->flag);
    mu_auto_free char *master =
        options_master_url(c->flags) == NULL ? NULL : check_service_url(c, "master");
    /* Both URLs are normalized, so they can be compared as strings. */
    bool is_same = zk == NULL || master == NULL || strcmp(zk, master) == 0;
    if (is_same && zk != NULL && master != NULL && c->command == OPTIONS_SCHEDULER) {
        complain(c,
                 "--master and --%s have the same path; the app schedulers need one of "
                 "their own, such as /marathon",
                 service->flag);
    } else if (!is_same && c->command != OPTIONS_SCHEDULER) {
        complain(c, "--master and --%s name different servers or paths; give one of them",
                 service->flag);
    }
}

static void check_ip(struct check *c, const char *flag)
{
    const char *ip = mu_flags_string(c->flags, flag);
    /* Large enough for an IPv4 or an IPv6 address. */
    struct in6_addr out;
    if (ip != NULL && uv_inet_pton(AF_INET, ip, &out) != 0 &&
        uv_inet_pton(AF_INET6, ip, &out) != 0) {
        complain(c, "--%s: '%s' is not an IP address", flag, ip);
    }
}

static const uint64_t year_ms = UINT64_C(365) * 24 * 3600 * 1000;

static void check_removals(struct check *c)
{
    struct mu_error err;
    uint32_t count = 0;
    uint64_t per_ms = 0;
    /* This only checks the values. core/process/master_role.c parses them again and uses
     * them. */
    const char *rate = mu_flags_string(c->flags, "agent_removal_rate_limit");
    if (rate != NULL && mu_parse_rate(rate, &count, &per_ms, &err) < 0) {
        complain(c, "--agent_removal_rate_limit: %s", err.text);
    } else if (per_ms > year_ms) {
        complain(c,
                 "--agent_removal_rate_limit: the duration in '%s' is longer than a year",
                 rate);
    }
    const char *limit = mu_flags_string(c->flags, "recovery_agent_removal_limit");
    if (mu_parse_percent(limit, &count, &err) < 0) {
        complain(c, "--recovery_agent_removal_limit: %s", err.text);
    }
}

/* A host that has lost its flags must not open its ports. A flag that is given, also as
 * false, is the operator's choice. */
static void check_security(struct check *c)
{
    const struct mu_flags *f = c->flags;
    if (!mu_flags_bool(f, "require_security")) {
        return;
    }
    const char *users = mu_flags_string(f, "http_credentials");
    bool has_pair = users != NULL && users[0] != '/'; /* all clients must then sign in */
    const struct {
        const char *flag;
        bool is_needed;
    } guards[] = {
        {"ssl_cert_file", !mu_flags_is_set(f, "ssl_enabled")},
        {"authenticate_http_readonly", !has_pair},
        {"authenticate_http_readwrite", !has_pair},
        {"authenticate_agents", is_master(c->command)},
    };
    MU_AUTO_BUF(missing, 200);
    for (size_t i = 0; i < MU_COUNT_OF(guards); i++) {
        if (guards[i].is_needed && !mu_flags_is_set(f, guards[i].flag)) {
            (void)mu_buf_printf(&missing, " --%s", guards[i].flag);
        }
    }
    if (missing.len > 0) {
        complain(c,
                 "this host belongs to a secure cluster, but would start open. These "
                 "flags are missing:%s. Put the lines of 'muster init' or 'join' back "
                 "into /etc/muster/%s.conf, or write require_security=false there",
                 mu_buf_str(&missing), options_command_name(c->command));
    }
}

static void check_weights(struct check *c)
{
    struct mu_error err;
    const char *weights = mu_flags_string(c->flags, "weights");
    if (weights != NULL && mu_role_weights_parse(weights, NULL, NULL, &err) < 0) {
        complain(c, "--weights: %s", err.text);
    }
}

static void check_agent(struct check *c)
{
    const char *text = mu_flags_string(c->flags, "resources");
    struct mu_resources resources = {0};
    struct mu_error err;
    uint32_t ppm;
    if (mu_parse_share(mu_flags_string(c->flags, "gc_disk_headroom"), &ppm, &err) < 0) {
        complain(c, "--gc_disk_headroom: %s", err.text);
    }
    mu_auto_free char *plain = NULL;
    if (text != NULL && (resources_json_to_text(text, &plain, &err) < 0 ||
                         mu_resources_parse(plain, "*", &resources, &err) < 0 ||
                         resources_json_disks(text, "*", &resources, &err) < 0)) {
        complain(c, "--resources: %s", err.text);
    }
    mu_resources_release(&resources);
}

static bool is_host_port(const char *text)
{
    /* An IPv6 address has colons too, so the port begins after the last colon. */
    const char *colon = strrchr(text, ':');
    uint64_t port = 0;
    return colon != NULL && colon != text && mu_parse_u64(colon + 1, &port, NULL) == 0 &&
           port >= 1 && port <= UINT16_MAX && strpbrk(text, "/@ \t") == NULL;
}

/* Convert "http://A:5050/, B:5050" to "A:5050,B:5050". Returns NULL if one of the parts
 * is not HOST:PORT. */
static char *read_masters(const char *text)
{
    MU_AUTO_BUF(out, 65536);
    bool is_good = true;
    while (is_good && *text != '\0') {
        text += strspn(text, ", \t\r\n");
        text += strncasecmp(text, "http://", 7) == 0 ? 7 : 0;
        size_t len = strcspn(text, ", \t\r\n");
        size_t host_len = len > 0 && text[len - 1] == '/' ? len - 1 : len;
        mu_auto_free char *one = mu_xstrndup(text, host_len);
        is_good = len == 0 || is_host_port(one);
        if (len > 0) {
            (void)mu_buf_printf(&out, "%s%s", out.len > 0 ? "," : "", one);
        }
        text += len;
    }
    return is_good && out.len > 0 ? mu_xstrdup(mu_buf_str(&out)) : NULL;
}

/* The fixed masters, or NULL if the election names the master. */
static char *resolve_fixed_master(struct check *c,
                                  const struct options_selection *plugins)
{
    const char *master = mu_flags_string(c->flags, "master");
    bool is_given = mu_flags_is_set(c->flags, "master");
    bool is_scheduler = c->command == OPTIONS_SCHEDULER;
    /* Only agents and schedulers have fixed masters. The default of an agent's --master
     * is used only if no election is chosen. */
    if ((c->command != OPTIONS_AGENT && !is_scheduler) || service->is_url(master) ||
        (!is_scheduler && plugins->election != NULL && !is_given)) {
        return NULL;
    }
    if (!is_scheduler && mu_flags_string(c->flags, service->flag) != NULL) {
        complain(c, "--master names one master and --%s an election; give one of them",
                 service->flag);
    }
    char *masters = read_masters(master);
    if (masters == NULL) {
        /* The value may be a mistyped zk:// URL, which can contain a secret. */
        bool may_be_secret = strchr(master, '@') != NULL;
        complain(c, "--master: '%s' is neither HOST:PORT,... nor %s",
                 may_be_secret ? "***" : master, service->form);
    }
    return masters;
}

/* An agent always needs a directory. A master needs one for the default registry. With a
 * written --registry, a missing --work_dir is more likely a mistake. */
static void choose_work_dir(struct check *c, struct options *o)
{
    const struct default_dir_env env = default_dir_env();
    struct mu_error err = {0};
    o->has_default_state = is_master(c->command) &&
                           !mu_flags_is_set(c->flags, "registry") &&
                           !is_service_election(o->plugins.election);
    if (is_agent(c->command)) {
        o->work_dir = default_dir_prepare(&env, &err);
    } else if (o->has_default_state) {
        o->work_dir = default_dir_of_master(&env, o->master_port, &err);
    }
    if (o->work_dir == NULL && err.code != 0) {
        complain(c, "%s", err.text);
    }
}

static void resolve_work_dir(struct check *c, struct options *o)
{
    const char *given = mu_flags_string(c->flags, "work_dir");
    if (is_agent(c->command)) {
        /* Tasks of other users must reach their files, and must not change the agent's.
         * So an agent's files get the modes that the code names. */
        (void)umask(022);
    }
    if (given == NULL) {
        choose_work_dir(c, o);
        return;
    }
    if (given[0] == '\0') {
        complain(c, "--work_dir: is empty");
        return;
    }
    /* The plugin host (struct mu_host) and the plugins need an absolute path. */
    o->work_dir = file_absolute(given);
    struct mu_error err;
    if (file_prepare_dir(o->work_dir, &err) < 0) {
        complain(c, "--work_dir: %s", err.text);
    }
}

/* ---- addresses ---- */

/* Run the command and read the address that it prints, as Mesos does. Returns NULL if the
 * command fails or prints no address. */
static char *discover_ip(struct check *c, const char *command)
{
    char ip[INET6_ADDRSTRLEN + 2] = "";
    /* NOLINTNEXTLINE(cert-env33-c): the flag's value is a shell command */
    FILE *out = popen(command, "re");
    if (out != NULL) {
        size_t len = fread(ip, 1, sizeof(ip) - 1, out);
        ip[len] = '\0';
        ip[strcspn(ip, " \t\r\n")] = '\0';
    }
    int status = out == NULL ? -1 : pclose(out);
    struct in6_addr address;
    if (status != 0 || (uv_inet_pton(AF_INET, ip, &address) != 0 &&
                        uv_inet_pton(AF_INET6, ip, &address) != 0)) {
        complain(c, "--ip_discovery_command: '%s' %s", command,
                 status != 0 ? "has failed" : "does not print an IP address");
        return NULL;
    }
    return mu_xstrdup(ip);
}

/* A daemon that serves only its own machine must still listen where it advertises. */
static const char *default_listen_ip(const struct check *c, const struct options *o)
{
    const char *advertised = mu_flags_string(c->flags, "advertise_ip");
    bool needs_all = advertised != NULL && strcmp(advertised, "127.0.0.1") != 0;
    return o->serves_own_machine && !needs_all ? "127.0.0.1" : "0.0.0.0";
}

static void resolve_listen_ips(struct check *c, struct options *o)
{
    check_ip(c, "ip");
    const char *command = mu_flags_string(c->flags, "ip_discovery_command");
    if (command != NULL && mu_flags_is_set(c->flags, "ip")) {
        complain(
            c,
            "--ip and --ip_discovery_command cannot be used together; give one of them");
    } else if (command != NULL) {
        o->listen_ip = discover_ip(c, command);
    }
    /* After an error, continue with --ip, so that the user sees all mistakes at once. */
    if (o->listen_ip == NULL) {
        const char *ip = mu_flags_string(c->flags, "ip");
        o->listen_ip = mu_xstrdup(ip != NULL ? ip : default_listen_ip(c, o));
    }
    const char *marathons = NULL;
    if (has_scheduler(c->command)) {
        check_ip(c, "http_address");
        check_ip(c, "https_address");
        marathons = mu_flags_string(c->flags, "http_address");
    }
    o->marathon_ip = mu_xstrdup(marathons != NULL ? marathons : o->listen_ip);
}

/* Return 0 for a value that is not a valid port. options_check_ranges() has already
 * reported such a value. */
static uint16_t port_of(const struct check *c, const char *flag)
{
    int64_t port = mu_flags_int(c->flags, flag);
    return port < 0 || port > UINT16_MAX ? 0 : (uint16_t)port;
}

/* With a loopback address, the name is "localhost", because the system's host name may
 * resolve to an address at which this process does not listen. But constraints and
 * volumes name an agent's host. So an agent has the same name with and without passwords.
 */
static bool is_named_localhost(const struct check *c, const struct options *o)
{
    bool has_default_ip = !mu_flags_is_set(c->flags, "ip") &&
                          !mu_flags_is_set(c->flags, "ip_discovery_command") &&
                          !mu_flags_is_set(c->flags, "advertise_ip");
    mu_auto_free char *ip = c->command == OPTIONS_AGENT && has_default_ip
                                ? host_address_find()
                                : mu_xstrdup(o->advertise_ip);
    return host_address_is_loopback(ip);
}

/* Find the addresses to listen on, and the addresses to advertise to other hosts. */
static void resolve_addresses(struct check *c, struct options *o)
{
    resolve_listen_ips(c, o);
    check_ip(c, "advertise_ip");
    const char *told = mu_flags_string(c->flags, "advertise_ip");
    /* 0.0.0.0 means every address of this host. Other hosts cannot connect to it. */
    if (told == NULL && !host_address_is_any(o->listen_ip)) {
        told = o->listen_ip;
    }
    o->advertise_ip = told != NULL ? mu_xstrdup(told) : host_address_find();
    const char *hostname = mu_flags_string(c->flags, "hostname");
    char system_name[UV_MAXHOSTNAMESIZE] = "localhost";
    size_t size = sizeof(system_name);
    if (hostname != NULL && hostname[0] == '\0') {
        complain(c, "--hostname: is empty");
    }
    /* As in Mesos, --no-hostname_lookup makes the IP address the hostname. */
    if (hostname == NULL && !mu_flags_bool(c->flags, "hostname_lookup")) {
        hostname = o->advertise_ip;
    } else if (hostname == NULL) {
        if (!is_named_localhost(c, o)) {
            /* after an error, the name stays "localhost" */
            (void)uv_os_gethostname(system_name, &size);
        }
        hostname = system_name;
    }
    o->hostname = mu_xstrdup(hostname);
    if (is_master(c->command)) {
        o->master_port = port_of(c, "port");
    }
    if (has_scheduler(c->command)) {
        o->marathon_port = port_of(c, "marathon_port");
    }
    if (mu_flags_is_set(c->flags, "advertise_port")) {
        o->advertise_port = port_of(c, "advertise_port");
    }
    if (is_agent(c->command)) {
        /* In `muster local`, --port belongs to the master. */
        o->agent_port = port_of(c, is_master(c->command) ? "agent_port" : "port");
    }
}

static void resolve_log(struct check *c, struct options *o)
{
    const char *level = mu_flags_string(c->flags, "logging_level");
    /* After an error, the level stays INFO. */
    o->log_level = MU_INFO;
    if (rt_log_level_parse(level, &o->log_level) < 0) {
        complain(c,
                 "--logging_level: '%s' is not one of ERROR, WARNING, INFO, DEBUG, TRACE",
                 level);
    }
    o->is_quiet = mu_flags_bool(c->flags, "quiet");
    const char *dir = mu_flags_string(c->flags, "log_dir");
    if (dir != NULL) {
        struct mu_error err;
        mu_auto_free char *absolute = file_absolute(dir);
        if (file_prepare_dir(absolute, &err) < 0) {
            complain(c, "--log_dir: %s", err.text);
        }
        o->log_file =
            mu_xasprintf("%s/muster-%s.log", absolute, options_command_name(c->command));
    }
    const char *format = mu_flags_string(c->flags, "log_format");
    o->log_json = strcmp(format, "json") == 0;
    if (!o->log_json && strcmp(format, "text") != 0) {
        complain(c, "--log_format: '%s' is neither text nor json", format);
    }
}

int options_resolve(uint32_t command,
                    const struct mu_flags *flags,
                    struct options *out,
                    struct mu_buf *errors)
{
    struct check c = {.command = command, .flags = flags, .errors = errors};
    *out = (struct options){.command = command, .flags = flags};
    /* Continue after each mistake, so that the user sees all mistakes at once. */
    c.failed = options_select(command, flags, &out->plugins, errors) < 0;
    out->roles = out->plugins.roles;
    out->serves_own_machine =
        !passwords_are_given(command, flags) && !passwords_are_optional(flags);
    c.failed = !options_check_ranges(command, flags, errors) || c.failed;
    check_service_urls(&c);
    check_security(&c);
    if (is_master(command)) {
        check_removals(&c);
        check_weights(&c);
    }
    if (is_agent(command)) {
        check_agent(&c);
    }
    out->master = resolve_fixed_master(&c, &out->plugins);
    resolve_log(&c, out);
    resolve_addresses(&c, out);
    resolve_work_dir(&c, out);
    return c.failed ? MU_E_INVALID : 0;
}

void options_release(struct options *o)
{
    free(o->work_dir);
    free(o->listen_ip);
    free(o->marathon_ip);
    free(o->master);
    free(o->log_file);
    free(o->advertise_ip);
    free(o->hostname);
    *o = (struct options){0};
}
