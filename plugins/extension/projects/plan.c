/* See plan.h. */
#include "plan.h"

#include "apps/applying/guards.h"
#include "apps/compose/volumes.h"
#include "apps/compose/wording.h"
#include "kit/texts.h"

struct prj_app_step *prj_plan_app(struct prj_plan *plan,
                                  enum prj_verb verb,
                                  const struct mu_app *before,
                                  const struct mu_app *model)
{
    const struct prj_app_step s = {.verb = verb,
                                   .before = before != NULL ? mu_app_ref(before) : NULL,
                                   .after = model != NULL ? mu_app_clone(model) : NULL};
    MU_VEC_PUSH(&plan->apps, s);
    return &plan->apps.v[plan->apps.count - 1];
}

struct prj_job_step *prj_plan_job(struct prj_plan *plan,
                                  enum prj_verb verb,
                                  const struct job *before,
                                  const struct job *model)
{
    const struct prj_job_step s = {.verb = verb,
                                   .before = before != NULL ? job_ref(before) : NULL,
                                   .after = model != NULL ? job_clone(model) : NULL};
    MU_VEC_PUSH(&plan->jobs, s);
    return &plan->jobs.v[plan->jobs.count - 1];
}

void prj_plan_doom_job(struct prj_plan *plan, const struct job *job)
{
    struct prj_job_step *s =
        prj_plan_job(plan, PRJ_VERB_DELETE, job, job->schedule.is_enabled ? job : NULL);
    if (s->after != NULL) {
        s->after->schedule.is_enabled = false;
    }
}

void prj_job_retire(struct job *job)
{
    job->schedule.is_enabled = false;
    mu_strings_release(&job->dependencies);
}

void prj_plan_retire(struct prj_plan *plan, const struct mu_app *app)
{
    struct mu_app *after = prj_plan_app(plan, PRJ_VERB_RETIRE, app, app)->after;
    after->instances = 0;
    for (size_t i = 0; i < plan->jobs.count; i++) {
        if (plan->jobs.v[i].verb == PRJ_VERB_DELETE &&
            plug_is_listed(&after->jobs_before, prj_job_step_id(&plan->jobs.v[i]))) {
            mu_strings_release(&after->jobs_before);
            mu_app_clear_depends_on(after);
        }
    }
}

void prj_copy_disk(struct mu_app *app, const struct mu_persistent_volume *from)
{
    struct mu_persistent_volume *to = mu_app_add_disk(app);
    *to =
        (struct mu_persistent_volume){.container_path = mu_xstrdup(from->container_path),
                                      .disk = from->disk,
                                      .size_milli = from->size_milli,
                                      .max_size_milli = from->max_size_milli};
    for (size_t k = 0; k < from->constraint_count; k++) {
        const struct mu_constraint *rule = &from->constraints[k];
        *mu_persistent_volume_add_constraint(to) = (struct mu_constraint){
            mu_xstrdup(rule->field), rule->op, mu_xstrdup(rule->value)};
    }
    mu_text_set(&app->volume_order, NULL);
}

void prj_plan_keep(struct prj_plan *plan, const char *kind, const char *name, char *text)
{
    for (size_t i = 0; i < plan->kept.count; i++) {
        if (strcmp(plan->kept.v[i].text, text) == 0) {
            free(text);
            return;
        }
    }
    MU_VEC_PUSH(&plan->kept, ((struct prj_kept){kind, mu_xstrdup(name), text}));
}

void prj_plan_warn(struct prj_plan *plan, char *text)
{
    if (!plug_is_listed(&plan->warnings, text)) {
        mu_strings_add(&plan->warnings, text);
    }
    free(text);
}

const struct prj_app_step *prj_plan_step_of(const struct prj_plan *plan, const char *id)
{
    for (size_t i = 0; i < plan->apps.count; i++) {
        if (strcmp(prj_app_step_id(&plan->apps.v[i]), id) == 0) {
            return &plan->apps.v[i];
        }
    }
    return NULL;
}

void prj_value_wipe(struct mu_buf *bytes)
{
    if (bytes->len > 0) {
        explicit_bzero(bytes->data, bytes->len);
    }
    mu_buf_release(bytes);
}

void prj_value_release(struct prj_value *value)
{
    prj_value_wipe(&value->bytes);
    prj_spans_release(&value->spans);
}

