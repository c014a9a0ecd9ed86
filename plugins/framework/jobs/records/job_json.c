/* See job_json.h. */
#include "records/job_json.h"

#include <string.h>

#include <muster/kind/registry.h>

#include "base/alloc.h"
#include "base/parse.h"
#include "records/app_json.h"
#include "records/migrate/outcomes.h"

#define RECORD_FORMAT 1

/* Read a member that must be a number from 1 to max. */
static uint32_t
choice_decode(struct mu_jr *r, const struct mu_jv *o, const char *key, uint32_t max)
{
    uint32_t value = (uint32_t)mu_jr_uint(r, o, key, max);
    if (value == 0) {
        mu_jr_fail(r, key, "is missing");
    }
    return value;
}

static char *needed_text_decode(struct mu_jr *r, const struct mu_jv *o, const char *key)
{
    char *text = mu_jr_strdup(r, o, key);
    if (text == NULL) {
        mu_jr_fail(r, key, "is missing");
    }
    return text;
}

static uint64_t count_decode(struct mu_jr *r, const struct mu_jv *o, const char *key)
{
    return mu_jr_uint(r, o, key, INT64_MAX);
}

/* ---- definitions ---- */

static void task_member_encode(struct mu_jw *w, const struct mu_app *task)
{
    mu_jw_key(w, "task");
    app_encode(w, task);
}

static struct mu_app *task_member_decode(struct mu_jr *r, const struct mu_jv *o)
{
    const struct mu_jv *task = mu_jr_object(r, o, "task");
    if (task == NULL) {
        mu_jr_fail(r, "task", "is missing");
        return NULL;
    }
    return app_decode(r, task);
}

static void schedule_encode(struct mu_jw *w, const struct job_schedule *s)
{
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "id", s->id);
    mu_jw_kv_string(w, "cron", s->cron);
    mu_jw_kv_string(w, "timezone", s->timezone);
    mu_jw_opt_uint(w, "starting_deadline", s->starting_deadline_ms);
    mu_jw_opt_uint(w, "overlap", s->overlap);
    mu_jw_opt_true(w, "enabled", s->is_enabled);
    mu_jw_object_end(w);
}

static void
schedule_decode(struct mu_jr *r, const struct mu_jv *o, struct job_schedule *s)
{
    s->id = needed_text_decode(r, o, "id");
    s->cron = needed_text_decode(r, o, "cron");
    s->timezone = needed_text_decode(r, o, "timezone");
    s->starting_deadline_ms = count_decode(r, o, "starting_deadline");
    s->overlap = choice_decode(r, o, "overlap", JOB_REPLACE);
    s->is_enabled = mu_jr_bool(r, o, "enabled");
}

static void definition_encode(struct mu_jw *w, const struct job *j)
{
    mu_jw_opt_text(w, "description", j->description);
    mu_jw_key(w, "dependencies");
    mu_strings_encode(w, &j->dependencies);
    if (j->schedule.id != NULL) {
        mu_jw_key(w, "schedule");
        schedule_encode(w, &j->schedule);
    }
    /* The digest has a member of its own. */
    struct mu_app by_tag = *j->task;
    by_tag.image_digests = (struct mu_pairs){0};
    task_member_encode(w, &by_tag);
    mu_jw_opt_text(w, "digest", mu_pairs_get(&j->task->image_digests, ""));
    mu_jw_opt_true(w, "on_failure", j->restart.is_on_failure);
    mu_jw_opt_true(w, "has_retries", j->restart.has_retries);
    mu_jw_opt_uint(w, "retries", j->restart.retries);
    mu_jw_opt_uint(w, "delay", j->restart.delay_ms);
    mu_jw_opt_uint(w, "active_deadline", j->restart.active_deadline_ms);
    mu_jw_opt_uint(w, "time_limit", j->time_limit_ms);
    mu_jw_opt_text(w, "like", j->like);
    mu_jw_opt_true(w, "like_volumes", j->has_like_volumes);
    mu_jw_opt_text(w, "agent", j->agent_id);
    mu_jw_opt_true(w, "once", j->is_once);
    mu_jw_opt_true(w, "walled", j->is_walled);
}

