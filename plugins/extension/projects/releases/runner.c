/* See runner.h. The callbacks only note results. The next steps follow from the timer. */
#include "releases/runner.h"

#include "apps/applying/guards.h"
#include "interfaces/projects.h"
#include "kit/hops.h"
#include "kit/texts.h"
#include "releases/booking.h"
#include "releases/codec_record.h"
#include "releases/codec_responses.h"
#include "releases/observation.h"

enum {
    RELEASE_LOOK_MS = 1000,
    RELEASE_RETRY_MS = 200,
    /* A client waits this long for the apps to change. Marathon's routes have the same.
     */
    RESPONSE_WAIT_MS = 10000,
    /* Clients can ask for the result of this many finished releases. */
    FINISHED_MAX = 100
};

/* ---- the waiting client ---- */

static void respond_to_client(struct rel_record *r)
{
    struct rel_progress *g = &r->progress;
    rel_response_cb cb = g->respond;
    g->respond = NULL;
    if (g->lacks_space) {
        mu_strings_add(&g->response.warnings,
                       "299 muster \"The record does not fit into the store, so another "
                       "leader could not resume this release.\"");
    }
    if (cb != NULL) {
        cb(g->respond_arg, &g->response);
    }
    rel_response_release(&g->response);
}

static void respond_undecided(struct rel_record *r, const char *why)
{
    if (r->progress.respond == NULL) {
        return;
    }
    mu_auto_free char *text = mu_xasprintf(
        "%s If the release is stored, the leader completes it or takes it back.", why);
    rel_response_refuse(&r->progress.response, 503, text);
    respond_to_client(r);
}

/* ---- commands ---- */

/* r->progress.response has the result of the command in flight. */
static void end_command(struct rel_record *r)
{
    struct rel_progress *g = &r->progress;
    struct prj *p = r->p;
    if (g->is_abandoned) {
        rel_record_destroy(r);
        return;
    }
    int status = g->response.status;
    mu_auto_free char *message =
        status == 200 ? NULL : rel_response_message(&g->response);
    if (status == 200) {
        g->has_changed_apps |= g->in_flight == REL_CHANGE_APPS;
    } else if (status >= 502) {
        /* The outcome is unknown. The next observation tells whether to repeat it. */
        g->retry_ms = p->host->now_ms(p->host) + RELEASE_RETRY_MS;
        mu_text_set(&g->why, message);
    } else {
        g->was_refused[g->in_flight] = true;
        if (r->state.phase != REL_CHANGING) {
            mu_text_set(&r->problem, message);
        }
    }
    g->in_flight = REL_WAIT;
    prj_look_within(p, NULL, 0);
}

static void on_release_command(void *arg, const struct mu_command_result *result)
{
    struct rel_record *r = arg;
    struct prj *p = r->p;
    struct plug_viewer author;
    plug_viewer_init_person(&author, p->host, p->from.core, r->label.author);
    rel_response_of_command(&r->progress.response, &author, result);
    end_command(r);
    plug_jobs_end(&p->commands);
}

static void submit_to_apps(struct rel_record *r, struct mu_command_request cmd)
{
    const struct mu_core *core = r->p->from.core;
    struct mu_error err;
    char ip[64];
    plug_hops_peer_ip(r->peer, ip, sizeof(ip));
    cmd.struct_size = sizeof(cmd);
    cmd.client_ip = ip;
    cmd.uri = "/muster/releases";
    cmd.principal = r->label.author;
    plug_jobs_begin(&r->p->commands);
    if (core->submit(core, &cmd, on_release_command, r, &err) < 0) {
        on_release_command(
            r, &(struct mu_command_result){.status = err.code, .text = err.text});
    }
}

struct job_commit {
    struct rel_record *r;
    MU_VEC(const struct job *)
    jobs; /* references: the stored jobs, then the deleted ones */
    size_t stored_count;
};

static void keep_deleted_job(void *arg, const struct job_row *row)
{
    struct job_commit *c = arg;
    MU_VEC_PUSH(&c->jobs, job_ref(row->job));
}

static void on_release_jobs(void *arg, const struct job_result *result)
{
    struct job_commit *c = arg;
    struct rel_record *r = c->r;
    const struct mu_host *host = r->p->host;
    void *unused;
    const struct plug_job_rights_calls *api =
        host->find_interface(host, PLUG_JOB_RIGHTS_INTERFACE, &unused);
    for (size_t i = 0; i < c->jobs.count; i++) {
        if (api != NULL && result->status == 0) {
            api->audit(host, r->label.author, r->peer,
                       i < c->stored_count ? "store" : "delete", c->jobs.v[i], NULL);
        }
        job_unref(c->jobs.v[i]);
    }
    MU_VEC_RELEASE(&c->jobs);
    free(c);
    /* The scheduler's sentences name other jobs and apps, which may be hidden. */
    bool names_others = result->status == MU_E_INVALID || result->status == MU_E_CONFLICT;
    const char *text = names_others
                           ? "Some jobs stay as they are, because others need them or "
                             "have changed them. 'muster job list' shows them."
                           : result->text;
    on_release_command(
        r, &(struct mu_command_result){.status = result->status, .text = text});
}

