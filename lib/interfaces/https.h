/* The interface between the extension `certificates`, which offers it on masters, and the
 * plugins that bring certificates to the gateways. Only the leader's answers count. Loop
 * thread. */
#ifndef PLUG_HTTPS_H
#define PLUG_HTTPS_H

#include <muster/buf.h>
#include <muster/host.h>

#define PLUG_HTTPS_INTERFACE "https"
#define PLUG_GATEWAYS_INTERFACE "gateways"

/* A host name that the cluster looks after. */
struct plug_https_name {
    const char *name; /* in lower case; may begin with "*." */
    /* Gateways answer this name's ACME challenges with it. NULL: the app gets them. */
    const char *thumbprint;
    const char *version; /* hex digits that name key and chain; NULL: there are none */
    bool is_console;     /* requests go to the masters' page and API */
};
typedef void (*plug_https_name_cb)(void *arg, const struct plug_https_name *name);

struct plug_https_calls {
    uint32_t struct_size;
    /* Returns false, and calls nothing, while the names are not known. Gateways must then
     * keep what they have. */
    bool (*each)(void *instance, plug_https_name_cb cb, void *arg);
    /* Call `changed` when each() has another answer. One listener; NULL ends it. */
    void (*listen)(void *instance, void (*changed)(void *arg), void *arg);
    /* Append chain and key as PEM. MU_E_NOT_FOUND: the name has another version. */
    int (*open)(void *instance,
                const char *name,
                const char *version,
                struct mu_buf *out,
                struct mu_error *err);
};

/* What one connected gateway has of the present state of a name. */
struct plug_gateway {
    const char *hostname;
    uint16_t http_port;
    bool answers_challenges, serves_certificate;
    const char *why_not; /* a phrase, or NULL while it only has to catch up */
};
typedef void (*plug_gateway_cb)(void *arg, const struct plug_gateway *gateway);

/* Whether visitors can reach a host name over HTTPS. */
enum plug_site_tls {
    PLUG_TLS_NO_GATEWAY,
    PLUG_TLS_NONE,
    /* A gateway has trusted proxies or certificate files, and the leader cannot tell
     * which names those serve. */
    PLUG_TLS_POSSIBLE,
    PLUG_TLS_CERTIFICATE
};

/* The other direction, which the plugin `services` offers. */
struct plug_gateway_calls {
    uint32_t struct_size;
    void (*each)(void *instance, const char *name, plug_gateway_cb cb, void *arg);
    enum plug_site_tls (*tls_of)(void *instance, const char *name);
};

#endif
