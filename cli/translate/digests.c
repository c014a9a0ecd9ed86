/* See digests.h. */
#include "cli/translate/digests.h"

#include <string.h>

#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/guards.h"
#include "cli/images/images.h"
#include "cli/images/pulls.h"
#include "cli/projects/requests.h"
#include "cli/session.h"
#include "cli/translate/carried.h"
#include "containers/images/pins.h"
#include "containers/images/repo_digests.h"

struct digest_choice {
    struct cli_session *s;
    const struct cmp_apps *all;
    struct cli_image_table table;
    json_t *fresh;  /* `pulled` of struct cli_images */
    bool pins_jobs; /* the leader keeps the digests of jobs */
};

const char *cmp_image_name(const struct cmp_app *a)
{
    return cmp_text(a->service, "x-muster.container.docker.image",
                    cli_text(a->docker, "image"));
}

/* A job with the policy `always` pulls its image before each run. */
static bool takes_digest(const struct digest_choice *d, const struct cmp_app *a)
{
    const char *image = cmp_image_name(a);
    if (a->is_job && (!d->pins_jobs || a->original != NULL ||
                      cmp_is(a->service, "pull_policy", "always"))) {
        return false;
    }
    return !a->is_left_out && image[0] != '\0' && strchr(image, '@') == NULL;
}

/* The stored `digest` and `pulled` of a service or job. NULL: its image name is new. */
static const json_t *find_stored(const struct digest_choice *d, const struct cmp_app *a)
{
    const char *image = cmp_image_name(a);
    const json_t *user = cli_image_table_user(&d->table, image, a->id);
    if (d->table.names != NULL || cli_is(user, "image", image)) {
        return user;
    }
    const json_t *app = cmp_stored(d->all, a);
    const json_t *docker = json_object_get(json_object_get(app, "container"), "docker");
    if (!cli_is(docker, "image", image)) {
        return NULL;
    }
    return user != NULL ? user : json_null();
}

bool cmp_has_pull_policy(const struct cli_session *s,
                         const struct cmp_app *a,
                         const char *policy)
{
    const char *flag = cli_pulls_override(s);
    return flag != NULL ? strcmp(flag, policy) == 0
                        : cmp_is(a->service, "pull_policy", policy);
}

/* The app scheduler resolves a new name for services, and their jobs follow them. */
static bool is_new_to_jobs_only(const struct digest_choice *d, const struct cmp_app *job)
{
    const char *image = cmp_image_name(job);
    if (json_object_get(d->table.names, image) != NULL ||
        cmp_has_pull_policy(d->s, job, "never")) {
        return false;
    }
    for (size_t i = 0; i < d->all->count; i++) {
        const struct cmp_app *a = &d->all->v[i];
        if (!a->is_job && !a->is_left_out && strcmp(cmp_image_name(a), image) == 0) {
            return false;
        }
    }
    return true;
}

static void
add_pull(const struct digest_choice *d, const struct cmp_app *a, struct cli_pulls *p)
{
    const char *image = cmp_image_name(a);
    const json_t *stored = find_stored(d, a);
    bool is_asked = cmp_has_pull_policy(d->s, a, "always") &&
                    (stored != NULL || json_object_get(d->table.names, image) != NULL);
    if (!is_asked && !(a->is_job && is_new_to_jobs_only(d, a))) {
        return;
    }
    cmp_json_set(d->fresh, image, json_null());
    if (cmp_get(a->service, "x-muster.container.docker.pullConfig") != NULL) {
        if (is_asked) {
            cli_pulls_warn_of_credentials(d->s, a->id);
        }
        return;
    }
    const struct cli_pull q = {
        .service = a->service->key,
        /* The id of a job has dots, but the group of an image is a path. */
        .app = mu_arena_printf(&d->all->r->arena, "%s/%s", d->all->group, a->name),
        .image = image,
        .current = cli_text(stored, "digest"),
        .must_pull = true,
        .may_fail =
            d->s->mode == CLI_MODE_COMPARE || cli_skips_guard(&d->s->args, GUARD_PULL),
        /* The search for the image reports it if no host has one. */
        .is_quiet = !is_asked};
    MU_VEC_PUSH(&p->all, q);
}

static int pull_images(const struct digest_choice *d)
{
    struct cli_pulls p = {0};
    if (d->s->mode != CLI_MODE_COMPARE && d->s->mode != CLI_MODE_DEPLOY) {
        return CLI_DONE;
    }
    for (size_t i = 0; i < d->all->count; i++) {
        const struct cmp_app *a = &d->all->v[i];
        if (takes_digest(d, a) && json_object_get(d->fresh, cmp_image_name(a)) == NULL) {
            add_pull(d, a, &p);
        }
    }
    int status = cli_pulls_run(d->s, &p);
    if (status == CLI_FAILED) {
        cli_hint(d->s, "To keep the current image, add --ignore-pull-failures.");
    }
    for (size_t i = 0; i < p.all.count; i++) {
        if (p.all.v[i].digest != NULL) {
            cmp_json_set(d->fresh, p.all.v[i].image, json_string(p.all.v[i].digest));
        }
    }
    cli_pulls_release(&p);
    return status;
}

