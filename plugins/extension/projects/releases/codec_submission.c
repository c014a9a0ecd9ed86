/* See codec_submission.h. Each stage is one subrequest, or one for each secret. A client
 * that disconnects does not stop them, because its request has arrived whole. */
#include "releases/codec_submission.h"

#include <stdarg.h>

#include "apps/app_secrets.h"
#include "apps/applying/guards.h"
#include "chores.h"
#include "codec_answers.h"
#include "definitions/own/codec_basic_auth.h"
#include "images/users.h"
#include "kit/codec_routes.h"
#include "kit/texts.h"
#include "releases/booking.h"
#include "releases/codec_release_request.h"
#include "releases/codec_responses.h"
#include "releases/codec_secret_parts.h"
#include "releases/runner.h"
#include "variables.h"

enum submission_stage { PLANNING_SECRETS, PLANNING_APPS, PLANNING_JOBS, STAGING_SECRETS };

struct planned_secret {
    char *current, *staged; /* versions; NULL: none */
    bool changes;
};

struct submission {
    struct prj *p;
    struct mu_http_exchange *x;
    const struct mu_http_request *http;
    struct rel_request request;
    enum submission_stage stage;
    uint64_t planned_at;            /* see rel_runner_is_busy() */
    struct planned_secret *secrets; /* one for each of the request */
    size_t next_secret;
    json_t *app_plan, *job_plan; /* the responses of the routes; NULL: not asked */
    struct mu_strings warnings;
    struct mu_uuid release; /* empty: no record was made */
    int status;             /* of the refusal; 0: none */
    json_t *refusal;
};

static void continue_submission(struct submission *s);

/* Takes `body`. */
static void set_refusal(struct submission *s, int status, json_t *body)
{
    json_decref(s->refusal);
    s->status = status;
    s->refusal = body;
}

/* Returns false, so that a check can return its result. */
MU_PRINTF(3, 4)
static bool refuse_release(struct submission *s, int status, const char *fmt, ...)
{
    char text[4096];
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof(text), fmt, args);
    va_end(args);
    set_refusal(s, status, prj_refusal_answer(text, false, NULL));
    return false;
}

static bool has_action(const json_t *row, const char *action)
{
    return strcmp(plug_text(row, "action"), action) == 0;
}

static bool plan_changes(const json_t *plan)
{
    return json_is_true(json_object_get(plan, "changed"));
}

static json_t *list_changed_secrets(const struct submission *s)
{
    json_t *names = json_array();
    for (size_t i = 0; i < s->request.secrets.count; i++) {
        if (s->secrets[i].changes) {
            json_array_append_new(names, json_string(s->request.secrets.v[i].name));
        }
    }
    return names;
}

static bool changes_secrets(const struct submission *s)
{
    json_auto_t *names = list_changed_secrets(s);
    return json_array_size(names) > 0;
}

static bool changes_anything(const struct submission *s)
{
    return plan_changes(s->app_plan) || plan_changes(s->job_plan) || changes_secrets(s);
}

/* The apps and jobs that the request defines or deletes, sorted. The dry runs have
 * checked that the sender may change them. */
static void list_planned_ids(const struct submission *s, struct mu_strings *out)
{
    const json_t *lists[] = {json_object_get(s->app_plan, "apps"),
                             json_object_get(s->job_plan, "jobs")};
    for (size_t k = 0; k < MU_COUNT_OF(lists); k++) {
        size_t i;
        const json_t *row;
        json_array_foreach (lists[k], i, row) {
            if (!has_action(row, "unlisted") && !has_action(row, "missing")) {
                mu_strings_add(out, plug_text(row, "id"));
            }
        }
    }
    plug_texts_sort(out);
}

/* ---- the response ---- */

/* `compose run` needs the origin of a service that it leaves alone. `keep` names a job by
 * its path, and no dry run has checked the sender's permission for it. */
