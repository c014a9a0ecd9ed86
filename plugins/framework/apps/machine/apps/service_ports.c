/* See service_ports.h. */
#include "machine/apps/service_ports.h"

#include <stdio.h>
#include <string.h>

#include "base/alloc.h"
#include "base/parse.h"
#include "launch/ports.h"
#include "machine/machine.h"

static uint16_t service_port(const struct mu_app *app, size_t i)
{
    return app->network_mode == MU_APP_NET_HOST ? app->ports[i].port
                                                : app->mappings[i].service_port;
}

static void set_service_port(struct mu_app *app, size_t i, uint16_t port)
{
    if (app->network_mode == MU_APP_NET_HOST) {
        app->ports[i].port = port;
    } else {
        app->mappings[i].service_port = port;
    }
}

static bool in_range(const struct scheduler *s, uint16_t port)
{
    return port >= s->cfg.local_port_min && port < s->cfg.local_port_max;
}

void service_ports_count(const struct scheduler *s,
                         const struct mu_app *app,
                         uint32_t *uses,
                         int by)
{
    for (size_t i = 0; i < ports_defined(app) && app->pod == NULL; i++) {
        uint16_t port = service_port(app, i);
        if (in_range(s, port)) {
            size_t at = (size_t)(port - s->cfg.local_port_min);
            /* Unsigned numbers wrap around, so adding (uint32_t)-1 subtracts 1. */
            uses[at] += (uint32_t)by;
        }
    }
}

static bool has_service_port(const struct mu_app *app, uint16_t port)
{
    for (size_t i = 0; i < ports_defined(app); i++) {
        if (service_port(app, i) == port) {
            return true;
        }
    }
    return false;
}

/* Return a port of the old definition that the new one does not use yet. 0: there is
 * none. Load balancers need no new settings if an app keeps its ports. */
static uint16_t reusable_port(const struct scheduler *s,
                              const struct mu_app *app,
                              const struct mu_app *old)
{
    for (size_t i = 0; old != NULL && i < ports_defined(old); i++) {
        uint16_t port = service_port(old, i);
        if (in_range(s, port) && !has_service_port(app, port)) {
            return port;
        }
    }
    return 0;
}

/* Return the variables of an orphan in the host's network. Only such a task knows its
 * service ports: PORT_10001 has the same value as PORT0 (launch/env.c). */
static const struct mu_pairs *variables_of(const struct orphan *o)
{
    static const struct mu_pairs none;
    const struct mu_task_info *info = o->parts.count > 0 ? o->parts.v[0].info : NULL;
    return info != NULL && info->container.network <= MU_NETWORK_HOST ? &info->command.env
                                                                      : &none;
}

/* Returns 0 if the variable names no port of the range. */
static uint16_t port_of_variable(const struct scheduler *s, const char *key)
{
    uint64_t port = 0;
    bool is_port = strncmp(key, "PORT_", strlen("PORT_")) == 0 &&
                   mu_parse_u64(key + strlen("PORT_"), &port, NULL) == 0 &&
                   port <= UINT16_MAX;
    return is_port && in_range(s, (uint16_t)port) ? (uint16_t)port : 0;
}

/* Return the service port that an orphan of the app has at this index, if it is free. */
static uint16_t port_of_orphan(const struct scheduler *s,
                               const struct mu_app *app,
                               size_t index,
                               const struct service_port_plan *plan)
{
    char key[32];
    (void)snprintf(key, sizeof(key), "PORT%zu", index);
    for (const struct orphan *o = orphans_first(s, app->id); o != NULL;
         o = orphans_next(s, o)) {
        const struct mu_pairs *env = variables_of(o);
        const char *host_port = mu_pairs_get(env, key);
        for (size_t i = 0; host_port != NULL && i < env->count; i++) {
            uint16_t port = port_of_variable(s, env->v[i].key);
            if (port != 0 && strcmp(env->v[i].value, host_port) == 0 &&
                plan->uses[port - s->cfg.local_port_min] == 0) {
                return port;
            }
        }
    }
    return 0;
}

static bool *find_ports_of_orphans(const struct scheduler *s)
{
    bool *found = mu_xcalloc(s->ports.range, sizeof(*found));
    mu_map_foreach (e, &s->orphans.by_id) {
        const struct mu_pairs *env = variables_of(e->value);
        for (size_t i = 0; i < env->count; i++) {
            uint16_t port = port_of_variable(s, env->v[i].key);
            if (port != 0) {
                found[port - s->cfg.local_port_min] = true;
            }
        }
    }
    return found;
}

static uint16_t lowest_free_port(const struct scheduler *s,
                                 struct service_port_plan *plan)
{
    if (plan->of_orphans == NULL) {
        plan->of_orphans = find_ports_of_orphans(s);
    }
    /* Several apps may have the same port, because users can choose the numbers
     * themselves. */
    while (plan->taken < s->ports.range &&
           (plan->uses[plan->taken] != 0 || plan->of_orphans[plan->taken])) {
        plan->taken++;
    }
    return plan->taken < s->ports.range ? (uint16_t)(s->cfg.local_port_min + plan->taken)
                                        : 0;
}

int service_ports_assign(const struct scheduler *s,
                         struct mu_app *app,
                         const struct mu_app *old,
                         struct service_port_plan *plan,
                         struct mu_error *err)
{
    /* A pod has only host ports, and no service ports. */
    if (app->pod != NULL) {
        return 0;
    }
    /* First count the ports that the user chose, so that the loop below does not assign
     * one of these ports again. */
    service_ports_count(s, app, plan->uses, 1);
    for (size_t i = 0; i < ports_defined(app); i++) {
        if (service_port(app, i) != 0) {
            continue;
        }
        uint16_t port = reusable_port(s, app, old);
        port = port != 0 ? port : port_of_orphan(s, app, i, plan);
        port = port != 0 ? port : lowest_free_port(s, plan);
        if (port == 0) {
            return mu_fail(err, MU_E_LIMIT,
                           "All ports in the range [%u-%u) are already in use",
                           s->cfg.local_port_min, s->cfg.local_port_max);
        }
        set_service_port(app, i, port);
        plan->uses[port - s->cfg.local_port_min]++;
    }
    return 0;
}