static struct job *
definition_decode(struct mu_jr *r, const struct mu_jv *o, const struct jobs_record *key)
{
    struct job *j = job_create();
    j->id = mu_xstrdup(key->job_id);
    j->version_ms = key->version_ms;
    j->description = mu_jr_strdup(r, o, "description");
    mu_strings_decode(r, o, "dependencies", &j->dependencies);
    const struct mu_jv *schedule = mu_jr_object(r, o, "schedule");
    if (schedule != NULL) {
        schedule_decode(r, schedule, &j->schedule);
    }
    struct mu_app *task = task_member_decode(r, o);
    mu_auto_free char *digest = mu_jr_strdup(r, o, "digest");
    if (task != NULL && digest != NULL) {
        mu_pairs_set(&task->image_digests, "", digest);
    }
    j->task = task;
    j->restart.is_on_failure = mu_jr_bool(r, o, "on_failure");
    j->restart.has_retries = mu_jr_bool(r, o, "has_retries");
    j->restart.retries = (uint32_t)mu_jr_uint(r, o, "retries", UINT32_MAX);
    j->restart.delay_ms = count_decode(r, o, "delay");
    j->restart.active_deadline_ms = count_decode(r, o, "active_deadline");
    j->time_limit_ms = count_decode(r, o, "time_limit");
    j->like = mu_jr_strdup(r, o, "like");
    j->has_like_volumes = mu_jr_bool(r, o, "like_volumes");
    j->agent_id = mu_jr_strdup(r, o, "agent");
    j->is_once = mu_jr_bool(r, o, "once");
    j->is_walled = mu_jr_bool(r, o, "walled");
    return j;
}

/* ---- states ---- */

static void job_state_encode(struct mu_jw *w, const struct jobs_state_record *s)
{
    mu_jw_opt_int(w, "version", s->version_ms);
    mu_jw_opt_int(w, "last_due", s->last_due_ms);
    mu_jw_opt_int(w, "rewound_from", s->rewound_from_ms);
    mu_jw_opt_uint(w, "successes", s->success_count);
    mu_jw_opt_uint(w, "failures", s->failure_count);
    mu_jw_opt_uint(w, "missed", s->missed_count);
    mu_jw_opt_int(w, "last_success", s->last_success_ms);
    mu_jw_opt_int(w, "last_failure", s->last_failure_ms);
    mu_jw_opt_uint(w, "created_order", s->created_order);
    mu_jw_opt_uint(w, "success_order", s->success_order);
    mu_jw_opt_uint(w, "trigger_order", s->trigger_order);
}

static void
job_state_decode(struct mu_jr *r, const struct mu_jv *o, struct jobs_state_record *s)
{
    s->version_ms = mu_jr_int(r, o, "version");
    s->last_due_ms = mu_jr_int(r, o, "last_due");
    s->rewound_from_ms = mu_jr_int(r, o, "rewound_from");
    s->success_count = count_decode(r, o, "successes");
    s->failure_count = count_decode(r, o, "failures");
    s->missed_count = count_decode(r, o, "missed");
    s->last_success_ms = mu_jr_int(r, o, "last_success");
    s->last_failure_ms = mu_jr_int(r, o, "last_failure");
    s->created_order = count_decode(r, o, "created_order");
    s->success_order = count_decode(r, o, "success_order");
    s->trigger_order = count_decode(r, o, "trigger_order");
}

/* ---- runs ---- */

static void attempt_encode(struct mu_jw *w, const struct jobs_attempt *a)
{
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "id", a->task_id);
    mu_jw_kv_string(w, "agent", a->agent_id);
    mu_jw_opt_text(w, "host", a->host);
    mu_jw_opt_uint(w, "state", a->state);
    mu_jw_opt_int(w, "launched", a->launched_ms);
    mu_jw_opt_int(w, "started", a->started_ms);
    mu_jw_opt_int(w, "finished", a->finished_ms);
    mu_jw_opt_true(w, "arrived", a->has_arrived);
    mu_jw_opt_true(w, "exited", a->has_exited);
    mu_jw_opt_int(w, "exit_status", a->exit_status);
    mu_jw_opt_text(w, "message", a->message);
    mu_jw_object_end(w);
}

