/* Keeps the old version of an app running while its canaries are on trial, or while its
 * deployment is halted (release_holds() in release.h). */
#ifndef MU_APPS_MACHINE_RELEASES_HOLD_H
#define MU_APPS_MACHINE_RELEASES_HOLD_H

#include "machine/deployments/goals.h"

struct scheduler;

/* Launch and kill instances for the goal GOAL_HOLD. */
void hold_settle(struct scheduler *s, struct sched_app *a, const struct goal *g);

#endif
