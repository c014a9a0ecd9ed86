#include "codec_record.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "kit/alloc.h"

/* The members of the root: network, file, path, plugins, and result. */
struct nat_record {
    json_t *root;
};

static const char *text_of(const json_t *o, const char *key)
{
    const char *text = json_string_value(json_object_get(o, key));
    return text != NULL ? text : "";
}

static json_t *plugin_at(const struct nat_record *r, size_t plugin)
{
    return json_array_get(json_object_get(r->root, "plugins"), plugin);
}

/* ---- the configuration ---- */

/* Plugins that declare the capability "portMappings" read this form. */
static json_t *runtime_ports(const struct mu_port_mappings *ports)
{
    json_t *list = json_array();
    for (size_t i = 0; i < ports->count; i++) {
        const struct mu_port_mapping *p = &ports->v[i];
        json_array_append_new(list, json_pack("{s:i, s:i, s:s}", "hostPort", p->host_port,
                                              "containerPort", p->container_port,
                                              "protocol", p->protocol));
    }
    return list;
}

/* Plugins that were written for Mesos read the NetworkInfo of the container. */
static json_t *mesos_args(const char *name, const struct mu_port_mappings *ports)
{
    json_t *list = json_array();
    for (size_t i = 0; i < ports->count; i++) {
        const struct mu_port_mapping *p = &ports->v[i];
        json_array_append_new(list,
                              json_pack("{s:i, s:i, s:s}", "host_port", p->host_port,
                                        "container_port", p->container_port, "protocol",
                                        p->protocol));
    }
    return json_pack("{s:{s:s, s:o}}", "network_info", "name", name, "port_mappings",
                     list);
}

/* The newest version of the specification that this agent follows. */
#define NEWEST_CNI "1.0.0"

static bool is_known_version(const json_t *version)
{
    return json_is_string(version) &&
           strverscmp(json_string_value(version), NEWEST_CNI) <= 0;
}

/* CNI 1.1, "Version considerations": the runtime chooses from cniVersion and cniVersions.
 * A known cniVersion wins, because the installed plugins may be older than this agent. */
static json_t *choose_version(const json_t *file)
{
    json_t *named = json_object_get(file, "cniVersion");
    const json_t *list = json_object_get(file, "cniVersions");
    json_t *best = NULL;
    for (size_t i = 0; !is_known_version(named) && i < json_array_size(list); i++) {
        json_t *one = json_array_get(list, i);
        if (is_known_version(one) &&
            (best == NULL ||
             strverscmp(json_string_value(one), json_string_value(best)) > 0)) {
            best = one;
        }
    }
    return best != NULL ? best : named != NULL ? named : json_array_get(list, 0);
}

/* Build the input of a plugin, except for the result of the previous plugin. */
static json_t *plugin_input(const json_t *file,
                            const json_t *plugin,
                            const char *name,
                            const struct mu_port_mappings *ports)
{
    json_t *in = json_deep_copy(plugin);
    json_t *version = choose_version(file);
    const json_t *can = json_object_get(plugin, "capabilities");
    json_object_set_new(in, "name", json_string(name));
    if (version != NULL) {
        json_object_set(in, "cniVersion", version);
    }
    if (ports->count > 0 && json_is_true(json_object_get(can, "portMappings"))) {
        json_object_set_new(in, "runtimeConfig",
                            json_pack("{s:o}", "portMappings", runtime_ports(ports)));
    }
    if (!json_is_object(json_object_get(in, "args"))) {
        json_object_set_new(in, "args", json_object());
    }
    json_object_set_new(json_object_get(in, "args"), "org.apache.mesos",
                        mesos_args(name, ports));
    return in;
}

/* The type is the name of a program in the directories of the plugins. */
static int check_plugin(const json_t *plugin, struct mu_error *err)
{
    const char *type = text_of(plugin, "type");
    return type[0] != '\0' && type[0] != '.' && strchr(type, '/') == NULL
               ? 0
               : mu_fail(err, MU_E_INVALID,
                         "the 'type' of a plugin must be the name of a program");
}

