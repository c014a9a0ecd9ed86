/* See codec_networks.h. Marathon up to 1.4 has docker.network and `ipAddress` in place of
 * `networks`. A body cannot combine `networks` with either of these older members. */
#include "definitions/codec_networks.h"

#include <stdlib.h>
#include <string.h>

#include <muster/json_writer.h>

#include "apps/app_network.h"
#include "definitions/json/codec_value.h"
#include "definitions/json/problems.h"
#include "definitions/network_forms.h"
#include "kit/json_members.h"

enum { NETWORKS_MAX = 32 };

static const char no_labels[] =
    "has no effect, because Muster passes no labels to network plugins.";

static void
add_network(struct mrt_net *n, const struct mrt_at *in, const json_t *e, uint32_t *mode)
{
    /* "none" is an extension. Marathon has this mode only as docker.network NONE, and
     * refuses it even there. */
    static const char *const modes[] = {"host", "container", "container/bridge", "none",
                                        NULL};
    static const uint32_t values[] = {MU_APP_NET_HOST, MU_APP_NET_CONTAINER,
                                      MU_APP_NET_BRIDGE, MU_APP_NET_NONE};
    int k = mrt_read_enum(in, e, "mode", modes);
    /* An entry without a mode is a container network. */
    uint32_t m = k >= 0 ? values[k] : MU_APP_NET_CONTAINER;
    char *name = NULL;
    (void)mrt_read_word(in, e, "name", &name);
    mrt_drop(in, e, "labels", no_labels);
    /* Marathon's rule: an app has several networks only if all of them are container
     * networks. */
    if (*mode != 0 && (*mode != MU_APP_NET_CONTAINER || m != MU_APP_NET_CONTAINER)) {
        mrt_refuse(n->at, "networks",
                   "Must specify either a single host network, single bridge network, or "
                   "else 1-to-n container networks");
    }
    *mode = m;
    if (m == MU_APP_NET_HOST &&
        (name != NULL || json_object_size(mrt_get(in, e, "labels")) > 0)) {
        mrt_refuse(n->at, "networks", "Host networks may not have names or labels");
    } else if (m == MU_APP_NET_BRIDGE && name != NULL) {
        mrt_refuse(n->at, "networks", "Bridge networks may not have names");
    } else if (m == MU_APP_NET_CONTAINER && (name == NULL || name[0] == '\0')) {
        mrt_refuse(n->at, "networks",
                   "Network name must be specified when container network is selected.");
    } else if (m == MU_APP_NET_CONTAINER) {
        for (size_t i = 0; i < n->app->network_names.count; i++) {
            if (strcmp(n->app->network_names.v[i], name) == 0) {
                mrt_refuse(n->at, "networks", "Duplicate networks are not allowed");
            }
        }
        mu_strings_add(&n->app->network_names, name);
    }
    free(name);
}

static void decode_ip_address(struct mrt_net *n, const json_t *body, uint32_t *mode)
{
    json_t *ip = mrt_read_object(n->at, body, "ipAddress");
    char path[MRT_PATH_MAX];
    mrt_path(n->at, "ipAddress", path);
    const struct mrt_at in = {n->at->problems, path};
    mrt_drop(&in, ip, "labels", no_labels);
    mrt_drop_restriction(&in, ip, "groups",
                         "cannot be enforced, because Muster passes no groups to network "
                         "plugins. Use a network that only these apps join.");
    /* If docker.network is HOST or BRIDGE, `ipAddress` does not select a network. In this
     * case Marathon uses only its labels. */
    if (ip == NULL || (n->legacy != 0 && n->legacy != MU_APP_NET_CONTAINER)) {
        static const char why[] =
            "has no effect unless 'container.docker.network' is USER.";
        mrt_drop(&in, ip, "networkName", why);
        /* Marathon writes {"ports": []} into every `ipAddress`. */
        if (json_array_size(json_object_get(mrt_get(&in, ip, "discovery"), "ports")) >
            0) {
            mrt_drop(&in, ip, "discovery", why);
        }
        return;
    }
    char *name = NULL;
    (void)mrt_read_word(&in, ip, "networkName", &name);
    /* Marathon up to 1.4 gives a task an address of its own if the app has `ipAddress`.
     * Later versions call this a container network. */
    *mode = MU_APP_NET_CONTAINER;
    mu_strings_release(&n->app->network_names);
    if (name == NULL || name[0] == '\0') {
        mrt_refuse(n->at, "networks",
                   "Network name must be specified when container network is selected.");
    } else {
        mu_strings_add(&n->app->network_names, name);
    }
    free(name);
    json_t *discovery = mrt_read_object(&in, ip, "discovery");
    n->discovery_ports = mrt_get(n->at, discovery, "ports");
    if (json_array_size(n->discovery_ports) > 0 &&
        n->app->container_type == MU_CONTAINER_DOCKER && n->app->has_container) {
        mrt_refuse(n->at, "ipAddress",
                   "ipAddress/discovery is not allowed for Docker containers");
    } else if (json_array_size(n->discovery_ports) > 0 &&
               (n->mappings != NULL || n->is_pod)) {
        mrt_drop(&in, ip, "discovery",
                 "has no effect beside 'portMappings' or 'endpoints'.");
    }
}

