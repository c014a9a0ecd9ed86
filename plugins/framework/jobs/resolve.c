/* See resolve.h. */
#include "resolve.h"

#include <stdio.h>
#include <string.h>

#include <muster/kind/registry.h>

#include "apps/app_borrows.h"
#include "apps/app_secrets.h"
#include "apps/compose/volumes.h"
#include "apps/home_keys.h"
#include "apps/job_view.h"
#include "apps/secret_names.h"
#include "base/alloc.h"
#include "containers/images/pins.h"
#include "domain/texts.h"
#include "like.h"
#include "records/job_json.h"
#include "rights/verdict.h"

struct resolution {
    const struct mu_core *core;
    struct resolve_cache *cache;
    const struct job *job;
    enum job_run_cause cause;
    struct jobs_launch *out;
    const struct mu_app *model; /* a reference to the app of `like`; NULL: none */
    struct mu_app *changed;     /* NULL: the run executes the job's own task */
    char *home_id;              /* of the best home so far */
    bool is_home_wanted;
    struct plug_borrow borrow; /* the entry that is being looked up */
    uint32_t lender_homes;
    int64_t judged_ms; /* the model's last version before the job was stored */
    bool was_judged;   /* that version borrows from the lender of `borrow` */
    bool are_apart;    /* the volumes are on several agents */
};

static struct mu_app *change_task(struct resolution *r)
{
    if (r->changed == NULL) {
        r->changed = mu_app_clone(r->job->task);
    }
    return r->changed;
}

/* Return false if the answer is not known yet. A process without the app scheduler has no
 * rows. */
static bool look_up(struct resolution *r, uint32_t type, const char *key, mu_row_cb cb)
{
    int rc = r->core->query(r->core, type, key, cb, r);
    if (rc >= 0 || rc == MU_E_NOT_FOUND || rc == MU_E_UNSUPPORTED) {
        return true;
    }
    r->out->waits_for = mu_xstrdup("The run waits until the leader has loaded the apps.");
    return false;
}

/* ---- like ---- */

static void on_model(void *arg, const void *row)
{
    struct resolution *r = arg;
    mu_app_unref(r->model);
    r->model = mu_app_ref(((const struct mu_app_row *)row)->app);
}

static void on_deployed(void *arg, const void *row)
{
    const struct mu_app_row *app = row;
    mu_text_set(arg, app->deployment_count > 0 ? app->deployments[0] : NULL);
}

/* Does the deployment of `release` change the model too? */
static bool is_released_with(const struct resolution *r, const struct mu_app *release)
{
    mu_auto_free char *own = NULL;
    mu_auto_free char *other = NULL;
    uint32_t view = release->pod != NULL ? MU_Q_PODS : MU_Q_APPS;
    /* If the apps are not loaded, the caller's next query fails too. */
    (void)r->core->query(r->core, view, release->id, on_deployed, &own);
    (void)r->core->query(r->core, MU_Q_APPS, r->model->id, on_deployed, &other);
    return own != NULL && texts_equal(own, other);
}

static bool find_model(struct resolution *r, const struct mu_app *release)
{
    const char *like = r->job->like;
    if (release != NULL && release->pod == NULL &&
        (like != NULL ? strcmp(like, release->id) == 0 : r->job->task->image == NULL)) {
        r->model = mu_app_ref(release);
    } else if (like != NULL && look_up(r, MU_Q_APPS, like, on_model) &&
               r->model == NULL) {
        r->out->waits_for =
            mu_xasprintf("The run waits for the app %s, which does not exist.", like);
    } else if (r->model != NULL && (release == NULL || !is_released_with(r, release))) {
        /* A version that has not passed must not work on the real data. */
        mu_auto_free char *key = mu_xasprintf(PLUG_VERSION_GOOD "%s", like);
        return look_up(r, MU_Q_APP_VERSIONS, key, on_model);
    }
    return r->out->waits_for == NULL;
}

/* The choice must not depend on the order of the rows, so that each run of a job gets the
 * same volumes. */
static void on_home(void *arg, const void *row)
{
    struct resolution *r = arg;
    const struct mu_home_row *h = row;
    if (!h->is_made || h->is_given_up || (h->restore != NULL && h->restore->count > 0)) {
        return;
    }
    if (r->home_id != NULL &&
        (h->is_wanted == r->is_home_wanted ? strcmp(h->id, r->home_id) > 0
                                           : r->is_home_wanted)) {
        return;
    }
    mu_text_set(&r->home_id, h->id);
    r->is_home_wanted = h->is_wanted;
    (void)snprintf(r->out->agent_id.s, sizeof(r->out->agent_id.s), "%s", h->agent_id);
    mu_text_set(&r->out->host, h->host);
    mu_pairs_release(&r->out->volumes);
    for (size_t i = 0; i < h->volume_count; i++) {
        /* The app may have dropped the volume. */
        if (plug_disk_at(r->model, h->volumes[i].container_path) != NULL &&
            mu_pairs_get(&r->job->task->borrows, h->volumes[i].container_path) == NULL) {
            mu_pairs_add(&r->out->volumes, h->volumes[i].container_path,
                         h->volumes[i].persistence_id);
        }
    }
}

