/* The gateway's rules about who a client is, and about the settings of a door
 * (site_value.h). config.c puts them in order. No I/O. */
#ifndef HAP_SITE_RULES_H
#define HAP_SITE_RULES_H

#include <muster/buf.h>

#include "edge.h"

#define HAP_TRUSTED "trusted.list"
#define HAP_HOST "req.hdr(host),field(1,:/),rtrim(.),lower"
/* RFC 8555, section 8.3. */
#define HAP_CHALLENGES "/.well-known/acme-challenge/"
#define HAP_IS_CHALLENGE                                                                 \
    "{ path_beg " HAP_CHALLENGES " } { path_reg '^" HAP_CHALLENGES "[A-Za-z0-9_-]+$' }"
/* Visitors of this host name may be sent to HTTPS. */
#define HAP_IS_HTTPS_READY "is_https_ready"
/* For the value in txn.to: the port has a route that admits only some clients. */
#define HAP_IS_STRICT "{ var(txn.to),field(6,:) -m beg lower mixed }"
#define HAP_IS_STRICT_AND_LOWER "{ var(txn.to),field(6,:) -m beg lower }"

/* The first rules of each frontend. is_web: it routes by host names. */
void hap_write_arrival(const struct hap_edge *e, bool is_web, struct mu_buf *out);
/* These two follow when txn.to has the door's value, and leave its usual part there. */
void hap_write_public_site(struct mu_buf *out);
void hap_write_web_site(const struct hap_edge *e,
                        uint16_t https_port,
                        struct mu_buf *out);
/* Set txn.port to what follows the host name in a redirect to HTTPS. */
void hap_write_https_port(const struct hap_edge *e, uint16_t port, struct mu_buf *out);
/* A section of its own, which counts the requests of each client. */
void hap_write_clients_table(struct mu_buf *out);
/* The last rules of the HTTP backends. */
void hap_write_departure(const struct hap_edge *e, struct mu_buf *out);

#endif
