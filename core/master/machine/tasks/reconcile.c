/* See reconcile.h. */
#include "master/machine/tasks/reconcile.h"

#include "master/machine/agents/agents.h"
#include "master/machine/agents/silence.h"
#include "master/machine/frameworks/former.h"
#include "master/machine/offers/allocator/allocator.h"
#include "master/machine/structs.h"
#include "master/machine/tasks/descriptions.h"
#include "master/machine/tasks/status.h"
#include "master/machine/tasks/tasks.h"
#include "master/machine/timers.h"

#define ANSWERS_AT_ONCE 250u /* in one step, if a framework asks for all its tasks */
#define ANSWERS_WHILE_BUSY 32u
#define ANSWERS_PAUSE_MS 3u

/* True if the agent has not reported its tasks since the failover, but still may. */
static bool may_come_back(const struct master_agent *a)
{
    bool recovered = a->state == AGENT_RECOVERED || a->came_from == AGENT_RECOVERED;
    bool is_decided = a->state == AGENT_MARKING || a->state == AGENT_MARKING_GONE;
    return a->state == AGENT_RECOVERED ||
           (a->state == AGENT_READMITTING && a->came_from != AGENT_UNREACHABLE) ||
           (is_decided && recovered);
}

/* True if tasks of f may run on agents that the registry cannot name. */
static bool may_run_unknown_tasks(const struct master *m,
                                  const struct master_framework *f)
{
    const struct leadership *l = m->leadership;
    return l->may_lack_agents && !f->is_new && !l->failover.is_over;
}

static bool somebody_may_come_back(const struct master *m)
{
    const uint32_t *in = m->leadership->agents_in;
    return in[AGENT_RECOVERED] + in[AGENT_READMITTING] > 0;
}

struct verdict {
    uint32_t state; /* for partition-aware frameworks; master_state_for() translates it */
    const char *message;
};

static const struct verdict unreachable_task = {MU_TASK_UNREACHABLE,
                                                "Reconciliation: Task is unreachable"};

/* Decide what to answer about a task that the master does not know. The answer depends on
 * the agent that the framework names, as in Mesos:
 *
 *   the agent may still come back        no answer yet: return false
 *   it is unreachable                    TASK_UNREACHABLE
 *   an operator has marked it gone       TASK_GONE_BY_OPERATOR
 *   it is registered, without the task   TASK_GONE
 *   no agent has this id                 TASK_UNKNOWN, or no answer yet (see reconcile.h)
 */
static bool judge(const struct master *m,
                  const struct master_framework *f,
                  const struct mu_agent_id *agent_id,
                  struct verdict *out)
{
    *out = (struct verdict){MU_TASK_UNKNOWN, "Reconciliation: Task is unknown"};
    const struct master_agent *a =
        MU_ID_EMPTY(*agent_id) ? NULL : master_agent_find(m, agent_id);
    if (a == NULL) {
        bool silent = may_run_unknown_tasks(m, f) ||
                      (MU_ID_EMPTY(*agent_id) && somebody_may_come_back(m));
        if (silent && f->is_own && master_silence_are_unlisted_overdue(m)) {
            *out = unreachable_task;
            return true;
        }
        return !silent;
    }
    bool is_overdue = f->is_own && a->silence.is_overdue && may_come_back(a);
    if (may_come_back(a) && !is_overdue) {
        return false;
    }
    bool unreachable =
        is_overdue || a->state == AGENT_UNREACHABLE || a->state == AGENT_READMITTING ||
        (a->state == AGENT_MARKING_GONE && a->came_from == AGENT_UNREACHABLE);
    if (unreachable) {
        *out = unreachable_task;
    } else if (a->state == AGENT_GONE) {
        *out = (struct verdict){MU_TASK_GONE_BY_OPERATOR, "Reconciliation: Task is gone"};
    } else if (a->state != AGENT_ADMITTING) {
        *out = (struct verdict){MU_TASK_GONE,
                                "Reconciliation: Task is unknown to the agent"};
    }
    return true;
}

