/* Adds apps to a deployment although their definitions stay: those that a command wants
 * to run again, and those that restart with an app that they depend on. Each gets a new
 * version, so that a failure leaves the record of the version that serves untouched. */
#ifndef MU_APPS_MACHINE_COMMANDS_AGAIN_H
#define MU_APPS_MACHINE_COMMANDS_AGAIN_H

struct proposal;
struct scheduler;

/* Call this when p has all other changes, and before they are sorted. */
void again_propose(const struct scheduler *s, struct proposal *p);

#endif
