/* Rules for the health of instances, as users see it and as the scheduler acts on it:
 *
 *   - A new leader shows the health that the last leader has shown.
 *   - The scheduler only stops a healthy instance while enough others are healthy.
 *   - The scheduler only replaces an unhealthy instance when the last replacement has
 *     become healthy or has failed too. The apps of the simulator are so small that they
 *     allow only one replacement at a time.
 *   - With `whenUnhealthy`, it replaces no instance, or only one that has been healthy.
 */
#include "sim.h"

#include <string.h>

/* Even a slow registry stores a task's health within this time. */
#define SHOWN_FOR_MS 60000u
#define USER_ACTS_MS 60000u /* the longest time until a command takes effect */

/* ---- a new leader ---- */

/* The health that the leader shows for one task. */
struct shown {
    bool is_healthy;
    size_t master;         /* the leader that last showed this health */
    uint64_t since, until; /* the first and last time that this health was shown */
};

struct look {
    struct sim *s;
    size_t master;
};

static void take_task(void *arg, const void *data)
{
    const struct look *look = arg;
    const struct mu_app_task_row *row = data;
    struct sim *s = look->s;
    struct shown *x = mu_omap_get(&s->shown, row->id);
    bool is_healthy = row->state == MU_TASK_RUNNING && row->has_healthy && row->healthy;
    if (x == NULL) {
        x = MU_NEW(struct shown);
        *x = (struct shown){is_healthy, look->master, s->now.mono_ms, s->now.mono_ms};
        (void)mu_omap_put(&s->shown, row->id, x);
        return;
    }
    uint64_t lasted = x->until - x->since;
    /* The versions of a deleted app are gone, and its last tasks are being stopped. A new
     * leader need not show these tasks as healthy. */
    bool has_version = row->app->version_ms == row->version_ms;
    if (x->is_healthy && !is_healthy && x->master != look->master &&
        row->state == MU_TASK_RUNNING && lasted > SHOWN_FOR_MS && has_version) {
        sim_fail(s,
                 "task %s was healthy for %llu ms, but a new leader does not show it as "
                 "healthy",
                 row->id, (unsigned long long)lasted);
    }
    if (x->is_healthy != is_healthy) {
        x->since = s->now.mono_ms;
    }
    x->is_healthy = is_healthy;
    x->master = look->master;
    x->until = s->now.mono_ms;
}

void sim_health_failed(struct sim *s, const char *task)
{
    struct shown *x = mu_omap_get(&s->shown, task);
    if (x != NULL) {
        x->since = x->until = s->now.mono_ms;
    }
}

void sim_check_health(struct sim *s)
{
    size_t k = sim_ready(s);
    if (k != MASTERS_MAX) {
        struct look look = {s, k};
        (void)scheduler_query(s->masters[k].scheduler, &s->now, MU_Q_APP_TASKS, NULL,
                              take_task, &look);
    }
}

void sim_health_release(struct sim *s)
{
    mu_omap_foreach (e, &s->shown) {
        free(e->value);
    }
    mu_omap_release(&s->shown);
    mu_omap_release(&s->ending);
}

/* ---- healthy instances that are stopped ---- */

static struct app_truth *truth_of(struct sim *s, const char *app_id)
{
    for (size_t i = 0; i < s->app_count; i++) {
        if (strcmp(s->apps[i].id, app_id) == 0) {
            return &s->apps[i];
        }
    }
    return NULL;
}

/* Return true if a user's command about this app may have taken effect after since_ms. */
static bool user_acts(const struct app_truth *t, uint64_t since_ms)
{
    return t->token != 0 || t->unsure ||
           (t->asked_ms != 0 && t->asked_ms + USER_ACTS_MS > since_ms);
}

struct count {
    const struct sim *s;
    uint32_t healthy, least;
    bool is_simple;
};

static void take_limits(void *arg, const void *data)
{
    struct count *c = arg;
    const struct mu_app_row *row = data;
    uint32_t wanted =
        row->app->instances > row->ended ? row->app->instances - row->ended : 0;
    uint64_t ppm = (uint64_t)wanted * row->app->upgrade.min_health_ppm;
    c->least = (uint32_t)((ppm + 999999) / 1000000);
    c->is_simple = row->app->checks.count > 0 && row->app->constraint_count == 0;
}

