/* See chores.h. Each step follows from the survey, and has at most one command. */
#include "chores.h"

#include <inttypes.h>

#include "codec_records.h"
#include "kit/texts.h"
#include "notes.h"
#include "releases/booking.h"
#include "releases/restoration.h"
#include "releases/runner.h"
#include "removal.h"
#include "rights/walls.h"
#include "rollback.h"

enum { CHORE_LOOK_MS = 500 };

struct chore_command {
    struct prj *p;
    char *project;
    struct mu_strings jobs;
    char *volume;
};

static void end_chore(struct prj *p, struct prj_project *j, const char *problem)
{
    prj_book_set_chore(&j->book, PRJ_NO_CHORE, NULL);
    if (problem != NULL) {
        mu_text_set(&j->book.problem, problem);
        p->host->log(p->host, MU_WARN, "the change of a project is incomplete",
                     "project=%s reason=%s", j->id, problem);
    }
    prj_records_write(p, j, NULL);
    prj_look_within(p, j, 0);
}

static struct chore_command *begin_chore_command(struct prj *p, struct prj_project *j)
{
    struct chore_command *c = MU_NEW(struct chore_command);
    *c = (struct chore_command){.p = p, .project = mu_xstrdup(j->id)};
    j->is_at_chore = true;
    plug_jobs_begin(&p->commands);
    return c;
}

/* The schedulers' own sentences may name apps that the project's readers may not see. */
static void end_chore_command(struct chore_command *c, int status, const char *problem)
{
    struct prj *p = c->p;
    struct prj_project *j = mu_omap_get(&p->projects, c->project);
    if (j != NULL && j->is_at_chore) {
        j->is_at_chore = false;
        for (size_t i = 0; status == 0 && i < c->jobs.count; i++) {
            prj_on_own_job(p, j, j->book.chore == PRJ_DROP_JOBS ? PRJ_ROLLBACK : PRJ_EDIT,
                           c->jobs.v[i], j->book.chore_author);
        }
        if (status == MU_E_CONFLICT || status == MU_E_INVALID || status == MU_E_LIMIT) {
            end_chore(p, j, problem);
        }
        prj_look_within(p, j, status == 0 ? 0 : CHORE_LOOK_MS);
    }
    mu_strings_release(&c->jobs);
    free(c->project);
    free(c->volume);
    free(c);
    plug_jobs_end(&p->commands);
}

static void on_chore_jobs(void *arg, const struct job_result *r)
{
    end_chore_command(arg, r->status,
                      "Some jobs stay as they are, because others need them or have "
                      "changed them. 'muster job list' shows them.");
}

static void on_chore_secret(void *arg, const struct mu_command_result *r)
{
    end_chore_command(
        arg, r->status,
        "A secret stays, because it is still in use. 'muster secret list' shows it.");
}

/* ---- jobs ---- */

static bool is_job_of_chore(const struct prj_book *b, const struct job *job)
{
    if (job->is_once) {
        return b->chore == PRJ_REMOVE_REST;
    }
    const struct prj_member *m = prj_book_member(b, job->id);
    return b->chore == PRJ_RESUME_JOBS
               ? m->is_stopped && m->applied_ms == 0 && job->schedule.id != NULL
               : m->is_doomed;
}

static void submit_chore_jobs(struct prj *p, struct prj_project *j)
{
    struct chore_command *c = begin_chore_command(p, j);
    MU_VEC(const struct job *) resumed = {0};
    struct mu_pairs expected = {0};
    struct mu_error err;
    for (size_t i = 0; i < j->survey.jobs.count; i++) {
        const struct job *job = j->survey.jobs.v[i].now;
        if (!is_job_of_chore(&j->book, job)) {
            continue;
        }
        mu_auto_free char *version = mu_xasprintf("%" PRId64, job->version_ms);
        mu_pairs_add(&expected, job->id, version);
        mu_strings_add(&c->jobs, job->id);
        if (j->book.chore == PRJ_RESUME_JOBS) {
            struct job *copy = job_clone(job);
            copy->schedule.is_enabled = true;
            MU_VEC_PUSH(&resumed, copy);
        }
    }
    const struct job_command cmd = {.type = JOB_CMD_PUT,
                                    .jobs = resumed.v,
                                    .job_count = resumed.count,
                                    .ids = (const char *const *)c->jobs.v,
                                    .id_count = c->jobs.count - resumed.count,
                                    .expected = &expected,
                                    .force = true};
    int rc = p->from.jobs->submit(p->from.scheduler, &cmd, on_chore_jobs, c, &err);
    for (size_t i = 0; i < resumed.count; i++) {
        job_unref(resumed.v[i]);
    }
    MU_VEC_RELEASE(&resumed);
    mu_pairs_release(&expected);
    if (rc < 0) {
        on_chore_jobs(c, &(struct job_result){.status = rc});
    }
}

