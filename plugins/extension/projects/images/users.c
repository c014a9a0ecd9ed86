/* See users.h. */
#include "images/users.h"

#include "apps/app_borrows.h"
#include "apps/app_secrets.h"
#include "apps/compose_service.h"
#include "apps/job_view.h"
#include "codec_records.h"
#include "containers/images/pins.h"
#include "definitions/app_id.h"
#include "kit/texts.h"
#include "releases/record.h"
#include "rights/verdict.h"
#include "rights/walls.h"

enum { VERDICT_TEXT_MAX = 4096 };

/* ---- users ---- */

/* A subgroup is another Compose project. The id of a job's task is a path too. */
static bool is_user_in(const char *project, const struct mu_app *def)
{
    size_t len = strlen(project);
    return prj_image_has_tag_only(def) && strncmp(def->id, project, len) == 0 &&
           strrchr(def->id, '/') == def->id + len;
}

/* A job with a forced pull asks the registry at each run, as its file says. */
static bool is_job_user_in(const char *project, const struct job *job)
{
    return is_user_in(project, job->task) && !job->task->force_pull;
}

static bool reaches_other_groups(const char *project, const struct mu_app *def)
{
    struct mu_strings secrets = {0};
    bool does = false;
    plug_app_secrets(def, PLUG_SECRETS_NAMED, &secrets);
    for (size_t i = 0; i < secrets.count; i++) {
        does |= !prj_is_secret_of(project, secrets.v[i]);
    }
    mu_strings_release(&secrets);
    for (size_t i = 0; i < def->borrows.count; i++) {
        does |= !mrt_is_below(plug_borrow_at(def, i).lender, project);
    }
    return does;
}

/* `like` is that of a job, or NULL. */
static bool is_restricted(const struct prj *p,
                          const struct prj_project *j,
                          const struct prj_image_user *u,
                          const char *like)
{
    MU_AUTO_BUF(why, VERDICT_TEXT_MAX);
    const struct plug_viewer v = {
        .host = p->host, .core = p->from.core, .is_process = true};
    const struct plug_case c = {
        .v = &v, .id = u->def->id, .is_job = u->is_job, .like = like, .why = &why};
    if (plug_verdict(&c, u->def) != 0 || reaches_other_groups(j->id, u->def)) {
        return true;
    }
    if (like == NULL) {
        return false;
    }
    const struct prj_app *model = prj_survey_app(&j->survey, like);
    return model == NULL || reaches_other_groups(j->id, model->now) ||
           plug_verdict(&(struct plug_case){.v = &v, .id = like, .why = &why},
                        model->now) != 0;
}

/* A service, or with `job` a job. */
struct definition {
    const struct mu_app *app;
    const struct job *job;
};

static struct definition definition_of_job(const struct job *job)
{
    return (struct definition){job != NULL ? job->task : NULL, job};
}

/* A verdict takes time, and matters only beside the digests of deployers. */
static struct prj_image_user
describe_user(const struct prj *p, const struct prj_project *j, struct definition d)
{
    const struct prj_image_row *row = prj_image_row_get(&j->book.images, d.app->image);
    struct prj_image_user u = {.id = d.job != NULL ? d.job->id : d.app->id,
                               .def = d.app,
                               .is_job = d.job != NULL};
    u.is_restricted = row != NULL && row->has_deployer_digests &&
                      is_restricted(p, j, &u, d.job != NULL ? d.job->like : NULL);
    return u;
}

void prj_images_list_removed(const struct prj_project *j, struct prj_image_users *out)
{
    struct mu_strings seen = {0}; /* only the newest deletion of a service counts */
    for (size_t i = j->book.releases.count; i-- > 0;) {
        const struct prj_release *r = &j->book.releases.v[i];
        for (size_t k = 0; k < r->changes.count; k++) {
            const struct prj_change *c = &r->changes.v[k];
            if (c->event != PRJ_DELETED || prj_survey_app(&j->survey, c->id) != NULL ||
                plug_is_listed(&seen, c->id)) {
                continue;
            }
            mu_strings_add(&seen, c->id);
            const struct mu_app *app = prj_app_at(j, c->id, c->before_ms);
            /* The record of a built image has the bases that the next build must keep. */
            if (r->is_removal && app != NULL && plug_is_compose_service(app) &&
                app->image != NULL) {
                const struct prj_image_user u = {.id = app->id, .def = app};
                MU_VEC_PUSH(out, u);
            }
        }
    }
    mu_strings_release(&seen);
}

