/* See network.h. */
#include "launch/network.h"

#include <string.h>

#include "apps/app_executor.h"
#include "apps/app_network.h"
#include "apps/app_ports.h"
#include "base/alloc.h"
#include "interfaces/engine_network.h"

void launch_network_find(struct launch_network *out,
                         const struct mu_host *host,
                         const struct mu_core *core)
{
    *out = (struct launch_network){0};
    if (mu_core_flag(core, "private_network").is_off) {
        out->why_off = "the masters have --no-private_network";
    }
    out->hosts = host->find_interface(host, MU_NETWORK_HOSTS_INTERFACE, &out->instance);
    void *same_instance;
    out->engine_hosts =
        host->find_interface(host, PLUG_ENGINE_HOSTS_INTERFACE, &same_instance);
}

bool launch_network_bars(const struct launch_network *n,
                         const struct mu_app *app,
                         const char *agent_id,
                         struct mu_buf *out)
{
    if (!app->is_private) {
        return false;
    }
    if (n == NULL || n->why_off != NULL || n->hosts == NULL) {
        (void)mu_buf_printf(out, "there is no private network, because %s",
                            n != NULL && n->why_off != NULL
                                ? n->why_off
                                : "the leading master lacks 'services' in --api");
        return true;
    }
    MU_AUTO_BUF(text, 4096);
    bool is_of_engine =
        app->container_type == MU_CONTAINER_DOCKER && n->engine_hosts != NULL;
    if (!(is_of_engine ? n->engine_hosts : n->hosts)
             ->obstacle(n->instance, agent_id, &text)) {
        return false;
    }
    size_t len = text.len - (text.len > 0 && mu_buf_str(&text)[text.len - 1] == '.');
    (void)mu_buf_append(out, mu_buf_str(&text), len);
    return true;
}

/* The name means an ordinary network for as long as the definition keeps it. */
static bool has_ordinary_name(const struct mu_app *old)
{
    return old != NULL && !old->is_private && plug_names_private_network(old);
}

bool launch_network_admits(const struct launch_network *n,
                           const struct mu_app *old,
                           const struct mu_app *given)
{
    /* A rollback brings a stored version, whose meaning is settled. And a flag must not
     * open an app that was private: its tasks wait instead. */
    if (given->version_ms != 0 && old != NULL && given->version_ms != old->version_ms) {
        return given->is_private;
    }
    bool is_on = n == NULL || n->why_off == NULL || (old != NULL && old->is_private);
    return given->is_private && is_on && !has_ordinary_name(old);
}

/* Return the path of a member that takes effect only in the private network, or NULL. */
static const char *find_private_member(const struct mu_app *app)
{
    for (size_t i = 0; i < app->exposed_count; i++) {
        int port = plug_exposed_port(app, &app->exposed[i]);
        if (port >= 0 && !plug_port_at(app, (size_t)port).has_host_port) {
            return "/expose";
        }
    }
    return app->has_reachable_from          ? "/reachableFrom"
           : app->segments.count > 0        ? "/segments"
           : app->shared_networks.count > 0 ? "/sharedNetworks"
           : app->direct_peers              ? "/directPeers"
           : app->direct_clients            ? "/directClients"
                                            : NULL;
}

int launch_network_check(const struct launch_network *n,
                         const struct mu_app *old,
                         const struct mu_app *given,
                         const char **out_path,
                         struct mu_error *err)
{
    if (!launch_network_admits(n, old, given)) {
        const char *path = find_private_member(given);
        if (path == NULL) {
            return 0;
        }
        *out_path = path;
        return mu_fail(err, MU_E_INVALID,
                       "'%s' needs the private network here, but 'muster' is an ordinary "
                       "network, because %s.",
                       path + 1,
                       n != NULL && n->why_off != NULL
                           ? n->why_off
                           : "it was one when the definition was stored. Delete the "
                             "definition and create it again");
    }
    const char *option = given->container_type == MU_CONTAINER_DOCKER
                             ? plug_network_option(&given->parameters)
                             : NULL;
    if (option != NULL) {
        *out_path = "/networks";
        return mu_fail(
            err, MU_E_INVALID,
            "Docker's parameter '%.40s' cannot be used in the private network, "
            "where Muster gives out the addresses, names and ports. Remove it. "
            "'aliases' adds names, and 'hostPort' opens a port.",
            option);
    }
    if (plug_app_has_executor(given)) {
        *out_path = "/executor";
        return mu_fail(err, MU_E_INVALID,
                       "A custom 'executor' cannot run in the private network.");
    }
    return 0;
}
