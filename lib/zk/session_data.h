/* The data of a session. Only session.c changes it, and tests read it. */
#ifndef ZK_SESSION_DATA_H
#define ZK_SESSION_DATA_H

#include "link.h"
#include "session.h"

/* session.h describes the states. */
enum zks_state { ZKS_CONNECTING, ZKS_PREPARING, ZKS_READY, ZKS_SUSPENDED };

struct zks {
    const struct mu_host *host;
    const struct zks_url *url;
    uint64_t wanted_ms;
    const struct zks_events *events;
    void *arg;
    struct zkl *link;
    enum zks_state state;
    bool was_ready; /* the present session has been READY */
    /* The pause after the next failure to prepare the base path. */
    uint64_t retry_ms;
    /* This many bytes of the base path are known to exist. */
    size_t prepared;
    /* The number of the current preparation. A preparation checks or creates the base
     * path. An answer to an earlier preparation is ignored. */
    uint64_t preparation;
    /* Begins the next try or gives up, depending on the state. */
    struct mu_timer *timer;
    bool makes_path;        /* create the base path if it is missing */
    bool has_private_nodes; /* see zks_create_private_nodes() */
    bool is_closing;
    mu_cb closed_cb;
    void *closed_arg;
    struct zkc_list refused; /* requests made without a session */
    struct mu_timer *refusal;
};

#endif
