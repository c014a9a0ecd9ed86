/* See codec_pod.h. */
#include "definitions/codec_pod.h"

#include <string.h>

#include <muster/json_writer.h>

#include "definitions/codec_app.h"
#include "definitions/codec_env.h"
#include "definitions/codec_kept.h"
#include "definitions/codec_labels.h"
#include "definitions/codec_linux.h"
#include "definitions/codec_networks.h"
#include "definitions/codec_pod_container.h"
#include "definitions/codec_pod_scheduling.h"
#include "definitions/codec_pod_volumes.h"
#include "definitions/codec_resources.h"
#include "definitions/codec_roles.h"
#include "definitions/json/codec_value.h"
#include "definitions/json/members.h"
#include "definitions/json/problems.h"
#include "definitions/network_forms.h"
#include "definitions/volumes/codec_disks.h"
#include "kit/json_members.h"

enum { CONTAINERS_MAX = 64 };

/* ---- reading ---- */

static void
decode_executor(const struct mrt_at *at, const json_t *body, struct mu_app *app)
{
    struct mu_pod *pod = app->pod;
    json_t *o = mrt_read_object(at, body, "executorResources");
    if (pod == NULL) {
        return; /* decode_containers() has reported the missing containers */
    }
    char path[MRT_PATH_MAX];
    mrt_path(at, "executorResources", path);
    const struct mrt_at in = {at->problems, path};
    /* These are Marathon's defaults. */
    pod->executor_cpus_milli = 100;
    pod->executor_mem_milli = 32000;
    pod->executor_disk_milli = 10000;
    mrt_amount_decode(&in, o, "cpus", &pod->executor_cpus_milli);
    mrt_amount_decode(&in, o, "mem", &pod->executor_mem_milli);
    mrt_amount_decode(&in, o, "disk", &pod->executor_disk_milli);
}

static void
decode_containers(const struct mrt_at *at, const json_t *body, struct mu_app *pod)
{
    const json_t *list = mrt_read_array(at, body, "containers");
    size_t i;
    json_t *e;
    if (mrt_get(at, body, "containers") == NULL) {
        char path[MRT_PATH_MAX];
        mrt_path(at, "containers", path);
        mrt_problem_add(at->problems, MRT_SHAPE, path, "error.path.missing");
        return;
    }
    if (json_array_size(list) == 0 || json_array_size(list) > CONTAINERS_MAX) {
        mrt_refuse(at, "containers", "a pod must have 1 to 64 containers");
        return;
    }
    json_array_foreach (list, i, e) {
        char path[MRT_PATH_MAX];
        mrt_path_index(at, "containers", i, path);
        const struct mrt_at in = {at->problems, path};
        if (json_is_object(e)) {
            mrt_pod_container_decode(&in, e, pod);
        } else {
            mrt_problem_add(at->problems, MRT_SHAPE, path, "error.expected.jsobject");
        }
    }
}

static void
decode_members(const struct mrt_at *at, const json_t *body, struct mu_app *pod)
{
    static const char *const kept[] = {"legacySharedCgroups", NULL};
    struct mrt_net net = {.at = at, .app = pod, .is_pod = true};
    mrt_read_user(at, body, &pod->user);
    mrt_labels_decode(at, body, pod);
    mrt_variables_decode(at, body, "environment", &pod->env, &pod->secret_env);
    mrt_secrets_decode(at, body, pod);
    /* The containers' endpoints depend on the kind of network, and their mounts depend on
     * the volumes. So read the networks and the volumes before the containers. */
    mrt_networks_decode(&net, body);
    mrt_pod_volumes_decode(at, body, pod);
    decode_containers(at, body, pod);
    decode_executor(at, body, pod);
    mrt_pod_scheduling_decode(at, body, pod);
    mrt_roles_decode(at, body, pod);
    mrt_linux_decode(at, body, NULL, pod);
    mrt_keep(at, body, kept, &pod->extra_json);
    MRT_ALLOW(at, body, "version", "$schema");
}

