/* See digests.h. */
#include "machine/apps/digests.h"

#include <string.h>

#include "apps/compose_service.h"
#include "containers/images/ids.h"
#include "domain/texts.h"
#include "machine/apps/apps.h"
#include "machine/apps/known_good.h"
#include "machine/apps/same_task.h"
#include "machine/machine.h"

static bool wants_digests(const struct mu_app *app)
{
    return app->release.is_set || plug_is_compose_service(app) ||
           plug_omits_port_variables(app);
}

static bool has_only_tag(const struct plug_image *image)
{
    return image->name != NULL && strchr(image->name, '@') == NULL;
}

void digests_renew(const struct scheduler *s, struct mu_app *app)
{
    mu_pairs_release(&app->image_digests);
    mu_pairs_release(&app->image_warnings);
    if (!wants_digests(app)) {
        return;
    }
    for (size_t i = 0; i < plug_image_count(app); i++) {
        const struct plug_image image = plug_image_at(app, i);
        if (!has_only_tag(&image)) {
            continue;
        }
        if (s->cfg.has_remote_master) {
            mu_pairs_add(&app->image_warnings, image.part,
                         "This app scheduler runs apart from the master, so it cannot "
                         "ask an agent for the digest.");
        } else {
            mu_pairs_add(&app->image_digests, image.part, MU_DIGEST_PENDING);
        }
    }
}

const struct mu_app *digests_last_good(const struct sched_app *a)
{
    /* While the records are loaded, a version may lack its release. */
    for (size_t i = a->releases.count == a->versions.count ? a->versions.count : 0;
         i-- > 0;) {
        if (known_good_may_substitute(a, i) &&
            !plug_images_are_pending(a->versions.v[i])) {
            return a->versions.v[i];
        }
    }
    return NULL;
}

static bool has_earlier_image(const struct sched_app *a, const struct mu_app *def)
{
    for (size_t i = a->releases.count; i-- > 0;) {
        if (a->releases.v[i].version_ms == def->version_ms) {
            return a->releases.v[i].has_earlier_image;
        }
    }
    return false;
}

bool digests_gets_earlier_image(const struct sched_app *a,
                                const struct mu_app *next,
                                enum digests_origin origin)
{
    const char *id = plug_image_id_of(next);
    if (id == NULL) {
        return false;
    }
    const struct mu_app *now = a != NULL ? a->def : NULL;
    if (now == NULL || !texts_equal(plug_image_id_of(now), id) ||
        !texts_equal(now->image, next->image)) {
        return origin == DIGESTS_ROLLBACK;
    }
    return has_earlier_image(a, now) &&
           (origin != DIGESTS_DEPLOY || app_same_task_by_tag(now, next));
}

const char *digests_earlier_id(const struct sched_app *a, const struct mu_app *def)
{
    const char *id = plug_image_id_of(def);
    if (id == NULL) {
        return NULL;
    }
    /* An old instance may restart during the release of a rebuilt image. */
    const char *newest = a->def != NULL ? plug_image_id_of(a->def) : NULL;
    bool is_replaced = newest != NULL && !texts_equal(newest, id) &&
                       texts_equal(a->def->image, def->image);
    return is_replaced || has_earlier_image(a, def) ? id : NULL;
}

static bool has_same_images(const struct mu_app *a, const struct mu_app *b)
{
    bool has = plug_image_count(a) == plug_image_count(b);
    for (size_t i = 0; has && i < plug_image_count(a); i++) {
        const struct plug_image x = plug_image_at(a, i), y = plug_image_at(b, i);
        has = texts_equal(x.part, y.part) && texts_equal(x.name, y.name);
    }
    return has;
}

static const struct mu_app *find_digest_model(const struct sched_app *a,
                                              const struct mu_app *given,
                                              const struct mu_app *app)
{
    if (given->restores_ms != 0) {
        const struct mu_app *wished = app_version(a, given->restores_ms);
        return wished != NULL && has_same_images(wished, app) ? wished : NULL;
    }
    /* As under Docker Compose, other settings do not affect the image. A newer image may
     * convert the service's data, and no rollback undoes that. */
    bool keeps_image =
        plug_is_compose_service(app) && given->image_choice != MU_IMAGE_FOLLOW_TAG;
    const struct mu_app *models[] = {a->def, digests_last_good(a)};
    for (size_t i = 0; i < MU_COUNT_OF(models) && models[i] != NULL; i++) {
        if (app_same_task_by_tag(models[i], app) ||
            (keeps_image && wants_digests(models[i]) &&
             has_same_images(models[i], app))) {
            return models[i];
        }
    }
    return NULL;
}

void digests_choose(const struct scheduler *s,
                    const struct mu_app *given,
                    struct mu_app *app)
{
    if (given->image_choice == MU_IMAGE_GIVEN) {
        if (s->cfg.has_remote_master) {
            digests_renew(s, app); /* the version gets the warning */
        }
        return;
    }
    const struct sched_app *a = app_get(s, app->id);
    const struct mu_app *model =
        a != NULL && a->def != NULL ? find_digest_model(a, given, app) : NULL;
    if (model == NULL) {
        digests_renew(s, app);
        return;
    }
    mu_pairs_copy(&app->image_digests, &model->image_digests);
    mu_pairs_copy(&app->image_warnings, &model->image_warnings);
    for (size_t i = 0; i < plug_image_count(app) && !wants_digests(model); i++) {
        const struct plug_image image = plug_image_at(app, i);
        if (wants_digests(app) && has_only_tag(&image) && image.digest == NULL) {
            mu_pairs_set(&app->image_warnings, image.part,
                         "Its instances are older than its 'release'. A restart finds "
                         "the digest.");
        }
    }
}
