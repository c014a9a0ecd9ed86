/* Decides which homes an app keeps, and gives up the homes that are not needed. homes.h
 * explains what a home is. */
#ifndef MU_APPS_MACHINE_HOMES_SETTLE_H
#define MU_APPS_MACHINE_HOMES_SETTLE_H

#include "domain/message.h"
#include "machine/homes/homes.h"

struct sched_app;

/* Adjust the app's homes to `count` instances. Surplus homes are kept with their data,
 * and are used again when the app is scaled up. */
void homes_settle(struct scheduler *s, struct sched_app *a, uint32_t count);
/* Remove the volumes of h, and ask its agent to keep their data for a while. If a task
 * uses h, this happens only after that task has ended. */
void home_give_up(struct scheduler *s, struct sched_home *h);
/* Like home_give_up(), but the data is destroyed at once. If h is being restored, this
 * only cancels the restore, so data that has moved already is kept again. */
void home_wipe(struct scheduler *s, struct sched_home *h);
/* Call home_give_up() for all homes of an app that a user has deleted. */
void homes_give_up_all(struct scheduler *s, const char *app_id);
/* Free h and remove its record. Call this when the home does not exist on its agent any
 * more, so that there is nothing to destroy. */
void home_forget(struct scheduler *s, struct sched_home *h);
/* An operator has marked the agent as gone, and its volumes are lost. New instances may
 * start elsewhere. A home that still has a task is kept until the task ends. Call
 * missing_lose_agent() first, because a home with is_lost stays. */
void homes_lose_agent(struct scheduler *s, const struct mu_agent_id *agent_id);
/* The timer gives up the homes that are not made in time. The timer also asks for offers
 * at intervals while a home cannot be cleared because its agent is unavailable. */
void homes_set_timer(struct scheduler *s);
void homes_on_timer(struct scheduler *s);
/* The master was asked to make the home. */
void home_asked(struct scheduler *s, struct sched_home *h);
/* The timer of the home, which is being restored, asks for offers again in a moment. */
void home_hurry(struct scheduler *s, struct sched_home *h);
/* If the offer contains parts of homes that were given up, accept it to destroy these
 * parts. Returns true if the offer was used. */
bool homes_clear_offer(struct scheduler *s, const struct mu_offer *o);
/* Call this when an unknown task may run on the agent. Such a task could hold volumes
 * that were given up, so the records of those homes must stay. If agent_id is NULL, this
 * applies to all agents. */
void homes_suspect_tasks(struct scheduler *s, const struct mu_agent_id *agent_id);
/* The master has answered that it knows no agent with this id. */
void homes_note_unknown_agent(struct scheduler *s, const struct mu_agent_id *agent_id);
/* Must the master make offers, so that the scheduler can destroy volumes? */
bool homes_need_offers(const struct scheduler *s);

#endif
