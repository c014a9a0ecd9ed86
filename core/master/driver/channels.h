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

#endif
