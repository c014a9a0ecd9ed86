/* See init.h. */
#include "cli/host/init.h"

#include <errno.h>
#include <netdb.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <muster/task.h>

#include "base/alloc.h"
#include "cli/exit_status.h"
#include "cli/host/address.h"
#include "cli/host/local.h"
#include "cli/host/runtime.h"
#include "cli/host/systemctl.h"
#include "cli/host/units.h"
#include "cli/masters/one_port.h"
#include "cli/session.h"
#include "join/as_owner.h"
#include "join/authority.h"
#include "join/header_limit.h"
#include "join/join_tokens.h"
#include "join/one_port.h"
#include "join/roster_dir.h"
#include "join/secure_dir.h"
#include "system/clock.h"

/* ---- the master's address ---- */

/* A master keeps its address while others know it by that. */
static void check_listed(struct cli_local *h,
                         const struct roster *r,
                         uint32_t id,
                         const char *address)
{
    const struct roster_member *own = roster_get(r, id);
    if (own != NULL && r->count > 1 && strcmp(own->address, address) != 0) {
        cli_local_lack(h,
                       "The other masters know this one at %s. To change that, run "
                       "'muster master token %s' on one of them, and its join here with "
                       "--replace=%s --address=%s.",
                       own->address, own->host, own->host, address);
    }
}

/* Put the address into the roster of the only master. ZooKeeper's data names the old one,
 * and a new epoch discards that data. The cluster's state is in the log. */
static int relist(const struct cli_local *h, const char *address, struct mu_error *err)
{
    __attribute__((cleanup(roster_release))) struct roster r = {0};
    uint32_t id = 0;
    int status = roster_dir_read(h->secure, &r, &id, err);
    if (status < 0 || id == 0) {
        return status == -ENOENT ? 0 : status;
    }
    if (strcmp(roster_get(&r, id)->address, address) == 0) {
        /* An earlier run may have ended between the roster and the services' files. */
        return roster_dir_install(h->secure, &r, err);
    }
    if (r.count > 1) {
        return mu_fail(err, MU_E_CONFLICT, "another master has joined meanwhile");
    }
    status = cli_systemctl("stop", "muster-master", err);
    status = status < 0 ? status : cli_systemctl("stop", "muster-zookeeper", err);
    mu_text_set(&r.members[0].address, address);
    r.epoch++;
    return status < 0 ? status : roster_dir_install(h->secure, &r, err);
}

/* Is this host the only one that the cluster knows? */
static bool is_alone(const struct cli_local *h)
{
    json_auto_t *answer = cli_units_ask(h, "/muster/nodes");
    return answer != NULL && json_array_size(json_object_get(answer, "nodes")) <= 1;
}

static void warn_of_two_addresses(const struct cli_local *h, const char *address)
{
    mu_auto_free char *agents = cli_address_of(h, CLI_AGENT);
    if (cli_address_is_ip(address) && strcmp(agents, address) != 0) {
        cli_hint(h->s,
                 "Warning: The tunnel and moves of volumes reach this host at %s. To use "
                 "%s for them too: muster init --start --address=%s",
                 agents, address, address);
    }
}

/* ---- tokens ---- */

static int make_token(const struct cli_local *h,
                      const char *host,
                      bool is_master,
                      char out[JOIN_TOKEN_TEXT_SIZE],
                      struct mu_error *err)
{
    char fingerprint[AUTHORITY_FINGERPRINT_SIZE];
    mu_auto_free char *name = mu_xstrdup(host);
    mu_auto_free char *tokens = mu_xasprintf("%s/tokens", h->secure);
    mu_auto_free char *ca = NULL;
    const struct join_invitation invitation = {.host = name,
                                               .is_master = is_master,
                                               .is_no_gateway =
                                                   cli_has(&h->s->args, CLI_NO_GATEWAY)};
    int status = secure_dir_read(h->secure, "ca.pem", &ca, err);
    status = status < 0 ? status : authority_fingerprint(ca, fingerprint, err);
    AS_OWNER_OF(h->secure);
    return status < 0 ? status
                      : join_token_make(tokens, &invitation, fingerprint,
                                        rt_clock_wall_ms() / 1000, out, err);
}

/* The address at which `host` reaches the only master of a managed cluster. Fresh hosts
 * cannot resolve each other's names, so this is never a name. */
