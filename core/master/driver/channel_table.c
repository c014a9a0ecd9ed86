/* See channel_table.h. The functions go through the whole list, because it is short and
 * channels are rare compared with messages. */
#include "master/driver/channel_table.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/sm.h"

static const struct mu_sm_state states[] = {
    [CHANNEL_AWAITED] = {"awaited", MU_SM_INITIAL,
                         MU_SM_TO(CHANNEL_OPEN) | MU_SM_TO(CHANNEL_ENDED)},
    [CHANNEL_OPEN] = {"open", 0, MU_SM_TO(CHANNEL_ENDED)},
    [CHANNEL_ENDED] = {"ended", MU_SM_FINAL, 0},
};
static const struct mu_sm channel_sm = {"channel", states, MU_COUNT_OF(states)};

static void move(struct channel *c, enum channel_state to)
{
    c->state = (enum channel_state)mu_sm_move(&channel_sm, c->state, to);
}

void channel_table_init(struct channel_table *t, size_t max)
{
    /* With a low limit of open files, the process can hold fewer than CHANNELS_MAX
     * channels. */
    *t = (struct channel_table){.max = max < CHANNELS_MAX ? max : CHANNELS_MAX};
    mu_list_init(&t->channels);
}

static size_t count_of_agent(const struct channel_table *t, const char *agent_id)
{
    size_t count = 0;
    mu_list_foreach (node, &t->channels) {
        const struct channel *c = mu_list_entry(node, struct channel, node);
        count += strcmp(c->agent_id.s, agent_id) == 0 ? 1 : 0;
    }
    return count;
}

int channel_table_add(struct channel_table *t,
                      struct channel *c,
                      const char *agent_id,
                      uint64_t link,
                      const uint64_t random[2],
                      uint64_t now_ms,
                      struct mu_error *err)
{
    *c = (struct channel){.link = link, .until_ms = now_ms + CHANNEL_WAIT_MS};
    mu_list_init(&c->node);
    int rc = MU_ID_SET(&c->agent_id, "agent id", agent_id, err);
    if (rc < 0) {
        return rc;
    }
    if (t->count >= t->max) {
        return mu_fail(err, MU_E_LIMIT,
                       "this master has %zu connections to agents, and opens no more: "
                       "close some logs or terminals",
                       t->max);
    }
    /* Limit the channels of each agent. Otherwise the readers of one host's logs could
     * use up all channels, and users could not read the logs of other hosts. */
    if (count_of_agent(t, agent_id) >= CHANNELS_PER_AGENT) {
        return mu_fail(err, MU_E_LIMIT,
                       "this master has %d connections to agent %s, and opens no more: "
                       "close some logs or terminals",
                       CHANNELS_PER_AGENT, agent_id);
    }
    /* The secret cannot be guessed. So only the agent that receives it on its link can
     * claim the channel. */
    (void)snprintf(c->secret, sizeof(c->secret), "%016" PRIx64 "%016" PRIx64, random[0],
                   random[1]);
    mu_list_append(&t->channels, &c->node);
    t->count++;
    return 0;
}

struct channel *channel_table_claim(struct channel_table *t, const char *secret)
{
    mu_list_foreach (node, &t->channels) {
        struct channel *c = mu_list_entry(node, struct channel, node);
        /* Each secret is valid for one connection. */
        if (c->state == CHANNEL_AWAITED && strcmp(c->secret, secret) == 0) {
            move(c, CHANNEL_OPEN);
            return c;
        }
    }
    return NULL;
}

void channel_end(struct channel *c)
{
    /* The user and the agent can both end a channel, in any order. */
    if (c->state != CHANNEL_ENDED) {
        move(c, CHANNEL_ENDED);
    }
}

void channel_table_remove(struct channel_table *t, struct channel *c)
{
    MU_PRE(mu_list_linked(&c->node));
    mu_list_remove(&c->node);
    t->count--;
}

uint64_t channel_table_deadline_ms(const struct channel_table *t)
{
    mu_list_foreach (node, &t->channels) {
        const struct channel *c = mu_list_entry(node, struct channel, node);
        if (c->state == CHANNEL_AWAITED) {
            /* All channels wait equally long, so the oldest channel has the earliest
             * deadline. */
            return c->until_ms;
        }
    }
    return MU_NEVER_MS;
}

struct channel *channel_table_overdue(const struct channel_table *t, uint64_t now_ms)
{
    mu_list_foreach (node, &t->channels) {
        struct channel *c = mu_list_entry(node, struct channel, node);
        if (c->state == CHANNEL_AWAITED && c->until_ms <= now_ms) {
            return c;
        }
    }
    return NULL;
}

struct channel *channel_table_of_link(const struct channel_table *t, uint64_t link)
{
    mu_list_foreach (node, &t->channels) {
        struct channel *c = mu_list_entry(node, struct channel, node);
        /* The caller ends each channel that it gets, until none is left. */
        if (c->state != CHANNEL_ENDED && (link == 0 || c->link == link)) {
            return c;
        }
    }
    return NULL;
}
