/* See operation.h. Both dry runs pass before anything is stored. The marks are stored
 * before the commands, so that the next leader knows what was meant. The jobs change
 * before the apps, whose releases may run them. A rollback and a deploy of variables
 * become a release record instead. */
#include "operation.h"

#include <muster/notices.h>

#include "app_command.h"
#include "apps/applying/guards.h"
#include "base/sm.h"
#include "codec_answers.h"
#include "codec_records.h"
#include "definitions/jobs/hosts.h"
#include "kit/codec_routes.h"
#include "kit/hops.h"
#include "kit/texts.h"
#include "notes.h"
#include "releases/codec_responses.h"
#include "releases/restoration.h"
#include "releases/runner.h"
#include "removal.h"
#include "rights/walls.h"
#include "rollback.h"
#include "selection.h"
#include "variables.h"

#define BUSY_TEXT "Another command is changing the project. Try again in a moment."

enum stage {
    PLANNED,
    TRYING_APPS,
    TRYING_JOBS,
    STAGING,
    MARKING,
    CHANGING_JOBS,
    CHANGING_APPS,
    STOPPING_RUNS,
    RELEASING,
    STAGE_COUNT
};

static const struct mu_sm_state stage_rows[] = {
    [PLANNED] = {"planned", MU_SM_INITIAL, MU_SM_TO(TRYING_APPS)},
    [TRYING_APPS] = {"trying apps", 0, MU_SM_TO(TRYING_JOBS)},
    [TRYING_JOBS] = {"trying jobs", 0, MU_SM_TO(STAGING)},
    [STAGING] = {"staging", 0, MU_SM_TO(MARKING) | MU_SM_TO(RELEASING)},
    [MARKING] = {"marking", 0, MU_SM_TO(CHANGING_JOBS)},
    [CHANGING_JOBS] = {"changing jobs", 0, MU_SM_TO(CHANGING_APPS)},
    [CHANGING_APPS] = {"changing apps", 0, MU_SM_TO(STOPPING_RUNS)},
    [STOPPING_RUNS] = {"stopping runs", MU_SM_FINAL, 0},
    [RELEASING] = {"releasing", MU_SM_FINAL, 0},
};
static const struct mu_sm stages = {"operation of a project", stage_rows, STAGE_COUNT};

struct prj_operation {
    struct prj *p;
    struct prj_project *j; /* NULL: the leadership has ended */
    struct mu_http_exchange *x;
    struct plug_viewer viewer;
    struct prj_order order;
    struct prj_plan plan;
    enum stage stage;
    size_t awaited;                     /* commands without an answer */
    uint64_t planned_at, marks_version; /* versions of struct prj */
    size_t staged_count;                /* of the plan's values */
    bool replaces;                      /* the running deployments */
    bool has_changed_jobs;
    char *release; /* the id of its release record */
    char *deployment;
    int64_t version_ms;
    /* The refusal. `deployment` is then the one that is in the way, or NULL. */
    int status;
    char *text;
    const char *code;
    bool is_busy;
};

static void advance(struct prj_operation *o);

static void refuse_operation(struct prj_operation *o, int status, const char *text)
{
    if (o->status == 0) {
        o->status = status;
        o->text = mu_xasprintf(
            "%s%s", text,
            o->has_changed_jobs ? " The jobs are changed already, so repeat the command."
                                : "");
    }
}

static void refuse_for_code(struct prj_operation *o, int code, const char *text)
{
    /* Clients repeat a request after 503, and a second restart is not the same as one. */
    int status = prj_status_of_code(code);
    if (status == 503 && o->stage > MARKING) {
        status = 504;
    }
    refuse_operation(o, status, text != NULL ? text : mu_strerror(code));
}

static bool is_for_all(const struct prj_operation *o)
{
    return !o->order.has_services || o->plan.selects_all;
}

static bool makes_release(const struct prj_operation *o)
{
    return o->order.action == PRJ_DO_ROLLBACK || o->order.action == PRJ_DO_VARIABLES;
}