static void count_healthy(void *arg, const void *data)
{
    struct count *c = arg;
    const struct mu_app_task_row *row = data;
    c->healthy += row->state == MU_TASK_RUNNING && row->has_healthy && row->healthy &&
                  mu_omap_get(&c->s->ending, row->id) == NULL &&
                  mu_omap_get(&c->s->may_stop, row->id) == NULL;
}

static bool was_healthy(const struct scheduler_task_record *r)
{
    bool yes = r->results.count > 0 && r->state == MU_TASK_RUNNING;
    for (size_t i = 0; i < r->results.count; i++) {
        yes = yes && r->results.v[i].is_good;
    }
    return yes;
}

void sim_check_ends(struct sim *s, size_t k, const struct scheduler_effect *commit)
{
    const char *app_id = NULL;
    if (s->ending_epoch != s->masters[k].epoch) {
        /* A new leader does not know the decisions that the previous leader has not
         * stored. */
        mu_omap_release(&s->ending);
        s->ending_epoch = s->masters[k].epoch;
    }
    for (size_t i = 0; i < commit->record_count; i++) {
        const struct scheduler_record *r = &commit->records[i];
        bool ends = r->kind == SCHED_REC_TASK && !r->remove && r->task->killing;
        if (ends && mu_omap_get(&s->ending, r->task->id.s) == NULL &&
            mu_omap_get(&s->may_stop, r->task->id.s) == NULL) {
            const struct app_truth *of = truth_of(s, r->task->app_id);
            if (of != NULL && (of->killed_ms == 0 || !user_acts(of, s->now.mono_ms))) {
                sim_check_fetched(s, k, r->task);
                sim_check_canaries(s, k, r->task);
            }
            (void)mu_omap_put(&s->ending, r->task->id.s, s);
            app_id = was_healthy(r->task) ? r->task->app_id : app_id;
        }
    }
    const struct app_truth *t = app_id != NULL ? truth_of(s, app_id) : NULL;
    if (t == NULL || (t->killed_ms != 0 && user_acts(t, s->now.mono_ms))) {
        return; /* the user may have asked to kill this task */
    }
    struct count c = {.s = s};
    const struct scheduler *scheduler = s->masters[k].scheduler;
    (void)scheduler_query(scheduler, &s->now, MU_Q_APPS, app_id, take_limits, &c);
    (void)scheduler_query(scheduler, &s->now, MU_Q_APP_TASKS, app_id, count_healthy, &c);
    if (c.is_simple && c.healthy < c.least) {
        sim_fail(s,
                 "a healthy instance of %s is stopped: %u healthy instances are left, "
                 "but %u are required",
                 app_id, c.healthy, c.least);
    }
}

/* ---- unhealthy instances that are replaced ---- */

/* Return true if both conditions hold: a check of the task has failed too often, and the
 * task has never passed all its checks. */
static bool has_failed_for_good(const struct mu_app_task_row *row)
{
    bool was_good = true, has_failed = false;
    for (size_t i = 0; i < row->check_count; i++) {
        const struct mu_check *check = &row->app->checks.v[i];
        was_good = was_good && row->checks[i].first_success_ms != 0;
        has_failed = has_failed || row->checks[i].failures > check->max_failures;
    }
    return has_failed && !was_good;
}

static void look_for_failed(void *arg, const void *data)
{
    bool *found = arg;
    *found = *found || has_failed_for_good(data);
}

static bool is_first_success(const struct mu_app_task_row *row)
{
    bool yes = false;
    for (size_t i = 0; i < row->check_count; i++) {
        yes = yes || row->checks[i].first_success_ms == row->checks[i].last_success_ms;
    }
    return row->healthy && yes;
}

static void take_deployments(void *arg, const void *data)
{
    *(size_t *)arg = ((const struct mu_app_row *)data)->deployment_count;
}

/* The highest staged_ms of all tasks, and of the tasks that have passed all checks. */
struct newest {
    int64_t any_ms, good_ms;
};