static int add_plugins(const json_t *file,
                       const char *name,
                       const struct mu_port_mappings *ports,
                       json_t *out,
                       struct mu_error *err)
{
    const json_t *list = json_object_get(file, "plugins");
    if (list == NULL) { /* a file with a single plugin */
        json_array_append_new(out, plugin_input(file, file, name, ports));
        return check_plugin(file, err);
    }
    int rc = json_array_size(list) > 0
                 ? 0
                 : mu_fail(err, MU_E_INVALID, "'plugins' is not a list, or it is empty");
    for (size_t i = 0; rc == 0 && i < json_array_size(list); i++) {
        const json_t *plugin = json_array_get(list, i);
        rc = check_plugin(plugin, err);
        if (rc == 0) {
            json_array_append_new(out, plugin_input(file, plugin, name, ports));
        }
    }
    return rc;
}

int nat_record_make(const char *text,
                    const char *file,
                    const char *name,
                    const struct mu_port_mappings *ports,
                    struct nat_record **out,
                    struct mu_error *err)
{
    json_error_t where;
    json_t *config = json_loads(text, 0, &where);
    if (config == NULL) {
        return mu_fail(err, MU_E_INVALID, "'%s', line %d: %s", file, where.line,
                       where.text);
    }
    if (strcmp(text_of(config, "name"), name) != 0) {
        json_decref(config);
        return 0;
    }
    json_t *plugins = json_array();
    int rc = add_plugins(config, name, ports, plugins, err);
    if (rc == 0) {
        *out = PLUG_NEW(struct nat_record);
        (*out)->root = json_pack("{s:s, s:s, s:O}", "network", name, "file", file,
                                 "plugins", plugins);
    }
    json_decref(plugins);
    json_decref(config);
    return rc == 0 ? 1 : mu_wrap(err, rc, "'%s'", file);
}

struct nat_record *nat_record_make_private(const struct mu_network_lease *lease,
                                           const struct mu_port_mappings *ports)
{
    /* ptp wants the gateway inside the prefix of the address. */
    json_t *address = json_sprintf("%s%s", lease->address, strchr(lease->range, '/'));
    json_t *ptp = json_pack("{s:s, s:s, s:i, s:{s:s, s:[{s:o, s:s}], s:[{s:s}]}}",
                            "cniVersion", "0.4.0", "type", "ptp", "mtu", (int)lease->mtu,
                            "ipam", "type", "static", "addresses", "address", address,
                            "gateway", lease->gateway, "routes", "dst", "0.0.0.0/0");
    struct nat_record *r = PLUG_NEW(struct nat_record);
    r->root = json_pack("{s:s, s:s, s:[o]}", "network", MU_PRIVATE_NETWORK, "file",
                        "the private network", "plugins",
                        plugin_input(ptp, ptp, MU_PRIVATE_NETWORK, ports));
    json_decref(ptp);
    if (ports->count > 0) {
        nat_record_add_portmap(r, ports);
    }
    return r;
}

/* ---- ports of the host ---- */

bool nat_record_forwards_ports(const struct nat_record *r)
{
    for (size_t i = 0; i < nat_record_count(r); i++) {
        const json_t *plugin = plugin_at(r, i);
        if (json_object_get(json_object_get(plugin, "runtimeConfig"), "portMappings") !=
                NULL ||
            strcmp(text_of(plugin, "type"), NAT_MESOS_PORT_MAPPER) == 0) {
            return true;
        }
    }
    return false;
}

bool nat_record_is_host_bridge(const struct nat_record *r)
{
    const json_t *plugin = plugin_at(r, 0);
    if (strcmp(text_of(plugin, "type"), NAT_MESOS_PORT_MAPPER) == 0) {
        plugin = json_object_get(plugin, "delegate");
    }
    /* flannel's delegate is such a bridge, unless its configuration says otherwise. */
    if (strcmp(text_of(plugin, "type"), "flannel") == 0) {
        plugin = json_object_get(plugin, "delegate");
        const char *type = text_of(plugin, "type");
        return (type[0] == '\0' || strcmp(type, "bridge") == 0) &&
               !json_is_false(json_object_get(plugin, "isGateway"));
    }
    return strcmp(text_of(plugin, "type"), "bridge") == 0 &&
           (json_is_true(json_object_get(plugin, "isGateway")) ||
            json_is_true(json_object_get(plugin, "isDefaultGateway")));
}

