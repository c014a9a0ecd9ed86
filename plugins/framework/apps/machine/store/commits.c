/* If a commit of the batch fails, the scheduler tries again. The retry builds the records
 * anew from the current state. */
#include "machine/store/commits.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/vec.h"
#include "machine/apps/apps.h"
#include "machine/deployments/deployments.h"
#include "machine/emit.h"
#include "machine/homes/homes.h"
#include "machine/machine.h"
#include "machine/orphans/ended.h"
#include "machine/states.h"
#include "machine/store/batch.h"
#include "machine/store/records.h"
#include "machine/tasks/tasks.h"
#include "machine/timers.h"

#define STORE_WHY_MAX 4096u
/* A commit of this many records fits into the replicated log, even if each record has the
 * largest allowed size (MU_REGISTRY_VALUE_MAX). */
#define PART_MIN 8u
/* The scheduler logs a line when the registry has not answered for SLOW_MS. It repeats
 * the line with growing pauses of at most TELL_MS. */
#define SLOW_MS 5000u
#define TELL_MS 60000u

static void record_deployment_item(const struct scheduler *s,
                                   const struct store_item *i,
                                   struct record_list *out)
{
    const struct deployment *d = deployment_get(s, i->uuid.s);
    /* Only the id is left if a user has cancelled the deployment, or if load.c has
     * dropped it. */
    if (d == NULL) {
        record_deployment_removal(out, &i->uuid);
    } else if (i->kind == STORE_DEPLOYMENT_TRIM) {
        record_trimmed_deployment(out, d);
    } else {
        deployment_record_end(s, out, d);
    }
}

/* A new leader gives up a home that has neither data nor a task. So the record of a task
 * must not be removed before the registry knows that the task's home has data. The
 * home's own item cannot ensure this order, because its commit may have failed, and later
 * commits do not wait for the retry. t is NULL if the task is freed already. */
static void record_left_home(const struct scheduler *s,
                             const struct sched_task *t,
                             struct record_list *out)
{
    const struct sched_home *h = t != NULL && task_rare(t)->left_home != NULL
                                     ? home_get(s, task_rare(t)->left_home)
                                     : NULL;
    if (h != NULL && !h->is_data_stored) {
        record_home(out, h);
    }
}

static void
record_item(struct scheduler *s, struct store_item *i, struct record_list *out)
{
    switch ((enum store_item_kind)i->kind) {
    case STORE_TASK: {
        const struct sched_task *t = task_get(s, i->task_id.s);
        /* The task may have changed since the item was added, so store its latest state.
         * `removes` tells answers.c that it may free the task after this commit. */
        i->removes = t == NULL || t->phase == TASK_ENDED;
        if (!i->removes) {
            record_task(out, t);
        } else {
            record_left_home(s, t, out);
            record_task_removal(out, &i->task_id);
        }
        if (i->removes && ended_has(s, i->task_id.s)) {
            ended_record(s, i->task_id.s, out);
        }
        return;
    }
    case STORE_FAILURE: {
        const struct sched_app *a = app_get(s, i->app_id);
        /* The app may have been deleted since the item was added. */
        if (a != NULL && a->failure != NULL && a->def != NULL) {
            record_failure(out, a->failure);
        } else {
            record_failure_removal(out, i->app_id);
        }
        return;
    }
    case STORE_DELAY: {
        const struct sched_app *a = app_get(s, i->app_id);
        if (a != NULL && a->def != NULL && a->launch.is_recorded) {
            record_delay(out, a);
        } else {
            record_delay_removal(out, i->app_id);
        }
        return;
    }
    case STORE_DEPLOYMENT_TRIM:
    case STORE_DEPLOYMENT_END:
        record_deployment_item(s, i, out);
        return;
    case STORE_VERSION_REMOVAL: {
        struct mu_app *stub = mu_app_create(); /* only has what the record's key needs */
        stub->id = mu_xstrdup(i->app_id);
        stub->version_ms = i->version_ms;
        record_version(out, stub, true);
        mu_app_unref(stub);
        return;
    }
    case STORE_HOME: {
        const struct sched_home *h = home_get(s, i->app_id);
        if (h != NULL) {
            record_home(out, h);
        } else {
            record_home_removal(out, &i->uuid);
        }
        return;
    }
    case STORE_ENDED:
        ended_record(s, i->app_id, out);
        return;
    case STORE_ORPHANS_MARK:
        record_mark(out, MARK_ORPHANS, "", 0, !s->orphans.is_marked);
        return;
    case STORE_FRAMEWORK:
        record_framework(out, &s->framework_id);
        return;
    }
}

