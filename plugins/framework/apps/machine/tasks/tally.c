/* See tally.h. */
#include "machine/tasks/tally.h"

#include "domain/app/verdict.h"
#include "machine/health/docker_health.h"
#include "machine/homes/homes.h"
#include "machine/states.h"
#include "machine/tasks/tasks.h"

static enum task_class classify_running(const struct sched_task *t)
{
    /* As in Marathon, readiness only matters for the new instances of a deployment. But
     * an old instance that has never opened its port must not outlast one that serves. */
    const struct task_listeners *l = &task_rare(t)->listeners;
    /* An excused instance does not work, so its ports matter only if others have served.
     */
    bool is_ready =
        t->verdict.is_ready ||
        (listeners_are_awaited(l) ? t->is_excused && !l->had_ports : t->is_old);
    if (t->verdict.is_checked && t->verdict.health != HEALTH_GOOD && !t->is_excused) {
        return t->verdict.was_good ? CLASS_SICK : CLASS_SETTLING;
    }
    if (!is_ready) {
        return CLASS_SETTLING;
    }
    /* Without health checks, a task is up only after it has settled.
     * Otherwise a program that dies right after its start could replace an instance that
     * works. */
    return t->verdict.is_checked || t->settled ? CLASS_UP : CLASS_FRESH;
}

enum task_class tally_class_of(const struct sched_task *t)
{
    /* Deployments only need to know that the task will end, not its state. */
    if (t->kill != KILL_NONE) {
        return CLASS_KILLING;
    }
    if (t->absence == ABSENCE_REPLACED) {
        return CLASS_INACTIVE;
    }
    /* Once the master reports the task as unreachable, unreachableStrategy applies. */
    if (t->absence != ABSENCE_NONE &&
        !(t->confirmed && t->state == MU_TASK_UNREACHABLE)) {
        return t->absence == ABSENCE_PASSED_OVER ? CLASS_SILENT : CLASS_UNSURE;
    }
    if (t->phase == TASK_LAUNCHED && !t->confirmed) {
        return CLASS_UNSURE;
    }
    switch ((enum mu_task_state)t->state) {
    case MU_TASK_RUNNING:
        return classify_running(t);
    case MU_TASK_UNREACHABLE:
        return t->inactive ? CLASS_INACTIVE : CLASS_UNREACHABLE;
    case MU_TASK_KILLING: /* this scheduler did not ask for it, but the task will end */
        return CLASS_KILLING;
    case MU_TASK_STAGING:
    case MU_TASK_STARTING:
    case MU_TASK_FINISHED:
    case MU_TASK_FAILED:
    case MU_TASK_KILLED:
    case MU_TASK_LOST:
    case MU_TASK_ERROR:
    case MU_TASK_DROPPED:
    case MU_TASK_GONE:
    case MU_TASK_GONE_BY_OPERATOR:
    case MU_TASK_UNKNOWN:
    case MU_TASK_STATE_COUNT:
        break;
    }
    return CLASS_STARTING;
}

bool tally_is_unknown(const struct sched_task *t)
{
    return t->phase == TASK_LAUNCHED && (!t->confirmed || absence_is_silent(t->absence));
}

uint32_t tally_unknown_running(const struct tally *t)
{
    return t->unknown[SHOWN_RUNNING] + t->unknown[SHOWN_HEALTHY] +
           t->unknown[SHOWN_UNHEALTHY];
}

uint32_t tally_shown_state(const struct sched_task *t)
{
    /* A client that has killed an instance with `wipe` expects that the instance is not
     * shown as running any more. But the task ends only when its agent receives the KILL,
     * and a failover can delay that. So show such a task as TASK_KILLING at once. */
    bool is_wiped =
        t->kill == KILL_STORED && t->home != NULL && t->home->state == HOME_GIVEN_UP;
    return is_wiped && t->state != MU_TASK_UNREACHABLE ? MU_TASK_KILLING : t->state;
}

enum task_shown tally_shown_as(const struct sched_task *t)
{
    if (t->phase != TASK_LAUNCHED) {
        return SHOWN_NOT;
    }
    uint32_t state = tally_shown_state(t);
    if (state == MU_TASK_STAGING || state == MU_TASK_STARTING) {
        return SHOWN_STAGED;
    }
    if (state != MU_TASK_RUNNING) {
        return SHOWN_NOT;
    }
    static const enum task_shown by_health[] = {[HEALTH_UNKNOWN] = SHOWN_RUNNING,
                                                [HEALTH_GOOD] = SHOWN_HEALTHY,
                                                [HEALTH_BAD] = SHOWN_UNHEALTHY};
    return by_health[docker_health_shown(t)];
}

uint32_t tally_present(const struct tally *t, int old)
{
    uint32_t n = 0;
    for (uint32_t c = 0; c < CLASS_COUNT; c++) {
        /* An inactive task gets a replacement, and only the replacement is counted. */
        n += c != CLASS_INACTIVE ? t->n[old][c] : 0;
    }
    return n;
}

uint32_t tally_all_present(const struct tally *t)
{
    return tally_present(t, 0) + tally_present(t, 1);
}

uint32_t tally_alive(const struct tally *t)
{
    return tally_all_present(t) - tally_both(t, CLASS_KILLING);
}
