/* See codec_app.h. A member that is absent or null keeps its value from the base, which
 * is the stored app or the defaults. Any other member replaces the value of the base
 * completely. Members that occur only in answers (tasks, deployments, versionInfo,
 * counts, ...) are ignored, because clients send back what they received. */
#include "definitions/codec_app.h"

#include <stdlib.h>
#include <string.h>

#include <muster/json_writer.h>

#include "apps/app_executor.h"
#include "definitions/app_id.h"
#include "definitions/codec_checks.h"
#include "definitions/codec_constraints.h"
#include "definitions/codec_container.h"
#include "definitions/codec_dependencies.h"
#include "definitions/codec_env.h"
#include "definitions/codec_fetch.h"
#include "definitions/codec_kept.h"
#include "definitions/codec_labels.h"
#include "definitions/codec_networks.h"
#include "definitions/codec_ports.h"
#include "definitions/codec_resources.h"
#include "definitions/codec_roles.h"
#include "definitions/codec_strategies.h"
#include "definitions/json/codec_value.h"
#include "definitions/json/members.h"
#include "definitions/json/problems.h"
#include "definitions/network_forms.h"
#include "definitions/own/codec_lending.h"
#include "definitions/volumes/codec_disks.h"
#include "definitions/volumes/codec_external.h"
#include "kit/json_members.h"

/* ---- reading ---- */

static void take_id(const struct mrt_at *at,
                    const char *path,
                    const char *text,
                    const struct mrt_app_source *source,
                    struct mu_app *app)
{
    char id[MU_APP_ID_MAX];
    if (mrt_app_id_normalise(text, source->group, id, sizeof(id)) < 0) {
        mrt_problem_add(at->problems, MRT_MODEL, path,
                        "must not be longer than %d characters", MU_APP_ID_MAX - 1);
        return;
    }
    /* Set the id even if it turns out to be wrong. The other decoders need it for
     * relative dependencies and for remarks about dropped members (json/problems.h). */
    mu_text_set(&app->id, id);
    /* Marathon's rule: a definition that is sent to /v2/apps/ID may leave out its id, but
     * must not contradict the URL. */
    if (source->id != NULL && strcmp(source->id, id) != 0) {
        mrt_problem_add(at->problems, MRT_MODEL, path,
                        "The id '%s' of the definition is not '%s', which the URL names",
                        id, source->id);
    } else if (source->group != NULL && !mrt_is_below(id, source->group)) {
        mrt_problem_add(at->problems, MRT_MODEL, path, "Identifier is not child of '%s'.",
                        source->group);
    } else {
        mrt_app_id_check(id, path, at->problems);
    }
}

void mrt_id_decode(const struct mrt_at *at,
                   const json_t *body,
                   const struct mrt_app_source *source,
                   struct mu_app *app)
{
    char path[MRT_PATH_MAX];
    mrt_path(at, "id", path);
    const json_t *v = mrt_get(at, body, "id");
    if (json_is_string(v)) {
        take_id(at, path, json_string_value(v), source, app);
    } else if (v != NULL) {
        mrt_problem_add(at->problems, MRT_SHAPE, path, "error.expected.jsstring");
    } else if (source->id != NULL) {
        take_id(at, path, source->id, source, app);
    } else if (app->id == NULL) {
        /* A definition without an id is complete only if the stored app has one. */
        mrt_problem_add(at->problems, MRT_SHAPE, path, "error.path.missing");
    }
}

/* The order matters: first the container, then the kind of network, then the ports, whose
 * form depends on the kind of network. Members that a partial update leaves out keep the
 * stored value, as long as the kind of network stays the same. A container in the request
 * replaces the stored container and its port mappings. */
