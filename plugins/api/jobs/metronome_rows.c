/* See metronome_rows.h. The results of the view runs() do not matter here, because the
 * caller has just found the job. */
#include "metronome_rows.h"

#include <stdio.h>

#include <muster/time.h>

#include "definitions/jobs/codec_job.h"
#include "definitions/jobs/codec_schedule.h"
#include "kit/json_members.h"
#include "own_rows.h"
#include "rights.h"

/* "2019-03-30T22:55:00.000+0000", or null. */
static void write_metronome_time(struct mu_jw *w, const char *key, int64_t wall_ms)
{
    char iso[MU_TIME_TEXT], text[MU_TIME_TEXT + 8];
    mu_jw_key(w, key);
    if (wall_ms == 0) {
        mu_jw_null(w);
        return;
    }
    mu_time_format(wall_ms, iso);
    (void)snprintf(text, sizeof(text), "%.23s+0000", iso); /* fits */
    mu_jw_string(w, text);
}

void jap_metronome_write_schedule(struct mu_jw *w,
                                  const struct jap *api,
                                  const struct job_schedule *s)
{
    mu_jw_object_begin(w);
    mrt_schedule_write(w, s);
    write_metronome_time(w, "nextRunAt", jap_next_time(api, s));
    mu_jw_object_end(w);
}

void jap_metronome_write_schedules(struct mu_jw *w,
                                   const struct jap *api,
                                   const struct job *job)
{
    mu_jw_array_begin(w);
    if (job->schedule.id != NULL) {
        jap_metronome_write_schedule(w, api, &job->schedule);
    }
    mu_jw_array_end(w);
}

/* ---- runs ---- */

/* Metronome's clients know only these states. */
static uint32_t metronome_task_state(const struct job_task_row *t)
{
    if (t->state == MU_TASK_STAGING || t->state == MU_TASK_STARTING ||
        t->state == MU_TASK_FINISHED || t->state == MU_TASK_KILLED) {
        return t->state;
    }
    return t->finished_ms == 0 ? MU_TASK_RUNNING : MU_TASK_FAILED;
}

void jap_metronome_write_run(struct mu_jw *w, const struct job_run_row *run, bool is_new)
{
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "id", run->id);
    mu_jw_kv_string(w, "jobId", run->job_id);
    mu_jw_kv_string(w, "status",
                    is_new                           ? "INITIAL"
                    : run->state == JOB_RUN_STARTING ? "STARTING"
                    : run->state == JOB_RUN_ACTIVE   ? "ACTIVE"
                    : run->state == JOB_RUN_SUCCESS  ? "SUCCESS"
                                                     : "FAILED");
    write_metronome_time(w, "createdAt", run->created_ms);
    write_metronome_time(w, "completedAt", run->finished_ms);
    plug_kv_array(w, "tasks");
    for (size_t i = 0; i < run->task_count; i++) {
        const struct job_task_row *t = &run->tasks[i];
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "id", t->id);
        write_metronome_time(w, "startedAt",
                             t->started_ms != 0 ? t->started_ms : t->launched_ms);
        if (t->finished_ms != 0) {
            write_metronome_time(w, "completedAt", t->finished_ms);
        }
        mu_jw_kv_string(w, "status", mu_task_state_name(metronome_task_state(t)));
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
    mu_jw_object_end(w);
}

static void on_active_run(void *arg, const struct job_run_row *run)
{
    jap_metronome_write_run(arg, run, false);
}

void jap_metronome_write_active_runs(struct mu_jw *w,
                                     const struct jap *api,
                                     const char *job_id)
{
    mu_jw_array_begin(w);
    (void)api->calls->runs(api->scheduler, job_id, NULL, 0, on_active_run, w);
    mu_jw_array_end(w);
}

struct run_filter {
    struct mu_jw *w;
    uint32_t state;
    size_t count; /* of the runs with this state so far */
};

static void on_queued_run(void *arg, const struct job_run_row *run)
{
    struct run_filter *f = arg;
    if (run->state != f->state) {
        return;
    }
    if (f->count++ == 0) {
        mu_jw_object_begin(f->w);
        mu_jw_kv_string(f->w, "jobId", run->job_id);
        plug_kv_array(f->w, "runs");
    }
    mu_jw_object_begin(f->w);
    mu_jw_kv_string(f->w, "runId", run->id);
    mu_jw_object_end(f->w);
}

void jap_metronome_write_queued(struct mu_jw *w,
                                const struct jap_request *rq,
                                const struct job_row *row,
                                unsigned unused)
{
    struct run_filter f = {.w = w, .state = JOB_RUN_STARTING};
    (void)unused;
    (void)rq->api->calls->runs(rq->api->scheduler, row->job->id, NULL, 0, on_queued_run,
                               &f);
    if (f.count > 0) {
        mu_jw_array_end(w);
        mu_jw_object_end(w);
    }
}

/* ---- jobs ---- */

static void on_finished_run(void *arg, const struct job_run_row *run)
{
    struct run_filter *f = arg;
    if (run->state != f->state) {
        return;
    }
    mu_jw_object_begin(f->w);
    mu_jw_kv_string(f->w, "id", run->id);
    write_metronome_time(f->w, "createdAt", run->created_ms);
    write_metronome_time(f->w, "finishedAt", run->finished_ms);
    plug_kv_array(f->w, "tasks");
    for (size_t i = 0; i < run->task_count; i++) {
        mu_jw_string(f->w, run->tasks[i].id);
    }
    mu_jw_array_end(f->w);
    mu_jw_object_end(f->w);
}

static void write_finished_runs(struct mu_jw *w,
                                const struct jap *api,
                                const char *key,
                                const char *job_id,
                                uint32_t state)
{
    struct run_filter f = {.w = w, .state = state};
    plug_kv_array(w, key);
    (void)api->calls->runs(api->scheduler, job_id, NULL, SIZE_MAX, on_finished_run, &f);
    mu_jw_array_end(w);
}

static void write_history_summary(struct mu_jw *w, const struct job_row *row)
{
    plug_kv_uint(w, "successCount", row->success_count);
    plug_kv_uint(w, "failureCount", row->failure_count);
    write_metronome_time(w, "lastSuccessAt", row->last_success_ms);
    write_metronome_time(w, "lastFailureAt", row->last_failure_ms);
}

void jap_metronome_write_job(struct mu_jw *w,
                             const struct jap_request *rq,
                             const struct job_row *row,
                             unsigned embeds)
{
    const struct jap *api = rq->api;
    const char *id = row->job->id;
    mu_jw_object_begin(w);
    jap_write_definition(w, &rq->viewer, row->job, false);
    mu_jw_key(w, "schedules");
    jap_metronome_write_schedules(w, api, row->job);
    if ((embeds & JAP_ACTIVE_RUNS) != 0) {
        mu_jw_key(w, "activeRuns");
        jap_metronome_write_active_runs(w, api, id);
    }
    if ((embeds & JAP_HISTORY) != 0) {
        plug_kv_object(w, "history");
        write_history_summary(w, row);
        write_finished_runs(w, api, "successfulFinishedRuns", id, JOB_RUN_SUCCESS);
        write_finished_runs(w, api, "failedFinishedRuns", id, JOB_RUN_FAILED);
        mu_jw_object_end(w);
    }
    if ((embeds & JAP_HISTORY_SUMMARY) != 0) {
        plug_kv_object(w, "historySummary");
        write_history_summary(w, row);
        mu_jw_object_end(w);
    }
    mu_jw_object_end(w);
}
