/* Writes HAProxy's configuration and its map. Users' text is only in the map and in
 * the paths of role checks, which model.c has checked. All paths are relative to
 * HAProxy's directory. No I/O.
 *
 * The frame is the part that only a reload can change. The map also has keys that no
 * request can match. Through them an agent learns what a running worker has:
 *
 *     frame          the hash of the frame
 *     listen:IP:PORT a port that it has bound
 *     pool:KEY       the backend of a pool, a colon, and its kind
 *     BACKEND        its service's slow_ms, if that is set; it follows the pool
 *     BACKEND.KEY    see pins.h and site_value.h; these follow the pool too
 *     spare:BACKEND  the kind of a backend that no pool has had yet */
#ifndef HAP_CONFIG_H
#define HAP_CONFIG_H

#include <muster/buf.h>

#include "edge.h"
#include "model.h"

#define HAP_PROGRAM "haproxy"
#define HAP_GATEWAY_DIR "gateway" /* in the main directory */
#define HAP_CONFIG "haproxy.cfg"
#define HAP_SCRIPT "bridge.lua"
#define HAP_CERTIFICATES "certificates.list"
#define HAP_SITES_MAP "sites.map" /* see https.h */
#define HAP_KEYS_DIR "https" /* beside the main directory, which workers cannot leave */
#define HAP_ADMIN_SOCKET "admin.sock"
#define HAP_MASTER_SOCKET "master.sock"

/* Two failed connections in a row take a server out, and a check each second brings it
 * back. While it works, the next check is as far away as HAProxy allows. */
#define HAP_SERVER_OPTIONS                                                               \
    "check inter 24d fastinter 1s downinter 1s rise 1 fall 1 observe layer4 "            \
    "error-limit 2 on-error mark-down pool-max-conn -1 pool-purge-delay 5s"

/* A server gets a role within half a second. It loses the role, and its connections, 0.2
 * seconds after the first of three failures. */
#define HAP_ROLE_CHECK_OPTIONS                                                           \
    "check inter 500 fastinter 100 downinter 500 rise 1 fall 3 "                         \
    "on-marked-down shutdown-sessions pool-max-conn -1 pool-purge-delay 5s"

/* A gateway at this address has a second socket for IPv4. Those clients then keep their
 * plain addresses, and their socket stays when IPv6 is switched on or off. */
#define HAP_ALL_IPV6 "::"
#define HAP_ALL_IPV4 "0.0.0.0"

enum hap_role { HAP_INNER = 1, HAP_PUBLIC, HAP_PLAIN, HAP_TLS };
/* An old worker passes new requests to the socket NAME.sock. */
extern const char *const hap_frontend_names[HAP_TLS + 1];
struct hap_listener {
    uint32_t role;
    const char *ip;
    uint16_t port;
};
struct hap_frame {
    const struct hap_listener *listeners;
    size_t listener_count;
    bool has_inner, is_gateway;
    bool has_default_certificate;
    const char *console;    /* its host name, or NULL */
    bool is_apart;          /* in HAP_GATEWAY_DIR */
    uint32_t spares_factor; /* no part of the frame's hash */
    uint16_t https_port;
    struct hap_edge edge;
    uint32_t buffer_bytes; /* of a gateway */
    uint32_t connections_max, threads;
    uint32_t uid, gid; /* 0: HAProxy stays who it is */
    uint64_t inputs;   /* a hash of the program and the certificates */
};

extern const char hap_script[];

/* Append the frame to the empty buffer, and return its hash. */
uint64_t hap_write_frame(const struct hap_frame *f, struct mu_buf *out_config);
/* Append the backends, and write the map. */
void hap_write_table(const struct hap_model *m,
                     const struct hap_frame *f,
                     uint64_t frame_hash,
                     struct mu_buf *out_config,
                     struct mu_buf *out_map);

#endif
