/* See pod_info.h. A container is described like an app that has the container's command,
 * checks and endpoints. So task_info.c does most of the work. */
#include "machine/tasks/pod_info.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "containers/linux_info.h"
#include "domain/reservation.h"
#include "domain/task.h"
#include "domain/texts.h"
#include "launch/task_info.h"
#include "machine/tasks/containers.h"

/* ---- resources ---- */

/* Move an amount from pool to out. The roles of the resources do not matter. The pool has
 * no persistent volumes. */
static void take_scalar(struct mu_resources *pool,
                        const char *name,
                        int64_t wanted,
                        struct mu_resources *out)
{
    struct mu_resources taken = {0};
    int rc = 0;
    for (size_t i = 0; i < pool->count && wanted > 0; i++) {
        const struct mu_resource *r = &pool->v[i];
        if (r->type == MU_VALUE_SCALAR && strcmp(r->name, name) == 0) {
            int64_t part = r->scalar_milli < wanted ? r->scalar_milli : wanted;
            rc =
                rc != 0 ? rc : mu_resources_add_scalar(&taken, name, r->role, part, NULL);
            wanted -= part;
        }
    }
    rc = rc != 0 ? rc : mu_resources_subtract(pool, &taken, NULL);
    rc = rc != 0 ? rc : mu_resources_add(out, &taken, NULL);
    /* The amounts are parts of one offer, so they are there and cannot overflow. */
    MU_ASSERT(rc == 0);
    mu_resources_release(&taken);
}

void pod_take_amounts(struct mu_resources *pool,
                      const struct mu_pod_container *c,
                      struct mu_resources *out)
{
    take_scalar(pool, "cpus", c->cpus_milli, out);
    take_scalar(pool, "mem", c->mem_milli, out);
    take_scalar(pool, "disk", c->disk_milli, out);
    take_scalar(pool, "gpus", (int64_t)c->gpus * 1000, out);
}

void pod_find_port(const struct mu_resources *pool,
                   uint16_t port,
                   struct mu_resources *out)
{
    for (size_t i = 0; i < pool->count; i++) {
        const struct mu_resource *r = &pool->v[i];
        bool has_port = false;
        for (size_t k = 0; r->type == MU_VALUE_RANGES && k < r->range_count; k++) {
            has_port =
                has_port || (port >= r->ranges[k].begin && port <= r->ranges[k].end);
        }
        if (has_port && strcmp(r->name, "ports") == 0) {
            int rc = mu_resources_add_range(out, "ports", r->role, port, port, NULL);
            MU_ASSERT(rc == 0);
            return;
        }
    }
}

void pod_split_volumes(const struct mu_resources *all,
                       struct mu_resources *out_volumes,
                       struct mu_resources *out_rest)
{
    for (size_t i = 0; i < all->count; i++) {
        const struct mu_resources one = {.v = &all->v[i], .count = 1, .cap = 1};
        int rc = mu_resources_add(
            reservation_is_volume(one.v->role) ? out_volumes : out_rest, &one, NULL);
        MU_ASSERT(rc == 0);
    }
}

/* ---- the executor ---- */

/* Fill pool with the resources that remain for the containers. */
static struct mu_executor_info *create_executor(const struct task_place *place,
                                                const struct mu_resources *all,
                                                struct mu_resources *pool)
{
    const struct mu_pod *pod = place->app->pod;
    struct mu_executor_info *e = mu_executor_info_create();
    e->type = MU_EXECUTOR_GROUP;
    /* Each instance has an executor of its own. */
    memcpy(e->id.s, place->task_id.s, sizeof(e->id.s));
    e->framework_id = place->framework_id;
    /* The executor has the persistent volumes, so that all containers can use them. */
    pod_split_volumes(all, &e->resources, pool);
    take_scalar(pool, "cpus", pod->executor_cpus_milli, &e->resources);
    take_scalar(pool, "mem", pod->executor_mem_milli, &e->resources);
    take_scalar(pool, "disk", pod->executor_disk_milli, &e->resources);
    task_labels_build(place, &e->labels);
    plug_linux_info_select(&place->app->parameters, NULL, &e->container.parameters);
    if (e->container.parameters.count > 0) {
        e->container.type = MU_CONTAINER_MESOS;
        e->container.network = MU_NETWORK_HOST;
    }
    if (place->app->network_mode != MU_APP_NET_HOST) {
        /* All containers of the instance share this network. */
        e->container.type = MU_CONTAINER_MESOS;
        task_network_build(place, &e->container);
    }
    return e;
}

/* ---- the containers ---- */

/* If a key is in both lists, the container's value replaces the pod's value. */
static void
merge(const struct mu_pairs *pod, const struct mu_pairs *container, struct mu_pairs *out)
{
    mu_pairs_copy(out, pod);
    for (size_t i = 0; i < container->count; i++) {
        mu_pairs_add(out, container->v[i].key, container->v[i].value);
    }
    texts_pairs_merge(out);
}

static bool is_persistent(const struct mu_app *pod, const char *volume)
{
    bool is = false;
    for (size_t i = 0; !is && i < pod->disk_count; i++) {
        is = strcmp(pod->disks[i].container_path, volume) == 0;
    }
    return is;
}

/* Return the path of a volume in the executor's sandbox, as all its tasks see it. The
 * executor has a persistent volume under the volume's name. The others are in the
 * directory "volumes", as in Marathon, unless a persistent volume covers that name. */
