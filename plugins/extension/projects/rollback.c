/* See rollback.h. */
#include "rollback.h"

#include "apps/app_borrows.h"
#include "apps/app_fields.h"
#include "apps/applying/guards.h"
#include "apps/compose/volumes.h"
#include "apps/compose/wording.h"
#include "apps/project_secrets.h"
#include "apps/rollback/protection.h"
#include "apps/secret_names.h"
#include "codec_records.h"
#include "containers/images/codec_credentials.h"
#include "kit/texts.h"
#include "rights/walls.h"
#include "setting_owners.h"

struct way_back {
    const struct prj *p;
    const struct plug_viewer *v; /* NULL: the plan is only compared */
    bool is_automatic;
    const struct prj_project *j;
    struct prj_plan *plan;
    /* id -> its first change after the target, and the first one with another count. */
    struct mu_omap first, first_count;
};

static void collect_later_changes(struct way_back *w, uint32_t target)
{
    const struct prj_book *b = &w->j->book;
    for (size_t i = b->releases.count; i-- > 0 && b->releases.v[i].number > target;) {
        for (size_t k = 0; k < b->releases.v[i].changes.count; k++) {
            struct prj_change *c = &b->releases.v[i].changes.v[k];
            (void)mu_omap_put(&w->first, c->id, c);
            if (c->count_before != c->count_after) {
                (void)mu_omap_put(&w->first_count, c->id, c);
            }
        }
    }
}

/* ---- single members ---- */

/* This and the next such function return false if the old definition is not kept. */
static bool take_job_back(struct way_back *w, const struct prj_change *c)
{
    const struct job *now = prj_survey_job(&w->j->survey, c->id);
    const struct job *old = prj_job_at(w->j, c->id, c->before_ms);
    const struct prj_member *m = prj_book_member(&w->j->book, c->id);
    bool is_paused = m != NULL && m->is_stopped;
    if (c->event == PRJ_CREATED && now != NULL && w->is_automatic) {
        prj_job_retire(prj_plan_job(w->plan, PRJ_VERB_RESTORE, now, now)->after);
    } else if (c->event == PRJ_CREATED && now != NULL) {
        prj_plan_doom_job(w->plan, now);
    } else if (old != NULL && (now == NULL || !prj_jobs_are_alike(old, now, is_paused))) {
        prj_plan_job(w->plan, PRJ_VERB_RESTORE, now, old)->after->schedule.is_enabled &=
            !is_paused;
    }
    return c->event == PRJ_CREATED || old != NULL;
}

/* The definition that an app of the survey has after the rollback, apart from details. */
static const struct mu_app *rough_result(const struct way_back *w,
                                         const struct mu_app *now)
{
    const struct prj_change *c = mu_omap_get(&w->first, now->id);
    const struct mu_app *old = c != NULL ? prj_app_at(w->j, c->id, c->before_ms) : NULL;
    return old != NULL ? old : now;
}

static bool
stays_borrowed(const struct way_back *w, const char *lender, const char *volume)
{
    bool stays = false;
    for (size_t i = 0; i < w->j->survey.apps.count && !stays; i++) {
        stays = plug_borrows_from(rough_result(w, w->j->survey.apps.v[i].now), lender,
                                  volume);
    }
    return stays;
}

/* Give `app` the volumes of `other` that it lacks, and that somebody will borrow. */
static void
add_lent_volumes(const struct way_back *w, struct mu_app *app, const struct mu_app *other)
{
    for (size_t i = 0; i < other->disk_count; i++) {
        const struct mu_persistent_volume *from = &other->disks[i];
        if (plug_disk_at(app, from->container_path) != NULL ||
            !(app->holds_only || stays_borrowed(w, app->id, from->container_path))) {
            continue;
        }
        prj_copy_disk(app, from);
    }
}

static bool is_route_needed(const void *arg, const struct mu_exposed *route)
{
    const struct way_back *w = arg;
    mu_omap_foreach (e, &w->first) {
        const struct mu_app *old =
            prj_app_at(w->j, e->key, ((const struct prj_change *)e->value)->before_ms);
        for (size_t i = 0; old != NULL && i < old->exposed_count; i++) {
            const struct mu_exposed *own = &old->exposed[i];
            if ((route->public_port != 0 && own->public_port == route->public_port) ||
                (route->host != NULL && plug_same_text(own->host, route->host) &&
                 plug_same_text(own->path, route->path))) {
                return true;
            }
        }
    }
    return false;
}

