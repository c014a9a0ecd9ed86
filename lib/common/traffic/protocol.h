/* Says whether a port of an app speaks HTTP. `index` is the port's index (app_ports.h).
 * No I/O. */
#ifndef PLUG_TRAFFIC_PROTOCOL_H
#define PLUG_TRAFFIC_PROTOCOL_H

#include <muster/app.h>

/* What the entries of `expose` say about one port. */
struct plug_exposure {
    bool says_tcp, says_http, has_host, has_public;
};
struct plug_exposure plug_exposure_of(const struct mu_app *app, size_t index);
/* `protocol` of `expose` decides, or else the port's name and checks. A host name does
 * not count: it says how visitors come, and not what other apps send. */
bool plug_port_is_http(const struct mu_app *app, size_t index);

#endif
