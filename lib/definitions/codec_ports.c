/* See codec_ports.h.
 *
 * Definitions state their ports in three forms: `ports` since Marathon 0.6,
 * `portDefinitions` for the host's network, and port mappings for all other networks.
 * Answers contain `ports` and one of the other two forms. */
#include "definitions/codec_ports.h"

#include <stdio.h>
#include <string.h>

#include <muster/json_writer.h>

#include "definitions/json/codec_value.h"
#include "definitions/json/members.h"
#include "definitions/json/problems.h"
#include "definitions/network_forms.h"
#include "kit/json_members.h"

enum { PORTS_MAX = 256 };

struct numbers {
    uint16_t v[PORTS_MAX];
    size_t count;
    bool given;
};

/* ---- reading the three forms ---- */

/* The number of ports is limited, because each is compared with all others. */
static bool too_many(struct mrt_net *n, const char *key, const json_t *list)
{
    bool many = json_array_size(list) > PORTS_MAX;
    if (many) {
        mrt_refuse(n->at, key, "got too many ports, expected 256 or less");
    }
    return many;
}

static void
read_port(const struct mrt_at *in, const json_t *e, const char *key, uint16_t *out)
{
    int64_t v;
    if (mrt_read_int(in, e, key, 0, UINT16_MAX, &v)) {
        *out = (uint16_t)v;
    }
}

static void read_protocol(const struct mrt_at *in, const json_t *e, char **slot)
{
    static const char *const names[] = {"tcp", "udp", "udp,tcp", "tcp,udp", NULL};
    int k = mrt_read_enum(in, e, "protocol", names);
    /* Marathon always writes the two protocols as "udp,tcp". Store only that spelling, so
     * that equal ports compare as equal. */
    mu_text_set(slot, k < 0 ? "tcp" : k >= 2 ? "udp,tcp" : names[k]);
}

static void decode_mappings(struct mrt_net *n, const json_t *list, const char *list_path)
{
    size_t i;
    json_t *e;
    if (too_many(n, list_path, list)) {
        return;
    }
    json_array_foreach (list, i, e) {
        char path[MRT_PATH_MAX];
        mrt_path_index(n->at, list_path, i, path);
        const struct mrt_at in = {n->at->problems, path};
        if (!json_is_object(e)) {
            mrt_problem_add(n->at->problems, MRT_SHAPE, path, "error.expected.jsobject");
            continue;
        }
        struct mu_app_port_mapping *m = mu_app_add_mapping(n->app);
        read_port(&in, e, "containerPort", &m->container_port);
        /* In a bridge network, every container port is mapped to a host port, as in
         * Marathon. */
        m->has_host_port = mrt_get(n->at, e, "hostPort") != NULL ||
                           n->app->network_mode == MU_APP_NET_BRIDGE;
        read_port(&in, e, "hostPort", &m->host_port);
        /* As in Marathon, 0 asks the scheduler for a free service port. */
        read_port(&in, e, "servicePort", &m->service_port);
        read_protocol(&in, e, &m->protocol);
        (void)mrt_read_word(&in, e, "name", &m->name);
        (void)mrt_read_pairs(&in, e, "labels", &m->labels);
        (void)mrt_read_words(&in, e, "networkNames", &m->network_names);
        if (m->has_host_port && n->app->network_names.count > 1 &&
            m->network_names.count != 1) {
            mrt_problem_add(n->at->problems, MRT_MODEL, path,
                            "networkNames must be a single item list when hostPort is "
                            "specified and more than 1 container network is defined");
        }
    }
}

