/* See retirement.h. */
#include "agent/machine/retirement.h"

#include <string.h>

#include "agent/machine/attachments.h"
#include "agent/machine/effects.h"
#include "agent/machine/executors/executors.h"
#include "agent/machine/journal.h"
#include "agent/machine/registration.h"
#include "agent/machine/task_end.h"

/* How long each phase waits for the master. In the phase STOPPING, ACKNOWLEDGE_MS begins
 * when no container is left. The frameworks have this time to acknowledge the ends of
 * their tasks. */
#define WITHDRAW_MS 5000u
#define ACKNOWLEDGE_MS 10000u
#define LEAVE_MS 5000u

#define TO(phase) MU_SM_TO(RETIREMENT_##phase)

static const struct mu_sm_state phases[RETIREMENT_COUNT] = {
    [RETIREMENT_NONE] = {"none", MU_SM_INITIAL, TO(WITHDRAWING) | TO(EXPELLED)},
    [RETIREMENT_WITHDRAWING] = {"withdrawing", 0, TO(STOPPING) | TO(EXPELLED)},
    /* Without a master, the agent cannot unregister, so it skips LEAVING. */
    [RETIREMENT_STOPPING] = {"stopping", 0, TO(LEAVING) | TO(EXPELLED) | TO(RETIRED)},
    [RETIREMENT_LEAVING] = {"leaving", 0, TO(EXPELLED) | TO(RETIRED)},
    [RETIREMENT_EXPELLED] = {"expelled", 0, TO(RETIRED)},
    [RETIREMENT_RETIRED] = {"retired", MU_SM_FINAL, 0},
};
const struct mu_sm agent_retirement_phases = {"agent's retirement", phases,
                                              RETIREMENT_COUNT};

/* Begin the next phase. It ends after wait_ms at the latest. 0 means no limit. */
static void enter(struct agent *a, enum retirement next, uint64_t wait_ms)
{
    a->retirement = mu_sm_move(&agent_retirement_phases, a->retirement, next);
    a->retirement_at_ms = wait_ms == 0 ? MU_NEVER_MS : a->now.mono_ms + wait_ms;
}

void agent_retire(struct agent *a)
{
    if (a->retirement != RETIREMENT_NONE) {
        agent_log(a, MU_INFO, "the agent is retiring already: tasks=%zu", a->tasks.count);
        return;
    }
    agent_log(a, MU_INFO,
              "the agent is retiring, and its tasks will start again on other agents: "
              "tasks=%zu",
              a->tasks.count);
    enter(a, RETIREMENT_WITHDRAWING, WITHDRAW_MS);
    mu_resources_release(&a->info.resources);
    agent_reconnect(a);
}

void agent_kill_all(struct agent *a)
{
    agent_executors_shut_down(a);
    mu_omap_foreach (e, &a->tasks) {
        struct task *t = e->value;
        if (t->executor == NULL) {
            agent_task_kill(a, t, NULL);
        }
    }
}

bool agent_has_containers(const struct agent *a)
{
    if (attachments_are_busy(a)) {
        return true;
    }
    mu_omap_foreach (e, &a->tasks) {
        const struct task *t = e->value;
        if (t->phase != PHASE_GONE) {
            return true;
        }
    }
    return false;
}

static void finish(struct agent *a)
{
    enter(a, RETIREMENT_RETIRED, 0);
    agent_emit(a, AGENT_FX_SHUTDOWN)->text =
        mu_xstrdup(a->expelled_why != NULL ? a->expelled_why : "the agent has retired");
}

void agent_on_shutdown(struct agent *a, const struct mu_msg *m)
{
    if (a->retirement == RETIREMENT_EXPELLED || a->retirement == RETIREMENT_RETIRED) {
        return;
    }
    mu_text_set(&a->expelled_why, m->text != NULL ? m->text : "the master asked for it");
    agent_log(a, MU_WARN,
              "the master has expelled this agent, so its tasks are stopped: tasks=%zu "
              "reason=%s",
              a->tasks.count, a->expelled_why);
    /* Mesos has no code for the reason, so match the text. */
    if (strstr(a->expelled_why, "marked gone") != NULL) {
        agent_log(
            a, MU_ERROR,
            "an operator has removed this agent from the cluster. To join again as a "
            "new agent, stop the agent, delete its journal, and start it. The "
            "directories of its volumes stay: journal=%s/meta/agent.journal",
            a->work_dir);
    }
    enter(a, RETIREMENT_EXPELLED, 0);
    agent_kill_all(a);
}

/* Unregister. The master then reports all tasks of this agent id as lost, so the next
 * start must get a new id. To force this, the agent journals an empty id. */
static void leave(struct agent *a)
{
    if (!a->master.is_registered) {
        agent_log(a, MU_WARN,
                  "the agent has retired while no master was connected, so the master "
                  "waits for it");
        finish(a);
        return;
    }
    (void)agent_emit_send(a, MU_MSG_UNREGISTER);
    if (a->tasks.count == 0) { /* the updates of remaining tasks need the old id */
        (void)agent_journal_add(a, AGENT_REC_ID, NULL);
    }
    enter(a, RETIREMENT_LEAVING, LEAVE_MS);
}

void agent_retirement_settle(struct agent *a)
{
    bool is_late = a->now.mono_ms >= a->retirement_at_ms;
    switch (a->retirement) {
    case RETIREMENT_NONE:
    case RETIREMENT_RETIRED:
    case RETIREMENT_COUNT:
        break;
    case RETIREMENT_WITHDRAWING:
        if (a->master.is_registered || is_late) {
            enter(a, RETIREMENT_STOPPING, 0);
            mu_omap_foreach (e, &a->tasks) {
                struct task *t = e->value;
                t->is_retired = !t->kill_asked && t->kind != KIND_EXECUTOR;
            }
            agent_kill_all(a);
        }
        break;
    case RETIREMENT_STOPPING:
        if (a->tasks.count == 0 || is_late) {
            leave(a);
        } else if (a->retirement_at_ms == MU_NEVER_MS && !agent_has_containers(a)) {
            a->retirement_at_ms = a->now.mono_ms + ACKNOWLEDGE_MS;
        }
        break;
    case RETIREMENT_EXPELLED:
        if (!agent_has_containers(a)) {
            finish(a);
        }
        break;
    case RETIREMENT_LEAVING:
        /* is_registered becomes false when the master closes the link. */
        if (!a->master.is_registered || is_late) {
            finish(a);
        }
        break;
    }
}