static void decode_network(const struct mrt_at *at,
                           const json_t *body,
                           const struct mu_app *base,
                           struct mu_app *app)
{
    struct mrt_net n = {.at = at, .base = base, .app = app};
    mrt_container_decode(&n, body);
    mrt_networks_decode(&n, body);
    mrt_ports_decode(&n, body);
    /* An app without a task does not get the default port. */
    if (app->holds_only && json_array_size(mrt_get(at, body, "ports")) == 0 &&
        json_array_size(mrt_get(at, body, "portDefinitions")) == 0 &&
        json_array_size(n.mappings) == 0) {
        mu_app_clear_ports(app);
    }
}

/* The program of an app: the members `cmd`, `args`, `user` and `executor`. */

struct json_t;
struct mrt_at;

static void
command_decode(const struct mrt_at *at, const json_t *body, struct mu_app *app)
{
    bool has_cmd = mrt_read_text(at, body, "cmd", &app->cmd);
    bool has_args = mrt_read_strings(at, body, "args", &app->args);
    if (has_args) {
        app->has_args = true;
    }
    /* An app has either `cmd` or `args`. A partial update that gives one of them removes
     * the other. */
    if (has_cmd && !has_args) {
        app->has_args = false;
        mu_strings_release(&app->args);
    } else if (has_args && !has_cmd) {
        mu_text_set(&app->cmd, NULL);
    }
    mrt_read_user(at, body, &app->user);
}

/* Check the command of the complete definition. Add a problem if it has both `cmd` and
 * `args`, or if `cmd` is empty. A definition without an image must have either `cmd` or
 * `args`. */
static void command_settle(const struct mrt_at *at, const struct mu_app *app)
{
    bool has_cmd = app->cmd != NULL, has_args = app->has_args && app->args.count > 0;
    /* Without a command, the image's own command runs. So an app needs `cmd` or `args`
     * only if it has no image. */
    if ((has_cmd && has_args) || (!has_cmd && !has_args && !app->holds_only &&
                                  !(app->has_container && app->image != NULL))) {
        mrt_problem_add(at->problems, MRT_MODEL, at->path,
                        "AppDefinition must either contain one of 'cmd' or 'args', "
                        "and/or a 'container'.");
    }
    if (has_cmd && app->cmd[0] == '\0') {
        mrt_refuse(at, "cmd", "must not be an empty string");
    }
}

/* Up to this amount, a JSON number keeps all digits, and no sum overflows. */
#define EXECUTOR_MILLI_MAX INT64_C(1000000000000000)

static void decode_executor_path(const struct mrt_at *at, const json_t *body, char **out)
{
    char *path = NULL;
    if (!mrt_read_word(at, body, "executor", &path)) {
        return;
    }
    size_t len = strlen(path);
    if (len == 0 || strcmp(path, "//cmd") == 0) {
        mu_text_set(out, "");
    } else if (strstr(path, "//") != NULL || path[len - 1] == '/') {
        mrt_refuse(at, "executor", "must be the path of a program, \"//cmd\" or \"\"");
    } else {
        mu_text_set(out, path);
    }
    free(path);
}

/* Store all three amounts as plain numbers, because the app scheduler reads them from
 * extra_json when it loads the app. */
static void decode_executor_amounts(const struct mrt_at *at,
                                    const json_t *given,
                                    json_t *kept,
                                    struct mu_app *app)
{
    const struct {
        const char *key;
        int64_t *milli, marathons_default, of_task;
    } amounts[] = {{"cpus", &app->executor_cpus_milli, 100, app->cpus_milli},
                   {"mem", &app->executor_mem_milli, 32000, app->mem_milli},
                   {"disk", &app->executor_disk_milli, 10000, app->disk_milli}};
    char path[MRT_PATH_MAX];
    mrt_path(at, "executorResources", path);
    const struct mrt_at in = {at->problems, path};
    json_t *plain = json_object();
    for (size_t i = 0; i < sizeof(amounts) / sizeof(amounts[0]); i++) {
        int64_t milli = amounts[i].marathons_default;
        mrt_amount_decode(&in, given, amounts[i].key, &milli);
        if (milli > EXECUTOR_MILLI_MAX - amounts[i].of_task) {
            mrt_refuse(&in, amounts[i].key,
                       "must be at most 1000000000000 together with the task's amount");
        }
        *amounts[i].milli = milli;
        (void)json_object_set_new(plain, amounts[i].key,
                                  milli % 1000 == 0 ? json_integer(milli / 1000)
                                                    : json_real((double)milli / 1000));
    }
    (void)json_object_set_new(kept, "executorResources", plain);
    char *text = json_dumps(kept, JSON_COMPACT | JSON_SORT_KEYS);
    mu_text_set(&app->extra_json, text);
    free(text);
}

