/* See pods_read.h. */
#include "endpoints/pods_read.h"

#include <muster/json_writer.h>
#include <muster/time.h>

#include "endpoints/lookup.h"
#include "marathon.h"
#include "requests/answer.h"
#include "rows/pod_row.h"

enum { BODY_MAX = 256 * 1024 * 1024 };

struct reader {
    struct mu_jw w;
    struct mu_buf body;
    const struct plug_viewer *viewer;
};

static void begin(struct reader *r, const struct mrt_request *rq)
{
    r->viewer = &rq->viewer;
    mu_buf_init(&r->body, BODY_MAX);
    mu_jw_init(&r->w, &r->body);
}

/* Answer with r->body. `rows` is the result of the query. If needs_one is true and the
 * query found no row, answer 404 instead. */
static void
answer(struct reader *r, const struct mrt_request *rq, int rows, bool needs_one)
{
    if (rows < 0 && rows != MU_E_NOT_FOUND) {
        mrt_answer_not_ready(rq->m, rq->x, rows);
    } else if (rows <= 0 && needs_one) {
        mrt_answer_missing(rq, "Pod");
    } else {
        mrt_answer(rq->m, rq->x, 200, &r->body);
    }
    mu_buf_release(&r->body);
}

static void answer_list(const struct mrt_request *rq,
                        enum mu_query_type type,
                        const char *id,
                        mu_row_cb write)
{
    struct reader r;
    begin(&r, rq);
    mu_jw_array_begin(&r.w);
    int rows = plug_view(r.viewer, type, id, write, &r);
    mu_jw_array_end(&r.w);
    answer(&r, rq, rows, id != NULL);
}

static void answer_one(const struct mrt_request *rq, mu_row_cb write)
{
    struct reader r;
    begin(&r, rq);
    answer(&r, rq, plug_view(r.viewer, MU_Q_PODS, rq->id, write, &r), true);
}

/* ---- definitions ---- */

static void on_pod(void *arg, const void *row)
{
    struct reader *r = arg;
    mrt_pod_write(&r->w, ((const struct mu_app_row *)row)->app);
}

void mrt_pods_list(struct mrt_request *rq)
{
    answer_list(rq, MU_Q_PODS, NULL, on_pod);
}

void mrt_pod_get(struct mrt_request *rq)
{
    answer_one(rq, on_pod);
}

/* ---- status ---- */

struct instances {
    struct mu_jw *w;
    struct mrt_pod_tally *tally;
};

static void on_instance(void *arg, const void *row)
{
    const struct instances *i = arg;
    mrt_pod_instance_write(i->w, row, i->tally);
}

static void write_instances(void *arg,
                            struct mu_jw *w,
                            const char *pod_id,
                            struct mrt_pod_tally *tally)
{
    const struct reader *r = arg;
    struct instances i = {w, tally};
    (void)plug_view(r->viewer, MU_Q_POD_INSTANCES, pod_id, on_instance, &i);
}

static void on_status(void *arg, const void *row)
{
    struct reader *r = arg;
    mrt_pod_status_write(&r->w, row, write_instances, r);
}

void mrt_pods_status(struct mrt_request *rq)
{
    answer_list(rq, MU_Q_PODS, NULL, on_status);
}

void mrt_pod_status(struct mrt_request *rq)
{
    answer_one(rq, on_status);
}

/* ---- versions ---- */

static void on_version(void *arg, const void *row)
{
    struct reader *r = arg;
    char text[MU_TIME_TEXT];
    mu_time_format(((const struct mu_app_row *)row)->app->version_ms, text);
    mu_jw_string(&r->w, text);
}

void mrt_pod_versions(struct mrt_request *rq)
{
    answer_list(rq, MU_Q_POD_VERSIONS, rq->id, on_version);
}

struct version_search {
    struct reader r;
    int64_t version_ms;
    bool is_found;
};

static void on_searched(void *arg, const void *row)
{
    struct version_search *s = arg;
    const struct mu_app *pod = ((const struct mu_app_row *)row)->app;
    if (pod->version_ms == s->version_ms && !s->is_found) {
        mrt_pod_write(&s->r.w, pod);
        s->is_found = true;
    }
}

void mrt_pod_version(struct mrt_request *rq)
{
    struct version_search s = {0};
    if (!mrt_read_version(rq, rq->sub, &s.version_ms)) {
        return;
    }
    begin(&s.r, rq);
    int rows = plug_view(s.r.viewer, MU_Q_POD_VERSIONS, rq->id, on_searched, &s);
    if (rows > 0 && !s.is_found) {
        mrt_answer_message(rq->m, rq->x, 404, "Pod '%s' does not exist in version %s",
                           rq->id, rq->sub);
        mu_buf_release(&s.r.body);
    } else {
        answer(&s.r, rq, rows, true);
    }
}
