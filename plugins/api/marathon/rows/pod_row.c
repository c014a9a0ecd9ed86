/* See pod_row.h. */
#include "rows/pod_row.h"

#include <stdio.h>
#include <sys/wait.h>

#include <muster/time.h>

#include "definitions/codec_pod.h"
#include "definitions/codec_pod_endpoints.h"
#include "definitions/json/members.h"
#include "definitions/own/codec_own.h"
#include "kit/json_members.h"
#include "rows/task_row.h"

void mrt_pod_write(struct mu_jw *w, const struct mu_app *pod, bool own_members)
{
    mu_jw_object_begin(w);
    mrt_pod_definition_write(w, pod);
    if (own_members) {
        mrt_own_write(w, pod);
    }
    mu_jw_object_end(w);
}

/* ---- containers ---- */

static void resources_write(struct mu_jw *w,
                            int64_t cpus_milli,
                            int64_t mem_milli,
                            int64_t disk_milli,
                            uint32_t gpus)
{
    plug_kv_object(w, "resources");
    mu_jw_kv_milli(w, "cpus", cpus_milli);
    mu_jw_kv_milli(w, "mem", mem_milli);
    mu_jw_kv_milli(w, "disk", disk_milli);
    mu_jw_kv_int(w, "gpus", gpus);
    mu_jw_object_end(w);
}

/* Marathon writes two times for everything: the last change (lastChanged) and the last
 * status update (lastUpdated). The core keeps only the time of the last change, so both
 * members have that value. */
static void times_write(struct mu_jw *w, int64_t wall_ms)
{
    mrt_time_write(w, "lastUpdated", wall_ms);
    mrt_time_write(w, "lastChanged", wall_ms);
}

/* Convert an endpoint's index in the pod to its index in the instance's list of ports.
 * That list contains only the endpoints that have a host port. */
static size_t port_index(const struct mu_app *pod, size_t endpoint)
{
    size_t index = 0;
    for (size_t i = 0; i < endpoint; i++) {
        index += mrt_endpoint_at(pod, i).has_host_port;
    }
    return index;
}

/* first: the index of the container's first endpoint among the endpoints of the pod. */
static void endpoints_write(struct mu_jw *w,
                            const struct mu_app_task_row *t,
                            const struct mu_container_row *c,
                            size_t first)
{
    plug_kv_array(w, "endpoints");
    for (size_t i = first; i < first + c->definition->endpoint_count; i++) {
        if (i >= mrt_endpoint_count(t->app)) {
            break;
        }
        struct mrt_endpoint e = mrt_endpoint_at(t->app, i);
        size_t port = port_index(t->app, i);
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "name", e.name);
        if (e.has_host_port && port < t->port_count) {
            mu_jw_kv_int(w, "allocatedHostPort", t->ports[port]);
        }
        if (c->has_healthy) {
            mu_jw_kv_bool(w, "healthy", c->healthy);
        }
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
}

static void conditions_write(struct mu_jw *w, const struct mu_container_row *c)
{
    plug_kv_array(w, "conditions");
    if (c->has_healthy) {
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "name", "healthy");
        mu_jw_kv_string(w, "value", c->healthy ? "true" : "false");
        times_write(w, c->since_ms);
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
}

static void termination_write(struct mu_jw *w, const struct mu_container_row *c)
{
    int status = c->exit_status;
    if (!mu_task_state_is_terminal((enum mu_task_state)c->state)) {
        return;
    }
    plug_kv_object(w, "termination");
    if (c->has_exited) {
        /* Report a signal as 128 plus its number, as a shell does. */
        mu_jw_kv_int(w, "exitCode",
                     WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status));
    }
    mu_jw_kv_string(w, "message", c->message == NULL ? "" : c->message);
    mu_jw_object_end(w);
}

static void container_write(struct mu_jw *w,
                            const struct mu_app_task_row *t,
                            const struct mu_container_row *c,
                            size_t first)
{
    const struct mu_pod_container *d = c->definition;
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "name", d->name);
    mu_jw_kv_string(w, "status", mu_task_state_name((enum mu_task_state)c->state));
    mrt_time_write(w, "statusSince", c->since_ms);
    conditions_write(w, c);
    mu_jw_kv_string(w, "containerId", c->task_id);
    endpoints_write(w, t, c, first);
    resources_write(w, d->cpus_milli, d->mem_milli, d->disk_milli, d->gpus);
    termination_write(w, c);
    plug_kv_nonempty(w, "message", c->message);
    times_write(w, c->since_ms);
    mu_jw_object_end(w);
}

static void containers_write(struct mu_jw *w, const struct mu_app_task_row *t)
{
    /* The pod's id may have belonged to an app before. A task of that app has no
     * containers. */
    const struct mu_pod *pod = t->app == NULL ? NULL : t->app->pod;
    size_t first = 0, next = 0;
    plug_kv_array(w, "containers");
    /* t->containers has the same order as the definition, but some containers may be
     * missing from it. */
    for (size_t i = 0; pod != NULL && i < pod->container_count; i++) {
        const struct mu_pod_container *d = &pod->containers[i];
        if (next < t->container_count && t->containers[next].definition == d) {
            container_write(w, t, &t->containers[next], first);
            next++;
        }
        first += d->endpoint_count;
    }
    mu_jw_array_end(w);
}

