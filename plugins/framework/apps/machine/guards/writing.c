/* See writing.h. */
#include "machine/guards/writing.h"

#include <string.h>

#include "apps/app_borrows.h"
#include "base/alloc.h"
#include "machine/deployments/changes.h"
#include "machine/machine.h"

/* A service may own a volume that only other services mount. */
bool writing_is_data(const struct plug_mount *m)
{
    return plug_mount_keeps_data(m) && m->origin != PLUG_ORIGIN_VOLUME;
}

bool writing_would(const struct mu_app *app, const struct plug_mount *data)
{
    if (app == NULL || app->holds_only) {
        return false;
    }
    /* This saves listing the mounts of all services for each volume. */
    if (plug_mount_is_persistent(data) && strcmp(app->id, data->owner) != 0 &&
        !plug_borrows_from(app, data->owner, data->source)) {
        return false;
    }
    PLUG_AUTO_MOUNTS mounts = plug_mounts_of(app);
    for (size_t i = 0; i < mounts.count; i++) {
        if (writing_is_data(&mounts.v[i]) && plug_mounts_overlap(&mounts.v[i], data)) {
            return true;
        }
    }
    return false;
}

bool writing_has_instances(const struct mu_app *app)
{
    return app != NULL && !app->holds_only && (app->instances > 0 || app->every_host);
}

bool writing_does(const struct mu_app *app, const struct plug_mount *data)
{
    return writing_has_instances(app) && writing_would(app, data);
}

bool writing_is_declared(const struct proposal *p, const char *id)
{
    return mu_map_get(&p->command->declared, id) != NULL;
}

const struct mu_app *writing_next(const struct proposal *p, const struct sched_app *a)
{
    const struct deployment *d = p->deployment;
    size_t at = changes_find(d->changes, d->change_count, a->id);
    return at < d->change_count ? d->changes[at].to : a->def;
}

const struct mu_omap_entry *writing_next_sibling(const struct scheduler *s,
                                                 const char *id,
                                                 const struct mu_omap_entry *after)
{
    size_t len = (size_t)(strrchr(id, '/') + 1 - id);
    mu_auto_free char *group = after == NULL ? mu_xstrndup(id, len) : NULL;
    const struct mu_omap_entry *e =
        after == NULL ? mu_omap_lower_bound(&s->apps, group) : after->next;
    for (; e != NULL && strncmp(e->key, id, len) == 0; e = e->next) {
        if (strchr(e->key + len, '/') == NULL && strcmp(e->key, id) != 0) {
            return e;
        }
    }
    return NULL;
}