static char *choose_address(struct cli_local *h, const char *host)
{
    char *address = cli_address_chosen(h);
    address = address != NULL ? address : cli_address_towards(host);
    if (address == NULL) {
        /* The master has chosen the interface with the default route. */
        json_auto_t *status = cli_units_ask(h, "/muster/status");
        const json_t *master = json_array_get(json_object_get(status, "masters"), 0);
        const char *ip = json_string_value(json_object_get(master, "ip"));
        address = ip != NULL ? mu_xstrdup(ip) : NULL;
    }
    if (address == NULL) {
        cli_local_lack(h,
                       "The master does not respond. 'muster init --start' starts it.");
    }
    return address;
}

/* With the quorum 2, the log accepts changes from one master until a third one joins. */
static int make_roster(const struct cli_local *h,
                       char *address,
                       struct roster *r,
                       struct mu_error *err)
{
    char name[NI_MAXHOST] = "";
    (void)gethostname(name, sizeof(name) - 1); /* without a name, the address serves */
    struct roster_member self = {.seat = ROSTER_VOTING,
                                 .port = cli_local_port(h, CLI_MASTER),
                                 .host = authority_is_name(name) ? name : address,
                                 .address = address};
    *r = (struct roster){.epoch = 1, .serial = 1, .quorum = 2};
    int status = roster_dir_set_password(h->secure, NULL, err);
    status = status < 0 ? status
                        : roster_dir_identity(h->secure, address, &self.certificate, err);
    status = status < 0 ? status : roster_add(r, &self, &self.id, err);
    free(self.certificate);
    return status;
}

/* Restart the services that lack the roster or the address, which may be NULL. */
static int restart_for_token(struct cli_local *h, bool is_master, const char *address)
{
    /* Each start of the master starts ZooKeeper too. So if ZooKeeper runs, the master has
     * been started with the roster. */
    bool lacks_zookeeper = is_master && !cli_local_runs("muster-zookeeper");
    bool moves_master = address != NULL && cli_address_needs_restart(CLI_MASTER, address);
    bool moves_agent = address != NULL && cli_address_needs_restart(CLI_AGENT, address);
    if (lacks_zookeeper) {
        cli_hint(h->s,
                 "Starting ZooKeeper, and restarting the master. Tasks keep running.");
    }
    if (moves_master || moves_agent) {
        cli_hint(h->s, "This host's services restart at %s. Tasks keep running.",
                 address);
    }
    int result = is_master || moves_master
                     ? cli_units_start(h, CLI_MASTER, lacks_zookeeper || moves_master)
                     : CLI_DONE;
    return result == CLI_DONE && moves_agent ? cli_units_start(h, CLI_AGENT, true)
                                             : result;
}

/* Other hosts may depend on the present address, and an agent's token may only name the
 * way for one of them. So the address of a host that has company changes only at the
 * wish of a master's token. */
static bool
adopts_address(struct cli_local *h, const char *address, bool is_master, bool is_listed)
{
    const char *option = cli_value(&h->s->args, CLI_ADDRESS);
    mu_auto_free char *agents = cli_address_of(h, CLI_AGENT);
    if (option != NULL) {
        return cli_address_is_ip(option) && (is_master || is_alone(h));
    }
    return is_master && !is_listed && strcmp(agents, address) != 0 &&
           cli_local_ip(h, CLI_AGENT, NULL) == NULL && is_alone(h);
}

static void check_own_address(struct cli_local *h,
                              const char *address,
                              bool adopts,
                              bool is_in_roster)
{
    if (adopts || is_in_roster) {
        cli_address_check(h, address);
    }
    if (!adopts && !cli_address_is_certified(h, address)) {
        cli_local_lack(h,
                       "The address %s is not in %s/host.pem. Name another one with "
                       "--address, or run 'muster init --start --address=%s'.",
                       address, h->secure, address);
    }
}

static int install_roster(const struct cli_local *h,
                          char *address,
                          bool is_listed,
                          struct roster *r,
                          struct mu_error *err)
{
    int status = is_listed ? 0 : make_roster(h, address, r, err);
    return status < 0 ? status : roster_dir_install(h->secure, r, err);
}

