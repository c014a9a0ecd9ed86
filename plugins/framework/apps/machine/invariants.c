/* Checks the rules that must hold between two steps. The scheduler updates its counters
 * and tables with each change. This file computes the counters and tables from scratch
 * and compares the results, so the check is slow. */
#include <string.h>

#include "base/alloc.h"
#include "launch/ports.h"
#include "machine/apps/apps.h"
#include "machine/apps/wanted.h"
#include "machine/deployments/deployments.h"
#include "machine/deployments/goals.h"
#include "machine/launch/launches.h"
#include "machine/launch/needs.h"
#include "machine/launch/queue.h"
#include "machine/machine.h"
#include "machine/states.h"
#include "machine/store/batch.h"
#include "machine/store/commits.h"
#include "machine/tasks/tally.h"
#include "machine/tasks/tasks.h"

static int check_tallies(const struct sched_app *a, struct mu_error *err)
{
    struct tally t = {0};
    mu_omap_foreach (e, &a->tasks) {
        const struct sched_task *task = e->value;
        if (task->app != a) {
            return mu_fail(err, MU_E_INVALID, "task '%.64s' is in a foreign app's list",
                           task->id);
        }
        if (task->def == NULL) {
            return mu_fail(err, MU_E_INVALID, "task '%.64s' has no version", task->id);
        }
        /* A task that has ended has no class. */
        if (task->phase != TASK_ENDED) {
            enum task_class c = tally_class_of(task);
            t.n[wanted_is_old(task) || task->is_leaving][c]++;
            t.leaving[c] += task->is_leaving;
            t.shown[tally_shown_as(task)]++;
            t.unknown[tally_shown_as(task)] += tally_is_unknown(task);
        }
    }
    if (memcmp(&t, &a->tally, sizeof(t)) != 0) {
        return mu_fail(err, MU_E_INVALID, "app '%.64s': tasks are counted wrongly",
                       a->id);
    }
    return 0;
}

static int
check_queue(const struct scheduler *s, const struct sched_app *a, struct mu_error *err)
{
    const struct launch_entry *e = &a->launch;
    if ((e->want > 0) != mu_list_linked(&e->link) || (e->want > 0) != (e->def != NULL)) {
        return mu_fail(err, MU_E_INVALID,
                       "app '%.64s': wants %u, but the queue disagrees", a->id, e->want);
    }
    /* Only the timer ends a launch delay. Without the timer, the app would wait for
     * ever. */
    if (e->want > 0 && queue_is_delayed(s, a) && !mu_heap_has(&e->timer.node)) {
        return mu_fail(err, MU_E_INVALID, "app '%.64s': delayed without a timer", a->id);
    }
    return 0;
}

static int
check_app(const struct scheduler *s, const struct sched_app *a, struct mu_error *err)
{
    const struct deployment *d = a->deployment;
    if (d != NULL && (d->state != DEPLOYMENT_RUNNING || a->change >= d->change_count ||
                      strcmp(d->changes[a->change].app_id, a->id) != 0)) {
        return mu_fail(err, MU_E_INVALID, "app '%.64s' is locked by a wrong deployment",
                       a->id);
    }
    if (mu_omap_get(&s->tree, a->id) != a->def) {
        return mu_fail(err, MU_E_INVALID, "app '%.64s' differs from the tree", a->id);
    }
    /* converge() in scheduler.c frees such an app. */
    if (a->def == NULL && d == NULL && a->tasks.count == 0) {
        return mu_fail(
            err, MU_E_INVALID,
            "app '%.64s' has no definition, deployment or task, but was not freed",
            a->id);
    }
    if (a->releases.count != a->versions.count) {
        return mu_fail(err, MU_E_INVALID, "app '%.64s': a version lacks its release",
                       a->id);
    }
    for (size_t i = 0; i < a->versions.count; i++) {
        /* next_version() in commands/propose.c must return a version that is greater than
         * every stored version. */
        int64_t version = a->versions.v[i]->version_ms;
        if (version > s->last_version_ms || a->releases.v[i].version_ms != version ||
            (i > 0 && (a->versions.v[i - 1]->version_ms >= version ||
                       a->releases.v[i - 1].number >= a->releases.v[i].number))) {
            return mu_fail(err, MU_E_INVALID, "app '%.64s': versions out of order",
                           a->id);
        }
    }
    if (a->moving.broke_min_health) {
        return mu_fail(err, MU_E_INVALID,
                       "app '%.64s': a move off an agent left too few instances up",
                       a->id);
    }
    int rc = check_tallies(a, err);
    return rc != 0 ? rc : check_queue(s, a, err);
}