static char *shared_path(const struct mu_app *pod, const char *volume)
{
    const char *dir = is_persistent(pod, volume)      ? ""
                      : is_persistent(pod, "volumes") ? ".volumes/"
                                                      : "volumes/";
    return mu_xasprintf("../../%s%s", dir, volume);
}

static void add_volumes(const struct mu_app *pod,
                        const struct mu_pod_container *c,
                        struct mu_app *out)
{
    for (size_t i = 0; i < c->mount_count; i++) {
        const struct mu_pod_mount *m = &c->mounts[i];
        const char *secret = mu_pairs_get(&pod->secret_volumes, m->volume);
        if (secret != NULL) {
            mu_pairs_add(&out->secret_volumes, m->path, secret);
            continue;
        }
        for (size_t k = 0; k < pod->pod->volume_count; k++) {
            const struct mu_pod_volume *v = &pod->pod->volumes[k];
            if (strcmp(v->name, m->volume) == 0) {
                mu_auto_free char *shared = shared_path(pod, v->name);
                (void)mu_volumes_add(&out->volumes, m->path,
                                     v->host_path != NULL ? v->host_path : shared,
                                     m->read_only);
            }
        }
    }
}

/* Set the container's command, its user and its environment variables. */
static void build_command(const struct task_place *place,
                          const struct mu_pod_container *c,
                          struct mu_task_info *t)
{
    task_command_copy(&t->command, &c->command);
    const char *user = place->app->user != NULL ? place->app->user : place->default_user;
    mu_text_set(&t->command.user, c->command.user != NULL ? c->command.user : user);
    mu_pairs_release(&t->command.env);
    env_build_container(place, c, &t->id, &t->labels, &t->command.env);
}

static struct mu_task_info *create_task(const struct task_place *place,
                                        const struct mu_pod_container *c,
                                        size_t first_endpoint,
                                        struct mu_resources *pool)
{
    const struct mu_app *pod = place->app;
    struct mu_resources own = {0};
    pod_take_amounts(pool, c, &own);
    for (size_t i = 0; i < c->endpoint_count; i++) {
        pod_find_port(pool, place->host_ports[first_endpoint + i], &own);
    }
    bool is_mapped = pod->network_mode != MU_APP_NET_HOST;
    bool has_endpoints = c->endpoint_count > 0;
    /* Describe the container as a temporary app. The app borrows everything except the
     * lists that are filled below. */
    struct mu_app app = {
        .id = pod->id,
        .network_mode = pod->network_mode,
        .network_names = pod->network_names,
        .is_private = pod->is_private,
        .segments = pod->segments,
        .shared_networks = pod->shared_networks,
        .ports = is_mapped || !has_endpoints ? NULL : pod->ports + first_endpoint,
        .port_count = is_mapped ? 0 : c->endpoint_count,
        .mappings = is_mapped && has_endpoints ? pod->mappings + first_endpoint : NULL,
        .mapping_count = is_mapped ? c->endpoint_count : 0,
        .has_container = true,
        .container_type = MU_CONTAINER_MESOS,
        .image = c->image,
        .force_pull = c->force_pull,
        .has_kill_grace = c->has_kill_grace,
        .kill_grace_ms = c->kill_grace_ms,
        .checks = c->checks,
        .secrets = pod->secrets,
        .files = pod->files,
        .secret_versions = pod->secret_versions,
        .limits = c->limits,
        .endpoint_protocols = pod->endpoint_protocols,
    };
    merge(&pod->labels, &c->labels, &app.labels);
    merge(&pod->secret_env, &c->secret_env, &app.secret_env);
    add_volumes(pod, c, &app);
    const char *pull_secret = mu_pairs_get(&pod->pull_secrets, c->name);
    if (pull_secret != NULL) {
        mu_pairs_add(&app.pull_secrets, "", pull_secret);
    }
    const char *digest = mu_pairs_get(&pod->image_digests, c->name);
    if (digest != NULL) {
        mu_pairs_add(&app.image_digests, "", digest);
    }
    struct task_place part = *place;
    part.app = &app;
    part.host_ports += first_endpoint;
    part.port_count = c->endpoint_count;
    container_task_id(place->task_id.s, c->name, &part.task_id);
    struct mu_task_info *t = task_info_begin(&part, &own);
    mu_text_set(&t->name, c->name);
    plug_linux_info_select(&pod->parameters, c->name, &t->container.parameters);
    /* The container uses the executor's network, so remove its own network settings. */
    t->container.network = MU_NETWORK_HOST;
    mu_text_set(&t->container.network_name, NULL);
    mu_port_mappings_release(&t->container.ports);
    build_command(place, c, t);
    mu_pairs_release(&app.labels);
    mu_pairs_release(&app.secret_env);
    mu_volumes_release(&app.volumes);
    mu_pairs_release(&app.secret_volumes);
    mu_pairs_release(&app.pull_secrets);
    mu_pairs_release(&app.image_digests);
    return t;
}

void pod_info_build(const struct task_place *place,
                    const struct mu_resources *resources,
                    struct mu_operation *out)
{
    const struct mu_pod *pod = place->app->pod;
    struct mu_resources pool = {0};
    struct mu_executor_info *executor = create_executor(place, resources, &pool);
    size_t endpoint = 0;
    for (size_t i = 0; i < pod->container_count; i++) {
        struct mu_task_info *t = create_task(place, &pod->containers[i], endpoint, &pool);
        t->executor = mu_executor_info_ref(executor);
        mu_operation_add_task(out, t);
        mu_task_info_unref(t);
        endpoint += pod->containers[i].endpoint_count;
    }
    mu_executor_info_unref(executor);
    mu_resources_release(&pool);
}
