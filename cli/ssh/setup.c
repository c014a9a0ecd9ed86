/* See setup.h. */
#include "cli/ssh/setup.h"

#include <glob.h>
#include <inttypes.h>

#include "base/check.h"
#include "cli/connection/api.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/host/address.h"
#include "cli/host/local.h"
#include "cli/host/runtime.h"
#include "cli/people/clusters.h"
#include "cli/people/login.h"
#include "cli/session.h"
#include "cli/ssh/client_addresses.h"
#include "cli/ssh/known.h"
#include "cli/ssh/settle.h"
#include "join/authority.h"

enum { SETUP_MASTERS_MAX = 3, SETUP_CLOCK_SKEW_S = 60, SETUP_MASTER_PORT = 5050 };

/* ---- what each host needs ---- */

static bool is_new_host(const struct cli_remote *h)
{
    return cli_remote_is(h, "role", "none");
}

/* A master gets the CA's key. So only the user's list can make one, and no host's claim.
 */
static bool becomes_master(const struct cli_remotes *all, size_t index)
{
    return index < SETUP_MASTERS_MAX &&
           !cli_remote_is(all->hosts.v[index], "role", "agent");
}

static bool needs_zookeeper(const struct cli_remotes *all, size_t index)
{
    return all->hosts.count > 1 && becomes_master(all, index);
}

/* Only `muster upgrade` changes the version of a host that belongs to the cluster. */
static bool needs_package(const struct cli_remote *h)
{
    return cli_remote_is(h, "version", "") ||
           (is_new_host(h) && cli_has(&h->all->s->args, CLI_PACKAGE));
}

/* A host of the cluster keeps its runtime. So does a new host whose setup was
 * interrupted, unless the option names another one. */
static const char *runtime_for(const struct cli_remote *h)
{
    const char *option = cli_value(&h->all->s->args, CLI_CONTAINERIZERS);
    if (!is_new_host(h)) {
        return "";
    }
    return option != NULL ? option : cli_remote_result(h, "chosen_runtime");
}

static bool becomes_native(const struct cli_remote *h)
{
    return strcmp(runtime_for(h), "native") == 0;
}

static const char *packages_for(const struct cli_remotes *all, size_t index)
{
    if (needs_package(all->hosts.v[index])) {
        return needs_zookeeper(all, index) ? "muster zookeeper" : "muster";
    }
    return needs_zookeeper(all, index) &&
                   cli_remote_is(all->hosts.v[index], "zookeeper", "")
               ? "zookeeper"
               : NULL;
}

static const char *first_address(const struct cli_remotes *all)
{
    const char *given = cli_value(&all->s->args, CLI_FIRST_ADDRESS);
    return given != NULL ? given : cli_remote_result(all->hosts.v[0], "address");
}

/* ---- checks ---- */

static const char *obstacle_of_first(const struct cli_remote *h)
{
    const char *address = first_address(h->all);
    if (cli_remote_is(h, "role", "agent") || cli_remote_is(h, "joining", "yes")) {
        return "It has joined a cluster, and is not one of its masters. Name a master "
               "first";
    }
    if (cli_remote_is(h, "by_hand", "yes")) {
        return "Its cluster was not created by 'muster init --start'. Add hosts with "
               "'muster agent token'";
    }
    if (!cli_remote_has_address(h, address)) {
        return "Name one of its own IP addresses with --address";
    }
    if (!is_new_host(h) && !cli_remote_is(h, "address", address) &&
        cli_remote_is(h, "running", "yes")) {
        return "Its cluster has another address already. Leave out --address";
    }
    return NULL;
}