static void list_removed_users(const struct prj_project *j, struct prj_image_users *out)
{
    struct prj_image_users removed = {0};
    prj_images_list_removed(j, &removed);
    for (size_t i = 0; i < removed.count; i++) {
        if (is_user_in(j->id, removed.v[i].def)) {
            MU_VEC_PUSH(out, removed.v[i]);
        }
    }
    MU_VEC_RELEASE(&removed);
}

static void list_job_users(const struct prj *p,
                           const struct prj_project *j,
                           struct prj_image_users *out)
{
    for (size_t i = 0; i < j->survey.jobs.count; i++) {
        const struct job *job = j->survey.jobs.v[i].now;
        if (!job->is_once && is_job_user_in(j->id, job)) {
            MU_VEC_PUSH(out, describe_user(p, j, definition_of_job(job)));
        }
    }
}

void prj_images_list_users(const struct prj *p,
                           const struct prj_project *j,
                           struct prj_image_users *out)
{
    for (size_t i = 0; i < j->survey.apps.count; i++) {
        const struct mu_app *app = j->survey.apps.v[i].now;
        if (is_user_in(j->id, app)) {
            MU_VEC_PUSH(out, describe_user(p, j, (struct definition){.app = app}));
        }
    }
    list_job_users(p, j, out);
    list_removed_users(j, out);
}

static const struct job *find_former_image(const struct prj_project *j,
                                           const struct job *now)
{
    for (size_t i = j->book.releases.count; i-- > 0;) {
        const struct prj_release *r = &j->book.releases.v[i];
        for (size_t k = 0; k < r->changes.count && !r->is_undone; k++) {
            const struct prj_change *c = &r->changes.v[k];
            const struct job *old =
                strcmp(c->id, now->id) == 0 ? prj_job_at(j, c->id, c->before_ms) : NULL;
            if (old != NULL &&
                (!plug_same_text(old->task->image, now->task->image) ||
                 !mu_pairs_equal(&old->task->image_digests, &now->task->image_digests))) {
                return old;
            }
        }
    }
    return NULL;
}

void prj_images_each_former(void *prj, plug_definition_cb cb, void *arg)
{
    const struct prj *p = prj;
    mu_omap_foreach (e, &p->projects) {
        const struct prj_project *j = e->value;
        for (size_t i = 0; i < j->survey.jobs.count; i++) {
            const struct job *now = j->survey.jobs.v[i].now;
            const struct job *old =
                plug_is_compose_service(now->task) ? find_former_image(j, now) : NULL;
            if (old != NULL) {
                cb(arg, old->task->id, old->task);
            }
        }
    }
}

/* ---- settling ---- */

static void note_good_version(void *arg, const void *row)
{
    *(int64_t *)arg = ((const struct mu_app_row *)row)->app->version_ms;
}

static const struct mu_app *last_good_definition(const struct prj *p,
                                                 const struct prj_survey *s,
                                                 const struct mu_app *now)
{
    int64_t version_ms = 0;
    mu_auto_free char *key = mu_xasprintf(PLUG_VERSION_GOOD "%s", now->id);
    /* The survey has just read the app, so its versions are loaded. */
    (void)p->from.core->query(p->from.core, MU_Q_APP_VERSIONS, key, note_good_version,
                              &version_ms);
    const struct mu_app *good = prj_survey_version(s, now->id, version_ms);
    return good != NULL ? good : now;
}

static bool is_by_deployer(const struct prj *p, const struct prj_version *version)
{
    struct plug_viewer author;
    plug_viewer_init_person(&author, p->host, p->from.core, version->author);
    return plug_is_walled(&author);
}

static bool
is_unknown_digest(const struct prj_project *j, const char *id, const struct mu_app *def)
{
    const struct prj_image_user u = {.id = id, .def = def};
    return is_user_in(j->id, def) && plug_image_at(def, 0).digest != NULL &&
           !prj_image_table_knows(&j->book.images, &u);
}

