/* See resident_check.h. An update is compared with the volumes that exist, and not only
 * with the old definition. So an app without data can change freely, and a user can take
 * back a larger size that the volumes have not reached. The error messages begin with the
 * words of Marathon's message. */
#include "machine/commands/resident_check.h"

#include <string.h>

#include "apps/app_borrows.h"
#include "apps/compose_service.h"
#include "base/alloc.h"
#include "base/decimal.h"
#include "domain/app/app.h"
#include "machine/apps/apps.h"
#include "machine/commands/borrow_check.h"
#include "machine/deployments/deployments.h"
#include "machine/homes/fit.h"
#include "machine/homes/homes.h"
#include "machine/homes/resources.h"
#include "machine/homes/rows.h"
#include "machine/homes/single.h"
#include "machine/machine.h"
#include "machine/tasks/tasks.h"

#define REFUSED "Persistent volumes can not be changed in this way: "

/* There is a limit because volumes are compared with each other, here and in each offer.
 */
enum { DISKS_MAX = 256 };

/* A path becomes the name of a directory in the sandbox, and a part of the volume's id.
 */
static int
check_paths(const struct mu_app *app, const char **out_path, struct mu_error *err)
{
    *out_path = app->pod != NULL ? "/volumes" : "/container/volumes";
    if (app->disk_count > DISKS_MAX) {
        return mu_fail(err, MU_E_INVALID,
                       "got %zu persistent volumes, expected %d or less", app->disk_count,
                       DISKS_MAX);
    }
    for (size_t i = 0; i < app->disk_count; i++) {
        const char *path = app->disks[i].container_path;
        if (path[0] == '\0' || strchr(path, '/') != NULL || strcmp(path, ".") == 0 ||
            strcmp(path, "..") == 0 || strlen(path) > HOME_PATH_MAX) {
            return mu_fail(
                err, MU_E_INVALID,
                "the containerPath '%.100s' of a persistent volume must be the "
                "name of a directory, without '/' and with at most %u bytes",
                path, HOME_PATH_MAX);
        }
        for (size_t k = 0; k < i; k++) {
            if (strcmp(app->disks[k].container_path, path) == 0) {
                return mu_fail(err, MU_E_INVALID,
                               "two persistent volumes have the containerPath '%s'",
                               path);
            }
        }
        if (app->disks[i].size_milli <= 0) {
            return mu_fail(err, MU_E_INVALID, "the persistent volume '%s' needs a size",
                           path);
        }
    }
    return 0;
}

/* Can the existing volume r be the volume v? `before` is its old definition, or NULL. */
static int check_volume(const struct mu_resource *r,
                        const char *host,
                        const struct mu_persistent_volume *before,
                        const struct mu_persistent_volume *v,
                        bool is_rollback,
                        struct mu_error *err)
{
    char size[32];
    (void)mu_milli_format(r->scalar_milli, false, size);
    if (!home_volume_has_place(r, v) ||
        (before != NULL && !app_same_disk_choice(before, v))) {
        return mu_fail(err, MU_E_INVALID,
                       REFUSED "the volume '%s' has data on %.60s, so it cannot move to "
                               "another disk. Keep its type, maxSize and constraints.",
                       v->container_path, host);
    }
    /* A cancelled deployment can leave a volume larger than its definition. */
    if (!is_rollback && before != NULL && v->size_milli < before->size_milli &&
        v->size_milli < r->scalar_milli) {
        return mu_fail(err, MU_E_INVALID,
                       REFUSED
                       "the volume '%s' has %s MB on %.60s, and a volume with data "
                       "cannot shrink.",
                       v->container_path, size, host);
    }
    if (v->disk == MU_DISK_MOUNT && v->size_milli > r->scalar_milli) {
        return mu_fail(err, MU_E_INVALID,
                       REFUSED
                       "the volume '%s' has a whole disk of %s MB on %.60s, so it "
                       "cannot grow.",
                       v->container_path, size, host);
    }
    return 0;
}

/* With is_rollback, a volume may be larger than `app` says. It keeps its size. */
static int check_home(const struct sched_home *h,
                      const struct mu_app *old,
                      const struct mu_app *app,
                      bool is_rollback,
                      struct mu_error *err)
{
    for (size_t i = 0; i < h->restore.count; i++) {
        if (plug_disk_at(app, h->restore.v[i].key) == NULL) {
            return mu_fail(err, MU_E_INVALID,
                           REFUSED "the volume '%s' is being restored on %.60s, so it "
                                   "cannot be removed or renamed now.",
                           h->restore.v[i].key, h->host);
        }
    }
    int rc = 0;
    for (size_t i = 0; i < app->disk_count && rc == 0; i++) {
        const struct mu_persistent_volume *v = &app->disks[i];
        const struct mu_resource *r = home_find_volume(&h->resources, v->container_path);
        if (single_is_doomed(h, v->container_path)) {
            rc = mu_fail(err, MU_E_INVALID,
                         REFUSED "the volume '%s' is still being deleted on %.60s. Try "
                                 "again when it is gone, or choose another name.",
                         v->container_path, h->host);
        } else if (r != NULL) {
            rc = check_volume(r, h->host, plug_disk_at(old, v->container_path), v,
                              is_rollback, err);
        }
    }
    return rc;
}

/* The app's definition before its running deployment, or NULL. */
static const struct mu_app *previous_def(const struct scheduler *s, const char *id)
{
    const struct sched_app *a = app_get(s, id);
    return a != NULL && a->deployment != NULL ? a->deployment->changes[a->change].from
                                              : NULL;
}

