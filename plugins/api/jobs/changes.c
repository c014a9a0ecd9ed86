/* See changes.h. */
#include "changes.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include <muster/notices.h>

#include "answers.h"
#include "apps/compose/wording.h"
#include "base/alloc.h"
#include "definitions/codec_request.h"
#include "definitions/jobs/codec_job.h"
#include "interfaces/projects.h"
#include "peers/refusal.h"
#include "rights.h"

enum { REFUSAL_MAX = 2048, WARNINGS_MAX = 100 };

/* ---- reading ---- */

bool jap_find_to_change(const struct jap_request *rq, struct jap_found *out)
{
    MU_AUTO_BUF(why, REFUSAL_MAX);
    int status = mrt_job_id_fault(rq->id) == NULL
                     ? jap_change_refusal(&rq->viewer, rq->id, &why)
                     : 0;
    if (status != 0) {
        *out = (struct jap_found){0};
        jap_refuse(rq, status, "%s", mu_buf_str(&why));
        return false;
    }
    return jap_find(rq, out);
}

static void on_job_warning(void *arg, const struct mrt_warning *w)
{
    struct mu_strings *warnings = arg;
    if (warnings->count < WARNINGS_MAX) {
        mu_auto_free char *text = mu_xasprintf("'%s' %s", w->member, w->why);
        mu_strings_add(warnings, text);
    }
}

void jap_add_notes(const struct mrt_problems *problems, struct mu_strings *warnings)
{
    for (size_t i = 0; i < problems->notes.count; i++) {
        const struct mrt_note *n = &problems->notes.v[i];
        on_job_warning(warnings, &(struct mrt_warning){n->member, n->why});
    }
}

void jap_add_warnings(const struct job *job, struct mu_strings *warnings)
{
    mrt_job_warnings(job, on_job_warning, warnings);
}

struct job *jap_read_job(const struct jap_request *rq, struct mu_strings *warnings)
{
    const struct mrt_job_source source = {.id = rq->id, .zones = rq->api->zones};
    struct mrt_problems problems = {0};
    struct mrt_body *body = jap_read_body(rq);
    struct job *job = body != NULL ? mrt_request_job(body, &source, &problems) : NULL;
    if (mrt_problems_any(&problems)) {
        jap_refuse_problems(rq, &problems);
        job_unref(mu_steal(&job));
    } else {
        jap_add_notes(&problems, warnings);
    }
    mrt_problems_release(&problems);
    mrt_body_free(body);
    return job;
}

/* ---- results ---- */

void jap_audit(const struct jap_request *rq,
               const char *action,
               const struct job *job,
               const char *run_id)
{
    jap_audit_for(rq->api->host, rq->http->principal, rq->http->peer, action, job,
                  run_id);
}

void jap_audit_for(const struct mu_host *host,
                   const char *principal,
                   const char *peer,
                   const char *action,
                   const struct job *job,
                   const char *run_id)
{
    const char *job_id = job->id;
    const struct plug_phrase title = plug_has_project(job->task)
                                         ? plug_app_title(job->task)
                                         : plug_phrase_format("%s", job_id);
    /* The core's line has only the URL, which may not name the job or the run. */
    host->log(host, MU_INFO, "audit", "principal=%s action=%s job=%s run=%s from=%s",
              principal != NULL ? principal : "-", action, job_id,
              run_id != NULL ? run_id : "-", peer);
    if (strcmp(action, "refuse") != 0) {
        char path[JOB_ID_MAX + 2];
        job_path(job_id, path);
        mu_auto_free char *text =
            run_id != NULL ? mu_xasprintf("The run %s of the job %s was told to %s.",
                                          run_id, title.s, action)
                           : mu_xasprintf("The job %s was %s.", title.s,
                                          strcmp(action, "delete") == 0  ? "deleted"
                                          : strcmp(action, "store") == 0 ? "stored"
                                                                         : "stopped");
        const struct mu_notice n = {sizeof(n), "change", text, path,
                                    .principal = principal};
        mu_notice_tell(host, &n);
    }
}

