/* The ports of an app or a pod in one form, whatever its network is, and the entries of
 * `expose` that refer to them. A port's index is its place among the port definitions or
 * the port mappings. A pod counts the endpoints of all its containers. No I/O. */
#ifndef PLUG_APP_PORTS_H
#define PLUG_APP_PORTS_H

#include <string.h>

#include <muster/app.h>

/* The pointers are borrowed from the app. */
struct plug_port {
    const char *name; /* NULL: none */
    const struct mu_pairs *labels;
    uint16_t service_port;   /* 0: not chosen yet, or a pod's port */
    uint16_t container_port; /* 0: the program listens on the host port */
    bool has_host_port, has_tcp;
};

static inline size_t plug_port_count(const struct mu_app *app)
{
    return app->network_mode == MU_APP_NET_HOST ? app->port_count : app->mapping_count;
}

static inline bool plug_protocol_has_tcp(const char *protocol)
{
    return protocol == NULL || strstr(protocol, "tcp") != NULL;
}

static inline struct plug_port plug_port_at(const struct mu_app *app, size_t index)
{
    if (app->network_mode == MU_APP_NET_HOST) {
        const struct mu_port_definition *p = &app->ports[index];
        return (struct plug_port){.name = p->name,
                                  .labels = &p->labels,
                                  .service_port = app->pod == NULL ? p->port : 0,
                                  .has_host_port = true,
                                  .has_tcp = plug_protocol_has_tcp(p->protocol)};
    }
    const struct mu_app_port_mapping *m = &app->mappings[index];
    return (struct plug_port){.name = m->name,
                              .labels = &m->labels,
                              .service_port = m->service_port,
                              .container_port = m->container_port,
                              .has_host_port = m->has_host_port,
                              .has_tcp = plug_protocol_has_tcp(m->protocol)};
}

/* Return the index of the port with this name, or -1. name may be NULL. */
static inline int plug_port_find(const struct mu_app *app, const char *name)
{
    for (size_t i = 0; name != NULL && i < plug_port_count(app); i++) {
        const char *own = plug_port_at(app, i).name;
        if (own != NULL && strcmp(own, name) == 0) {
            return (int)i;
        }
    }
    return -1;
}

/* Return the index of the port that an entry of app->exposed names, or -1. */
static inline int plug_exposed_port(const struct mu_app *app, const struct mu_exposed *e)
{
    if (e->port_name != NULL) {
        return plug_port_find(app, e->port_name);
    }
    return e->port_index < plug_port_count(app) ? (int)e->port_index : -1;
}

/* During an update, instances run an older `version` of the app, whose ports may have
 * other places or names. Return the index that the app's port `index` has in that
 * version, or -1 if the version lacks the port. */
static inline int
plug_port_in_version(const struct mu_app *app, size_t index, const struct mu_app *version)
{
    int named = plug_port_find(version, plug_port_at(app, index).name);
    if (named >= 0 || index >= plug_port_count(version)) {
        return named;
    }
    /* The port at the same place was renamed, unless it has moved to another place. */
    return plug_port_find(app, plug_port_at(version, index).name) < 0 ? (int)index : -1;
}

/* The container's TCP port to which gateways lead this entry's clients, or 0. */
static inline uint16_t plug_gateway_target(const struct mu_app *def,
                                           const struct mu_exposed *e)
{
    bool is_udp = e->protocol != NULL && strcmp(e->protocol, "udp") == 0;
    if (is_udp || (e->host == NULL && e->public_port == 0)) {
        return 0;
    }
    int index = plug_exposed_port(def, e);
    if (index < 0) {
        return 0;
    }
    const struct plug_port port = plug_port_at(def, (size_t)index);
    return port.has_tcp ? port.container_port : 0;
}

#endif