static const char *obstacle_of_host(const struct cli_remotes *all, size_t index)
{
    const struct cli_remote *h = all->hosts.v[index], *first = all->hosts.v[0];
    const char *hostname = cli_remote_result(h, "hostname");
    if (cli_remote_is(h, "role", "foreign")) {
        return "It has the services or the data of a cluster without 'muster init'";
    }
    if (!is_new_host(h) && !cli_remote_is(first, "ca", cli_remote_result(h, "ca"))) {
        return "It belongs to another cluster than the first host. To extend a cluster, "
               "name one of its masters first";
    }
    bool is_unique = authority_is_name(hostname) && strcmp(hostname, "localhost") != 0;
    for (size_t i = 0; i < index; i++) {
        is_unique &= !cli_remote_is(all->hosts.v[i], "hostname", hostname);
    }
    if (!is_unique) {
        return "It needs a hostname of its own. List it once, or run 'hostnamectl "
               "hostname NAME' there";
    }
    if (imaxabs(h->clock_offset_s) > SETUP_CLOCK_SKEW_S) {
        return "Its clock differs from this machine's by over a minute. Synchronize "
               "them, as with 'timedatectl set-ntp on'";
    }
    if (index > 0 && cli_remote_has_address(h, first_address(all))) {
        return "It has the same address as the first host. Choose another network with "
               "--address";
    }
    return index == 0 ? obstacle_of_first(h) : NULL;
}

static int check_membership(struct cli_remotes *all, size_t index)
{
    const char *obstacle = obstacle_of_host(all, index);
    if (obstacle == NULL) {
        return CLI_DONE;
    }
    cli_error(all->s, "%s: %s.", all->hosts.v[index]->destination, obstacle);
    return CLI_FAILED;
}

static int check_network(struct cli_remotes *all, size_t index)
{
    struct cli_remote *h = all->hosts.v[index];
    if (!is_new_host(h)) {
        return CLI_DONE;
    }
    bool has_zookeeper = needs_zookeeper(all, index);
    int status = CLI_REMOTE_STEP(
        h, "check_ports", has_zookeeper ? "5050 5051 2181 2888 3888" : "5050 5051");
    if (status != CLI_DONE || index == 0) {
        return status;
    }
    const char *ports = has_zookeeper ? "5050 5051 2888 3888" : "5050 5051";
    status = CLI_REMOTE_STEP(h, "reach", first_address(all), ports);
    if (status != CLI_DONE || !has_zookeeper) {
        return status;
    }
    return CLI_REMOTE_STEP(all->hosts.v[0], "reach", cli_remote_result(h, "source"),
                           ports);
}

static int find_package(struct cli_remotes *all)
{
    glob_t found = {0};
    /* NOLINTBEGIN(concurrency-mt-unsafe): the command has one thread */
    (void)glob("muster*.deb", 0, NULL, &found); /* the count tells */
    (void)glob("build-package/muster*.deb", GLOB_APPEND, NULL, &found);
    /* NOLINTEND(concurrency-mt-unsafe) */
    int status = CLI_USAGE;
    if (found.gl_pathc == 1) {
        cli_hint(all->s, "Using the package %s", found.gl_pathv[0]);
        status = cli_remotes_read_package(all, found.gl_pathv[0]);
    } else {
        cli_error(
            all->s,
            "The hosts need Muster's package, and %zu files here match muster*.deb. Name "
            "one with --package=FILE. 'scripts/package' builds it.",
            found.gl_pathc);
    }
    globfree(&found);
    return status;
}

static int check_packages(struct cli_remotes *all, size_t index)
{
    struct cli_remote *h = all->hosts.v[index];
    const char *packages = packages_for(all, index);
    if (packages == NULL) {
        return CLI_DONE;
    }
    cli_hint(all->s, "%s: checking the packages", h->destination);
    int status = needs_package(h) ? cli_remote_upload(h) : CLI_DONE;
    return status == CLI_DONE ? CLI_REMOTE_STEP(h, "simulate", packages) : status;
}

static int connect_to_host(struct cli_remotes *all, size_t index)
{
    return cli_remotes_add(all, all->s->args.words.v[index]);
}