void prj_plan_release(struct prj_plan *plan)
{
    for (size_t i = 0; i < plan->values.count; i++) {
        prj_value_release(&plan->values.v[i]);
    }
    MU_VEC_RELEASE(&plan->values);
    for (size_t i = 0; i < plan->apps.count; i++) {
        mu_app_unref(plan->apps.v[i].before);
        mu_app_unref(plan->apps.v[i].after);
    }
    for (size_t i = 0; i < plan->jobs.count; i++) {
        job_unref(plan->jobs.v[i].before);
        job_unref(plan->jobs.v[i].after);
    }
    for (size_t i = 0; i < plan->kept.count; i++) {
        free(plan->kept.v[i].name);
        free(plan->kept.v[i].text);
    }
    MU_VEC_RELEASE(&plan->apps);
    MU_VEC_RELEASE(&plan->jobs);
    MU_VEC_RELEASE(&plan->kept);
    prj_secret_changes_release(&plan->secrets);
    mu_pairs_release(&plan->origins);
    mu_strings_release(&plan->ahead);
    mu_pairs_release(&plan->removed);
    mu_pairs_release(&plan->bind_mounts);
    mu_pairs_release(&plan->written_names);
    mu_pairs_release(&plan->dropped);
    mu_strings_release(&plan->warnings);
    *plan = (struct prj_plan){0};
}

/* ---- subgroups ---- */

static size_t length_of_group(const char *id)
{
    return (size_t)(strrchr(id, '/') - id);
}

bool prj_order_spares(const struct prj_project *j,
                      const struct prj_order *order,
                      const struct mu_app *app)
{
    return (order->allowed & PLUG_GUARD_SUBPROJECTS) == 0 && order->services.count == 0 &&
           prj_is_of_compose(app) && length_of_group(app->id) != strlen(j->id);
}

static int check_direct_member(const char *project, const char *id, struct mu_error *err)
{
    size_t len = length_of_group(id);
    if (len == strlen(project)) {
        return 0;
    }
    return mu_fail(err, MU_E_CONFLICT,
                   "Nothing is changed, because this would also change the project %.*s. "
                   "If you mean that, add --allow-subprojects.",
                   (int)len, id);
}

/* The name of a folder is enough for `muster compose down`, and no Compose file has
 * subgroups. The subgroups of other groups are their parts, unless data would go. */
int prj_plan_check_subgroups(const struct prj_project *j,
                             const struct prj_order *order,
                             const struct prj_plan *plan,
                             struct mu_error *err)
{
    if ((order->allowed & PLUG_GUARD_SUBPROJECTS) != 0 || order->services.count > 0) {
        return 0;
    }
    bool removes = prj_action_deletes(order->action);
    int rc = 0;
    for (size_t i = 0; i < plan->apps.count && rc == 0; i++) {
        const struct prj_app_step *s = &plan->apps.v[i];
        const struct mu_app *app = s->before != NULL ? s->before : s->after;
        if (removes || prj_is_of_compose(app)) {
            rc = check_direct_member(j->id, app->id, err);
        }
    }
    for (size_t i = 0; removes && i < plan->jobs.count && rc == 0; i++) {
        const struct job *job = plan->jobs.v[i].before;
        rc = job->is_once ? 0 : check_direct_member(j->id, job->task->id, err);
    }
    return rc;
}

/* ---- stop, start, restart and down ---- */

/* Somebody has scaled the whole group to 0, as with Marathon's API. */
static bool is_suspended_by_hand(const struct prj_project *j)
{
    bool is = true;
    for (size_t i = 0; i < j->survey.apps.count; i++) {
        const struct mu_app *app = j->survey.apps.v[i].now;
        is &= app->holds_only ||
              (app->instances == 0 && !prj_book_member(&j->book, app->id)->is_stopped);
    }
    return is;
}

/* An app without `rerun` has asked to do its work only once. */
static bool may_run_again(const struct prj_app *a)
{
    return a->given_up > 0 || (a->ended > 0 && a->now->reruns);
}

static void
warn_of_exited(const struct mu_app *app, const char *why, struct prj_plan *plan)
{
    prj_plan_warn(plan,
                  mu_xasprintf("%s %s. '%s' runs it again.", plug_app_name(app), why,
                               plug_app_command(app, "restart", app->id + 1).s));
}

/* The scheduler starts all instances again, so it would replace those that still run. */
static void plan_start_of_exited(const struct prj_app *a, struct prj_plan *plan)
{
    if (a->ended < a->instances) {
        warn_of_exited(a->now, "has exited only in part, and is left alone", plan);
    } else if (!may_run_again(a)) {
        warn_of_exited(a->now, "has finished, and its 'rerun' is off", plan);
    } else {
        prj_plan_app(plan, PRJ_VERB_START, a->now, a->now)->runs_again = true;
    }
}