static bool is_chosen(const struct prj_operation *o, const char *path)
{
    return is_for_all(o) || plug_is_listed(&o->order.services, path);
}

/* ---- apps ---- */

static void on_apps_answered(void *arg, const struct mu_command_result *r)
{
    struct prj_operation *o = arg;
    o->awaited--;
    if (r->conflict_count > 0) {
        o->is_busy = true;
        mu_text_set(&o->deployment, r->conflicts[0]);
        refuse_operation(o, 409, PRJ_DEPLOYMENT_IN_THE_WAY);
    } else if (r->status < 0) {
        o->code = plug_hazard_of_kind(r->refused_hazard)->code;
        refuse_for_code(o, r->status, plug_view_text(&o->viewer, r->text, r->named));
    } else if (o->stage == CHANGING_APPS && o->plan.apps.count > 0) {
        mu_text_set(&o->deployment, r->deployment_id);
        o->version_ms = r->version_ms;
    }
    advance(o);
}

/* Ask with the real command, because a dry run would not check that the images exist. */
static bool may_change_apps(struct prj_operation *o, const struct mu_command_request *cmd)
{
    void *unused;
    MU_AUTO_BUF(why, 4096);
    const struct plug_app_rights_calls *rights =
        o->p->host->find_interface(o->p->host, PLUG_APP_RIGHTS_INTERFACE, &unused);
    if (rights == NULL) {
        refuse_operation(o, 501, "The leader needs 'marathon' in --api to change apps.");
        return false;
    }
    int status = rights->refusal(&o->viewer, cmd, &why);
    if (status != 0) {
        refuse_operation(o, status, mu_buf_str(&why));
    }
    return status == 0;
}

static void submit_if_allowed(struct prj_operation *o, struct mu_command_request *cmd)
{
    struct mu_error err;
    if (!may_change_apps(o, cmd)) {
        return;
    }
    cmd->dry_run = o->stage == TRYING_APPS;
    if (cmd->dry_run && cmd->type == MU_CMD_APP_RESTART) {
        return; /* it is the operation's only command */
    }
    if (o->p->from.core->submit(o->p->from.core, cmd, on_apps_answered, o, &err) < 0) {
        refuse_for_code(o, err.code, err.text);
    } else {
        o->awaited++;
    }
}

static void submit_apps(struct prj_operation *o)
{
    const struct mu_http_request *req = o->p->host->http_request_of(o->x);
    const char *group = o->j->id;
    bool restarts = o->order.action == PRJ_DO_RESTART;
    struct prj_app_command c;
    char ip[64];
    plug_hops_peer_ip(req->peer, ip, sizeof(ip));
    prj_app_command_fill(o->j, &o->plan, o->replaces && !restarts, &c);
    struct mu_command_request cmd = prj_app_command_request(&c);
    cmd.type = restarts ? MU_CMD_APP_RESTART : MU_CMD_APPS_PUT;
    cmd.gone_groups = &group;
    cmd.gone_group_count = o->plan.removes_group;
    cmd.force = o->replaces;
    cmd.keeps_guards = !o->order.forces;
    cmd.accepted_hazards = plug_guards_hazards(o->order.allowed);
    cmd.client_ip = ip;
    cmd.uri = req->path;
    cmd.principal = req->principal;
    /* After Docker Compose's `down`, a service also gets new anonymous volumes. */
    if (o->order.action == PRJ_DO_DOWN || prj_action_deletes(o->order.action)) {
        cmd.accepted_hazards |= plug_guards_hazards(PLUG_GUARD_DATA_LOSS);
    }
    cmd.is_rollback = makes_release(o); /* as its release will be */
    cmd.keeps_dependents = o->order.keeps_dependents;
    /* The command may also name apps whose deployment it only finishes. */
    struct mu_pairs graces = {0};
    for (size_t i = 0; i < o->plan.apps.count; i++) {
        plug_stop_timeout_give(&o->order.timeout, prj_app_step_id(&o->plan.apps.v[i]),
                               &graces);
    }
    cmd.kill_graces = &graces;
    if (o->order.keeps_images) {
        cmd.keeps_images = true;
    }
    if (o->plan.apps.count > 0 || o->plan.removes_group) {
        submit_if_allowed(o, &cmd);
    }
    mu_pairs_release(&graces);
    prj_app_command_release(&c);
}

