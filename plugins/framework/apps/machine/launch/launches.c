/* See launches.h. If the master rescinds the offer before ACCEPT is sent, the scheduler
 * removes the records of the tasks, and the instances return to the launch queue.
 *
 * The master holds back declined resources for decline_ms. REVIVE ends that wait when an
 * app needs offers (see demand.c). But REVIVE does not affect an offer that the scheduler
 * is holding at that time. So wants_rest() decides whether the master should offer the
 * unused rest of such an offer again at once. */
#include "machine/launch/launches.h"

#include <stdlib.h>
#include <string.h>

#include "base/sm.h"
#include "base/vec.h"
#include "machine/apps/apps.h"
#include "machine/emit.h"
#include "machine/homes/homes.h"
#include "machine/homes/resources.h"
#include "machine/homes/restore.h"
#include "machine/homes/settle.h"
#include "machine/machine.h"
#include "machine/states.h"
#include "machine/store/batch.h"
#include "machine/store/commits.h"
#include "machine/store/records.h"
#include "machine/tasks/tasks.h"
#include "machine/timers.h"

void launch_on_rescind(struct scheduler *s, const struct mu_msg *m)
{
    for (size_t k = s->offers.answered; k < s->offers.count; k++) {
        struct sched_offer *o = &s->offers.v[k];
        for (size_t i = 0; i < m->offer_id_count; i++) {
            o->is_void = o->is_void || strcmp(o->offer.id.s, m->offer_ids[i].s) == 0;
        }
    }
    mu_list_foreach (n, &s->store.ops) {
        struct launch *l = mu_list_entry(n, struct store_op, link)->launch;
        for (size_t i = 0; l != NULL && i < m->offer_id_count; i++) {
            if (strcmp(l->offer_id.s, m->offer_ids[i].s) == 0) {
                l->void_offer = true;
            }
        }
    }
}

void launch_on_disconnect(struct scheduler *s)
{
    for (size_t k = s->offers.answered; k < s->offers.count; k++) {
        s->offers.v[k].is_void = true;
    }
    mu_list_foreach (n, &s->store.ops) {
        struct launch *l = mu_list_entry(n, struct store_op, link)->launch;
        if (l != NULL) {
            l->void_offer = true;
        }
    }
}

void launch_decline(struct scheduler *s, const struct mu_offer_id *id)
{
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_DECLINE);
    mu_msg_add_offer_id(&m, id);
    m.refuse_ms = s->cfg.decline_ms;
    emit_send(s, &m);
    s->demand.declines++;
}

/* A new home may replace a home that was given up or forgotten. The commit that stores
 * the end of the old home may fail, so the commit of the launch stores it again.
 * Otherwise the next leader could find more homes than the app has instances. */
static void record_new_homes(const struct scheduler *s,
                             const struct launch *l,
                             struct record_list *out)
{
    for (size_t i = 0; i < l->homes.count; i++) {
        const struct sched_home *h = home_get(s, l->homes.v[i]);
        bool is_first_of_app = true;
        for (size_t k = 0; k < i && is_first_of_app; k++) {
            is_first_of_app = !home_key_is_of(l->homes.v[k], h->app_id);
        }
        if (is_first_of_app) {
            store_record_ended_homes(s, h->app_id, out);
        }
        record_home(out, h);
    }
}

/* Cancel the launch of t: remove the task and its record. The instance returns to the
 * launch queue. */
static void call_off(struct scheduler *s, struct sched_task *t)
{
    task_end(s, t, t->state);
    store_task(s, t, false);
    s->demand.new_work = true;
}

/* Return true if the master should offer the unused rest of this offer again at once.
 * There are two usual reasons. Apps that became ready while the launch was being stored
 * have not been compared with the offer. Or the launch has reached max_tasks_per_offer,
 * so more tasks may fit into the rest. */
static bool wants_rest(const struct scheduler *s, const struct launch *l)
{
    /* An instance can start in a new home only when the master offers the home's
     * resources. */
    if (l->homes.count > 0 || l->changes.count > 0) {
        return true;
    }
    bool is_news = s->demand.new_work || l->revives != s->demand.revives;
    bool is_full = l->items.count >= s->cfg.max_tasks_per_offer;
    bool is_needed = !mu_list_empty(&s->queue.ready) || s->homes.resizing.count > 0;
    return is_needed && (is_news || is_full);
}

/* ACCEPT was sent for t. */
static void on_launched(struct scheduler *s, struct sched_task *t)
{
    t->phase = (uint8_t)mu_sm_move(&task_phase_sm, t->phase, TASK_LAUNCHED);
    t->launched_ms = s->now.mono_ms;
    t->confirmed = true;
    s->stats.launches++;
    emit_task_event(s, t, "");
    task_touch(s, t);
}

/* Does the launch start instances of pods? */
static bool has_groups(const struct launch *l)
{
    bool yes = false;
    for (size_t i = 0; i < l->items.count; i++) {
        yes = yes || l->items.v[i].operation.type == MU_OPERATION_LAUNCH_GROUP;
    }
    return yes;
}