static void list_kept_ids(const struct submission *s, struct mu_strings *out)
{
    struct plug_viewer v;
    plug_viewer_init(&v, s->p->host, s->p->from.core, s->http);
    size_t i;
    const json_t *entry;
    json_array_foreach (json_object_get(s->request.apps, "keep"), i, entry) {
        const char *path = json_string_value(entry);
        if (path == NULL || path[0] != '/' || strlen(path) > JOB_ID_MAX + 1) {
            continue;
        }
        mu_auto_free char *job = mu_xstrdup(path + 1);
        for (char *slash = job; (slash = strchr(slash, '/')) != NULL;) {
            *slash = '.';
        }
        if (prj_may_see(&v, path) && prj_may_see(&v, job)) {
            mu_strings_add(out, path);
            mu_strings_add(out, job);
        }
    }
}

static json_t *encode_recorded_origins(const struct submission *s)
{
    struct mu_strings ids = {0};
    json_t *origins = json_object();
    list_planned_ids(s, &ids);
    list_kept_ids(s, &ids);
    for (size_t i = 0; i < ids.count; i++) {
        const char *text = rel_booking_origin(s->p, ids.v[i]);
        if (text != NULL && json_object_get(origins, ids.v[i]) == NULL) {
            json_object_set_new(origins, ids.v[i], json_loads(text, 0, NULL));
        }
    }
    mu_strings_release(&ids);
    return origins;
}

static json_t *encode_submission(const struct submission *s)
{
    const char *job_token = plug_text(s->job_plan, "token");
    return json_pack(
        "{s:b, s:s*, s:O*, s:o, s:o, s:O, s:O*, s:o*, s:b}", "changed",
        changes_anything(s), "release", MU_ID_EMPTY(s->release) ? NULL : s->release.s,
        "deploymentId", json_object_get(s->app_plan, "deploymentId"), "token",
        json_sprintf("%s%s%s", plug_text(s->app_plan, "token"),
                     job_token[0] != '\0' ? "." : "", job_token),
        "changedSecrets", list_changed_secrets(s), "appPlan", s->app_plan, "jobPlan",
        s->job_plan, "origins", s->request.is_dry ? encode_recorded_origins(s) : NULL,
        "knowsSubject", true);
}

static void end_submission(struct submission *s)
{
    if (s->status != 0) {
        rel_respond(s->p->host, s->x, s->status, mu_steal(&s->refusal), &s->warnings);
    } else {
        rel_respond(s->p->host, s->x, 200, encode_submission(s), &s->warnings);
    }
    for (size_t i = 0; i < s->request.secrets.count; i++) {
        free(s->secrets[i].current);
        free(s->secrets[i].staged);
    }
    free(s->secrets);
    rel_request_release(&s->request);
    json_decref(s->app_plan);
    json_decref(s->job_plan);
    mu_strings_release(&s->warnings);
    free(s);
}

/* ---- subrequests ---- */

static void post_part(struct submission *s,
                      const char *target,
                      const json_t *body,
                      rel_response_cb cb)
{
    mu_auto_free char *text = json_dumps(body, JSON_COMPACT);
    const struct rel_subrequest request = {
        "POST", target, s->http->principal, s->http->peer, {text, strlen(text)}};
    rel_subrequest_send(s->p, &request, cb, s);
}

static bool lacks_route(const struct rel_response *response)
{
    return response->status == 404 || response->status == 405;
}

static void on_secret_response(void *arg, struct rel_response *response)
{
    struct submission *s = arg;
    struct planned_secret *secret = &s->secrets[s->next_secret++];
    json_auto_t *body = rel_response_json(response);
    if (lacks_route(response)) {
        refuse_release(s, 501, "The leader needs 'secrets' in --api to store secrets.");
    } else if (response->status != 200) {
        set_refusal(s, response->status, json_incref(body));
    } else if (s->stage == PLANNING_SECRETS) {
        secret->changes = plan_changes(body);
    } else {
        secret->staged = mu_xstrdup(json_string_value(json_object_get(body, "staged")));
    }
    continue_submission(s);
}