/* Call this after mrt_kept_decode(), which stores `executorResources`. */
static void
executor_decode(const struct mrt_at *at, const json_t *body, struct mu_app *app)
{
    decode_executor_path(at, body, &app->executor);
    app->executor_cpus_milli = app->executor_mem_milli = app->executor_disk_milli = 0;
    if (!plug_app_has_executor(app) || app->extra_json == NULL) {
        return;
    }
    /* A partial update may add the executor to an app that has the amounts already. */
    json_t *kept = json_loads(app->extra_json, 0, NULL);
    bool is_new = mrt_get(at, body, "executorResources") != NULL;
    const json_t *given = mrt_read_object(at, is_new ? body : kept, "executorResources");
    if (given != NULL) {
        decode_executor_amounts(at, given, kept, app);
    }
    json_decref(kept);
}

static bool has_check_for(const struct mu_app *app, enum mu_check_purpose purpose)
{
    bool has = false;
    for (size_t i = 0; i < app->checks.count; i++) {
        has = has || app->checks.v[i].purpose == purpose;
    }
    return has;
}

/* Refuse each member that cannot take effect together with a custom executor. */
static void executor_settle(const struct mrt_at *at, const struct mu_app *app)
{
    if (!plug_app_has_executor(app)) {
        return;
    }
    /* The agent provides all of these only for a task that has its own container. */
    const struct {
        bool is_used;
        const char *key, *what;
    } members[] = {
        {has_check_for(app, MU_CHECK_HEALTH), "healthChecks", "health checks"},
        {has_check_for(app, MU_CHECK_READINESS), "readinessChecks", "readiness checks"},
        {has_check_for(app, MU_CHECK_GENERAL), "check", "a check"},
        {app->secret_env.count > 0, "env", "secrets in variables"},
        {app->secret_volumes.count > 0, "container/volumes", "secret volumes"},
        {app->externals.count > 0, "container/volumes", "external volumes"},
        {app->pull_secrets.count > 0, "container/docker/pullConfig", "a pullConfig"},
        {app->limits.cpus_milli != 0 || app->limits.mem_milli != 0, "resourceLimits",
         "resource limits"},
    };
    for (size_t i = 0; i < sizeof(members) / sizeof(members[0]); i++) {
        if (members[i].is_used) {
            char path[MRT_PATH_MAX];
            mrt_path(at, members[i].key, path);
            mrt_problem_add(at->problems, MRT_MODEL, path,
                            "An app with a custom 'executor' cannot have %s. Remove one "
                            "of the two.",
                            members[i].what);
        }
    }
}

static void command_write(struct mu_jw *w, const struct mu_app *app)
{
    plug_kv_optional(w, "cmd", app->cmd);
    if (app->has_args) {
        mrt_strings_write(w, "args", &app->args);
    }
    plug_kv_optional(w, "user", app->user);
}

static void executor_write(struct mu_jw *w, const struct mu_app *app)
{
    mu_jw_kv_string(w, "executor", app->executor == NULL ? "" : app->executor);
}

