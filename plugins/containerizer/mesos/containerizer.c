#include "containerizer.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cgroups/cgroups.h"
#include "cgroups/limits.h"
#include "container/container.h"
#include "container/driver.h"
#include "container/machine.h"
#include "container/network.h"
#include "container/recovery.h"
#include "container/supervisor.h"
#include "containers/abilities.h"
#include "containers/docker/host_settings.h"
#include "docker_type/client.h"
#include "docker_type/confinement.h"
#include "exec/attach.h"
#include "exec/exec.h"
#include "helper/spec.h"
#include "images/ahead.h"
#include "images/facts.h"
#include "images/images.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "kit/jobs.h"
#include "rights.h"
#include "rootfs/rootfs.h"
#include "tool.h"

static void containerizer_listen(void *instance,
                                 const struct mu_containerizer_events *events,
                                 void *arg)
{
    struct nat_instance *n = instance;
    n->events = events;
    n->events_arg = arg;
}

static int check_volume(const struct mu_volume *v, struct mu_error *err)
{
    if (v->container_path == NULL || v->container_path[0] == '\0') {
        return mu_fail(err, MU_E_INVALID, "volume without a container path");
    }
    if (v->host_path == NULL && v->container_path[0] == '/') {
        /* Without a host path, the volume is a directory of the sandbox. So its container
         * path must be relative, too. */
        return mu_fail(err, MU_E_UNSUPPORTED,
                       "volume '%s' of a native container needs a host path",
                       v->container_path);
    }
    return 0;
}

/* Refuse settings that native containers do not support, and name the setting in the
 * error. If such a setting were ignored, the task would silently run without it. */
static int check_container(const struct nat_instance *n,
                           const struct mu_container_info *c,
                           struct mu_error *err)
{
    if (c->image != NULL && !n->has_namespaces) {
        return mu_fail(err, MU_E_UNSUPPORTED,
                       "images for native containers need an agent that runs as root, "
                       "and not with --launcher=posix");
    }
    for (size_t i = 0; i < c->volumes.count; i++) {
        int rc = check_volume(&c->volumes.v[i], err);
        if (rc < 0) {
            return rc;
        }
    }
    return 0;
}

static int check_docker_type(const struct nat_instance *n,
                             const struct mu_container_spec *spec,
                             struct mu_error *err)
{
    const char *obstacle = n->confinement != NULL
                               ? nat_confinement_obstacle(n->confinement)
                               : "a containerizer that has started";
    if (obstacle != NULL) {
        return mu_fail(err, MU_E_UNSUPPORTED,
                       "without Docker, a container of the type DOCKER needs %s",
                       obstacle);
    }
    struct nat_docker *docker = NULL;
    int rc = nat_docker_create(n, spec, NULL, &docker, err);
    nat_docker_unref(docker);
    return rc < 0 ? rc : 1;
}

static int containerizer_can_run(void *instance,
                                 const struct mu_container_spec *spec,
                                 struct mu_error *err)
{
    const struct mu_task_info *t = spec->task;
    if (t->container.type == MU_CONTAINER_DOCKER) {
        return check_docker_type(instance, spec, err);
    }
    /* Older kernels restrict a volume by its path, and not the mounts below it. Another
     * task could swap that path, and so keep a device file in the volume usable. */
    if (nat_rights_are_as_in_docker(t) && !nat_confinement_has_mount_calls()) {
        return mu_fail(err, MU_E_UNSUPPORTED,
                       "a native container with Docker's restrictions needs Linux 5.12 "
                       "or newer. Upgrade this host's kernel, or use the type DOCKER");
    }
    int network = nat_container_check_network(instance, t, err);
    if (network < 0) {
        return network;
    }
    /* A task without a container type runs here, too. It has no more settings to check.
     */
    if (t->container.type == MU_CONTAINER_MESOS) {
        int rc = check_container(instance, &t->container, err);
        if (rc < 0) {
            return rc;
        }
        if (t->container.image != NULL) {
            /* The image may have a command. */
            return 1;
        }
    }
    if (t->command.value == NULL || t->command.value[0] == '\0') {
        return mu_fail(err, MU_E_INVALID, "a native task needs a command value");
    }
    return 1;
}

static int containerizer_recover(void *instance,
                                 const struct mu_container_known *known,
                                 size_t count,
                                 mu_recovered_cb on_each,
                                 mu_status_cb cb,
                                 void *arg,
                                 struct mu_error *err)
{
    return nat_recover(instance, known, count, on_each, cb, arg, err);
}