/* Add up what all containers and the executor need. */
static void sum_resources(const struct mrt_at *at, struct mu_app *app)
{
    const struct mu_pod *pod = app->pod;
    bool is_too_much = false;
    app->cpus_milli = pod->executor_cpus_milli;
    app->mem_milli = pod->executor_mem_milli;
    app->disk_milli = pod->executor_disk_milli;
    app->gpus = 0;
    for (size_t i = 0; i < pod->container_count; i++) {
        const struct mu_pod_container *c = &pod->containers[i];
        is_too_much |=
            __builtin_add_overflow(app->cpus_milli, c->cpus_milli, &app->cpus_milli);
        is_too_much |=
            __builtin_add_overflow(app->mem_milli, c->mem_milli, &app->mem_milli);
        is_too_much |=
            __builtin_add_overflow(app->disk_milli, c->disk_milli, &app->disk_milli);
        app->gpus += c->gpus; /* cannot overflow: at most 64 times a million */
    }
    if (is_too_much) {
        mrt_refuse(at, "containers", "the resources of all containers are too large");
    }
}

struct mu_app *mrt_pod_decode(const struct mrt_at *at,
                              const json_t *body,
                              const struct mrt_app_source *source)
{
    struct mu_app *app = mu_app_create();
    if (!json_is_object(body)) {
        mrt_problem_add(at->problems, MRT_SHAPE, at->path, "error.expected.jsobject");
        return app;
    }
    mrt_id_decode(at, body, source, app);
    decode_members(at, body, app);
    if (app->pod != NULL && !mrt_problems_shape(at->problems)) {
        mrt_variables_settle(at, "environment", &app->env, &app->secret_env,
                             &app->secrets);
        mrt_secret_volumes_settle(at, "volumes", app);
        mrt_pod_containers_settle(at, app);
        mrt_disks_settle(at, app);
        mrt_roles_settle(at, source->scheduler_role, app);
        sum_resources(at, app);
    }
    return app;
}

/* ---- writing ---- */

static void executor_write(struct mu_jw *w, const struct mu_pod *pod)
{
    plug_kv_object(w, "executorResources");
    mu_jw_kv_milli(w, "cpus", pod->executor_cpus_milli);
    mu_jw_kv_milli(w, "mem", pod->executor_mem_milli);
    mu_jw_kv_milli(w, "disk", pod->executor_disk_milli);
    mu_jw_object_end(w);
}

/* mu_app_write_parts() writes `secrets` together with the checks. In a pod, the checks
 * are written inside the containers. So pass a temporary app that has only the
 * secrets. */
static void secrets_write(struct mu_jw *w, const struct mu_app *app)
{
    const struct mu_app secrets = {.secrets = app->secrets};
    mu_app_write_parts(w, &secrets);
}

void mrt_pod_definition_write(struct mu_jw *w, const struct mu_app *app)
{
    size_t endpoint = 0;
    mu_jw_kv_string(w, "id", app->id);
    mrt_time_write(w, "version", app->version_ms);
    mrt_labels_write(w, app);
    plug_kv_optional(w, "user", app->user);
    mrt_variables_write(w, "environment", &app->env, &app->secret_env);
    secrets_write(w, app);
    plug_kv_array(w, "containers");
    for (size_t i = 0; i < app->pod->container_count; i++) {
        const struct mu_pod_container *c = &app->pod->containers[i];
        mrt_pod_container_write(w, c, app, endpoint);
        endpoint += c->endpoint_count;
    }
    mu_jw_array_end(w);
    mrt_pod_volumes_write(w, app);
    mrt_networks_write(w, app);
    mrt_pod_scheduling_write(w, app);
    executor_write(w, app->pod);
    plug_kv_optional(w, "role", app->role);
    mrt_linux_write(w, NULL, app);
    mrt_kept_write(w, app->extra_json);
}