static void attempt_decode(struct mu_jr *r, const struct mu_jv *o, struct jobs_attempt *a)
{
    a->task_id = needed_text_decode(r, o, "id");
    a->agent_id = needed_text_decode(r, o, "agent");
    a->host = mu_jr_strdup(r, o, "host");
    a->state = (uint32_t)mu_jr_uint(r, o, "state", UINT8_MAX);
    a->launched_ms = mu_jr_int(r, o, "launched");
    a->started_ms = mu_jr_int(r, o, "started");
    a->finished_ms = mu_jr_int(r, o, "finished");
    a->has_arrived = mu_jr_bool(r, o, "arrived");
    a->has_exited = mu_jr_bool(r, o, "exited");
    a->exit_status = (int32_t)mu_jr_int(r, o, "exit_status");
    a->message = mu_jr_strdup(r, o, "message");
}

static void run_record_encode(struct mu_jw *w, const struct jobs_run_record *run)
{
    mu_jw_opt_uint(w, "state", run->state);
    mu_jw_opt_uint(w, "cause", run->cause);
    mu_jw_opt_uint(w, "order", run->order);
    mu_jw_opt_int(w, "version", run->version_ms);
    mu_jw_opt_int(w, "due", run->due_ms);
    mu_jw_opt_int(w, "created", run->created_ms);
    mu_jw_opt_int(w, "finished", run->finished_ms);
    mu_jw_opt_uint(w, "missed", run->missed_count);
    mu_jw_opt_text(w, "reason", run->reason);
    mu_jw_opt_uint(w, "detail_at", run->detail_at);
    mu_jw_opt_true(w, "by_user", run->is_stopped_by_user);
    mu_jw_opt_true(w, "adopted", run->is_adopted);
    mu_jw_opt_uint(w, "attempts", run->attempts);
    mu_jw_opt_text(w, "quota", run->quota);
    mu_jw_key(w, "tasks");
    mu_jw_array_begin(w);
    for (size_t i = 0; i < run->task_count; i++) {
        attempt_encode(w, &run->tasks[i]);
    }
    mu_jw_array_end(w);
}

static void
run_record_decode(struct mu_jr *r, const struct mu_jv *o, struct jobs_run_record *run)
{
    run->state = choice_decode(r, o, "state", JOB_RUN_MISSED);
    run->cause = choice_decode(r, o, "cause", JOB_BY_RELEASE);
    run->order = count_decode(r, o, "order");
    run->version_ms = mu_jr_int(r, o, "version");
    run->due_ms = mu_jr_int(r, o, "due");
    run->created_ms = mu_jr_int(r, o, "created");
    run->finished_ms = mu_jr_int(r, o, "finished");
    run->missed_count = count_decode(r, o, "missed");
    run->reason = mu_jr_strdup(r, o, "reason");
    uint32_t at = (uint32_t)mu_jr_uint(r, o, "detail_at", UINT32_MAX);
    run->detail_at = run->reason != NULL && at < strlen(run->reason) ? at : 0;
    run->is_stopped_by_user =
        mu_jr_bool(r, o, "by_user") || migrate_run_is_stopped_by_user(run->reason);
    run->is_adopted = mu_jr_bool(r, o, "adopted");
    run->attempts = (uint32_t)mu_jr_uint(r, o, "attempts", UINT32_MAX);
    run->quota = mu_jr_strdup(r, o, "quota");
    migrate_run_reason(run->reason, &run->quota, &run->detail_at);
    mu_jv_foreach(e, mu_jr_objects(r, o, "tasks"))
    {
        if (run->task_count == JOBS_ATTEMPTS_KEPT) {
            mu_jr_fail(r, "tasks", "has too many elements");
            break;
        }
        run->tasks =
            mu_xrealloc_array(run->tasks, run->task_count + 1, sizeof(*run->tasks));
        attempt_decode(r, e, &run->tasks[run->task_count++]);
    }
    if (run->state == JOB_RUN_ACTIVE && run->task_count == 0) {
        mu_jr_fail(r, "tasks", "is empty, although the run is active");
    }
}

/* ---- records ---- */

void jobs_record_encode(struct mu_buf *out, const struct jobs_record *rec)
{
    struct mu_jw w;
    mu_jw_init(&w, out);
    mu_jw_object_begin(&w);
    mu_jw_kv_int(&w, "format", RECORD_FORMAT);
    switch ((enum jobs_record_kind)rec->kind) {
    case JOBS_REC_FRAMEWORK:
        mu_jw_kv_string(&w, "id", rec->framework_id.s);
        mu_jw_opt_int(&w, "restored", rec->restored_ms);
        mu_jw_opt_uint(&w, "doubt", rec->doubt);
        break;
    case JOBS_REC_JOB:
        definition_encode(&w, rec->job);
        break;
    case JOBS_REC_STATE:
        job_state_encode(&w, &rec->state);
        break;
    case JOBS_REC_RUN:
        run_record_encode(&w, &rec->run);
        break;
    case JOBS_REC_RELEASE:
    case JOBS_REC_LAUNCH:
        task_member_encode(&w, rec->app);
        break;
    }
    mu_jw_object_end(&w);
}