static void plan_start(const struct prj_member *m,
                       const struct prj_app *a,
                       bool is_named,
                       bool starts_all,
                       struct prj_plan *plan)
{
    const struct mu_app *app = a->now;
    if (app->instances > 0) {
        if (a->ended > 0) {
            plan_start_of_exited(a, plan);
        }
    } else if (plug_only_owns_volumes(app)) {
        if (is_named) {
            prj_plan_warn(plan, mu_xasprintf("%s was removed, and only keeps its "
                                             "volumes. Use 'muster compose up'.",
                                             plug_app_name(app)));
        }
    } else if (is_named || (m->count > 0 && (m->is_stopped || starts_all))) {
        struct prj_app_step *step = prj_plan_app(plan, PRJ_VERB_START, app, app);
        step->after->instances = m->count > 0 ? m->count : 1;
        step->runs_again = may_run_again(a);
    } else if (m->count > 0) {
        prj_plan_warn(plan, mu_xasprintf("%s stays stopped, because somebody has scaled "
                                         "it to 0. To start it, name it.",
                                         plug_app_name(app)));
    }
}

static void plan_schedule(const struct prj_project *j,
                          const struct job *job,
                          enum prj_action action,
                          struct prj_plan *plan)
{
    if (job->is_once || job->schedule.id == NULL || action == PRJ_DO_RESTART) {
        return;
    }
    bool starts = action == PRJ_DO_START;
    if (job->schedule.is_enabled != starts &&
        (!starts || prj_book_member(&j->book, job->id)->is_stopped)) {
        prj_plan_job(plan, starts ? PRJ_VERB_START : PRJ_VERB_STOP, job, job)
            ->after->schedule.is_enabled = starts;
    }
}

int prj_check_named_services(const struct prj_project *j,
                             const struct mu_strings *ids,
                             struct mu_error *err)
{
    for (size_t i = 0; i < ids->count; i++) {
        bool exists = prj_survey_app(&j->survey, ids->v[i]) != NULL;
        for (size_t k = 0; k < j->survey.jobs.count && !exists; k++) {
            exists = strcmp(j->survey.jobs.v[k].now->task->id, ids->v[i]) == 0;
        }
        if (!exists) {
            return mu_fail(err, MU_E_NOT_FOUND,
                           "The project %.60s has no service %.100s.", j->id, ids->v[i]);
        }
    }
    return 0;
}

int prj_plan_switch(const struct prj_project *j,
                    const struct prj_order *order,
                    struct prj_plan *plan,
                    struct mu_error *err)
{
    const struct mu_strings *named = &order->services;
    bool starts_all = is_suspended_by_hand(j);
    for (size_t i = 0; i < j->survey.apps.count; i++) {
        const struct mu_app *app = j->survey.apps.v[i].now;
        /* A second stop with a timeout cuts the wait of the first one short. */
        bool is_hurried = order->timeout.is_given && order->action != PRJ_DO_RESTART &&
                          j->survey.apps.v[i].is_deploying;
        if (app->holds_only || (named->count > 0 && !plug_is_listed(named, app->id)) ||
            (app->instances == 0 && order->action != PRJ_DO_START && !is_hurried)) {
            continue;
        }
        if (prj_order_spares(j, order, app)) {
            mu_auto_free char *inner = mu_xstrndup(app->id, length_of_group(app->id));
            prj_plan_keep(plan, "project", inner,
                          mu_xasprintf("The nested project %s is left alone. To include "
                                       "it, add --allow-subprojects.",
                                       inner + 1));
        } else if (order->action == PRJ_DO_START) {
            plan_start(prj_book_member(&j->book, app->id), &j->survey.apps.v[i],
                       named->count > 0, starts_all, plan);
        } else if (order->action == PRJ_DO_RESTART) {
            (void)prj_plan_app(plan, PRJ_VERB_RESTART, app, NULL);
        } else {
            prj_plan_app(plan, PRJ_VERB_STOP, app, app)->after->instances = 0;
        }
    }
    for (size_t i = 0; i < j->survey.jobs.count; i++) {
        const struct job *job = j->survey.jobs.v[i].now;
        if ((named->count == 0 || plug_is_listed(named, job->task->id)) &&
            !prj_order_spares(j, order, job->task)) {
            plan_schedule(j, job, order->action, plan);
        }
    }
    return prj_check_named_services(j, named, err);
}

void prj_plan_remove_volume(struct prj_plan *plan,
                            const char *app_id,
                            const struct mu_app *app,
                            const char *volume)
{
    mu_auto_free char *name = mu_xasprintf("%s of %s", volume, app_id);
    mu_auto_free char *written = plug_volume_name(app, volume);
    mu_pairs_add(&plan->removed, "volume", name);
    mu_pairs_add(&plan->written_names, name, written);
    if (app != NULL && plug_volume_path(app, volume) != NULL) {
        mu_pairs_add(&plan->bind_mounts, name, written);
    }
}
