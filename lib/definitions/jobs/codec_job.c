/* See codec_job.h. */
#include "definitions/jobs/codec_job.h"

#include <stdio.h>
#include <string.h>

#include "apps/app_of_task.h"
#include "base/alloc.h"
#include "definitions/changes/codec_differences.h"
#include "definitions/changes/codec_service_keys.h"
#include "definitions/changes/codec_source.h"
#include "definitions/codec_body.h"
#include "definitions/codec_labels.h"
#include "definitions/jobs/codec_run.h"
#include "definitions/jobs/codec_schedule.h"
#include "definitions/jobs/codec_strict.h"
#include "definitions/own/codec_release.h"
#include "jobs/calls.h"
#include "kit/json_members.h"

enum {
    JOB_DESCRIPTION_MAX = 16 * 1024,
    JOB_DEPENDENCIES_MAX = 100, /* each is compared with all others */
    /* A stored record has at most 1 MiB, and a run's record contains the definition. */
    JOB_BYTES_MAX = 768 * 1024,
};

/* ---- ids ---- */

const char *mrt_job_id_fault(const char *id)
{
    if (strlen(id) > JOB_ID_MAX) {
        return "must not be longer than 160 characters";
    }
    for (size_t len;; id += len + 1) {
        len = strcspn(id, ".");
        if (!mrt_is_job_name(id, len)) {
            return "must be names that are joined by dots, such as shop.backup. A name "
                   "has lower-case letters, digits and inner dashes.";
        }
        if (id[len] == '\0') {
            return NULL;
        }
    }
}

/* Returns NULL after a problem. The caller frees the result. */
static char *take_job_id(struct mrt_problems *problems,
                         const char *path,
                         const char *text,
                         const char *group)
{
    char whole[MU_APP_ID_MAX];
    const char *id =
        group != NULL && mrt_job_id_resolve(text, group, whole) ? whole : text;
    const char *fault = mrt_job_id_fault(id);
    if (fault != NULL) {
        mrt_problem_add(problems, MRT_MODEL, path, "%s", fault);
        return NULL;
    }
    return mu_xstrdup(id);
}

static char *read_job_id(const struct mrt_at *at, const json_t *o, const char *group)
{
    mu_auto_free char *text = NULL;
    char path[MRT_PATH_MAX];
    mrt_path(at, "id", path);
    return mrt_require_member(at, o, "id") && mrt_read_word(at, o, "id", &text)
               ? take_job_id(at->problems, path, text, group)
               : NULL;
}

/* ---- reading ---- */

/* Metronome has [{"id": "a"}], and people also write ["a"]. */
static void read_job_dependencies(const struct mrt_at *at,
                                  const json_t *body,
                                  const char *group,
                                  struct job *job)
{
    const json_t *list = mrt_read_array(at, body, "dependencies");
    if (json_array_size(list) > JOB_DEPENDENCIES_MAX) {
        mrt_refuse(at, "dependencies", "may have at most 100 entries");
        return;
    }
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *e = json_array_get(list, i);
        char path[MRT_PATH_MAX];
        mrt_path_index(at, "dependencies", i, path);
        const struct mrt_at in = {at->problems, path};
        mu_auto_free char *id =
            json_is_string(e)
                ? take_job_id(at->problems, path, json_string_value(e), group)
            : mrt_require_object(&in, e) ? read_job_id(&in, e, group)
                                         : NULL;
        if (id == NULL) {
            continue;
        }
        for (size_t k = 0; k < job->dependencies.count; k++) {
            if (strcmp(job->dependencies.v[k], id) == 0) {
                mrt_problem_add(at->problems, MRT_MODEL, path,
                                "names the job '%s' a second time", id);
            }
        }
        if (job->id != NULL && strcmp(job->id, id) == 0) {
            mrt_problem_add(at->problems, MRT_MODEL, path, "names the job itself");
        }
        mu_strings_add(&job->dependencies, id);
    }
}

static void check_job_size(const struct mrt_at *at, const struct job *job)
{
    struct mu_jw w;
    MU_AUTO_BUF(text, JOB_BYTES_MAX);
    mu_jw_init(&w, &text);
    mu_jw_object_begin(&w);
    mrt_job_write(&w, job, true);
    if (!mu_buf_ok(&text)) {
        mrt_problem_add(at->problems, MRT_MODEL, at->path,
                        "The definition is larger than 768 KiB. Put large texts into the "
                        "image, or download them.");
    }
    (void)mrt_problems_spend(at->problems, text.len); /* adds the problem */
}

