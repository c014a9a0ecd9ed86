/* See codec_pod_container.h.
 *
 * A command has one of three forms, which struct mu_command describes: a line for a
 * shell, a program with arguments, and arguments for the entrypoint of the image. */
#include "definitions/codec_pod_container.h"

#include <string.h>

#include <muster/json_writer.h>

#include "definitions/codec_env.h"
#include "definitions/codec_fetch.h"
#include "definitions/codec_kept.h"
#include "definitions/codec_linux.h"
#include "definitions/codec_pod_endpoints.h"
#include "definitions/codec_pod_volumes.h"
#include "definitions/codec_resources.h"
#include "definitions/json/codec_value.h"
#include "definitions/json/members.h"
#include "definitions/json/problems.h"
#include "definitions/own/codec_own.h"
#include "kit/json_members.h"

/* ---- reading ---- */

/* Return the object in the member key, and write the JSON path of that object to path. */
static json_t *
enter(const struct mrt_at *at, const json_t *o, const char *key, char *path)
{
    mrt_path(at, key, path);
    return mrt_read_object(at, o, key);
}

static void decode_image(const struct mrt_at *at,
                         const json_t *o,
                         struct mu_app *pod,
                         struct mu_pod_container *c)
{
    static const char *const kinds[] = {"DOCKER", NULL};
    char path[MRT_PATH_MAX];
    json_t *image = enter(at, o, "image", path);
    const struct mrt_at in = {at->problems, path};
    mrt_refuse_build(at, o);
    if (image == NULL) {
        return;
    }
    (void)mrt_read_enum(&in, image, "kind", kinds);
    if (!mrt_read_word(&in, image, "id", &c->image) || c->image[0] == '\0') {
        mrt_refuse(&in, "id", "must not be empty");
    }
    (void)mrt_read_bool(&in, image, "forcePull", &c->force_pull);
    mrt_pull_config_decode(&in, image, c->name, pod);
}

/* Call this after decode_image(), because the meaning of `exec` depends on the image. */
static void
decode_exec(const struct mrt_at *at, const json_t *o, struct mu_pod_container *c)
{
    char exec_path[MRT_PATH_MAX], path[MRT_PATH_MAX];
    json_t *exec = enter(at, o, "exec", exec_path);
    const struct mrt_at outer = {at->problems, exec_path};
    json_t *command = enter(&outer, exec, "command", path);
    const struct mrt_at in = {at->problems, path};
    bool overrides = false;
    (void)mrt_read_bool(&outer, exec, "overrideEntrypoint", &overrides);
    if (command == NULL && c->image == NULL) {
        mrt_refuse(at, "exec", "a container must have a command, an image, or both");
    } else if (mrt_read_text(&in, command, "shell", &c->command.value)) {
        c->command.has_value = c->command.shell = true;
        mrt_drop(&in, command, "argv", "has no effect beside 'shell'.");
    } else if (mrt_read_strings(&in, command, "argv", &c->command.args) &&
               c->command.args.count > 0 && (c->image == NULL || overrides)) {
        c->command.has_value = true;
        mu_text_set(&c->command.value, c->command.args.v[0]);
    }
    bool is_empty = c->command.value == NULL ? c->command.args.count == 0
                                             : c->command.value[0] == '\0';
    if (command != NULL && is_empty) {
        mrt_refuse(&outer, "command", "'shell' or 'argv' must not be empty");
    }
}

static void
decode_resources(const struct mrt_at *at, const json_t *o, struct mu_pod_container *c)
{
    char path[MRT_PATH_MAX];
    int64_t gpus;
    json_t *r = enter(at, o, "resources", path);
    const struct mrt_at in = {at->problems, path};
    /* Marathon has no defaults for `cpus` and `mem`. */
    c->cpus_milli = c->mem_milli = -1;
    mrt_amount_decode(&in, r, "cpus", &c->cpus_milli);
    mrt_amount_decode(&in, r, "mem", &c->mem_milli);
    mrt_amount_decode(&in, r, "disk", &c->disk_milli);
    if (mrt_read_int(&in, r, "gpus", 0, MRT_INSTANCES_MAX, &gpus)) {
        c->gpus = (uint32_t)gpus;
    }
    for (int i = 0; i < 2; i++) {
        const char *key = i == 0 ? "cpus" : "mem";
        if (mrt_get(at, r, key) == NULL) {
            char missing[MRT_PATH_MAX];
            mrt_path(&in, key, missing);
            mrt_problem_add(at->problems, MRT_SHAPE, missing, "error.path.missing");
        }
    }
    mrt_limits_decode(at, o, &c->limits);
}

static void
decode_lifecycle(const struct mrt_at *at, const json_t *o, struct mu_pod_container *c)
{
    char path[MRT_PATH_MAX];
    int64_t ms = -1;
    json_t *lifecycle = enter(at, o, "lifecycle", path);
    const struct mrt_at in = {at->problems, path};
    /* mrt_amount_decode() returns thousandths, so it converts seconds to ms. */
    mrt_amount_decode(&in, lifecycle, "killGracePeriodSeconds", &ms);
    c->has_kill_grace = ms >= 0;
    c->kill_grace_ms = ms >= 0 ? (uint64_t)ms : 0;
}

