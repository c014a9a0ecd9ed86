/* What the silence of a host means for each of its tasks. The master's
 * agents/silence.h gives the verdict about the host, and the app's definition decides the
 * rest. core/master/machine/agents/README.md has the reasons.
 *
 * A stand-in is an ordinary instance. It starts because the app does not count the absent
 * task. The registry stores none of this, and silence alone ends no task. */
#ifndef MU_APPS_MACHINE_TASKS_ABSENCE_H
#define MU_APPS_MACHINE_TASKS_ABSENCE_H

#include <stdbool.h>
#include <stdint.h>

struct scheduler;
struct sched_task;

enum absence {
    ABSENCE_NONE,
    /* The host is silent, and the scheduler waits for news of the task. */
    ABSENCE_AWAITED,
    /* The host seems dead. The task counts as an instance, but holds up no deployment. */
    ABSENCE_PASSED_OVER,
    /* The host seems dead, and the task gets a stand-in. */
    ABSENCE_REPLACED,
    /* The host of a replaced task has just returned. Its agent may be about to report
     * that the task has ended or is unhealthy, so the stand-in must not end yet. */
    ABSENCE_RETURNED
};

/* Update t->absence. Only task_touch() calls this. */
void absence_judge(struct scheduler *s, struct sched_task *t);
/* t is being killed. May the scheduler forget it without the agent's answer? */
bool absence_excuses_end(const struct scheduler *s, const struct sched_task *t);
/* The unreachable task t is due to be forgotten, and would then be killed at its return.
 * Put that off and return true, if stand-ins have not taken over its work. */
bool absence_spare(const struct scheduler *s, struct sched_task *t);
/* When does the scheduler give t up, because the master knows neither it nor its agent?
 * Monotonic, or MU_NEVER_MS. */
uint64_t absence_unknown_end_ms(const struct scheduler *s, const struct sched_task *t);
/* Whether a connected agent has this hostname. */
bool absence_has_agent_on(const struct scheduler *s, const char *hostname);

static inline bool absence_is_silent(uint32_t absence)
{
    return absence != ABSENCE_NONE && absence != ABSENCE_RETURNED;
}

static inline bool absence_seems_dead(uint32_t absence)
{
    return absence == ABSENCE_PASSED_OVER || absence == ABSENCE_REPLACED;
}

#endif