/* The digest that the service or job will run, or "" if it is not known yet. */
static const char *expected_digest(const struct digest_choice *d, const struct cmp_app *a)
{
    const char *image = cmp_image_name(a), *fresh = cli_text(d->fresh, image);
    if (fresh[0] != '\0' || cmp_has_pull_policy(d->s, a, "always")) {
        return fresh;
    }
    const json_t *entry = find_stored(d, a);
    entry = entry != NULL ? entry : json_object_get(d->table.names, image);
    return cli_text(entry,
                    json_object_get(entry, "pulled") != NULL ? "pulled" : "digest");
}

/* The container of `compose run` gets the image that `up` would give its service. */
static void pin_one_off(const struct digest_choice *d, const struct cmp_app *copy)
{
    const char *name = cli_text(copy->docker, "image");
    if (strchr(name, '@') != NULL || strcmp(name, cmp_image_name(copy->original)) != 0) {
        return;
    }
    const char *digest = expected_digest(d, copy->original);
    if (digest[0] != '\0') {
        mu_auto_free char *pinned =
            plug_image_task_name(&(struct plug_image){.name = name, .digest = digest});
        cmp_json_set(copy->docker, "image", json_string(pinned));
    }
}

static void pin_job(const struct cmp_app *a, const char *digest)
{
    mu_auto_free char *pinned = plug_image_task_name(
        &(struct plug_image){.name = cmp_image_name(a), .digest = digest});
    cmp_json_set(a->docker, "pinnedImage", json_string(pinned));
}

const char *cmp_digests_find(const struct cmp_app *a, const json_t *facts)
{
    size_t i;
    const json_t *name;
    json_array_foreach (json_object_get(facts, "digests"), i, name) {
        const char *digest = plug_repo_digest(json_string_value(name), cmp_image_name(a));
        if (digest != NULL) {
            return digest;
        }
    }
    return NULL;
}

void cmp_digests_adopt(struct cmp_apps *all, const struct cmp_app *a, const json_t *facts)
{
    const char *digest = cmp_digests_find(a, facts);
    if (digest != NULL && json_object_get(all->out->adopted_jobs, a->id) != NULL) {
        pin_job(a, digest);
    }
}

/* With a service of that name, the job follows the service or shares its lack of a
 * digest. */
static bool is_unpinned_job(const struct digest_choice *d, const struct cmp_app *a)
{
    const char *id, *image = cmp_image_name(a);
    const json_t *user;
    json_object_foreach (json_object_get(json_object_get(d->table.names, image), "users"),
                         id, user) {
        if (id[0] == '/') {
            return false;
        }
    }
    return a->is_job && find_stored(d, a) != NULL && expected_digest(d, a)[0] == '\0';
}

static void send_digest(const struct digest_choice *d, const struct cmp_app *a)
{
    const char *digest = cli_text(d->fresh, cmp_image_name(a));
    /* Without an entry, the leader would follow the policy that --pull has overruled. A
     * digest counts as the sender's own choice, but a deployer may have chosen this one.
     * So null leaves the choice to the table, if the leader has one. */
    if (digest[0] == '\0' && cmp_is(a->service, "pull_policy", "always")) {
        digest = expected_digest(d, a);
        if (digest[0] != '\0' && d->table.names != NULL) {
            cmp_json_set(d->all->out->digests, a->id, json_null());
            return;
        }
    }
    if (digest[0] == '\0') {
        return;
    }
    if (a->is_job) {
        pin_job(a, digest);
    } else {
        cmp_json_set(d->all->out->digests, a->id, json_string(digest));
    }
}

/* The leader has no table for a project that does not exist yet. */
static bool can_pin_jobs(const struct digest_choice *d)
{
    bool has_job = false;
    for (size_t i = 0; i < d->all->count; i++) {
        has_job |= d->all->v[i].is_job;
    }
    if (!has_job) {
        return false;
    }
    json_auto_t *projects =
        d->table.apps == NULL ? cli_peek_json(d->s, "/muster/projects") : NULL;
    return d->table.names != NULL || projects != NULL;
}

json_t *cmp_digests_choose(struct cmp_choice *c, struct cmp_apps *all)
{
    json_t *expected = json_object();
    all->out->digests = json_object();
    all->out->adopted_jobs = json_object();
    if (c->images == NULL || all->cluster->apps == NULL) {
        return expected;
    }
    if (c->images->pulled == NULL) {
        c->images->pulled = json_object();
    }
    struct digest_choice d = {.s = c->s, .all = all, .fresh = c->images->pulled};
    c->status = cli_project_images(c->s, all->group, &d.table);
    if (c->status == CLI_DONE) {
        d.pins_jobs = can_pin_jobs(&d);
        c->status = pull_images(&d);
    }
    for (size_t i = 0; i < all->count; i++) {
        const struct cmp_app *a = &all->v[i];
        if (a->original != NULL) {
            pin_one_off(&d, a);
        }
        if (!takes_digest(&d, a)) {
            continue;
        }
        send_digest(&d, a);
        const char *digest = expected_digest(&d, a);
        if (digest[0] != '\0') {
            cmp_json_set(expected, a->id, json_string(digest));
        } else if (c->s->mode == CLI_MODE_DEPLOY && is_unpinned_job(&d, a)) {
            cmp_json_set(all->out->adopted_jobs, a->id, json_true());
        }
    }
    cli_image_table_release(&d.table);
    return expected;
}
