/* See own.h. */
#include "own.h"

#include "answers.h"
#include "base/alloc.h"
#include "base/parse.h"
#include "changes.h"
#include "definitions/codec_request.h"
#include "definitions/jobs/codec_job.h"
#include "definitions/json/members.h"
#include "listing.h"
#include "own_rows.h"
#include "rights.h"

enum { NEXT_IN_LIST = 1, NEXT_OF_ONE_JOB = 5 };

/* ---- jobs ---- */

static void write_own_element(struct mu_jw *w,
                              const struct jap_request *rq,
                              const struct job_row *row,
                              unsigned next_count)
{
    mu_jw_object_begin(w);
    jap_write_job(w, rq, row, next_count);
    mu_jw_object_end(w);
}

static void write_brief_element(struct mu_jw *w,
                                const struct jap_request *rq,
                                const struct job_row *row,
                                unsigned options)
{
    (void)options;
    mu_jw_object_begin(w);
    jap_write_brief_job(w, rq, row);
    mu_jw_object_end(w);
}

void jap_own_list(struct jap_request *rq)
{
    bool is_brief = false;
    if (jap_read_switch(rq, "brief", &is_brief)) {
        jap_list(rq, "jobs", is_brief ? write_brief_element : write_own_element,
                 NEXT_IN_LIST);
    }
}

static void answer_own_job(const struct jap_request *rq,
                           const struct job_row *row,
                           const struct mu_strings *warnings)
{
    MU_AUTO_BUF(refusal, 1024);
    struct jap_answer a;
    struct mu_jw *w = jap_answer_begin(&a);
    mu_jw_object_begin(w);
    jap_write_job(w, rq, row, NEXT_OF_ONE_JOB);
    mrt_strings_write(w, "warnings", warnings);
    mu_jw_kv_bool(w, "mayChange",
                  jap_change_refusal(&rq->viewer, row->job->id, &refusal) == 0);
    mu_jw_object_end(w);
    jap_answer_send(&a, rq, 200);
}

void jap_own_get(struct jap_request *rq)
{
    struct jap_found found;
    struct mu_strings warnings = {0};
    if (jap_find(rq, &found)) {
        jap_add_warnings(found.row.job, &warnings);
        answer_own_job(rq, &found.row, &warnings);
    }
    mu_strings_release(&warnings);
    jap_found_release(&found);
}

static void on_own_stored(const struct jap_change *c, const struct job_result *result)
{
    struct jap_found found;
    (void)result;
    /* A later request may have deleted the job already. */
    bool exists = jap_look_up(c->rq.api, c->job->id, &found);
    answer_own_job(&c->rq, exists ? &found.row : &(struct job_row){.job = c->job},
                   &c->warnings);
    jap_found_release(&found);
}

void jap_own_put(struct jap_request *rq)
{
    struct mu_strings warnings = {0};
    struct jap_found stored;
    struct job *job = jap_read_job(rq, &warnings);
    if (job != NULL) {
        (void)jap_look_up(rq->api, job->id, &stored); /* the job may be new */
        jap_store(rq, job, stored.row.job, &warnings, on_own_stored);
        jap_found_release(&stored);
    }
    job_unref(job);
    mu_strings_release(&warnings);
}

static void on_own_deleted(const struct jap_change *c, const struct job_result *result)
{
    struct jap_answer a;
    struct mu_jw *w = jap_answer_begin(&a);
    (void)result;
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "id", c->job->id);
    mu_jw_object_end(w);
    jap_answer_send(&a, &c->rq, 200);
}

void jap_own_delete(struct jap_request *rq)
{
    jap_delete(rq, "force", on_own_deleted);
}

/* ---- runs ---- */

void jap_own_runs(struct jap_request *rq)
{
    struct jap_found found;
    struct jap_answer a;
    char text[24];
    uint64_t limit = SIZE_MAX;
    int len = mu_http_query_get(rq->http->query, "limit", 0, text, sizeof(text));
    if (len != MU_E_NOT_FOUND && (len < 0 || mu_parse_u64(text, &limit, NULL) < 0)) {
        jap_refuse(rq, 400, "The parameter limit must be a whole number, 0 or more.");
    } else if (jap_find(rq, &found)) {
        struct mu_jw *w = jap_answer_begin(&a);
        mu_jw_object_begin(w);
        jap_write_runs(w, rq, "runs", rq->id, (size_t)limit);
        mu_jw_object_end(w);
        jap_answer_send(&a, rq, 200);
        jap_found_release(&found);
    }
}

/* warnings may be NULL. */
static void answer_own_run(const struct jap_request *rq,
                           int status,
                           const struct job_run_row *run,
                           const struct mu_strings *warnings)
{
    struct jap_answer a;
    struct mu_jw *w = jap_answer_begin(&a);
    mu_jw_object_begin(w);
    jap_write_run(w, rq, run);
    if (warnings != NULL) {
        mrt_strings_write(w, "warnings", warnings);
    }
    mu_jw_object_end(w);
    jap_answer_send(&a, rq, status);
}

static void on_own_run(void *arg, const struct job_run_row *run)
{
    answer_own_run(arg, 200, run, NULL);
}

void jap_own_run(struct jap_request *rq)
{
    const struct jap *api = rq->api;
    struct jap_found found;
    if (jap_find(rq, &found) &&
        api->calls->runs(api->scheduler, found.row.job->id, rq->sub, SIZE_MAX, on_own_run,
                         rq) <= 0) {
        jap_refuse_unknown_run(rq);
    }
    jap_found_release(&found);
}

static void on_own_started(const struct jap_change *c, const struct job_result *result)
{
    answer_own_run(&c->rq, 201, result->run, &c->warnings);
}

void jap_own_start(struct jap_request *rq)
{
    if (rq->http->body_len == 0) {
        jap_start(rq, NULL, NULL, NULL, on_own_started);
        return;
    }
    struct mrt_body *body = jap_read_body(rq);
    if (body == NULL) {
        return;
    }
    const struct mrt_job_source source = {.id = rq->id, .zones = rq->api->zones};
    struct mrt_problems problems = {0};
    struct mu_strings warnings = {0};
    mu_auto_free char *run_id = NULL;
    struct job *once = mrt_request_start(body, &source, &run_id, &problems);
    if (mrt_problems_any(&problems)) {
        jap_refuse_problems(rq, &problems);
    } else {
        jap_add_notes(&problems, &warnings);
        jap_start(rq, once, run_id, &warnings, on_own_started);
    }
    job_unref(once);
    mu_strings_release(&warnings);
    mrt_problems_release(&problems);
    mrt_body_free(body);
}

static void on_own_stopped(const struct jap_change *c, const struct job_result *result)
{
    answer_own_run(&c->rq, 200, result->run, NULL);
}

void jap_own_stop(struct jap_request *rq)
{
    struct jap_found found;
    bool force = false;
    if (jap_read_switch(rq, "force", &force) && jap_find_to_change(rq, &found)) {
        jap_stop(rq, found.row.job, force, on_own_stopped);
        jap_found_release(&found);
    }
}
