/* The steps of a stop: the pre-stop hooks, the stop signal, and SIGKILL after the time of
 * the parameter hook-kill-after. The agent destroys the container at the end of the
 * task's grace period, whichever step is under way. A restarted agent begins again. Loop
 * thread. */
#ifndef DKR_SIGNALS_STOP_ORDER_H
#define DKR_SIGNALS_STOP_ORDER_H

#include "container/container.h"

/* The agent may repeat this call, which then repeats only the signal. */
void dkr_stop_in_order(struct dkr_container *c);

#endif
