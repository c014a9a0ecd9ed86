/* See local.h. */
#include "cli/host/local.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <unistd.h>

#include <muster/task.h>

#include "base/alloc.h"
#include "base/parse.h"
#include "cli/connection/client.h"
#include "cli/connection/host_config.h"
#include "cli/exit_status.h"
#include "cli/host/systemctl.h"
#include "cli/session.h"
#include "os/beyond_posix.h"
#include "system/file.h"
#include "system/floating_mark.h"

static const char *const roles[] = {"master", "agent"};

static char *path_of(const char *name)
{
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): the commands for users have one thread */
    const char *root = getenv("MUSTER_CONFIG_ROOT"); /* for tests */
    return mu_xasprintf("%s%s", root != NULL ? root : "", name);
}

void cli_local_init(struct cli_local *h, struct cli_session *s)
{
    const char *dir = cli_value(&s->args, CLI_DIR);
    *h = (struct cli_local){
        .s = s, .config = dir != NULL ? mu_xstrdup(dir) : path_of("/etc/muster")};
    h->secure = mu_xasprintf("%s/secure", h->config);
}

void cli_local_release(struct cli_local *h)
{
    free(h->config);
    free(h->secure);
    json_decref(h->flags[CLI_MASTER]);
    json_decref(h->flags[CLI_AGENT]);
}

bool cli_local_has(const struct cli_local *h, const char *name)
{
    mu_auto_free char *path = mu_xasprintf("%s/%s", h->secure, name);
    return access(path, F_OK) == 0;
}

const char *cli_local_unit(enum cli_role role)
{
    return role == CLI_MASTER ? "muster-master" : "muster-agent";
}

bool cli_local_runs(const char *unit)
{
    mu_auto_free char *pid = NULL;
    return cli_unit_property(unit, "MainPID", &pid, NULL) == 0 && strcmp(pid, "0") != 0;
}

/* ---- flags ---- */

/* Flags have many sources. The package's script `start` knows them all, so ask it. */
void cli_local_read_flags(struct cli_local *h, enum cli_role role)
{
    struct mu_error err;
    mu_auto_free char *root = path_of("");
    mu_auto_free char *variable = mu_xasprintf("MUSTER_CONFIG_ROOT=%s", root);
    mu_auto_free char *start = path_of("/usr/lib/muster/start");
    mu_auto_free char *text = NULL;
    const char *const argv[] = {"env", "-i", variable, start, roles[role], "print", NULL};
    if (cli_program_run(argv, &text, &err) < 0) {
        cli_local_lack(h, "Muster's package cannot read the %s's flags: %s", roles[role],
                       err.text);
    }
    json_decref(h->flags[role]);
    h->flags[role] = json_object();
    for (char *rest = text; rest != NULL;) {
        char *value = os_split(&rest, "\n");
        const char *name = os_split(&value, "=");
        mu_auto_free char *in_file = NULL;
        if (value != NULL && strncmp(value, "file://", 7) == 0 &&
            file_read_text(value + 7, 4096, &in_file, NULL) == 0) {
            value = in_file;
        }
        json_object_set_new(h->flags[role], name, json_string(value));
    }
}

const char *cli_local_flag(const struct cli_local *h,
                           enum cli_role role,
                           const char *name,
                           const char *otherwise)
{
    const char *value = json_string_value(json_object_get(h->flags[role], name));
    return value != NULL && value[0] != '\0' ? value : otherwise;
}

bool cli_local_has_package(void)
{
    mu_auto_free char *start = path_of("/usr/lib/muster/start");
    return access(start, X_OK) == 0;
}

bool cli_local_had_master(const struct cli_local *h)
{
    /* Read the flags anew, because a command without --start has not done so. */
    struct cli_local fresh = {.s = h->s};
    if (cli_local_has_package()) {
        cli_local_read_flags(&fresh, CLI_MASTER);
    }
    mu_auto_free char *usual = path_of("/var/lib/muster/master");
    bool has_dir =
        access(cli_local_flag(&fresh, CLI_MASTER, "work_dir", usual), F_OK) == 0;
    cli_local_release(&fresh);
    return has_dir || fresh.has_lacks;
}

static uint32_t
port_of(const struct cli_local *h, enum cli_role role, const char *flag, uint32_t usual)
{
    uint64_t port = 0;
    /* The service itself refuses a value that is no number. */
    return mu_parse_u64(cli_local_flag(h, role, flag, ""), &port, NULL) == 0
               ? (uint32_t)port
               : usual;
}

