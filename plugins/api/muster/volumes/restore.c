/* See restore.h. The volumes of one instance belong together, so a restore takes all kept
 * volumes of the named volume's instance. */
#include "volumes/restore.h"

#include <stdlib.h>
#include <string.h>

#include "apps/app_borrows.h"
#include "apps/compose/wording.h"
#include "apps/compose_service.h"
#include "apps/retention.h"
#include "kit/alloc.h"
#include "kit/json_members.h"
#include "master/leader.h"
#include "requests/arguments.h"
#include "rights/walls.h"
#include "volumes/inventory.h"

struct restore {
    struct mst *m;
    struct mu_http_exchange *x;
    struct mst_inventory all;
    const struct mst_volume *kept;
    struct mu_app *app;
    const struct mst_volume *replaced; /* a volume of that instance; NULL: none */
};

/* A volume of the same instance that the app does not name stays kept. */
static bool is_of_instance(const struct restore *r, const struct mst_volume *v)
{
    const struct mst_volume *k = r->kept;
    return v == k || (v->state == MST_KEPT && v->home_id != NULL && k->home_id != NULL &&
                      strcmp(v->home_id, k->home_id) == 0 &&
                      strcmp(v->agent_id, k->agent_id) == 0 &&
                      plug_disk_at(r->app, v->path) != NULL);
}

/* A move or a restore that fails can leave another copy of the instance's volumes. Those
 * of one copy were kept at about the same time. */
static bool goes_along(const struct restore *r, const struct mst_volume *v)
{
    /* `compose down --volumes` also deletes single volumes. What an earlier command has
     * deleted must not replace a live volume. */
    enum { ONE_REMOVAL_MS = 60 * 1000 };
    if (plug_is_of_compose(r->app) &&
        llabs(v->kept_ms - r->kept->kept_ms) > ONE_REMOVAL_MS) {
        return false;
    }
    bool goes = is_of_instance(r, v);
    for (size_t i = 0; goes && i < r->all.count; i++) {
        const struct mst_volume *other = &r->all.v[i];
        goes = !is_of_instance(r, other) || strcmp(other->path, v->path) != 0 ||
               llabs(other->kept_ms - r->kept->kept_ms) >=
                   llabs(v->kept_ms - r->kept->kept_ms);
    }
    return goes;
}

static void take_app(void *arg, const void *row)
{
    ((struct restore *)arg)->app = mu_app_ref(((const struct mu_app_row *)row)->app);
}

/* Each of the following functions returns false if it has answered the request. */

static bool find_app(struct restore *r, const struct plug_viewer *viewer)
{
    char given[MST_TEXT_MAX], id[MST_TEXT_MAX + 1];
    if (!mst_get_text(r->m, r->x, "app", given)) {
        return false;
    }
    const char *name = given[0] != '\0' ? given : r->kept->app_id;
    (void)snprintf(id, sizeof(id), "%s%s", name[0] == '/' ? "" : "/", name);
    if (!mst_may_change(r->m, r->x, viewer, r->kept->app_id) ||
        !mst_may_change(r->m, r->x, viewer, id)) {
        return false;
    }
    if (plug_view(viewer, MU_Q_APPS, id, take_app, r) <= 0) {
        (void)plug_view(viewer, MU_Q_PODS, id, take_app, r);
    }
    if (r->app == NULL) {
        mst_refuse(
            r->m, r->x, 404,
            "%.1024s does not exist. Create it first, with a persistent volume '%s' "
            "of at least %lld MB.",
            id, r->kept->path, (long long)(r->kept->size_milli + 999) / 1000);
    }
    return r->app != NULL;
}

/* With `any`, the user means the instance. The volume that stands for it may be one that
 * the app has dropped. */
static bool choose_kept(struct restore *r)
{
    char any[MST_TEXT_MAX];
    if (!mst_get_text(r->m, r->x, "any", any)) {
        return false;
    }
    for (size_t i = 0; i < r->all.count && strcmp(any, "true") == 0 &&
                       plug_disk_at(r->app, r->kept->path) == NULL;
         i++) {
        r->kept = goes_along(r, &r->all.v[i]) ? &r->all.v[i] : r->kept;
    }
    return true;
}

static bool check_fit(const struct restore *r, const struct mst_volume *v)
{
    static const char *const types[] = {
        [MU_DISK_ROOT] = "root", [MU_DISK_PATH] = "path", [MU_DISK_MOUNT] = "mount"};
    for (size_t i = 0; i < r->app->disk_count; i++) {
        const struct mu_persistent_volume *d = &r->app->disks[i];
        /* A volume on a MOUNT disk is the whole disk, whatever size the app asks for. */
        if (strcmp(d->container_path, v->path) == 0 && d->disk == v->disk &&
            (d->size_milli >= v->size_milli || v->disk == MU_DISK_MOUNT)) {
            return true;
        }
    }
    mst_refuse(
        r->m, r->x, 409,
        "The kept volume %s does not fit %.1024s. It needs a persistent volume '%s' "
        "of the type %s, with at least %lld MB.",
        v->id, r->app->id, v->path, types[v->disk],
        (long long)(v->size_milli + 999) / 1000);
    return false;
}

/* The instances of an app, each counted once. */
struct choice {
    size_t count;
    const struct mst_volume *last;
};

static void
count_in(struct choice *c, const struct mst_inventory *all, const struct mst_volume *v)
{
    /* Only the first volume of an instance counts. The rows of a host are adjacent. */
    for (const struct mst_volume *before = v;
         before > all->v && strcmp(before[-1].host, v->host) == 0; before--) {
        if (mst_volume_has_name(&before[-1], v->home_id)) {
            return;
        }
    }
    c->count++;
    c->last = v;
}

