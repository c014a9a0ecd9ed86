/* A struct mu_host for the code of core/link: timers in virtual time, and TCP connections
 * from agents to masters, with just enough of an HTTP server.
 *
 * As with TCP, a connection loses nothing unless it breaks. During a partition, its bytes
 * and its end wait. */
#ifndef SIM_WIRE_H
#define SIM_WIRE_H

#include <muster/host.h>

#include "sim.h"

/* The process of an agent or of a master. */
struct wire_node {
    struct mu_host host; /* first */
    struct wire *wire;
    bool is_master;
    size_t index;
    struct mu_http_route route; /* of a master */
    bool hides_knocks;          /* the handler does not see the header Muster-Tasks */
};

/* The bytes on their way to one end of a connection. */
struct wire_lane {
    struct mu_buf bytes;
    bool ends, is_scheduled;
};

/* The master's end of a connection. */
struct mu_http_exchange {
    struct mu_stream *stream;
    bool is_open;
    bool is_knock;  /* the current request is a knock, and has no answer yet */
    uint64_t asked; /* the number of the current request in the whole run */
    struct mu_buf text;
    struct mu_http_header headers[8];
    struct mu_http_request request;
    mu_cb closed_cb, drain_cb;
    void *closed_arg, *drain_arg;
};

/* A connection. `events` is NULL when the agent's end is closed. */
struct mu_stream {
    struct wire *wire;
    uint64_t id;
    size_t agent, master; /* agent is AGENTS_MAX for one of the crowd */
    const struct mu_stream_events *events;
    void *arg;
    bool is_broken;
    struct wire_lane up, down;
    struct mu_http_exchange x;
};

struct wire {
    struct sim *sim;
    struct wire_node agents[AGENTS_MAX], masters[MASTERS_MAX];
    MU_VEC(struct mu_timer *) timers;
    MU_VEC(struct mu_stream *) streams;
    uint64_t last_id;
    struct mu_stream *answered; /* on which a master has last begun an endless answer */
    /* An agent has written this request. A master has answered this knock. */
    void (*on_request)(struct sim *s, const struct mu_stream *c, const char *text);
    void (*on_knock_answered)(struct sim *s, const struct mu_stream *c, int status);
};

void wire_init(struct wire *w, struct sim *s);
void wire_release(struct wire *w);
/* The process has ended, and with it its timers and its ends of connections. */
void wire_node_died(struct wire_node *n);
/* Break all connections of agent i. Both ends notice that later. */
void wire_cut(struct wire *w, size_t i);
/* An agent that is not simulated otherwise knocks at master k, and never reports. */
void wire_crowd_knock(struct wire *w, size_t k);
bool wire_is_blocked(const struct sim *s, size_t i, size_t k);

#endif
