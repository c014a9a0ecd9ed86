/* Decides where the kernel leads the TCP connections that no proxy carries: those of a
 * service with `direct_peers` or `direct_clients`. plugins/api/traffic/private/README.md
 * has the design.
 *
 * A pool is the instances behind the inner ports of a service, or behind its public ones.
 * rules.c owns the pools, and keeps the elements that this module asks for. No I/O. */
#ifndef PRV_DIRECT_H
#define PRV_DIRECT_H

#include "private/chains.h"
#include "services/table.h"

/* A zeroed pool has had no instance. */
struct prv_pool {
    uint32_t number;
    struct mu_map targets; /* an instance's id -> uint32_t: its number */
    /* Until then, a client waits in the place of a refusal. */
    uint64_t patient_until_ms;
    bool awaits_successor;
    bool was_here; /* this host had an instance when the pool was last settled */
};

struct prv_candidate {
    const struct svc_instance *instance;
    bool is_here, is_mute, has_poor_path;
};

struct prv_pool_view {
    const struct svc_service *service;
    enum svc_door_kind kind; /* SVC_INNER or SVC_PUBLIC */
    const char *address;     /* of the doors; NULL: all of this host */
    /* For SVC_PUBLIC: the set of the ports that the gateway has got, in decimal. */
    const struct mu_map *open_ports;
    /* The instances that have their private addresses, in any state. */
    const struct prv_candidate *candidates;
    size_t candidate_count;
    uint32_t host_number;
    uint64_t now_ms;
    uint32_t *last_number; /* of all pools and their instances */
    void (*hold)(void *arg, enum prv_set set, const char *key, const char *value);
    void *arg;
};

/* Ask for all elements of the pool. Call it again at patient_until_ms. */
void prv_pool_settle(struct prv_pool *p, const struct prv_pool_view *v);
/* The pool is zeroed afterwards. */
void prv_pool_release(struct prv_pool *p);
/* The instance's IPv4 endpoint for this port of its own service, or NULL. */
const struct svc_endpoint *prv_endpoint_of(const struct svc_instance *i, const char *id);

#endif