static bool choose_replaced(struct restore *r)
{
    char named[MST_TEXT_MAX];
    if (!mst_get_text(r->m, r->x, "replace", named)) {
        return false;
    }
    /* An app without instances would use its idle volumes when it is scaled up. */
    bool is_suspended = r->app->instances == 0;
    struct choice any = {0}, near = {0};
    for (size_t i = 0; i < r->all.count; i++) {
        const struct mst_volume *v = &r->all.v[i];
        if (v->state >= MST_RELEASING || strcmp(v->app_id, r->app->id) != 0) {
            continue;
        }
        r->replaced = mst_volume_has_name(v, named) ? v : r->replaced;
        if (is_suspended ? v->state != MST_RESTORING : !v->is_idle) {
            count_in(&any, &r->all, v);
            if (strcmp(v->agent_id, r->kept->agent_id) == 0) {
                count_in(&near, &r->all, v);
            }
        }
    }
    if (named[0] != '\0' && r->replaced == NULL) {
        mst_refuse(r->m, r->x, 404, "%.1024s has no volume '%.256s'.", r->app->id, named);
        return false;
    }
    if (r->replaced != NULL && r->replaced->is_idle && !is_suspended &&
        any.count >= r->app->instances) {
        mst_refuse(
            r->m, r->x, 409,
            "No instance has the volume '%.256s', so none would get the data. Name "
            "a volume that is not idle.",
            named);
        return false;
    }
    if (r->replaced != NULL || any.count < r->app->instances || any.count == 0) {
        return true;
    }
    r->replaced = any.count == 1 ? any.last : near.count == 1 ? near.last : NULL;
    if (r->replaced == NULL) {
        mst_refuse(
            r->m, r->x, 409,
            "%.1024s has %zu instances. Name the volume of the one to replace, with "
            "--instead-of or the parameter 'replace'.",
            r->app->id, any.count);
    }
    return r->replaced != NULL;
}

/* A restore must not destroy the data that it replaces. */
static bool check_kept(const struct restore *r)
{
    const struct mst_volume *v = r->replaced;
    struct plug_retention agent;
    if (v == NULL || v->size_milli == 0 || (v->state == MST_CREATING && !v->is_used)) {
        return true; /* it has no data */
    }
    plug_retention_of(r->m->core, v->agent_id, v->host, &agent);
    if (agent.ms == 0) {
        mst_refuse(
            r->m, r->x, 409,
            "The restore would replace the volume %s on %s. %s To give that data up, "
            "stop the %s and delete the volume first.",
            v->id, v->host,
            agent.is_known ? agent.why_not
                           : "Its agent is not connected, and may not keep the data.",
            plug_app_noun(r->app));
    }
    return agent.ms > 0;
}

static void submit(const struct restore *r)
{
    struct mu_strings ids = {0};
    struct mst_object o;
    mu_strings_add(&ids, r->app->id);
    mu_strings_add(&ids, r->kept->agent_id);
    mu_strings_add(&ids, r->kept->host);
    mu_strings_add(&ids, r->replaced != NULL ? r->replaced->home_id : "");
    mst_object_begin(&o);
    mu_jw_kv_string(&o.w, "app", r->app->id);
    mu_jw_kv_string(&o.w, "host", r->kept->host);
    mu_jw_kv_int(&o.w, "instances", r->app->instances);
    plug_kv_array(&o.w, "volumes");
    for (size_t i = 0; i < r->all.count; i++) {
        const struct mst_volume *v = &r->all.v[i];
        if (goes_along(r, v)) {
            mu_jw_string(&o.w, v->id);
            mu_strings_add(&ids, v->path);
            mu_strings_add(&ids, v->id);
            mu_strings_add(&ids, v->disk_root != NULL ? v->disk_root : "");
        }
    }
    mu_jw_array_end(&o.w);
    plug_kv_array(&o.w, "replaces");
    for (size_t i = 0; r->replaced != NULL && i < r->all.count; i++) {
        if (mst_volume_has_name(&r->all.v[i], r->replaced->home_id)) {
            mu_jw_string(&o.w, r->all.v[i].id);
        }
    }
    mu_jw_array_end(&o.w);
    struct mu_command_request cmd = {.type = MU_CMD_VOLUME_RESTORE,
                                     .ids = (const char *const *)ids.v,
                                     .id_count = ids.count};
    mst_submit(r->m, r->x, &cmd, &o);
    mu_strings_release(&ids);
}

void mst_on_volume_restore(void *arg,
                           struct mu_http_exchange *x,
                           const struct mu_http_request *req)
{
    struct restore r = {.m = arg, .x = x};
    struct plug_viewer viewer;
    if (!mst_lead(r.m, x, mst_on_volume_restore)) {
        return;
    }
    mst_viewer_init(r.m, req, &viewer);
    r.kept = mst_inventory_find(r.m, x, &viewer, req->params[0], "", &r.all);
    if (r.kept != NULL && r.kept->state != MST_KEPT) {
        mst_refuse(r.m, x, 409,
                   "The volume %s is not a kept volume, so there is nothing to restore.",
                   r.kept->id);
    }
    bool is_good = r.kept != NULL && r.kept->state == MST_KEPT && find_app(&r, &viewer) &&
                   choose_kept(&r);
    for (size_t i = 0; is_good && i < r.all.count; i++) {
        is_good = !goes_along(&r, &r.all.v[i]) || check_fit(&r, &r.all.v[i]);
    }
    if (is_good && choose_replaced(&r) && check_kept(&r)) {
        submit(&r);
    }
    mu_app_unref(r.app);
    mst_inventory_release(&r.all);
}