static void record_ended_homes(const struct scheduler *s,
                               const struct store_items *items,
                               const char *app_id,
                               struct record_list *out)
{
    for (size_t k = 0; k < items->count; k++) {
        const struct store_item *i = &items->v[k];
        if (i->kind != STORE_HOME || !home_key_is_of(i->app_id, app_id)) {
            continue;
        }
        const struct sched_home *h = home_get(s, i->app_id);
        if (h == NULL) {
            record_home_removal(out, &i->uuid);
        } else if (h->state == HOME_GIVEN_UP) {
            record_home(out, h);
        }
    }
}

void store_record_ended_homes(const struct scheduler *s,
                              const char *app_id,
                              struct record_list *out)
{
    /* A commit that was sent may still fail. */
    mu_list_foreach (n, &s->store.ops) {
        record_ended_homes(s, &mu_list_entry(n, struct store_op, link)->items, app_id,
                           out);
    }
    record_ended_homes(s, &s->store.again, app_id, out);
    record_ended_homes(s, &s->store.batch, app_id, out);
}

static struct store_op *commit(struct scheduler *s, struct record_list *records)
{
    struct store_op *op = MU_NEW(struct store_op);
    op->token = s->store.next_token++;
    op->sent_ms = s->now.mono_ms;
    mu_list_append(&s->store.ops, &op->link);
    /* If the timer is running, it watches an older commit. */
    if (!mu_heap_has(&s->store.slow_timer.node)) {
        timer_set(s, &s->store.slow_timer, later_ms(op->sent_ms, SLOW_MS));
    }
    struct scheduler_effect *fx = emit(s, SCHED_FX_COMMIT);
    fx->token = op->token;
    fx->records = records->v;
    fx->record_count = records->count;
    /* The effect owns the records from here on. */
    *records = (struct record_list){0};
    return op;
}

void store_commit_launch(struct scheduler *s,
                         struct launch *l,
                         struct record_list *records)
{
    commit(s, records)->launch = l;
}

/* Could a batch overwrite one of these records? */
static bool may_be_overwritten(const struct scheduler *s,
                               const struct record_list *records)
{
    for (size_t i = 0; i < records->count; i++) {
        uint32_t kind = records->v[i].kind;
        if (kind == SCHED_REC_TASK || kind == SCHED_REC_HOME || kind == SCHED_REC_DELAY) {
            return true;
        }
        /* The trimmed record would bring back a deployment that the command cancels. */
        const struct deployment *d =
            kind == SCHED_REC_DEPLOYMENT
                ? deployment_get(s, records->v[i].deployment->id.s)
                : NULL;
        if (d != NULL && d->trim == TRIM_STORING) {
            return true;
        }
    }
    return false;
}

void store_commit_proposal(struct scheduler *s,
                           struct proposal *p,
                           struct record_list *records)
{
    MU_PRE(s->store.batch_waits_for == NULL); /* commands run one after the other */
    if (!may_be_overwritten(s, records)) {
        commit(s, records)->proposal = p;
        return;
    }
    /* The batch may have waited for the previous command. Send the batch first, or a long
     * queue of commands would hold it back again and again. */
    store_flush(s);
    struct store_op *op = commit(s, records);
    op->proposal = p;
    s->store.batch_waits_for = op;
}

