/* Counts the requests that must end before the plugin can finish stopping: changes that
 * the core has not answered, requests that wait for a leader or were forwarded to it
 * (standby.h), and cancelled event callbacks. */
#ifndef MRT_UNFINISHED_H
#define MRT_UNFINISHED_H

#include "marathon.h"

void mrt_unfinished_add(struct mrt *m);
void mrt_unfinished_remove(struct mrt *m);
/* Call cb from the loop when nothing is unfinished. Nothing may be added afterwards. */
void mrt_unfinished_wait(struct mrt *m, mu_cb cb, void *arg);

#endif