/* Does the deployment wait for an app of its current step? A running deployment must wait
 * for some app. Otherwise it would have advanced to its next step. */
static bool waits(const struct scheduler *s, const struct deployment *d)
{
    if (d->current == 0 || d->current > d->plan.step_count) {
        return false;
    }
    const struct mu_deployment_step *step = &d->plan.steps[d->current - 1];
    for (size_t i = 0; i < step->count; i++) {
        const struct sched_app *a = app_get(s, step->actions[i].app_id);
        if (a != NULL && a->deployment == d && !goal_ends_step(a)) {
            return true;
        }
    }
    return release_find_watched(d) != NULL;
}

static int check_deployments(const struct scheduler *s, struct mu_error *err)
{
    uint32_t running = 0;
    mu_list_each (const struct deployment, d, &s->deployments, link) {
        running += d->state == DEPLOYMENT_RUNNING;
        if (d->broke_min_health) {
            return mu_fail(err, MU_E_INVALID,
                           "deployment %s left too few healthy instances", d->id.s);
        }
        /* A deployment that is ending has released its apps already. */
        if (d->state != DEPLOYMENT_RUNNING) {
            continue;
        }
        bool waits_for_registry = d->is_being_cancelled || d->trim == TRIM_STORING;
        if (!waits(s, d) && !waits_for_registry && d->release.halt == HALT_NONE) {
            return mu_fail(err, MU_E_INVALID, "deployment %s waits for nothing", d->id.s);
        }
        for (size_t i = 0; i < d->change_count; i++) {
            const struct sched_app *a = app_get(s, d->changes[i].app_id);
            /* Otherwise another deployment could change the app at the same time. */
            if (a == NULL || a->deployment != d) {
                return mu_fail(err, MU_E_INVALID,
                               "deployment %s lost the lock of '%.64s'", d->id.s,
                               d->changes[i].app_id);
            }
        }
    }
    if (running != s->running_deployments) {
        return mu_fail(err, MU_E_INVALID, "running deployments are counted wrongly");
    }
    return 0;
}

static void note_items(const struct store_items *items, struct mu_map *out)
{
    for (size_t i = 0; i < items->count; i++) {
        if (items->v[i].kind == STORE_TASK) {
            mu_map_put(out, items->v[i].task_id.s, &items->v[i]);
        }
    }
}

/* Collect the tasks whose records are being stored or will be stored again. */
static void note_stored(const struct scheduler *s, struct mu_map *out)
{
    mu_list_each (const struct store_op, op, &s->store.ops, link) {
        note_items(&op->items, out);
        for (size_t i = 0; op->launch != NULL && i < op->launch->items.count; i++) {
            mu_map_put(out, op->launch->items.v[i].id.s, op->launch);
        }
    }
    for (size_t k = s->offers.answered; k < s->offers.in_round; k++) {
        struct launch *l = s->offers.v[k].launch;
        for (size_t i = 0; l != NULL && i < l->items.count; i++) {
            mu_map_put(out, l->items.v[i].id.s, l);
        }
    }
    note_items(&s->store.again, out);
    if (store_batch_waits(s)) {
        note_items(&s->store.batch, out);
    }
}