static bool find_home(struct resolution *r)
{
    if (r->model->disk_count == 0 && r->model->borrows.count > 0) {
        return true; /* like_merge() passes on what the app borrows */
    }
    if (look_up(r, MU_Q_HOMES, r->model->id, on_home) &&
        (r->home_id == NULL || r->model->disk_count == 0)) {
        r->out->waits_for = mu_xasprintf(
            r->model->disk_count == 0
                ? "The run waits for the volumes of %s, which has no persistent volume."
                : "The run waits until an instance of %s has its volumes.",
            r->model->id);
    }
    /* The run would write to its sandbox instead of the missing volume. */
    for (size_t i = 0; i < r->model->disk_count && r->out->waits_for == NULL; i++) {
        const char *path = r->model->disks[i].container_path;
        if (mu_pairs_get(&r->out->volumes, path) == NULL &&
            mu_pairs_get(&r->job->task->borrows, path) == NULL) {
            r->out->waits_for = mu_xasprintf("The run waits until an instance of %s has "
                                             "added the volume '%s'. The jobs "
                                             "of a release run before that, so add the "
                                             "volume in a release of its own.",
                                             r->model->id, path);
        }
    }
    return r->out->waits_for == NULL;
}

static bool apply_like(struct resolution *r)
{
    if (r->model == NULL) {
        if (r->job->task->mem_milli == 0) {
            change_task(r)->mem_milli = JOB_USUAL_MEM_MILLI;
        }
        return true;
    }
    if (r->job->has_like_volumes && !find_home(r)) {
        return false;
    }
    like_merge(change_task(r), r->model, r->job->has_like_volumes);
    r->out->is_member_of_like = like_join_network(r->changed, r->model);
    r->out->like = mu_xstrdup(r->model->id);
    return true;
}

/* A migration names the image of its app. By the tag, it might run other code than the
 * release that it prepares. */
static const char *find_digest_in(const struct mu_app *release, const char *name)
{
    for (size_t i = 0; release != NULL && i < plug_image_count(release); i++) {
        const struct plug_image image = plug_image_at(release, i);
        if (image.digest != NULL && texts_equal(image.name, name)) {
            return image.digest;
        }
    }
    return NULL;
}

static bool pin_image(struct resolution *r, const struct mu_app *release)
{
    const struct resolve_cache *c = r->cache;
    const char *digest = find_digest_in(release, r->job->task->image);
    if (c->last_good != NULL &&
        c->last_good->digest(c->releases, r->job, release, &digest) ==
            JOB_GOOD_IS_UNKNOWN &&
        c->awaits_releases) {
        r->out->waits_for =
            mu_xstrdup("The run waits until the leader has loaded the releases.");
        return false;
    }
    if (digest != NULL) {
        mu_pairs_set(&change_task(r)->image_digests, "", digest);
    }
    return true;
}

/* ---- borrows ---- */

static void on_lender_home(void *arg, const void *row)
{
    struct resolution *r = arg;
    const struct mu_home_row *h = row;
    bool may_lend = h->is_made && (h->restore == NULL || h->restore->count == 0);
    r->lender_homes++;
    for (size_t i = 0; may_lend && i < h->volume_count; i++) {
        if (strcmp(h->volumes[i].container_path, r->borrow.volume) != 0) {
            continue;
        }
        mu_pairs_add(&r->out->volumes, r->borrow.path, h->volumes[i].persistence_id);
        if (MU_ID_EMPTY(r->out->agent_id)) {
            (void)snprintf(r->out->agent_id.s, sizeof(r->out->agent_id.s), "%s",
                           h->agent_id);
            mu_text_set(&r->out->host, h->host);
        }
        r->are_apart = r->are_apart || strcmp(r->out->agent_id.s, h->agent_id) != 0;
    }
}

static void on_model_version(void *arg, const void *row)
{
    struct resolution *r = arg;
    const struct mu_app *version = ((const struct mu_app_row *)row)->app;
    if (version->version_ms <= r->job->version_ms &&
        version->version_ms >= r->judged_ms) {
        r->judged_ms = version->version_ms;
        r->was_judged = plug_borrows_from(version, r->borrow.lender, NULL);
    }
}