uint32_t cli_local_port(const struct cli_local *h, enum cli_role role)
{
    return port_of(h, role, "port", role == CLI_MASTER ? 5050 : 5051);
}

const char *
cli_local_ip(const struct cli_local *h, enum cli_role role, const char *otherwise)
{
    const char *ip = cli_local_flag(h, role, "ip", "::");
    return strcmp(ip, "0.0.0.0") == 0 || strcmp(ip, "::") == 0 ? otherwise : ip;
}

char *cli_local_endpoint(const char *host, uint32_t port)
{
    return mu_xasprintf(strchr(host, ':') != NULL ? "[%s]:%u" : "%s:%u", host, port);
}

/* ---- names ---- */

static void add(struct mu_strings *out, const char *name)
{
    for (size_t i = 0; i < out->count; i++) {
        if (strcmp(out->v[i], name) == 0) {
            return;
        }
    }
    mu_strings_add(out, name);
}

/* The full name comes first, because other hosts can use it everywhere. */
static void add_own_names(struct mu_strings *out)
{
    char name[NI_MAXHOST] = "";
    if (gethostname(name, sizeof(name) - 1) < 0) {
        return;
    }
    const struct addrinfo hints = {.ai_flags = AI_CANONNAME, .ai_family = AF_UNSPEC};
    struct addrinfo *found = NULL;
    if (getaddrinfo(name, NULL, &hints, &found) == 0) {
        if (found->ai_canonname != NULL) {
            add(out, found->ai_canonname);
        }
        freeaddrinfo(found);
    }
    add(out, name);
}

static void add_addresses(struct mu_strings *out)
{
    struct ifaddrs *all = NULL;
    if (os_addresses_get(&all) < 0) {
        return;
    }
    for (const struct ifaddrs *i = all; i != NULL; i = i->ifa_next) {
        int family = i->ifa_addr != NULL ? i->ifa_addr->sa_family : AF_UNSPEC;
        socklen_t size = family == AF_INET    ? sizeof(struct sockaddr_in)
                         : family == AF_INET6 ? sizeof(struct sockaddr_in6)
                                              : 0;
        char text[NI_MAXHOST];
        if (size != 0 && !floating_is_marked(i) &&
            getnameinfo(i->ifa_addr, size, text, sizeof(text), NULL, 0, NI_NUMERICHOST) ==
                0 &&
            strchr(text, '%') == NULL) { /* fe80::1%eth0 */
            add(out, text);
        }
    }
    os_addresses_free(all);
}

void cli_local_names(const struct cli_local *h, struct mu_strings *out)
{
    add_own_names(out);
    add(out, "localhost");
    add(out, "127.0.0.1");
    add(out, "::1");
    add_addresses(out);
    for (enum cli_role role = CLI_MASTER; role <= CLI_AGENT; role++) {
        add(out, cli_local_flag(h, role, "advertise_ip", "localhost"));
        add(out, cli_local_flag(h, role, "hostname", "localhost"));
    }
}

/* ---- checks ---- */

void cli_local_lack(struct cli_local *h, const char *fmt, ...)
{
    char text[1024];
    va_list values;
    va_start(values, fmt);
    (void)vsnprintf(text, sizeof(text), fmt, values); /* a long text may be cut */
    va_end(values);
    if (!h->has_lacks) {
        cli_error(h->s, "This host is not ready:");
    }
    h->has_lacks = true;
    cli_hint(h->s, "  - %s", text);
}

int cli_local_verdict(const struct cli_local *h)
{
    if (h->has_lacks) {
        cli_hint(h->s, "Nothing was changed. Run the command again afterwards.");
    }
    return h->has_lacks ? CLI_FAILED : CLI_DONE;
}

/* Returns 0 if a server could listen there, or else an errno code. */
static int try_port(const char *address, uint32_t port)
{
    const struct addrinfo hints = {.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV,
                                   .ai_socktype = SOCK_STREAM};
    struct addrinfo *a = NULL;
    mu_auto_free char *service = mu_xasprintf("%u", port);
    if (getaddrinfo(address, service, &hints, &a) != 0) {
        return EINVAL;
    }
    const int on = 1;
    int fd = socket(a->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    int rc = fd < 0 || setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) < 0 ||
                     bind(fd, a->ai_addr, a->ai_addrlen) < 0
                 ? errno
                 : 0;
    (void)close(fd); /* nothing was written */
    freeaddrinfo(a);
    return rc;
}

