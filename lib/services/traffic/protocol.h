/* Says whether a port of an app speaks HTTP. `index` is the port's index (app_ports.h).
 * No I/O. */
#ifndef PLUG_TRAFFIC_PROTOCOL_H
#define PLUG_TRAFFIC_PROTOCOL_H

#include <muster/app.h>

/* What the entries of `expose` say about one port. */
struct plug_exposure {
    bool says_tcp, says_http, says_http_without_host, has_host, has_public;
};
struct plug_exposure plug_exposure_of(const struct mu_app *app, size_t index);

enum plug_protocol {
    PLUG_TCP,
    PLUG_HTTP,
    /* Only a host name makes the port HTTP: one in `expose`, or HAPROXY_n_VHOST. */
    PLUG_HTTP_FOR_HOST,
    PLUG_HTTP_FOR_VHOST
};
/* The gateways speak HTTP to each port that has a `host` in `expose`, even if this is
 * PLUG_TCP. */
enum plug_protocol plug_port_protocol(const struct mu_app *app, size_t index);
/* Whether other apps must speak HTTP too. No domain causes that in a Compose service. */
bool plug_port_is_http_inside(const struct mu_app *app, size_t index);

#endif
