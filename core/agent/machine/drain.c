/* See drain.h. */
#include "agent/machine/drain.h"

#include <stdio.h>

#include "agent/machine/effects.h"

void agent_drain_on_message(struct agent *a, const struct mu_msg *m)
{
    bool was_draining = a->drain.is_on;
    int64_t began_ms = was_draining ? a->drain.began_ms : a->now.wall_ms;
    a->drain = (struct drain){0};
    if (m->latest_state == MU_DRAINING) {
        a->drain = (struct drain){.is_on = true,
                                  .has_grace = m->has_grace,
                                  .grace_ms = m->grace_ms,
                                  .mark_gone = m->mark_gone,
                                  .began_ms = began_ms};
    }
    if (!was_draining && a->drain.is_on) {
        agent_log(a, MU_INFO,
                  "draining: an operator is removing the tasks from this agent");
    } else if (was_draining && !a->drain.is_on) {
        agent_log(a, MU_INFO, "draining is over");
    }
}

void agent_drain_forget(struct agent *a)
{
    a->drain = (struct drain){0};
}

void agent_drain_explain(const struct agent *a,
                         const struct task *t,
                         struct mu_task_status *s)
{
    if (!a->drain.is_on || (s->state != MU_TASK_KILLING && s->state != MU_TASK_KILLED)) {
        return;
    }
    (void)snprintf(s->reason, sizeof(s->reason), "REASON_AGENT_DRAINING");
    if (s->state == MU_TASK_KILLED && a->drain.mark_gone &&
        (t->framework.capabilities & MU_CAP_PARTITION_AWARE) != 0) {
        s->state = MU_TASK_GONE_BY_OPERATOR;
    }
}
