/* See delete.h. */
#include "volumes/delete.h"

#include <string.h>

#include "kit/alloc.h"
#include "kit/json_members.h"
#include "master/agents.h"
#include "master/leader.h"
#include "master/operator.h"
#include "views/resource_details.h"
#include "volumes/inventory.h"

/* id names an instance, or one dropped volume. */
static void submit_wipe(struct mst *m, struct mu_http_exchange *x, const char *id)
{
    struct mu_command_request cmd = {
        .type = MU_CMD_TASKS_KILL, .ids = &id, .id_count = 1, .wipe = true};
    struct mst_object o;
    mst_object_begin(&o);
    mst_submit(m, x, &cmd, &o);
}

/* The volumes that an app names can only go together. */
static void wipe(struct mst *m,
                 struct mu_http_exchange *x,
                 const struct mst_inventory *all,
                 const struct mst_volume *v,
                 const char *named)
{
    for (size_t i = 0; strcmp(named, v->home_id) != 0 && i < all->count; i++) {
        if (&all->v[i] != v && mst_volume_has_name(&all->v[i], v->home_id)) {
            mst_refuse(
                m, x, 409,
                "The instance also has the volume '%s'. To delete all its volumes, "
                "name the instance: %s",
                all->v[i].name != NULL ? all->v[i].name : all->v[i].path, v->home_id);
            return;
        }
    }
    submit_wipe(m, x, v->home_id);
}

static void ask_agent(struct mst *m,
                      struct mu_http_exchange *x,
                      const struct mst_inventory *all,
                      const struct mst_volume *v)
{
    for (size_t i = 0; i < all->count; i++) {
        const struct mst_volume *new = &all->v[i];
        if (new->from_id != NULL && strcmp(new->from_id, v->id) == 0) {
            mst_refuse(m, x, 409,
                       "The volume is being restored for %s. To cancel that, delete %s.",
                       new->app_id, new->home_id);
            return;
        }
    }
    /* The id of a kept volume needs no escapes. */
    char *path = plug_format("/muster/kept/%s", v->id);
    mst_pass_to_agent(m, x, v->agent_id, path);
    free(path);
}

/* The core checks whether the user may destroy the volumes of this principal. */
static void destroy(struct mst *m,
                    struct mu_http_exchange *x,
                    const char *principal,
                    const struct mst_volume *v)
{
    struct mst_object o;
    struct mu_jw *w = &o.w;
    mst_object_begin(&o);
    mu_jw_kv_string(w, "type", "DESTROY_VOLUMES");
    plug_kv_object(w, "destroy_volumes");
    plug_kv_object(w, "agent_id");
    mu_jw_kv_string(w, "value", v->agent_id);
    mu_jw_object_end(w);
    plug_kv_array(w, "volumes");
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "name", "disk");
    mu_jw_kv_string(w, "type", "SCALAR");
    plug_kv_object(w, "scalar");
    mu_jw_key(w, "value");
    mu_jw_milli(w, v->size_milli);
    mu_jw_object_end(w);
    plug_write_details(w, v->role);
    mu_jw_object_end(w);
    mu_jw_array_end(w);
    mu_jw_object_end(w);
    mu_jw_object_end(w);
    mst_operate(m, x, principal, mu_buf_str(&o.body), o.body.len);
    mst_object_drop(&o);
}

void mst_on_volume_delete(void *arg,
                          struct mu_http_exchange *x,
                          const struct mu_http_request *req)
{
    struct mst *m = arg;
    struct plug_viewer viewer;
    struct mst_inventory all;
    if (!mst_lead(m, x, mst_on_volume_delete)) {
        return;
    }
    mst_viewer_init(m, req, &viewer);
    const struct mst_volume *v =
        mst_inventory_find(m, x, &viewer, req->params[0], "", &all);
    if (v == NULL || (v->app_id != NULL && !mst_may_change(m, x, &viewer, v->app_id))) {
        mst_inventory_release(&all);
        return;
    }
    if (v->state == MST_RELEASING) {
        mst_refuse(m, x, 409,
                   "The volume is already being released on %s. If its data is kept, you "
                   "can delete that afterwards.",
                   v->host);
    } else if (v->state == MST_DROPPED && strcmp(req->params[0], v->id) == 0) {
        submit_wipe(m, x, v->id);
    } else if (v->is_used) {
        mst_refuse(m, x, 409, "The volume is in use. %s",
                   v->state < MST_KEPT
                       ? "Stop its instance first, or use 'muster task kill --wipe'."
                       : "Stop the task first.");
    } else if (v->state < MST_KEPT) {
        wipe(m, x, &all, v, req->params[0]);
    } else if (v->state == MST_KEPT) {
        ask_agent(m, x, &all, v);
    } else {
        destroy(m, x, req->principal, v);
    }
    mst_inventory_release(&all);
}

/* ---- on an agent ---- */

static void take_app(void *arg, const void *row)
{
    *(char **)arg = plug_strdup(((const struct mu_volume_row *)row)->app_id);
}

void mst_on_kept_delete(void *arg,
                        struct mu_http_exchange *x,
                        const struct mu_http_request *req)
{
    struct mst *m = arg;
    const char *id = req->params[0];
    struct plug_viewer viewer;
    char *app_id = NULL;
    mst_viewer_init(m, req, &viewer);
    (void)plug_view(&viewer, MU_Q_LOCAL_KEPT, id, take_app, &app_id);
    if (app_id == NULL) {
        mst_refuse(m, x, 404, "This agent has no kept volume '%.64s'.", id);
    } else if (mst_may_change(m, x, &viewer, app_id)) {
        struct mu_error err = {0};
        if (m->core->kept_delete(m->core, id, &err) < 0) {
            mst_refuse(m, x, 500, "The volume was not deleted: %s.", err.text);
        } else {
            struct mst_object o;
            mst_object_begin(&o);
            mst_object_reply(&o, m, x);
        }
    }
    free(app_id);
}