static void retire_added_app(struct way_back *w, const struct mu_app *now)
{
    prj_plan_retire(w->plan, now);
    struct prj_app_step *s = &w->plan->apps.v[w->plan->apps.count - 1];
    for (size_t i = 0; i < now->exposed_count; i++) {
        if (is_route_needed(w, &now->exposed[i])) {
            mu_app_clear_exposed(s->after);
        }
    }
    if (now->instances == 0 && !prj_book_member(&w->j->book, now->id)->is_stopped &&
        mu_app_same_config(now, s->after)) {
        mu_app_unref(s->before);
        mu_app_unref(s->after);
        w->plan->apps.count--;
    } else if (now->disk_count + now->borrows.count > 0) {
        prj_plan_keep(w->plan, "volume", now->id,
                      mu_xasprintf("%s stays with 0 instances, and keeps its volumes.",
                                   plug_app_name(now)));
    }
}

/* Registry credentials belong to the project, not to a release. Without them, the old
 * image might not be pulled, and the next deploy would restart the app to add them. */
static void keep_registry_credentials(const struct way_back *w,
                                      struct mu_app *app,
                                      const struct mu_app *now)
{
    const char *name = mu_pairs_get(&now->pull_secrets, "");
    if (name == NULL || app->image == NULL || app->pull_secrets.count > 0 ||
        app->container_type != now->container_type ||
        mu_pairs_get(&app->secrets, name) != NULL) {
        return;
    }
    mu_auto_free char *source = plug_registry_secret(w->j->id, app->image);
    const char *version = mu_pairs_get(&now->secret_versions, source);
    if (version != NULL && plug_same_text(source, mu_pairs_get(&now->secrets, name))) {
        mu_pairs_add(&app->pull_secrets, "", name);
        mu_pairs_add(&app->secrets, name, source);
        mu_pairs_set(&app->secret_versions, source, version);
    }
}

/* `now` may be NULL. */
static struct mu_app *
restored_app(const struct way_back *w, const struct mu_app *old, const struct mu_app *now)
{
    /* A holder has no task, and must keep the volumes of the added services. */
    if (now != NULL && now->holds_only) {
        struct mu_app *holder = mu_app_clone(now);
        add_lent_volumes(w, holder, old);
        return holder;
    }
    const struct mu_app *guarded =
        now != NULL ? prj_protected_version(w->j, old, now, is_route_needed, w)
                    : mu_app_ref(old);
    struct mu_app *app = mu_app_clone(guarded);
    const struct prj_change *counted = mu_omap_get(&w->first_count, old->id);
    mu_app_unref(guarded);
    app->instances = counted != NULL ? counted->count_before
                     : now != NULL   ? now->instances
                                     : 0;
    if (now != NULL) {
        bool is_suspended =
            now->instances == 0 && prj_book_member(&w->j->book, now->id)->count > 0;
        app->instances = is_suspended ? 0 : plug_instances_after(now, app);
        add_lent_volumes(w, app, now);
    }
    return app;
}

static const struct prj_version *version_before(const struct prj_app *a,
                                                const struct prj_change *c)
{
    for (size_t i = 0; i < a->versions.count; i++) {
        if (a->versions.v[i].app->version_ms == c->before_ms) {
            return &a->versions.v[i];
        }
    }
    return NULL;
}

/* Only a user may start an old image on data that a new one may have changed. */
static void find_apps_ahead(struct way_back *w)
{
    mu_omap_foreach (e, &w->first) {
        const struct prj_change *c = e->value;
        const struct prj_app *a = prj_survey_app(&w->j->survey, c->id);
        if (a == NULL || c->event == PRJ_CREATED || a->versions.v[0].is_undo ||
            a->now->holds_only) {
            continue;
        }
        const struct prj_version *old = version_before(a, c);
        if (old == NULL || old->is_behind_data) {
            mu_strings_add(&w->plan->ahead, c->id);
        }
    }
}

static bool may_go_back_automatically(const struct way_back *w,
                                      const struct prj_app *a,
                                      const struct prj_change *c)
{
    if (a == NULL) {
        return true;
    }
    if (a->versions.v[0].is_undo || plug_is_listed(&w->plan->ahead, c->id)) {
        return false;
    }
    /* As in the scheduler: an app that stays ahead may need an added one. */
    if (c->event == PRJ_CREATED) {
        return w->plan->ahead.count == 0;
    }
    const struct prj_version *old = version_before(a, c);
    return old == NULL || old->is_known_good || old->result != MU_RELEASE_FAILED;
}