static void add_homes(struct scheduler *s, const struct launch *l, struct mu_msg *m)
{
    for (size_t i = 0; i < l->homes.count; i++) {
        struct sched_home *h = home_get(s, l->homes.v[i]);
        /* The home may have been given up while the registry was storing its record. */
        if (h != NULL && h->state == HOME_PLANNED) {
            home_add_making(m, &h->resources, &h->restore);
            home_asked(s, h);
        }
    }
}

static void send_accept(struct scheduler *s, struct launch *l)
{
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_ACCEPT);
    mu_msg_add_offer_id(&m, &l->offer_id);
    size_t count = 0;
    add_homes(s, l, &m);
    for (size_t i = 0; i < l->changes.count; i++) {
        mu_msg_add_operation(&m, &l->changes.v[i]);
    }
    /* The short form of ACCEPT lists tasks. It cannot express task groups or volumes. */
    bool is_short = !has_groups(l) && l->homes.count == 0 && l->changes.count == 0;
    for (size_t i = 0; i < l->items.count; i++) {
        const struct launch_item *item = &l->items.v[i];
        struct sched_task *t = task_get(s, item->id.s);
        /* The task was killed while the registry was storing its record. The master does
         * not know it, so do not launch it at all. */
        if (t->kill != KILL_NONE) {
            call_off(s, t);
            continue;
        }
        count++;
        if (is_short) {
            mu_msg_add_task(&m, item->operation.tasks[0]);
        } else {
            mu_msg_add_operation(&m, &item->operation);
        }
    }
    /* If no task is left, ACCEPT has the same effect as DECLINE. */
    m.refuse_ms = wants_rest(s, l) ? 0 : s->cfg.decline_ms;
    if (l->homes.count > 0) {
        emit_log(s, MU_INFO, "creating persistent volumes: instances=%zu offer=%s",
                 l->homes.count, l->offer_id.s);
    }
    if (l->items.count > 0) {
        emit_log(s, MU_INFO, "launching tasks: tasks=%zu offer=%s", count, l->offer_id.s);
    }
    emit_send(s, &m);
    for (size_t i = 0; i < l->items.count; i++) {
        struct sched_task *t = task_get(s, l->items.v[i].id.s);
        /* Skip the tasks that call_off() has ended above. */
        if (t->phase == TASK_PREPARING) {
            on_launched(s, t);
        }
    }
}

void launch_begin(struct scheduler *s, struct launch *l)
{
    l->revives = s->demand.revives;
    /* A change of the size of homes needs no record. */
    if (l->items.count == 0 && l->homes.count == 0) {
        send_accept(s, l);
        launch_free(l);
        return;
    }
    struct record_list records = {0};
    for (size_t i = 0; i < l->items.count; i++) {
        const struct sched_task *t = task_get(s, l->items.v[i].id.s);
        record_task(&records, t);
        /* Store the home too, because take_home() in residents.c may have changed its
         * agent id and host. */
        if (t->home != NULL) {
            record_home(&records, t->home);
        }
    }
    record_new_homes(s, l, &records);
    store_commit_launch(s, l, &records);
    s->launches.in_flight++;
}

void launch_committed(struct scheduler *s, struct launch *l, int status, const char *text)
{
    s->launches.in_flight--;
    bool good = status >= 0 && !l->void_offer && s->link == LINK_SUBSCRIBED;
    if (good) {
        send_accept(s, l);
    } else {
        if (status < 0) {
            emit_log(s, MU_WARN, "the registry could not store a launch: reason=%s",
                     text);
            /* The next launch would probably fail too, so wait for a moment. */
            s->launches.paused_until_ms = later_ms(s->now.mono_ms, SCHED_STORE_RETRY_MS);
            timer_set(s, &s->demand.timer, s->launches.paused_until_ms);
        }
        /* A void offer is no longer valid at the master, so there is nothing to
         * decline. */
        if (!l->void_offer && s->link == LINK_SUBSCRIBED) {
            launch_decline(s, &l->offer_id);
        }
        s->demand.new_work = s->demand.new_work || l->changes.count > 0;
        for (size_t i = 0; i < l->items.count; i++) {
            call_off(s, task_get(s, l->items.v[i].id.s));
        }
        for (size_t i = 0; i < l->homes.count; i++) {
            struct sched_home *h = home_get(s, l->homes.v[i]);
            if (h != NULL && h->state == HOME_PLANNED && h->restore.count > 0) {
                restore_again(s, h);
            } else if (h != NULL && h->state == HOME_PLANNED) {
                struct sched_app *a = app_get(s, h->app_id);
                home_forget(s, h); /* the master was never asked to make it */
                s->demand.new_work = true;
                if (a != NULL) {
                    app_mark_dirty(s, a);
                }
            }
        }
    }
    launch_free(l);
}

void launch_free(struct launch *l)
{
    if (l == NULL) {
        return;
    }
    for (size_t i = 0; i < l->items.count; i++) {
        mu_operation_release(&l->items.v[i].operation);
    }
    MU_VEC_RELEASE(&l->items);
    mu_strings_release(&l->homes);
    home_operations_release(&l->changes);
    free(l);
}