const char *nat_record_host_bridge(const struct nat_record *r)
{
    if (!nat_record_is_host_bridge(r)) {
        return NULL;
    }
    const json_t *plugin = plugin_at(r, 0);
    while (json_object_get(plugin, "delegate") != NULL) {
        plugin = json_object_get(plugin, "delegate");
    }
    const char *name = text_of(plugin, "bridge");
    return name[0] != '\0' ? name : "cni0"; /* the plugin's default */
}

int nat_record_skip_mapper(struct nat_record *r,
                           const struct mu_port_mappings *ports,
                           struct mu_error *err)
{
    for (size_t i = 0; i < nat_record_count(r); i++) {
        const json_t *mapper = plugin_at(r, i);
        if (strcmp(text_of(mapper, "type"), NAT_MESOS_PORT_MAPPER) != 0) {
            continue;
        }
        const json_t *delegate = json_object_get(mapper, "delegate");
        int rc = check_plugin(delegate, err);
        if (rc < 0) {
            return mu_wrap(err, rc, "'%s', 'delegate'", nat_record_file(r));
        }
        json_t *in = plugin_input(mapper, delegate, text_of(r->root, "network"), ports);
        json_array_set_new(json_object_get(r->root, "plugins"), i, in);
    }
    return 0;
}

void nat_record_add_portmap(struct nat_record *r, const struct mu_port_mappings *ports)
{
    json_t *plugin =
        json_pack("{s:s, s:{s:b}}", "type", "portmap", "capabilities", "portMappings", 1);
    /* All plugins of a network speak the same version. */
    json_t *in =
        plugin_input(plugin_at(r, 0), plugin, text_of(r->root, "network"), ports);
    json_array_append_new(json_object_get(r->root, "plugins"), in);
    json_decref(plugin);
}

/* ---- the stored record ---- */

struct nat_record *nat_record_decode(const char *text)
{
    json_t *root = json_loads(text, 0, NULL);
    if (!json_is_array(json_object_get(root, "plugins"))) {
        json_decref(root);
        return NULL;
    }
    struct nat_record *r = PLUG_NEW(struct nat_record);
    r->root = root;
    return r;
}

char *nat_record_encode(const struct nat_record *r)
{
    return json_dumps(r->root, JSON_COMPACT);
}

void nat_record_free(struct nat_record *r)
{
    if (r != NULL) {
        json_decref(r->root);
        free(r);
    }
}

const char *nat_record_file(const struct nat_record *r)
{
    return text_of(r->root, "file");
}

size_t nat_record_count(const struct nat_record *r)
{
    return json_array_size(json_object_get(r->root, "plugins"));
}

const char *nat_record_type(const struct nat_record *r, size_t plugin)
{
    return text_of(plugin_at(r, plugin), "type");
}

void nat_record_set_path(struct nat_record *r, const char *path)
{
    json_object_set_new(r->root, "path", json_string(path));
}

const char *nat_record_path(const struct nat_record *r)
{
    return text_of(r->root, "path");
}

/* ---- calls ---- */

/* Before CNI 0.4.0, plugins did not know prevResult when they removed a network. */
static bool knows_result_at_end(const json_t *plugin)
{
    const char *version = text_of(plugin, "cniVersion");
    bool is_old = strncmp(version, "0.", 2) == 0 && version[2] < '4' && version[3] == '.';
    return version[0] != '\0' && !is_old;
}

char *nat_record_input(const struct nat_record *r, size_t plugin, bool is_removing)
{
    json_t *in = json_copy(plugin_at(r, plugin));
    json_t *result = json_object_get(r->root, "result");
    if (result != NULL && (!is_removing || knows_result_at_end(in))) {
        json_object_set(in, "prevResult", result);
    }
    char *text = json_dumps(in, JSON_COMPACT);
    json_decref(in);
    return text;
}