/* `other_way` continues the sentence of the remedy. It may be empty. */
static void check_port(struct cli_local *h,
                       const char *unit,
                       const char *address,
                       uint32_t port,
                       const char *other_way)
{
    if (try_port(address, port) == EADDRINUSE && !cli_local_runs(unit)) {
        cli_local_lack(h,
                       "Port %u is in use, and %s needs it. 'ss -ltnp sport = %u' shows "
                       "the process. Stop it%s.",
                       port, unit, port, other_way);
    }
}

static void check_unit(struct cli_local *h, const char *unit)
{
    mu_auto_free char *state = NULL;
    if (cli_unit_property(unit, "LoadState", &state, NULL) == 0 &&
        strcmp(state, "loaded") != 0) {
        cli_local_lack(h, "The unit %s is %s. %s", unit, state,
                       strcmp(state, "masked") == 0 ? "Use 'systemctl unmask'."
                                                    : "Install Muster's package.");
    }
}

/* A drop-in of the unit can give flags too. */
static bool has_own_zookeeper(const struct cli_local *h)
{
    mu_auto_free char *unit = NULL;
    return cli_local_flag(h, CLI_MASTER, "zk", NULL) != NULL ||
           (cli_unit_property("muster-master", "Environment,ExecStart", &unit, NULL) ==
                0 &&
            (strstr(unit, " --zk=") != NULL || strstr(unit, "MUSTER_ZK=") != NULL ||
             strstr(unit, "MESOS_ZK=") != NULL));
}

void cli_local_check_services(struct cli_local *h, enum cli_role role)
{
    struct mu_error err;
    mu_auto_free char *config = path_of("/etc/muster");
    mu_auto_free char *state = NULL;
    if (geteuid() != 0) {
        cli_local_lack(h, "Only root can start services. Use sudo.");
    }
    if (strcmp(h->config, config) != 0) {
        cli_local_lack(h, "The services read %s, so leave out --dir.", config);
    }
    if (cli_unit_property("muster-agent", "LoadState", &state, &err) < 0) {
        cli_local_lack(h, "systemd does not respond: %s", err.text);
    }
    for (enum cli_role r = role; r <= CLI_AGENT; r++) {
        check_unit(h, cli_local_unit(r));
        cli_local_read_flags(h, r);
        check_port(h, cli_local_unit(r), cli_local_ip(h, r, "0.0.0.0"),
                   cli_local_port(h, r),
                   r == CLI_MASTER ? ", or set another port in master.conf"
                                   : ", or set another port in agent.conf");
    }
    if (role == CLI_AGENT) {
        return;
    }
    if (!h->gets_one_port && !cli_host_has_one_port()) {
        check_port(h, "muster-master", cli_local_ip(h, role, "0.0.0.0"),
                   port_of(h, role, "marathon_port", 8080),
                   ", or leave the port to it: 'muster init --start --one-port' in a new "
                   "cluster, or 'muster master one-port on' on a master");
    }
    if (has_own_zookeeper(h)) {
        cli_local_lack(h,
                       "The master is configured for your own ZooKeeper (the flag zk, "
                       "%s/zk or /etc/mesos/zk), which may hold its cluster's state. "
                       "Muster never moves such a master to another one. See "
                       "/usr/share/doc/muster/docs/how-to/own-zookeeper.md.",
                       h->config);
    }
}

/* A master with TLS does not answer a plain request with 200. */
static bool is_open_master(struct cli_session *s, const char *masters)
{
    struct cli_client *client = NULL;
    struct cli_answer answer = {0};
    struct mu_error err;
    bool is_open = cli_client_create(masters, NULL, &s->interrupt, &client, &err) == 0 &&
                   cli_client_peek(client, "/health", &answer, &err) == 0 &&
                   answer.status == 200;
    mu_buf_release(&answer.body);
    cli_client_destroy(client);
    return is_open;
}

void cli_local_check_agent(struct cli_local *h)
{
    const char *masters = cli_local_flag(h, CLI_AGENT, "master", "");
    if (!cli_local_has(h, "host.pem") && cli_local_runs("muster-agent") &&
        (strstr(masters, "zk://") != NULL || is_open_master(h->s, masters))) {
        cli_local_lack(h,
                       "The agent works for another cluster. Take it out there with "
                       "'muster node remove', and stop it: systemctl stop muster-agent");
    }
}

