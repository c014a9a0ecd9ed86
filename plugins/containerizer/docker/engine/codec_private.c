#include "codec_private.h"

#include <jansson.h>

#include "containers/docker/text.h"
#include "kit/alloc.h"
#include "settings/spec.h"

#define BRIDGE_OPTION "com.docker.network.bridge."
#define MTU_OPTION "com.docker.network.driver.mtu"
#define MODE_OPTION BRIDGE_OPTION "gateway_mode_ipv4"
#define RESOLV_CONF "/etc/resolv.conf"

enum { API_OF_DOCKER_28 = 148 };

char *dkr_encode_private_network(const struct mu_network_lease *lease, unsigned version)
{
    json_t *options = json_pack("{s:s, s:s, s:s, s:s, s:o}", BRIDGE_OPTION "name",
                                DKR_WAITING_BRIDGE, BRIDGE_OPTION "inhibit_ipv4", "true",
                                BRIDGE_OPTION "enable_ip_masquerade", "false",
                                BRIDGE_OPTION "enable_icc", "false", MTU_OPTION,
                                json_sprintf("%u", lease->mtu));
    /* Such an engine drops packets for a container that do not come from its bridge. */
    if (version >= API_OF_DOCKER_28) {
        json_object_set_new(options, MODE_OPTION, json_string("nat-unprotected"));
    }
    json_auto_t *root = json_pack(
        "{s:s, s:b, s:s, s:b, s:{s:[{s:s, s:s}]}, s:o}", "Name", DKR_PRIVATE_NETWORK,
        "CheckDuplicate", 1, "Driver", "bridge", "EnableIPv6", 0, "IPAM", "Config",
        "Subnet", lease->range, "Gateway", lease->gateway, "Options", options);
    return json_dumps(root, JSON_COMPACT);
}

static const json_t *subnet_of(const json_t *network)
{
    const json_t *list = json_object_get(json_object_get(network, "IPAM"), "Config");
    return json_object_get(json_array_get(list, 0), "Subnet");
}

enum dkr_network_verdict dkr_decode_private_network(const char *body,
                                                    size_t len,
                                                    const char *wanted,
                                                    char out_id[DKR_ENGINE_ID_SIZE])
{
    json_auto_t *is = json_loadb(body, len, 0, NULL);
    json_auto_t *want = json_loads(wanted, 0, NULL);
    const json_t *has = json_object_get(is, "Options");
    json_t *options = json_object_get(want, "Options"), *value;
    const char *id = json_string_value(json_object_get(is, "Id")), *key;
    if (id == NULL || !json_equal(json_object_get(has, BRIDGE_OPTION "name"),
                                  json_object_get(options, BRIDGE_OPTION "name"))) {
        return DKR_NETWORK_FOREIGN;
    }
    (void)snprintf(out_id, DKR_ENGINE_ID_SIZE, "%s", id); /* fits */
    bool fits = json_equal(subnet_of(is), subnet_of(want));
    json_object_foreach (options, key, value) {
        /* `connect` sets the MTU of each link, so running containers need not go. */
        fits &= dkr_equal(key, MTU_OPTION) || dkr_equal(key, MODE_OPTION) ||
                json_equal(value, json_object_get(has, key));
    }
    const json_t *mode = json_object_get(options, MODE_OPTION);
    if (fits && mode != NULL && !json_equal(mode, json_object_get(has, MODE_OPTION))) {
        return json_object_size(json_object_get(is, "Containers")) > 0
                   ? DKR_NETWORK_SERVES
                   : DKR_NETWORK_OUTDATED;
    }
    return fits ? DKR_NETWORK_FITS : DKR_NETWORK_OUTDATED;
}

static bool has_resolvers(const json_t *host_config)
{
    size_t i;
    json_t *one;
    bool has = false;
    json_array_foreach (json_object_get(host_config, "Mounts"), i, one) {
        const char *target = json_string_value(json_object_get(one, "Target"));
        has |= target != NULL && dkr_equal(target, RESOLV_CONF);
    }
    json_array_foreach (json_object_get(host_config, "Binds"), i, one) {
        mu_auto_free char *bind = plug_format("%s:", json_string_value(one));
        has |= strstr(bind, ":" RESOLV_CONF ":") != NULL;
    }
    return has;
}

void dkr_encode_private_place(char **body, const char *address, const char *resolvers)
{
    if (*body == NULL) {
        return;
    }
    json_auto_t *root = json_loads(*body, 0, NULL);
    json_t *host_config = json_object_get(root, "HostConfig");
    json_auto_t *place =
        json_pack("{s:{s:{s:{s:{s:s}}}}}", "NetworkingConfig", "EndpointsConfig",
                  DKR_PRIVATE_NETWORK, "IPAMConfig", "IPv4Address", address);
    json_object_update_recursive(root, place); /* the endpoint may have a MAC address */
    /* With the option ndots, the engine's resolver would not pass bare names on. */
    json_object_del(host_config, "DnsOptions");
    /* The list exists, because it has the sandbox. */
    if (!has_resolvers(host_config)) {
        json_array_append_new(json_object_get(host_config, "Mounts"),
                              json_pack("{s:s, s:s, s:s, s:O*}", "Type", "bind", "Source",
                                        resolvers, "Target", RESOLV_CONF, "ReadOnly",
                                        json_object_get(host_config, "ReadonlyRootfs")));
    }
    free(*body);
    *body = json_dumps(root, JSON_COMPACT);
}
