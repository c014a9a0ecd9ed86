/* Passes requests on to the leading master, including requests that upgrade their
 * connection. This module is for plugins whose requests only the leader can answer.
 *
 *     static void on_apps(void *arg, struct mu_http_exchange *x, ...)
 *     {
 *         if (!plug_to_leader(&p->to_leader, x, on_apps, arg)) {
 *             return;
 *         }
 *         ... this master leads ...
 *
 * While no master leads, requests wait for a moment, so that clients do not notice most
 * elections. Call these functions on the loop thread only. */
#ifndef PLUG_TO_LEADER_H
#define PLUG_TO_LEADER_H

#include <muster/kind/api.h>

#include "kit/relay.h"

struct plug_passage;

/* The plugin embeds this struct, and sets the members from `host` to `arg` before its
 * first request. */
struct plug_to_leader {
    const struct mu_host *host;
    const struct mu_core *core;
    uint64_t wait_ms; /* how long a request waits for a leader */
    /* Answer a request that cannot be passed on, in the plugin's format. relay.h lists
     * the possible values of status. text is a phrase that gives the reason. */
    void (*refuse)(void *arg, struct mu_http_exchange *x, int status, const char *text);
    void *arg;

    /* The rest belongs to to_leader.c. */
    struct plug_relays relays;
    struct plug_passage *first, *last;
    size_t count; /* requests that wait or are being passed on */
    struct mu_timer *timer, *review_timer;
    bool is_stopping;
};

/* Return true if this master leads and has recovered its state. The caller then answers
 * the request. Otherwise this module owns the request. The module passes the request to
 * the leader, or refuses the request. If this master becomes the leader meanwhile, the
 * module calls `again` with arg and the request instead. */
bool plug_to_leader(struct plug_to_leader *t,
                    struct mu_http_exchange *x,
                    mu_http_handler_cb again,
                    void *arg);
/* End all requests that wait or are being passed on, because the plugin stops. */
void plug_to_leader_stop(struct plug_to_leader *t);

#endif
