/* An update is acknowledged when the change that it caused is durable. A KILL is sent
 * when the decision to kill is durable. So each item of a commit (batch.h) records which
 * of these messages to send. */
#include "machine/store/answers.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/sm.h"
#include "machine/commands/commands.h"
#include "machine/commands/proposal.h"
#include "machine/deployments/steps.h"
#include "machine/emit.h"
#include "machine/homes/homes.h"
#include "machine/homes/lending.h"
#include "machine/homes/missing.h"
#include "machine/launch/launches.h"
#include "machine/machine.h"
#include "machine/orphans/orphans.h"
#include "machine/states.h"
#include "machine/store/batch.h"
#include "machine/store/commits.h"
#include "machine/tasks/containers.h"
#include "machine/tasks/kills.h"
#include "machine/tasks/tasks.h"
#include "machine/tasks/updates.h"

/* A home is the resources and volumes that are reserved for one instance (homes/homes.h).
 * Its volumes may be destroyed only after the registry has stored that the home is given
 * up. Otherwise the next leader could believe that the home still has its data. */
static void home_stored(struct scheduler *s, const struct store_item *i)
{
    struct sched_home *h = home_get(s, i->app_id);
    if (i->has_data && h != NULL && !h->is_data_stored) {
        h->is_data_stored = true;
        lending_wake(s, h);
    }
    if (h != NULL && i->dooms > h->stored_dooms) {
        h->stored_dooms = i->dooms;
        s->demand.new_work = true;
    }
    /* The instance may have gone back to the home since (homes/way_back.h). */
    if (i->gives_up && h != NULL && h->state == HOME_GIVEN_UP && !h->may_clear) {
        h->may_clear = true;
        s->demand.new_work = true; /* the volumes may be in offers that were declined */
        missing_drop(s, h);
    }
}

static void item_done(struct scheduler *s, const struct store_item *i)
{
    if (i->kind == STORE_DEPLOYMENT_TRIM) {
        deployment_trimmed(s, &i->uuid);
        return;
    }
    if (i->kind == STORE_DEPLOYMENT_END) {
        deployment_ended(s, &i->uuid);
        return;
    }
    if (i->kind == STORE_FRAMEWORK) {
        s->framework_stored = !MU_ID_EMPTY(s->framework_id);
        orphans_mark_apps(s);
        /* The scheduler declined all offers while the framework id was not stored. So ask
         * for offers again. */
        s->demand.new_work = true;
        return;
    }
    if (i->kind == STORE_HOME) {
        home_stored(s, i);
        return;
    }
    if (i->kind != STORE_TASK) {
        return;
    }
    if (i->acknowledge) {
        task_send_acknowledge(s, &i->agent_id, &i->update_id, &i->uuid);
    }
    struct sched_task *t = task_get(s, i->task_id.s);
    if (t == NULL) {
        return;
    }
    /* Another commit may be storing a later update of the task already. In that case,
     * keep the uuid of the later update. */
    uint64_t *storing = task_storing(t, &i->update_id);
    if (i->acknowledge && *storing == task_update_digest(&i->uuid)) {
        *storing = 0;
    }
    if (t->phase == TASK_ENDED) {
        /* The task may have ended after this commit was sent. Then another commit removes
         * its record. */
        if (i->removes) {
            task_free(s, t);
        }
    } else if (i->kill && t->kill == KILL_DECIDED) {
        t->kill = (uint8_t)mu_sm_move(&kill_sm, t->kill, KILL_STORED);
        kills_send_stored(s, t);
        task_touch(s, t);
    }
}

static void
items_committed(struct scheduler *s, struct store_op *op, int status, const char *text)
{
    const struct store_items *items = &op->items;
    if (status < 0 && items->count > 0) {
        emit_log(s, MU_WARN,
                 "the registry could not store changes, trying again: reason=%s", text);
        store_again(s, op, status);
        return;
    }
    for (size_t i = 0; i < items->count; i++) {
        item_done(s, &items->v[i]);
    }
}

/* If another leader may have written to the registry, or the outcome of a commit is
 * unknown, the scheduler gives up leadership. In both cases the scheduler's memory may
 * differ from the registry. The scheduler checks commands against its memory, so it could
 * confirm a change that the next leader does not find. The master gives up leadership in
 * the same cases (core/master/machine/registry_answers.c). */
static bool another_may_write(int status)
{
    return status == MU_E_FENCED || status == MU_E_UNKNOWN_OUTCOME ||
           status == MU_E_NOT_LEADER || status == -ECANCELED;
}

bool answers_take(struct scheduler *s, uint64_t token, int status, const char *text)
{
    /* The commit belongs to an earlier leadership. */
    if (!store_has_sent(s, token)) {
        return true;
    }
    /* The commit stays in the list, where commands_fail_all() finds the command that
     * waits for it. */
    if (another_may_write(status)) {
        return false;
    }
    struct store_op *op = store_take_answered(s, token);
    items_committed(s, op, status, text);
    if (op->launch != NULL) {
        launch_committed(s, op->launch, status, text);
    }
    if (op->proposal != NULL) {
        proposal_committed(s, op->proposal, status, text);
    }
    store_items_release(&op->items);
    free(op);
    return true;
}

void answers_forget(struct scheduler *s)
{
    struct mu_list *n;
    while ((n = mu_list_pop(&s->store.ops)) != NULL) {
        struct store_op *op = mu_list_entry(n, struct store_op, link);
        store_items_release(&op->items);
        launch_free(op->launch);
        proposal_free(op->proposal);
        free(op);
    }
    s->store.batch_waits_for = NULL;
    s->store.sent_part = NULL;
    s->store.batch_taken = 0;
    s->store.part_max = SCHED_STORE_PART_MAX;
    store_items_release(&s->store.batch);
    store_items_release(&s->store.again);
}