/* ---- jobs ---- */

static void on_jobs_answered(void *arg, const struct job_result *r)
{
    struct prj_operation *o = arg;
    o->awaited--;
    bool is_refused = r->status == MU_E_INVALID || r->status == MU_E_CONFLICT;
    if (o->stage == STOPPING_RUNS && (is_refused || r->status == MU_E_NOT_FOUND)) {
        /* The run has just ended. */
    } else if (r->status < 0) {
        /* The scheduler's sentences name other jobs, which may be hidden. */
        refuse_for_code(o, r->status,
                        is_refused && !o->viewer.sees_apps
                            ? "A job has just changed, depends on one that is missing, "
                              "or is needed by another project."
                            : r->text);
    } else if (o->stage == CHANGING_JOBS && o->j != NULL) {
        o->has_changed_jobs = true;
        for (size_t i = 0; i < o->plan.jobs.count; i++) {
            prj_on_own_job(o->p, o->j, PRJ_EDIT, prj_job_step_id(&o->plan.jobs.v[i]),
                           o->viewer.principal);
        }
    }
    advance(o);
}

static void submit_to_jobs(struct prj_operation *o, const struct job_command *cmd)
{
    struct mu_error err;
    if (o->p->from.jobs == NULL) {
        refuse_operation(o, 501,
                         "The leader needs 'jobs' in --frameworks to change jobs.");
    } else if (o->p->from.jobs->submit(o->p->from.scheduler, cmd, on_jobs_answered, o,
                                       &err) < 0) {
        refuse_for_code(o, err.code, err.text);
    } else {
        o->awaited++;
    }
}

/* A pause changes nothing that a run gets, so it needs only the right to the job. */
static void check_restored_job(struct prj_operation *o, const struct prj_job_step *s)
{
    MU_AUTO_BUF(why, 4096);
    int status = prj_job_authorize(&o->viewer, s->after, s->before, &why);
    if (status != 0) {
        refuse_operation(o, status, mu_buf_str(&why));
    }
}

static void check_job_has_host(struct prj_operation *o, const struct prj_job_step *s)
{
    const struct plug_hazard_row *hazard = plug_hazard_of_kind(MU_HAZARD_NEEDS_DOCKER);
    bool is_new = false;
    mu_auto_free char *problem =
        job_describe_hostless(&o->viewer, s->after, s->before, &is_new);
    if (is_new && o->status == 0 && (o->order.allowed & PLUG_GUARD_DOCKER_ONLY) == 0) {
        mu_auto_free char *text =
            mu_xasprintf("%s To go on anyway, repeat the command with --allow-%s.",
                         problem, hazard->guard);
        o->code = hazard->code;
        refuse_operation(o, 422, text);
    }
}

static void submit_jobs(struct prj_operation *o)
{
    MU_VEC(const struct job *) jobs = {0};
    MU_VEC(const char *) ids = {0};
    struct mu_pairs expected = {0};
    bool is_dry = o->stage == TRYING_JOBS;
    for (size_t i = 0; i < o->plan.jobs.count; i++) {
        const struct prj_job_step *s = &o->plan.jobs.v[i];
        if (is_dry && s->verb == PRJ_VERB_RESTORE) {
            check_restored_job(o, s);
            check_job_has_host(o, s);
        }
        if (is_dry && s->verb == PRJ_VERB_DELETE) {
            MU_VEC_PUSH(&ids, prj_job_step_id(s));
        } else if (s->after != NULL) {
            MU_VEC_PUSH(&jobs, s->after);
            prj_expect_version(&expected, s->after->id,
                               s->before != NULL ? s->before->version_ms : 0);
        }
    }
    const struct job_command cmd = {.type = JOB_CMD_PUT,
                                    .jobs = jobs.v,
                                    .job_count = jobs.count,
                                    .ids = ids.v,
                                    .id_count = ids.count,
                                    .expected = &expected,
                                    .dry_run = is_dry,
                                    .force = is_dry};
    if (o->status == 0 && jobs.count + ids.count > 0) {
        submit_to_jobs(o, &cmd);
    }
    MU_VEC_RELEASE(&jobs);
    MU_VEC_RELEASE(&ids);
    mu_pairs_release(&expected);
}