/* Returns false if no job is left for the chore. */
static bool
step_with_jobs(struct prj *p, struct prj_project *j, const struct plug_viewer *v)
{
    bool has_any = false, is_running = false, is_allowed = true;
    for (size_t i = 0; i < j->survey.jobs.count; i++) {
        const struct prj_job *job = &j->survey.jobs.v[i];
        if (is_job_of_chore(&j->book, job->now)) {
            has_any = true;
            is_running |= job->active_count > 0;
            is_allowed &= prj_may_change(v, job->now->id);
        }
    }
    if (!is_allowed) {
        end_chore(p, j,
                  "Some jobs stay as they are, because the author of the last change may "
                  "not change them.");
    } else if (is_running && j->book.chore == PRJ_DROP_JOBS) {
        prj_look_within(p, j,
                        CHORE_LOOK_MS); /* half a migration is worse than a whole one */
    } else if (has_any) {
        submit_chore_jobs(p, j);
    }
    return has_any;
}

/* ---- volumes ---- */

static void forget_dropped(struct prj_book *b, const char *volume)
{
    struct mu_pairs rest = {0};
    for (size_t i = 0; i < b->dropped.count; i++) {
        if (strcmp(b->dropped.v[i].key, volume) != 0) {
            mu_pairs_add(&rest, b->dropped.v[i].key, b->dropped.v[i].value);
        }
    }
    mu_pairs_release(&b->dropped);
    b->dropped = rest;
}

/* The command is repeated until the scheduler no longer knows the volume. Only then may
 * the next `up` use its name again. */
static void on_chore_volume(void *arg, const struct mu_command_result *r)
{
    struct chore_command *c = arg;
    struct prj_project *j = mu_omap_get(&c->p->projects, c->project);
    bool is_gone = r->status == MU_E_NOT_FOUND;
    if (j != NULL && j->is_at_chore) {
        mu_auto_free char *owner = mu_xstrdup(mu_pairs_get(&j->book.dropped, c->volume));
        forget_dropped(&j->book, c->volume);
        /* It goes to the end, so that an unreachable host does not block the others. */
        if (!is_gone && owner != NULL) {
            mu_pairs_add(&j->book.dropped, c->volume, owner);
        }
    }
    end_chore_command(
        c, is_gone ? 0 : r->status,
        "A volume stays, because it is still in use. 'muster volume list' shows it.");
}

/* The scheduler refuses this command for a volume that a definition names again. */
static void
step_with_volume(struct prj *p, struct prj_project *j, const struct plug_viewer *v)
{
    const struct mu_pair *next = &j->book.dropped.v[0];
    MU_AUTO_BUF(why, 4096);
    int refusal = plug_wall_data_refusal(v, next->value, &why);
    if (refusal == 503) {
        prj_look_within(p, j, CHORE_LOOK_MS);
        return;
    }
    if (refusal != 0 || !prj_may_change(v, next->value)) {
        end_chore(p, j,
                  "Some volumes stay, because the author of the removal has lost the "
                  "permission to delete them.");
        return;
    }
    struct mu_error err;
    const char *id = next->key;
    const struct mu_command_request cmd = {.struct_size = sizeof(cmd),
                                           .type = MU_CMD_TASKS_KILL,
                                           .ids = &id,
                                           .id_count = 1,
                                           .wipe = true,
                                           .keeps_guards = true, /* retain the data */
                                           .principal = v->principal};
    struct chore_command *c = begin_chore_command(p, j);
    c->volume = mu_xstrdup(id);
    int rc = p->from.core->submit(p->from.core, &cmd, on_chore_volume, c, &err);
    if (rc < 0) {
        on_chore_volume(c, &(struct mu_command_result){.status = rc});
    }
}

/* ---- secrets and images ---- */

static void delete_chore_secret(struct prj *p,
                                struct prj_project *j,
                                const struct plug_viewer *v,
                                const char *name)
{
    MU_AUTO_BUF(why, 4096);
    struct mu_error err;
    if (plug_wall_secret_refusal(v, name, &why) != 0) {
        end_chore(p, j, mu_buf_str(&why));
        return;
    }
    const struct mu_command_request cmd = {.struct_size = sizeof(cmd),
                                           .type = MU_CMD_SECRET_DELETE,
                                           .ids = &name,
                                           .id_count = 1,
                                           .principal = v->principal};
    struct chore_command *c = begin_chore_command(p, j);
    int rc = p->from.core->submit(p->from.core, &cmd, on_chore_secret, c, &err);
    if (rc < 0) {
        on_chore_secret(c, &(struct mu_command_result){.status = rc});
    }
}

static void
finish_removal(struct prj *p, struct prj_project *j, const struct mu_pairs *removed)
{
    void *instance;
    const struct plug_group_images_calls *images =
        p->host->find_interface(p->host, PLUG_GROUP_IMAGES_INTERFACE, &instance);
    /* This drops the copies, which would keep their images. */
    while (j->book.releases.count > 0) {
        prj_book_drop_oldest(&j->book);
    }
    if (j->survey.apps.count == 0) {
        mu_pairs_release(&j->book.secrets);
    }
    end_chore(p, j, NULL);
    struct mu_strings names = {0};
    for (size_t i = 0; i < removed->count; i++) {
        if (strcmp(removed->v[i].key, "image") == 0) {
            mu_strings_add(&names, removed->v[i].value);
        }
    }
    if (names.count > 0) {
        images->remove(instance, &names);
    }
    mu_strings_release(&names);
}