static int containerizer_launch(void *instance,
                                const struct mu_container_spec *spec,
                                mu_launched_cb cb,
                                void *arg,
                                struct mu_error *err)
{
    struct nat_instance *n = instance;
    int rc = containerizer_can_run(n, spec, err);
    if (rc < 0) {
        return rc;
    }
    if (n->is_stopping) {
        return mu_fail(err, -ECANCELED, "the agent is stopping");
    }
    if (nat_container_find(n, spec->id.s) != NULL) {
        /* A container keeps its id until it is removed. */
        return mu_fail(err, MU_E_EXISTS, "container '%s' exists already", spec->id.s);
    }
    nat_containers_use_label(n, spec->agent_label);
    struct nat_container *c = nat_driver_add(n, &spec->id, spec);
    if (spec->task->container.type == MU_CONTAINER_DOCKER &&
        (rc = nat_container_describe(c, spec, err)) < 0) {
        nat_container_free(c);
        return rc;
    }
    c->launched_cb = cb;
    c->launched_arg = arg;
    const struct nat_event ev = {.type = NAT_EV_LAUNCH,
                                 .has_image = nat_rootfs_is_needed(spec->task)};
    nat_driver_step(c, &ev);
    return 0;
}

static int containerizer_kill(void *instance,
                              const struct mu_container_id *id,
                              int signal_number,
                              struct mu_error *err)
{
    struct nat_container *c = nat_container_find(instance, id->s);
    if (signal_number <= 0 || signal_number >= NSIG) {
        return mu_fail(err, -EINVAL, "signal %d", signal_number);
    }
    /* A container that is still starting gets the signal later. */
    if (c == NULL || !nat_supervisor_signal(c, signal_number)) {
        return mu_fail(err, -ESRCH, "container '%s' is not running", id->s);
    }
    return 0;
}

static void on_unknown_destroyed(void *arg)
{
    struct nat_waiter *w = arg;
    w->cb(w->arg, 0, "");
    free(w);
}

static void containerizer_destroy(void *instance,
                                  const struct mu_container_id *id,
                                  mu_status_cb cb,
                                  void *arg)
{
    struct nat_instance *n = instance;
    struct nat_container *c = nat_container_find(n, id->s);
    struct nat_waiter *w = plug_alloc(sizeof(*w));
    *w = (struct nat_waiter){.cb = cb, .arg = arg};
    if (c == NULL) {
        nat_ahead_cancel(n, id);
        /* The container is gone already, which is what the agent wants. Answer in the
         * next loop iteration, because a callback must not run inside this call. */
        plug_jobs_later(&n->jobs, on_unknown_destroyed, w);
        return;
    }
    /* The agent may ask several times. All requests get the same answer. */
    w->next = c->waiters;
    c->waiters = w;
    const struct nat_event ev = {.type = NAT_EV_DESTROY};
    nat_driver_step(c, &ev);
}

/* A request about a running container. A worker thread carries out the request. */
struct inquiry {
    struct nat_instance *n;
    struct mu_container_id id;
    int64_t supervisor;
    struct mu_pairs settings;
    int64_t cpus_limit_milli;
    mu_status_cb status_cb;
    mu_usage_cb usage_cb;
    void *arg;
    struct mu_container_usage usage;
    struct mu_error err;
    int code;
};

static struct inquiry *inquiry_create(struct nat_container *c, void *arg)
{
    /* The container may be freed while a worker thread runs, so copy all that the worker
     * needs. */
    struct inquiry *q = plug_alloc(sizeof(*q));
    q->n = c->n;
    q->id = c->id;
    q->supervisor = c->supervisor;
    q->cpus_limit_milli = c->cpus_limit_milli;
    q->arg = arg;
    return q;
}

static void inquiry_free(struct inquiry *q)
{
    mu_pairs_release(&q->settings);
    free(q);
}

static struct nat_container *find_running(struct nat_instance *n,
                                          const struct mu_container_id *id,
                                          struct mu_error *err)
{
    struct nat_container *c = nat_container_find(n, id->s);
    /* When the connection has ended, the supervisor is gone and the container has ended.
     * The state machine may still be in the state RUNNING. It is notified only after the
     * container's other programs, such as health checks, have ended. */
    if (c == NULL || !nat_container_is_running(c)) {
        (void)mu_fail(err, -ESRCH, "container '%s' is not running", id->s);
        return NULL;
    }
    return c;
}

static void apply_limits(void *arg)
{
    struct inquiry *q = arg;
    q->code = nat_cgroups_apply(&q->settings, &q->err);
}

