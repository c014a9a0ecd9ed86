/* See connections.h. */
#include "cli/translate/connections.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <string.h>

#include "apps/app_network.h"
#include "cli/fields.h"
#include "cli/translate/carried.h"
#include "cli/translate/kept_defaults.h"
#include "cli/translate/networks.h"
#include "containers/task_network.h"

/* ---- connections without a proxy ---- */

/* A direct client passes by the host's firewall for incoming packets, as under Docker.
 * cli/apply/gateways.c tells the user. */
static void write_direct_connections(struct cmp_apps *all, struct cmp_app *a)
{
    const struct cmp_node *own = cmp_get(a->service, "x-muster");
    if (cmp_member(own, "directPeers") == NULL) {
        cmp_json_set(a->json, "directPeers", json_true());
    }
    if (cmp_member(own, "directClients") == NULL && cmp_publishes_tcp(a->json)) {
        cmp_kept_guard(all, a, CMP_KEPT_PROXIED_CLIENTS, NULL);
        cmp_json_set(a->json, "directClients", json_true());
    }
}

/* ---- networks that join projects ---- */

const char *cmp_shared_name(struct cmp_run *r, const struct cmp_node *network)
{
    const char *given = cmp_text(network, "name", "");
    if (given[0] == '\0' && !cmp_is(network, "external", "true")) {
        return NULL;
    }
    char *name = mu_arena_strdup(&r->arena, given[0] != '\0' ? given : network->key);
    for (char *p = name; *p != '\0'; p++) {
        *p = (char)tolower((unsigned char)*p);
    }
    return name;
}

/* "/networks/proxy" has the name proxy, and "/my-shop/back" the name my_shop_back. */
static bool has_network_name(const char *id, const char *name)
{
    if (cmp_begins(id, PLUG_NETWORKS_PREFIX)) {
        return strcmp(id + strlen(PLUG_NETWORKS_PREFIX), name) == 0;
    }
    for (id++; *id != '\0'; id++, name++) {
        if (*id != *name && !(*name == '_' && (*id == '-' || *id == '/'))) {
            return false;
        }
    }
    return *name == '\0';
}

static const char *network_named(const json_t *ids, const char *name)
{
    size_t i;
    const json_t *id;
    json_array_foreach (ids, i, id) {
        if (json_string_length(id) > 0 && has_network_name(json_string_value(id), name)) {
            return json_string_value(id);
        }
    }
    return NULL;
}

/* Return the network of another project that a stored service has joined, or NULL. */
static const char *joined_project_network(const struct cmp_apps *all, const char *name)
{
    size_t i;
    const json_t *app;
    json_array_foreach (all->cluster->apps, i, app) {
        const char *id = network_named(json_object_get(app, "sharedNetworks"), name);
        if (id != NULL && !cmp_begins(id, PLUG_NETWORKS_PREFIX)) {
            return id;
        }
    }
    return NULL;
}

/* Docker takes more names than the masters do. */
static bool ends_with_network_name(const char *id)
{
    const char *slash = strrchr(id, '/'), *name = slash != NULL ? slash + 1 : id;
    size_t len = strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-_.");
    return len <= 63 && name[len] == '\0' && name[0] != '.';
}

/* Returns the id of the shared network, or NULL if the service does not join it. */
static const char *choose_network(struct cmp_apps *all,
                                  const struct cmp_app *a,
                                  const struct cmp_node *network,
                                  const char *name)
{
    const json_t *answer = json_object_get(all->cluster->networks, name);
    const char *id =
        answer != NULL ? cli_text(answer, "id")
                       : mu_arena_printf(&all->r->arena, PLUG_NETWORKS_PREFIX "%s", name);
    bool is_barred = json_is_false(json_object_get(answer, "may_join"));
    bool is_external = cmp_is(network, "external", "true");
    /* The network's own project may be hidden from this person, or deleted for a while.
     * Another project may get a network of the same name. So only a guest that came
     * before its network moves. */
    const char *stored = network_named(cmp_carried_networks(all, a), name);
    if (stored != NULL) {
        bool was_early = cmp_begins(stored, PLUG_NETWORKS_PREFIX) && is_external;
        return was_early && !is_barred ? id : stored;
    }
    if (!ends_with_network_name(id) || strchr(name, '/') != NULL) {
        cmp_warn(all->r, network,
                 "This network joins no other project. For that, give it a name of at "
                 "most 63 letters, digits and '-_.' that begins with no dot.");
        return NULL;
    }
    /* The masters refuse a new service that cannot get the external network it needs. */
    if (is_barred && !is_external) {
        cmp_warn(all->r, network,
                 "This network joins no other project, because you lack that permission. "
                 "An administrator can add %s to your --apps, or apply this file once.",
                 cli_text(answer, "right"));
        return NULL;
    }
    cmp_kept_guard(all, a, CMP_KEPT_UNSHARED_NETWORK, network->key);
    /* A new service follows the others. The masters still check the permission. */
    const char *joined = is_external ? joined_project_network(all, name) : NULL;
    return joined != NULL ? joined : id;
}