/* The rights of a job's author were checked against the lenders that the app had then.
 * Of later lenders, a run gets only those in the app's own group. */
static bool may_borrow(struct resolution *r)
{
    const char *lender = r->borrow.lender;
    if (r->model == NULL || plug_borrows_from(r->job->task, lender, NULL)) {
        return true;
    }
    size_t len = (size_t)(strrchr(r->model->id, '/') - r->model->id) + 1;
    if (len > 1 && strncmp(lender, r->model->id, len) == 0 &&
        strchr(lender + len, '/') == NULL) {
        return true;
    }
    r->judged_ms = 0;
    r->was_judged = false;
    if (look_up(r, MU_Q_APP_VERSIONS, r->model->id, on_model_version) && !r->was_judged) {
        r->out->waits_for =
            mu_xasprintf("The run waits for permission to use the volume '%s' of %s, "
                         "which %s may have mounted after the job was stored. Stop the "
                         "run, and name the volume in the job's own 'borrows'.",
                         r->borrow.volume, lender, r->model->id);
    }
    return r->out->waits_for == NULL;
}

static bool find_borrowed(struct resolution *r)
{
    const struct mu_app *task = r->changed != NULL ? r->changed : r->job->task;
    for (size_t i = 0; i < task->borrows.count && r->out->waits_for == NULL; i++) {
        r->borrow = plug_borrow_at(task, i);
        r->lender_homes = 0;
        if (!may_borrow(r) || !look_up(r, MU_Q_HOMES, r->borrow.lender, on_lender_home)) {
            break;
        }
        const char *why =
            r->lender_homes > 1 ? "has the volumes of several instances"
            : mu_pairs_get(&r->out->volumes, r->borrow.path) == NULL ? "does not have it"
            : r->are_apart ? "is on another host than the run's other volumes"
                           : NULL;
        if (why != NULL) {
            mu_auto_free char *name = plug_volume_name(task, r->borrow.volume);
            r->out->waits_for =
                mu_xasprintf("The run waits for the volume '%s' of %s, which %s.", name,
                             r->borrow.lender, why);
        }
    }
    return r->out->waits_for == NULL;
}

static void on_held_home(void *arg, const void *row)
{
    struct jobs_launch *out = ((struct resolution *)arg)->out;
    const struct mu_home_row *h = row;
    for (size_t i = 0; i < out->volumes.count && out->waits_for == NULL; i++) {
        if (strstr(out->volumes.v[i].value, h->uuid) != NULL) {
            out->waits_for =
                mu_xasprintf("The run waits for the volumes of %s, which are %s.",
                             h->app_id, h->is_lost ? "lost" : "being copied or replaced");
        }
    }
}

static bool may_use_volumes(struct resolution *r)
{
    return r->out->volumes.count == 0 ||
           (look_up(r, MU_Q_HOMES, PLUG_HOMES_HELD, on_held_home) &&
            r->out->waits_for == NULL);
}

/* ---- secrets ---- */

static void on_secret(void *arg, const void *row)
{
    struct resolution *r = arg;
    const struct mu_secret_row *secret = row;
    /* The newest version comes first. */
    if (mu_map_get(&r->cache->secrets, secret->name) == NULL) {
        mu_map_put(&r->cache->secrets, secret->name, mu_xstrdup(secret->version));
    }
}

/* NULL: not known yet. */
static const char *
find_last_good_secret(struct resolution *r, const char *name, const char *newest)
{
    const struct resolve_cache *c = r->cache;
    int64_t like_ms = r->model != NULL ? r->model->last_config_ms : 0;
    const char *version = newest;
    if (c->last_good->secret(c->releases, name, newest, r->job, like_ms, &version) ==
            JOB_GOOD_IS_UNKNOWN &&
        c->awaits_releases) {
        r->out->waits_for =
            mu_xstrdup("The run waits until the leader has loaded the releases.");
        return NULL;
    }
    return version;
}

/* NULL: not known yet. "": the source is a file of the agent. */
static const char *find_secret_version(struct resolution *r, const char *source)
{
    struct mu_map *known = &r->cache->secrets;
    struct plug_secret_name name;
    if (!plug_secret_name(source, &name)) {
        return "";
    }
    if (mu_map_get(known, name.s) == NULL &&
        look_up(r, MU_Q_SECRETS, name.s, on_secret) &&
        mu_map_get(known, name.s) == NULL) {
        mu_map_put(known, name.s, mu_xstrdup(""));
    }
    const char *newest = mu_map_get(known, name.s);
    if (newest != NULL && r->cause == JOB_BY_SCHEDULE && r->cache->last_good != NULL) {
        return find_last_good_secret(r, name.s, newest);
    }
    return newest;
}

