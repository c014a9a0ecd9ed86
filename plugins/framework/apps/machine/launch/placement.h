/* Finds an offer for each wanted instance, and creates the tasks. */
#ifndef MU_APPS_MACHINE_LAUNCH_PLACEMENT_H
#define MU_APPS_MACHINE_LAUNCH_PLACEMENT_H

struct scheduler;

/* Match all offers of this step with all apps that are ready. Each new task is added to
 * the `launch` of its offer (offers.h). */
void placement_run(struct scheduler *s);

#endif
