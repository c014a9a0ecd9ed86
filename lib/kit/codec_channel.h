/* One POST request from the leader to an agent, through the agent's link.
 *
 * The answer has one JSON object of at most 64 KB in each line. The last one has the
 * member "ok". If the request fails, this module makes that line, with a "reason".
 * Call these functions on the loop thread only. */
#ifndef PLUG_JSON_CODEC_CHANNEL_H
#define PLUG_JSON_CODEC_CHANNEL_H

#include "kit/codec_routes.h"

struct plug_channel;

struct plug_order {
    const char *agent_id, *path;
    const json_t *body;
    /* The reason if the agent lacks the route. Only this text must outlive the call. */
    const char *unsupported;
    uint64_t silence_ms; /* the longest time without a byte */
};

typedef void (*plug_line_cb)(void *arg, const json_t *line, bool is_last);

/* cb gets each line, later, and a last one in every case. It must not close the channel.
 * NULL: the agent is not connected. */
struct plug_channel *plug_channel_open(const struct mu_host *host,
                                       const struct mu_core *core,
                                       const struct plug_order *order,
                                       plug_line_cb cb,
                                       void *arg);
/* Free the channel, also after its last line. No line follows. c may be NULL. */
void plug_channel_close(struct plug_channel *c);

#endif
