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

#include <muster/locked/master.h>

extern const struct mu_framework_transport v0_server_transport;

#endif