static void submit_release_jobs(struct rel_record *r, const struct rel_observation *o)
{
    const struct prj_sources *from = &r->p->from;
    const struct job_command cmd = {.type = JOB_CMD_PUT,
                                    .jobs = o->jobs.v,
                                    .job_count = o->jobs.count,
                                    .ids = (const char *const *)o->deleted_jobs.v,
                                    .id_count = o->deleted_jobs.count,
                                    .expected = &o->expected_jobs,
                                    .force = true};
    struct job_commit *c = MU_NEW(struct job_commit);
    c->r = r;
    for (size_t i = 0; i < cmd.job_count; i++) {
        MU_VEC_PUSH(&c->jobs, job_ref(cmd.jobs[i]));
    }
    c->stored_count = c->jobs.count;
    for (size_t i = 0; i < cmd.id_count; i++) {
        /* The deletion of a job that is gone changes nothing. */
        (void)from->jobs->job(from->scheduler, cmd.ids[i], keep_deleted_job, c);
    }
    struct mu_error err;
    plug_jobs_begin(&r->p->commands);
    if (from->jobs->submit(from->scheduler, &cmd, on_release_jobs, c, &err) < 0) {
        on_release_jobs(c, &(struct job_result){.status = err.code, .text = err.text});
    }
}

/* A deployment can wait for days, and the author may lose the permission meanwhile. */
static void prune_release_jobs(struct rel_record *r, const struct rel_observation *o)
{
    struct plug_viewer author;
    plug_viewer_init_person(&author, r->p->host, r->p->from.core, r->label.author);
    for (size_t i = 0; i < o->deleted_jobs.count; i++) {
        if (!prj_may_change(&author, o->deleted_jobs.v[i])) {
            rel_response_refuse(&r->progress.response, 403,
                                "Some jobs stay, because the author of the release has "
                                "lost the permission to delete them.");
            end_command(r);
            return;
        }
    }
    submit_release_jobs(r, o);
}

static void on_release_apps(void *arg, struct rel_response *response)
{
    struct rel_record *r = arg;
    rel_response_release(&r->progress.response);
    r->progress.response = *response;
    *response = (struct rel_response){0};
    end_command(r);
}

static void change_release_apps(struct rel_record *r)
{
    r->progress.may_have_changed_apps = true;
    if (r->apps.body != NULL) {
        mu_auto_free char *target =
            mu_xasprintf("/muster/apply?release=%s%s", r->label.id.s, r->apps.query);
        const struct rel_subrequest request = {"POST",
                                               target,
                                               r->label.author,
                                               r->peer,
                                               {r->apps.body, strlen(r->apps.body)}};
        rel_subrequest_send(r->p, &request, on_release_apps, r);
    } else if (r->apps.command.apps.count > 0) {
        struct mu_command_request cmd = prj_app_command_request(&r->apps.command);
        cmd.deployment_id = r->label.id.s;
        cmd.keeps_guards = !r->forces;
        cmd.accepted_hazards = plug_guards_hazards(r->allowed);
        cmd.is_rollback = true; /* new variables run no migration either */
        submit_to_apps(r, cmd);
    } else {
        rel_response_of_command(&r->progress.response, NULL,
                                &(struct mu_command_result){0});
        end_command(r);
    }
}

static void audit_selections(const struct rel_record *r, const struct mu_strings *ids)
{
    const struct mu_host *host = r->p->host;
    for (size_t i = 0; i < ids->count; i += 3) {
        host->log(host, MU_INFO, "audit",
                  "principal=%s action=select secret=%s version=%s release=%s",
                  r->label.author != NULL ? r->label.author : "-", ids->v[i],
                  ids->v[i + 2], r->label.id.s);
    }
}

static void begin_action(struct rel_record *r,
                         enum rel_action action,
                         const struct rel_observation *o)
{
    r->progress.in_flight = action;
    switch (action) {
    case REL_SELECT_SECRETS:
    case REL_RESTORE_SECRETS:
        audit_selections(r, &o->selections);
        submit_to_apps(
            r, (struct mu_command_request){.type = MU_CMD_SECRET_SELECT,
                                           .ids = (const char *const *)o->selections.v,
                                           .id_count = o->selections.count});
        break;
    case REL_STORE_JOBS:
    case REL_RESTORE_JOBS:
        submit_release_jobs(r, o);
        break;
    case REL_DELETE_JOBS:
        prune_release_jobs(r, o);
        break;
    case REL_CHANGE_APPS:
        change_release_apps(r);
        break;
    case REL_WAIT:
    case REL_ACTION_COUNT:
        mu_text_set(&r->progress.why, o->obstacle);
        break;
    }
}