struct mu_app *mrt_app_decode(const struct mrt_at *at,
                              const json_t *body,
                              const struct mrt_app_source *source)
{
    struct mu_app *app =
        source->base != NULL ? mu_app_clone(source->base) : mu_app_create();
    if (!json_is_object(body)) {
        mrt_problem_add(at->problems, MRT_SHAPE, at->path, "error.expected.jsobject");
        return app;
    }
    mrt_id_decode(at, body, source, app);
    mrt_holder_foresee(at, body, source, app);
    command_decode(at, body, app);
    mrt_labels_decode(at, body, app);
    mrt_resources_decode(at, body, app);
    mrt_env_decode(at, body, app);
    mrt_fetch_decode(at, body, app);
    decode_network(at, body, source->base, app);
    mrt_constraints_decode(at, body, app);
    mrt_roles_decode(at, body, app);
    mrt_dependencies_decode(at, body, app);
    mrt_strategies_decode(at, body, app);
    mrt_checks_decode(at, body, app);
    mrt_kept_decode(at, body, app);
    executor_decode(at, body, app);
    mrt_drop(at, body, "storeUrls",
             "has no effect, because Muster has no artifact store. Use 'fetch'.");
    mrt_drop(at, body, "taskRateLimit",
             "has no effect. 'backoffSeconds' slows down tasks that fail.");
    mrt_residency_decode(at, body, app);
    MRT_ALLOW(at, body, "$schema"); /* for editors */
    /* Members of answers. */
    MRT_ALLOW(at, body, "version", "versionInfo", "deployments", "tasks", "tasksStaged",
              "tasksRunning", "tasksHealthy", "tasksUnhealthy", "taskStats", "tasksStats",
              "lastTaskFailure", "readinessCheckResults");
    mrt_disks_default(at, body, source->base, app);
    mrt_external_default(at, body, source->base, app);
    /* This call comes last, because its defaults are the strictest. */
    mrt_single_instance_default(at, body, app);
    /* The settle functions compare members with each other. That makes no sense if a
     * member could not be read. The functions check the merged app, because Marathon also
     * validates a partial update together with the stored definition. */
    if (!mrt_problems_shape(at->problems)) {
        command_settle(at, app);
        executor_settle(at, app);
        mrt_external_settle(at, app);
        mrt_single_instance_settle(at, app);
        mrt_disks_settle(at, app);
        mrt_resources_settle(at, app);
        mrt_env_settle(at, app);
        mrt_checks_settle(at, app);
        mrt_roles_settle(at, source->scheduler_role, app);
    }
    return app;
}

/* ---- writing ---- */

static void version_write(struct mu_jw *w, const struct mu_app *app)
{
    mrt_time_write(w, "version", app->version_ms);
    plug_kv_object(w, "versionInfo");
    mrt_time_write(w, "lastScalingAt", app->last_scaling_ms);
    mrt_time_write(w, "lastConfigChangeAt", app->last_config_ms);
    mu_jw_object_end(w);
}

void mrt_definition_write(struct mu_jw *w, const struct mu_app *app)
{
    mu_jw_kv_string(w, "id", app->id);
    command_write(w, app);
    mrt_env_write(w, app);
    mrt_resources_write(w, app);
    executor_write(w, app);
    mrt_constraints_write(w, app);
    mrt_fetch_write(w, app);
    mrt_container_write(w, app);
    mrt_residency_write(w, app);
    mrt_networks_write(w, app);
    mrt_ports_write(w, app);
    mrt_dependencies_write(w, app);
    if (app->checks.count == 0 || app->checks.v[0].purpose != MU_CHECK_HEALTH) {
        /* Many clients read this member without checking that it exists. */
        plug_kv_array(w, "healthChecks");
        mu_jw_array_end(w);
    }
    /* The core writes the checks, `secrets` and `resourceLimits`, because it stores them
     * in the same form. */
    mu_app_write_parts(w, app);
    mrt_labels_write(w, app);
    mrt_roles_write(w, app);
    mrt_strategies_write(w, app);
    version_write(w, app);
    mrt_kept_write(w, app->extra_json);
}
