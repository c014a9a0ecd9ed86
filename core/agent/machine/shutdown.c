/* See shutdown.h. */
#include "agent/machine/shutdown.h"

#include "agent/machine/effects.h"
#include "agent/machine/retirement.h"
#include "agent/machine/task_end.h"

#define CONFIRM_MS 5000u /* enough for a failover */
#define LEADER_MS 60000u /* twice the default of --drain_connections_timeout */
#define WARNING_MS 3000u
#define ACKNOWLEDGE_MS 3000u /* the next process repeats what is not acknowledged */

void agent_shutdown_begin(struct agent *a)
{
    if (a->shutdown.phase == SHUTDOWN_NONE && a->retirement == RETIREMENT_NONE) {
        agent_log(a, MU_INFO, "the host shuts down, so its tasks are stopped: tasks=%zu",
                  a->tasks.count);
        a->shutdown = (struct shutdown){.phase = SHUTDOWN_ASKING,
                                        .at_ms = a->now.mono_ms + CONFIRM_MS,
                                        .latest_ms = a->now.mono_ms + LEADER_MS};
    }
}

static void ask_leader(struct agent *a)
{
    struct shutdown *s = &a->shutdown;
    if (a->master.is_registered && !a->master.was_told_shutdown) {
        a->master.was_told_shutdown = true;
        agent_emit_send(a, MU_MSG_PONG)->latest_state = MU_DRAINING;
    }
    if (s->phase != SHUTDOWN_ASKING) {
        return;
    }
    if (a->master.handles_shutdown) {
        s->at_ms = s->latest_ms;
    } else if (s->at_ms > a->now.mono_ms + CONFIRM_MS) {
        s->at_ms = a->now.mono_ms + CONFIRM_MS; /* the leader is lost */
    }
}

void agent_shutdown_settle(struct agent *a)
{
    struct shutdown *s = &a->shutdown;
    if (s->phase == SHUTDOWN_NONE || s->phase == SHUTDOWN_OVER) {
        return;
    }
    ask_leader(a);
    bool is_late = a->now.mono_ms >= s->at_ms;
    if (s->phase != SHUTDOWN_REPORTING && !agent_has_containers(a)) {
        s->phase = SHUTDOWN_REPORTING;
        s->at_ms = a->now.mono_ms + ACKNOWLEDGE_MS;
    } else if (s->phase == SHUTDOWN_ASKING && is_late) {
        agent_log(a, MU_WARN, "the agent stops its tasks itself: cause=%s",
                  a->master.handles_shutdown ? "tasks are left after a minute"
                  : a->master.is_registered  ? "the leader has not confirmed the shutdown"
                                             : "no leader can be reached");
        s->phase = SHUTDOWN_WARNING;
        s->at_ms = a->now.mono_ms + (a->master.is_registered ? WARNING_MS : 0);
        agent_kill_all(a);
    } else if (s->phase == SHUTDOWN_WARNING && is_late) {
        s->phase = SHUTDOWN_STOPPING;
        s->at_ms = MU_NEVER_MS;
        mu_omap_foreach (e, &a->tasks) {
            struct task *t = e->value;
            if (t->is_signal_delayed && t->phase == PHASE_RUNNING) {
                agent_task_terminate(a, t);
            }
        }
    } else if (s->phase == SHUTDOWN_REPORTING && is_late) {
        s->phase = SHUTDOWN_OVER;
    }
    if (s->phase == SHUTDOWN_OVER || (a->tasks.count == 0 && !agent_has_containers(a))) {
        *s = (struct shutdown){.phase = SHUTDOWN_OVER, .at_ms = MU_NEVER_MS};
        agent_emit(a, AGENT_FX_SHUTDOWN)->text =
            mu_xstrdup("the host shuts down, and no task is left");
    }
}
