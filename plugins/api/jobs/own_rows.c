/* See own_rows.h. */
#include "own_rows.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <muster/time.h>

#include "apps/compose/wording.h"
#include "base/alloc.h"
#include "cron/cron.h"
#include "definitions/compose_summary.h"
#include "definitions/jobs/codec_job.h"
#include "kit/json_members.h"
#include "rights.h"
#include "rights/walls.h"
#include "views/absence.h"

enum { NEXT_TIMES_MAX = 5 };

static void write_moment(struct mu_jw *w, const char *key, int64_t wall_ms)
{
    char text[MU_TIME_TEXT];
    mu_time_format(wall_ms, text);
    mu_jw_kv_string(w, key, wall_ms != 0 ? text : NULL);
}

static void write_sentence(struct mu_jw *w,
                           const struct jap_request *rq,
                           const struct job_run_row *run,
                           const char *key,
                           const char *text)
{
    mu_auto_free char *shown =
        text == NULL ? NULL : jap_visible_sentence(&rq->viewer, run, text);
    mu_jw_kv_string(w, key, shown);
}

static void write_wait_kind(struct mu_jw *w, const char *waits_for, uint32_t wait)
{
    static const char *const names[] = {[JOB_WAITS_OTHER] = "other",
                                        [JOB_WAITS_START] = "start",
                                        [JOB_WAITS_STOP] = "stop",
                                        [JOB_WAITS_SCHEDULE] = "schedule"};
    plug_kv_optional(w, "waitKind", waits_for != NULL ? names[wait] : NULL);
}

/* ---- runs ---- */

static const char *const own_run_states[] = {[JOB_RUN_STARTING] = "STARTING",
                                             [JOB_RUN_ACTIVE] = "ACTIVE",
                                             [JOB_RUN_SUCCESS] = "SUCCESS",
                                             [JOB_RUN_FAILED] = "FAILED",
                                             [JOB_RUN_MISSED] = "MISSED"};

static void write_exit_status(struct mu_jw *w, const struct job_task_row *t)
{
    mu_jw_key(w, "exitStatus");
    if (t != NULL && t->has_exited) {
        mu_jw_int(w, t->exit_status);
    } else {
        mu_jw_null(w);
    }
}

static bool is_unknown_attempt(const struct jap_request *rq, const struct job_task_row *t)
{
    return !mu_task_state_is_terminal(t->state) &&
           plug_agent_is_away(rq->viewer.core, t->agent_id);
}

/* If the host of the run gives no news, write that into the open object and return true.
 */
static bool write_unknown(struct mu_jw *w,
                          const struct jap_request *rq,
                          const struct job_run_row *run)
{
    const struct job_task_row *t =
        run->task_count > 0 ? &run->tasks[run->task_count - 1] : NULL;
    if (!jap_is_active(run) || t == NULL || !is_unknown_attempt(rq, t)) {
        return false;
    }
    mu_auto_free char *text = mu_xasprintf(
        "The run waits for news from %s. Its task may still run there.", t->host);
    mu_jw_kv_bool(w, "unknown", true);
    write_sentence(w, rq, run, "waitsFor",
                   run->waits_for != NULL ? run->waits_for : text);
    write_wait_kind(w, text,
                    run->wait == JOB_WAITS_STOP ? JOB_WAITS_STOP : JOB_WAITS_OTHER);
    return true;
}

static void
write_attempt(struct mu_jw *w, const struct jap_request *rq, const struct job_task_row *t)
{
    bool is_unknown =
        t->state == MU_TASK_RUNNING && t->finished_ms == 0 && is_unknown_attempt(rq, t);
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "id", t->id);
    mu_jw_kv_string(w, "agentId", t->agent_id);
    mu_jw_kv_string(w, "host", t->host);
    mu_jw_kv_string(w, "state",
                    mu_task_state_name(is_unknown ? MU_TASK_UNKNOWN : t->state));
    write_moment(w, "launchedAt", t->launched_ms);
    write_moment(w, "startedAt", t->started_ms);
    write_moment(w, "finishedAt", t->finished_ms);
    write_exit_status(w, t);
    mu_jw_kv_string(w, "message", t->message);
    mu_jw_object_end(w);
}