/* Goes on after a failure, so that the user learns of all hosts at once. */
static int check_each_host(struct cli_remotes *all,
                           int (*check)(struct cli_remotes *all, size_t index))
{
    int result = CLI_DONE;
    for (size_t i = 0; i < all->s->args.words.count && result != CLI_INTERRUPTED; i++) {
        int status = check(all, i);
        if (status != CLI_DONE) {
            result = status;
        }
    }
    return result;
}

static int check_all_hosts(struct cli_remotes *all)
{
    const char *package = cli_value(&all->s->args, CLI_PACKAGE);
    int status = package != NULL ? cli_remotes_read_package(all, package) : CLI_DONE;
    if (status == CLI_DONE) {
        status = check_each_host(all, connect_to_host);
    }
    if (status == CLI_DONE) {
        status = check_each_host(all, check_membership);
    }
    if (status == CLI_DONE) {
        status = check_each_host(all, check_network);
    }
    for (size_t i = 0; status == CLI_DONE && i < all->hosts.count; i++) {
        if (all->package.len == 0 && needs_package(all->hosts.v[i])) {
            status = find_package(all);
        }
    }
    if (status == CLI_DONE) {
        status = check_each_host(all, check_packages);
    }
    return status;
}

/* ---- changes ---- */

static int create_first_master(struct cli_remote *h)
{
    mu_auto_free char *name = cli_remote_endpoint(h);
    cli_hint(h->all->s, "%s: starting the cluster at %s", h->destination,
             first_address(h->all));
    return CLI_REMOTE_STEP(h, "init", first_address(h->all),
                           authority_is_name(name) ? name : first_address(h->all));
}

static int join_further_host(struct cli_remote *h, const char *role)
{
    struct cli_remote *first = h->all->hosts.v[0];
    cli_hint(h->all->s, "%s: joining as %s", h->destination, role);
    int status = CLI_REMOTE_STEP(h, "claim");
    if (status != CLI_DONE) {
        return status;
    }
    status = CLI_REMOTE_STEP(first, "invite", role, cli_remote_result(h, "hostname"),
                             cli_remote_result(h, "claim"));
    if (status != CLI_DONE) {
        return status;
    }
    json_auto_t *invitation = json_loads(cli_remote_result(first, "invitation"), 0, NULL);
    return CLI_REMOTE_STEP(h, "join", role, cli_text(invitation, "url"),
                           cli_text(invitation, "token"));
}

static int set_up_host(struct cli_remotes *all, size_t index)
{
    struct cli_remote *h = all->hosts.v[index];
    const char *packages = packages_for(all, index);
    int status = CLI_DONE;
    if (runtime_for(h)[0] != '\0') {
        status = CLI_REMOTE_STEP(h, "choose_runtime", runtime_for(h));
    }
    if (status == CLI_DONE && packages != NULL) {
        cli_hint(all->s, "%s: installing %s, which can take some minutes", h->destination,
                 packages);
        status = cli_remote_announce_wait(h);
        status = status != CLI_DONE ? status : CLI_REMOTE_STEP(h, "install", packages);
    }
    if (status == CLI_DONE && becomes_native(h)) {
        cli_hint(all->s, "%s: installing the tools of a native host", h->destination);
        status = CLI_REMOTE_STEP(h, "install_native");
    }
    if (status != CLI_DONE) {
        return status;
    }
    if (cli_remote_is(h, "running", "yes")) {
        cli_hint(all->s, "%s: is in the cluster already%s", h->destination,
                 cli_has(&all->s->args, CLI_CONTAINERIZERS) ? ", and keeps its runtime"
                                                            : "");
        return CLI_DONE;
    }
    if (index == 0) {
        return create_first_master(h);
    }
    return join_further_host(h, becomes_master(all, index) ? "master" : "agent");
}

/* ---- the end ---- */

