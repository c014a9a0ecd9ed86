/* Lists the running deployments, and stops them. */
#include "endpoints/deployments.h"

#include <muster/json_writer.h>

#include "marathon.h"
#include "requests/answer.h"
#include "requests/arguments.h"
#include "requests/calls.h"
#include "rows/deployment_row.h"
#include "rows/task_row.h"

enum { BODY_MAX = 64 * 1024 * 1024 };

struct list {
    struct mu_jw w;
    struct mrt_deployment_parts parts;
};

struct readiness {
    struct mu_jw *w;
    int64_t since_ms;
};

static void on_task(void *arg, const void *row)
{
    const struct readiness *r = arg;
    const struct mu_app_task_row *t = row;
    /* Skip tasks of older versions. Their readiness results belong to an earlier
     * deployment. */
    if (t->state == MU_TASK_RUNNING && t->version_ms >= r->since_ms) {
        mrt_readiness_write(r->w, t);
    }
}

static void note_no_readiness(void *arg, const void *row)
{
    const struct mu_checks *checks = &((const struct mu_app_row *)row)->app->checks;
    bool has = false;
    for (size_t i = 0; i < checks->count; i++) {
        has = has || checks->v[i].purpose == MU_CHECK_READINESS;
    }
    *(bool *)arg = !has;
}

static void write_readiness(void *arg,
                            struct mu_jw *w,
                            const struct mu_deployment_row *d,
                            const char *app_id)
{
    struct readiness r = {w, d->version_ms};
    bool has_none = false;
    /* Most apps have no readiness checks, and need no walk over their tasks. */
    (void)plug_view(arg, MU_Q_APPS, app_id, note_no_readiness, &has_none);
    if (!has_none) {
        (void)plug_view(arg, MU_Q_APP_TASKS, app_id, on_task, &r);
    }
}

static void on_deployment(void *arg, const void *row)
{
    struct list *l = arg;
    mrt_deployment_write(&l->w, row, &l->parts);
}

void mrt_deployments_list(struct mrt_request *rq)
{
    struct mu_buf body;
    struct list l = {.parts = {.waiting = mrt_query_has(rq->http, "embed", "waitingFor"),
                               .write_readiness = write_readiness,
                               .arg = &rq->viewer}};
    mu_buf_init(&body, BODY_MAX);
    mu_jw_init(&l.w, &body);
    mu_jw_array_begin(&l.w);
    int rc = plug_view(&rq->viewer, MU_Q_DEPLOYMENTS, NULL, on_deployment, &l);
    mu_jw_array_end(&l.w);
    if (rc < 0) {
        mrt_answer_not_ready(rq->m, rq->x, rc);
    } else {
        mrt_answer(rq->m, rq->x, 200, &body);
    }
    mu_buf_release(&body);
}

static void answer_stopped(struct mrt_call *c, const struct mu_command_result *r)
{
    (void)r;
    /* Marathon answers 202 without a body here. */
    mrt_answer_with(c->rq.m, c->rq.x, 202, NULL, NULL, NULL, 0);
}

void mrt_deployment_delete(struct mrt_call *c)
{
    bool force = mrt_query_flag(c->rq.http, "force", false);
    const char *ids[] = {c->rq.sub};
    /* Marathon's rule: without `force`, a new deployment restores the previous state, and
     * the answer contains the id of the new deployment. With `force`, the deployment just
     * stops where it is, so the answer has no id to report. */
    struct mu_command_request cmd = {
        .type = MU_CMD_DEPLOYMENT_STOP, .ids = ids, .id_count = 1, .force = force};
    mrt_call_submit(c, &cmd, force ? answer_stopped : mrt_call_answer_result);
}
