/* The interface "gateway", which the api plugin `traffic` offers on agents. Through it,
 * the extension `floating` gives the gateway its health address and floating addresses.
 * The calls work before `traffic` starts, and after it has stopped. Loop thread only. */
#ifndef PLUG_GATEWAY_H
#define PLUG_GATEWAY_H

#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define PLUG_GATEWAY_INTERFACE "gateway"
#define PLUG_HEALTH_PATH "/.well-known/muster/gateway"
/* Variables of the gateway's HAProxy: 1 if that path succeeds, and the time of its last
 * request, in seconds since 1970. */
#define PLUG_HEALTH_VARIABLE "proc.healthy"
#define PLUG_ASKED_VARIABLE "proc.asked"

enum { PLUG_FLOATING_MAX = 8 };

struct plug_gateway_wishes {
    bool is_healthy; /* for later workers; the caller tells the running one */
    /* A worker's description has each address that it serves, in square brackets. */
    char addresses[PLUG_FLOATING_MAX][INET6_ADDRSTRLEN];
    size_t address_count;
};

struct plug_gateway_facts {
    bool is_unknown; /* `traffic` has not started, or has stopped */
    const char *dir; /* HAProxy's main directory; NULL: this host is no gateway */
    bool is_on_loopback;
    /* It has a table of services, and the ports that its host names need. */
    bool is_ready;
};

struct plug_cluster_host {
    const char *agent_id; /* NULL: this is the last known leader */
    const char *ip;
    uint16_t port;
    bool has_bad_tunnel; /* the private network loses many or all packets to it */
};
typedef void (*plug_cluster_host_cb)(void *arg, const struct plug_cluster_host *host);

struct plug_own_gateway_calls {
    uint32_t struct_size;
    /* The first call must come before `traffic` starts. */
    void (*wish)(void *instance, const struct plug_gateway_wishes *wishes);
    /* The result is valid until the caller returns to the loop. */
    struct plug_gateway_facts (*describe)(void *instance);
    /* Lists the agents, this one too, and the leader. It needs no master. */
    void (*hosts)(void *instance, plug_cluster_host_cb cb, void *arg);
    /* True if there are sites, and this agent can serve none of them by itself. */
    bool (*depends_on_others)(void *instance, const char *agent_id);
};

#endif
