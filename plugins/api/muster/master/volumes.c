/* See volumes.h. */
#include "master/volumes.h"

#include "requests/answers.h"

/* A "home" is the agent that an instance is bound to, together with the instance's
 * volumes on that agent. The state "waiting" also covers an instance whose host is away.
 * The member `waiting` of the app gives the reason. */
static const char *state_of(const struct mu_home_row *h)
{
    return h->task_id != NULL ? "used"
           : !h->is_wanted    ? "kept"
           : !h->is_made      ? "creating"
                              : "waiting";
}

static void on_home(void *arg, const void *row)
{
    struct mu_jw *w = arg;
    const struct mu_home_row *h = row;
    for (size_t i = 0; i < h->volume_count; i++) {
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "path", h->volumes[i].container_path);
        mst_write_bytes(w, "size", h->volumes[i].size_milli);
        mu_jw_kv_string(w, "state", state_of(h));
        if (h->task_id != NULL) {
            mu_jw_kv_string(w, "task", h->task_id);
        }
        mu_jw_kv_string(w, "node", h->agent_id);
        mu_jw_kv_string(w, "host", h->host);
        mu_jw_kv_string(w, "id", h->volumes[i].persistence_id);
        mu_jw_object_end(w);
    }
}

void mst_write_volumes(struct mu_jw *w,
                       const struct plug_viewer *viewer,
                       const struct mu_app *app)
{
    if (app->disk_count == 0) {
        return;
    }
    mu_jw_key(w, "volumes");
    mu_jw_array_begin(w);
    (void)plug_view(viewer, MU_Q_HOMES, app->id, on_home, w);
    mu_jw_array_end(w);
}
