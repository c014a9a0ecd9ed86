/* Tells which host ports of a task are only for the cluster.
 *
 * In the bridge form, each known port of a service has a host port, through which the
 * proxies reach it. Such a port is private, unless the file asks for a port on the
 * container's host. Agents filter private ports, and the leader reports those that no
 * agent filters. Both decide from the task, which may be of an earlier version. Pure. */
#ifndef PLUG_COMPOSE_HOST_PORTS_H
#define PLUG_COMPOSE_HOST_PORTS_H

#include <stdio.h>

#include <muster/network.h>

#include "apps/compose_service.h"

/* The names of the ports that are public on the container's host, each between commas:
 * ",tcp-80,udp-53,". Without this label, those are all UDP ports. */
#define PLUG_LABEL_HOST_PORTS "MUSTER_COMPOSE_HOST_PORTS"

/* `label` is the value of that label, or NULL. `name` is such as "tcp-80". */
static inline bool plug_is_public_on_host(const char *label, const char *name)
{
    char entry[32];
    (void)snprintf(entry, sizeof(entry), ",%s,", name); /* a cut name matches nothing */
    return label != NULL ? strstr(label, entry) != NULL : strncmp(name, "udp-", 4) == 0;
}

static inline bool plug_is_private_host_port(const struct mu_task_info *task,
                                             const struct mu_port_mapping *port)
{
    if (port->host_port == 0 || !plug_is_task_of_service(task) ||
        mu_pairs_get(&task->labels, MU_LABEL_MEMBER) != NULL) {
        return false;
    }
    char name[16], quoted[sizeof(name) + 2];
    (void)snprintf(name, sizeof(name), "%s-%u", port->protocol, port->container_port);
    (void)snprintf(quoted, sizeof(quoted), "\"%s\"", name);
    /* A mapping with another name comes from `x-muster`, or from an app that only has the
     * label of a service. */
    bool is_translated =
        task->discovery_json == NULL || strstr(task->discovery_json, quoted) != NULL;
    const char *label = mu_pairs_get(&task->labels, PLUG_LABEL_HOST_PORTS);
    return is_translated && !plug_is_public_on_host(label, name);
}

/* The same question about a definition. */
static inline bool plug_is_private_mapping(const struct mu_app *app,
                                           const struct mu_app_port_mapping *port)
{
    char name[16];
    (void)snprintf(name, sizeof(name), "%s-%u",
                   port->protocol != NULL ? port->protocol : "tcp", port->container_port);
    return !app->is_private && plug_has_label_of_service(&app->labels) &&
           port->name != NULL && strcmp(port->name, name) == 0 &&
           !plug_is_public_on_host(mu_pairs_get(&app->labels, PLUG_LABEL_HOST_PORTS),
                                   name);
}

static inline bool plug_has_private_host_port(const struct mu_task_info *task)
{
    for (size_t i = 0; i < task->container.ports.count; i++) {
        if (plug_is_private_host_port(task, &task->container.ports.v[i])) {
            return true;
        }
    }
    return false;
}

#endif