static bool pin_secrets(struct resolution *r, const struct mu_app *release)
{
    struct mu_strings sources = {0};
    plug_app_secrets(r->changed != NULL ? r->changed : r->job->task, PLUG_SECRETS_USED,
                     &sources);
    for (size_t i = 0; i < sources.count && r->out->waits_for == NULL; i++) {
        /* A release may go back to older values, and its job needs the same ones. */
        const char *pin = release != NULL && r->model == release
                              ? mu_pairs_get(&release->secret_versions, sources.v[i])
                              : NULL;
        pin = pin != NULL ? pin : find_secret_version(r, sources.v[i]);
        if (pin != NULL && pin[0] != '\0') {
            mu_pairs_add(&change_task(r)->secret_versions, sources.v[i], pin);
        }
    }
    mu_strings_release(&sources);
    return r->out->waits_for == NULL;
}

void resolve_cache_release(struct resolve_cache *cache)
{
    mu_map_foreach (e, &cache->secrets) {
        free(e->value);
    }
    mu_map_release(&cache->secrets);
}

/* ---- the role and the quota of the top-level group ---- */

static void on_group(void *arg, const void *row)
{
    struct resolution *r = arg;
    const struct mu_group_row *g = row;
    const char *path = r->job->task->id;
    size_t len = 1 + strcspn(path + 1, "/");
    if (strncmp(path, g->id, len) != 0 || g->id[len] != '\0') {
        return;
    }
    memcpy(r->out->quota.milli, g->quota_milli, sizeof(g->quota_milli));
    memcpy(r->out->reserved.milli, g->reserved_milli, sizeof(g->reserved_milli));
    if (g->enforces_role && path[len] == '/') {
        mu_text_set(&change_task(r)->role, g->id + 1);
    }
}

static bool find_group(struct resolution *r)
{
    if (strchr(r->job->id, '.') != NULL) {
        return look_up(r, MU_Q_GROUPS, NULL, on_group);
    }
    /* A team may name a job after its group. Other jobs outside of groups need nothing
     * from the app scheduler, so its errors do not delay them. */
    (void)r->core->query(r->core, MU_Q_GROUPS, NULL, on_group, r);
    return true;
}

/* ---- the whole ---- */

/* The app that the job is like may have changed since the job's author was checked. */
static bool stays_behind_walls(struct resolution *r)
{
    if (!r->job->is_walled || r->model == NULL) {
        return r->out->waits_for == NULL;
    }
    MU_AUTO_BUF(why, 4096);
    const struct plug_viewer v = {
        .host = r->cache->host, .core = r->core, .is_process = true};
    const struct plug_case app = {.v = &v, .id = r->model->id, .why = &why};
    const struct plug_case run = {
        .v = &v, .id = r->job->task->id, .is_job = true, .like = app.id, .why = &why};
    if (plug_verdict(&app, r->model) != 0 || plug_verdict(&run, r->changed) != 0) {
        r->out->waits_for = mu_xasprintf("The run waits, because the author of its job "
                                         "may not reach hosts. Like %s, it %s",
                                         r->model->id, mu_buf_str(&why));
    }
    return r->out->waits_for == NULL;
}

/* The registry would refuse the commit, which ends the leadership. */
static bool fits_record(struct resolution *r)
{
    const struct jobs_record rec = {.kind = JOBS_REC_LAUNCH, .app = r->changed};
    if (r->changed != NULL && jobs_record_size(&rec) > MU_REGISTRY_VALUE_MAX) {
        r->out->waits_for = mu_xstrdup(
            "The run cannot start, because the job and the app that it is like have more "
            "than 1 MiB together. Make their files or variables smaller.");
    }
    return r->out->waits_for == NULL;
}

void resolve_launch(const struct mu_core *core,
                    struct resolve_cache *cache,
                    const struct job *job,
                    const struct mu_app *release,
                    enum job_run_cause cause,
                    struct jobs_launch *out)
{
    struct resolution r = {
        .core = core, .cache = cache, .job = job, .cause = cause, .out = out};
    if (job->agent_id != NULL) {
        (void)snprintf(out->agent_id.s, sizeof(out->agent_id.s), "%s", job->agent_id);
    }
    if (pin_image(&r, release) && find_model(&r, release) && apply_like(&r) &&
        stays_behind_walls(&r) && find_borrowed(&r) && may_use_volumes(&r) &&
        pin_secrets(&r, release) && find_group(&r) && fits_record(&r)) {
        out->app = mu_app_ref(r.changed != NULL ? r.changed : job->task);
    }
    mu_app_unref(r.changed);
    mu_app_unref(r.model);
    free(r.home_id);
}
