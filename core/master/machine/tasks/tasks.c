/* See tasks.h. */
#include "master/machine/tasks/tasks.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "base/check.h"
#include "master/machine/agents/leaving.h"
#include "master/machine/executors/executors.h"
#include "master/machine/offers/agent_resources.h"
#include "master/machine/offers/allocator/allocator.h"
#include "master/machine/structs.h"
#include "master/machine/tasks/descriptions.h"
#include "master/machine/tasks/history.h"
#include "master/machine/tasks/watchers.h"

/* The master keeps this much data of a framework's unacknowledged updates. A scheduler
 * that subscribes gets it all at once, so in base64 it must fit into a stream's queue. */
#define KEPT_BYTES_MAX (32u * 1024 * 1024)

struct master_task *master_task_find(const struct master_framework *f,
                                     const struct mu_task_id *id)
{
    return mu_map_get(&f->tasks, id->s);
}

/* Add `change` (1 or -1) to the counts of tasks in the state of t. */
static void count_in_state(struct master *m, const struct master_task *t, int change)
{
    m->leadership->by_state[t->state] += (uint32_t)change;
    t->framework->counts->by_state[t->state] += (uint32_t)change;
}

struct master_task *master_task_create(struct master *m,
                                       struct master_framework *f,
                                       struct master_agent *a,
                                       const struct mu_task_info *info)
{
    struct master_task *t = master_task_allocate(f, info);
    t->agent = a;
    t->number = ++m->leadership->created_tasks;
    t->state = MU_TASK_STAGING;
    mu_list_init(&t->on_agent);
    mu_list_init(&t->by_age);
    mu_list_init(&t->of_framework);
    mu_list_append(&f->live, &t->of_framework);
    mu_list_append(&a->tasks, &t->on_agent);
    a->task_count++;
    /* The callers have checked that f has no live task with this id. */
    t->id = mu_map_add(&f->tasks, info->id.s, t);
    count_in_state(m, t, 1);
    master_leaving_mark_if_affected(m, a);
    return t;
}

void master_task_set_state(struct master *m, struct master_task *t, uint32_t state)
{
    MU_PRE(state < MU_TASK_STATE_COUNT && !t->is_completed);
    bool was_terminal = mu_task_state_is_terminal(t->state);
    bool is_terminal = mu_task_state_is_terminal(state);
    count_in_state(m, t, -1);
    t->state = state;
    count_in_state(m, t, 1);
    /* Count each end only once, even if the agent later reports another terminal
     * state. */
    if (is_terminal && !was_terminal) {
        m->terminal[state]++;
        t->framework->counts->terminal[state]++;
        t->framework->ended_count++;
        master_leaving_mark_if_affected(m, t->agent);
    } else if (was_terminal && !is_terminal) {
        t->framework->ended_count--;
    }
    /* The resources of an unreachable agent are not part of the cluster. */
    bool holds = !is_terminal && state != MU_TASK_UNREACHABLE;
    if (holds != t->is_booked) {
        master_agent_book(m, t, holds ? 1 : -1);
    }
    master_executor_note_state(m, t, state);
}

void master_task_set_unreachable(struct master_task *t, bool unreachable)
{
    struct master_framework *f = t->framework;
    if (unreachable && !t->is_unreachable) {
        mu_list_append(&f->unreachable, &t->by_age);
        f->unreachable_count++;
    } else if (!unreachable && t->is_unreachable) {
        mu_list_remove(&t->by_age);
        f->unreachable_count--;
    }
    t->is_unreachable = unreachable;
}

void master_task_take_state(struct master *m, struct master_task *t, uint32_t state)
{
    bool guessed = t->is_unreachable;
    master_task_set_unreachable(t, false);
    /* A terminal state is final, unless the master only guessed it while the agent was
     * unreachable. */
    if (guessed || !mu_task_state_is_terminal(t->state)) {
        master_task_set_state(m, t, state);
    }
}

void master_task_take_results(struct master_task *t,
                              const struct mu_check_results *results)
{
    /* An update without results does not mean that the old results are wrong. */
    if (results->count > 0) {
        mu_check_results_copy(&t->results, results);
    }
}

void master_task_set_unacknowledged(struct master_task *t, const struct master_update *u)
{
    struct master_framework *f = t->framework;
    if (t->unacknowledged != NULL) {
        f->kept_bytes -=
            t->unacknowledged->data != NULL ? t->unacknowledged->data_len : 0;
        free(t->unacknowledged->data);
        free(t->unacknowledged);
        t->unacknowledged = NULL;
    }
    if (u != NULL) {
        bool fits = u->data != NULL && f->kept_bytes + u->data_len <= KEPT_BYTES_MAX;
        t->unacknowledged = mu_xmemdup(u, sizeof(*u));
        t->unacknowledged->data = fits ? mu_xmemdup(u->data, u->data_len) : NULL;
        f->kept_bytes += fits ? u->data_len : 0;
    }
}

/* Only a live task needs its checks and their results. */
static void drop_checks(struct master_task *t)
{
    mu_check_results_release(&t->results);
    if (master_task_rare(t)->checks != NULL) {
        mu_checks_release(t->rare->checks);
        free(mu_steal(&t->rare->checks));
    }
}

/* Remove t from its framework's live tasks and from its agent. */
static void detach(struct master *m, struct master_task *t)
{
    if (t->is_booked) {
        master_agent_book(m, t, -1);
        master_executor_note_state(m, t, MU_TASK_LOST);
    }
    if (t->is_unreachable) {
        master_task_set_unreachable(t, false);
    }
    count_in_state(m, t, -1);
    t->framework->ended_count -= mu_task_state_is_terminal(t->state) ? 1 : 0;
    const char *key = t->id;
    t->id = mu_xstrdup(key);
    (void)mu_map_remove(&t->framework->tasks, key);
    mu_list_remove(&t->on_agent);
    t->agent->task_count--;
    mu_list_remove(&t->of_framework);
    master_leaving_mark_if_affected(m, t->agent);
    t->agent = NULL;
    master_task_set_unacknowledged(t, NULL);
}

static void leave_history(struct master_task *t)
{
    struct master_framework *f = t->framework;
    mu_list_remove(&t->by_age);
    f->completed_count--;
    /* A newer task with the same id may have replaced t in the map. */
    if (mu_map_get(&f->completed_by_id, t->id) == t) {
        (void)mu_map_remove(&f->completed_by_id, t->id);
    }
}

void master_task_destroy(struct master *m, struct master_task *t)
{
    if (t->is_completed) {
        leave_history(t);
    } else {
        master_hold_end(m, t);
        detach(m, t);
    }
    master_notes_release(t);
    drop_checks(t);
    free((void *)(uintptr_t)t->id); /* detach() has copied it */
    master_task_free(t);
}

void master_task_complete(struct master *m, struct master_task *t)
{
    struct master_framework *f = t->framework;
    t->is_completed = true;
    master_watch_task(m, t);
    detach(m, t);
    drop_checks(t);
    mu_list_append(&f->completed, &t->by_age);
    f->completed_count++;
    t->completed_as = ++f->completed_total;
    /* An older task with the same id is replaced here, but stays in f->completed. */
    (void)mu_map_put(&f->completed_by_id, t->id, t);
    while (f->completed_count > m->cfg.max_completed_tasks) {
        struct mu_list *oldest = mu_list_first(&f->completed);
        MU_ASSERT(oldest != NULL); /* the count is that of the list */
        master_task_destroy(m, mu_list_entry(oldest, struct master_task, by_age));
    }
}
