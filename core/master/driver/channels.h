/* Channels: connections from the leading master to the HTTP servers of its agents. The
 * agent makes the connection, so it needs no open port.
 *
 * 1. The master sends OPEN_CHANNEL with a secret on the agent's link.
 * 2. The agent connects to the address of its link (agent/channel_dialer.h), and sends
 *    "GET /api/v1/agent-channel?id=SECRET" with "Upgrade: muster-channel".
 * 3. The master answers 101. From then on, the master sends HTTP/1.1 requests on this
 *    connection, and the agent answers them.
 *
 * A channel belongs to the link on which the master has asked for it, and ends when that
 * link ends. So the user of a channel does not wait for an agent that is gone, or talk to
 * a master that does not lead. Use this module only on the event loop's thread. */
#ifndef MU_MASTER_DRIVER_CHANNELS_H
#define MU_MASTER_DRIVER_CHANNELS_H

#include <muster/host.h>
#include <muster/ids.h>
#include <muster/time.h>

#include "base/list.h"

struct channels;
struct http_server;
struct link_server;
struct master;

struct channels_config { /* all borrowed */
    const struct mu_host *host;
    struct http_server *http;
    const struct master *machine;
    struct link_server *links;
};

struct channels *channels_create(const struct channels_config *cfg);
/* Register the HTTP route. */
int channels_start(struct channels *c, struct mu_error *err);
/* See agent_connect() in <muster/kind/api.h>. The caller checks that this master
 * leads. */
int channels_connect(struct channels *c,
                     const char *agent_id,
                     const struct mu_stream_events *events,
                     void *arg,
                     struct mu_stream **out,
                     struct mu_error *err);
/* End all channels of this link, or of all links if `link` is 0. The closed() callbacks
 * of their streams run in a later loop iteration. */
void channels_end(struct channels *c, uint64_t link, const char *why);
size_t channels_count(const struct channels *c);
/* Call this after channels_end() for all links. Streams that are still closing finish
 * without c. c may be NULL. */
void channels_destroy(struct channels *c);

/* ---- the table ---- */

/* The list of channels that the leading master has asked its agents for. channels.h
 * explains what a channel is.
 *
 * This module decides how many channels there may be, for how long the master waits for
 * an agent, and which connection belongs to which channel. It has no clock and no
 * sockets. The caller embeds struct channel in a struct of its own, and frees it.
 */

enum channel_limits {
    CHANNEL_WAIT_MS = 5000,
    CHANNELS_PER_AGENT = 128,
    CHANNELS_MAX = 1024,
    CHANNEL_SECRET_TEXT = 33, /* 128 bits in hexadecimal digits, and the NUL byte */
};

enum channel_state {
    CHANNEL_AWAITED, /* the agent has been asked to connect */
    CHANNEL_OPEN,
    /* The connection may still be closing. So the channel counts against the limits until
     * channel_table_remove(). */
    CHANNEL_ENDED,
};

struct channel {
    struct mu_list node;
    enum channel_state state;
    char secret[CHANNEL_SECRET_TEXT];
    struct mu_agent_id agent_id;
    uint64_t link; /* the link on which the master asked the agent to connect */
    uint64_t until_ms;
};

struct channel_table {
    struct mu_list channels; /* oldest first */
    size_t count, max;
};

/* max is the number of channels that this process can hold open. The table allows at most
 * CHANNELS_MAX. */
void channel_table_init(struct channel_table *t, size_t max);
/* Fill c and add it as an awaited channel. The two numbers in `random` become the secret.
 * Returns 0, MU_E_INVALID (agent_id) or MU_E_LIMIT. */
int channel_table_add(struct channel_table *t,
                      struct channel *c,
                      const char *agent_id,
                      uint64_t link,
                      const uint64_t random[2],
                      uint64_t now_ms,
                      struct mu_error *err);
/* Call this when a connection arrives with `secret`. Marks the awaited channel with this
 * secret as open and returns it. Returns NULL if there is no such channel. */
struct channel *channel_table_claim(struct channel_table *t, const char *secret);
/* A channel that has already ended stays as it is. */
void channel_end(struct channel *c);
void channel_table_remove(struct channel_table *t, struct channel *c);

/* Return the time at which the oldest awaited channel becomes overdue, or MU_NEVER_MS if
 * no channel is awaited. */
uint64_t channel_table_deadline_ms(const struct channel_table *t);
/* An awaited channel whose agent took too long, or NULL. */
struct channel *channel_table_overdue(const struct channel_table *t, uint64_t now_ms);
/* A channel of this link that has not ended, or NULL. Link 0 means any. */
struct channel *channel_table_of_link(const struct channel_table *t, uint64_t link);

#endif