static const char *registry_secret_of(const struct mu_app *app)
{
    const char *name = mu_pairs_get(&app->pull_secrets, "");
    return name != NULL ? mu_pairs_get(&app->secrets, name) : NULL;
}

static bool has_run_with_credentials(const struct prj_app *a)
{
    for (size_t i = 0; i < a->versions.count; i++) {
        if (a->versions.v[i].is_known_good) {
            return plug_same_text(registry_secret_of(a->versions.v[i].app),
                                  registry_secret_of(a->now));
        }
    }
    return false;
}

/* Until a release has succeeded with them, the credentials may be wrong, and the old
 * instances may still run. A comparison must see the difference, or the default target
 * would skip the release before the one that added them. */
static bool may_keep_credentials(const struct way_back *w, const struct prj_app *a)
{
    return w->v != NULL && !w->is_automatic && has_run_with_credentials(a);
}

static bool take_app_back(struct way_back *w, const struct prj_change *c)
{
    const struct prj_app *present = prj_survey_app(&w->j->survey, c->id);
    const struct mu_app *now = present != NULL ? present->now : NULL;
    const struct mu_app *old = prj_app_at(w->j, c->id, c->before_ms);
    if (w->is_automatic && !may_go_back_automatically(w, present, c)) {
        return true;
    }
    if (c->event == PRJ_CREATED && now != NULL && !now->holds_only) {
        retire_added_app(w, now);
    }
    if (old == NULL) {
        return c->event == PRJ_CREATED;
    }
    PLUG_AUTO_APP *app = restored_app(w, old, now);
    if (now != NULL && may_keep_credentials(w, present)) {
        keep_registry_credentials(w, app, now);
    }
    if (now != NULL && now->instances == app->instances && mu_app_same_config(now, app) &&
        mu_pairs_equal(&now->image_digests, &app->image_digests)) {
        return true;
    }
    struct prj_app_step *s = prj_plan_app(w->plan, PRJ_VERB_RESTORE, now, app);
    if (prj_survey_version(&w->j->survey, c->id, c->before_ms) != NULL) {
        s->pins_of_ms = c->before_ms;
    } else if (old->secret_versions.count > 0) {
        prj_plan_warn(w->plan, mu_xasprintf("%s gets the present values of its secrets, "
                                            "because only its definition was kept.",
                                            c->id));
    }
    if (w->j->book.is_down && app->instances > 0 && !app->holds_only) {
        prj_plan_warn(
            w->plan,
            mu_xasprintf("%s comes back and starts, although the project is down.",
                         c->id));
    }
    if (now != NULL) {
        plug_protection_lost(now, app, &w->plan->warnings);
    }
    return true;
}

/* ---- secrets and origins ---- */

/* NULL: nothing keeps the secret from going back. */
static const char *
find_secret_obstacle(const struct way_back *w, const char *name, const char *version)
{
    MU_AUTO_BUF(why, 4096);
    /* An automatic rollback follows the rule of a revert (releases/observation.c). */
    bool may_set =
        w->v == NULL || w->is_automatic || plug_may(w->v, MU_ACTION_SET_SECRETS, name);
    if (w->v != NULL && (!may_set || plug_wall_secret_refusal(w->v, name, &why) != 0)) {
        return "you may not set it";
    }
    if (!prj_secret_has_version(&w->p->from, name, version)) {
        return "the earlier one is not kept";
    }
    return NULL;
}

/* Fill name -> version with the values that the project's secrets had in the target. */
static void find_earlier_secrets(const struct way_back *w, struct mu_pairs *out)
{
    const struct prj_book *b = &w->j->book;
    for (size_t i = b->releases.count;
         i-- > 0 && b->releases.v[i].number > w->plan->restores;) {
        const struct prj_release *r = &b->releases.v[i];
        for (size_t k = 0; k < r->secrets.count; k++) {
            mu_pairs_set(out, r->secrets.v[k].name, r->secrets.v[k].before);
        }
    }
    /* `muster secret set` leaves its trace only in the apps' pins. */
    for (size_t i = 0; !w->is_automatic && i < w->plan->apps.count; i++) {
        const struct prj_app_step *s = &w->plan->apps.v[i];
        size_t count =
            s->pins_of_ms != 0 && s->before != NULL ? s->after->secret_versions.count : 0;
        for (size_t k = 0; k < count; k++) {
            struct plug_secret_name name;
            const struct mu_pair *pin = &s->after->secret_versions.v[k];
            const char *now = mu_pairs_get(&s->before->secret_versions, pin->key);
            /* Other projects may share a secret outside this one. */
            if (now != NULL && strcmp(now, pin->value) != 0 &&
                plug_secret_name(pin->key, &name) && prj_is_secret_of(w->j->id, name.s)) {
                mu_pairs_set(out, name.s, pin->value);
            }
        }
    }
}