static void list_active_run(void *arg, const struct job_run_row *run)
{
    if (run->state == JOB_RUN_STARTING || run->state == JOB_RUN_ACTIVE) {
        mu_pairs_add(arg, run->job_id, run->id);
    }
}

static void stop_runs(struct prj_operation *o)
{
    const struct prj_sources *from = &o->p->from;
    struct mu_pairs runs = {0};
    for (size_t i = 0; i < o->j->survey.jobs.count; i++) {
        const struct job *job = o->j->survey.jobs.v[i].now;
        if (is_chosen(o, job->task->id) && prj_may_change(&o->viewer, job->id) &&
            !prj_order_spares(o->j, &o->order, job->task)) {
            (void)from->jobs->runs(from->scheduler, job->id, NULL, 0, list_active_run,
                                   &runs); /* it may be gone */
        }
    }
    for (size_t i = 0; i < runs.count; i++) {
        submit_to_jobs(o, &(struct job_command){.type = JOB_CMD_STOP,
                                                .job_id = runs.v[i].key,
                                                .run_id = runs.v[i].value,
                                                .reason = "Its project was taken down.",
                                                .is_by_user = true});
    }
    mu_pairs_release(&runs);
}

/* ---- the book ---- */

static void mark_member(struct prj_book *b, const char *id, bool stops, bool goes)
{
    struct prj_member *m = prj_book_member(b, id);
    if (m != NULL) {
        m->is_stopped |= stops;
        m->is_doomed |= goes;
    }
}

/* A forced removal adds its work to that of an unfinished one. */
static void set_removal_chore(const struct prj_operation *o)
{
    struct prj_book *b = &o->j->book;
    if (b->chore == PRJ_REMOVE_PART && !o->plan.removes_project) {
        mu_text_set(&b->chore_author, o->viewer.principal);
    } else {
        prj_book_set_chore(b, o->plan.removes_project ? PRJ_REMOVE_REST : PRJ_REMOVE_PART,
                           o->viewer.principal);
    }
    for (size_t i = 0; i < o->plan.dropped.count; i++) {
        mu_pairs_set(&b->dropped, o->plan.dropped.v[i].key, o->plan.dropped.v[i].value);
    }
}

/* A service that was deployed without instances has no count that `start` could restore,
 * and a job that was deployed paused does not count as stopped. */
static void mark_replicas(const struct prj_operation *o, const char *path, uint32_t count)
{
    struct prj_book *b = &o->j->book;
    struct prj_member *m = prj_book_member(b, path);
    if (m != NULL) {
        m->count = count;
        m->is_stopped = true;
    }
    for (size_t i = 0; i < o->j->survey.jobs.count; i++) {
        const struct job *job = o->j->survey.jobs.v[i].now;
        if (strcmp(job->task->id, path) == 0) {
            mark_member(b, job->id, job->schedule.id != NULL, false);
        }
    }
    b->is_down = false;
}

