/* See once.h. */
#include "once.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/alloc.h"

struct mu_once {
    struct once_scheduler s;
    struct job *job;
    char run_id[JOB_RUN_ID_LEN + 1]; /* "": the run is not stored yet */
    struct job_watch *watch;
    struct mu_timer *timer;
    bool is_submitting, has_task, has_ended;
    char *state;   /* why the run has failed, or what it waits for */
    mu_once_cb cb; /* NULL: the caller is done with the run */
    void *arg;
};

static void on_once_stopped(void *arg, const struct job_result *result)
{
    (void)arg, (void)result; /* the run has its own limit */
}

void once_cancel(struct mu_once *o)
{
    o->cb = NULL;
    o->s.host->timer_cancel(o->s.host, mu_steal(&o->timer));
    o->s.calls->unwatch(mu_steal(&o->watch));
    if (o->is_submitting) {
        return;
    }
    if (o->run_id[0] != '\0' && !o->has_ended) {
        const struct job_command stop = {
            .type = JOB_CMD_STOP,
            .job_id = o->job->id,
            .run_id = o->run_id,
            .reason = "The run was cancelled, or its time was over."};
        (void)o->s.calls->submit(o->s.instance, &stop, on_once_stopped, NULL, NULL);
    }
    job_unref(o->job);
    free(o->state);
    free(o);
}

static void end_once(struct mu_once *o, const char *failure)
{
    o->cb(o->arg,
          &(struct mu_once_end){failure, o->job->id, o->has_task ? o->run_id : NULL});
    once_cancel(o);
}

static void note_once_run(void *arg, const struct job_run_row *run)
{
    struct mu_once *o = arg;
    o->has_task = run->task_count > 0;
    o->has_ended = run->state != JOB_RUN_STARTING && run->state != JOB_RUN_ACTIVE;
    mu_text_set(&o->state,
                run->reason != NULL ? run->reason + run->detail_at : run->waits_for);
}

static void on_once_run(void *arg, const struct job_run_row *run)
{
    struct mu_once *o = arg;
    if (strcmp(run->id, o->run_id) != 0 || strcmp(run->job_id, o->job->id) != 0) {
        return;
    }
    note_once_run(o, run);
    if (o->has_ended) {
        end_once(o, run->state == JOB_RUN_SUCCESS ? NULL
                    : o->state != NULL            ? o->state
                                                  : "The run has failed.");
    }
}

static void on_once_stored(void *arg, const struct job_result *result)
{
    struct mu_once *o = arg;
    o->is_submitting = false;
    if (result->status == 0) {
        (void)snprintf(o->run_id, sizeof(o->run_id), "%s", result->run->id);
    }
    if (o->cb == NULL) {
        once_cancel(o);
    } else if (result->status < 0) {
        end_once(o, result->text != NULL ? result->text : mu_strerror(result->status));
    }
}

static void on_once_late(void *arg)
{
    struct mu_once *o = arg;
    o->timer = NULL;
    (void)o->s.calls->runs(o->s.instance, o->job->id, o->run_id, 1, note_once_run, o);
    mu_auto_free char *failure =
        mu_xasprintf("The run did not finish within %" PRIu64 " seconds.%s%s",
                     o->job->time_limit_ms / 1000, o->state != NULL ? " " : "",
                     o->state != NULL ? o->state : "");
    end_once(o, failure);
}

static void note_stored_job(void *arg, const struct job_row *row)
{
    *(bool *)arg = !row->job->is_once;
}

/* The job at this path, or one below it if a stored job has that id. */
static char *choose_once_id(struct once_scheduler s, const char *path)
{
    enum { SUFFIX_MAX = 16 };
    mu_auto_free char *base = mu_xstrndup(path + 1, JOB_ID_MAX - SUFFIX_MAX);
    for (char *slash = strchr(base, '/'); slash != NULL; slash = strchr(slash, '/')) {
        *slash = '.';
    }
    for (size_t len = strlen(base); len > 0 && strchr(".-", base[len - 1]) != NULL;) {
        base[--len] = '\0';
    }
    for (unsigned n = 0;; n++) {
        bool is_taken = false;
        char *id = n == 0 ? mu_xstrdup(base) : mu_xasprintf("%s.run%u", base, n);
        (void)s.calls->job(s.instance, id, note_stored_job, &is_taken);
        if (!is_taken) {
            return id;
        }
        free(id);
    }
}

int once_begin(struct once_scheduler s,
               const struct mu_once_order *order,
               struct mu_once **out,
               struct mu_error *err)
{
    char path[JOB_ID_MAX + 2];
    struct job *job = job_create();
    struct mu_app *task = mu_app_clone(order->task);
    job->id = choose_once_id(s, task->id);
    job_path(job->id, path);
    mu_text_set(&task->id, path);
    job->task = task;
    job->description = mu_xstrdup(order->description);
    job->agent_id = mu_xstrdup(order->agent_id);
    job->time_limit_ms = order->limit_ms;
    struct mu_once *o = MU_NEW(struct mu_once);
    *o = (struct mu_once){.s = s, .job = job, .cb = order->cb, .arg = order->arg};
    const struct job *jobs[] = {job};
    const struct job_command start = {.type = JOB_CMD_START,
                                      .jobs = jobs,
                                      .job_count = 1,
                                      .job_id = job->id,
                                      .release = order->like};
    int rc = s.calls->submit(s.instance, &start, on_once_stored, o, err);
    if (rc < 0) {
        once_cancel(o);
        return rc;
    }
    o->is_submitting = true;
    o->watch = s.calls->watch(s.instance, on_once_run, o);
    o->timer = s.host->timer_start(s.host, order->limit_ms, on_once_late, o);
    *out = o;
    return 0;
}