/* Jobs get the current value of a secret, so that must go back too. */
static void take_secrets_back(struct way_back *w)
{
    struct mu_pairs earlier = {0};
    find_earlier_secrets(w, &earlier);
    for (size_t i = 0; i < earlier.count; i++) {
        const char *name = earlier.v[i].key, *version = earlier.v[i].value;
        mu_auto_free char *current = prj_secret_current(&w->p->from, name);
        /* The book lists a secret until somebody sets it by hand. */
        bool is_manual = mu_pairs_get(&w->j->book.secrets, name) == NULL;
        if (current == NULL || strcmp(current, version) == 0 ||
            (w->is_automatic && is_manual) || plug_is_registry_secret(name)) {
            continue;
        }
        const char *obstacle = find_secret_obstacle(w, name, version);
        if (obstacle == NULL) {
            prj_secret_changes_add(&w->plan->secrets, name, current, version);
        } else {
            prj_plan_warn(
                w->plan,
                mu_xasprintf(
                    "Jobs keep getting the current value of the secret %s, because %s.",
                    name, obstacle));
        }
    }
    mu_pairs_release(&earlier);
}

static void take_origins_back(struct way_back *w)
{
    const struct prj_book *b = &w->j->book;
    for (size_t i = 0; i < b->members.count; i++) {
        const struct prj_member *m = &b->members.v[i];
        const char *origin = prj_book_origin_at(b, m, w->plan->restores);
        if (origin != NULL && !plug_same_text(origin, m->origin)) {
            mu_pairs_add(&w->plan->origins, m->id, origin);
        }
    }
}

/* ---- the whole project ---- */

static int plan_way_back(struct way_back w, uint32_t target, struct mu_error *err)
{
    int rc = 0;
    w.plan->restores = target;
    collect_later_changes(&w, target);
    if (w.is_automatic) {
        find_apps_ahead(&w);
    }
    /* The jobs come first, because a retired app must let go of the doomed ones. */
    for (const struct mu_omap_entry *e = w.first.last; e != NULL && rc == 0;
         e = e->prev) {
        if (!(prj_is_job(e->key) ? take_job_back : take_app_back)(&w, e->value)) {
            rc = mu_fail(err, MU_E_CONFLICT,
                         "The definition that %.100s had in release %u is not kept. "
                         "Apply the files of that release.",
                         e->key, target);
        }
    }
    take_secrets_back(&w);
    take_origins_back(&w);
    mu_omap_release(&w.first);
    mu_omap_release(&w.first_count);
    return rc;
}

static bool was_completed(const struct prj_release *r)
{
    return !r->is_undone && (prj_is_deployed(r) || r->outcome == PRJ_UNKNOWN);
}

/* A broken version must not cost the other services their way back. It does no harm if it
 * had no working predecessor, or if the app still has it. */
static bool is_harmless(const struct prj_app *a, const struct prj_version *v)
{
    return v->ended_unready ||
           (v->is_unready && v->app->last_config_ms == a->now->last_config_ms);
}

/* Each app that r has changed must be known good, as far as its version is still kept.
 * The release's own outcome covers its jobs and deletions. */
static bool left_known_good_apps(const struct prj_project *j, const struct prj_release *r)
{
    for (size_t i = 0; i < r->changes.count; i++) {
        const struct prj_app *a = prj_survey_app(&j->survey, r->changes.v[i].id);
        for (size_t k = 0; a != NULL && k < a->versions.count; k++) {
            const struct prj_version *v = &a->versions.v[k];
            /* A later `start` may have completed a version that `stop` has cancelled. */
            if (v->app->version_ms == r->version_ms && v->app->instances > 0 &&
                !v->is_known_good && v->result != MU_RELEASE_CANCELLED &&
                !is_harmless(a, v)) {
                return false;
            }
        }
    }
    return true;
}

/* The release that first had the state of r. People have gone back from those in between.
 * The target of a rollback can be a rollback too. */
