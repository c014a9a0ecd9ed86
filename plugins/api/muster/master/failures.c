/* See failures.h. */
#include "master/failures.h"

#include <string.h>

#include "common/alloc.h"
#include "common/app_of_task.h"
#include "master/scheduler_id.h"
#include "master/task_row.h"
#include "requests/answers.h"

#define FAILURES_MAX 10

/* All strings are borrowed. */
struct failure {
    int64_t at_ms;
    const char *task, *host, *agent, *message;
    uint32_t state;
};

struct list {
    const struct mst_cluster *cluster;
    const char *app_id;
    /* The newest first. Rows are valid only during their callback, so a failure is kept
     * as the JSON object that the answer needs. */
    struct entry {
        int64_t at_ms;
        char *task, *json;
    } v[FAILURES_MAX];
    size_t count;
};

static void release(struct entry *e)
{
    free(e->task);
    free(e->json);
}

static char *format(const struct failure *f)
{
    struct mu_buf out;
    struct mu_jw w;
    char state[32];
    mst_state_name(f->state, state);
    mu_buf_init(&out, 65536);
    mu_jw_init(&w, &out);
    mu_jw_object_begin(&w);
    mu_jw_kv_string(&w, "task", f->task);
    mst_write_text(&w, "host", f->host);
    mst_write_text(&w, "agent", f->agent);
    mu_jw_kv_string(&w, "state", state);
    mst_write_text(&w, "message", f->message);
    mst_write_time(&w, "at", f->at_ms);
    mu_jw_object_end(&w);
    return mu_buf_take(&out);
}

/* Insert the failure in the order of time. Skip the failure if the list already has an
 * entry for the same task, or if the list is full of newer failures. */
static void add(struct list *l, const struct failure *f)
{
    size_t at = 0;
    for (size_t i = 0; i < l->count; i++) {
        /* The master and the app scheduler may both remember the same failure. */
        if (strcmp(l->v[i].task, f->task) == 0) {
            return;
        }
        at += l->v[i].at_ms >= f->at_ms;
    }
    if (at == FAILURES_MAX) {
        return;
    }
    if (l->count == FAILURES_MAX) {
        release(&l->v[--l->count]);
    }
    memmove(&l->v[at + 1], &l->v[at], (l->count - at) * sizeof(l->v[0]));
    l->v[at] = (struct entry){f->at_ms, plug_strdup(f->task), format(f)};
    l->count++;
}

static bool is_failure(uint32_t state)
{
    /* As in Marathon's lastTaskFailure, a task that finished or was killed has not
     * failed. */
    return mu_task_state_is_terminal((enum mu_task_state)state) &&
           state != MU_TASK_FINISHED && state != MU_TASK_KILLED;
}

/* The master can know that a task has failed before it receives the status update with
 * the reason. Until then, the failure is not worth showing. */
static bool is_explained(const struct mu_task_row *t)
{
    return t->status_count > 0 && is_failure(t->statuses[t->status_count - 1].state);
}

static void on_task(void *arg, const void *row)
{
    struct list *l = arg;
    const struct mu_task_row *t = row;
    struct plug_app_id app;
    struct mst_task_view v;
    if (!is_failure(t->state) || !is_explained(t) ||
        !plug_app_of_task(t->info->id.s, &app) || strcmp(app.s, l->app_id) != 0) {
        return;
    }
    mst_view_task(t, &v);
    const struct failure f = {
        .at_ms = v.ended_ms,
        .task = v.id,
        .host = mst_cluster_host(l->cluster, v.node),
        .agent = v.node,
        .message = v.why,
        .state = v.state,
    };
    add(l, &f);
}

static void on_framework(void *arg, const void *row)
{
    struct list *l = arg;
    const struct mu_framework_row *f = row;
    if (f->is_former) {
        (void)plug_view(&l->cluster->viewer, MU_Q_TASKS, f->id, on_task, l);
    }
}

void mst_write_failures(struct mu_jw *w,
                        const struct mst_cluster *c,
                        const struct mu_app_row *app)
{
    const struct mu_task_failure *last = app->last_failure;
    struct mst_scheduler_id scheduler;
    struct list l = {.cluster = c, .app_id = app->app->id};
    /* Tasks of other frameworks may have ids that look like those of an app. */
    mst_scheduler_id_read(&c->viewer, &scheduler);
    (void)plug_view(&c->viewer, MU_Q_TASKS, scheduler.s, on_task, &l);
    if (scheduler.has_formers) {
        (void)plug_view(&c->viewer, MU_Q_FRAMEWORKS, NULL, on_framework, &l);
    }
    /* For a pod, the app scheduler's last failure names the whole instance. Prefer the
     * failed containers that the master knows, because users can read the output of a
     * container. */
    bool is_known = app->app->pod != NULL && l.count > 0;
    if (last != NULL && !is_known) {
        const struct failure f = {.at_ms = last->wall_ms,
                                  .task = last->task_id,
                                  .host = last->host,
                                  .agent = last->agent_id,
                                  .message = last->message,
                                  .state = last->state};
        add(&l, &f);
    }
    mu_jw_array_begin(w);
    for (size_t i = 0; i < l.count; i++) {
        mu_jw_raw(w, l.v[i].json, strlen(l.v[i].json));
        release(&l.v[i]);
    }
    mu_jw_array_end(w);
}
