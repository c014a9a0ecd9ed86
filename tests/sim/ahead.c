/* Fetching ahead. In every eighth seed, the apps have a download. The agents answer
 * PREPARE as their driver does. The work takes time, fails, and is lost with the process.
 *
 * The rule: a restart stops a running instance only if its successor runs, or if an agent
 * has fetched the successor's download. */
#include "sim.h"

#include <string.h>

#include "machine/tasks/ahead_info.h"

struct sim_fetch {
    uint64_t gen; /* of the agent's process */
    uint64_t ends_ms, kept_until_ms;
    bool fails;
};

void sim_add_download(const struct sim *s, struct mu_app *app)
{
    if (s->seed % 8 == 3) {
        (void)mu_uris_add(app->pod != NULL ? &app->pod->containers[0].command.uris
                                           : &app->fetch,
                          "http://files.example/app.tar");
    }
}

static struct sim_fetch *begin(struct sim *s, size_t i, const char *id)
{
    struct sim_fetch *f = MU_NEW(struct sim_fetch);
    f->gen = s->agents[i].gen;
    f->ends_ms = s->now.mono_ms + sim_rand(s, 0, sim_chance(s, 200000) ? 90000 : 2000);
    f->fails = sim_chance(s, 300000);
    free(mu_omap_put(&s->fetches, id, f));
    return f;
}

bool sim_ahead_hear(struct sim *s, size_t i, const struct mu_msg *m, struct mu_msg *out)
{
    struct sim_fetch *f = mu_omap_get(&s->fetches, m->task_id.s);
    if (f == NULL || f->gen != s->agents[i].gen || f->kept_until_ms <= s->now.mono_ms) {
        if (m->task_count == 0) {
            return false;
        }
        f = begin(s, i, m->task_id.s);
    }
    f->kept_until_ms = s->now.mono_ms + m->heartbeat_ms;
    if (m->task_count == 0) {
        return false;
    }
    struct mu_task_status status = {.task_id = m->task_id, .state = MU_TASK_STAGING};
    if (s->now.mono_ms >= f->ends_ms) {
        status.state = f->fails ? MU_TASK_FAILED : MU_TASK_FINISHED;
    }
    if (status.state == MU_TASK_FINISHED) {
        (void)mu_omap_put(&s->fetched, m->task_id.s, s);
    }
    mu_msg_init(out, MU_MSG_PREPARED);
    out->task_id = m->task_id;
    mu_msg_add_status(out, &status);
    return true;
}

struct stopped {
    const struct sim *s;
    const struct scheduler_task_record *task;
    struct mu_task_id preparation; /* empty: the task needs none */
    uint32_t wanted, staying;
};

static void take_app(void *arg, const void *data)
{
    struct stopped *x = arg;
    const struct mu_app *app = ((const struct mu_app_row *)data)->app;
    x->wanted = app->instances;
    /* Instances with checks may be stopped for their health. */
    if (app->checks.count == 0 && x->task->version_ms < app->last_config_ms) {
        ahead_info_id(app, x->task->id.s, &x->preparation);
    }
}

static void take_instance(void *arg, const void *data)
{
    struct stopped *x = arg;
    const struct mu_app_task_row *row = data;
    x->staying += row->state == MU_TASK_RUNNING && strcmp(row->id, x->task->id.s) != 0 &&
                  mu_omap_get(&x->s->ending, row->id) == NULL &&
                  mu_omap_get(&x->s->may_stop, row->id) == NULL;
}

void sim_check_fetched(struct sim *s, size_t k, const struct scheduler_task_record *task)
{
    /* An operator's drain stops instances too, and so does the end of a pod's container.
     */
    if (s->seed % 8 != 3 || s->seed >= SIM_OPERATOR_SEEDS ||
        task->state != MU_TASK_RUNNING || mu_omap_get(&s->bereft, task->id.s) != NULL) {
        return;
    }
    const struct scheduler *scheduler = s->masters[k].scheduler;
    const char *id = task->app_id;
    struct stopped x = {.s = s, .task = task};
    (void)scheduler_query(scheduler, &s->now, sim_view(id, MU_Q_APPS), id, take_app, &x);
    (void)scheduler_query(scheduler, &s->now, sim_view(id, MU_Q_APP_TASKS), id,
                          take_instance, &x);
    if (!MU_ID_EMPTY(x.preparation) && x.staying < x.wanted &&
        mu_omap_get(&s->fetched, x.preparation.s) == NULL) {
        sim_fail(s, "%s is stopped before the download of its successor is fetched",
                 task->id.s);
    }
}

void sim_ahead_release(struct sim *s)
{
    mu_omap_foreach (e, &s->fetches) {
        free(e->value);
    }
    mu_omap_release(&s->fetches);
    mu_omap_release(&s->fetched);
}