static void decode_discovery_ports(struct mrt_net *n)
{
    size_t i;
    json_t *e;
    if (too_many(n, "ipAddress/discovery/ports", n->discovery_ports)) {
        return;
    }
    json_array_foreach (n->discovery_ports, i, e) {
        char path[MRT_PATH_MAX];
        mrt_path_index(n->at, "ipAddress/discovery/ports", i, path);
        const struct mrt_at in = {n->at->problems, path};
        struct mu_app_port_mapping *m = mu_app_add_mapping(n->app);
        /* Marathon allocates no host port for discovery ports. Clients connect to the
         * task's own address. */
        read_port(&in, e, "number", &m->container_port);
        read_protocol(&in, e, &m->protocol);
        (void)mrt_read_word(&in, e, "name", &m->name);
        (void)mrt_read_pairs(&in, e, "labels", &m->labels);
    }
}

static void decode_definitions(struct mrt_net *n, const json_t *list)
{
    size_t i;
    json_t *e;
    if (too_many(n, "portDefinitions", list)) {
        return;
    }
    json_array_foreach (list, i, e) {
        char path[MRT_PATH_MAX];
        mrt_path_index(n->at, "portDefinitions", i, path);
        const struct mrt_at in = {n->at->problems, path};
        if (!json_is_object(e)) {
            mrt_problem_add(n->at->problems, MRT_SHAPE, path, "error.expected.jsobject");
            continue;
        }
        struct mu_port_definition *p = mu_app_add_port(n->app);
        read_port(&in, e, "port", &p->port);
        read_protocol(&in, e, &p->protocol);
        (void)mrt_read_word(&in, e, "name", &p->name);
        (void)mrt_read_pairs(&in, e, "labels", &p->labels);
    }
}

/* Read the elements of `ports`. */
static void read_numbers(struct mrt_net *n, const json_t *body, struct numbers *out)
{
    const json_t *list = mrt_read_array(n->at, body, "ports");
    size_t i;
    json_t *e;
    out->count = 0;
    out->given = list != NULL;
    if (too_many(n, "ports", list)) {
        return;
    }
    json_array_foreach (list, i, e) {
        char key[32];
        int64_t v;
        (void)snprintf(key, sizeof(key), "ports(%zu)", i);
        if (!mrt_read_element_int(n->at, e, key, 0, UINT16_MAX, &v)) {
            continue;
        }
        for (size_t j = 0; j < out->count; j++) {
            /* Port 0 asks for any free port, so it may occur several times. */
            if (v != 0 && out->v[j] == v) {
                mrt_refuse(n->at, "ports", "ports must be unique");
            }
        }
        out->v[out->count++] = (uint16_t)v;
    }
}

static void drop_mappings(const struct mrt_net *n, const char *why)
{
    if (json_array_size(n->mappings) > 0) {
        char path[MRT_PATH_MAX];
        mrt_path(n->at, n->mappings_path, path);
        mrt_notes_add(&n->at->problems->notes, MRT_DROPPED, NULL, path, why);
    }
}

/* ---- the host's network ---- */

static bool same_numbers(const struct mu_app *app, const struct numbers *ports)
{
    bool same = app->port_count == ports->count;
    for (size_t i = 0; same && i < ports->count; i++) {
        same = app->ports[i].port == ports->v[i];
    }
    return same;
}

static void add_definition(struct mu_app *app, uint16_t port, const char *name)
{
    struct mu_port_definition *p = mu_app_add_port(app);
    p->port = port;
    mu_text_set(&p->protocol, "tcp");
    mu_text_set(&p->name, name);
}

static void definitions_from_numbers(struct mu_app *app, const struct numbers *ports)
{
    mu_app_clear_ports(app);
    for (size_t i = 0; i < ports->count; i++) {
        add_definition(app, ports->v[i], NULL);
    }
}

static bool same_ports_as_base(const struct mrt_net *n)
{
    struct numbers now = {.count = n->app->port_count};
    for (size_t i = 0; i < now.count; i++) {
        now.v[i] = n->app->ports[i].port;
    }
    return same_numbers(n->base, &now);
}

/* Answers contain both `ports` and `portDefinitions`. If a request has both, the list
 * that differs from the stored definition is used. So a client can take an answer, change
 * either list, and send the result back. The request is refused if both lists have
 * changed and contradict each other. */