/* Make this master of a managed cluster ready for a new host, and find its address. */
static int
prepare(struct cli_local *h, const char *host, bool is_master, char **out_address)
{
    struct mu_error err;
    __attribute__((cleanup(roster_release))) struct roster r = {0};
    uint32_t id = 0;
    int status = roster_dir_read(h->secure, &r, &id, &err);
    if (status < 0 && status != -ENOENT) {
        return cli_local_report(h->s, status, &err);
    }
    if (status == 0 && id == 0) {
        cli_error(h->s, "This host was removed from the masters. Run this on a master.");
        return CLI_FAILED;
    }
    const char *option = cli_value(&h->s->args, CLI_ADDRESS);
    if (is_master) {
        cli_local_check_services(h, CLI_MASTER);
    } else {
        cli_local_read_flags(h, CLI_MASTER);
        cli_local_read_flags(h, CLI_AGENT);
    }
    char *address = *out_address = id != 0 && option == NULL
                                       ? mu_xstrdup(roster_get(&r, id)->address)
                                       : choose_address(h, host);
    if (address == NULL) {
        return cli_local_verdict(h);
    }
    bool adopts = adopts_address(h, address, is_master, id != 0);
    check_listed(h, &r, id, address);
    check_own_address(h, address, adopts, is_master || id != 0);
    if (is_master) {
        cli_local_check_zookeeper(h, address);
    }
    if (h->has_lacks) {
        return cli_local_verdict(h);
    }
    status = adopts ? cli_address_adopt(h, CLI_MASTER, address, &err) : 0;
    if (status == 0 && is_master) {
        status = install_roster(h, address, id != 0, &r, &err);
    }
    status = status < 0 || !adopts ? status : relist(h, address, &err);
    if (status < 0) {
        return cli_local_report(h->s, status, &err);
    }
    if (!adopts && (is_master || option != NULL)) {
        warn_of_two_addresses(h, address);
    }
    return restart_for_token(h, is_master || (adopts && id != 0),
                             adopts ? address : NULL);
}

static int invite(struct cli_local *h, bool is_master)
{
    struct cli_session *s = h->s;
    struct mu_error err;
    char token[JOIN_TOKEN_TEXT_SIZE];
    const char *host = s->args.words.v[0];
    mu_auto_free char *address = NULL;
    mu_auto_free char *ca = NULL;
    if (!authority_is_name(host)) {
        cli_error(s, "'%s' is not a host name or IP address.", host);
        return CLI_USAGE;
    }
    if (secure_dir_read(h->secure, "ca.pem", &ca, &err) == -ENOENT) {
        cli_error(s, "This host is not a master of a secure cluster: %s", err.text);
        cli_hint(s, "'muster init' creates a secure cluster.");
        return CLI_FAILED;
    }
    if (cli_local_has(h, SECURE_DIR_JOINING)) {
        cli_error(s, "This host has not finished its own join. Run that command again.");
        return CLI_FAILED;
    }
    if (roster_dir_is_managed(h->secure)) {
        int result = prepare(h, host, is_master, &address);
        if (result != CLI_DONE) {
            return result;
        }
    } else {
        struct mu_strings names = {0};
        const char *option = cli_value(&s->args, CLI_ADDRESS);
        cli_local_names(h, &names);
        address = mu_xstrdup(option != NULL ? option : names.v[0]);
        mu_strings_release(&names);
    }
    int status = make_token(h, host, is_master, token, &err);
    if (status < 0) {
        return cli_local_report(s, status, &err);
    }
    mu_auto_free char *endpoint =
        cli_local_endpoint(address, cli_local_port(h, CLI_MASTER));
    mu_auto_free char *url = mu_xasprintf("https://%s", endpoint);
    if (s->wants_json) {
        cli_print_json(s, json_pack("{s:s, s:s}", "url", url, "token", token));
    } else {
        cli_say(s, "Run this on %s within a day. It works once:", host);
        cli_say(s, "  muster %s join %s %s", is_master ? "master" : "agent", url, token);
    }
    return CLI_DONE;
}

int cli_agent_token(struct cli_session *s)
{
    CLI_LOCAL(h, s);
    return invite(&h, false);
}

int cli_master_token(struct cli_session *s)
{
    CLI_LOCAL(h, s);
    return invite(&h, true);
}

/* ---- the first host ---- */