static void answer_unknown(struct master *m,
                           const struct master_framework *f,
                           const struct mu_task_id *task_id,
                           const struct mu_agent_id *agent_id,
                           const struct verdict *v)
{
    const struct master_status_about about = {
        task_id, agent_id, master_state_for(f, v->state), "REASON_RECONCILIATION"};
    struct mu_task_status s;
    master_status_make(m, f, &about, &s, "%s", v->message);
    master_send_update(m, f, &s);
}

/* True if the task has ended and the agent's terminal update is still to come. The master
 * then knows the state, but neither the message nor the reason. */
static bool end_is_coming(const struct master_task *t)
{
    return mu_task_state_is_terminal(t->state) && !t->is_unreachable &&
           t->agent->state == AGENT_ACTIVE && t->unacknowledged == NULL;
}

/* Answer with the state of the last update that the framework was sent, not with the
 * newest state. The framework gets the newer updates in order after it has acknowledged
 * that last update. */
static void
answer_known(struct master *m, const struct master_framework *f, struct master_task *t)
{
    bool as_sent = t->was_sent && !mu_task_state_is_terminal(t->sent_state);
    if (end_is_coming(t) && !as_sent) {
        return; /* the agent's own update is on its way, with the exit status */
    }
    struct verdict v = {t->was_sent ? t->sent_state : t->state,
                        "Reconciliation: Latest task state"};
    if (t->is_unreachable) {
        v = (struct verdict){t->state, "Reconciliation: Task is unreachable"};
    }
    const struct mu_task_id id = master_task_id(t);
    const struct master_status_about about = {
        &id, &t->agent->info.id, master_state_for(f, v.state), "REASON_RECONCILIATION"};
    struct mu_task_status s;
    master_status_make(m, f, &about, &s, "%s", v.message);
    master_status_add_health(t, &s);
    master_send_among_many(m, t, &s);
}

void master_answer_about(struct master *m,
                         struct master_framework *f,
                         const struct mu_task_id *task_id,
                         const struct mu_agent_id *agent_id)
{
    struct master_task *t =
        master_task_find(master_framework_of_task(m, f, task_id), task_id);
    struct verdict v;
    if (t != NULL) {
        answer_known(m, f, t);
    } else if (judge(m, f, agent_id, &v)) {
        answer_unknown(m, f, task_id, agent_id, &v);
    } else if (may_run_unknown_tasks(m, f) && master_agent_find(m, agent_id) == NULL) {
        m->leadership->failover.has_withheld = true;
    }
}

/* A framework may ask for 100,000 tasks. To answer all in one step would block the master
 * and fill its memory, so each step answers about only some tasks. The answered tasks
 * move to the end of the list, and the next step continues at the front of the list. */
void master_answer_some(struct master *m, struct master_framework *f)
{
    /* The app scheduler answers offers at once. If it has not, messages are waiting for
     * it, and more answers would only fill the memory. */
    size_t most = f->is_own && f->offer_count > 0 ? ANSWERS_WHILE_BUSY : ANSWERS_AT_ONCE;
    for (size_t i = 0; f->to_answer > 0 && i < most; i++) {
        struct mu_list *first = mu_list_first(&f->live);
        /* Some tasks may have ended since the framework asked. */
        if (first == NULL) {
            f->to_answer = 0;
            break;
        }
        mu_list_remove(first);
        mu_list_append(&f->live, first);
        f->to_answer--;
        answer_known(m, f, mu_list_entry(first, struct master_task, of_framework));
    }
    if (f->to_answer > 0) {
        master_timer_set(m, &f->answer, TIMER_ANSWER, ANSWERS_PAUSE_MS);
    }
}

static void answer_all(struct master *m, struct master_framework *f)
{
    f->to_answer = f->tasks.count; /* replaces an unfinished reconciliation */
    master_timer_stop(m, &f->answer);
    master_answer_some(m, f);
}

void master_on_reconcile(struct master *m,
                         struct master_framework *f,
                         const struct mu_msg *msg)
{
    if (msg->status_count == 0) {
        answer_all(m, f);
        for (struct master_framework *former = master_formers_next(m, f, NULL);
             former != NULL; former = master_formers_next(m, f, former)) {
            answer_all(m, former);
        }
        return;
    }
    for (size_t i = 0; i < msg->status_count; i++) {
        master_answer_about(m, f, &msg->statuses[i].task_id, &msg->statuses[i].agent_id);
    }
}
