/* Learns which ports an instance has open.
 *
 * The agent observes the ports with the checks of apps/port_check.h. It gets them with
 * SET_CHECKS while the task runs, behind the checks of the task's definition. So they are
 * no part of a definition, and a change of them restarts nothing.
 * lib/probe/README.md describes the whole mechanism. */
#ifndef MU_APPS_MACHINE_HEALTH_PORT_WATCH_H
#define MU_APPS_MACHINE_HEALTH_PORT_WATCH_H

#include <muster/app.h>
#include <muster/task.h>

#include "machine/health/port_set.h"

struct sched_task;
struct scheduler;

struct probed_port {
    uint16_t port; /* see port_watch_target() */
    bool is_known, is_open;
    bool was_listed;
    bool is_second; /* it repeats an earlier check of the port */
};

enum listing_state {
    LISTING_AWAITED,
    LISTING_WORKS,
    LISTING_FAILS,
    LISTING_NONE /* see port_watch_begin_domains() */
};

struct port_watch {
    /* In the order of the agent's checks. The list only grows, so that a result which is
     * on its way keeps its meaning. */
    MU_VEC(struct probed_port) probed;
    enum listing_state listing;
    struct port_set listed; /* TCP */
    bool lists_udp;         /* a UDP port of the definition */
    bool is_begun;
    bool is_reported; /* the agent has responded with a result for each check */
    uint64_t ask_ms;  /* when to send SET_CHECKS; monotonic */
};

/* Watch t, whose gateway ports are those of `exposing`. Call this after each change. */
void port_watch_begin(struct sched_task *t, const struct mu_app *exposing);
/* The same without a listing, which needs the private network. The agent connects to the
 * ports of the domains again and again. Returns false if there are none. */
bool port_watch_begin_domains(struct sched_task *t, const struct mu_app *exposing);
/* The TCP port of t that gets the clients of this entry of `exposing`, or 0. It is a port
 * of the host unless t is in the private network. */
uint16_t port_watch_target(const struct sched_task *t,
                           const struct mu_app *exposing,
                           const struct mu_exposed *e);
/* Send the checks if that is due. With `insists`, repeat that even after a response.
 * Returns when to call this again. */
uint64_t port_watch_ask(struct scheduler *s, struct sched_task *t, bool insists);
/* Take the results of an update of t. Returns those of the definition's checks, which are
 * borrowed from `all`. */
struct mu_check_results port_watch_take(struct scheduler *s,
                                        struct sched_task *t,
                                        const struct mu_check_results *all);
/* Has the agent's last attempt to connect to this port failed? */
bool port_watch_says_closed(const struct port_watch *w, uint16_t port);
/* Is this probed port closed, although it was open? */
bool port_watch_says_lost(const struct port_watch *w, uint16_t port);
/* Add the ports that are open, or that have accepted a connection earlier. */
void port_watch_add_opened(const struct port_watch *w, struct port_set *out);
/* Add the ports that are open now, as far as the agent can tell. */
void port_watch_add_open(const struct port_watch *w, struct port_set *out);
void port_watch_release(struct port_watch *w);

#endif
