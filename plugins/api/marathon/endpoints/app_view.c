/* See app_view.h. */
#include "endpoints/app_view.h"

#include <stdlib.h>
#include <string.h>

#include "endpoints/lookup.h"
#include "kit/alloc.h"
#include "kit/no_work.h"
#include "marathon.h"
#include "requests/answer.h"
#include "requests/arguments.h"
#include "rights/walls.h"
#include "rows/app_row.h"
#include "rows/endpoint_lines.h"
#include "rows/task_row.h"
#include "rows/task_stats.h"

enum { TASKS_AT_ONCE = 32 };

/* Only record the offset at which the tasks belong. mrt_page_app() writes them later, in
 * batches. */
static void write_tasks(void *arg, struct mu_jw *w, const char *app_id)
{
    struct mrt_pages *p = arg;
    (void)app_id;
    p->tail_at = w->out->len;
}

static void write_readiness(void *arg, struct mu_jw *w, const char *app_id)
{
    const struct mrt_pages *p = arg;
    (void)app_id;
    /* The array is open in w too, so leave out the bracket. */
    if (p->readiness.len > 1) {
        mu_jw_raw(w, p->readiness.data + 1, p->readiness.len - 1);
    }
    w->out->overflow |= p->readiness.overflow;
}

static void write_stats(void *arg, struct mu_jw *w, const struct mu_app *app)
{
    struct mrt_pages *p = arg;
    (void)app;
    mrt_task_stats_write(w, &p->stats);
}

/* Return true if the app exists and the user may see it. An app may already be deleted
 * while its tasks are still ending. The tasks arrive sorted by app, so the result for the
 * last app is cached. */
static bool is_app_shown(struct mrt_pages *p, const char *app_id)
{
    if (p->tasks_of == NULL || strcmp(p->tasks_of, app_id) != 0) {
        mu_text_set(&p->tasks_of, app_id);
        p->is_app_shown =
            plug_view(&p->viewer, MU_Q_APPS, app_id, plug_ignore_row, NULL) > 0;
    }
    return p->is_app_shown;
}

static void on_page_task(void *arg, const void *row)
{
    struct mrt_pages *p = arg;
    const struct mu_app_task_row *t = row;
    struct mu_jw w;
    if ((p->states == 0 || (p->states & 1u << t->state) != 0) &&
        is_app_shown(p, t->app_id)) {
        mrt_pages_separate(p);
        mu_jw_init(&w, &p->pieces.out);
        mrt_task_write(&w, t, (p->embed & MRT_EMBED_WAITING) != 0);
    }
}

int mrt_page_rows(
    struct mrt_pages *p, uint32_t type, const char *app_id, mu_row_cb cb, void *arg)
{
    if (p->tasks == NULL) {
        p->tasks = plug_read_begin(&p->viewer, type, app_id[0] != '\0' ? app_id : NULL);
    }
    int rc = plug_read_next(p->tasks, TASKS_AT_ONCE, cb, arg);
    if (rc != 1) {
        plug_read_end(p->tasks);
        p->tasks = NULL;
    }
    /* An app that was deleted after the answer began has no tasks. */
    return rc == MU_E_NOT_FOUND ? 0 : rc;
}

int mrt_page_tasks(struct mrt_pages *p, const char *app_id)
{
    return mrt_page_rows(p, MU_Q_APP_TASKS, app_id, on_page_task, p);
}

static void on_page_app(void *arg, const void *row)
{
    struct mrt_pages *p = arg;
    const struct mu_app_row *r = row;
    const struct mrt_app_parts parts = {
        .row = r,
        .counts = (p->embed & MRT_EMBED_COUNTS) != 0,
        .deployments = (p->embed & MRT_EMBED_DEPLOYMENTS) != 0,
        .last_failure = (p->embed & MRT_EMBED_LAST_FAILURE) != 0,
        .own_members = (p->embed & MRT_EMBED_OWN) != 0,
        .write_tasks = (p->embed & MRT_EMBED_TASKS) != 0 ? write_tasks : NULL,
        .write_readiness = (p->embed & MRT_EMBED_READINESS) != 0 ? write_readiness : NULL,
        .write_stats = (p->embed & MRT_EMBED_TASK_STATS) != 0 ? write_stats : NULL,
        .arg = p,
    };
    struct mu_jw w;
    mrt_pages_separate(p);
    mu_jw_init(&w, &p->pieces.out);
    PLUG_AUTO_APP *shown = plug_app_shown(&p->viewer, r->app);
    mrt_app_write(&w, shown, &parts);
}

