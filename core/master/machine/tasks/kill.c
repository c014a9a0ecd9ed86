/* See kill.h. */
#include "master/machine/tasks/kill.h"

#include <string.h>

#include "domain/task.h"
#include "master/machine/effects.h"
#include "master/machine/frameworks/former.h"
#include "master/machine/structs.h"
#include "master/machine/tasks/descriptions.h"
#include "master/machine/tasks/reconcile.h"
#include "master/machine/tasks/status.h"
#include "master/machine/tasks/tasks.h"
#include "master/machine/timers.h"

static void send_kill(struct master *m, struct master_task *t)
{
    if (t->agent->state != AGENT_ACTIVE) {
        return; /* master_agent_resend_kills() sends it when the agent is back */
    }
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_KILL_TASK);
    msg.framework_id = t->framework->info.id;
    msg.task_id = master_task_id(t);
    msg.has_grace = t->has_grace;
    msg.grace_ms = master_task_rare(t)->grace_ms;
    master_send(m, t->agent->peer.link, &msg);
}

void master_kill_send(struct master *m, struct master_task *t)
{
    master_task_doom(m, t, true);
    if (t->is_held) {
        master_hold_review(m, t);
    } else {
        send_kill(m, t);
    }
}

void master_kill_at_once(struct master *m, struct master_task *t)
{
    master_task_doom(m, t, false);
    master_hold_end(m, t);
    send_kill(m, t);
}

/* Only the app scheduler of this process understands this report (domain/task.h). */
static void report_hold(struct master *m,
                        const struct master_task *t,
                        const char *phrase,
                        uint64_t left_ms)
{
    if (master_scheduler_of(t->framework) == m->leadership->own) {
        const struct mu_task_id id = master_task_id(t);
        const struct master_status_about about = {&id, &t->agent->info.id, t->state,
                                                  MU_REASON_KILL_HELD};
        struct mu_task_status s;
        master_status_make(m, t->framework, &about, &s, "%s", phrase);
        master_send_progress(m, t, &s, left_ms);
    }
}

void master_kill_on_hold_timer(struct master *m, struct master_hold *h)
{
    struct master_task *t = h->task;
    /* An operator who limits the grace periods of a drain wants no longer wait either. */
    const struct master_drain *d = &t->agent->drain;
    bool is_limited =
        d->state == MU_DRAINING && d->has_grace && d->grace_ms < MU_KILL_HOLD_MAX_MS;
    uint64_t end_ms = h->began_ms + (is_limited ? d->grace_ms : MU_KILL_HOLD_MAX_MS);
    const char *phrase = master_hold_phrase(m, t);
    if (phrase != NULL && m->now.mono_ms < end_ms) {
        m->counters[COUNT_KILLS_HELD] += !h->was_held;
        h->was_held = true;
        report_hold(m, t, phrase, end_ms - m->now.mono_ms);
        master_timer_set(m, &h->timer, TIMER_HOLD, end_ms - m->now.mono_ms);
        return;
    }
    if (h->was_held) {
        report_hold(m, t, "", 1);
    }
    master_hold_end(m, t);
    if (t->kill_asked) {
        send_kill(m, t);
    }
}

bool master_kill_limit_grace(struct master_task *t)
{
    const struct master_drain *d = &t->agent->drain;
    const struct mu_task_info *info = t->model->info;
    const uint64_t *own = t->has_grace           ? &master_task_rare(t)->grace_ms
                          : info->has_kill_grace ? &info->kill_grace_ms
                                                 : NULL;
    bool is_shorter =
        d->state == MU_DRAINING && d->has_grace && (own == NULL || d->grace_ms < *own);
    if (is_shorter) {
        t->has_grace = true;
        master_task_edit_rare(t)->grace_ms = d->grace_ms;
    }
    return is_shorter;
}

void master_on_kill(struct master *m,
                    struct master_framework *f,
                    const struct mu_msg *msg)
{
    struct master_task *t = master_task_find(f, &msg->task_id);
    if (t == NULL) {
        master_answer_about(m, f, &msg->task_id, &msg->agent_id);
        return;
    }
    bool other_agent =
        !MU_ID_EMPTY(msg->agent_id) && strcmp(msg->agent_id.s, t->agent->info.id.s) != 0;
    if (other_agent) {
        master_count(m, COUNT_DROPPED_MESSAGES);
        return;
    }
    /* Remember the kill, so that master_agent_resend_kills() can repeat it. */
    t->kill_asked = true;
    t->has_grace = msg->has_grace;
    if (msg->has_grace || t->rare != NULL) {
        master_task_edit_rare(t)->grace_ms = msg->grace_ms;
    }
    (void)master_kill_limit_grace(t);
    if (t->is_unreachable) {
        master_answer_about(m, f, &msg->task_id, &msg->agent_id);
    }
    if (t->is_unreachable || !mu_task_state_is_terminal(t->state)) {
        master_kill_send(m, t);
    }
}

void master_agent_resend_kills(struct master *m, struct master_agent *a)
{
    mu_list_each (struct master_task, t, &a->tasks, on_agent) {
        /* The framework may have been removed while the agent was away. */
        bool doomed = t->framework->state == FRAMEWORK_TERMINATING;
        bool is_live = !mu_task_state_is_terminal(t->state);
        if (is_live && doomed) {
            master_kill_at_once(m, t);
        } else if (is_live && t->kill_asked) {
            master_kill_send(m, t);
        }
    }
}
