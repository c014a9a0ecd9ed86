/* The part of an app's definition that only pods have. See <muster/app.h>.
 *
 * If you add a member, add it to the functions that free, copy and compare a pod. The
 * unit test of apps changes each member in turn, so it finds a member that was
 * forgotten. */
#include <stdlib.h>

#include "base/alloc.h"
#include "domain/app/app.h"
#include "domain/task.h"
#include "domain/texts.h"

static struct mu_pod *pod_of(struct mu_app *a)
{
    if (a->pod == NULL) {
        a->pod = MU_NEW(struct mu_pod);
    }
    return a->pod;
}

static struct mu_pod_container *add_container(struct mu_pod *p)
{
    p->containers =
        mu_xrealloc_array(p->containers, p->container_count + 1, sizeof(*p->containers));
    struct mu_pod_container *added = &p->containers[p->container_count++];
    *added = (struct mu_pod_container){0};
    return added;
}

static struct mu_pod_volume *add_volume(struct mu_pod *p)
{
    p->volumes = mu_xrealloc_array(p->volumes, p->volume_count + 1, sizeof(*p->volumes));
    struct mu_pod_volume *added = &p->volumes[p->volume_count++];
    *added = (struct mu_pod_volume){0};
    return added;
}

struct mu_pod_container *mu_app_add_container(struct mu_app *a)
{
    return add_container(pod_of(a));
}

struct mu_pod_volume *mu_app_add_pod_volume(struct mu_app *a)
{
    return add_volume(pod_of(a));
}

struct mu_pod_mount *mu_pod_container_add_mount(struct mu_pod_container *c)
{
    c->mounts = mu_xrealloc_array(c->mounts, c->mount_count + 1, sizeof(*c->mounts));
    struct mu_pod_mount *added = &c->mounts[c->mount_count++];
    *added = (struct mu_pod_mount){0};
    return added;
}

/* ---- free ---- */

static void release_container(struct mu_pod_container *c)
{
    free(c->name);
    free(c->image);
    free(c->extra_json);
    task_command_release(&c->command);
    mu_pairs_release(&c->labels);
    mu_pairs_release(&c->secret_env);
    mu_checks_release(&c->checks);
    for (size_t i = 0; i < c->mount_count; i++) {
        free(c->mounts[i].volume);
        free(c->mounts[i].path);
    }
    free(c->mounts);
}

void app_pod_free(struct mu_pod *p)
{
    if (p == NULL) {
        return;
    }
    for (size_t i = 0; i < p->container_count; i++) {
        release_container(&p->containers[i]);
    }
    for (size_t i = 0; i < p->volume_count; i++) {
        free(p->volumes[i].name);
        free(p->volumes[i].host_path);
    }
    free(p->containers);
    free(p->volumes);
    free(p);
}

/* ---- copy ---- */

static void copy_container(struct mu_pod_container *dst,
                           const struct mu_pod_container *src)
{
    *dst = (struct mu_pod_container){.name = mu_xstrdup(src->name),
                                     .image = mu_xstrdup(src->image),
                                     .force_pull = src->force_pull,
                                     .cpus_milli = src->cpus_milli,
                                     .mem_milli = src->mem_milli,
                                     .disk_milli = src->disk_milli,
                                     .gpus = src->gpus,
                                     .limits = src->limits,
                                     .endpoint_count = src->endpoint_count,
                                     .has_kill_grace = src->has_kill_grace,
                                     .kill_grace_ms = src->kill_grace_ms,
                                     .extra_json = mu_xstrdup(src->extra_json)};
    task_command_copy(&dst->command, &src->command);
    mu_pairs_copy(&dst->labels, &src->labels);
    mu_pairs_copy(&dst->secret_env, &src->secret_env);
    mu_checks_copy(&dst->checks, &src->checks);
    for (size_t i = 0; i < src->mount_count; i++) {
        struct mu_pod_mount *m = mu_pod_container_add_mount(dst);
        m->volume = mu_xstrdup(src->mounts[i].volume);
        m->path = mu_xstrdup(src->mounts[i].path);
        m->read_only = src->mounts[i].read_only;
    }
}