static void decode_host_ports(struct mrt_net *n, const json_t *body, bool same_mode)
{
    struct mu_app *app = n->app;
    struct numbers ports;
    const json_t *list = mrt_read_array(n->at, body, "portDefinitions");
    read_numbers(n, body, &ports);
    /* A client that sends back the stored numbers has not changed them. */
    bool ports_stored = same_mode && ports.given && same_numbers(n->base, &ports);
    /* A process in the host's network uses the host's ports directly. So drop the port
     * mappings, as Marathon does. */
    if (json_array_size(n->mappings) > 0) {
        mrt_remark_add(n->at->problems, MRT_MAPPINGS_DROPPED, app->id, NULL);
        drop_mappings(n, "has no effect in the host's network. Use 'portDefinitions', or "
                         "the network mode 'container/bridge'.");
    }
    if (list == NULL && !ports.given && !same_mode) {
        mu_app_clear_ports(app);
        /* As in Marathon, an app that names no ports gets one. */
        add_definition(app, 0, "default");
    } else if (list == NULL && ports.given && !ports_stored) {
        definitions_from_numbers(app, &ports);
    } else if (list != NULL) {
        mu_app_clear_ports(app);
        decode_definitions(n, list);
        if (ports.given && !ports_stored && !same_numbers(app, &ports)) {
            /* If the numbers in `portDefinitions` are unchanged, the client edited only
             * `ports`. */
            if (same_mode && same_ports_as_base(n)) {
                definitions_from_numbers(app, &ports);
            } else {
                mrt_refuse(n->at, "ports",
                           "cannot specify both ports and port definitions");
            }
        }
    }
    (void)mrt_read_bool(n->at, body, "requirePorts", &app->require_ports);
}

/* ---- bridge and container networks ---- */

/* For these networks, `ports` contains the service ports of the mappings. */
static void
take_service_ports(struct mrt_net *n, const struct numbers *ports, bool same_mode)
{
    struct mu_app *app = n->app;
    /* If the number of mappings has changed, the same index may refer to different ports
     * in the stored and the new definition. */
    bool comparable = same_mode && n->base->mapping_count == app->mapping_count;
    for (size_t i = 0; i < ports->count && i < app->mapping_count; i++) {
        uint16_t *service = &app->mappings[i].service_port;
        bool stored = comparable && *service == n->base->mappings[i].service_port;
        /* If the request changes a mapping's servicePort, that value overrides
         * `ports`. */
        if (*service == 0 || (stored && ports->v[i] != 0)) {
            *service = ports->v[i];
        }
    }
}

static void add_default_mapping(struct mu_app *app, const char *name)
{
    struct mu_app_port_mapping *m = mu_app_add_mapping(app);
    m->has_host_port = app->network_mode == MU_APP_NET_BRIDGE;
    mu_text_set(&m->protocol, "tcp");
    mu_text_set(&m->name, name);
}

/* Marathon 1.4 exports the ports of an app twice, as mappings and as definitions. If
 * there are more definitions than mappings, add one mapping for each extra definition, as
 * Marathon 1.5 does. */
static void take_definitions(struct mrt_net *n, const json_t *list, size_t port_count)
{
    size_t wanted = list != NULL ? json_array_size(list) : port_count;
    while (n->app->mapping_count < wanted && wanted <= PORTS_MAX) {
        add_default_mapping(n->app, NULL);
    }
}

/* Return true if a port definition says something that the mapping with its index lacks.
 * In an export of Marathon 1.4, the definitions only repeat the mappings. */
