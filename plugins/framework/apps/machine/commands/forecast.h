/* Finds the tasks that a dry run would replace, and predicts whether its instances would
 * find room. It changes nothing.
 *
 * The forecast plays the deployment on a copy of the agents' free resources: step by
 * step, with canaries, and with the old instances that `minimumHealthCapacity` keeps. It
 * ignores quotas and other apps that wait, and the real placement may choose other hosts.
 *
 * It runs in small steps, between which the scheduler may change. So it keeps no pointers
 * into the scheduler's tables. */
#ifndef MU_APPS_MACHINE_COMMANDS_FORECAST_H
#define MU_APPS_MACHINE_COMMANDS_FORECAST_H

#include "machine/scheduler.h"

struct forecast;

/* Takes the reply to a dry run, and zeroes *r. The steps fill its lists `replaced`. */
struct forecast *forecast_create(const struct scheduler *s, struct scheduler_reply *r);
/* A callback for the master's view MU_Q_AGENTS. */
void forecast_add_agent(void *forecast, const void *row);
/* Nothing is known about the agents, so only list the replaced tasks. */
void forecast_lacks_agents(struct forecast *f);
/* Returns true if more steps follow. */
bool forecast_step(struct forecast *f);
const struct scheduler_reply *forecast_reply(const struct forecast *f);
/* After the last step: a sentence or NULL for each of the reply's apps. */
const char *const *forecast_misfits(const struct forecast *f);
const uint32_t *forecast_misfit_kinds(const struct forecast *f); /* enum mu_misfit */
void forecast_destroy(struct forecast *f);

#endif