void jap_tell_projects(const struct jap_request *rq, const char *job_id, bool is_applied)
{
    void *instance;
    const struct plug_project_calls *projects =
        plug_projects_find(rq->api->host, &instance);
    if (projects != NULL) {
        projects->job_changed(instance, job_id, rq->http->principal, is_applied);
    }
}

static void destroy_change(struct jap_change *c)
{
    plug_jobs_end(&c->rq.api->unfinished);
    job_unref(c->job);
    mu_strings_release(&c->warnings);
    free(c);
}

/* The scheduler's sentences about dependencies name other jobs and apps, which may be
 * hidden from the person. */
static void refuse_change(const struct jap_change *c, const struct job_result *r)
{
    const struct jap_request *rq = &c->rq;
    bool is_store = c->type == JOB_CMD_PUT && !c->is_deletion;
    bool hides = !rq->viewer.sees_apps;
    if (r->status == MU_E_CONFLICT && is_store) {
        if (!jap_repeat(rq)) {
            jap_refuse(rq, 409, "Others keep changing the job '%s'. Try again.",
                       c->job->id);
        }
    } else if (c->is_deletion && hides &&
               (r->status == MU_E_CONFLICT || r->status == MU_E_INVALID)) {
        jap_refuse(rq, 409,
                   "The job '%s' is in use: another job depends on it, or an app names "
                   "it in 'release.before'.",
                   c->job->id);
    } else if (r->status == MU_E_INVALID && r->path != NULL && !c->is_deletion) {
        jap_refuse_member(
            rq, r->path,
            hides && strstr(r->path, "dependencies") != NULL
                ? "must name jobs that are stored, and that do not depend on this one"
                : r->text);
    } else {
        jap_refuse_code(rq, r->status, r->text);
    }
}

static void on_job_result(void *arg, const struct job_result *result)
{
    struct jap_change *c = arg;
    if (result->status < 0) {
        refuse_change(c, result);
    } else {
        jap_audit(&c->rq,
                  c->is_deletion             ? "delete"
                  : c->type == JOB_CMD_PUT   ? "store"
                  : c->type == JOB_CMD_START ? "start"
                                             : "stop",
                  c->job, result->run != NULL ? result->run->id : NULL);
        if (c->type == JOB_CMD_PUT) {
            jap_tell_projects(&c->rq, c->job->id, false);
        }
        c->done(c, result);
    }
    destroy_change(c);
}

static void submit_job_command(const struct jap_request *rq,
                               const struct job_command *cmd,
                               const struct job *job,
                               const struct mu_strings *warnings,
                               jap_done_cb done)
{
    struct jap *api = rq->api;
    struct jap_change *c = MU_NEW(struct jap_change);
    struct mu_error err = {0};
    *c = (struct jap_change){.rq = *rq,
                             .type = cmd->type,
                             .is_deletion = cmd->id_count > 0,
                             .job = job_ref(job),
                             .done = done};
    if (warnings != NULL) {
        mu_strings_copy(&c->warnings, warnings);
        jap_add_warnings(job, &c->warnings);
    }
    plug_jobs_begin(&api->unfinished);
    int rc = api->calls->submit(api->scheduler, cmd, on_job_result, c, &err);
    if (rc < 0) {
        on_job_result(c, &(struct job_result){.status = rc, .text = err.text});
    }
}

/* ---- commands ---- */

static bool may_have_job(const struct jap_request *rq,
                         const struct job *job,
                         const struct job *stored)
{
    MU_AUTO_BUF(why, REFUSAL_MAX);
    struct jap_releases releases = {0};
    int status = jap_job_refusal(&rq->viewer, job, stored, false, &releases, &why);
    jap_releases_release(&releases);
    if (status == 403 && rq->id == NULL) {
        jap_audit(rq, "refuse", job, NULL);
    }
    if (status != 0) {
        jap_refuse(rq, status, "%s", mu_buf_str(&why));
    }
    return status == 0;
}

