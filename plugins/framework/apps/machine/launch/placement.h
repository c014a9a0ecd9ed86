/* Finds an offer for each wanted instance, and creates the tasks. */
#ifndef MU_APPS_MACHINE_LAUNCH_PLACEMENT_H
#define MU_APPS_MACHINE_LAUNCH_PLACEMENT_H

#include <stdbool.h>

struct round;
struct scheduler;

/* Begin to match the offers of a round (offers.h) with the apps that are ready now. */
struct round *placement_begin(struct scheduler *s);
/* Place instances while the step has work left. Each new task is added to the `launch` of
 * its offer. Returns true when no further instance fits into any offer. */
bool placement_continue(struct round *r);
/* Count the used and refused offers, and free r, which may be NULL. */
void placement_end(struct round *r);

#endif
