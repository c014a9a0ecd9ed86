/* Asks the master for the state of tasks. */
#ifndef MU_APPS_MACHINE_TASKS_RECONCILE_H
#define MU_APPS_MACHINE_TASKS_RECONCILE_H

#include <stddef.h>

#include <muster/task.h>

#include "machine/tasks/agents.h"
#include "machine/timers.h"

/* First pause before the master is asked again about tasks whose state is not confirmed.
 * The pause doubles each time, up to reconcile_initial_ms. */
#define RECONCILE_RETRY_MS 1000u

struct reconcile {
    struct sched_timer all_timer, unsure_timer; /* when to send the next RECONCILE */
    size_t to_ask_all; /* tasks of scheduler.known left to ask about in this round */
    size_t to_ask;     /* tasks of scheduler.unheard left in this round */
    uint64_t unsure_delay_ms; /* pause before the next round for scheduler.unheard */
    bool has_news;            /* a task was confirmed by itself since the last look */
    bool is_patient;          /* there was such news at the last look */
};

/* Start to reconcile. Call this when the master has accepted a subscription. */
void reconcile_begin(struct scheduler *s);
/* Ask the master about all tasks. */
void reconcile_all(struct scheduler *s);
/* Ask the master about the tasks that are not confirmed. */
void reconcile_unsure(struct scheduler *s);
/* The update st confirms a task. */
void reconcile_on_news(struct scheduler *s, const struct mu_task_status *st);
/* Schedule reconcile_all() to run within a few seconds. */
void reconcile_soon(struct scheduler *s);
/* Ask about the tasks of one agent now. The scheduler must be subscribed. */
void reconcile_agent(struct scheduler *s, const struct sched_agent *agent);
/* If the agent has guarded homes (homes/missing.h), ask at once whether it is gone. */
void reconcile_guarded(struct scheduler *s, const struct mu_agent_id *agent_id);

#endif