bool store_batch_waits(const struct scheduler *s)
{
    return s->store.batch_waits_for != NULL || s->store.sent_part != NULL;
}

/* Move the first `count` unsent items of the batch to the end of `out`. */
static void take_from_batch(struct scheduler *s, size_t count, struct store_items *out)
{
    for (size_t k = 0; k < count; k++) {
        struct store_item *item = &s->store.batch.v[s->store.batch_taken++];
        struct sched_task *t =
            item->kind == STORE_TASK ? task_get(s, item->task_id.s) : NULL;
        /* The next change of the task needs a new item. */
        if (t != NULL) {
            t->in_batch = 0;
        }
        MU_VEC_PUSH(out, *item);
        *item = (struct store_item){0};
    }
    if (s->store.batch_taken == s->store.batch.count) {
        MU_VEC_RELEASE(&s->store.batch);
        s->store.batch_taken = 0;
    }
}

static size_t count_unsent(const struct scheduler *s)
{
    return s->store.batch.count - s->store.batch_taken;
}

void store_flush(struct scheduler *s)
{
    size_t unsent = count_unsent(s);
    if (unsent == 0 || store_batch_waits(s)) {
        return;
    }
    struct store_items part = {0};
    take_from_batch(s, unsent < s->store.part_max ? unsent : s->store.part_max, &part);
    struct record_list records = {0};
    for (size_t i = 0; i < part.count; i++) {
        record_item(s, &part.v[i], &records);
    }
    struct store_op *op = commit(s, &records);
    op->items = part;
    if (part.count < unsent) {
        op->has_rest = true;
        s->store.sent_part = op;
    }
}

void store_items_release(struct store_items *items)
{
    for (size_t i = 0; i < items->count; i++) {
        free(items->v[i].app_id);
    }
    MU_VEC_RELEASE(items);
}

void store_again(struct scheduler *s, struct store_op *op, int status)
{
    struct store_items *items = &op->items;
    /* Records can be much larger than usual, for example if agents have many attributes.
     * The registry would refuse a commit of the same size again. */
    if (status == -E2BIG && items->count / 2 < s->store.part_max) {
        s->store.part_max = items->count / 2 > PART_MIN ? items->count / 2 : PART_MIN;
    }
    for (size_t i = 0; i < items->count; i++) {
        MU_VEC_PUSH(&s->store.again, items->v[i]);
        /* The copy in store.again owns the string, and the caller releases items. */
        items->v[i].app_id = NULL;
    }
    /* The rest of the batch must not be stored before the part that has failed. */
    if (op->has_rest) {
        take_from_batch(s, count_unsent(s), &s->store.again);
    }
    timer_set(s, &s->store.retry_timer, later_ms(s->now.mono_ms, SCHED_STORE_RETRY_MS));
}

void store_on_retry_timer(struct scheduler *s)
{
    /* store_flush() sends these items at the end of the step, and builds their records
     * from the state at that time. */
    for (size_t i = 0; i < s->store.again.count; i++) {
        MU_VEC_PUSH(&s->store.batch, s->store.again.v[i]);
    }
    MU_VEC_CLEAR(&s->store.again);
}

/* ---- a registry that does not answer ---- */

static const struct store_op *oldest_op(const struct scheduler *s)
{
    const struct mu_list *first = mu_list_first(&s->store.ops);
    return first != NULL ? mu_list_entry(first, struct store_op, link) : NULL;
}

static uint64_t age_of(const struct store_op *op, uint64_t now_ms)
{
    return op != NULL && now_ms > op->sent_ms ? now_ms - op->sent_ms : 0;
}

uint64_t store_slow_ms(const struct scheduler *s, uint64_t now_ms)
{
    uint64_t age_ms = age_of(oldest_op(s), now_ms);
    return age_ms >= SLOW_MS ? age_ms : 0;
}