int nat_record_take(struct nat_record *r, const char *output, struct mu_error *err)
{
    json_t *result = json_loads(output, 0, NULL);
    if (!json_is_object(result)) {
        json_decref(result);
        /* CNI allows only a JSON object as output. Show the beginning of the invalid
         * output. */
        size_t len = strcspn(output, "\r\n");
        return mu_fail(err, MU_E_INVALID, "answered '%.*s' instead of a result",
                       (int)(len < 60 ? len : 60), output);
    }
    json_object_set_new(r->root, "result", result);
    return 0;
}

bool nat_record_reason(const char *output, struct mu_error *out)
{
    json_t *o = json_loads(output, 0, NULL);
    const char *message = text_of(o, "msg");
    const char *details = text_of(o, "details");
    bool is_error = message[0] != '\0';
    if (is_error) {
        (void)mu_fail(out, -EIO, details[0] != '\0' ? "%s: %s" : "%s%s", message,
                      details);
    }
    json_decref(o);
    return is_error;
}

/* ---- the result ---- */

/* Copy an address without its prefix length. Returns false if there is none. */
static bool take_address(const char *text, char out[NAT_ADDRESS_SIZE])
{
    size_t len = strcspn(text, "/");
    if (len == 0 || len >= NAT_ADDRESS_SIZE) {
        return false;
    }
    memcpy(out, text, len);
    out[len] = '\0';
    return true;
}

void nat_record_address(const struct nat_record *r, char out[NAT_ADDRESS_SIZE])
{
    const json_t *result = json_object_get(r->root, "result");
    const json_t *list = json_object_get(result, "ips");
    out[0] = '\0';
    /* Before CNI 0.3.0, there was one IPv4 and one IPv6 address. */
    if (take_address(text_of(json_object_get(result, "ip4"), "ip"), out) ||
        take_address(text_of(json_object_get(result, "ip6"), "ip"), out)) {
        return;
    }
    for (size_t i = 0; i < json_array_size(list); i++) {
        const char *address = text_of(json_array_get(list, i), "address");
        /* Muster reports one address. Prefer IPv4, because most clients need it. */
        if (out[0] == '\0' ||
            (strchr(out, ':') != NULL && strchr(address, ':') == NULL)) {
            (void)take_address(address, out);
        }
    }
}

bool nat_record_has_ipv6(const struct nat_record *r)
{
    const json_t *result = json_object_get(r->root, "result");
    const json_t *list = json_object_get(result, "ips");
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (strchr(text_of(json_array_get(list, i), "address"), ':') != NULL) {
            return true;
        }
    }
    return json_object_get(result, "ip6") != NULL;
}

const char *nat_record_gateway(const struct nat_record *r)
{
    const json_t *list = json_object_get(json_object_get(r->root, "result"), "ips");
    return text_of(json_array_get(list, 0), "gateway");
}

static void
put_words(const json_t *dns, const char *key, const char *line, struct mu_buf *out)
{
    const json_t *list = json_object_get(dns, key);
    for (size_t i = 0; i < json_array_size(list); i++) {
        const char *word = json_string_value(json_array_get(list, i));
        (void)mu_buf_printf(out, "%s%s", i == 0 ? line : " ", word != NULL ? word : "");
    }
    if (json_array_size(list) > 0) {
        (void)mu_buf_putc(out, '\n');
    }
}

bool nat_record_resolvers(const struct nat_record *r, struct mu_buf *out)
{
    const json_t *dns = json_object_get(json_object_get(r->root, "result"), "dns");
    const json_t *servers = json_object_get(dns, "nameservers");
    const char *domain = text_of(dns, "domain");
    if (json_array_size(servers) == 0) {
        return false;
    }
    if (domain[0] != '\0') {
        (void)mu_buf_printf(out, "domain %s\n", domain);
    }
    put_words(dns, "search", "search ", out);
    put_words(dns, "options", "options ", out);
    for (size_t i = 0; i < json_array_size(servers); i++) {
        const char *server = json_string_value(json_array_get(servers, i));
        (void)mu_buf_printf(out, "nameserver %s\n", server != NULL ? server : "");
    }
    return true;
}