/* ---- phases ---- */

/* The client gets the refusal only when everything has been taken back. */
static void note_refusal(struct rel_record *r, const struct rel_observation *o)
{
    struct rel_progress *g = &r->progress;
    if (r->state.phase == REL_DONE) {
        rel_response_refuse(&g->response, 503, r->p->records.failure.text);
    } else if (o->facts.has_conflict) {
        rel_response_refuse(&g->response, 409, o->obstacle);
    }
    r->reason = rel_response_message(&g->response);
    g->refusal = g->response;
    g->response = (struct rel_response){0};
}

static void begin_deploying(struct rel_record *r, const struct rel_observation *o)
{
    mu_pairs_copy(&r->watched, &o->watched);
    r->is_adopted = o->is_adopted;
    r->progress.plans_no_app_change = false;
    rel_booking_commit(r);
    if (r->progress.has_changed_apps) {
        respond_to_client(r);
    } else {
        respond_undecided(r, "The app scheduler has responded late.");
    }
}

static void finish_release(struct rel_record *r)
{
    const struct mu_host *host = r->p->host;
    struct rel_progress *g = &r->progress;
    rel_booking_finish(r);
    host->log(host, r->problem != NULL ? MU_WARN : MU_INFO, "release record done",
              "release=%s result=%s problem=%s", r->label.id.s,
              rel_result_names[r->state.result],
              r->problem != NULL ? r->problem : "none");
    r->ended_ms = host->wall_ms(host);
    rel_changes_release(&r->changes);
    mu_pairs_release(&r->watched);
    mu_pairs_release(&r->pruned);
    rel_response_release(&g->response);
    g->response = g->refusal;
    g->refusal = (struct rel_response){0};
    respond_to_client(r);
}

static void
change_phase(struct rel_record *r, struct rel_state next, const struct rel_observation *o)
{
    /* The books know the record's changes of jobs by its phase. */
    if (r->state.phase != REL_DEPLOYING && r->changes.jobs.count + r->pruned.count > 0) {
        rel_booking_update(r, NULL);
    }
    bool was_changing = r->state.phase == REL_CHANGING;
    r->state = next;
    r->progress.phase_since_ms = r->p->host->now_ms(r->p->host);
    mu_text_set(&r->progress.why, NULL);
    rel_apps_release(&r->apps);
    if (was_changing && next.result == REL_REFUSED) {
        note_refusal(r, o);
    }
    if (next.phase == REL_DEPLOYING) {
        begin_deploying(r, o);
    } else if (next.phase == REL_DONE) {
        finish_release(r);
    }
    rel_record_store_phase(r);
    if (was_changing) {
        r->progress.commit_version = r->progress.store_version;
    }
}

/* Returns true if the release has entered another phase. */
static bool step_release(struct rel_record *r)
{
    struct rel_observation o;
    struct rel_state next = r->state;
    int rc = rel_observe(r, &o);
    if (rc < 0) {
        mu_text_set(&r->progress.why,
                    "The release waits for the leader to load its apps and jobs.");
        prj_look_within(r->p, NULL, RELEASE_RETRY_MS);
        rel_observation_release(&o);
        return false;
    }
    if (o.problem != NULL && r->state.phase != REL_CHANGING) {
        mu_text_set(&r->problem, o.problem);
    }
    enum rel_action action = rel_step(&next, &o.facts);
    bool moves = next.phase != r->state.phase;
    if (moves) {
        change_phase(r, next, &o);
    } else {
        begin_action(r, action, &o);
    }
    rel_observation_release(&o);
    return moves;
}

static void advance_release(struct rel_record *r)
{
    struct rel_progress *g = &r->progress;
    uint64_t now_ms = r->p->host->now_ms(r->p->host);
    bool may_step = g->in_flight == REL_WAIT && now_ms >= g->retry_ms;
    while (may_step && r->state.phase != REL_DONE) {
        may_step = step_release(r);
    }
    if (now_ms >= g->phase_since_ms + RESPONSE_WAIT_MS) {
        respond_undecided(r, g->why != NULL ? g->why : "The state store is slow.");
    }
    if (r->state.phase != REL_DONE) {
        prj_look_within(r->p, NULL,
                        g->retry_ms > now_ms ? g->retry_ms - now_ms : RELEASE_LOOK_MS);
    }
}