/* A name such as shop_default may mean a project's network, which `id` is not. */
static void warn_of_missed_project(struct cmp_apps *all,
                                   const struct cmp_node *network,
                                   const char *name,
                                   const char *id)
{
    const json_t *answer = json_object_get(all->cluster->networks, name);
    const char *other = cli_text(answer, "same_name");
    if (!cmp_is(network, "external", "true") || !cli_is(answer, "id", id)) {
        return;
    }
    if (other[0] != '\0') {
        cmp_warn(all->r, network,
                 "This is the network %s, which other projects use, and not %s. To join "
                 "that one, give each service 'x-muster: {sharedNetworks: [%s]}'.",
                 id, other, other);
    } else if (json_is_true(json_object_get(answer, "unused")) &&
               strchr(name, '_') != NULL) {
        cmp_warn(all->r, network,
                 "No other project is on the network '%s'. If it belongs to a project, "
                 "run 'up' again after that project is deployed. A deployer then needs "
                 "/PROJECT/NETWORK in --apps.",
                 name);
    }
}

static void join_network(struct cmp_apps *all, struct cmp_app *a, const char *key)
{
    const struct cmp_node *network = cmp_member(cmp_get(all->root, "networks"), key);
    const struct cmp_node *own = cmp_member(
        cmp_get(a->service, a->is_job ? "x-muster.run" : "x-muster"), "sharedNetworks");
    const char *name = cmp_shared_name(all->r, network);
    if (name == NULL || (own != NULL && (own->first == NULL || own->overrides))) {
        return;
    }
    if (strcmp(name, "host") == 0 || strcmp(name, "bridge") == 0 ||
        strcmp(name, "none") == 0) {
        cmp_warn(all->r, network,
                 "This is not Docker's network '%s', but one of the project. Use "
                 "'network_mode' for that.",
                 name);
        return;
    }
    const char *id = choose_network(all, a, network, name);
    if (id != NULL) {
        if (own == NULL) {
            warn_of_missed_project(all, network, name, id);
        }
        cmp_json_add(a->json, "sharedNetworks", json_string(id));
    }
}

/* ---- addresses ---- */

/* `address` may be NULL. */
static void write_fixed_address(struct cmp_apps *all,
                                struct cmp_app *a,
                                const struct cmp_node *address)
{
    if (address == NULL || address->text[0] == '\0') {
        return;
    }
    if (!a->is_private || a->is_job ||
        cmp_is(a->service, "x-muster.directPeers", "false")) {
        cmp_warn(all->r, address,
                 "'ipv4_address' has no effect in a job, outside the private network, or "
                 "without 'directPeers'. Use the service's name.");
        return;
    }
    if (inet_pton(AF_INET, address->text, &(struct in_addr){0}) != 1) {
        cmp_error(all->r, address, "'%s' is no IPv4 address.", address->text);
        return;
    }
    cmp_warn(all->r, address,
             "The project's services reach '%s' at %s, but its container has another "
             "address. Let it listen on 0.0.0.0, and let no peer expect it from there.",
             a->service->key, address->text);
    cmp_json_add(a->json, "aliases", json_string(address->text));
}

/* See plug_task_chains_resolvers(). */
static void
chain_resolvers(struct cmp_apps *all, struct cmp_app *a, const struct cmp_node *servers)
{
    if (!a->is_private) {
        cmp_warn(all->r, servers,
                 "With 'dns', this service does not find the others by name. If it needs "
                 "them, remove 'dns', and set the name servers on the hosts.");
        return;
    }
    size_t at = 0;
    while (at < json_array_size(a->parameters) &&
           !cli_is(json_array_get(a->parameters, at), "key", "dns")) {
        at++;
    }
    (void)json_array_insert_new(
        a->parameters, at,
        json_pack("{ssss}", "key", "dns", "value", PLUG_LOOPBACK_RESOLVER));
}

static void write_resolvers(struct cmp_apps *all, struct cmp_app *a)
{
    const struct cmp_node *servers = cmp_get(a->service, "dns"),
                          *first = cmp_first(servers);
    if (first == NULL ||
        (a->is_private && strcmp(first->text, PLUG_LOOPBACK_RESOLVER) == 0)) {
        return;
    }
    /* Muster's name server cannot ask one in the container. */
    if (a->is_private && cmp_begins(first->text, "127.")) {
        cmp_warn(all->r, first,
                 "This service asks %s for all names. To find the other services, let "
                 "that server pass their names on to " PLUG_LOOPBACK_RESOLVER ".",
                 first->text);
    } else if (cmp_has_address(a) || !all->is_private) {
        chain_resolvers(all, a, servers);
    }
}

void cmp_connections_write(struct cmp_apps *all, struct cmp_app *a)
{
    const struct cmp_node *joined = cmp_get(a->service, "networks");
    write_resolvers(all, a);
    CMP_EACH(network, joined)
    {
        write_fixed_address(all, a, cmp_get(network, "ipv4_address"));
    }
    if (!a->is_private) {
        return;
    }
    if (cmp_first(joined) == NULL) {
        join_network(all, a, "default");
    }
    CMP_EACH(network, joined)
    {
        join_network(all, a, network->key);
    }
    if (!a->is_job) {
        write_direct_connections(all, a);
    }
}