void jap_write_run(struct mu_jw *w,
                   const struct jap_request *rq,
                   const struct job_run_row *run)
{
    static const char *const causes[] = {[JOB_BY_HAND] = "hand",
                                         [JOB_BY_SCHEDULE] = "schedule",
                                         [JOB_BY_DEPENDENCIES] = "dependencies",
                                         [JOB_BY_RELEASE] = "release"};
    mu_jw_kv_string(w, "id", run->id);
    mu_jw_kv_string(w, "jobId", run->job_id);
    mu_jw_kv_string(w, "frameworkId", run->framework_id);
    mu_jw_kv_string(w, "status", own_run_states[run->state]);
    mu_jw_kv_string(w, "cause", causes[run->cause]);
    write_moment(w, "dueAt", run->due_ms);
    write_moment(w, "createdAt", run->created_ms);
    write_moment(w, "finishedAt", run->finished_ms);
    plug_kv_uint(w, "missedCount", run->missed_count);
    bool has_end = !jap_is_active(run) && run->task_count > 0;
    write_exit_status(w, has_end ? &run->tasks[run->task_count - 1] : NULL);
    write_sentence(w, rq, run, "reason", run->reason);
    if (!write_unknown(w, rq, run)) {
        write_sentence(w, rq, run, "waitsFor", run->waits_for);
        write_wait_kind(w, run->waits_for, run->wait);
    }
    mu_jw_kv_bool(w, "stoppedByUser", run->is_stopped_by_user);
    if (run->detail_at > 0) {
        write_sentence(w, rq, run, "detail", run->reason + run->detail_at);
    }
    plug_kv_uint(w, "attempts", run->attempts);
    plug_kv_array(w, "tasks");
    for (size_t i = 0; i < run->task_count; i++) {
        write_attempt(w, rq, &run->tasks[i]);
    }
    mu_jw_array_end(w);
}

struct run_writer {
    struct mu_jw *w;
    const struct jap_request *rq;
    bool has_written;
};

static void on_listed_run(void *arg, const struct job_run_row *run)
{
    struct run_writer *s = arg;
    mu_jw_object_begin(s->w);
    jap_write_run(s->w, s->rq, run);
    mu_jw_object_end(s->w);
    s->has_written = true;
}

static void on_last_run(void *arg, const struct job_run_row *run)
{
    if (!jap_is_active(run) && !((struct run_writer *)arg)->has_written) {
        on_listed_run(arg, run);
    }
}

void jap_write_runs(struct mu_jw *w,
                    const struct jap_request *rq,
                    const char *key,
                    const char *job_id,
                    size_t history_max)
{
    struct run_writer s = {.w = w, .rq = rq};
    plug_kv_array(w, key);
    (void)rq->api->calls->runs(rq->api->scheduler, job_id, NULL, history_max,
                               on_listed_run, &s); /* the caller has just found the job */
    mu_jw_array_end(w);
}

/* ---- schedules ---- */

struct due_times {
    int64_t ms[NEXT_TIMES_MAX];
    unsigned count;
    const struct cron_zone *zone; /* NULL: no schedule, or its zone is gone */
    bool restricts_both_days;
};

static void find_due_times(const struct jap *api,
                           const struct job_schedule *s,
                           int64_t first_ms,
                           unsigned max,
                           struct due_times *out)
{
    struct cron_line *line;
    *out = (struct due_times){0};
    if (s->id == NULL || cron_parse(s->cron, &line, NULL) < 0) {
        return;
    }
    out->restricts_both_days = cron_restricts_both_days(line);
    int64_t at = cron_zone_get(api->zones, s->timezone, &out->zone, NULL) == 0
                     ? api->host->wall_ms(api->host)
                     : 0;
    at = at != 0 && first_ms > at ? first_ms - 1 : at;
    while (at != 0 && out->count < max && out->count < NEXT_TIMES_MAX) {
        at = cron_next(line, out->zone, at);
        out->ms[out->count] = at;
        out->count += at != 0;
    }
    cron_line_destroy(line);
}

int64_t jap_next_time(const struct jap *api, const struct job_schedule *s)
{
    struct due_times due;
    find_due_times(api, s, 0, 1, &due);
    return due.ms[0];
}

/* "2026-03-29T03:00:00+02:00" */
static void write_local_time(struct mu_jw *w, const struct cron_zone *zone, int64_t at_ms)
{
    char local[MU_TIME_TEXT], text[MU_TIME_TEXT + 24];
    int minutes = cron_zone_offset_s(zone, at_ms) / 60;
    mu_time_format(at_ms + (int64_t)minutes * 60000, local);
    (void)snprintf(text, sizeof(text), "%.19s%c%02d:%02d", local, minutes < 0 ? '-' : '+',
                   abs(minutes) / 60, abs(minutes) % 60);
    mu_jw_string(w, text);
}

void jap_write_times(struct mu_jw *w,
                     const struct jap *api,
                     const struct job *job,
                     int64_t first_ms,
                     unsigned next_count)
{
    struct due_times due;
    find_due_times(api, &job->schedule, first_ms, next_count, &due);
    plug_kv_array(w, "next");
    for (unsigned i = 0; i < due.count && job->schedule.is_enabled; i++) {
        write_local_time(w, due.zone, due.ms[i]);
    }
    mu_jw_array_end(w);
    plug_kv_array(w, "notes");
    if (due.restricts_both_days) {
        mu_jw_string(
            w, "The schedule restricts the day of the month and the day of the week, and "
               "both must match. In the cron of Unix, one of them is enough.");
    }
    if (due.zone != NULL && due.count == 0) {
        mu_jw_string(w,
                     "All times of the schedule have passed, so it starts no more runs.");
    }
    mu_jw_array_end(w);
}