static void describe_new_cluster(struct cli_session *s,
                                 const char *endpoint,
                                 const char *password,
                                 size_t unreached)
{
    json_auto_t *masters = cli_peek_json(s, "/muster/masters");
    int64_t may_fail = cli_integer(masters, "may_fail");
    if (unreached > 0) {
        cli_say(s, "The cluster is ready, but this machine could lose access to it if a "
                   "master fails.");
    } else if (may_fail > 0) {
        cli_say(s, "The cluster is ready, and %" PRId64 " of its masters may fail.",
                may_fail);
    } else {
        cli_say(
            s,
            "The cluster is ready. With three hosts, it would survive the loss of one.");
    }
    cli_say(s, "  web UI    https://%s/", endpoint);
    cli_say(s, "  user      admin");
    cli_say(s, "  password  %s",
            password != NULL ? password : "(see /etc/muster/client.json on a master)");
    json_auto_t *status = cli_peek_json(s, "/muster/status");
    cli_settle_list_problems(s, status);
    cli_say(s, "Next, run 'muster compose up -d' in your project.");
}

static int log_in_to_cluster(struct cli_remotes *all)
{
    struct cli_session *s = all->s;
    struct cli_remote *first = all->hosts.v[0];
    mu_auto_free char *name = cli_remote_endpoint(first);
    int status = CLI_REMOTE_STEP(first, "credentials");
    if (status != CLI_DONE) {
        return status;
    }
    /* A master that has joined may not know the name by which ssh reaches it. */
    bool is_certified = authority_has_name(cli_remote_result(first, "certificate"), name);
    status =
        is_certified ? CLI_DONE : cli_client_address_give(first, name, &is_certified);
    if (status != CLI_DONE) {
        return status;
    }
    const char *ca = cli_remote_result(first, "ca");
    cli_known_store(all, ca);
    json_auto_t *profile = json_loads(cli_remote_result(first, "profile"), 0, NULL);
    const char *password = cli_text(profile, "password");
    mu_auto_free char *endpoint =
        cli_local_endpoint(is_certified ? name : first_address(all), SETUP_MASTER_PORT);
    status = cli_login_as_admin(s, endpoint, ca, password);
    if (status != CLI_DONE) {
        cli_hint(
            s,
            "The hosts are set up, but the login has failed. This machine must reach %s.",
            endpoint);
        return status;
    }
    status = cli_settle_wait(&(struct cli_settle){.all = all, .needs_agents = true});
    size_t unreached = 0;
    status = status != CLI_DONE ? status : cli_client_addresses_settle(all, &unreached);
    if (status == CLI_DONE && !s->wants_json) {
        /* A repeated run may be in a pipeline, whose log others read. */
        describe_new_cluster(s, endpoint, is_new_host(first) ? password : NULL,
                             unreached);
    }
    return status;
}

int cli_setup(struct cli_session *s)
{
    __attribute__((cleanup(cli_remotes_close))) struct cli_remotes all = {.s = s};
    const char *address = cli_value(&s->args, CLI_FIRST_ADDRESS);
    if (address != NULL && !cli_address_is_ip(address)) {
        cli_error(s, "--address takes an IP address, not '%.80s'.", address);
        return CLI_USAGE;
    }
    const char *name = cli_value(&s->args, CLI_AS_CLUSTER);
    if (name != NULL && !cli_clusters_is_name(name)) {
        cli_error(s, "--as takes letters, digits, dots and hyphens, not '%.80s'.", name);
        return CLI_USAGE;
    }
    if (!cli_runtime_is_valid(s)) {
        return CLI_USAGE;
    }
    int status = check_all_hosts(&all);
    if (status != CLI_DONE) {
        cli_hint(s, "No host was changed.");
        return status;
    }
    MU_ASSERT(all.hosts.count > 0); /* the command needs an argument */
    for (size_t i = 0; status == CLI_DONE && i < all.hosts.count; i++) {
        status = set_up_host(&all, i);
    }
    if (status == CLI_DONE) {
        status = log_in_to_cluster(&all);
        cli_client_destroy(mu_steal(&s->client));
    }
    if (status != CLI_DONE) {
        cli_hint(s, "Fix the cause, and run the same command again. It continues where "
                    "it has stopped.");
    }
    return status;
}
