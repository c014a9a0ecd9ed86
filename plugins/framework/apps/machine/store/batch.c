/* See batch.h. */
#include "machine/store/batch.h"

#include "base/alloc.h"
#include "base/vec.h"
#include "machine/homes/homes.h"
#include "machine/machine.h"
#include "machine/tasks/containers.h"
#include "machine/tasks/tasks.h"

static struct store_item *add(struct store_items *items, uint32_t kind)
{
    MU_VEC_PUSH_ZERO(items);
    struct store_item *i = &items->v[items->count - 1];
    i->kind = kind;
    return i;
}

/* The item of t in this batch. A task has one item per batch, unless several updates must
 * be acknowledged. */
static struct store_item *task_item(struct scheduler *s, struct sched_task *t, bool ack)
{
    /* An item can hold only one acknowledgement. */
    if (t->in_batch != 0 && !(ack && s->store.batch.v[t->in_batch - 1].acknowledge)) {
        return &s->store.batch.v[t->in_batch - 1];
    }
    struct store_item *i = add(&s->store.batch, STORE_TASK);
    i->task_id = task_id_of(t);
    t->in_batch = (uint32_t)s->store.batch.count;
    return i;
}

void store_task(struct scheduler *s, struct sched_task *t, bool kill)
{
    struct store_item *i = task_item(s, t, false);
    /* The item may already ask for KILL, because of an earlier change in this batch. */
    i->kill = i->kill || kill;
}

void store_task_update(struct scheduler *s,
                       struct sched_task *t,
                       const struct mu_task_status *st)
{
    bool ack = !MU_ID_EMPTY(st->uuid);
    struct store_item *i = task_item(s, t, ack);
    /* As in Mesos, a status without a uuid needs no acknowledgement. */
    if (ack) {
        i->acknowledge = true;
        i->agent_id = st->agent_id;
        i->uuid = st->uuid;
        i->update_id = st->task_id;
        *task_storing(t, &st->task_id) = task_update_digest(&st->uuid);
    }
}

void store_version_removal(struct scheduler *s, const char *app_id, int64_t version_ms)
{
    struct store_item *i = add(&s->store.batch, STORE_VERSION_REMOVAL);
    i->app_id = mu_xstrdup(app_id);
    i->version_ms = version_ms;
}

void store_failure(struct scheduler *s, const char *app_id)
{
    add(&s->store.batch, STORE_FAILURE)->app_id = mu_xstrdup(app_id);
}

void store_delay(struct scheduler *s, const char *app_id)
{
    add(&s->store.batch, STORE_DELAY)->app_id = mu_xstrdup(app_id);
}

void store_home(struct scheduler *s, const struct sched_home *h)
{
    struct store_item *i = add(&s->store.batch, STORE_HOME);
    i->app_id = mu_xstrdup(h->key);
    i->uuid = h->id;
    i->has_data = h->has_data;
    i->dooms = h->dooms;
    i->gives_up = h->state == HOME_GIVEN_UP;
}

void store_ended(struct scheduler *s, const char *id)
{
    add(&s->store.batch, STORE_ENDED)->app_id = mu_xstrdup(id);
}

void store_orphans_mark(struct scheduler *s)
{
    (void)add(&s->store.batch, STORE_ORPHANS_MARK);
}

void store_deployment_trim(struct scheduler *s, const struct mu_uuid *id)
{
    add(&s->store.batch, STORE_DEPLOYMENT_TRIM)->uuid = *id;
}

void store_deployment_end(struct scheduler *s, const struct mu_uuid *id)
{
    add(&s->store.batch, STORE_DEPLOYMENT_END)->uuid = *id;
}

void store_framework(struct scheduler *s)
{
    (void)add(&s->store.batch, STORE_FRAMEWORK);
}