/* Earlier versions count too, because a rollback may bring their digests back. */
static void find_deployer_digests(const struct prj *p, struct prj_project *j)
{
    for (size_t i = 0; i < j->survey.apps.count; i++) {
        const struct prj_app *app = &j->survey.apps.v[i];
        for (size_t k = 0; k < app->versions.count; k++) {
            const struct prj_version *version = &app->versions.v[k];
            if (is_unknown_digest(j, app->now->id, version->app) &&
                is_by_deployer(p, version)) {
                prj_image_table_distrust(&j->book.images, version->app->image);
            }
        }
    }
    for (size_t i = 0; i < j->survey.jobs.count; i++) {
        const struct job *job = j->survey.jobs.v[i].now;
        if (job->is_walled && is_unknown_digest(j, job->id, job->task)) {
            prj_image_table_distrust(&j->book.images, job->task->image);
        }
    }
}

void prj_images_settle(const struct prj *p, struct prj_project *j)
{
    find_deployer_digests(p, j);
    /* A release stores its jobs first, and may take everything back. */
    if (rel_record_in(p, j->id, REL_WRITING_PHASES | MU_SM_TO(REL_DEPLOYING)) != NULL) {
        return;
    }
    struct prj_image_users all = {0}, unproven = {0};
    for (size_t i = 0; i < j->survey.apps.count; i++) {
        const struct mu_app *now = j->survey.apps.v[i].now;
        const struct mu_app *good = last_good_definition(p, &j->survey, now);
        if (is_user_in(j->id, good)) {
            MU_VEC_PUSH(&all, ((struct prj_image_user){.id = good->id, .def = good}));
        }
        if (good != now && is_user_in(j->id, now)) {
            MU_VEC_PUSH(&unproven, ((struct prj_image_user){.id = now->id, .def = now}));
        }
    }
    list_job_users(p, j, &all);
    list_removed_users(j, &all);
    prj_image_table_settle(&j->book.images, &all, &unproven);
    MU_VEC_RELEASE(&all);
    MU_VEC_RELEASE(&unproven);
}

/* ---- permissions ---- */

static bool may_give_service(const struct prj *p,
                             const struct plug_viewer *v,
                             const struct mu_app *app,
                             const char *digest)
{
    void *unused;
    const struct plug_app_rights_calls *rights =
        p->host->find_interface(p->host, PLUG_APP_RIGHTS_INTERFACE, &unused);
    PLUG_AUTO_APP *next = mu_app_clone(app);
    plug_image_give(next, digest);
    const struct mu_app *apps[] = {next};
    const struct mu_command_request cmd = {.struct_size = sizeof(cmd),
                                           .type = MU_CMD_APPS_PUT,
                                           .apps = apps,
                                           .app_count = 1,
                                           .dry_run = true};
    MU_AUTO_BUF(why, VERDICT_TEXT_MAX);
    return rights != NULL && rights->refusal(v, &cmd, &why) == 0;
}

static void set_job_digest(struct job *job, const char *digest)
{
    struct mu_app *task = mu_app_clone(job->task);
    mu_pairs_release(&task->image_digests);
    if (digest != NULL) {
        mu_pairs_add(&task->image_digests, "", digest);
    }
    mu_app_unref(job->task);
    job->task = task;
}

static bool
may_give_job(const struct plug_viewer *v, const struct job *stored, const char *digest)
{
    MU_AUTO_BUF(why, VERDICT_TEXT_MAX);
    struct job *next = job_clone(stored);
    set_job_digest(next, digest);
    bool may = prj_job_authorize(v, next, stored, &why) == 0;
    job_unref(next);
    return may;
}

/* ---- pulls ---- */

/* The next `up` may be an administrator's, so its permissions prove nothing. */
static bool may_pull_for(const struct prj *p,
                         const struct prj_project *j,
                         const struct plug_viewer *v,
                         const struct prj_image_user *u,
                         const char *digest)
{
    return u->is_job ? may_give_job(v, prj_survey_job(&j->survey, u->id), digest)
                     : may_give_service(p, v, u->def, digest);
}