/* The app's JSON is written except for its tasks. Move the text that must follow the
 * tasks from the output to p->tail. */
static void take_tail(struct mrt_pages *p)
{
    if (mu_buf_ok(&p->pieces.out)) {
        mu_buf_clear(&p->tail);
        (void)mu_buf_append(&p->tail, p->pieces.out.data + p->tail_at,
                            p->pieces.out.len - p->tail_at);
        p->pieces.out.len = p->tail_at;
    }
    p->comma = false;
}

static void on_collected_task(void *arg, const void *row)
{
    struct mrt_pages *p = arg;
    const struct mu_app_task_row *t = row;
    /* Readiness checks begin only when the task runs. */
    if ((p->embed & MRT_EMBED_READINESS) != 0 && t->state == MU_TASK_RUNNING) {
        mrt_readiness_write(&p->w, t);
    }
    if ((p->embed & MRT_EMBED_TASK_STATS) != 0) {
        mrt_task_stats_add(&p->stats, t);
    }
}

/* Collect the readiness results and the statistics from some more tasks. Returns the same
 * as mrt_page_rows(). */
static int collect(struct mrt_pages *p, const char *app_id)
{
    if (p->tasks == NULL) {
        const struct mu_host *host = p->viewer.host;
        mu_app_unref(p->app);
        int rc = mrt_find_app(&p->viewer, app_id, &p->app);
        mrt_task_stats_release(&p->stats);
        p->stats = (struct mrt_task_stats){.app = p->app, .now_ms = host->wall_ms(host)};
        mu_buf_clear(&p->readiness);
        mu_jw_init(&p->w, &p->readiness);
        mu_jw_array_begin(&p->w);
        if (p->app == NULL) {
            return rc;
        }
    }
    return mrt_page_rows(p, MU_Q_APP_TASKS, app_id, on_collected_task, p);
}

static int write_app(struct mrt_pages *p, const char *app_id)
{
    if (p->tasks == NULL) {
        int found = plug_view(&p->viewer, MU_Q_APPS, app_id, on_page_app, p);
        if (found <= 0 || (p->embed & MRT_EMBED_TASKS) == 0) {
            return mrt_pages_written(found);
        }
        take_tail(p);
    }
    int rc = mrt_page_tasks(p, app_id);
    if (rc == 0) {
        (void)mu_buf_append(&p->pieces.out, p->tail.data, p->tail.len);
        p->comma = true;
    }
    return rc;
}

int mrt_page_app(struct mrt_pages *p, const char *app_id)
{
    if ((p->embed & (MRT_EMBED_READINESS | MRT_EMBED_TASK_STATS)) != 0 &&
        !p->is_collected) {
        int rc = collect(p, app_id);
        if (rc != 0) {
            return rc;
        }
    }
    int rc = write_app(p, app_id);
    p->is_collected = rc == 1;
    return rc;
}

static void on_pod_begun(void *arg, const void *row)
{
    struct mrt_pages *p = arg;
    mu_app_unref(p->app);
    p->app = plug_app_shown(&p->viewer, ((const struct mu_app_row *)row)->app);
    mrt_pages_separate(p);
    mu_jw_init(&p->w, &p->pieces.out);
    mrt_pod_status_begin(&p->w, p->app, (p->embed & MRT_EMBED_OWN) != 0, &p->tally);
}

static void on_instance(void *arg, const void *row)
{
    struct mrt_pages *p = arg;
    mrt_pod_instance_write(&p->w, row, &p->tally);
}

