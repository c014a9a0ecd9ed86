/* See digests.h. */
#include "cli/compose/digests.h"

#include <string.h>

#include "cli/compose/carried.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/guards.h"
#include "cli/images/images.h"
#include "cli/images/pulls.h"
#include "cli/projects/requests.h"
#include "cli/session.h"
#include "containers/images/pins.h"

struct digest_choice {
    struct cli_session *s;
    const struct cmp_apps *all;
    const json_t *rows; /* of cli_project_apps() */
    json_t *fresh;      /* `pulled` of struct cli_images */
};

const char *cmp_image_name(const struct cmp_app *a)
{
    return cmp_text(a->service, "x-muster.container.docker.image",
                    cli_text(a->docker, "image"));
}

static bool takes_digest(const struct cmp_app *a)
{
    const char *image = cmp_image_name(a);
    return !a->is_job && !a->is_left_out && image[0] != '\0' &&
           strchr(image, '@') == NULL;
}

static bool
has_stored_name(const struct digest_choice *d, const struct cmp_app *a, const char *image)
{
    const json_t *container = json_object_get(cmp_stored(d->all, a), "container");
    return cli_is(json_object_get(container, "docker"), "image", image);
}

/* Only the row of a removed service names an image. */
static bool
had_name(const struct digest_choice *d, const struct cmp_app *a, const char *image)
{
    return has_stored_name(d, a, image) ||
           cli_is(cli_find(d->rows, "id", a->id), "image", image);
}

static bool pulls_always(const struct cli_session *s, const struct cmp_app *a)
{
    const char *flag = cli_value(&s->args, VERB_PULL);
    if (flag != NULL && strcmp(flag, "policy") != 0) {
        return strcmp(flag, "always") == 0;
    }
    return cmp_is(a->service, "pull_policy", "always");
}

static const char *current_digest(const struct digest_choice *d, const struct cmp_app *a)
{
    return cli_text(cli_find(d->rows, "id", a->id), "digest");
}

static int pull_by_policy(const struct digest_choice *d)
{
    struct cli_pulls p = {0};
    bool is_diff = d->s->mode == CLI_MODE_COMPARE;
    if (!is_diff && d->s->mode != CLI_MODE_DEPLOY) {
        return CLI_DONE;
    }
    for (size_t i = 0; i < d->all->count; i++) {
        const struct cmp_app *a = &d->all->v[i];
        const char *image = cmp_image_name(a);
        if (!takes_digest(a) || !pulls_always(d->s, a) || !has_stored_name(d, a, image) ||
            json_object_get(d->fresh, image) != NULL) {
            continue;
        }
        cmp_json_set(d->fresh, image, json_null());
        if (cmp_get(a->service, "x-muster.container.docker.pullConfig") != NULL) {
            cli_pulls_warn_of_credentials(d->s, a->id);
            continue;
        }
        const struct cli_pull q = {.service = a->service->key,
                                   .app = a->id,
                                   .image = image,
                                   .current = current_digest(d, a),
                                   .must_pull = true,
                                   .may_fail = is_diff ||
                                               cli_skips_guard(&d->s->args, GUARD_PULL)};
        MU_VEC_PUSH(&p.all, q);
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

/* Returns "" if the service has no digest for this image name. */
static const char *
stored_digest(const struct digest_choice *d, const struct cmp_app *a, const char *image)
{
    if (!had_name(d, a, image)) {
        return "";
    }
    const char *pulled = cli_text(cli_find(d->rows, "id", a->id), "pulled");
    return pulled[0] != '\0' ? pulled : current_digest(d, a);
}

/* Returns "" to leave the choice to the scheduler. */
static const char *choose_digest(const struct digest_choice *d, const struct cmp_app *a)
{
    const char *image = cmp_image_name(a), *digest = cli_text(d->fresh, image);
    if (digest[0] != '\0' || pulls_always(d->s, a)) {
        return digest;
    }
    if (had_name(d, a, image)) {
        return stored_digest(d, a, image);
    }
    for (size_t i = 0; i < d->all->count; i++) {
        const char *other = stored_digest(d, &d->all->v[i], image);
        if (digest[0] == '\0') {
            digest = other;
        } else if (other[0] != '\0' && strcmp(other, digest) != 0) {
            return ""; /* digests do not tell which image is newer */
        }
    }
    return digest;
}

/* The container of `compose run` gets the image that `up` would give its service. A job
 * has no field for a digest, so that becomes a part of the name. */
static void pin_one_off(const struct digest_choice *d, const struct cmp_app *copy)
{
    const char *name = cli_text(copy->docker, "image");
    if (strchr(name, '@') != NULL || strcmp(name, cmp_image_name(copy->original)) != 0) {
        return;
    }
    const char *digest = choose_digest(d, copy->original);
    if (digest[0] != '\0') {
        mu_auto_free char *pinned =
            plug_image_task_name(&(struct plug_image){.name = name, .digest = digest});
        cmp_json_set(copy->docker, "image", json_string(pinned));
    }
}

json_t *cmp_digests_choose(struct cmp_choice *c, struct cmp_apps *all)
{
    json_t *chosen = json_object(), *sent = json_object();
    json_auto_t *rows = NULL;
    all->out->digests = sent;
    if (c->images == NULL || json_array_size(all->cluster->apps) == 0) {
        return chosen;
    }
    if (c->images->pulled == NULL) {
        c->images->pulled = json_object();
    }
    c->status = cli_project_apps(c->s, all->group, &rows);
    const struct digest_choice d = {c->s, all, rows, c->images->pulled};
    if (c->status == CLI_DONE) {
        c->status = pull_by_policy(&d);
    }
    for (size_t i = 0; i < all->count; i++) {
        const struct cmp_app *a = &all->v[i];
        if (a->original != NULL) {
            pin_one_off(&d, a);
        }
        const char *digest = takes_digest(a) ? choose_digest(&d, a) : "";
        if (digest[0] == '\0') {
            continue;
        }
        cmp_json_set(chosen, a->id, json_string(digest));
        /* The scheduler keeps a digest by itself, unless the policy is `always`. Sending
         * it could undo a restart that has brought a newer image meanwhile. */
        if (strcmp(digest, current_digest(&d, a)) != 0 ||
            !has_stored_name(&d, a, cmp_image_name(a)) ||
            cmp_is(a->service, "pull_policy", "always")) {
            cmp_json_set(sent, a->id, json_string(digest));
        }
    }
    return chosen;
}
