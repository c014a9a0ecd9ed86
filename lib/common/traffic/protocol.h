/* Says whether a port of an app speaks HTTP. `index` is the port's index (app_ports.h).
 * No I/O. */
#ifndef PLUG_TRAFFIC_PROTOCOL_H
#define PLUG_TRAFFIC_PROTOCOL_H

#include "common/app_ports.h"

/* What the entries of `expose` say about one port. */
struct plug_exposure {
    bool says_tcp, says_http, has_host, has_public;
};

static inline struct plug_exposure plug_exposure_of(const struct mu_app *app,
                                                    size_t index)
{
    struct plug_exposure all = {0};
    for (size_t i = 0; i < app->exposed_count; i++) {
        const struct mu_exposed *e = &app->exposed[i];
        if (plug_exposed_port(app, e) == (int)index) {
            all.says_tcp |= e->protocol != NULL && strcmp(e->protocol, "tcp") == 0;
            all.says_http |= e->protocol != NULL && strcmp(e->protocol, "http") == 0;
            all.has_host |= e->host != NULL;
            all.has_public |= e->public_port != 0;
        }
    }
    return all;
}

/* `protocol` of `expose` decides, or else the port's name and checks. A host name does
 * not count: it says how visitors come, and not what other apps send. */
bool plug_port_is_http(const struct mu_app *app, size_t index);

#endif