void mrt_pod_container_decode(const struct mrt_at *at,
                              const json_t *o,
                              struct mu_app *pod)
{
    static const char *const kept[] = {"tty", NULL};
    struct mu_pod_container *c = mu_app_add_container(pod);
    size_t first = mrt_endpoint_count(pod);
    (void)mrt_read_name(at, o, "name", &c->name);
    decode_image(at, o, pod, c);
    decode_exec(at, o, c);
    decode_resources(at, o, c);
    mrt_read_user(at, o, &c->command.user);
    mrt_variables_decode(at, o, "environment", &c->command.env, &c->secret_env);
    mrt_artifacts_decode(at, o, "artifacts", &c->command.uris);
    (void)mrt_read_pairs(at, o, "labels", &c->labels);
    mrt_endpoints_decode(at, o, pod, c);
    mrt_container_check_decode(at, o, pod, first, c);
    mrt_pod_mounts_decode(at, o, pod, c);
    decode_lifecycle(at, o, c);
    mrt_linux_decode(at, o, c->name != NULL ? c->name : "", pod);
    mrt_keep(at, o, kept, &c->extra_json);
    mrt_drop(at, o, "check", "has no effect in a pod. Use 'healthCheck'.");
}

void mrt_pod_containers_settle(const struct mrt_at *at, const struct mu_app *app)
{
    const struct mu_pod *pod = app->pod;
    for (size_t i = 0; i < pod->container_count; i++) {
        const struct mu_pod_container *c = &pod->containers[i];
        char path[MRT_PATH_MAX];
        mrt_path_index(at, "containers", i, path);
        const struct mrt_at in = {at->problems, path};
        mrt_limits_settle(&in, &c->limits, c->cpus_milli, c->mem_milli);
        mrt_variables_settle(&in, "environment", &c->command.env, &c->secret_env,
                             &app->secrets);
        mrt_pull_config_settle(&in, "image/pullConfig", c->name, app);
        for (size_t k = 0; k < i; k++) {
            if (strcmp(pod->containers[k].name, c->name) == 0) {
                mrt_refuse(&in, "name", "Container names must be unique");
            }
        }
    }
}

/* ---- writing ---- */

static void exec_write(struct mu_jw *w, const struct mu_pod_container *c)
{
    const struct mu_command *command = &c->command;
    if (!command->shell && command->args.count == 0) {
        return; /* the image's own command */
    }
    plug_kv_object(w, "exec");
    plug_kv_object(w, "command");
    if (command->shell) {
        mu_jw_kv_string(w, "shell", command->value);
    } else {
        mrt_strings_write(w, "argv", &command->args);
    }
    mu_jw_object_end(w);
    if (c->image != NULL && !command->shell) {
        mu_jw_kv_bool(w, "overrideEntrypoint", command->has_value);
    }
    mu_jw_object_end(w);
}

static void
image_write(struct mu_jw *w, const struct mu_pod_container *c, const struct mu_app *pod)
{
    if (c->image == NULL) {
        return;
    }
    plug_kv_object(w, "image");
    mu_jw_kv_string(w, "kind", "DOCKER");
    mu_jw_kv_string(w, "id", c->image);
    mu_jw_kv_bool(w, "forcePull", c->force_pull);
    mrt_pull_config_write(w, c->name, pod);
    mu_jw_object_end(w);
}

static void resources_write(struct mu_jw *w, const struct mu_pod_container *c)
{
    /* The core writes `resourceLimits` of apps, and a container's limits have the same
     * JSON form. All other members of this temporary app are empty, so
     * mu_app_write_parts() writes nothing else. */
    const struct mu_app limits = {.limits = c->limits};
    plug_kv_object(w, "resources");
    mu_jw_kv_milli(w, "cpus", c->cpus_milli);
    mu_jw_kv_milli(w, "mem", c->mem_milli);
    mu_jw_kv_milli(w, "disk", c->disk_milli);
    mu_jw_kv_int(w, "gpus", c->gpus);
    mu_jw_object_end(w);
    mu_app_write_parts(w, &limits);
}

void mrt_pod_container_write(struct mu_jw *w,
                             const struct mu_pod_container *c,
                             const struct mu_app *pod,
                             size_t first)
{
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "name", c->name);
    exec_write(w, c);
    resources_write(w, c);
    mrt_endpoints_write(w, c, pod, first);
    image_write(w, c, pod);
    mrt_variables_write(w, "environment", &c->command.env, &c->secret_env);
    plug_kv_optional(w, "user", c->command.user);
    mrt_container_check_write(w, c, pod, first);
    mrt_pod_mounts_write(w, c);
    mrt_artifacts_write(w, "artifacts", &c->command.uris);
    mrt_pairs_write(w, "labels", &c->labels);
    if (c->has_kill_grace) {
        plug_kv_object(w, "lifecycle");
        mu_jw_kv_milli(w, "killGracePeriodSeconds", (int64_t)c->kill_grace_ms);
        mu_jw_object_end(w);
    }
    mrt_linux_write(w, c->name, pod);
    mrt_kept_write(w, c->extra_json);
    mu_jw_object_end(w);
}