static void
step_with_rest(struct prj *p, struct prj_project *j, const struct plug_viewer *v)
{
    struct prj_plan plan = {0};
    struct mu_error err;
    int rc = prj_plan_removal(p, j, v, false, &plan, &err);
    if (rc == MU_E_UNAVAILABLE) {
        prj_look_within(p, j, CHORE_LOOK_MS);
    } else if (rc < 0 || plan.jobs.count > 0 || plan.apps.count > 0) {
        end_chore(p, j,
                  "The project has new apps or jobs, so its secrets and images stay.");
    } else if (!prj_may_change(v, j->id)) {
        end_chore(p, j,
                  "The secrets and images stay, because the user who started the removal "
                  "no longer has permission for it.");
    } else if (mu_pairs_get(&plan.removed, "secret") != NULL) {
        delete_chore_secret(p, j, v, mu_pairs_get(&plan.removed, "secret"));
    } else {
        finish_removal(p, j, &plan.removed);
    }
    prj_plan_release(&plan);
}

/* ---- the rest of a failed release ---- */

/* Like the scheduler's own rollback, this needs nobody's permission. */
static void finish_rollback(struct prj *p, struct prj_project *j)
{
    struct prj_release *failed = prj_book_numbered(&j->book, j->book.last_number);
    struct prj_plan plan = {0};
    if (rel_record_in(p, j->id, REL_WRITING_PHASES | MU_SM_TO(REL_DEPLOYING)) != NULL) {
        prj_look_within(p, j, CHORE_LOOK_MS);
        return;
    }
    if (failed == NULL || !failed->is_undone ||
        prj_plan_automatic_rollback(p, j, &plan, NULL) < 0) {
        prj_plan_release(&plan);
        end_chore(p, j,
                  "A service was rolled back, but the rest of its release was not. Roll "
                  "the project back, or deploy a fix.");
        return;
    }
    /* Another service may be failing too. The end of its deployment brings the next look.
     */
    for (size_t i = 0; i < j->survey.deployments.count; i++) {
        if (prj_is_in_the_way(&plan, &j->survey.deployments.v[i])) {
            prj_plan_release(&plan);
            return;
        }
    }
    for (size_t i = 0; i < failed->changes.count; i++) {
        failed->changes.v[i].is_ahead =
            plug_is_listed(&plan.ahead, failed->changes.v[i].id);
    }
    /* The record and the end of the chore are one commit. */
    struct rel_record *r = rel_record_create(p, PRJ_ROLLBACK, NULL, "");
    rel_restoration_fill(r, j, &plan, false);
    end_chore(p, j, NULL);
    if (prj_plan_changes(&plan)) {
        rel_runner_start(r, NULL, NULL);
    } else {
        rel_runner_spare_project(p, j);
        rel_booking_commit(r); /* the origins */
        rel_record_destroy(r);
    }
    prj_plan_release(&plan);
}

/* The chore is stored before the apps change, and somebody may cancel their deployment.
 */
static bool has_lost_its_reason(const struct prj_project *j)
{
    const struct prj_book *b = &j->book;
    const struct prj_release *r = prj_book_numbered(b, b->intent.number);
    if (b->chore == PRJ_DROP_JOBS) {
        return !b->intent.is_closed || (r != NULL && !prj_is_deployed(r));
    }
    bool has = false;
    for (size_t i = 0; b->chore != PRJ_RESUME_JOBS && i < j->survey.apps.count; i++) {
        const struct mu_app *app = j->survey.apps.v[i].now;
        has |= prj_book_member(b, app->id)->is_doomed ||
               (b->chore == PRJ_REMOVE_REST && app->instances > 0 && !app->holds_only);
    }
    return has;
}

void prj_chore_step(struct prj *p, struct prj_project *j)
{
    if (j->book.chore == PRJ_NO_CHORE || j->operation != NULL || j->is_at_chore) {
        return;
    }
    if (j->book.chore == PRJ_FINISH_ROLLBACK) {
        finish_rollback(p, j);
        return;
    }
    if (j->survey.deployments.count > 0) {
        return;
    }
    struct plug_viewer v;
    mu_auto_free char *author = mu_xstrdup(j->book.chore_author);
    plug_viewer_init_person(&v, p->host, p->from.core, author);
    if (has_lost_its_reason(j)) {
        end_chore(p, j,
                  "The last removal or rollback did not finish. Repeat it, or start the "
                  "project.");
    } else if (step_with_jobs(p, j, &v)) {
        return;
    } else if (j->book.chore == PRJ_REMOVE_REST) {
        step_with_rest(p, j, &v);
    } else if (j->book.chore == PRJ_REMOVE_PART && j->book.dropped.count > 0) {
        step_with_volume(p, j, &v);
    } else {
        end_chore(p, j, NULL);
    }
}