void cli_local_check_zookeeper(struct cli_local *h, const char *address)
{
    static const char unit[] = "muster-zookeeper";
    static const char *const java[] = {"java", "-version", NULL};
    static const char *const needed[][2] = {{"registry", "replicated_log"},
                                            {"app_registry", "replicated_log"},
                                            {"election", "zk"}};
    mu_auto_free char *jar = path_of("/usr/share/java/zookeeper.jar");
    if (access(jar, R_OK) < 0 || cli_program_run(java, NULL, NULL) < 0) {
        cli_local_lack(h,
                       "Several masters need ZooKeeper and Java: apt install zookeeper");
    }
    check_unit(h, unit);
    /* Behind NAT, ZooKeeper listens on all addresses. */
    const char *inner = try_port(address, 0) == 0 ? address : "0.0.0.0";
    check_port(h, unit, "127.0.0.1", 2181, "");
    check_port(h, unit, inner, 2888, "");
    check_port(h, unit, inner, 3888, "");
    for (size_t i = 0; i < MU_COUNT_OF(needed); i++) {
        const char *value = cli_local_flag(h, CLI_MASTER, needed[i][0], needed[i][1]);
        if (strcmp(value, needed[i][1]) != 0) {
            cli_local_lack(h,
                           "The master has %s=%s, but several masters need %s. 'muster "
                           "backup' carries a cluster's state to another registry.",
                           needed[i][0], value, needed[i][1]);
        }
    }
}

/* ---- texts ---- */

bool cli_local_has_program(const char *program, const char *word)
{
    return cli_program_run((const char *const[]){program, word, NULL}, NULL, NULL) !=
           -ENOENT;
}

static void warn_of_missing_programs(const struct cli_local *h)
{
    static const char *const module[] = {"modprobe", "--dry-run", "wireguard", NULL};
    bool has_module = access("/sys/module/wireguard", F_OK) == 0 ||
                      cli_program_run(module, NULL, NULL) == 0;
    bool has_plugins =
        cli_local_flag(h, CLI_AGENT, "network_cni_plugins_dir", NULL) != NULL ||
        access("/usr/lib/cni/ptp", X_OK) == 0 || access("/opt/cni/bin/ptp", X_OK) == 0;
    mu_auto_free char *packages = mu_xasprintf(
        "%s%s%s%s", cli_local_has_program("ip", "-Version") ? "" : " iproute2",
        cli_local_has_program("wg", "--version") ? "" : " wireguard-tools",
        has_module || cli_local_has_program("wireguard-go", "--version")
            ? ""
            : " wireguard-go",
        has_plugins ? "" : " containernetworking-plugins");
    if (packages[0] != '\0') {
        cli_hint(h->s,
                 "Warning: The private network needs more on this host: apt install%s",
                 packages);
    }
    if (!has_module && access("/dev/net/tun", F_OK) < 0) {
        cli_hint(h->s, "Warning: The private network needs the kernel's module "
                       "wireguard, or /dev/net/tun.");
    }
}

/* Does the agent listen there, or its HAProxy, which runs below the work_dir? */
static bool is_agents_port(const struct cli_local *h, uint32_t port)
{
    mu_auto_free char *filter = mu_xasprintf("sport = :%u", port);
    mu_auto_free char *agent = NULL;
    mu_auto_free char *sockets = NULL;
    const char *const list[] = {"ss", "-Hltnp", filter, NULL};
    if (cli_unit_property("muster-agent", "MainPID", &agent, NULL) < 0 ||
        cli_program_run(list, &sockets, NULL) < 0) {
        return false;
    }
    mu_auto_free char *work_dir =
        realpath(cli_local_flag(h, CLI_AGENT, "work_dir", ""), NULL);
    for (const char *at = sockets; (at = strstr(at, "pid=")) != NULL;) {
        at += strlen("pid=");
        mu_auto_free char *pid = mu_xstrndup(at, strspn(at, "0123456789"));
        mu_auto_free char *link = mu_xasprintf("/proc/%s/cwd", pid);
        mu_auto_free char *dir = realpath(link, NULL);
        if (strcmp(pid, agent) == 0 || (dir != NULL && work_dir != NULL &&
                                        strncmp(dir, work_dir, strlen(work_dir)) == 0)) {
            return true;
        }
    }
    return sockets[0] == '\0'; /* the agent has only tried the port */
}