static void store_marks(struct prj_operation *o)
{
    struct prj_book *b = &o->j->book;
    enum prj_action action = o->order.action;
    mu_text_set(&b->problem, NULL);
    if (prj_action_deletes(action) && prj_plan_changes(&o->plan)) {
        set_removal_chore(o);
    } else if (b->chore == PRJ_RESUME_JOBS && is_for_all(o) && action != PRJ_DO_RESTART) {
        prj_book_set_chore(b, PRJ_NO_CHORE, NULL);
    }
    for (size_t i = 0; i < o->plan.apps.count; i++) {
        const struct prj_app_step *s = &o->plan.apps.v[i];
        mark_member(b, prj_app_step_id(s), s->verb == PRJ_VERB_STOP,
                    s->verb == PRJ_VERB_DELETE || s->verb == PRJ_VERB_STRIP);
    }
    for (size_t i = 0; i < o->plan.jobs.count; i++) {
        const struct prj_job_step *s = &o->plan.jobs.v[i];
        bool goes = s->verb == PRJ_VERB_DELETE;
        mark_member(b, prj_job_step_id(s),
                    s->verb == PRJ_VERB_STOP || (goes && s->after != NULL), goes);
    }
    for (size_t i = 0; i < o->order.replicas.count; i++) {
        mark_replicas(o, o->order.services.v[i], o->order.replicas.v[i]);
    }
    if (is_for_all(o) &&
        (action == PRJ_DO_DOWN || prj_action_deletes(action) || action == PRJ_DO_START)) {
        b->is_down = action != PRJ_DO_START;
    }
    prj_records_write(o->p, o->j, NULL);
    o->marks_version = o->j->version;
    if (o->j->lacks_room) {
        prj_plan_warn(&o->plan,
                      mu_xstrdup("The store of the projects is full, so the next leader "
                                 "will not know of this action. Remove some projects."));
    }
}

static void record_success(struct prj_operation *o)
{
    static const char *const deeds[PRJ_ACTION_COUNT] = {
        "stopped",
        "started",
        "restarted",
        "taken down",
        "removed with its volumes",
        "rolled back",
        "removed with the selected volumes"};
    if (!prj_plan_changes(&o->plan)) {
        return;
    }
    for (size_t i = 0; i < o->plan.apps.count; i++) {
        const struct prj_app_step *s = &o->plan.apps.v[i];
        struct prj_member *m = prj_book_member(&o->j->book, prj_app_step_id(s));
        /* No version tells the book that a stopped app has retired. */
        if (m != NULL && (s->verb == PRJ_VERB_RETIRE || s->verb == PRJ_VERB_STRIP) &&
            s->before->instances == 0) {
            m->is_stopped = false;
            m->count = 0;
        }
    }
    mu_auto_free char *target = mu_xasprintf(" to release %u", o->plan.restores);
    /* A rollback has only begun, and may still fail. */
    mu_auto_free char *text =
        mu_xasprintf("%s project %s %s %s%s.", is_for_all(o) ? "The" : "A part of the",
                     o->j->id + 1, o->plan.restores != 0 ? "is being" : "was",
                     deeds[o->order.action], o->plan.restores != 0 ? target : "");
    const struct mu_notice notice = {sizeof(notice), "change", text, o->j->id,
                                     .principal = o->viewer.principal};
    mu_notice_tell(o->p->host, &notice);
}

/* ---- releases ---- */

static void stage_next_value(struct prj_operation *o);

static void on_value_staged(void *arg, struct rel_response *response)
{
    struct prj_operation *o = arg;
    o->awaited--;
    json_auto_t *body = rel_response_json(response);
    const char *version = json_string_value(json_object_get(body, "staged"));
    if (response->status != 200) {
        mu_auto_free char *text = rel_response_message(response);
        refuse_operation(o, response->status, text);
    } else if (version != NULL) {
        prj_plan_take_staged(&o->plan, o->staged_count, version);
    } else if (!o->order.is_dry) {
        /* Another release has just deployed the same value. */
        o->is_busy = true;
        refuse_operation(o, 409, BUSY_TEXT);
    }
    o->staged_count++;
    stage_next_value(o);
    advance(o);
}