/* Returns false if the stage has no secret left. */
static bool send_next_secret(struct submission *s)
{
    bool stages = s->stage == STAGING_SECRETS;
    while (stages && s->next_secret < s->request.secrets.count &&
           !s->secrets[s->next_secret].changes) {
        s->next_secret++;
    }
    if (s->next_secret == s->request.secrets.count || s->status != 0) {
        s->next_secret = 0;
        return false;
    }
    const struct rel_secret_value *value = &s->request.secrets.v[s->next_secret];
    if (!stages) {
        s->secrets[s->next_secret].current = prj_secret_current(&s->p->from, value->name);
    }
    mu_auto_free char *target = mu_xasprintf("/muster/secrets/%s?roll=false&%s=true",
                                             value->name, stages ? "stage" : "dryRun");
    const struct rel_subrequest request = {"PUT",
                                           target,
                                           s->http->principal,
                                           s->http->peer,
                                           {mu_buf_str(&value->bytes), value->bytes.len}};
    rel_subrequest_send(s->p, &request, on_secret_response, s);
    return true;
}

/* The errors of the apps say more than that of a secret, so they replace it. */
static void take_app_response(struct submission *s, const struct rel_response *response)
{
    mu_strings_release(&s->warnings);
    mu_strings_copy(&s->warnings, &response->warnings);
    if (response->status == 200) {
        json_decref(s->app_plan);
        s->app_plan = rel_response_json(response);
    } else {
        set_refusal(s, response->status, rel_response_json(response));
    }
}

static void on_app_plan(void *arg, struct rel_response *response)
{
    if (lacks_route(response)) {
        refuse_release(arg, 501, "The leader needs 'marathon' in --api to change apps.");
    } else {
        take_app_response(arg, response);
    }
    continue_submission(arg);
}

static size_t count_given_jobs(const struct submission *s)
{
    return json_array_size(json_object_get(s->request.jobs, "jobs"));
}

static void plan_apps(struct submission *s)
{
    const struct rel_request *q = &s->request;
    json_auto_t *body = json_copy(q->apps);
    if (changes_secrets(s)) {
        json_object_set_new(body, "changedSecrets", list_changed_secrets(s));
    }
    /* Jobs and secrets change first, so find a deployment in the way before they do. */
    bool rehearses = !q->is_dry && (changes_secrets(s) || count_given_jobs(s) > 0);
    mu_auto_free char *target = mu_xasprintf(
        "/muster/apply?%s=true%s%s%s", rehearses ? "rehearse" : "dryRun", q->options,
        q->app_token != NULL ? "&expect=" : "", q->app_token != NULL ? q->app_token : "");
    post_part(s, target, body, on_app_plan);
}

static bool needs_jobs(const struct submission *s)
{
    return count_given_jobs(s) +
               json_array_size(json_object_get(s->request.jobs, "needed")) >
           0;
}

static void on_job_plan(void *arg, struct rel_response *response)
{
    struct submission *s = arg;
    json_auto_t *body = rel_response_json(response);
    if (s->status != 0) {
        json_array_extend(json_object_get(s->refusal, "details"),
                          json_object_get(body, "details"));
    } else if (response->status == 200) {
        s->job_plan = json_incref(body);
    } else if (!lacks_route(response) && response->status != 501) {
        set_refusal(s, response->status, json_incref(body));
    } else if (needs_jobs(s)) {
        refuse_release(
            s, 501, "The leader needs 'jobs' in --api and --frameworks to store jobs.");
    }
    continue_submission(s);
}

/* Returns false if there is nothing to ask. */
static bool plan_jobs(struct submission *s)
{
    size_t i;
    const json_t *app;
    json_t *needed = json_array();
    json_array_foreach (json_object_get(s->app_plan, "apps"), i, app) {
        json_array_extend(needed, json_object_get(app, "before"));
    }
    json_object_set_new(s->request.jobs, "needed", needed);
    /* One response names the wrong fields of both the apps and the jobs. */
    bool adds_errors =
        json_object_get(s->refusal, "details") != NULL && count_given_jobs(s) > 0;
    if (s->status != 0 ? !adds_errors : !needs_jobs(s) && !s->request.prunes) {
        return false;
    }
    post_part(s, "/muster/jobs?dryRun=true", s->request.jobs, on_job_plan);
    return true;
}

/* ---- checks across the plans ---- */