/* Append `before` and the registry's reason, or nothing if it gives none. */
static void explain(const struct scheduler *s, const char *before, struct mu_buf *out)
{
    MU_AUTO_BUF(why, STORE_WHY_MAX);
    if (s->cfg.explain_registry != NULL) {
        s->cfg.explain_registry(s->cfg.explain_arg, &why);
    }
    if (why.len > 0) {
        mu_buf_printf(out, "%s%s", before, mu_buf_str(&why));
    }
}

void store_explain(const struct scheduler *s, struct mu_buf *out)
{
    explain(s, ": ", out);
}

void store_put_slow(const struct scheduler *s, uint64_t now_ms, struct mu_buf *out)
{
    mu_buf_printf(out, "the state store has not responded for %" PRIu64 " s",
                  store_slow_ms(s, now_ms) / 1000);
    store_explain(s, out);
}

/* The scheduler waits for the registry without a time limit, because it would be worse to
 * act before a change is durable. So the log must show that the scheduler is waiting for
 * the registry. */
void store_on_slow_timer(struct scheduler *s)
{
    const struct store_op *op = oldest_op(s);
    uint64_t age_ms = age_of(op, s->now.mono_ms);
    if (op == NULL) {
        return;
    }
    /* The registry has answered the commit that the timer was set for. Watch the oldest
     * remaining commit. */
    if (age_ms < SLOW_MS) {
        timer_set(s, &s->store.slow_timer, later_ms(op->sent_ms, SLOW_MS));
        return;
    }
    size_t count = 0;
    mu_list_foreach (n, &s->store.ops) {
        count++;
    }
    struct mu_buf why;
    mu_buf_init(&why, STORE_WHY_MAX);
    explain(s, "", &why);
    emit_log(s, MU_WARN,
             "the registry has not answered, so changes, launches and kills wait: "
             "for_ms=%llu commits=%zu reason=%s",
             (unsigned long long)age_ms, count,
             why.len > 0 ? mu_buf_str(&why) : "unknown");
    mu_buf_release(&why);
    /* The pause doubles, so that a long outage does not fill the log. */
    uint64_t next = s->store.slow_pause_ms == 0 ? SLOW_MS : s->store.slow_pause_ms * 2;
    s->store.slow_pause_ms = next < TELL_MS ? next : TELL_MS;
    timer_set(s, &s->store.slow_timer, later_ms(s->now.mono_ms, s->store.slow_pause_ms));
}

/* The registry has answered op. */
static void end_slowness(struct scheduler *s, const struct store_op *op)
{
    /* If the log has reported that the registry is slow, also log that it answers
     * again. */
    if (s->store.slow_pause_ms > 0) {
        emit_log(s, MU_INFO, "the registry answers again: after_ms=%llu",
                 (unsigned long long)age_of(op, s->now.mono_ms));
        s->store.slow_pause_ms = 0;
        timer_set(s, &s->store.slow_timer, later_ms(s->now.mono_ms, SLOW_MS));
    }
    if (mu_list_empty(&s->store.ops)) {
        timer_set(s, &s->store.slow_timer, MU_NEVER_MS);
    }
}

static struct store_op *find_op(const struct scheduler *s, uint64_t token)
{
    mu_list_each (struct store_op, op, &s->store.ops, link) {
        if (op->token == token) {
            return op;
        }
    }
    return NULL;
}

struct store_op *store_take_answered(struct scheduler *s, uint64_t token)
{
    struct store_op *op = find_op(s, token);
    if (op != NULL) {
        mu_list_remove(&op->link);
        end_slowness(s, op);
    }
    if (op == s->store.batch_waits_for) {
        s->store.batch_waits_for = NULL;
    }
    if (op == s->store.sent_part) {
        s->store.sent_part = NULL;
    }
    return op;
}

bool store_has_sent(const struct scheduler *s, uint64_t token)
{
    return find_op(s, token) != NULL;
}
