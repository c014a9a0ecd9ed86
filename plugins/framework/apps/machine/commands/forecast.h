/* Predicts whether the instances of a dry run would find room. It changes nothing.
 *
 * The forecast plays the deployment on a copy of the agents' free resources: step by
 * step, with canaries, and with the old instances that `minimumHealthCapacity` keeps. It
 * ignores quotas and other apps that wait, and the real placement may choose other hosts.
 */
#ifndef MU_APPS_MACHINE_COMMANDS_FORECAST_H
#define MU_APPS_MACHINE_COMMANDS_FORECAST_H

#include "machine/scheduler.h"

struct forecast;

struct forecast *forecast_create(const struct scheduler *s);
/* A callback for the master's view MU_Q_AGENTS. */
void forecast_add_agent(void *forecast, const void *row);
/* Return a sentence or NULL for each of r->apps. The forecast owns them. Call this once.
 */
const char *const *forecast_run(struct forecast *f, const struct scheduler_reply *r);
void forecast_destroy(struct forecast *f); /* accepts NULL */

#endif
