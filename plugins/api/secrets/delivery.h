/* The leader's side of a launch with stored secrets.
 *
 * Agents may share one credential, and a cluster may have none. So an agent proves who it
 * is with a ticket, which the leader sends only through that agent's own channel:
 *
 * 1. The agent asks for the values of a task, with its id and a random nonce.
 * 2. Without the right ticket, the leader answers 202. It opens a channel to the agent
 *    with that id, and posts the ticket and the nonce. The nonce tells the agent that the
 *    ticket answers its own request.
 * 3. The agent asks again, with the ticket. It keeps the ticket for later tasks, until
 *    the agent registers again.
 *
 * The record of the app scheduler, or of the job scheduler, says which values the task
 * may get. The master's row of a task would not do, because agents report those rows
 * after a failover. */
#ifndef SEC_DELIVERY_H
#define SEC_DELIVERY_H

#include <muster/host.h>
#include <muster/kind/api.h>

#include "base/map.h"

/* The plugin sets the first three members, and zeroes the rest. */
struct sec_delivery {
    const struct mu_host *host;
    const struct mu_core *core;
    const char *key_path;
    struct mu_map tickets; /* agent's id -> struct ticket */
    bool is_stopping;
};

/* The handler of SEC_ASK_PATH. 202 and 503 tell the agent to ask again. */
void sec_on_ask(void *delivery,
                struct mu_http_exchange *x,
                const struct mu_http_request *req);
/* Forget the tickets of agents that are gone, and end channels that take too long. */
void sec_delivery_tidy(struct sec_delivery *d);
void sec_delivery_stop(struct sec_delivery *d);

#endif