static void on_limits_applied(void *arg)
{
    struct inquiry *q = arg;
    /* The container may have ended meanwhile. */
    struct nat_container *c = nat_container_find(q->n, q->id.s);
    if (q->code == 0 && c != NULL) {
        /* Later usage reports show the new limit. */
        c->cpus_limit_milli = q->cpus_limit_milli;
        nat_containers_protect(q->n);
    }
    q->status_cb(q->arg, q->code, q->code < 0 ? q->err.text : "");
    inquiry_free(q);
}

static const struct nat_layout *layout_of(const struct nat_instance *n, const char *id)
{
    return nat_cgroups_has(&n->outside_slice, id) ? &n->outside_slice : &n->layout;
}

static int containerizer_update(void *instance,
                                const struct mu_container_id *id,
                                const struct mu_resources *resources,
                                mu_status_cb cb,
                                void *arg,
                                struct mu_error *err)
{
    struct nat_instance *n = instance;
    struct nat_container *c = find_running(n, id, err);
    if (c == NULL) {
        return -ESRCH;
    }
    struct inquiry *q = inquiry_create(c, arg);
    q->status_cb = cb;
    q->cpus_limit_milli = mu_resources_scalar(resources, "cpus");
    if (c->docker != NULL) {
        struct mu_container_limits limits = {0};
        mu_container_describe_limits(resources, NULL, n->limits.has_quota, &limits);
        if (n->limits.has_swap_limit) {
            limits.memory_and_swap_bytes = limits.memory_bytes;
        }
        nat_limits_make_docker(layout_of(n, id->s), id->s, &limits, &q->settings);
    } else {
        nat_limits_make(layout_of(n, id->s), &n->limits, id->s, resources, NULL,
                        &q->settings);
    }
    /* The kernel may take long to write a limit, for example when it has to free memory
     * first. */
    plug_jobs_work(&n->jobs, apply_limits, on_limits_applied, q);
    return 0;
}

static void read_usage(void *arg)
{
    struct inquiry *q = arg;
    q->code = nat_usage_read(layout_of(q->n, q->id.s), q->id.s, q->supervisor, &q->usage);
}

static void on_usage_read(void *arg)
{
    struct inquiry *q = arg;
    /* The cgroup may have only a CPU weight and no quota. So report the limit from the
     * task's resources. */
    q->usage.cpus_limit_milli = q->cpus_limit_milli;
    q->usage_cb(q->arg, q->code, q->code == 0 ? &q->usage : NULL);
    inquiry_free(q);
}

static int containerizer_usage(void *instance,
                               const struct mu_container_id *id,
                               mu_usage_cb cb,
                               void *arg,
                               struct mu_error *err)
{
    struct nat_container *c = find_running(instance, id, err);
    if (c == NULL) {
        return -ESRCH;
    }
    struct inquiry *q = inquiry_create(c, arg);
    q->usage_cb = cb;
    plug_jobs_work(&c->n->jobs, read_usage, on_usage_read, q);
    return 0;
}

static int containerizer_exec(void *instance,
                              const struct mu_container_id *id,
                              const struct mu_exec_spec *spec,
                              const struct mu_exec_events *events,
                              void *arg,
                              struct mu_exec **out_exec,
                              struct mu_error *err)
{
    const struct nat_container *c = find_running(instance, id, err);
    if (c == NULL) {
        return -ESRCH;
    }
    if (nat_rootfs_is_needed(c->task) && c->rootfs == NULL) {
        return mu_fail(
            err, MU_E_NOT_FOUND,
            "the container's user is unknown, because the file '%s/image' is missing",
            c->state_dir);
    }
    if (c->task->container.type == MU_CONTAINER_DOCKER && c->docker == NULL) {
        return mu_fail(err, MU_E_UNSUPPORTED,
                       "the agent's flags no longer allow the container's settings");
    }
    if (c->docker == NULL &&
        (spec->user != NULL || spec->workdir != NULL || spec->detaches)) {
        return mu_fail(err, MU_E_UNSUPPORTED,
                       "these options need a container of the type DOCKER");
    }
    return nat_exec_begin(c, spec, events, arg, out_exec, err);
}

