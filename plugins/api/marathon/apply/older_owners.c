/* See older_owners.h. */
#include "apply/older_owners.h"

#include "apps/app_borrows.h"
#include "apps/applying/owners.h"
#include "apps/compose/conventions.h"
#include "apps/compose_service.h"
#include "containers/compose_labels.h"
#include "containers/images/pins.h"
#include "endpoints/lookup.h"
#include "kit/alloc.h"
#include "kit/texts.h"
#include "requests/task_users.h"

static void inherit_name_labels(struct mu_app *app, const struct mu_app *stored)
{
    for (size_t i = 0; i < stored->labels.count; i++) {
        const char *key = stored->labels.v[i].key;
        bool is_newer =
            strncmp(key, PLUG_LABEL_VOLUME, strlen(PLUG_LABEL_VOLUME)) == 0 ||
            strcmp(key, PLUG_LABEL_FIRST_ID) == 0 ||
            (strcmp(key, PLUG_LABEL_PROJECT) == 0 && plug_is_volume_owner(app));
        if (is_newer && mu_pairs_get(&app->labels, key) == NULL) {
            mu_pairs_add(&app->labels, key, stored->labels.v[i].value);
        }
    }
}

static void inherit_image_id(struct mu_app *app, const struct mu_app *stored)
{
    const char *id = mu_pairs_get(&stored->labels, PLUG_LABEL_IMAGE_ID);
    if (id != NULL && mu_pairs_get(&app->labels, PLUG_LABEL_IMAGE_ID) == NULL &&
        plug_same_text(plug_image_at(app, 0).name, plug_image_at(stored, 0).name)) {
        mu_pairs_add(&app->labels, PLUG_LABEL_IMAGE_ID, id);
    }
}

static bool has_or_borrows(const struct mu_app *app, const char *volume)
{
    bool has = plug_disk_at(app, volume) != NULL;
    for (size_t i = 0; i < app->borrows.count; i++) {
        const struct plug_borrow b = plug_borrow_at(app, i);
        has |= strcmp(b.volume, volume) == 0;
    }
    return has;
}

/* Such a CLI names each volume after its present key. */
static bool misses_renamed_volume(const struct mu_app *app, const struct mu_app *owner)
{
    for (size_t i = 0; owner != NULL && i < owner->disk_count; i++) {
        const char *volume = owner->disks[i].container_path;
        mu_auto_free char *label = plug_format(PLUG_LABEL_VOLUME "%s", volume);
        const char *value = mu_pairs_get(&owner->labels, label);
        mu_auto_free char *key =
            value != NULL ? plug_copy(value, strcspn(value, " ")) : NULL;
        if (key != NULL && strcmp(key, volume) != 0 && has_or_borrows(app, key)) {
            return true;
        }
    }
    return false;
}

static int check_renamed_volumes(struct mrt_plan *p,
                                 const struct plug_viewer *v,
                                 const struct mrt_batch_app *given,
                                 const struct mu_app *stored)
{
    int rc = 0;
    bool misses = misses_renamed_volume(given->app, stored);
    for (size_t i = 0; rc == 0 && !misses && i < stored->borrows.count; i++) {
        const struct plug_borrow b = plug_borrow_at(stored, i);
        struct mu_app *lender = NULL;
        rc = mrt_find_app(v, b.lender, &lender);
        misses = misses_renamed_volume(given->app, lender);
        mu_app_unref(lender);
    }
    if (misses && !p->forces) {
        mrt_batch_add_fault(&p->batch, given->path, "",
                            "A volume's key was renamed, so this CLI would replace it "
                            "with an empty volume. Use version 0.5.0 or later.");
    }
    return rc;
}

int mrt_older_owners_complete(struct mrt_plan *p, const struct plug_viewer *v)
{
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < p->batch.app_count; i++) {
        struct mu_app *app = p->batch.apps[i].app, *stored = NULL;
        if (plug_is_of_compose(app)) {
            rc = mrt_find_app(v, app->id, &stored);
        }
        if (stored == NULL) {
            continue;
        }
        inherit_image_id(app, stored);
        if (p->is_from_older_cli) {
            inherit_name_labels(app, stored);
            rc = check_renamed_volumes(p, v, &p->batch.apps[i], stored);
        }
        /* A newer CLI repeats a stored host network, which goes with the next change. */
        if (plug_is_older_retired_owner(app) && !mrt_is_unchanged(app, stored)) {
            app->network_mode = MU_APP_NET_NONE;
        }
        mu_app_unref(stored);
    }
    return rc;
}