void prj_images_pull(const struct prj *p,
                     struct prj_project *j,
                     const struct plug_viewer *v,
                     const struct mu_pairs *images,
                     struct mu_strings *out_refused)
{
    struct prj_image_users all = {0};
    prj_images_list_users(p, j, &all);
    for (size_t i = 0; i < images->count; i++) {
        const struct mu_pair *pull = &images->v[i];
        struct prj_image_users allowed = {0};
        for (size_t k = 0; k < all.count; k++) {
            const struct prj_image_user *u = &all.v[k];
            if (strcmp(u->def->image, pull->key) != 0) {
                continue;
            }
            if (may_pull_for(p, j, v, u, pull->value)) {
                MU_VEC_PUSH(&allowed, *u);
            } else if (!plug_same_text(prj_image_current(&j->book.images, u),
                                       pull->value)) {
                mu_strings_add(out_refused, u->id);
            }
        }
        prj_image_table_pull(&j->book.images, &allowed, pull->value, plug_is_walled(v));
        MU_VEC_RELEASE(&allowed);
    }
    MU_VEC_RELEASE(&all);
}

/* ---- questions ---- */

/* *out is NULL if no table has a say. Errors: MU_E_UNAVAILABLE. */
static int
find_table_of(struct prj *p, const struct mu_app *def, struct prj_project **out)
{
    mu_auto_free char *id = prj_innermost_project(def->id);
    *out = NULL;
    if (id == NULL || !is_user_in(id, def)) {
        return 0;
    }
    int rc = plug_records_check(&p->records, NULL);
    struct prj_project *j = rc == 0 ? mu_omap_get(&p->projects, id) : NULL;
    rc = j != NULL ? prj_records_read(p, j) : rc;
    *out = rc == 0 ? j : NULL;
    /* Damaged records must not prevent every deploy. */
    return rc == MU_E_UNAVAILABLE || rc == MU_E_NOT_LEADER ? MU_E_UNAVAILABLE : 0;
}

/* `stored` may be empty. The digest is valid until the next event. */
static int choose_from_table(struct prj *p,
                             const struct plug_image_question *question,
                             struct definition given,
                             struct definition stored,
                             struct prj_image_choice *out)
{
    struct prj_project *j;
    *out = (struct prj_image_choice){.digest = plug_image_at(given.app, 0).digest};
    int rc = find_table_of(p, given.app, &j);
    if (j == NULL) {
        return rc;
    }
    struct prj_image_request q = {.given = describe_user(p, j, given)};
    struct prj_image_user before;
    if (stored.app != NULL && stored.app->image != NULL && stored.app->pod == NULL) {
        before = describe_user(p, j, stored);
        q.stored = &before;
    }
    *out = prj_image_choose(&j->book.images, &q);
    /* The route refuses a deployer's restricted definition in its own words. */
    if (!out->needs_pull || question->forces || plug_is_walled(question->v)) {
        return 0;
    }
    (void)mu_buf_printf(
        question->why,
        "Only an administrator may define %s in this way, but a deployer may have chosen "
        "its image %.200s. To take the image from its registry, add --pull always. To "
        "keep it, add --force.",
        given.app->id, given.app->image);
    return MU_E_INVALID;
}

int prj_images_choose_for_app(void *prj,
                              const struct plug_image_question *q,
                              struct mu_app *given,
                              const struct mu_app *stored)
{
    struct prj_image_choice choice;
    if (given->image_choice != MU_IMAGE_KEEP || plug_is_volume_owner(given)) {
        return 0;
    }
    int rc = choose_from_table(prj, q, (struct definition){.app = given},
                               (struct definition){.app = stored}, &choice);
    /* The scheduler keeps a digest by itself. */
    if (rc == 0 && choice.digest != NULL && !choice.is_kept) {
        plug_image_give(given, choice.digest);
    }
    return rc;
}