static void read_job_members(const struct mrt_at *at,
                             const json_t *body,
                             const struct mrt_job_source *source,
                             struct job *job,
                             struct mu_app *task)
{
    char path[MRT_PATH_MAX];
    mrt_path(at, "id", path);
    job->id = source->id != NULL ? take_job_id(at->problems, path, source->id, NULL)
                                 : read_job_id(at, body, source->group);
    const char *in_body = json_string_value(json_object_get(body, "id"));
    if (source->id != NULL && in_body != NULL && strcmp(in_body, source->id) != 0) {
        mrt_drop(at, body, "id", "has no effect, because the URL names another job.");
    }
    if (job->id != NULL) {
        job_path(job->id, path);
        mu_text_set(&task->id, path);
    }
    if (mrt_read_text(at, body, "description", &job->description) &&
        strlen(job->description) > JOB_DESCRIPTION_MAX) {
        mrt_refuse(at, "description", "must not be longer than 16 KiB");
    }
    mrt_labels_decode(at, body, task);
    if (mu_pairs_get(&task->labels, PLUG_LABEL_LIKE) != NULL) {
        mrt_refuse(at, "labels/" PLUG_LABEL_LIKE, "is set by Muster. Use 'run.like'.");
    }
    read_job_dependencies(at, body, source->group, job);
    mrt_schedules_decode(at, body, source->zones, job);
    if (job->schedule.id != NULL && job->dependencies.count > 0) {
        mrt_refuse(at, "dependencies",
                   "cannot stand beside a schedule. Remove one of the two.");
    }
    const json_t *run =
        mrt_require_member(at, body, "run") ? mrt_read_object(at, body, "run") : NULL;
    if (run != NULL) {
        mrt_path(at, "run", path);
        mrt_run_decode(&(struct mrt_at){at->problems, path}, run, source->group, job,
                       task);
    }
    /* For editors, and for clients that send back what they have received. */
    MRT_ALLOW(at, body, "id", "$schema", "activeRuns", "history", "historySummary");
}

struct job *mrt_job_decode(const struct mrt_at *at,
                           const json_t *body,
                           const struct mrt_job_source *source)
{
    struct job *job = job_create();
    struct mu_app *task = mu_app_create();
    size_t first_look_up = at->problems->look_up_count;
    size_t first_note = at->problems->notes.count;
    job->task = task;
    if (!mrt_require_object(at, body)) {
        return job;
    }
    read_job_members(at, body, source, job, task);
    mrt_notes_assign(&at->problems->notes, first_note, at->path, task);
    mrt_refuse_unknown(at, body, first_look_up);
    if (!mrt_problems_any(at->problems)) {
        check_job_size(at, job);
    }
    /* Unlike an app, a job is complete when it is decoded. */
    if (!mrt_problems_any(at->problems) && mrt_source_awaits_seal(task)) {
        json_auto_t *comparable = mrt_job_comparable(job);
        mrt_source_seal(task, mrt_service_hash(comparable));
    }
    return job;
}

struct job *mrt_request_job(const struct mrt_body *b,
                            const struct mrt_job_source *source,
                            struct mrt_problems *problems)
{
    return mrt_job_decode(&(struct mrt_at){problems, ""}, b->root, source);
}

static bool is_run_id(const char *id)
{
    enum { TIME_DIGITS = 14 };
    return strlen(id) == JOB_RUN_ID_LEN && strspn(id, "0123456789") >= TIME_DIGITS &&
           strspn(id, "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ") ==
               JOB_RUN_ID_LEN;
}

struct job *mrt_request_start(const struct mrt_body *b,
                              const struct mrt_job_source *source,
                              char **out_run_id,
                              struct mrt_problems *problems)
{
    const struct mrt_at at = {problems, ""};
    size_t first_look_up = problems->look_up_count;
    if (!mrt_require_object(&at, b->root)) {
        return NULL;
    }
    if (mrt_read_word(&at, b->root, "id", out_run_id) && !is_run_id(*out_run_id)) {
        mrt_refuse(&at, "id",
                   "must be a time such as 20260105030000, and five letters or digits");
    }
    const json_t *given = mrt_read_object(&at, b->root, "job");
    mrt_refuse_unknown(&at, b->root, first_look_up);
    struct job *job = given != NULL ? mrt_job_decode(&at, given, source) : NULL;
    if (job != NULL && (job->schedule.id != NULL || job->dependencies.count > 0)) {
        mrt_refuse(&at, job->schedule.id != NULL ? "schedules" : "dependencies",
                   "is only for stored jobs, and this job runs once");
    }
    return job;
}

/* ---- writing ---- */

void mrt_job_write(struct mu_jw *w, const struct job *job, bool with_schedules)
{
    mu_jw_kv_string(w, "id", job->id);
    plug_kv_optional(w, "description", job->description);
    mrt_labels_write(w, job->task);
    /* The clients of Metronome's releases do not know this member. */
    if (job->dependencies.count > 0) {
        plug_kv_array(w, "dependencies");
        for (size_t i = 0; i < job->dependencies.count; i++) {
            mu_jw_object_begin(w);
            mu_jw_kv_string(w, "id", job->dependencies.v[i]);
            mu_jw_object_end(w);
        }
        mu_jw_array_end(w);
    }
    plug_kv_object(w, "run");
    mrt_run_write(w, job);
    mu_jw_object_end(w);
    if (with_schedules) {
        plug_kv_array(w, "schedules");
        if (job->schedule.id != NULL) {
            mu_jw_object_begin(w);
            mrt_schedule_write(w, &job->schedule);
            mu_jw_object_end(w);
        }
        mu_jw_array_end(w);
    }
}

json_t *mrt_job_comparable(const struct job *job)
{
    struct mu_jw w;
    MU_AUTO_BUF(text, SIZE_MAX);
    mu_jw_init(&w, &text);
    mu_jw_object_begin(&w);
    mrt_job_write(&w, job, true);
    mu_jw_object_end(&w);
    json_t *c = json_loadb(mu_buf_str(&text), text.len, JSON_ALLOW_NUL, NULL);
    mrt_job_make_comparable(c);
    return c;
}

void mrt_job_warnings(const struct job *job, mrt_warning_cb cb, void *arg)
{
    mrt_run_warnings(job, cb, arg);
}
