/* The kinds of public ports in an app's `expose`: TCP or UDP, and for everybody or only
 * on the gateways' loopback. struct mu_exposed cannot grow, so the app has a list of the
 * latter. */
#ifndef MU_COMMON_TRAFFIC_PUBLIC_PORTS_H
#define MU_COMMON_TRAFFIC_PUBLIC_PORTS_H

#include <stdio.h>
#include <string.h>

#include <muster/app.h>

struct plug_public_name {
    char s[sizeof("65535/tcp")];
};

static inline bool plug_exposes_udp(const struct mu_exposed *e)
{
    return e->protocol != NULL && strcmp(e->protocol, "udp") == 0;
}

/* As in app->loopback_ports. */
static inline struct plug_public_name plug_public_name(const struct mu_exposed *e)
{
    struct plug_public_name name;
    (void)snprintf(name.s, sizeof(name.s), "%u/%s", e->public_port,
                   plug_exposes_udp(e) ? "udp" : "tcp");
    return name;
}

static inline bool plug_is_on_loopback(const struct mu_app *app,
                                       const struct mu_exposed *e)
{
    for (size_t i = 0; i < app->loopback_ports.count; i++) {
        if (strcmp(app->loopback_ports.v[i], plug_public_name(e).s) == 0) {
            return true;
        }
    }
    return false;
}

#endif
