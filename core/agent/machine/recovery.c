/* See recovery.h. */
#include "agent/machine/recovery.h"

#include "agent/machine/attachments.h"
#include "agent/machine/effects.h"
#include "agent/machine/executors/executors.h"
#include "agent/machine/gc.h"
#include "agent/machine/registration.h"
#include "agent/machine/reservations.h"
#include "agent/machine/task_end.h"
#include "agent/machine/task_list.h"
#include "agent/machine/task_start.h"
#include "agent/machine/updates.h"

static const struct mu_sm_state states[AGENT_STATE_COUNT] = {
    [AGENT_REPLAYING] = {"replaying", MU_SM_INITIAL, MU_SM_TO(AGENT_RECOVERING)},
    [AGENT_RECOVERING] = {"recovering", 0, MU_SM_TO(AGENT_RUNNING)},
    [AGENT_RUNNING] = {"running", MU_SM_FINAL, 0},
};
const struct mu_sm agent_states = {"agent", states, AGENT_STATE_COUNT};

void agent_recovery_begin(struct agent *a)
{
    a->state = mu_sm_move(&agent_states, a->state, AGENT_RECOVERING);
    a->recovery_began_ms = a->now.mono_ms;
    /* The journal does not store when the leader's last message arrived, so count the
     * leader's silence from now. */
    a->master.epoch_heard_ms = a->now.mono_ms;
    if (a->tasks.count > 0) {
        agent_log(a, MU_INFO, "agent recovered from the journal: agent=%s tasks=%zu",
                  a->info.id.s, a->tasks.count);
    }
    reservations_recover(a);
    agent_emit(a, AGENT_FX_RECOVER);
}

size_t agent_known(const struct agent *a,
                   void (*cb)(void *arg,
                              const char *containerizer,
                              const struct mu_container_known *k),
                   void *arg)
{
    size_t n = 0;
    mu_omap_foreach (e, &a->tasks) {
        const struct task *t = e->value;
        if (t->terminal || t->kind == KIND_GUEST) {
            continue; /* containerizers remove the containers that are not listed */
        }
        const struct mu_container_known k = {
            .spec = {.struct_size = sizeof(k.spec),
                     .id = t->container_id,
                     .task = t->info,
                     .sandbox = t->sandbox,
                     .env = &t->env,
                     .agent_label = a->work_dir},
            .launched = t->launched,
        };
        cb(arg, t->containerizer, &k);
        n++;
    }
    return n;
}

void agent_recovery_on_container(struct agent *a, const struct agent_event *ev)
{
    struct task *t = mu_omap_get(&a->containers, ev->container_id->s);
    if (t == NULL || a->state != AGENT_RECOVERING || t->answered) {
        return;
    }
    t->answered = true;
    if (t->terminal) {
        return;
    }
    if (ev->running) {
        agent_task_started(t, ev->container);
        /* The agent may have crashed between the start and the update about it. */
        if (t->state == MU_TASK_STAGING || t->state == MU_TASK_STARTING) {
            agent_update_add(a, t, MU_TASK_RUNNING, NULL, NULL);
        }
    } else if (ev->exit != NULL) {
        agent_task_on_exited(a, t, ev->exit);
    } /* else it was never started: go_on() starts it */
}

/* All containerizers have answered. Resume a task that has not ended and whose container
 * does not run. */
static void start_again(struct agent *a, struct task *t)
{
    static const struct mu_container_exit unknown = {
        .struct_size = sizeof(unknown),
        .message = "the containerizer does not know the container any more"};
    static const struct mu_container_exit gone = {.struct_size = sizeof(gone),
                                                  .message = "the container is gone"};
    /* The containerizer had the container, but has not reported it. */
    if (!t->answered && t->containerizer[0] != '\0') {
        agent_task_on_exited(a, t, &unknown);
    } else if (t->launched) { /* a task never starts twice */
        agent_task_on_exited(a, t, &gone);
    } else if (t->containerizer[0] == '\0') {
        agent_task_enter(t, PHASE_CHOOSING);
        agent_task_choose(a, t);
    } else {
        agent_task_prepare(a, t);
    }
}

/* Resume a task that the journal contains. */
static void go_on(struct agent *a, struct task *t)
{
    if (t->terminal) {
        agent_task_maybe_forget(a, t);
    } else if (t->kind == KIND_GUEST) {
        return; /* agent_executors_recover() handles it together with its executor */
    } else if (t->phase == PHASE_RECOVERING) {
        start_again(a, t);
    } else if (t->kill_asked) {
        agent_task_terminate(a, t);
    } else {
        agent_task_watch(a, t);
    }
}

void agent_recovery_end(struct agent *a, const struct agent_event *ev)
{
    if (a->state != AGENT_RECOVERING) {
        return;
    }
    if (ev->status < 0) { /* the driver ends the process */
        agent_log(a, MU_ERROR, "the containers cannot be recovered: error=%s",
                  ev->text == NULL ? "" : ev->text);
        return;
    }
    a->state = mu_sm_move(&agent_states, a->state, AGENT_RUNNING);
    a->recovery_ms = a->now.mono_ms - a->recovery_began_ms;
    mu_omap_foreach_safe (e, &a->tasks) {
        go_on(a, e->value);
    }
    agent_executors_recover(a);
    attachments_recover(a);
    agent_want_registration(a);
    agent_disk_look(a);
}
