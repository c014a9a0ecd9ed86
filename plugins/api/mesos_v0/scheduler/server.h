/* The master's end of the v0 protocol. It receives the messages of drivers, decides which
 * senders to trust, and passes their calls to links.h. A driver is Mesos' library
 * libmesos inside a scheduler.
 *
 * A message names its sender, and nothing proves that name. If frameworks must sign in,
 * the server therefore accepts a message only from the IP address from which the driver
 * has signed in. While the driver's connection is open, the message must also arrive on
 * that connection. Loop thread only. */
#ifndef MU_MESOS_V0_SCHEDULER_SERVER_H
#define MU_MESOS_V0_SCHEDULER_SERVER_H

#include "scheduler/links.h"

struct access_gate;
struct v0_server;

struct v0_settings {
    bool is_on;               /* false: the master has no routes for drivers */
    struct access_gate *gate; /* NULL: no credentials, rules or rate limits */
    bool must_sign_in;
    bool wants_own_ip;      /* see dial_rules.h */
    uint64_t reregister_ms; /* see links.h */
};

/* settings is copied. self and master must outlive the server. */
struct v0_server *v0_server_create(const struct mu_host *host,
                                   const struct mu_member *self,
                                   const struct v0_settings *settings,
                                   const struct v0_master_calls *master,
                                   void *arg);
/* Register the HTTP routes, and read the address book with the drivers of the master's
 * previous run. */
MU_NODISCARD int v0_server_start(struct v0_server *s, struct mu_error *err);
/* Call this after the HTTP server has stopped, and after v0_links_stop(). */
void v0_server_destroy(struct v0_server *s);
struct v0_links *v0_server_links(const struct v0_server *s);

#endif