static int check_task(const struct scheduler *s,
                      const struct sched_task *t,
                      const struct mu_map *stored,
                      struct mu_error *err)
{
    if (mu_omap_get(&t->app->tasks, t->id) != t) {
        return mu_fail(err, MU_E_INVALID, "task '%.64s' is not in its app", t->id);
    }
    /* A task leaves TASK_PREPARING, TASK_ENDED and KILL_DECIDED only when the registry
     * answers a commit. Without a commit, the task would stay in its state for ever. */
    bool in_between = t->phase != TASK_LAUNCHED || t->kill == KILL_DECIDED;
    if (in_between && mu_map_get(stored, t->id) == NULL) {
        return mu_fail(err, MU_E_INVALID, "task '%.64s' waits for no commit", t->id);
    }
    /* The message KILL may get lost, so a timer must repeat it. */
    if (t->kill == KILL_STORED && t->phase == TASK_LAUNCHED &&
        !mu_heap_has(&t->timer.node)) {
        return mu_fail(err, MU_E_INVALID,
                       "task '%.64s' is being killed, but has no timer to repeat KILL",
                       t->id);
    }
    if (t->phase == TASK_LAUNCHED && MU_ID_EMPTY(s->framework_id)) {
        return mu_fail(err, MU_E_INVALID, "task '%.64s' without a framework", t->id);
    }
    return 0;
}

static int check_tasks(const struct scheduler *s, struct mu_error *err)
{
    uint32_t unsure = 0, leaving = 0;
    struct mu_map stored = {0};
    int rc = 0;
    note_stored(s, &stored);
    size_t count = 0;
    mu_list_each (const struct sched_task, t, &s->known, known) {
        count += task_get(s, t->id) == t;
        unsure += t->is_counted && t->counted_class == CLASS_UNSURE;
        leaving += t->is_counted && t->is_leaving;
        rc = rc < 0 ? rc : check_task(s, t, &stored, err);
    }
    mu_map_release(&stored);
    if (rc == 0 && count != s->tasks.count) {
        rc = mu_fail(err, MU_E_INVALID, "the index of tasks differs from their list");
    }
    if (rc == 0 && (unsure != s->unsure_count || leaving != s->leaving.tasks)) {
        rc = mu_fail(err, MU_E_INVALID, "unsure or leaving tasks are counted wrongly");
    }
    return rc;
}

/* Tests check after every step, and nearly all of the 10,000 counts are 0. */
static uint64_t sum_of_uses(const struct scheduler *s)
{
    static const uint32_t unused[500];
    uint64_t sum = 0;
    for (size_t at = 0; at < s->ports.range; at += MU_COUNT_OF(unused)) {
        size_t left = s->ports.range - at;
        size_t count = left < MU_COUNT_OF(unused) ? left : MU_COUNT_OF(unused);
        if (memcmp(&s->ports.uses[at], unused, count * sizeof(*unused)) != 0) {
            for (size_t i = at; i < at + count; i++) {
                sum += s->ports.uses[i];
            }
        }
    }
    return sum;
}

static int check_ports(const struct scheduler *s, struct mu_error *err)
{
    uint64_t uses = 0;
    mu_omap_foreach (e, &s->tree) {
        const struct mu_app *app = e->value;
        bool host = app->network_mode == MU_APP_NET_HOST;
        for (size_t i = 0; i < ports_defined(app) && app->pod == NULL; i++) {
            uint16_t port = host ? app->ports[i].port : app->mappings[i].service_port;
            uses += port >= s->cfg.local_port_min && port < s->cfg.local_port_max;
            /* service_ports_assign() gives a number to each port that has none. */
            if (port == 0) {
                return mu_fail(err, MU_E_INVALID, "app '%.64s' without a service port",
                               app->id);
            }
        }
    }
    return uses == sum_of_uses(s)
               ? 0
               : mu_fail(err, MU_E_INVALID, "service ports are counted wrongly");
}

