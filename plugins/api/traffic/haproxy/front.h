/* The gateway's health address and floating addresses, as parts of its configuration.
 * interfaces/gateway.h has the other side. The functions write nothing if the front
 * is NULL. No I/O. */
#ifndef HAP_FRONT_H
#define HAP_FRONT_H

#include <muster/buf.h>

#include "interfaces/gateway.h"

struct hap_front {
    struct plug_gateway_wishes wishes;
    /* The results of the last choice of listeners. */
    bool is_served[PLUG_FLOATING_MAX];
    bool lacks_web_port; /* that host names need */
    bool awaits_keys;    /* before it opens the port for HTTPS */
};

/* Whether a listener on gateway_ip also gets the connections to `address`. */
bool hap_front_is_covered(const char *gateway_ip, const char *address);
/* The host may lack such an address when a listener binds it. */
bool hap_front_is_floating(const struct hap_front *f, const char *ip);

/* A line of the section "global". */
void hap_front_write_description(const struct hap_front *f, struct mu_buf *out);
/* Rules of a frontend for host names. */
void hap_front_write_rules(const struct hap_front *f, struct mu_buf *out);
/* A section behind the frame, because a change of the health needs no reload. */
void hap_front_write_health(const struct hap_front *f, struct mu_buf *out);

#endif