static bool definitions_say_more(const struct mu_app *app, const json_t *list)
{
    bool more = false;
    for (size_t i = 0; i < json_array_size(list) && i < app->mapping_count; i++) {
        const json_t *e = json_array_get(list, i);
        const struct mu_app_port_mapping *m = &app->mappings[i];
        const char *name = json_string_value(json_object_get(e, "name"));
        json_int_t port = json_integer_value(json_object_get(e, "port"));
        more = more || (port != 0 && port != m->service_port) ||
               json_object_size(json_object_get(e, "labels")) > m->labels.count ||
               (name != NULL && strcmp(name, "default") != 0 &&
                (m->name == NULL || strcmp(name, m->name) != 0));
    }
    return more;
}

static void decode_mapped_ports(struct mrt_net *n, const json_t *body, bool same_mode)
{
    struct mu_app *app = n->app;
    struct numbers ports;
    read_numbers(n, body, &ports);
    /* Marathon has `requirePorts` only for the host's network. A mapping uses hostPort to
     * ask for a specific port. */
    app->require_ports = false;
    mrt_drop(n->at, body, "requirePorts",
             "has an effect only in the host's network. Use 'hostPort' in "
             "'portMappings'.");
    const json_t *list = mrt_read_array(n->at, body, "portDefinitions");
    bool is_whole = n->has_container || !same_mode; /* false: only the ports change */
    if (json_array_size(list) > 0 && !is_whole) {
        mrt_refuse(n->at, "portDefinitions",
                   "portDefinitions are only allowed with host-networking");
    }
    if (n->mappings != NULL) {
        mu_app_clear_ports(app);
        decode_mappings(n, n->mappings, n->mappings_path);
    } else if (n->discovery_ports != NULL) {
        mu_app_clear_ports(app);
        decode_discovery_ports(n);
        if (ports.count > 0) {
            mrt_refuse(n->at, "ports", "cannot specify both an IP address and port");
        }
    } else if (is_whole) {
        mu_app_clear_ports(app);
        add_default_mapping(app, "default");
    }
    if (is_whole && n->discovery_ports == NULL) {
        take_definitions(n, list, ports.count);
    }
    take_service_ports(n, &ports, same_mode);
    if (definitions_say_more(app, list)) {
        mrt_drop(n->at, body, "portDefinitions",
                 "has an effect only in the host's network. Put the names, labels and "
                 "service ports into 'portMappings'.");
    }
}

/* ---- the result ---- */

static bool name_is_good(const char *s)
{
    size_t len = strlen(s);
    for (size_t i = 0; i < len; i++) {
        bool alnum = (s[i] >= 'a' && s[i] <= 'z') || (s[i] >= '0' && s[i] <= '9');
        if (!alnum && !(s[i] == '-' && i > 0 && i + 1 < len)) {
            return false;
        }
    }
    return len > 0;
}

static void
check_name(const struct mrt_net *n, const char *list, size_t i, const char *name)
{
    if (name == NULL || name_is_good(name)) {
        return;
    }
    char path[MRT_PATH_MAX];
    mrt_path_index(n->at, list, i, path);
    const struct mrt_at in = {n->at->problems, path};
    mrt_refuse(&in, "name",
               "must fully match regular expression '^[a-z0-9]([-a-z0-9]*[a-z0-9])?$'");
}

static bool same_name(const char *a, const char *b)
{
    return a != NULL && b != NULL && strcmp(a, b) == 0;
}

static void check_definitions(const struct mrt_net *n)
{
    const struct mu_app *app = n->app;
    for (size_t i = 0; i < app->port_count; i++) {
        const struct mu_port_definition *p = &app->ports[i];
        check_name(n, "portDefinitions", i, p->name);
        for (size_t j = 0; j < i; j++) {
            if (p->port != 0 && p->port == app->ports[j].port) {
                mrt_refuse(n->at, "portDefinitions", "Ports must be unique.");
            }
            /* Checks and service discovery find a port by its name. */
            if (same_name(p->name, app->ports[j].name)) {
                mrt_refuse(n->at, "portDefinitions", "Port names must be unique.");
            }
        }
    }
}