/* An app's id must not also be the id of a group that contains another app. */
static int check_tree(const struct scheduler *s, struct mu_error *err)
{
    mu_omap_foreach (e, &s->tree) {
        mu_auto_free char *prefix = mu_xasprintf("%s/", e->key);
        const struct mu_omap_entry *below = mu_omap_lower_bound(&s->tree, prefix);
        if (below != NULL && strncmp(below->key, prefix, strlen(prefix)) == 0) {
            return mu_fail(err, MU_E_INVALID, "'%.64s' is an app and a group", e->key);
        }
    }
    return 0;
}

/* Apps that are ready to launch need offers. So if offers are suppressed, a timer must be
 * set to send REVIVE. */
static int check_asking(const struct scheduler *s, struct mu_error *err)
{
    /* demand_settle() waits for the end of a round of offers. */
    bool is_heard =
        s->link == LINK_SUBSCRIBED && s->framework_stored && s->offers.in_round == 0;
    bool is_asking = s->demand.new_work && mu_heap_has(&s->demand.timer.node);
    mu_omap_foreach (e, &s->roles.needs) {
        const struct sched_role *r = mu_omap_get(&s->roles.used, e->key);
        bool is_open =
            r != NULL && (!s->roles.are_many || !r->is_suppressed || is_asking);
        if (is_heard && e->key[0] != '\0' && !is_open) {
            return mu_fail(err, MU_E_INVALID,
                           "apps are ready, but the role '%.64s' gets no offers", e->key);
        }
    }
    return is_heard && !mu_list_empty(&s->queue.ready) && s->demand.suppressed &&
                   !is_asking
               ? mu_fail(err, MU_E_INVALID, "apps are ready, but offers are suppressed")
               : 0;
}

/* Check the indexes. They exist so that requests need not iterate over all apps. */
static int check_index(const struct scheduler *s, struct mu_error *err)
{
    size_t with_tasks = 0, waiting = 0, ready = 0, in_needs = 0;
    mu_omap_foreach (e, &s->apps) {
        const struct sched_app *a = e->value;
        bool is_listed =
            (mu_omap_get(&s->with_tasks, a->id) == a) == (a->tasks.count > 0) &&
            (mu_omap_get(&s->queue.waiting, a->id) == a) == (a->launch.want > 0) &&
            (a->launch.need != NULL) == a->launch.is_ready;
        if (!is_listed) {
            return mu_fail(err, MU_E_INVALID, "app '%.64s' is in a wrong table", a->id);
        }
        with_tasks += a->tasks.count > 0;
        waiting += a->launch.want > 0;
        ready += a->launch.is_ready;
    }
    mu_omap_foreach (e, &s->needs) {
        const struct need *n = e->value;
        in_needs += n->count;
        /* Only a round of placement holds references to a need (launch/needs.h). */
        if (n->holders > 0 ? s->offers.round == NULL : n->count == 0) {
            return mu_fail(err, MU_E_INVALID, "a need without apps: '%.64s'", n->key);
        }
    }
    return with_tasks == s->with_tasks.count && waiting == s->queue.waiting.count &&
                   ready == in_needs
               ? 0
               : mu_fail(err, MU_E_INVALID, "apps are counted wrongly in their tables");
}

int scheduler_check(const struct scheduler *s, struct mu_error *err)
{
    /* While the records are being loaded, the tables are not consistent with each other
     * yet. */
    if (s->state != SCHED_READY) {
        return 0;
    }
    mu_omap_foreach (e, &s->apps) {
        int rc = check_app(s, e->value, err);
        if (rc != 0) {
            return rc;
        }
    }
    int rc = check_deployments(s, err);
    rc = rc != 0 ? rc : check_tasks(s, err);
    rc = rc != 0 ? rc : check_ports(s, err);
    rc = rc != 0 ? rc : check_asking(s, err);
    rc = rc != 0 ? rc : check_index(s, err);
    return rc != 0 ? rc : check_tree(s, err);
}