static int check_homes(const struct scheduler *s,
                       const struct mu_app *old,
                       const struct mu_app *app,
                       struct outcome *o)
{
    /* A user must be able to cancel a deployment that has grown some volumes already.
     * These volumes keep their size and their data (homes/fit.h). */
    const struct mu_app *from = previous_def(s, app->id);
    if (app_same_disks(old, app) || (from != NULL && app_same_disks(from, app))) {
        return 0;
    }
    /* Only a stored version arrives with a time. */
    bool is_rollback = app->version_ms != 0 && app->version_ms != old->version_ms;
    int rc = 0;
    for (const struct sched_home *h = homes_first(s, app->id); h != NULL && rc == 0;
         h = homes_next(s, h)) {
        if (h->state == HOME_GIVEN_UP || !home_may_have_data(h)) {
            continue;
        }
        rc = check_home(h, old, app, is_rollback, &o->err);
    }
    return rc;
}

/* The definition of a retired owner lacks the mounts of its former service. */
static bool runs_retired_owner(const struct mu_app *app)
{
    return app != NULL && !app->holds_only && app->instances > 0 &&
           plug_is_volume_owner(app);
}

int resident_check(const struct scheduler *s,
                   const struct mu_app *old,
                   const struct mu_app *app,
                   struct outcome *o)
{
    if (runs_retired_owner(app) && !runs_retired_owner(old)) {
        o->path = "/instances";
        return mu_fail(&o->err, MU_E_INVALID,
                       "%.100s was removed, and only keeps its volumes. To run it again, "
                       "use 'muster compose up'.",
                       app->id);
    }
    int rc = check_paths(app, &o->path, &o->err);
    if (rc == 0 && old != NULL && old->holds_only != app->holds_only) {
        o->path = "/holdsOnly";
        return mu_fail(&o->err, MU_E_INVALID,
                       "'holdsOnly' of an existing app cannot change. An ordinary app "
                       "keeps and shares its volumes with 0 instances too.");
    }
    if (rc == 0 && (home_must_hide(app) || app->backup_json != NULL) &&
        s->cfg.has_remote_master) {
        o->path = app->holds_only          ? "/holdsOnly"
                  : app->borrows.count > 0 ? "/borrows"
                                           : "/backup";
        return mu_fail(
            &o->err, MU_E_INVALID,
            "'%s' cannot work here, because this app scheduler runs apart from "
            "the master.",
            o->path + 1);
    }
    rc = rc == 0 && old != NULL ? check_homes(s, old, app, o) : rc;
    if (rc == 0) {
        o->path = NULL;
    }
    return rc;
}

/* ---- the deletion of a dropped volume ---- */

static int propose_deletion(const struct scheduler *s,
                            const struct sched_home *h,
                            const char *path,
                            size_t volume_count,
                            struct proposal *p,
                            struct outcome *o)
{
    const struct mu_app *def = app_definition(s, h->app_id);
    /* A task that a release before 0.3.0 has started mounts dropped volumes too, but the
     * master does not offer those, so they are not destroyed. */
    if (def == NULL || plug_disk_at(def, path) != NULL ||
        plug_disk_at(previous_def(s, h->app_id), path) != NULL ||
        (h->task != NULL &&
         (volume_count == 1 || plug_disk_at(h->task->def, path) != NULL))) {
        return mu_fail(&o->err, MU_E_CONFLICT,
                       "%.100s may still need the volume '%s'. Wait until its deployment "
                       "is over.",
                       h->app_id, path);
    }
    p->wipes = !p->command->keeps_guards;
    int rc = borrow_check_unused(s, h->app_id, path, o);
    if (rc == 0 && volume_count == 1) {
        mu_strings_add(&p->given_up, h->key);
    } else if (rc == 0) {
        p->doomed_home = mu_xstrdup(h->key);
        p->doomed_path = mu_xstrdup(path);
    }
    return rc;
}

/* The id has the form "APP#PATH#HOME" or "APP#PATH#VERSION#HOME". */
static bool is_being_deleted(const struct sched_home *h, const char *id)
{
    bool is = false;
    for (size_t i = 0; h->state != HOME_GIVEN_UP && i < h->doomed.count; i++) {
        mu_auto_free char *path = mu_xasprintf("#%s#", h->doomed.v[i]);
        is |= strncmp(strchr(id, '#'), path, strlen(path)) == 0;
    }
    return is && strcmp(strrchr(id, '#') + 1, h->id.s) == 0;
}

bool resident_propose_deletion(const struct scheduler *s,
                               struct proposal *p,
                               struct outcome *o)
{
    const char *id = p->command->ids.v[0];
    /* No id of a task or a home has this character. */
    if (strchr(id, '#') == NULL) {
        return false;
    }
    o->status = mu_fail(&o->err, MU_E_NOT_FOUND, "No app has the volume '%.200s'.", id);
    mu_omap_foreach (e, &s->homes.all) {
        const struct sched_home *h = e->value;
        if (is_being_deleted(h, id)) {
            o->status = mu_fail(&o->err, MU_E_EXISTS,
                                "The volume is still being deleted on %.60s.", h->host);
            break;
        }
        struct home_row r;
        home_row_make(h, &r);
        for (size_t i = 0; h->state != HOME_GIVEN_UP && i < r.row.volume_count; i++) {
            if (o->status == MU_E_NOT_FOUND &&
                strcmp(r.volumes[i].persistence_id, id) == 0) {
                o->status = propose_deletion(s, h, r.volumes[i].container_path,
                                             r.row.volume_count, p, o);
            }
        }
        home_row_release(&r);
    }
    return true;
}
