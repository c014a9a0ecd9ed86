/* The list of channels that the leading master has asked its agents for. channels.h
 * explains what a channel is.
 *
 * This module decides how many channels there may be, for how long the master waits for
 * an agent, and which connection belongs to which channel. It has no clock and no
 * sockets. The caller embeds struct channel in a struct of its own, and frees it.
 */
#ifndef MU_MASTER_DRIVER_CHANNEL_TABLE_H
#define MU_MASTER_DRIVER_CHANNEL_TABLE_H

#include <muster/ids.h>
#include <muster/time.h>

#include "base/list.h"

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