/* ---- jobs ---- */

void jap_write_job(struct mu_jw *w,
                   const struct jap_request *rq,
                   const struct job_row *row,
                   unsigned next_count)
{
    const struct job *job = row->job;
    struct run_writer last = {.w = w, .rq = rq};
    mu_jw_kv_string(w, "id", job->id);
    plug_kv_object(w, "definition");
    jap_write_definition(w, &rq->viewer, job, true);
    mu_jw_object_end(w);
    PLUG_AUTO_APP *shown = plug_app_shown(&rq->viewer, job->task);
    mrt_compose_summary_write(w, shown);
    write_moment(w, "version", job->version_ms);
    mu_jw_kv_bool(w, "once", job->is_once);
    if (job_is_internal(job)) {
        mu_jw_kv_bool(w, "internal", true);
    }
    jap_write_times(w, rq->api, job, row->next_ms, next_count);
    mu_jw_kv_string(w, "waitsFor", jap_visible_wait(&rq->viewer, row));
    write_wait_kind(w, row->waits_for, row->wait);
    jap_write_runs(w, rq, "activeRuns", job->id, 0);
    mu_jw_key(w, "lastRun");
    (void)rq->api->calls->runs(rq->api->scheduler, job->id, NULL, 1, on_last_run,
                               &last); /* the caller has just found the job */
    if (!last.has_written) {
        mu_jw_null(w);
    }
    plug_kv_uint(w, "successCount", row->success_count);
    plug_kv_uint(w, "failureCount", row->failure_count);
    plug_kv_uint(w, "missedCount", row->missed_count);
    write_moment(w, "lastSuccessAt", row->last_success_ms);
    write_moment(w, "lastFailureAt", row->last_failure_ms);
}

struct brief_runs {
    struct mu_jw *w;
    const struct jap_request *rq;
    bool has_active, has_last;
};

static void on_brief_run(void *arg, const struct job_run_row *run)
{
    struct brief_runs *s = arg;
    bool is_active = jap_is_active(run);
    bool *has = is_active ? &s->has_active : &s->has_last;
    const char *text = is_active ? run->waits_for : run->reason;
    if (*has) {
        return;
    }
    *has = true;
    plug_kv_object(s->w, is_active ? "activeRun" : "lastRun");
    mu_jw_kv_string(s->w, "status", own_run_states[run->state]);
    write_moment(s->w, is_active ? "createdAt" : "finishedAt",
                 is_active ? run->created_ms : run->finished_ms);
    if (!write_unknown(s->w, s->rq, run)) {
        if (text != NULL) {
            write_sentence(s->w, s->rq, run, is_active ? "waitsFor" : "reason", text);
        }
        write_wait_kind(s->w, run->waits_for, run->wait);
    }
    if (run->is_stopped_by_user) {
        mu_jw_kv_bool(s->w, "stoppedByUser", true);
    }
    mu_jw_object_end(s->w);
}

void jap_write_brief_job(struct mu_jw *w,
                         const struct jap_request *rq,
                         const struct job_row *row)
{
    const struct job *job = row->job;
    struct brief_runs runs = {.w = w, .rq = rq};
    mu_jw_kv_string(w, "id", job->id);
    if (plug_has_project(job->task)) {
        mu_jw_kv_string(w, "composeName", plug_app_name(job->task));
    }
    if (job->is_once) {
        mu_jw_kv_bool(w, "once", true);
    }
    if (job_is_internal(job)) {
        mu_jw_kv_bool(w, "internal", true);
    }
    if (job->schedule.id != NULL) {
        plug_kv_object(w, "schedule");
        mu_jw_kv_string(w, "cron", job->schedule.cron);
        mu_jw_kv_string(w, "timezone", job->schedule.timezone);
        mu_jw_kv_bool(w, "enabled", job->schedule.is_enabled);
        mu_jw_object_end(w);
    }
    if (job->dependencies.count > 0) {
        plug_kv_uint(w, "dependencyCount", job->dependencies.count);
    }
    if (row->next_ms != 0) {
        write_moment(w, "nextAt", row->next_ms);
    }
    plug_kv_nonempty(w, "waitsFor", jap_visible_wait(&rq->viewer, row));
    write_wait_kind(w, row->waits_for, row->wait);
    (void)rq->api->calls->runs(rq->api->scheduler, job->id, NULL, 1, on_brief_run,
                               &runs); /* the caller has just found the job */
}