static const json_t *find_app_that_runs(const struct submission *s, const json_t *job_id)
{
    size_t i, k;
    const json_t *app, *id;
    json_array_foreach (json_object_get(s->app_plan, "apps"), i, app) {
        json_array_foreach (json_object_get(app, "before"), k, id) {
            if (json_equal(id, job_id)) {
                return app;
            }
        }
    }
    return NULL;
}

static bool check_absent_jobs(struct submission *s)
{
    size_t i;
    const json_t *job;
    json_array_foreach (json_object_get(s->job_plan, "jobs"), i, job) {
        bool is_pruned = has_action(job, "delete");
        const json_t *app = is_pruned || has_action(job, "missing")
                                ? find_app_that_runs(s, json_object_get(job, "id"))
                                : NULL;
        if (app != NULL) {
            return refuse_release(s, 422,
                                  "%s names the job %s in release.before, but %s. Add "
                                  "the job to the files, or correct the app.",
                                  plug_text(app, "id"), plug_text(job, "id"),
                                  is_pruned ? "--prune would delete it"
                                            : "there is no such job");
        }
    }
    return true;
}

/* /muster/apply has checked its token only if an app changes. */
static bool check_tokens(struct submission *s)
{
    const struct rel_request *q = &s->request;
    if (q->app_token == NULL) {
        return true;
    }
    if (changes_secrets(s) &&
        strcmp(q->app_token, plug_text(s->app_plan, "token")) != 0) {
        return refuse_release(s, 409,
                              "Somebody has changed one of the apps since the diff.");
    }
    if (plan_changes(s->job_plan) &&
        strcmp(q->job_token, plug_text(s->job_plan, "token")) != 0) {
        return refuse_release(s, 409,
                              "Somebody has changed one of the jobs since the diff, or "
                              "the token is that of a diff with other jobs or options.");
    }
    return true;
}

/* The scheduler would refuse these only after the jobs and secrets have changed. */
static bool check_hazards(struct submission *s, const json_t *plan)
{
    size_t i;
    const json_t *hazard;
    json_array_foreach (json_object_get(plan, "hazards"), i, hazard) {
        const char *code = plug_text(hazard, "kind"), *guard = plug_hazard_guard(code);
        if (json_is_true(json_object_get(hazard, "needsForce")) &&
            (s->request.allowed & plug_guard_parse(guard)) == 0 && plan_changes(plan)) {
            mu_auto_free char *text =
                mu_xasprintf("%s Add allow=%s or force=true to go on.",
                             plug_text(hazard, "message"), guard);
            set_refusal(s, 422, prj_coded_refusal(text, code));
            return false;
        }
    }
    return true;
}

static bool check_origins(struct submission *s)
{
    struct mu_strings ids = {0};
    list_planned_ids(s, &ids);
    for (size_t i = 0; i < s->request.origins.count && s->status == 0; i++) {
        if (!plug_texts_have(&ids, s->request.origins.v[i].key)) {
            refuse_release(
                s, 422,
                "'origins' names '%.200s', which is no app or job of this release.",
                s->request.origins.v[i].key);
        }
    }
    mu_strings_release(&ids);
    return s->status == 0;
}

/* ---- the record ---- */

static bool refuse_as_busy(struct submission *s)
{
    set_refusal(s, 409,
                prj_refusal_answer("Another command is changing the same apps, jobs or "
                                   "secrets. Try again in a moment.",
                                   true, NULL));
    return false;
}

static bool record_secrets(struct submission *s, struct rel_changes *c)
{
    for (size_t i = 0; i < s->request.secrets.count; i++) {
        const struct planned_secret *secret = &s->secrets[i];
        const char *name = s->request.secrets.v[i].name;
        mu_auto_free char *now = prj_secret_current(&s->p->from, name);
        /* The first value of a secret is current at once, and has nothing to go back to.
         */
        const char *expected = secret->current != NULL ? secret->current : secret->staged;
        if (!plug_same_text(now, expected) ||
            (secret->changes && secret->staged == NULL)) {
            return refuse_as_busy(s);
        }
        if (secret->changes && secret->current != NULL) {
            prj_secret_changes_add(&c->secrets, name, secret->current, secret->staged);
        }
    }
    return true;
}