static int create(const struct cli_local *h, char **out_password, struct mu_error *err)
{
    struct mu_strings names = {0};
    cli_local_names(h, &names);
    for (size_t i = 0; i < h->s->args.words.count; i++) {
        mu_strings_add(&names, h->s->args.words.v[i]);
    }
    const char *address = cli_value(&h->s->args, CLI_ADDRESS);
    if (address != NULL) {
        mu_strings_add(&names, address);
    }
    /* The agent's default is wrong if the master listens somewhere else. */
    mu_auto_free char *master = cli_local_endpoint(
        cli_local_ip(h, CLI_MASTER, "127.0.0.1"), cli_local_port(h, CLI_MASTER));
    bool is_usual = strcmp(master, "127.0.0.1:5050") == 0 &&
                    strcmp(master, cli_local_flag(h, CLI_AGENT, "master", master)) == 0;
    int status = secure_dir_check(h->secure, err);
    /* Write the flags before the certificates and credentials. If the command is
     * interrupted in between, the master refuses to start because these files are
     * missing. In the opposite order, the master would start without any security. */
    status = status < 0 ? status
                        : secure_dir_configure(h->secure, h->config, true,
                                               is_usual ? NULL : master, err);
    /* The sites of a cluster that ran without passwords may need the flag's default. */
    if (status == 0 && !cli_local_had_master(h)) {
        status = header_limit_propose(h->config, HEADER_LIMIT_OF_NEW_CLUSTERS, err);
    }
    status = status < 0 ? status
                        : secure_dir_create(h->secure, (const char *const *)names.v,
                                            names.count, out_password, err);
    mu_strings_release(&names);
    if (status == 0 && h->gets_one_port) {
        status = one_port_set(h->secure, true, err);
    }
    return status < 0
               ? status
               : secure_dir_write_profile(h->secure, h->config, *out_password, err);
}

static void say_password(struct cli_session *s, const char *password)
{
    cli_say(s, "%s", "");
    cli_say(s, "  user      admin");
    cli_say(s, "  password  %s", password);
    cli_say(s, "%s", "");
}

static void say_next_steps(struct cli_session *s)
{
    cli_say(s, "To bring in another host, run here:");
    cli_say(s, "  muster agent token HOST     (or: muster master token HOST)");
    cli_say(s, "A backup's secrets need this cluster's key, so keep a copy of it:");
    cli_say(s, "  muster secret key export FILE");
    cli_say(s, "Once HTTPS is on, give the web UI a domain that browsers trust:");
    cli_say(s, "  muster https console NAME");
}

static void check_first_address(struct cli_local *h)
{
    struct mu_error err;
    __attribute__((cleanup(roster_release))) struct roster r = {0};
    uint32_t id = 0;
    const char *address = cli_value(&h->s->args, CLI_ADDRESS);
    (void)!roster_dir_read(h->secure, &r, &id, &err); /* most first hosts have none */
    if (address != NULL) {
        cli_address_check(h, address);
        check_listed(h, &r, id, address);
    } else if (id != 0) {
        cli_address_check(h, roster_get(&r, id)->address);
    } else if (cli_address_is_lost(h)) {
        cli_address_check(h, cli_local_flag(h, CLI_AGENT, "advertise_ip", ""));
    }
}

static void check_first_host(struct cli_local *h)
{
    const struct cli_arguments *args = &h->s->args;
    bool is_secure = cli_local_has(h, "host.pem");
    cli_local_check_services(h, CLI_MASTER);
    check_first_address(h);
    cli_runtime_check(h);
    if (!cli_local_runs("muster-master")) {
        cli_local_check_agent(h);
    }
    if (cli_local_has(h, SECURE_DIR_JOINING) ||
        (is_secure && !cli_local_has(h, "ca.key"))) {
        cli_local_lack(h, "This host has joined a cluster. Run this on its master.");
    }
    /* An interrupted attempt has left flags that name the folder's files. */
    if (!is_secure && cli_local_flag(h, CLI_MASTER, "secure_dir", NULL) == NULL &&
        (cli_local_flag(h, CLI_MASTER, "ssl_cert_file", NULL) != NULL ||
         cli_local_flag(h, CLI_MASTER, "credentials", NULL) != NULL)) {
        cli_local_lack(h,
                       "The master has your own certificate or credentials, and new ones "
                       "would lock everybody out. To replace them, run 'muster init' "
                       "without --start first.");
    }
    for (size_t i = 0; i < args->words.count; i++) {
        if (!authority_is_name(args->words.v[i])) {
            cli_local_lack(h, "'%s' is not a host name or IP address.", args->words.v[i]);
        } else if (is_secure && !cli_address_is_certified(h, args->words.v[i])) {
            cli_local_lack(h, "The host has a certificate already, without the name %s.",
                           args->words.v[i]);
        }
    }
}