void jap_store(const struct jap_request *rq,
               const struct job *job,
               const struct job *stored,
               const struct mu_strings *warnings,
               jap_done_cb done)
{
    struct mu_pairs expected = {0};
    char version[24];
    if (!may_have_job(rq, job, stored)) {
        return;
    }
    (void)snprintf(version, sizeof(version), "%" PRId64,
                   stored != NULL ? stored->version_ms : 0);
    mu_pairs_add(&expected, job->id, version);
    job = jap_job_signed(&rq->viewer, job);
    const struct job_command cmd = {
        .type = JOB_CMD_PUT, .jobs = &job, .job_count = 1, .expected = &expected};
    submit_job_command(rq, &cmd, job, warnings, done);
    job_unref(job);
    mu_pairs_release(&expected);
}

void jap_delete(const struct jap_request *rq, const char *force_name, jap_done_cb done)
{
    struct jap_found found;
    struct job_command cmd = {.type = JOB_CMD_PUT, .ids = &rq->id, .id_count = 1};
    if (!jap_read_switch(rq, force_name, &cmd.force) || !jap_find_to_change(rq, &found)) {
        return;
    }
    if (found.row.active_count > 0 && !cmd.force) {
        struct jap_request coded = *rq;
        coded.refusal = PLUG_ACTIVE_RUNS;
        jap_refuse(&coded, 409,
                   "The job '%s' has active runs. Wait for them, stop them, or delete "
                   "the job with %s=true.",
                   rq->id, force_name);
    } else {
        submit_job_command(rq, &cmd, found.row.job, NULL, done);
    }
    jap_found_release(&found);
}

static bool may_have_one_off_image(const struct jap_request *rq, const struct job *once)
{
    void *instance;
    MU_AUTO_BUF(why, REFUSAL_MAX);
    const struct plug_project_calls *projects =
        plug_projects_find(rq->api->host, &instance);
    if (projects == NULL || projects->check_one_off_image(instance, once, &why) == 0) {
        return true;
    }
    jap_refuse(rq, 403, "%s", mu_buf_str(&why));
    return false;
}

void jap_start(const struct jap_request *rq,
               const struct job *once,
               const char *run_id,
               const struct mu_strings *warnings,
               jap_done_cb done)
{
    struct jap_found found;
    if (once != NULL) {
        (void)jap_look_up(rq->api, once->id, &found); /* the first run finds none */
        once = jap_job_signed(&rq->viewer, once);
    } else if (!jap_find_to_change(rq, &found)) {
        return;
    }
    const struct job *job = once != NULL ? once : found.row.job;
    const struct job_command cmd = {.type = JOB_CMD_START,
                                    .jobs = once != NULL ? &once : NULL,
                                    .job_count = once != NULL,
                                    .job_id = job->id,
                                    .run_id = run_id};
    if (may_have_job(rq, job, found.row.job) &&
        (once == NULL || may_have_one_off_image(rq, once))) {
        submit_job_command(rq, &cmd, job, once != NULL ? warnings : NULL, done);
    }
    job_unref(once);
    jap_found_release(&found);
}

void jap_stop(const struct jap_request *rq,
              const struct job *job,
              bool force,
              jap_done_cb done)
{
    const char *who = rq->http->principal;
    mu_auto_free char *reason =
        who != NULL ? mu_xasprintf("The user %.100s has stopped the run.", who) : NULL;
    const struct job_command cmd = {.type = JOB_CMD_STOP,
                                    .job_id = job->id,
                                    .run_id = rq->sub,
                                    .force = force,
                                    .reason = reason,
                                    .is_by_user = true};
    submit_job_command(rq, &cmd, job, NULL, done);
}