void cli_local_describe_gateway(struct cli_local *h)
{
    static const struct {
        const char *flag, *use;
        uint32_t port;
    } ports[] = {{"gateway_http_port", "HTTP", 80}, {"gateway_https_port", "HTTPS", 443}};
    cli_local_read_flags(h, CLI_AGENT); /* the command may have switched the gateway on */
    const char *wish = cli_local_flag(h, CLI_AGENT, "gateway", "false");
    if (strcasecmp(wish, "true") != 0 && strcmp(wish, "1") != 0) {
        return;
    }
    const char *ip = cli_local_flag(h, CLI_AGENT, "gateway_ip", "0.0.0.0");
    for (size_t i = 0; i < MU_COUNT_OF(ports); i++) {
        uint32_t port = port_of(h, CLI_AGENT, ports[i].flag, ports[i].port);
        if (try_port(ip, port) == EADDRINUSE && !is_agents_port(h, port)) {
            cli_hint(h->s,
                     "Warning: Port %u is in use, so this host's gateway cannot serve "
                     "%s. 'ss -ltnp sport = %u' shows the process. Stop it, and the "
                     "gateway takes the port by itself. Or write another %s into "
                     "%s/agent.conf, and restart muster-agent.",
                     port, ports[i].use, port, ports[i].flag, h->config);
        }
    }
}

void cli_local_describe_network(const struct cli_local *h, bool is_first_host)
{
    for (enum cli_role role = CLI_MASTER; role <= CLI_AGENT; role++) {
        const char *wish = cli_local_flag(h, role, "private_network", "");
        if (strcasecmp(wish, "false") == 0 || strcmp(wish, "0") == 0) {
            return;
        }
    }
    /* Without the package, the flags are unknown. */
    const char *unless = h->flags[CLI_AGENT] == NULL ? " (the default)" : "";
    if (!h->s->wants_json) {
        cli_say(h->s,
                "For the private network, open UDP port %u%s between all hosts. 'muster "
                "network check' tries it.",
                port_of(h, CLI_AGENT, "private_port", 61820), unless);
    }
    if (!h->s->wants_json && is_first_host) {
        cli_say(h->s,
                "Its tasks get addresses of %s%s. If your own network has those, set "
                "private_range in %s/master.conf.",
                cli_local_flag(h, CLI_MASTER, "private_range", "10.56.0.0/13"), unless,
                h->config);
    }
    warn_of_missing_programs(h);
}

/* The package's master has another directory than one without --work_dir, and would start
 * without the apps. */
static void say_where_state_is(const struct cli_local *h)
{
    static const struct {
        const char *command, *dir;
    } bare[] = {{"master", "/var/lib/muster/master-5050"},
                {"local", "/var/lib/muster/agent"}};
    for (size_t i = 0; i < MU_COUNT_OF(bare); i++) {
        mu_auto_free char *lock = mu_xasprintf("%s/master.lock", bare[i].dir);
        if (access(lock, F_OK) == 0) {
            cli_say(h->s,
                    "'muster %s' has stored a cluster in %s. To keep its apps, start it "
                    "again instead of any other master:",
                    bare[i].command, bare[i].dir);
            cli_say(h->s, "  muster %s $(sed -n 's/^[a-z]/--&/p' %s/master.conf)",
                    bare[i].command, h->config);
        }
    }
}

/* The systemd services of the package read their flags from h->config. A user who
 * starts the process by hand must pass the flags on the command line. */
void cli_local_say_how_to_start(const struct cli_local *h,
                                bool has_master,
                                bool has_agent)
{
    struct cli_session *s = h->s;
    bool has_both = has_master && has_agent;
    const char *services = has_both     ? "muster-master muster-agent"
                           : has_master ? "muster-master"
                                        : "muster-agent";
    cli_say(s, has_both ? "Start the master and the agent with the package's services:"
                        : "Start it with the package's service:");
    cli_say(s, "  systemctl enable %s", services);
    cli_say(s, "  systemctl restart %s", services);
    cli_say(s, "Or by hand:");
    if (has_master) {
        cli_say(
            s, "  muster master --work_dir=DIR $(sed -n 's/^[a-z]/--&/p' %s/master.conf)",
            h->config);
    }
    if (has_agent) {
        /* The first host's agent.conf names no master. The service finds it by itself. */
        cli_say(s,
                "  muster agent --work_dir=%s $(sed -n 's/^[a-z]/--&/p' %s/agent.conf)",
                has_both ? "DIR2 --master=127.0.0.1:5050" : "DIR", h->config);
    }
    if (has_master) {
        say_where_state_is(h);
    }
}

int cli_local_report(struct cli_session *s, int status, const struct mu_error *err)
{
    cli_error(s, "%s", err->text);
    if (status == -EACCES || status == -EPERM) {
        cli_hint(s, "Run this as root, or choose another directory with --dir.");
    }
    if (status == -EEXIST) {
        cli_hint(s, "'muster agent token HOST' invites another host to that cluster. To "
                    "leave the cluster, stop the services and delete this directory. On "
                    "a master, it holds the key of the secrets.");
    }
    return status == -EEXIST || status == MU_E_EXISTS ? CLI_CONFLICT : CLI_FAILED;
}
