/* Lists the running deployments, and stops them. */
#include "endpoints/deployments.h"

#include <stdio.h>
#include <string.h>

#include <muster/json_writer.h>
#include <muster/time.h>

#include "apps/rollback/protection.h"
#include "endpoints/app_view.h"
#include "marathon.h"
#include "requests/answer.h"
#include "requests/arguments.h"
#include "requests/calls.h"
#include "rows/deployment_row.h"
#include "rows/task_row.h"

enum { BODY_MAX = 64 * 1024 * 1024 };

/* The answer is written at once, except for the readiness results. These become entries
 * of `pages`, with the deployment's version before the app's id. */
struct list {
    struct mu_buf text; /* since the last entry */
    struct mu_jw w;
    struct mrt_deployment_parts parts;
    struct mrt_pages *pages;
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

/* Begins the array. The text that follows ends it. */
static int page_readiness(struct mrt_pages *p, const char *entry)
{
    const char *app_id = strchr(entry, '/');
    char version[MU_TIME_TEXT];
    struct readiness r = {.w = &p->w};
    (void)snprintf(version, sizeof(version), "%.*s", (int)(app_id - entry), entry);
    if (mu_time_parse(version, &r.since_ms, NULL) < 0) {
        return MU_E_INVALID;
    }
    if (p->tasks == NULL) {
        mu_jw_init(&p->w, &p->pieces.out);
        mu_jw_array_begin(&p->w);
    }
    return mrt_page_rows(p, MU_Q_APP_TASKS, app_id, on_task, &r);
}

static void end_text(struct list *l)
{
    l->pages->entries.overflow |= l->text.overflow; /* then mrt_pages_send() refuses */
    mrt_pages_add_text(l->pages, mu_buf_str(&l->text));
    mu_buf_clear(&l->text);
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
    (void)w;
    struct list *l = arg;
    bool has_none = false;
    /* Most apps have no readiness checks, and need no walk over their tasks. */
    (void)plug_view(&l->pages->viewer, MU_Q_APPS, app_id, note_no_readiness, &has_none);
    if (!has_none && mu_buf_ok(&l->text)) {
        char version[MU_TIME_TEXT], entry[MU_TIME_TEXT + MU_APP_ID_MAX];
        l->text.data[--l->text.len] = '\0'; /* the array's opening bracket */
        end_text(l);
        mu_time_format(d->version_ms, version);
        (void)snprintf(entry, sizeof(entry), "%s%s", version, app_id);
        mrt_pages_add_app(l->pages, entry);
    }
}

static void on_deployment(void *arg, const void *row)
{
    struct list *l = arg;
    mrt_deployment_write(&l->w, row, &l->parts);
}

void mrt_deployments_list(struct mrt_request *rq)
{
    struct list l = {.parts = {.waiting = mrt_query_has(rq->http, "embed", "waitingFor"),
                               .write_readiness = write_readiness,
                               .arg = &l},
                     .pages = mrt_pages_create(rq, MRT_JSON, page_readiness)};
    mu_buf_init(&l.text, BODY_MAX);
    mu_jw_init(&l.w, &l.text);
    mu_jw_array_begin(&l.w);
    int rc = plug_view(&rq->viewer, MU_Q_DEPLOYMENTS, NULL, on_deployment, &l);
    mu_jw_array_end(&l.w);
    if (rc >= 0 && l.pages->entries.len > 0) {
        end_text(&l);
        mrt_pages_send(l.pages);
    } else {
        mrt_pages_free(l.pages);
        if (rc < 0) {
            mrt_answer_not_ready(rq->m, rq->x, rc);
        } else {
            mrt_answer(rq->m, rq->x, 200, &l.text);
        }
    }
    mu_buf_release(&l.text);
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
    bool protects = mrt_query_flag(c->rq.http, "keepProtection", false);
    const char *ids[] = {c->rq.sub, PLUG_UNDO_PROTECTED};
    /* Marathon's rule: without `force`, a new deployment restores the previous state, and
     * the answer contains the id of the new deployment. With `force`, the deployment just
     * stops where it is, so the answer has no id to report. */
    struct mu_command_request cmd = {.type = MU_CMD_DEPLOYMENT_STOP,
                                     .ids = ids,
                                     .id_count = protects ? 2 : 1,
                                     .force = force};
    mrt_call_submit(c, &cmd, force ? answer_stopped : mrt_call_answer_result);
}