/* ---- instances ---- */

static const char stable[] = "STABLE";

/* Marathon's status of an instance. A running instance is stable as soon as all its
 * checks succeed. */
static const char *instance_status(const struct mu_app_task_row *t)
{
    bool is_checked = t->app != NULL && t->app->checks.count > 0;
    if (t->state == MU_TASK_STAGING || t->state == MU_TASK_STARTING) {
        return "STAGING";
    }
    if (t->state == MU_TASK_RUNNING && !t->has_healthy) {
        return is_checked ? "STAGING" : stable;
    }
    if (t->state == MU_TASK_RUNNING) {
        return t->healthy ? stable : "DEGRADED";
    }
    return t->state == MU_TASK_UNREACHABLE ? "DEGRADED" : "TERMINAL";
}

static int64_t changed_at(const struct mu_app_task_row *t)
{
    int64_t latest = t->started_ms > t->staged_ms ? t->started_ms : t->staged_ms;
    for (size_t i = 0; i < t->container_count; i++) {
        latest = t->containers[i].since_ms > latest ? t->containers[i].since_ms : latest;
    }
    return latest;
}

static void networks_write(struct mu_jw *w, const struct mu_app_task_row *t)
{
    plug_kv_array(w, "networks");
    if (t->ip != NULL && t->ip[0] != '\0') {
        mu_jw_object_begin(w);
        if (t->app != NULL && t->app->network_names.count > 0) {
            mu_jw_kv_string(w, "name", t->app->network_names.v[0]);
        }
        plug_kv_array(w, "addresses");
        mu_jw_string(w, t->ip);
        mu_jw_array_end(w);
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
}

static void reference_write(struct mu_jw *w, const struct mu_app_task_row *t)
{
    char version[MU_TIME_TEXT], text[MU_APP_ID_MAX + MU_TIME_TEXT + 32];
    mu_time_format(t->version_ms, version);
    (void)snprintf(text, sizeof(text), "/v2/pods%s::versions/%s", t->app_id, version);
    mu_jw_kv_string(w, "specReference", text);
}

void mrt_pod_instance_write(struct mu_jw *w,
                            const struct mu_app_task_row *t,
                            struct mrt_pod_tally *tally)
{
    const char *status = instance_status(t);
    int64_t changed_ms = changed_at(t);
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "id", t->id);
    mu_jw_kv_string(w, "status", status);
    mrt_time_write(w, "statusSince", changed_ms);
    plug_kv_array(w, "conditions");
    mu_jw_array_end(w);
    mu_jw_kv_string(w, "agentHostname", t->host);
    mu_jw_kv_string(w, "agentId", t->agent_id);
    if (t->app != NULL) {
        resources_write(w, t->app->cpus_milli, t->app->mem_milli, t->app->disk_milli,
                        t->app->gpus);
    }
    networks_write(w, t);
    containers_write(w, t);
    reference_write(w, t);
    mrt_local_volumes_write(w, t);
    plug_kv_optional(w, "message", t->waiting_for);
    times_write(w, changed_ms);
    mu_jw_object_end(w);
    if (tally != NULL) {
        tally->stable += status == stable;
        tally->changed_ms =
            changed_ms > tally->changed_ms ? changed_ms : tally->changed_ms;
    }
}

/* ---- pods ---- */

static void history_write(struct mu_jw *w, const struct mu_task_failure *f)
{
    plug_kv_array(w, "terminationHistory");
    if (f != NULL) {
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "instanceID", f->task_id);
        mrt_time_write(w, "terminatedAt", f->wall_ms);
        mu_jw_kv_string(w, "message", f->message == NULL ? "" : f->message);
        plug_kv_array(w, "containers");
        mu_jw_array_end(w);
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
}

void mrt_pod_status_begin(struct mu_jw *w,
                          const struct mu_app *pod,
                          bool own_members,
                          struct mrt_pod_tally *out_tally)
{
    *out_tally = (struct mrt_pod_tally){.changed_ms = pod->version_ms};
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "id", pod->id);
    mu_jw_key(w, "spec");
    mrt_pod_write(w, pod, own_members);
    plug_kv_array(w, "instances");
}

void mrt_pod_status_end(struct mu_jw *w,
                        const struct mu_app *pod,
                        const struct mu_task_failure *failure,
                        const struct mrt_pod_tally *tally)
{
    mu_jw_array_end(w);
    /* The pod's status is computed from its instances, so it is written after them. */
    mu_jw_kv_string(w, "status", tally->stable >= pod->instances ? "STABLE" : "DEGRADED");
    mrt_time_write(w, "statusSince", tally->changed_ms);
    history_write(w, failure);
    times_write(w, tally->changed_ms);
    mu_jw_object_end(w);
}