/* The dry run has left out the checks that need the uploads, such as that for images. */
static bool record_stored_job(struct submission *s,
                              const json_t *row,
                              const struct job *now,
                              struct rel_changes *c)
{
    struct job *job = rel_request_job(&s->request, (size_t)plug_number(row, "index"));
    if (job == NULL || strcmp(job->id, plug_text(row, "id")) != 0) {
        job_unref(job);
        return refuse_release(s, 422, "The job %s is not valid.", plug_text(row, "id"));
    }
    const struct rel_job step = {
        .before = now != NULL && !now->is_once ? job_ref(now) : NULL, .after = job};
    MU_VEC_PUSH(&c->jobs, step);
    struct plug_viewer sender;
    MU_AUTO_BUF(why, 4096);
    plug_viewer_init(&sender, s->p->host, s->p->from.core, s->http);
    /* The dry run has asked the same question, and has reported any refusal. */
    const struct plug_image_question q = {.v = &sender, .forces = true, .why = &why};
    if (prj_images_choose_for_job(s->p, &q, job, now) < 0) {
        return refuse_as_busy(s);
    }
    mu_buf_clear(&why);
    int status = prj_job_authorize(&sender, job, now, &why);
    return status == 0 || refuse_release(s, status, "%s", mu_buf_str(&why));
}

static bool record_jobs(struct submission *s, struct rel_record *r)
{
    size_t i;
    const json_t *row;
    json_array_foreach (json_object_get(s->job_plan, "jobs"), i, row) {
        struct prj_job found = {0};
        const char *id = plug_text(row, "id"), *version = plug_text(row, "version");
        if (has_action(row, "unlisted") || has_action(row, "missing")) {
            continue;
        }
        if (prj_job_find(&s->p->from, id, &found) < 0 ||
            (found.now != NULL ? found.now->version_ms : 0) !=
                prj_version_parse(version)) {
            refuse_as_busy(s);
        } else if (has_action(row, "delete")) {
            mu_pairs_add(&r->pruned, id, version);
        } else if (!has_action(row, "none")) {
            (void)record_stored_job(s, row, found.now, &r->changes); /* see s->status */
        }
        job_unref(found.now);
        if (s->status != 0) {
            return false;
        }
    }
    return true;
}

static struct rel_record *create_record_of_apps(const struct submission *s)
{
    struct rel_record *r =
        rel_record_create(s->p, PRJ_APPLY, s->http->principal, s->http->peer);
    r->label.commit = mu_xstrdup(s->request.commit);
    r->label.subject = mu_xstrdup(s->request.subject);
    r->forces = s->request.forces;
    r->allowed = s->request.allowed;
    r->progress.plans_no_app_change = !plan_changes(s->app_plan);
    /* With the token, the apps change only as planned, also under the next leader. */
    r->apps.query =
        mu_xasprintf("%s&expect=%s", s->request.options, plug_text(s->app_plan, "token"));
    mrt_basic_auth_hash_all(json_object_get(s->request.apps, "definitions"));
    r->apps.body = json_dumps(s->request.apps, JSON_COMPACT);
    list_planned_ids(s, &r->changes.ids);
    mu_pairs_copy(&r->changes.origins, &s->request.origins);
    for (size_t i = 0; i < s->request.secrets.count; i++) {
        mu_strings_add(&r->changes.secret_names, s->request.secrets.v[i].name);
    }
    plug_texts_sort(&r->changes.secret_names);
    size_t i;
    const json_t *app;
    json_array_foreach (json_object_get(s->app_plan, "apps"), i, app) {
        if (has_action(app, "delete")) {
            mu_strings_add(&r->changes.deleted_apps, plug_text(app, "id"));
        }
    }
    return r;
}

static void on_release_begun(void *arg, struct rel_response *response)
{
    take_app_response(arg, response);
    end_submission(arg);
}

/* A repeated request differs from the cluster only in the jobs that its first record is
 * going to prune. Returns that record, or NULL. */
