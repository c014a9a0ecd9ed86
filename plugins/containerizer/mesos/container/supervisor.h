/* Communicates with the supervisor, which is the process that watches one container
 * (helper/supervise.c). This module starts the supervisor, sends it the launch request,
 * and turns its messages into events of the state machine (machine.h). Call these
 * functions on the loop thread only. */
#ifndef NAT_CONTAINER_SUPERVISOR_H
#define NAT_CONTAINER_SUPERVISOR_H

#include "container.h"

/* Start the supervisor. On success, NAT_EV_STARTED follows. Otherwise NAT_EV_FAILED,
 * NAT_EV_ENDED or NAT_EV_LOST follows. */
void nat_supervisor_start(struct nat_container *c);
/* Connect to the supervisor of a container that the agent takes over. Returns false if
 * the supervisor is dead. */
bool nat_supervisor_find(struct nat_container *c);
/* Send a signal to the container. If a worker thread is still starting the supervisor,
 * keep the signal for later. Returns false if the container cannot receive signals in its
 * current state. */
bool nat_supervisor_signal(struct nat_container *c, int signal_number);
/* Ask the supervisor to kill all processes of the container. */
void nat_supervisor_stop(struct nat_container *c);

#endif