/* The route of the secrets checks the permission, and writes the audit log. */
static void stage_next_value(struct prj_operation *o)
{
    if (o->status != 0 || o->staged_count == o->plan.values.count) {
        return;
    }
    const struct mu_http_request *req = o->p->host->http_request_of(o->x);
    const struct mu_buf *bytes = &o->plan.values.v[o->staged_count].bytes;
    mu_auto_free char *target = mu_xasprintf("/muster/secrets/%s?roll=false&%s=true",
                                             o->plan.secrets.v[o->staged_count].name,
                                             o->order.is_dry ? "dryRun" : "stage");
    const struct rel_subrequest request = {
        "PUT", target, req->principal, req->peer, {mu_buf_str(bytes), bytes->len}};
    o->awaited++;
    rel_subrequest_send(o->p, &request, on_value_staged, o);
}

static void on_own_release_begun(void *arg, struct rel_response *response)
{
    struct prj_operation *o = arg;
    o->awaited--;
    o->deployment = rel_response_deployment(response, &o->version_ms);
    if (response->status != 200) {
        mu_auto_free char *text = rel_response_message(response);
        o->is_busy = o->deployment != NULL;
        /* A client would repeat a 503, and then go back by two releases. */
        refuse_operation(o, response->status == 503 ? 504 : response->status, text);
    } else if (o->j != NULL && o->order.action == PRJ_DO_ROLLBACK) {
        record_success(o);
    }
    advance(o);
}

static void submit_own_release(struct prj_operation *o)
{
    const struct mu_http_request *req = o->p->host->http_request_of(o->x);
    enum prj_kind kind =
        o->order.action == PRJ_DO_ROLLBACK ? PRJ_ROLLBACK : PRJ_VARIABLES;
    struct rel_record *r = rel_record_create(o->p, kind, req->principal, req->peer);
    r->progress.plans_no_app_change = o->plan.apps.count == 0;
    r->forces = o->order.forces;
    r->allowed = o->order.allowed;
    rel_restoration_fill(r, o->j, &o->plan, o->replaces);
    /* The project may have other deployments than at the dry run. */
    struct mu_command_request cmd = prj_app_command_request(&r->apps.command);
    o->is_busy = rel_runner_is_busy(r, o->planned_at);
    if (o->is_busy) {
        refuse_operation(o, 409, BUSY_TEXT);
    }
    if (o->is_busy || (cmd.app_count > 0 && !may_change_apps(o, &cmd))) {
        rel_record_destroy(r);
        return;
    }
    o->release = mu_xstrdup(r->label.id.s);
    o->awaited++;
    rel_runner_start(r, on_own_release_begun, o);
    for (size_t i = 0; i < o->plan.values.count; i++) {
        prj_spans_record(o->p, o->plan.secrets.v[i].name, o->plan.secrets.v[i].after,
                         &o->plan.values.v[i].spans);
    }
}

/* ---- the order of the stages ---- */

/* A repeated request lets its client wait for the deployment of the first one. */
static void adopt_deployment(struct prj_operation *o)
{
    const struct prj_survey *s = &o->j->survey;
    if (o->deployment == NULL && s->deployments.count > 0 && is_for_all(o) &&
        !o->order.is_dry && o->order.action != PRJ_DO_START) {
        o->deployment = mu_xstrdup(s->deployments.v[0].id);
        o->version_ms = s->deployments.v[0].version_ms;
    }
}

static void end_operation(struct prj_operation *o)
{
    struct prj *p = o->p;
    if (o->status != 0) {
        plug_reply(p->host, o->x, o->status,
                   o->is_busy ? prj_refusal_answer(o->text, true, o->deployment)
                              : prj_coded_refusal(o->text, o->code));
    } else {
        adopt_deployment(o);
        plug_reply(p->host, o->x, 200,
                   prj_plan_answer(o->j, &o->plan, &o->viewer, o->release, o->deployment,
                                   o->version_ms));
    }
    if (o->j != NULL && o->j->operation == o) {
        o->j->operation = NULL;
        prj_look_within(p, o->j, 0);
    }
    prj_plan_release(&o->plan);
    mu_strings_release(&o->order.services);
    mu_strings_release(&o->order.volumes);
    mu_strings_release(&o->order.variables);
    MU_VEC_RELEASE(&o->order.replicas);
    free(o->release);
    free(o->deployment);
    free(o->text);
    free(o);
    plug_jobs_end(&p->commands);
}