static int containerizer_find_process(void *instance,
                                      const struct mu_container_id *id,
                                      struct mu_container_process *out,
                                      struct mu_error *err)
{
    const struct nat_container *c = find_running(instance, id, err);
    if (c == NULL) {
        return -ESRCH;
    }
    /* Each cgroup of the container has its id as the name. */
    (void)snprintf(out->cgroup, sizeof(out->cgroup), "%.127s", c->id.s);
    out->has_supervisor = true;
    mu_auto_free char *buf = NULL;
    struct nat_frame frame;
    struct nat_spec record;
    struct nat_fault fault;
    /* Only a container of the type DOCKER has this record. */
    int dir = open(c->state_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (dir >= 0 && nat_state_read(dir, NAT_FIRST_NAME, &buf, &frame) == 0 &&
        nat_spec_decode(&frame, &record, &fault) == 0) {
        out->pid = record.pid;
        nat_spec_release(&record);
    }
    plug_close(dir);
    return 0;
}

static int containerizer_attach(void *instance,
                                const struct mu_container_id *id,
                                const struct mu_exec_events *events,
                                void *arg,
                                struct mu_terminal **out_terminal,
                                struct mu_error *err)
{
    const struct nat_container *c = find_running(instance, id, err);
    return c == NULL ? -ESRCH : nat_attach_open(c, events, arg, out_terminal, err);
}

static int containerizer_progress(void *instance,
                                  const struct mu_container_id *id,
                                  uint64_t *out_mark,
                                  struct mu_buf *text)
{
    const struct nat_container *c = nat_container_find(instance, id->s);
    if (c == NULL) {
        return nat_ahead_progress(instance, id, out_mark, text);
    }
    return c->image_wait == NULL ? nat_container_network_progress(c, out_mark, text)
                                 : nat_images_progress(c->image_wait, out_mark, text);
}

static void containerizer_prune_images(void *instance,
                                       const struct mu_strings *excluded,
                                       mu_status_cb cb,
                                       void *arg)
{
    struct nat_instance *n = instance;
    nat_images_prune(n->images, excluded, cb, arg);
}

static uint32_t containerizer_kinds(void *instance)
{
    struct nat_instance *n = instance;
    uint64_t now_ms = n->host->now_ms(n->host);
    /* An operator can install the programs while the agent runs. */
    if (n->has_namespaces && now_ms >= n->look_for_tools_ms) {
        n->has_image_tools = nat_tool_exists(n, n->image_program);
        n->can_confine =
            n->confinement != NULL && nat_confinement_obstacle(n->confinement) == NULL;
        n->look_for_tools_ms = now_ms + 2000;
    }
    return MU_RUNS_COMMANDS | (n->has_image_tools ? MU_RUNS_IMAGES : 0u) |
           (n->has_image_tools && n->can_confine ? MU_RUNS_DOCKER_NATIVELY : 0u);
}

static int containerizer_inspect(void *instance,
                                 const struct mu_image_question *question,
                                 mu_inspected_cb cb,
                                 void *arg,
                                 struct mu_inspection **out,
                                 struct mu_error *err)
{
    if ((containerizer_kinds(instance) & MU_RUNS_IMAGES) == 0) {
        return mu_fail(err, MU_E_UNSUPPORTED, "it needs root for images");
    }
    *out = nat_inspect(instance, question, cb, arg);
    return 0;
}

static uint32_t containerizer_abilities(void *instance)
{
    const struct nat_instance *n = instance;
    return MU_CONTAINERIZER_EXEC | (PLUG_SETTING_ABILITIES & ~(uint32_t)PLUG_OF_ENGINE) |
           MU_CONTAINERIZER_EXEC_OPTIONS | MU_CONTAINERIZER_NESTING |
           MU_CONTAINERIZER_OPENS_SUBPATHS | MU_CONTAINERIZER_KEEPS_LOGS |
           MU_CONTAINERIZER_ADMITS_USERS |
           (n->has_namespaces ? MU_CONTAINERIZER_PRIVATE_NETWORK : 0u);
}

const struct mu_containerizer_ops nat_ops = {
    .struct_size = sizeof(struct mu_containerizer_ops),
    .listen = containerizer_listen,
    .can_run = containerizer_can_run,
    .recover = containerizer_recover,
    .launch = containerizer_launch,
    .kill = containerizer_kill,
    .destroy = containerizer_destroy,
    .update = containerizer_update,
    .usage = containerizer_usage,
    .exec = containerizer_exec,
    .exec_write = nat_exec_write,
    .exec_kill = nat_exec_kill,
    .exec_pause = nat_exec_pause,
    .exec_resize = nat_exec_resize,
    .prune_images = containerizer_prune_images,
    .progress = containerizer_progress,
    .kinds = containerizer_kinds,
    .terminal_open = containerizer_attach,
    .terminal_write = nat_attach_write,
    .terminal_pause = nat_attach_pause,
    .terminal_resize = nat_attach_resize,
    .terminal_close = nat_attach_close,
    .prepare = nat_ahead_begin,
    .resolve = nat_ahead_resolve,
    .abilities = containerizer_abilities,
    .attach = nat_client_attach,
    .find_process = containerizer_find_process,
    .inspect = containerizer_inspect,
    .inspect_end = nat_inspect_end,
    .inspect_progress = nat_inspect_progress,
    .rehearse = nat_rehearse,
    .directories = nat_list_directories,
};