static void check_mappings(const struct mrt_net *n)
{
    const struct mu_app *app = n->app;
    for (size_t i = 0; i < app->mapping_count; i++) {
        check_name(n, "container/portMappings", i, app->mappings[i].name);
        for (size_t j = 0; j < i; j++) {
            if (same_name(app->mappings[i].name, app->mappings[j].name)) {
                mrt_refuse(n->at, "container/portMappings", "Port names must be unique.");
            }
        }
    }
}

void mrt_ports_decode(struct mrt_net *n, const json_t *body)
{
    MRT_ALLOW(n->at, body, "ports", "portDefinitions", "requirePorts");
    bool same_mode = n->base != NULL && n->base->network_mode == n->app->network_mode;
    if (n->app->network_mode == MU_APP_NET_HOST) {
        decode_host_ports(n, body, same_mode);
    } else if (n->app->network_mode == MU_APP_NET_NONE) {
        /* A task without a network cannot accept connections, so it has no ports. */
        static const char why[] = "has no effect, because the app has no network.";
        mrt_drop(n->at, body, "ports", why);
        mrt_drop(n->at, body, "portDefinitions", why);
        mrt_drop(n->at, body, "requirePorts", why);
        drop_mappings(n, why);
        n->app->require_ports = false;
        mu_app_clear_ports(n->app);
    } else {
        decode_mapped_ports(n, body, same_mode);
    }
    check_definitions(n);
    check_mappings(n);
}

/* ---- writing ---- */

void mrt_service_ports_write(struct mu_jw *w, const char *key, const struct mu_app *app)
{
    plug_kv_array(w, key);
    for (size_t i = 0; i < app->port_count; i++) {
        mu_jw_int(w, app->ports[i].port);
    }
    for (size_t i = 0; i < app->mapping_count; i++) {
        mu_jw_int(w, app->mappings[i].service_port);
    }
    mu_jw_array_end(w);
}

static void definitions_write(struct mu_jw *w, const struct mu_app *app)
{
    plug_kv_array(w, "portDefinitions");
    for (size_t i = 0; i < app->port_count; i++) {
        const struct mu_port_definition *p = &app->ports[i];
        mu_jw_object_begin(w);
        mu_jw_kv_int(w, "port", p->port);
        mu_jw_kv_string(w, "protocol", p->protocol == NULL ? "tcp" : p->protocol);
        plug_kv_optional(w, "name", p->name);
        mrt_pairs_write(w, "labels", &p->labels);
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
}

void mrt_ports_write(struct mu_jw *w, const struct mu_app *app)
{
    /* Marathon 0.6 had only this member, and clients still read it. */
    mrt_service_ports_write(w, "ports", app);
    if (app->network_mode == MU_APP_NET_HOST) {
        definitions_write(w, app);
    }
    mu_jw_kv_bool(w, "requirePorts", app->require_ports);
}

void mrt_mappings_write(struct mu_jw *w, const struct mu_app *app)
{
    plug_kv_array(w, "portMappings");
    for (size_t i = 0; i < app->mapping_count; i++) {
        const struct mu_app_port_mapping *m = &app->mappings[i];
        mu_jw_object_begin(w);
        mu_jw_kv_int(w, "containerPort", m->container_port);
        /* In Marathon, a mapping without hostPort has no port of the host at all. That
         * differs from hostPort 0, which means any free port. */
        if (m->has_host_port) {
            mu_jw_kv_int(w, "hostPort", m->host_port);
        }
        mrt_pairs_write(w, "labels", &m->labels);
        plug_kv_optional(w, "name", m->name);
        if (m->network_names.count > 0) {
            mrt_strings_write(w, "networkNames", &m->network_names);
        }
        mu_jw_kv_string(w, "protocol", m->protocol == NULL ? "tcp" : m->protocol);
        mu_jw_kv_int(w, "servicePort", m->service_port);
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
}