/* The agents of a cluster that had no passwords cannot come back by themselves. */
static void name_absent_agents(const struct cli_local *h)
{
    json_auto_t *answer = cli_units_ask(h, "/muster/nodes");
    const json_t *nodes = json_object_get(answer, "nodes");
    bool is_first = true;
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const char *host = NULL, *status = NULL;
        if (json_unpack(json_array_get(nodes, i), "{s:s, s:s}", "hostname", &host,
                        "status", &status) != 0 ||
            strcmp(status, "away") != 0) {
            continue;
        }
        if (is_first) {
            cli_hint(h->s,
                     "These agents are not connected. An agent from before 'muster init' "
                     "has no password, and must join. Its tasks keep running, but the "
                     "master replaces them after %s. Run this here now, and the printed "
                     "commands there:",
                     cli_local_flag(h, CLI_MASTER, "agent_reregister_timeout",
                                    "10 minutes, or within 75 seconds once half of the "
                                    "agents are connected"));
        }
        is_first = false;
        cli_hint(h->s, "  muster agent token %s", host);
    }
}

static int start_cluster(struct cli_local *h)
{
    struct cli_session *s = h->s;
    struct mu_error err;
    mu_auto_free char *password = NULL;
    mu_auto_free char *profile = mu_xasprintf("%s/client.json", h->config);
    check_first_host(h);
    if (h->has_lacks) {
        return cli_local_verdict(h);
    }
    int status = cli_runtime_adopt(h, &err);
    if (status == 0 && !cli_local_has(h, "host.pem")) {
        status = create(h, &password, &err);
    } else if (status == 0 && access(profile, F_OK) < 0) {
        status = secure_dir_write_profile(h->secure, h->config, NULL, &err);
    }
    status = status < 0 ? status : roster_dir_set_managed(h->secure, &err);
    const char *address = cli_value(&s->args, CLI_ADDRESS);
    if (status == 0 && address != NULL) {
        status = cli_address_adopt(h, CLI_MASTER, address, &err);
        status = status < 0 ? status : relist(h, address, &err);
    }
    if (status < 0) {
        return cli_local_report(s, status, &err);
    }
    /* A master from before the certificates still runs without them. */
    json_auto_t *answer = cli_units_ask(h, "/muster/join");
    bool moves = address != NULL && cli_address_needs_restart(CLI_MASTER, address);
    int result = cli_units_start(h, CLI_MASTER, answer == NULL || moves);
    result = result != CLI_DONE ? result : cli_units_start(h, CLI_AGENT, true);
    if (result == CLI_DONE && h->gets_one_port) {
        result =
            cli_one_port_change(h, true); /* the cluster may be older than this run */
    }
    if (result != CLI_DONE) {
        return result;
    }
    if (s->wants_json) {
        cli_print_json(s,
                       json_pack("{s:s, s:s?}", "user", "admin", "password", password));
    } else {
        cli_say(
            s,
            "The master and the agent of a secure cluster run, and start at each boot.");
        mu_auto_free char *place = mu_xasprintf("(see %s)", profile);
        say_password(s, password != NULL ? password : place);
        say_next_steps(s);
    }
    cli_local_describe_network(h, true);
    cli_local_describe_gateway(h);
    name_absent_agents(h);
    return CLI_DONE;
}

int cli_init(struct cli_session *s)
{
    CLI_LOCAL(h, s);
    struct mu_error err;
    mu_auto_free char *password = NULL;
    if (!cli_runtime_is_valid(s)) {
        return CLI_USAGE;
    }
    h.gets_one_port = cli_has(&s->args, CLI_ONE_PORT);
    if (cli_has(&s->args, CLI_START)) {
        return start_cluster(&h);
    }
    const char *address = cli_value(&s->args, CLI_ADDRESS);
    if (address != NULL) {
        cli_address_check(&h, address);
    }
    cli_runtime_check(&h);
    if (h.has_lacks) {
        return cli_local_verdict(&h);
    }
    /* A folder with a certificate cannot be set up again, so the address comes first. */
    int status = secure_dir_check(h.secure, &err);
    if (status == 0 && address != NULL) {
        status = cli_address_adopt(&h, CLI_MASTER, address, &err);
    }
    status = status < 0 ? status : cli_runtime_adopt(&h, &err);
    status = status < 0 ? status : create(&h, &password, &err);
    if (status < 0) {
        return cli_local_report(s, status, &err);
    }
    if (s->wants_json) {
        cli_print_json(s, json_pack("{s:s, s:s}", "user", "admin", "password", password));
        return CLI_DONE;
    }
    cli_say(s, "This host can be the first master of a secure cluster.");
    say_password(s, password);
    cli_local_say_how_to_start(&h, true, true);
    cli_say(s, "%s", "");
    say_next_steps(s);
    cli_local_describe_network(&h, true);
    return CLI_DONE;
}