void rel_runner_advance(struct prj *p)
{
    size_t finished = 0;
    /* The newest comes first, because an older release may wait for its end. */
    for (size_t i = p->releases.count;
         i-- > 0 && plug_records_check(&p->records, NULL) == 0;) {
        struct rel_record *r = p->releases.v[i];
        if (r->state.phase != REL_DONE) {
            advance_release(r);
        } else if (++finished > FINISHED_MAX &&
                   p->host->wall_ms(p->host) - r->ended_ms > RESPONSE_WAIT_MS) {
            rel_record_erase(r);
            MU_VEC_REMOVE(&p->releases, i);
            rel_record_destroy(r);
        }
    }
}

/* ---- new releases ---- */

bool rel_runner_is_busy(const struct rel_record *r, uint64_t planned_at)
{
    /* A release whose apps have just gone back must revert before the next one begins. */
    rel_runner_advance(r->p);
    for (size_t i = 0; i < r->p->releases.count; i++) {
        const struct rel_record *other = r->p->releases.v[i];
        bool writes = rel_is_writing(&other->state) ||
                      other->progress.in_flight != REL_WAIT ||
                      other->progress.commit_version > planned_at;
        if (writes && rel_records_overlap(r, other)) {
            return true;
        }
    }
    return false;
}

void rel_runner_spare(struct prj *p, const struct mu_strings *ids)
{
    for (size_t i = 0; i < p->releases.count; i++) {
        struct rel_record *r = p->releases.v[i];
        struct mu_pairs rest = {0};
        for (size_t k = 0; k < r->pruned.count; k++) {
            if (!plug_is_listed(ids, r->pruned.v[k].key)) {
                mu_pairs_add(&rest, r->pruned.v[k].key, r->pruned.v[k].value);
            }
        }
        bool has_changed = rest.count < r->pruned.count;
        mu_pairs_release(&r->pruned);
        r->pruned = rest;
        if (has_changed) {
            /* The stored phase stays valid meanwhile. */
            uint64_t version = r->progress.store_version;
            rel_record_store_phase(r);
            r->progress.store_version = version;
        }
    }
}

void rel_runner_spare_project(struct prj *p, const struct prj_project *j)
{
    struct mu_strings ids = {0};
    for (size_t i = 0; i < j->survey.jobs.count; i++) {
        mu_strings_add(&ids, j->survey.jobs.v[i].now->id);
    }
    rel_runner_spare(p, &ids);
    mu_strings_release(&ids);
}

void rel_runner_start(struct rel_record *r, rel_response_cb cb, void *arg)
{
    struct prj *p = r->p;
    /* The next leader orders the records by this time, and clocks can be set back. */
    int64_t last_ms =
        p->releases.count > 0 ? p->releases.v[p->releases.count - 1]->at_ms : 0;
    int64_t now_ms = p->host->wall_ms(p->host);
    r->at_ms = now_ms > last_ms ? now_ms : last_ms + 1;
    r->progress.phase_since_ms = p->host->now_ms(p->host);
    r->progress.respond = cb;
    r->progress.respond_arg = arg;
    rel_runner_spare(p, &r->changes.ids);
    if (r->label.kind == PRJ_ROLLBACK && r->label.project != NULL) {
        rel_runner_spare_project(p, prj_project_get(p, r->label.project));
    }
    rel_booking_begin(r);
    MU_VEC_PUSH(&p->releases, r);
    rel_record_store_new(r);
    prj_look_within(p, NULL, 0);
}

/* ---- leadership ---- */

void rel_runner_resume(struct prj *p)
{
    rel_records_load(p);
    for (size_t i = 0; i < p->releases.count; i++) {
        struct rel_record *r = p->releases.v[i];
        r->progress.may_have_changed_apps = true;
        r->progress.phase_since_ms = p->host->now_ms(p->host);
        if (r->state.phase == REL_DONE) {
            continue;
        }
        /* A master without release records has led meanwhile, and a client has deployed.
         */
        if (rel_booking_is_outdated(r)) {
            r->state = (struct rel_state){REL_DONE, REL_REPLACED};
            finish_release(r);
            rel_record_store_phase(r);
            continue;
        }
        p->host->log(p->host, MU_INFO, "release record resumed", "release=%s phase=%s",
                     r->label.id.s, mu_sm_name(&rel_phases, r->state.phase));
        prj_look_within(p, NULL, 0);
    }
}

void rel_runner_abandon(struct prj *p)
{
    for (size_t i = 0; i < p->releases.count; i++) {
        struct rel_record *r = p->releases.v[i];
        respond_undecided(r, "The leader has changed.");
        r->progress.is_abandoned = true;
        if (r->progress.in_flight == REL_WAIT) {
            rel_record_destroy(r);
        }
    }
    MU_VEC_RELEASE(&p->releases);
}
