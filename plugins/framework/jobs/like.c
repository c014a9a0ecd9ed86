/* See like.h. */
#include "like.h"

#include <string.h>

#include "apps/app_network.h"
#include "base/alloc.h"
#include "base/map.h"
#include "containers/docker_options.h"
#include "containers/images/pins.h"
#include "jobs/job.h"

/* The job and the app may have the same name for different secrets. So the app's names
 * get a prefix that no valid definition has. */
static char *app_secret_name(const char *name)
{
    return mu_xasprintf("\001%s", name);
}

static void add_secret_use(struct mu_pairs *uses, const struct mu_pair *use)
{
    mu_auto_free char *name = app_secret_name(use->value);
    mu_pairs_add(uses, use->key, name);
}

static void note_keys(struct mu_map *own, const struct mu_pairs *pairs)
{
    for (size_t i = 0; i < pairs->count; i++) {
        mu_map_put(own, pairs->v[i].key, own);
    }
}

static void merge_variables(struct mu_app *task, const struct mu_app *app)
{
    struct mu_map own = {0};
    note_keys(&own, &task->env);
    note_keys(&own, &task->secret_env);
    for (size_t i = 0; i < app->env.count; i++) {
        if (mu_map_get(&own, app->env.v[i].key) == NULL) {
            mu_pairs_add(&task->env, app->env.v[i].key, app->env.v[i].value);
        }
    }
    for (size_t i = 0; i < app->secret_env.count; i++) {
        if (mu_map_get(&own, app->secret_env.v[i].key) == NULL) {
            add_secret_use(&task->secret_env, &app->secret_env.v[i]);
        }
    }
    mu_map_release(&own);
}

/* A path in the container holds one thing, so the job's own thing hides the app's. */
static void merge_paths(struct mu_app *task, const struct mu_app *app, bool has_volumes)
{
    struct mu_map own = {0};
    note_keys(&own, &task->secret_volumes);
    for (size_t i = 0; i < task->files.count; i++) {
        mu_map_put(&own, task->files.v[i].path, &own);
    }
    for (size_t i = 0; i < task->volumes.count; i++) {
        mu_map_put(&own, task->volumes.v[i].container_path, &own);
    }
    for (size_t i = 0; i < app->secret_volumes.count; i++) {
        if (mu_map_get(&own, app->secret_volumes.v[i].key) == NULL) {
            add_secret_use(&task->secret_volumes, &app->secret_volumes.v[i]);
        }
    }
    for (size_t i = 0; i < app->files.count; i++) {
        if (mu_map_get(&own, app->files.v[i].path) == NULL) {
            mu_files_append(&task->files,
                            &(struct mu_files){.v = &app->files.v[i], .count = 1});
        }
    }
    for (size_t i = 0; has_volumes && i < app->volumes.count; i++) {
        const struct mu_volume *v = &app->volumes.v[i];
        if (v->host_path != NULL && v->host_path[0] != '/' &&
            mu_map_get(&own, v->container_path) == NULL) {
            (void)mu_volumes_add(&task->volumes, v->container_path, v->host_path,
                                 v->read_only);
        }
    }
    mu_map_release(&own);
    for (size_t i = 0; has_volumes && i < app->borrows.count; i++) {
        if (mu_pairs_get(&task->borrows, app->borrows.v[i].key) == NULL) {
            mu_pairs_add(&task->borrows, app->borrows.v[i].key, app->borrows.v[i].value);
        }
    }
}

/* These parameters of Docker say how the image's programs start. Others, such as `name`
 * or `publish`, would collide with the app's instances. */
static bool belongs_to_image(const char *parameter)
{
    static const char *const names[] = {"entrypoint", "env", "user", "workdir"};
    for (size_t i = 0; i < MU_COUNT_OF(names); i++) {
        if (strcmp(parameter, names[i]) == 0) {
            return true;
        }
    }
    return false;
}

static void merge_program(struct mu_app *task, const struct mu_app *app)
{
    if (app->image != NULL) {
        task->has_container = true;
        task->container_type = app->container_type;
        const struct plug_image image = plug_image_at(app, 0);
        task->image = plug_image_task_name(&image);
        task->force_pull = plug_image_is_forced(&image);
    }
    /* The app does not let its image choose the user, so the job must not either. */
    if (app->container_type == MU_CONTAINER_DOCKER &&
        plug_job_gets_colon(task->user, app->user)) {
        mu_auto_free char *user = mu_xasprintf("%s:", task->user);
        mu_text_set(&task->user, user);
    }
    for (size_t i = 0; i < app->pull_secrets.count; i++) {
        add_secret_use(&task->pull_secrets, &app->pull_secrets.v[i]);
    }
    for (size_t i = 0; i < app->parameters.count; i++) {
        const struct mu_pair *p = &app->parameters.v[i];
        if (belongs_to_image(p->key)) {
            mu_pairs_add(&task->parameters, p->key, p->value);
        }
    }
    /* An app without an image gets its programs as downloads. */
    if (task->fetch.count == 0) {
        mu_uris_copy(&task->fetch, &app->fetch);
    }
    if (task->cmd == NULL && !task->has_args) {
        task->cmd = mu_xstrdup(app->cmd);
        task->has_args = app->has_args;
        mu_strings_copy(&task->args, &app->args);
    }
}

/* The app's program, such as a JVM, would be killed with less than the app has. */
static void merge_memory(struct mu_app *task, const struct mu_app *app)
{
    int64_t limit_milli = app->limits.mem_milli;
    task->mem_milli =
        app->mem_milli > JOB_USUAL_MEM_MILLI ? app->mem_milli : JOB_USUAL_MEM_MILLI;
    if (limit_milli == MU_UNLIMITED || limit_milli > task->mem_milli) {
        task->limits.mem_milli = limit_milli;
    }
}

bool like_join_network(struct mu_app *task, const struct mu_app *app)
{
    if (app->is_private && task->network_mode == MU_APP_NET_HOST &&
        plug_network_option(&task->parameters) == NULL) {
        task->is_private = true;
        task->network_mode = MU_APP_NET_CONTAINER;
        mu_strings_copy(&task->network_names, &app->network_names);
        /* Only a container can have a network of its own. */
        if (!task->has_container) {
            task->has_container = true;
            task->container_type = MU_CONTAINER_MESOS;
        }
    }
    bool are_both = app->is_private && task->is_private;
    if (are_both && task->segments.count + task->shared_networks.count == 0) {
        mu_strings_copy(&task->shared_networks, &app->shared_networks);
    }
    if (are_both && task->segments.count == 0) {
        mu_pairs_copy(&task->segments, &app->segments);
    }
    return are_both;
}

void like_merge(struct mu_app *task, const struct mu_app *app, bool has_volumes)
{
    if (task->mem_milli == 0) {
        merge_memory(task, app);
    }
    if (task->image == NULL) {
        merge_program(task, app);
    }
    if (task->user == NULL) {
        task->user = mu_xstrdup(app->user);
    }
    for (size_t i = 0; i < app->secrets.count; i++) {
        mu_auto_free char *name = app_secret_name(app->secrets.v[i].key);
        mu_pairs_add(&task->secrets, name, app->secrets.v[i].value);
    }
    merge_variables(task, app);
    merge_paths(task, app, has_volumes);
    if (!task->has_container && task->volumes.count > 0) {
        task->has_container = true;
        task->container_type = MU_CONTAINER_MESOS;
    }
}