struct mu_pod *app_pod_copy(const struct mu_pod *src)
{
    if (src == NULL) {
        return NULL;
    }
    struct mu_pod *p = MU_NEW(struct mu_pod);
    p->executor_cpus_milli = src->executor_cpus_milli;
    p->executor_mem_milli = src->executor_mem_milli;
    p->executor_disk_milli = src->executor_disk_milli;
    for (size_t i = 0; i < src->container_count; i++) {
        copy_container(add_container(p), &src->containers[i]);
    }
    for (size_t i = 0; i < src->volume_count; i++) {
        struct mu_pod_volume *v = add_volume(p);
        v->name = mu_xstrdup(src->volumes[i].name);
        v->host_path = mu_xstrdup(src->volumes[i].host_path);
    }
    return p;
}

/* ---- checks ---- */

void app_pod_collect_checks(struct mu_app *a)
{
    if (a->pod == NULL) {
        return;
    }
    mu_checks_release(&a->checks);
    size_t endpoint = 0; /* index of the current container's first endpoint */
    for (size_t i = 0; i < a->pod->container_count; i++) {
        const struct mu_pod_container *c = &a->pod->containers[i];
        struct mu_checks copies = {0};
        mu_checks_copy(&copies, &c->checks);
        for (size_t k = 0; k < copies.count; k++) {
            copies.v[k].port_index += (uint32_t)endpoint;
            *mu_checks_add(&a->checks) = copies.v[k];
        }
        free(copies.v); /* a->checks owns what the checks point to */
        endpoint += c->endpoint_count;
    }
}

/* ---- comparison ---- */

static bool same_mounts(const struct mu_pod_container *a,
                        const struct mu_pod_container *b)
{
    bool same = a->mount_count == b->mount_count;
    for (size_t i = 0; same && i < a->mount_count; i++) {
        same = texts_equal(a->mounts[i].volume, b->mounts[i].volume) &&
               texts_equal(a->mounts[i].path, b->mounts[i].path) &&
               a->mounts[i].read_only == b->mounts[i].read_only;
    }
    return same;
}

static bool same_needs(const struct mu_pod_container *a, const struct mu_pod_container *b)
{
    return a->cpus_milli == b->cpus_milli && a->mem_milli == b->mem_milli &&
           a->disk_milli == b->disk_milli && a->gpus == b->gpus &&
           a->limits.cpus_milli == b->limits.cpus_milli &&
           a->limits.mem_milli == b->limits.mem_milli &&
           a->endpoint_count == b->endpoint_count;
}

static bool same_container(const struct mu_pod_container *a,
                           const struct mu_pod_container *b)
{
    return texts_equal(a->name, b->name) && texts_equal(a->image, b->image) &&
           a->force_pull == b->force_pull &&
           task_command_equal(&a->command, &b->command) &&
           mu_pairs_equal(&a->labels, &b->labels) &&
           mu_pairs_equal(&a->secret_env, &b->secret_env) && same_needs(a, b) &&
           mu_checks_equal(&a->checks, &b->checks) && same_mounts(a, b) &&
           a->has_kill_grace == b->has_kill_grace &&
           a->kill_grace_ms == b->kill_grace_ms &&
           texts_equal(a->extra_json, b->extra_json);
}

static bool same_volumes(const struct mu_pod *a, const struct mu_pod *b)
{
    bool same = a->volume_count == b->volume_count;
    for (size_t i = 0; same && i < a->volume_count; i++) {
        same = texts_equal(a->volumes[i].name, b->volumes[i].name) &&
               texts_equal(a->volumes[i].host_path, b->volumes[i].host_path);
    }
    return same;
}

bool app_pods_equal(const struct mu_pod *a, const struct mu_pod *b)
{
    if (a == NULL || b == NULL) {
        return a == b;
    }
    bool same = a->container_count == b->container_count &&
                a->executor_cpus_milli == b->executor_cpus_milli &&
                a->executor_mem_milli == b->executor_mem_milli &&
                a->executor_disk_milli == b->executor_disk_milli && same_volumes(a, b);
    for (size_t i = 0; same && i < a->container_count; i++) {
        same = same_container(&a->containers[i], &b->containers[i]);
    }
    return same;
}