static void enter_stage(struct prj_operation *o)
{
    switch (o->stage) {
    case TRYING_APPS:
    case CHANGING_APPS:
        submit_apps(o);
        break;
    case TRYING_JOBS:
    case CHANGING_JOBS:
        submit_jobs(o);
        break;
    case STAGING:
        stage_next_value(o);
        break;
    case MARKING:
        store_marks(o);
        break;
    case STOPPING_RUNS:
        record_success(o);
        if (o->order.action == PRJ_DO_DOWN || prj_action_deletes(o->order.action)) {
            stop_runs(o);
        }
        break;
    case RELEASING:
        submit_own_release(o);
        break;
    case PLANNED:
    case STAGE_COUNT:
        MU_ASSERT(false);
    }
}

static void advance(struct prj_operation *o)
{
    const struct plug_records *store = &o->p->records;
    while (o->awaited == 0) {
        if (o->status != 0 || mu_sm_is_final(&stages, o->stage) ||
            (o->order.is_dry && o->stage == STAGING)) {
            end_operation(o);
            return;
        }
        if (store->saved_version >= o->marks_version) {
            bool releases =
                o->stage == STAGING && makes_release(o) && prj_plan_changes(&o->plan);
            o->stage = mu_sm_move(&stages, o->stage, releases ? RELEASING : o->stage + 1);
            enter_stage(o);
        } else if (store->failure.code != 0) {
            refuse_operation(o, 503, store->failure.text);
        } else {
            return;
        }
    }
}

void prj_operation_resume(struct prj_operation *o)
{
    if (o != NULL) {
        advance(o);
    }
}

void prj_operation_abandon(struct prj_operation *o)
{
    if (o != NULL) {
        o->j->operation = NULL;
        o->j = NULL;
        refuse_for_code(o, MU_E_NOT_LEADER,
                        "The leader has changed, so the action may be incomplete.");
        advance(o);
    }
}

/* ---- the beginning ---- */

static void check_members(struct prj_operation *o)
{
    const struct prj_project *j = o->j;
    bool may = !is_for_all(o) || prj_may_change(&o->viewer, j->id);
    for (size_t i = 0; i < o->order.services.count; i++) {
        may &= prj_may_change(&o->viewer, o->order.services.v[i]);
    }
    for (size_t i = 0; is_for_all(o) && i < j->book.members.count; i++) {
        may &= prj_may_change(&o->viewer, j->book.members.v[i].id);
    }
    if (!may) {
        refuse_operation(o, 403,
                         "You may not change all of these apps and jobs: your role or "
                         "--acls does not allow it.");
        return;
    }
    /* Each question reads all turns, and an apply has its turn for all of its members. */
    enum { ASKED_MAX = 8 };
    o->is_busy = j->operation != NULL || j->is_at_chore ||
                 rel_record_in(o->p, j->id, REL_WRITING_PHASES) != NULL;
    /* The rest of the last removal would go on with this user's permissions. */
    o->is_busy |= o->order.action == PRJ_DO_REMOVE && j->book.chore == PRJ_REMOVE_PART &&
                  !plug_guards_are_forced(o->order.allowed) && !o->order.is_dry;
    /* A release ends the chore, and variables must change nothing else. */
    o->is_busy |= o->order.action == PRJ_DO_VARIABLES && j->book.chore != PRJ_NO_CHORE &&
                  !o->order.is_dry;
    for (size_t i = 0; !o->order.is_dry && i < j->book.members.count;
         i += 1 + j->book.members.count / ASKED_MAX) {
        o->is_busy = o->is_busy || prj_is_being_applied(o->p, j->book.members.v[i].id);
    }
    if (o->is_busy) {
        refuse_operation(o, 409, BUSY_TEXT);
    }
}

