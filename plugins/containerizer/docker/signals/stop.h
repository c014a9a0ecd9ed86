/* Delivers a stop signal to those processes of a container that can handle it.
 *
 * containers/stop_plan.h says which processes these are. This file reads /proc on a
 * worker thread and signals them. It repeats this scan until the container has ended,
 * because a shell may start its next command. The agent cannot see or signal the
 * processes if the agent itself runs in a container, or does not run as root. In that
 * case, if the task has a shell command (`cmd`), the agent runs a script inside the
 * container that signals all processes at once. Loop thread. */
#ifndef DKR_SIGNALS_STOP_H
#define DKR_SIGNALS_STOP_H

#include "instance.h"

/* Begin to stop a running container. The signal for the container's first process is sent
 * through the engine. */
void dkr_stop_begin(struct dkr_instance *in,
                    const struct mu_container_id *id,
                    int signal_number);
/* Stop signalling, because the agent is shutting down. After its restart, the agent sends
 * the stop signals again. */
void dkr_stops_end(struct dkr_instance *in);

#endif
