/* The agent's side of channels: connects to the master when the master asks for it, and
 * serves requests on that connection (master/driver/channels.h). Use this module only on
 * the event loop's thread. */
#ifndef MU_AGENT_DRIVER_CHANNEL_DIALER_H
#define MU_AGENT_DRIVER_CHANNEL_DIALER_H

#include <muster/host.h>

struct channel_dialer;
struct http_server;

/* host and http are borrowed. */
struct channel_dialer *channel_dialer_create(const struct mu_host *host,
                                             struct http_server *http);
/* Connect to master, which is "host:port", with the secret of an OPEN_CHANNEL message. If
 * this fails, the dialer logs the error, and the master stops waiting by itself. */
void channel_dialer_dial(struct channel_dialer *d,
                         const char *master,
                         const char *secret);
/* Drop the connections that the master has not accepted yet. Accepted connections belong
 * to the HTTP server, which ends them. */
void channel_dialer_stop(struct channel_dialer *d);
/* Call this after channel_dialer_stop(). d may be NULL. */
void channel_dialer_destroy(struct channel_dialer *d);

#endif