static uint32_t origin_of(const struct prj_book *b, const struct prj_release *r)
{
    uint32_t number = r->number;
    while (r != NULL && r->restores != 0 && was_completed(r)) {
        number = r->restores;
        r = prj_book_numbered(b, number);
    }
    return number;
}

uint32_t prj_rollback_default(const struct prj *p, const struct prj_project *j)
{
    const struct prj_release *r = prj_book_numbered(&j->book, j->book.last_number);
    /* A rollback that has not reached its target is repeated. */
    if (r != NULL && r->restores != 0 && (r->is_partial || r->outcome == PRJ_RUNNING)) {
        return r->restores;
    }
    while (r != NULL) {
        struct prj_plan plan = {0};
        const struct way_back w = {.p = p, .j = j, .plan = &plan};
        bool differs = !r->is_removal && was_completed(r) && left_known_good_apps(j, r) &&
                       (plan_way_back(w, r->number, NULL) < 0 || prj_plan_changes(&plan));
        prj_plan_release(&plan);
        if (differs) {
            return r->number;
        }
        r = prj_book_numbered(&j->book, origin_of(&j->book, r) - 1);
    }
    return 0;
}

static void list_volume_names(void *arg, const void *row)
{
    const struct mu_home_row *h = row;
    for (size_t i = 0; i < h->volume_count; i++) {
        mu_strings_add(arg, h->volumes[i].container_path);
    }
}

/* A volume that the step brings back although a removal has deleted it, or NULL. */
static const char *find_deleted_volume(const struct prj *p, const struct prj_app_step *s)
{
    if (s->before == NULL || !plug_only_owns_volumes(s->before)) {
        return NULL;
    }
    struct mu_strings present = {0};
    const char *found = NULL;
    (void)p->from.core->query(p->from.core, MU_Q_HOMES, s->before->id, list_volume_names,
                              &present);
    for (size_t i = 0; found == NULL && i < s->after->disk_count; i++) {
        const char *name = s->after->disks[i].container_path;
        if (plug_disk_at(s->before, name) == NULL && !plug_is_listed(&present, name) &&
            !plug_volume_is_pin(s->after, name)) {
            found = name;
        }
    }
    mu_strings_release(&present);
    return found;
}

/* An app that has been deleted has given up its volumes. */
static int
check_data(const struct prj *p, const struct prj_plan *plan, struct mu_error *err)
{
    for (size_t i = 0; i < plan->apps.count; i++) {
        const struct prj_app_step *s = &plan->apps.v[i];
        if (s->before == NULL && s->after->disk_count > 0) {
            return mu_fail(
                err, MU_E_CONFLICT,
                "%.80s was deleted, and would come back with empty volumes. "
                "Add --allow-empty-volumes, and then use 'muster volume restore'.",
                s->after->id);
        }
        const char *deleted = find_deleted_volume(p, s);
        if (deleted != NULL) {
            return mu_fail(
                err, MU_E_CONFLICT,
                "The volume %.80s was deleted, and would come back empty. "
                "Add --allow-empty-volumes, and then use 'muster volume restore'.",
                deleted);
        }
    }
    return 0;
}

static bool runs_on_volume(const struct mu_app *app, const struct plug_borrow *b)
{
    return app != NULL && app->instances > 0 && !app->holds_only &&
           (strcmp(app->id, b->lender) == 0
                ? plug_disk_at(app, b->volume) != NULL
                : plug_borrows_from(app, b->lender, b->volume));
}

/* One deployment stops and starts its apps at the same time. So a database that has been
 * renamed would run twice on its files. The scheduler guards only Compose services
 * against that. */
static int check_handover(const struct prj_plan *plan,
                          const struct mu_app *borrower,
                          struct mu_error *err)
{
    if (borrower == NULL || prj_is_of_compose(borrower)) {
        return 0;
    }
    for (size_t i = 0; i < borrower->borrows.count; i++) {
        const struct plug_borrow b = plug_borrow_at(borrower, i);
        const char *leaving = NULL, *coming = NULL;
        for (size_t k = 0; k < plan->apps.count; k++) {
            const struct prj_app_step *s = &plan->apps.v[k];
            bool did = runs_on_volume(s->before, &b), will = runs_on_volume(s->after, &b);
            leaving = did && !will ? prj_app_step_id(s) : leaving;
            coming = will && !did ? prj_app_step_id(s) : coming;
        }
        if (leaving != NULL && coming != NULL) {
            return mu_fail(err, MU_E_CONFLICT,
                           "%.50s and %.50s could write to the volume %.40s at the same "
                           "time. Scale the first one to 0, or add --allow-shared-data.",
                           leaving, coming, b.volume);
        }
    }
    return 0;
}