static void take_newest(void *arg, const void *data)
{
    struct newest *n = arg;
    const struct mu_app_task_row *row = data;
    bool was_good = row->check_count > 0;
    for (size_t i = 0; i < row->check_count; i++) {
        was_good = was_good && row->checks[i].first_success_ms != 0;
    }
    n->any_ms = row->staged_ms > n->any_ms ? row->staged_ms : n->any_ms;
    n->good_ms = was_good && row->staged_ms > n->good_ms ? row->staged_ms : n->good_ms;
}

static struct newest newest_of(struct sim *s, size_t k, const struct app_truth *t)
{
    struct newest n = {0};
    (void)scheduler_query(s->masters[k].scheduler, &s->now, MU_Q_APP_TASKS, t->id,
                          take_newest, &n);
    return n;
}

static void check_replacement(struct sim *s,
                              size_t k,
                              const struct app_truth *t,
                              const struct mu_app_task_row *row)
{
    const struct scheduler *scheduler = s->masters[k].scheduler;
    bool failed = has_failed_for_good(row);
    (void)scheduler_query(scheduler, &s->now, MU_Q_APP_TASKS, t->id, look_for_failed,
                          &failed);
    size_t deployments = 0;
    (void)scheduler_query(scheduler, &s->now, MU_Q_APPS, t->id, take_deployments,
                          &deployments);
    /* A new leader does not know which tasks a deployment has replaced before. */
    bool is_new = deployments > 0 && t->replaced_epoch != s->masters[k].epoch;
    /* The last leader decided to replace the task, but the registry did not store the
     * decision. */
    bool is_void = t->replaced_epoch != s->masters[k].epoch &&
                   mu_omap_get(&s->may_stop, t->replaced) == NULL;
    /* The last replacement was healthy for a while, but no leader saw it at that time. */
    bool was_missed = t->replaced_epoch != s->masters[k].epoch &&
                      newest_of(s, k, t).good_ms > t->replaced_newest_ms;
    /* When an operator reactivates an agent, the last replacement may become surplus. The
     * scheduler then stops the replacement before it is healthy. */
    bool agents_leave = s->faults.partition != 0 || s->faults.pair_cut != 0 ||
                        s->seed >= SIM_OPERATOR_SEEDS;
    if (!failed && !is_new && !is_void && !was_missed && !agents_leave &&
        !user_acts(t, t->replaced_ms)) {
        sim_fail(s,
                 "unhealthy task %s is replaced, but the last replacement is not "
                 "healthy yet",
                 row->id);
    }
}

static void take_rule(void *arg, const void *data)
{
    *(uint32_t *)arg = ((const struct mu_app_row *)data)->app->when_unhealthy;
}

static bool was_ever_healthy(const struct mu_app_task_row *row)
{
    bool was = true;
    for (size_t i = 0; i < row->check_count; i++) {
        was = was && (row->app->checks.v[i].purpose != MU_CHECK_HEALTH ||
                      row->checks[i].first_success_ms != 0);
    }
    return was;
}

void sim_check_health_event(struct sim *s, size_t k, const struct mu_event *ev)
{
    bool is_kill = ev->type == MU_EV_HEALTH_KILL;
    if (!is_kill && ev->type != MU_EV_INSTANCE_HEALTH_CHANGED) {
        return;
    }
    struct app_truth *t = truth_of(s, ev->task->app_id);
    if (t == NULL) {
        return;
    }
    if (!is_kill) {
        t->replaced_ms = is_first_success(ev->task) ? 0 : t->replaced_ms;
        return;
    }
    s->replaced++;
    uint32_t rule = MU_UNHEALTHY_AS_MARATHON;
    (void)scheduler_query(s->masters[k].scheduler, &s->now, MU_Q_APPS, t->id, take_rule,
                          &rule);
    if (rule == MU_UNHEALTHY_KEEP ||
        (rule == MU_UNHEALTHY_REPLACE && !was_ever_healthy(ev->task))) {
        sim_fail(s, "task %s is replaced against its app's whenUnhealthy", ev->task->id);
    }
    if (t->replaced_ms != 0) {
        check_replacement(s, k, t, ev->task);
    }
    t->replaced_ms = s->now.mono_ms;
    t->replaced_epoch = s->masters[k].epoch;
    t->replaced_newest_ms = newest_of(s, k, t).any_ms;
    (void)snprintf(t->replaced, sizeof(t->replaced), "%s", ev->task->id);
}