size_t jobs_record_size(const struct jobs_record *rec)
{
    MU_AUTO_BUF(value, SIZE_MAX / 2);
    jobs_record_encode(&value, rec);
    return value.len;
}

/* Read the parts of a key behind its prefix. jobs_record_key() writes them. */
static bool key_parts_parse(const char *parts, struct jobs_record *rec)
{
    size_t len = strcspn(parts, "/");
    if (len == 0 || len > JOB_ID_MAX) {
        return false;
    }
    rec->job_id = mu_xstrndup(parts, len);
    if (rec->kind == JOBS_REC_STATE || parts[len] == '\0') {
        return rec->kind == JOBS_REC_STATE && parts[len] == '\0';
    }
    const char *last = parts + len + 1;
    if (rec->kind == JOBS_REC_JOB) {
        return mu_parse_i64(last, &rec->version_ms, NULL) == 0;
    }
    if (strlen(last) != JOB_RUN_ID_LEN) {
        return false;
    }
    memcpy(rec->run_id, last, sizeof(rec->run_id));
    return true;
}

static bool record_key_parse(const char *key, struct jobs_record *rec)
{
    static const char *const prefixes[] = {
        [JOBS_REC_JOB] = "jobs/",        [JOBS_REC_STATE] = "states/",
        [JOBS_REC_RUN] = "runs/",        [JOBS_REC_RELEASE] = "releases/",
        [JOBS_REC_LAUNCH] = "launches/",
    };
    for (rec->kind = JOBS_REC_JOB; rec->kind < MU_COUNT_OF(prefixes); rec->kind++) {
        size_t len = strlen(prefixes[rec->kind]);
        if (strncmp(key, prefixes[rec->kind], len) == 0) {
            return key_parts_parse(key + len, rec);
        }
    }
    rec->kind = JOBS_REC_FRAMEWORK;
    return strcmp(key, "framework") == 0;
}

static void
record_value_decode(struct mu_jr *r, const struct mu_jv *o, struct jobs_record *rec)
{
    switch ((enum jobs_record_kind)rec->kind) {
    case JOBS_REC_FRAMEWORK:
        MU_JR_ID(r, o, "id", &rec->framework_id);
        rec->restored_ms = mu_jr_int(r, o, "restored");
        rec->doubt = (uint32_t)mu_jr_uint(r, o, "doubt", JOBS_STORE_WAS_RESTORED);
        break;
    case JOBS_REC_JOB:
        rec->job = definition_decode(r, o, rec);
        break;
    case JOBS_REC_STATE:
        job_state_decode(r, o, &rec->state);
        break;
    case JOBS_REC_RUN:
        run_record_decode(r, o, &rec->run);
        break;
    case JOBS_REC_RELEASE:
    case JOBS_REC_LAUNCH:
        rec->app = task_member_decode(r, o);
        break;
    }
}

int jobs_record_decode(const char *key,
                       const void *data,
                       size_t len,
                       struct jobs_record *out,
                       struct mu_error *err)
{
    struct jobs_record rec = {0};
    struct mu_jr r = {.err = err};
    mu_auto_jv struct mu_jv *o = mu_jr_load(&r, data, len, MU_REGISTRY_VALUE_MAX);
    if (o == NULL) {
        return mu_wrap(err, r.status, "registry key '%s'", key);
    }
    if (mu_jr_int(&r, o, "format") > RECORD_FORMAT) {
        r.status = mu_fail(err, MU_E_UNSUPPORTED, "it has a newer format");
    } else if (!record_key_parse(key, &rec)) {
        r.status = mu_fail(err, MU_E_INVALID, "the job scheduler has no such keys");
    } else {
        record_value_decode(&r, o, &rec);
    }
    if (r.status < 0) {
        jobs_record_release(&rec);
        return mu_wrap(err, r.status, "registry key '%s'", key);
    }
    *out = rec;
    return 0;
}