int prj_images_choose_for_job(void *prj,
                              const struct plug_image_question *q,
                              struct job *given,
                              const struct job *stored)
{
    struct prj *p = prj;
    struct prj_image_choice choice;
    if (!prj_image_has_tag_only(given->task) || given->task->force_pull) {
        return 0;
    }
    stored = stored != NULL && !stored->is_once ? stored : NULL;
    int rc = choose_from_table(p, q, definition_of_job(given), definition_of_job(stored),
                               &choice);
    if (rc < 0) {
        return rc;
    }
    bool has_name =
        stored != NULL && plug_same_text(stored->task->image, given->task->image);
    const char *kept = has_name ? plug_image_at(stored->task, 0).digest : NULL;
    if (has_name && !plug_same_text(choice.digest, kept) &&
        !may_give_job(q->v, stored, choice.digest)) {
        /* An administrator's job must not stop the deploys of the rest of the project. */
        choice.digest = kept;
        (void)mu_buf_puts(q->why, "The job keeps its image, because your role may not "
                                  "change that job.");
    }
    mu_auto_free char *digest = mu_xstrdup(choice.digest);
    set_job_digest(given, digest);
    return 0;
}

/* Does only a deployer vouch for this digest? */
static bool
is_deployers_digest(const struct prj *p, const struct prj_project *j, const char *image)
{
    struct prj_image_users all = {0};
    bool is_used = false, is_vouched = false;
    const char *digest = strchr(image, '@') + 1;
    prj_images_list_users(p, j, &all);
    for (size_t i = 0; i < all.count; i++) {
        const struct prj_image_user *u = &all.v[i];
        const struct prj_image_table *t = &j->book.images;
        if (plug_image_is_pin_of(image, u->def->image) &&
            (plug_same_text(digest, prj_image_current(t, u)) ||
             plug_same_text(digest, prj_image_pulled(t, u)))) {
            is_used = true;
            is_vouched |=
                u->is_restricted ||
                prj_image_is_trusted(prj_image_row_get(t, u->def->image), digest);
        }
    }
    MU_VEC_RELEASE(&all);
    return is_used && !is_vouched;
}

int prj_images_check_one_off(void *prj, const struct job *job, struct mu_buf *why)
{
    struct prj *p = prj;
    const struct mu_app *task = job->task;
    mu_auto_free char *id = prj_innermost_project(task->id);
    const struct prj_project *j = id != NULL ? mu_omap_get(&p->projects, id) : NULL;
    if (j == NULL || !plug_is_compose_service(task) || task->image == NULL ||
        strchr(task->image, '@') == NULL || !is_deployers_digest(p, j, task->image) ||
        !is_restricted(p, j, &(struct prj_image_user){.def = task, .is_job = true},
                       job->like)) {
        return 0;
    }
    (void)mu_buf_printf(why,
                        "Only an administrator may run such a container, but a deployer "
                        "may have chosen its image %.*s. To take the image from its "
                        "registry, run 'muster compose pull' first.",
                        (int)strcspn(task->image, "@"), task->image);
    return MU_E_INVALID;
}

/* The table may not have seen this release yet, and the app may be in another project. */
static bool is_deployers_release(const struct prj *p, const struct mu_app *release)
{
    struct prj_app app = {0};
    bool is = !prj_app_find(&p->from, release->id, &app);
    for (size_t i = 0; i < app.versions.count; i++) {
        const struct prj_version *version = &app.versions.v[i];
        is |= mu_pairs_equal(&version->app->image_digests, &release->image_digests) &&
              is_by_deployer(p, version);
    }
    prj_app_release(&app);
    return is;
}

enum job_good prj_images_find_for_run(void *prj,
                                      const struct job *job,
                                      const struct mu_app *release,
                                      const char **digest)
{
    struct prj *p = prj;
    struct prj_project *j = NULL;
    if (!prj_image_has_tag_only(job->task)) {
        return JOB_GOOD_IS_STORED;
    }
    /* After an upgrade, the census creates the tables. */
    if (find_table_of(p, job->task, &j) < 0 || !p->has_census) {
        return JOB_GOOD_IS_UNKNOWN;
    }
    if (j == NULL) {
        return JOB_GOOD_IS_STORED;
    }
    const struct prj_image_table *t = &j->book.images;
    const struct prj_image_user u = describe_user(p, j, definition_of_job(job));
    if (*digest != NULL &&
        (!prj_image_is_trusted(prj_image_row_get(t, job->task->image), *digest) ||
         is_deployers_release(p, release)) &&
        is_restricted(p, j, &u, job->like)) {
        *digest = NULL;
    }
    if (*digest == NULL && !job->task->force_pull) {
        *digest = prj_image_current(t, &u);
    }
    return JOB_GOOD_IS_STORED;
}
