/* See task_row.h. */
#include "rows/task_row.h"

#include <string.h>

#include "apps/check_left_out.h"
#include "definitions/app_id.h"
#include "definitions/codec_ports.h"
#include "definitions/json/members.h"
#include "kit/json_members.h"

void mrt_task_ports_write(struct mu_jw *w, const struct mu_app_task_row *t)
{
    plug_kv_array(w, "ports");
    for (size_t i = 0; i < t->port_count; i++) {
        mu_jw_int(w, t->ports[i]);
    }
    mu_jw_array_end(w);
}

void mrt_task_ips_write(struct mu_jw *w, const struct mu_app_task_row *t)
{
    const char *ip = t->ip;
    plug_kv_array(w, "ipAddresses");
    if (ip != NULL && ip[0] != '\0') {
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "ipAddress", ip);
        /* Only IPv6 addresses contain colons. */
        mu_jw_kv_string(w, "protocol", strchr(ip, ':') == NULL ? "IPv4" : "IPv6");
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
}

static void opt_time_write(struct mu_jw *w, const char *key, int64_t wall_ms)
{
    if (wall_ms != 0) {
        mrt_time_write(w, key, wall_ms);
    }
}

void mrt_task_ids_write(struct mu_jw *w, const struct mu_app_task_row *t)
{
    char id[2 * MU_APP_ID_MAX];
    mrt_instance_id(t->id, id, sizeof(id));
    mu_jw_kv_string(w, "taskId", t->id);
    mu_jw_kv_string(w, "instanceId", id);
}

/* Return true if at least one check with this purpose has a result. */
static bool
any_known(const struct mu_app_task_row *t, const struct mu_app *app, uint32_t purpose)
{
    for (size_t i = 0; i < app->checks.count && i < t->check_count; i++) {
        if (app->checks.v[i].purpose == purpose && t->checks[i].is_known) {
            return true;
        }
    }
    return false;
}

/* The load balancer marathon-lb treats a task as dead if `healthCheckResults` has no
 * entry that is alive. If the list is absent, marathon-lb keeps its last verdict. So the
 * list is left out until the first check has a result. After that, every check has an
 * entry, because clients test whether all entries are alive. */
static void health_results_write(struct mu_jw *w, const struct mu_app_task_row *t)
{
    if (t->app == NULL || !any_known(t, t->app, MU_CHECK_HEALTH)) {
        return;
    }
    plug_kv_array(w, "healthCheckResults");
    for (size_t i = 0; i < t->app->checks.count && i < t->check_count; i++) {
        const struct mu_check_result *r = &t->checks[i];
        /* Results of readiness checks are in the app's `readinessCheckResults`. A check
         * that nobody runs is neither alive nor dead. */
        if (t->app->checks.v[i].purpose != MU_CHECK_HEALTH || plug_check_is_left_out(r)) {
            continue;
        }
        mu_jw_object_begin(w);
        mu_jw_kv_bool(w, "alive", r->is_good);
        mu_jw_kv_int(w, "consecutiveFailures", r->failures);
        opt_time_write(w, "firstSuccess", r->first_success_ms);
        opt_time_write(w, "lastSuccess", r->last_success_ms);
        opt_time_write(w, "lastFailure", r->last_failure_ms);
        plug_kv_optional(w, "lastFailureCause", r->cause);
        mrt_task_ids_write(w, t);
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
}

/* The value of the last attempt of the app's `check`. An HTTP request without an answer
 * and a command that has timed out have no value. */
static void check_result_write(struct mu_jw *w, const struct mu_app_task_row *t)
{
    for (size_t i = 0; t->app != NULL && i < t->app->checks.count && i < t->check_count;
         i++) {
        const struct mu_check *c = &t->app->checks.v[i];
        const struct mu_check_result *r = &t->checks[i];
        bool has_value = r->is_good || r->status != 0 || c->protocol == MU_CHECK_TCP;
        if (c->purpose != MU_CHECK_GENERAL || !r->is_known || !has_value) {
            continue;
        }
        plug_kv_object(w, "checkResult");
        if (c->protocol == MU_CHECK_TCP) {
            plug_kv_object(w, "tcp");
            mu_jw_kv_bool(w, "succeeded", r->is_good);
        } else if (c->protocol == MU_CHECK_COMMAND) {
            plug_kv_object(w, "exec");
            mu_jw_kv_int(w, "exitCode", r->status);
        } else {
            plug_kv_object(w, "http");
            mu_jw_kv_int(w, "statusCode", r->status);
        }
        mu_jw_object_end(w);
        mu_jw_object_end(w);
    }
}

void mrt_readiness_write(struct mu_jw *w, const struct mu_app_task_row *t)
{
    for (size_t i = 0; t->app != NULL && i < t->app->checks.count && i < t->check_count;
         i++) {
        const struct mu_check *c = &t->app->checks.v[i];
        const struct mu_check_result *r = &t->checks[i];
        if (c->purpose != MU_CHECK_READINESS) {
            continue;
        }
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "name", c->name);
        mu_jw_kv_string(w, "taskId", t->id);
        mu_jw_kv_bool(w, "ready", r->is_good);
        /* A status below 100 means that no HTTP answer has arrived. */
        if (c->keep_response && r->status >= 100) {
            plug_kv_object(w, "lastResponse");
            mu_jw_kv_int(w, "status", r->status);
            mu_jw_kv_string(w, "contentType",
                            r->content_type == NULL ? "" : r->content_type);
            mu_jw_kv_string(w, "body", r->body == NULL ? "" : r->body);
            mu_jw_object_end(w);
        }
        mu_jw_object_end(w);
    }
}

void mrt_local_volumes_write(struct mu_jw *w, const struct mu_app_task_row *t)
{
    plug_kv_array(w, "localVolumes");
    for (size_t i = 0; t->home != NULL && i < t->home->volume_count; i++) {
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "runSpecId", t->app_id);
        mu_jw_kv_string(w, "containerPath", t->home->volumes[i].container_path);
        mu_jw_kv_string(w, "uuid", t->home->uuid);
        mu_jw_kv_string(w, "persistenceId", t->home->volumes[i].persistence_id);
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
}

void mrt_task_write(struct mu_jw *w, const struct mu_app_task_row *t, bool with_waiting)
{
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "id", t->id);
    mu_jw_kv_string(w, "appId", t->app_id);
    mu_jw_kv_string(w, "slaveId", t->agent_id);
    mu_jw_kv_string(w, "host", t->host);
    mu_jw_kv_string(w, "state", mu_task_state_name((enum mu_task_state)t->state));
    mrt_task_ports_write(w, t);
    if (t->app != NULL) {
        /* marathon-python pairs the elements of `ports` and `servicePorts`. */
        mrt_service_ports_write(w, "servicePorts", t->app);
    }
    mrt_task_ips_write(w, t);
    mrt_time_write(w, "stagedAt", t->staged_ms);
    if (t->started_ms != 0) {
        mrt_time_write(w, "startedAt", t->started_ms);
    } else {
        /* Marathon 0.6 always has this member, so write null until the task runs. */
        mu_jw_key(w, "startedAt");
        mu_jw_null(w);
    }
    mrt_time_write(w, "version", t->version_ms);
    health_results_write(w, t);
    check_result_write(w, t);
    if (t->home != NULL) {
        mrt_local_volumes_write(w, t);
    }
    if (with_waiting && t->waiting_for != NULL) {
        mu_jw_kv_string(w, "waitingFor", t->waiting_for);
    }
    mu_jw_object_end(w);
}