static int check_handovers(const struct prj_plan *plan, struct mu_error *err)
{
    int rc = 0;
    for (size_t i = 0; i < plan->apps.count && rc == 0; i++) {
        rc = check_handover(plan, plan->apps.v[i].before, err);
        rc = rc != 0 ? rc : check_handover(plan, plan->apps.v[i].after, err);
    }
    return rc;
}

/* The scheduler returns to a version that ran well, and so passes over such a release. */
static bool was_passed_over(const struct prj_project *j, const struct prj_release *r)
{
    for (size_t i = 0; r != NULL && !was_completed(r) && i < r->changes.count; i++) {
        const struct prj_app *a = prj_survey_app(&j->survey, r->changes.v[i].id);
        const struct mu_app *had =
            prj_app_at(j, r->changes.v[i].id, r->changes.v[i].after_ms);
        if (a != NULL && a->versions.v[0].is_undo && had != NULL &&
            !mu_app_same_config(had, a->now)) {
            return true;
        }
    }
    return false;
}

int prj_plan_automatic_rollback(const struct prj *p,
                                const struct prj_project *j,
                                struct prj_plan *plan,
                                struct mu_error *err)
{
    struct plug_viewer author;
    plug_viewer_init_person(&author, p->host, p->from.core,
                            prj_book_numbered(&j->book, j->book.last_number)->author);
    const struct way_back w = {
        .p = p, .v = &author, .j = j, .plan = plan, .is_automatic = true};
    uint32_t target = j->book.last_number - 1;
    while (target > 1 && was_passed_over(j, prj_book_numbered(&j->book, target))) {
        target--;
    }
    int rc = plan_way_back(w, target, err);
    if (rc == 0) {
        rc = check_handovers(plan, err);
    }
    return rc != 0 ? rc : check_data(p, plan, err);
}

int prj_plan_rollback(const struct prj *p,
                      const struct prj_project *j,
                      const struct plug_viewer *v,
                      const struct prj_order *order,
                      struct prj_plan *plan,
                      struct mu_error *err)
{
    uint32_t target = order->release != 0 ? order->release : prj_rollback_default(p, j);
    const struct prj_release *r = prj_book_numbered(&j->book, target);
    if (target == 0) {
        return mu_fail(err, MU_E_NOT_FOUND,
                       "%.60s has no earlier release that ran well and differs in "
                       "something that a rollback restores. See 'muster compose -p "
                       "%.60s releases'.",
                       j->id + 1, j->id + 1);
    }
    if (r == NULL) {
        return mu_fail(
            err, MU_E_NOT_FOUND,
            "%.60s has no release %u. 'muster compose -p %.60s releases' lists them.",
            j->id + 1, target, j->id + 1);
    }
    if (r->is_undone) {
        return mu_fail(err, MU_E_CONFLICT,
                       "Release %u was rolled back before it finished. To try it again, "
                       "apply its files.",
                       target);
    }
    const struct prj_release *next = prj_book_numbered(&j->book, target + 1);
    if (next != NULL && next->kind == PRJ_CHANGE && next->at_ms < j->book.since_ms) {
        prj_plan_warn(
            plan,
            mu_xasprintf("Release %u is older than the project's records, so its jobs "
                         "and the apps that were deleted then do not come back.",
                         target));
    }
    int rc = plan_way_back((struct way_back){.p = p, .v = v, .j = j, .plan = plan},
                           target, err);
    /* During a deployment, the plan of a repeated rollback is empty too. */
    if (rc == 0 && !prj_plan_changes(plan) && j->survey.deployments.count == 0 &&
        prj_book_numbered(&j->book, target - 1) != NULL) {
        prj_plan_warn(plan, mu_xasprintf("A rollback to release %u changes nothing. To "
                                         "go further back, name an earlier release.",
                                         target));
    }
    if (rc == 0 && (order->allowed & PLUG_GUARD_SHARED_DATA) == 0) {
        rc = check_handovers(plan, err);
    }
    return rc != 0 || (order->allowed & PLUG_GUARD_EMPTY_VOLUMES) != 0
               ? rc
               : check_data(p, plan, err);
}
