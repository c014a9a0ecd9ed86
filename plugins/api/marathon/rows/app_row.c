/* See app_row.h. */
#include "rows/app_row.h"

#include "definitions/codec_app.h"
#include "definitions/json/members.h"
#include "kit/json_members.h"

static void
failure_write(struct mu_jw *w, const char *app_id, const struct mu_task_failure *f)
{
    plug_kv_object(w, "lastTaskFailure");
    mu_jw_kv_string(w, "appId", app_id);
    mu_jw_kv_string(w, "host", f->host);
    mu_jw_kv_string(w, "message", f->message == NULL ? "" : f->message);
    mu_jw_kv_string(w, "state", mu_task_state_name((enum mu_task_state)f->state));
    mu_jw_kv_string(w, "taskId", f->task_id);
    mu_jw_kv_string(w, "slaveId", f->agent_id);
    mrt_time_write(w, "timestamp", f->wall_ms);
    mrt_time_write(w, "version", f->version_ms);
    mu_jw_object_end(w);
}

void mrt_app_write(struct mu_jw *w,
                   const struct mu_app *app,
                   const struct mrt_app_parts *parts)
{
    mu_jw_object_begin(w);
    mrt_definition_write(w, app);
    if (parts != NULL && parts->own_members) {
        mrt_own_write(w, app);
    }
    const struct mu_app_row *row = parts == NULL ? NULL : parts->row;
    /* As in Marathon, a running task without a health result is neither healthy nor
     * unhealthy. */
    if (row != NULL && parts->counts) {
        mu_jw_kv_int(w, "tasksStaged", row->staged);
        mu_jw_kv_int(w, "tasksRunning", row->running);
        mu_jw_kv_int(w, "tasksHealthy", row->healthy);
        mu_jw_kv_int(w, "tasksUnhealthy", row->unhealthy);
    }
    if (row != NULL && parts->deployments) {
        plug_kv_array(w, "deployments");
        for (size_t i = 0; i < row->deployment_count; i++) {
            mu_jw_object_begin(w);
            mu_jw_kv_string(w, "id", row->deployments[i]);
            mu_jw_object_end(w);
        }
        mu_jw_array_end(w);
    }
    if (parts != NULL && parts->write_tasks != NULL) {
        plug_kv_array(w, "tasks");
        parts->write_tasks(parts->arg, w, app->id);
        mu_jw_array_end(w);
    }
    if (parts != NULL && parts->write_readiness != NULL) {
        plug_kv_array(w, "readinessCheckResults");
        parts->write_readiness(parts->arg, w, app->id);
        mu_jw_array_end(w);
    }
    if (parts != NULL && parts->write_stats != NULL) {
        mu_jw_key(w, "taskStats");
        parts->write_stats(parts->arg, w, app);
    }
    /* An app that never failed has no `lastTaskFailure`, as in Marathon. */
    if (row != NULL && parts->last_failure && row->last_failure != NULL) {
        failure_write(w, app->id, row->last_failure);
    }
    mu_jw_object_end(w);
}