/* People stop a project, or roll it back, because its release is stuck. But the watch of
 * other services, and the release of other projects, must not end unasked. */
static bool replaces_deployments(const struct prj_operation *o)
{
    bool does = o->order.action != PRJ_DO_START && o->order.action != PRJ_DO_RESTART &&
                o->order.action != PRJ_DO_VARIABLES,
         has_any = false;
    for (size_t i = 0; i < o->j->survey.deployments.count; i++) {
        const struct prj_deployment *d = &o->j->survey.deployments.v[i];
        if (prj_is_in_the_way(&o->plan, d)) {
            has_any = true;
            does &= !d->has_others && (is_for_all(o) || d->affected.count == 1 ||
                                       d->phase == MU_PHASE_ROLLING);
        }
    }
    return (o->order.allowed & PLUG_GUARD_DEPLOYMENTS) != 0 || (has_any && does);
}

static int plan_action(struct prj_operation *o, struct mu_error *err)
{
    if (o->order.action == PRJ_DO_ROLLBACK) {
        return prj_plan_rollback(o->p, o->j, &o->viewer, &o->order, &o->plan, err);
    }
    if (o->order.action == PRJ_DO_VARIABLES) {
        return prj_plan_variables(o->p, o->j, &o->viewer, &o->order, &o->plan, err);
    }
    if (o->order.action == PRJ_DO_DELETE) {
        return prj_plan_removal(o->p, o->j, &o->viewer,
                                (o->order.allowed & PLUG_GUARD_DATA_LOSS) != 0, &o->plan,
                                err);
    }
    if (o->order.action == PRJ_DO_REMOVE) {
        return prj_plan_selection(o->p, o->j, &o->viewer, &o->order, &o->plan, err);
    }
    return prj_plan_switch(o->j, &o->order, &o->plan, err);
}

/* The owner of a dropped volume may be in no command whose permissions are checked. */
static void check_dropped_volumes(struct prj_operation *o)
{
    for (size_t i = 0; o->status == 0 && i < o->plan.dropped.count; i++) {
        MU_AUTO_BUF(why, 4096);
        int status = plug_wall_data_refusal(&o->viewer, o->plan.dropped.v[i].value, &why);
        if (status != 0) {
            refuse_operation(o, status, mu_buf_str(&why));
        }
    }
}

static void make_plan(struct prj_operation *o)
{
    struct mu_error err;
    int rc = plan_action(o, &err);
    rc = rc < 0 ? rc : prj_plan_check_subgroups(o->j, &o->order, &o->plan, &err);
    if (rc < 0) {
        refuse_for_code(o, rc, err.text);
    } else if (o->order.action == PRJ_DO_DOWN && is_for_all(o)) {
        prj_plan_down(o->j, &o->plan);
    }
    check_dropped_volumes(o);
    o->replaces = replaces_deployments(o);
}

void prj_operation_begin(struct prj *p,
                         struct prj_project *j,
                         struct mu_http_exchange *x,
                         const struct prj_order *order)
{
    struct prj_operation *o = MU_NEW(struct prj_operation);
    *o = (struct prj_operation){
        .p = p, .j = j, .x = x, .order = *order, .planned_at = p->version};
    o->order.services = o->order.volumes = o->order.variables = (struct mu_strings){0};
    o->order.replicas = (typeof(order->replicas)){0};
    for (size_t i = 0; i < order->replicas.count; i++) {
        MU_VEC_PUSH(&o->order.replicas, order->replicas.v[i]);
    }
    mu_strings_copy(&o->order.variables, &order->variables);
    mu_strings_copy(&o->order.volumes, &order->volumes);
    mu_strings_copy(&o->order.services, &order->services);
    plug_viewer_init(&o->viewer, p->host, p->from.core, p->host->http_request_of(x));
    plug_jobs_begin(&p->commands);
    check_members(o);
    if (o->status == 0) {
        j->operation = o;
        make_plan(o);
    }
    advance(o);
}
