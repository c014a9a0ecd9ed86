/* See resolve.h. */
#include "resolve.h"

#include <stdio.h>
#include <string.h>

#include <muster/kind/registry.h>

#include "base/alloc.h"
#include "common/app_secrets.h"
#include "common/images/pins.h"
#include "common/secret_names.h"
#include "like.h"
#include "records/job_json.h"

struct resolution {
    const struct mu_core *core;
    struct resolve_cache *cache;
    const struct job *job;
    struct jobs_launch *out;
    const struct mu_app *model; /* a reference to the app of `like`; NULL: none */
    struct mu_app *changed;     /* NULL: the run executes the job's own task */
    char *home_id;              /* of the best home so far */
    bool is_home_wanted;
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
    r->model = mu_app_ref(((const struct mu_app_row *)row)->app);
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
        mu_pairs_add(&r->out->volumes, h->volumes[i].container_path,
                     h->volumes[i].persistence_id);
    }
}

static bool find_home(struct resolution *r)
{
    if (look_up(r, MU_Q_HOMES, r->model->id, on_home) && r->home_id == NULL) {
        r->out->waits_for = mu_xasprintf(
            r->model->disk_count == 0
                ? "The run waits for the volumes of %s, which has no persistent volume."
                : "The run waits until an instance of %s has its volumes.",
            r->model->id);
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
static void pin_own_image(struct resolution *r, const struct mu_app *release)
{
    const char *name = r->job->task->image;
    for (size_t i = 0; release != NULL && name != NULL && i < plug_image_count(release);
         i++) {
        const struct plug_image image = plug_image_at(release, i);
        if (image.digest != NULL && image.name != NULL && strcmp(image.name, name) == 0) {
            free(change_task(r)->image);
            r->changed->image = plug_image_task_name(&image);
            r->changed->force_pull = false;
        }
    }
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

/* NULL: not known yet. "": the source is a file of the agent. */
static const char *find_newest_secret(struct resolution *r, const char *source)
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
    return mu_map_get(known, name.s);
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
        pin = pin != NULL ? pin : find_newest_secret(r, sources.v[i]);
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

/* ---- the role ---- */

static void on_group(void *arg, const void *row)
{
    struct resolution *r = arg;
    const struct mu_group_row *g = row;
    const char *path = r->job->task->id;
    size_t len = g->enforces_role ? strlen(g->id) : 0;
    if (len > 1 && strncmp(path, g->id, len) == 0 && path[len] == '/') {
        mu_text_set(&change_task(r)->role, g->id + 1);
    }
}

static bool find_role(struct resolution *r)
{
    return strchr(r->job->id, '.') == NULL || look_up(r, MU_Q_GROUPS, NULL, on_group);
}

/* ---- the whole ---- */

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
                    struct jobs_launch *out)
{
    struct resolution r = {.core = core, .cache = cache, .job = job, .out = out};
    pin_own_image(&r, release);
    if (find_model(&r, release) && apply_like(&r) && pin_secrets(&r, release) &&
        find_role(&r) && fits_record(&r)) {
        out->app = mu_app_ref(r.changed != NULL ? r.changed : job->task);
    }
    mu_app_unref(r.changed);
    mu_app_unref(r.model);
    free(r.home_id);
}