static void on_pod_ended(void *arg, const void *row)
{
    struct mrt_pages *p = arg;
    mrt_pod_status_end(&p->w, p->app, ((const struct mu_app_row *)row)->last_failure,
                       &p->tally);
}

int mrt_page_pod_status(struct mrt_pages *p, const char *pod_id)
{
    if (p->tasks == NULL) {
        int found = plug_view(&p->viewer, MU_Q_PODS, pod_id, on_pod_begun, p);
        if (found <= 0) {
            return mrt_pages_written(found);
        }
    }
    int rc = mrt_page_rows(p, MU_Q_POD_INSTANCES, pod_id, on_instance, p);
    if (rc == 0 && plug_view(&p->viewer, MU_Q_PODS, pod_id, on_pod_ended, p) <= 0) {
        mrt_pod_status_end(&p->w, p->app, NULL, &p->tally); /* deleted meanwhile */
    }
    return rc;
}

static void on_v1_task(void *arg, const void *row)
{
    mrt_task_write(&((struct mrt_pages *)arg)->w, row, false);
}

int mrt_page_tasks_by_app(struct mrt_pages *p, const char *app_id)
{
    if (p->tasks == NULL) {
        mrt_pages_separate(p);
        /* The key and the array each get a fresh writer, because one writer would put a
         * comma between the two values. */
        mu_jw_init(&p->w, &p->pieces.out);
        mu_jw_string(&p->w, app_id + 1);
        (void)mu_buf_putc(&p->pieces.out, ':');
        mu_jw_init(&p->w, &p->pieces.out);
        mu_jw_array_begin(&p->w);
    }
    int rc = mrt_page_rows(p, MU_Q_APP_TASKS, app_id, on_v1_task, p);
    if (rc == 0) {
        mu_jw_array_end(&p->w);
    }
    return rc;
}

static void on_line_task(void *arg, const void *row)
{
    mrt_tasks_text_add(arg, row);
}

static void on_line_app(void *arg, const void *row)
{
    struct mrt_pages *p = arg;
    const struct mu_app_row *r = row;
    p->lines = (struct mrt_tasks_text){.app = mu_app_ref(r->app), .v1 = p->v1};
}

int mrt_page_lines(struct mrt_pages *p, const char *app_id)
{
    if (p->tasks == NULL) {
        int found = plug_view(&p->viewer, MU_Q_APPS, app_id, on_line_app, p);
        if (found <= 0) {
            return mrt_pages_written(found);
        }
    }
    /* Each line names all tasks of the app, so collect the tasks before the first line is
     * written. */
    int rc = mrt_page_rows(p, MU_Q_APP_TASKS, app_id, on_line_task, &p->lines);
    if (rc == 0) {
        mrt_tasks_text_write(&p->lines, &p->pieces.out);
        mrt_pages_drop_lines(p);
    }
    return rc;
}

struct app_search {
    struct mrt_pages *p;
    mrt_app_filter filter;
    const void *arg;
};

static void on_found(void *arg, const void *row)
{
    const struct app_search *s = arg;
    const struct mu_app_row *r = row;
    if (s->filter == NULL || s->filter(s->arg, r->app)) {
        mrt_pages_add_app(s->p, r->app->id);
    }
}

int mrt_pages_add_apps(struct mrt_pages *p,
                       const char *path,
                       mrt_app_filter filter,
                       const void *arg)
{
    struct app_search s = {p, filter, arg};
    int rc = plug_view(&p->viewer, MU_Q_APPS_BELOW, path, on_found, &s);
    return rc < 0 ? rc : 0;
}

void mrt_pages_conclude(const struct mrt_request *rq,
                        struct mrt_pages *p,
                        int rc,
                        const char *missing)
{
    /* A failed query takes precedence over a 404, because after a failed query we do not
     * know whether the object exists. */
    if (rc >= 0 && missing == NULL) {
        mrt_pages_send(p);
        return;
    }
    mrt_pages_free(p);
    if (rc < 0) {
        mrt_answer_not_ready(rq->m, rq->x, rc);
    } else {
        mrt_answer_missing(rq, missing);
    }
}