static void decode_networks(struct mrt_net *n, const json_t *networks, uint32_t *mode)
{
    mu_strings_release(&n->app->network_names);
    /* There is a limit because each name is compared with all earlier names. */
    if (json_array_size(networks) > NETWORKS_MAX) {
        mrt_refuse(n->at, "networks", "got too many networks, expected 32 or less");
        return;
    }
    size_t i;
    json_t *e;
    json_array_foreach (networks, i, e) {
        char path[MRT_PATH_MAX];
        mrt_path_index(n->at, "networks", i, path);
        const struct mrt_at in = {n->at->problems, path};
        add_network(n, &in, e, mode);
    }
}

static void check_mode(struct mrt_net *n)
{
    struct mu_app *app = n->app;
    bool is_native = app->container_type != MU_CONTAINER_DOCKER;
    if (app->network_mode == MU_APP_NET_CONTAINER && app->network_names.count > 1 &&
        app->container_type == MU_CONTAINER_DOCKER) {
        mrt_refuse(n->at, "networks",
                   "may only specify a single container network when using the "
                   "Docker container engine");
    }
    if (is_native && app->network_names.count > 1) {
        mrt_refuse(n->at, "networks",
                   "this version supports only one network for each container");
    }
    if (is_native && app->network_mode == MU_APP_NET_NONE) {
        mrt_refuse(n->at, "networks",
                   "the mode 'none' is only supported for containers of the type DOCKER");
    }
    if (app->network_mode != MU_APP_NET_HOST && !app->has_container) {
        /* As in Marathon, only a container can have a network of its own. */
        app->has_container = true;
        app->container_type = MU_CONTAINER_MESOS;
    }
}

/* Report that the body specifies the network in two forms that exclude each other. */
static void refuse_both(const struct mrt_net *n, const char *text)
{
    mrt_problem_add(n->at->problems, MRT_MODEL, n->at->path, "%s", text);
}

void mrt_networks_decode(struct mrt_net *n, const json_t *body)
{
    json_t *networks = mrt_read_array(n->at, body, "networks");
    bool has_networks = json_array_size(networks) > 0;
    bool has_ip = mrt_get(n->at, body, "ipAddress") != NULL;
    uint32_t mode = 0;
    if (has_networks && n->has_docker_network) {
        refuse_both(n, "must not specify both container.docker.network and networks");
    } else if (has_networks && has_ip) {
        refuse_both(n, "must not specify both networks and ipAddress");
    } else if (has_networks) {
        decode_networks(n, networks, &mode);
    } else if (has_ip) {
        decode_ip_address(n, body, &mode);
    } else if (n->legacy == MU_APP_NET_CONTAINER &&
               (n->base == NULL || n->base->network_names.count == 0)) {
        mrt_refuse(n->at, "networks",
                   "Network name must be specified when container network is selected.");
    }
    /* The old member docker.network is used only if the body has no newer form. */
    mode = mode == 0 ? n->legacy : mode;
    if (mode != 0) {
        n->app->network_mode = mode;
    }
    /* A partial update may have changed the mode. The stored network names belong to the
     * old mode. */
    if (n->app->network_mode != MU_APP_NET_CONTAINER) {
        mu_strings_release(&n->app->network_names);
    }
    check_mode(n);
    /* This is only a wish. The app scheduler knows whether the cluster has a private
     * network, and what the name means in a stored definition that the body replaces. */
    bool is_ordinary =
        n->base != NULL && !n->base->is_private && plug_names_private_network(n->base);
    n->app->is_private = !is_ordinary && plug_names_private_network(n->app);
}

void mrt_networks_write(struct mu_jw *w, const struct mu_app *app)
{
    plug_kv_array(w, "networks");
    if (app->network_mode == MU_APP_NET_CONTAINER) {
        for (size_t i = 0; i < app->network_names.count; i++) {
            mu_jw_object_begin(w);
            mu_jw_kv_string(w, "mode", "container");
            mu_jw_kv_string(w, "name", app->network_names.v[i]);
            mu_jw_object_end(w);
        }
    } else {
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "mode",
                        app->network_mode == MU_APP_NET_BRIDGE ? "container/bridge"
                        : app->network_mode == MU_APP_NET_NONE ? "none"
                                                               : "host");
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
}