static const struct rel_record *find_repeated(const struct submission *s,
                                              const struct rel_record *r)
{
    if (plan_changes(s->app_plan) || changes_secrets(s) || r->changes.jobs.count > 0 ||
        r->pruned.count == 0) {
        return NULL;
    }
    for (size_t i = 0; i < s->p->releases.count; i++) {
        const struct rel_record *first = s->p->releases.v[i];
        if (mu_pairs_equal(&first->pruned, &r->pruned) && first->allowed == r->allowed &&
            plug_same_text(first->label.author, r->label.author)) {
            return first;
        }
    }
    return NULL;
}

/* Otherwise the new release would take the rejected jobs for its way back. */
static void finish_rollback_first(const struct rel_record *r, struct prj_project *j)
{
    if (j->book.chore == PRJ_FINISH_ROLLBACK) {
        prj_chore_step(r->p, j);
    }
}

static bool complete_record(struct submission *s, struct rel_record *r)
{
    rel_booking_update(r, finish_rollback_first);
    if (rel_runner_is_busy(r, s->planned_at)) {
        return refuse_as_busy(s);
    }
    return record_secrets(s, &r->changes) && record_jobs(s, r);
}

/* A value that stays the same may have got another source. */
static void record_secret_spans(const struct submission *s)
{
    for (size_t i = 0; i < s->request.secrets.count; i++) {
        const struct planned_secret *secret = &s->secrets[i];
        prj_spans_record(s->p, s->request.secrets.v[i].name,
                         secret->changes ? secret->staged : secret->current,
                         &s->request.secrets.v[i].spans);
    }
}

static void submit_record(struct submission *s)
{
    struct rel_record *r = create_record_of_apps(s);
    bool is_complete = complete_record(s, r);
    const struct rel_record *first = is_complete ? find_repeated(s, r) : NULL;
    if (first != NULL) {
        s->release = first->label.id;
    } else if (is_complete && changes_anything(s)) {
        s->release = r->label.id;
        rel_runner_start(r, on_release_begun, s);
        record_secret_spans(s);
        return;
    } else if (is_complete) {
        /* The files are still the source of these definitions, and may have moved. */
        rel_runner_spare(s->p, &r->changes.ids);
        rel_booking_commit(r);
        record_secret_spans(s);
    }
    rel_record_destroy(r);
    end_submission(s);
}

/* ---- the order of the stages ---- */

/* Returns true if a subrequest is on its way. */
static bool send_next_plan(struct submission *s)
{
    if (s->stage == PLANNING_SECRETS) {
        if (!send_next_secret(s)) {
            s->stage = PLANNING_APPS;
            plan_apps(s);
        }
        return true;
    }
    if (s->stage == PLANNING_APPS) {
        s->stage = PLANNING_JOBS;
        return plan_jobs(s);
    }
    return false;
}

static bool may_go_ahead(struct submission *s)
{
    return s->status == 0 && check_absent_jobs(s) && check_tokens(s) &&
           check_origins(s) && !s->request.is_dry && check_hazards(s, s->app_plan) &&
           check_hazards(s, s->job_plan);
}

static void continue_submission(struct submission *s)
{
    if (plug_records_check(&s->p->records, NULL) < 0) {
        refuse_release(s, 503,
                       "The leader has changed, and nothing is released. Try again.");
        end_submission(s);
        return;
    }
    if (send_next_plan(s)) {
        return;
    }
    if (s->stage == PLANNING_JOBS && may_go_ahead(s)) {
        s->stage = STAGING_SECRETS;
    }
    if (s->stage != STAGING_SECRETS || s->status != 0) {
        end_submission(s);
    } else if (!send_next_secret(s)) {
        submit_record(s);
    }
}

void rel_submission_begin(struct prj *p, struct mu_http_exchange *x)
{
    struct submission *s = MU_NEW(struct submission);
    struct mu_error err;
    *s = (struct submission){
        .p = p, .x = x, .planned_at = p->version, .http = p->host->http_request_of(x)};
    int rc = rel_request_decode(s->http, &s->request, &err);
    s->secrets = mu_xcalloc(s->request.secrets.count + 1, sizeof(*s->secrets));
    int status = rc < 0 ? 400 : rel_secret_parts_join(p, s->http, &s->request, &err);
    if (status != 0) {
        refuse_release(s, status, "%s", err.text);
        end_submission(s);
        return;
    }
    continue_submission(s);
}
