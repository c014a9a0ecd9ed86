/* Prepares a start or a reload of HAProxy: finds out which ports it can have, and writes
 * its files. The calls block. */
#ifndef HAP_SETUP_H
#define HAP_SETUP_H

#include "certificates.h"
#include "commands.h"
#include "config.h"
#include "haproxy.h"
#include "https.h"

struct hap_setup {
    struct hap_options options; /* it owns the strings */
    bool has_ipv6; /* beside options.gateway_ip, which is then HAP_ALL_IPV4 */
    int dir;
    struct hap_certificates certificates;
    struct hap_https https;
    struct hap_door tls_door; /* only its times count */
    struct hap_frame frame;
    uint64_t frame_hash;
    struct mu_buf config, certificate_list;
    struct hap_listener *listeners;
    size_t listener_cap;
    int *held; /* sockets that keep new ports free for HAProxy */
    size_t held_count, held_cap;
    uint64_t now_ms; /* of the last preparation */
    bool lacks_ports;
    struct mu_buf problems; /* of the ports that belong to no service */
};

/* Makes the directory. Call hap_setup_release() after a failure too. */
int hap_setup_init(struct hap_setup *s,
                   const struct hap_options *o,
                   struct mu_error *err);
void hap_setup_release(struct hap_setup *s);

/* Choose the listeners, hold the new ports, and tell the model which ports are refused.
 * Returns true if the frame differs from that of the worker that `facts` describes. */
bool hap_setup_prepare(struct hap_setup *s,
                       struct hap_model *m,
                       const struct hap_facts *facts,
                       bool with_certificates,
                       uint64_t now_ms);
/* Write the files for what was just prepared. */
int hap_setup_write(struct hap_setup *s, const struct hap_model *m, struct mu_error *err);
/* Whether the worker has ports of a gateway, although the options name none. */
bool hap_setup_must_shed(const struct hap_setup *s, const struct hap_facts *facts);
/* Lead the requests that old workers pass on to the gateway in HAP_GATEWAY_DIR. */
void hap_setup_link_gateway(const struct hap_setup *s);
/* Call this when HAProxy has bound its ports, or will not. */
void hap_setup_free_ports(struct hap_setup *s);

#endif
