#include "container.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "cgroups/cgroups.h"
#include "containers/docker/host_names.h"
#include "docker_type/preparation.h"
#include "docker_type/settings.h"
#include "images/images.h"
#include "kit/alloc.h"
#include "kit/list.h"
#include "network/networks.h"
#include "rootfs/rootfs.h"

void nat_report_to_client(struct nat_container *c, const char *failure)
{
    if (c->client != NULL) {
        c->client_calls->on_launched(c, failure);
    }
}

static bool has_own_root(const struct nat_container *c)
{
    return c->task != NULL && nat_rootfs_is_needed(c->task);
}

static void count_roots(const struct nat_container *c, int delta)
{
    if (has_own_root(c)) {
        c->n->with_image += delta;
        c->n->host->gauge_set(c->n->host, NAT_METRIC_ROOTS, c->n->with_image);
    }
}

struct nat_container *nat_container_create(struct nat_instance *n,
                                           const struct mu_container_id *id,
                                           const struct mu_container_spec *spec)
{
    struct nat_container *c = plug_alloc(sizeof(*c));
    c->n = n;
    c->id = *id;
    c->state_dir = plug_format("%s/%s", n->root, id->s);
    nat_machine_init(&c->machine, &n->machine_config);
    if (spec != NULL) {
        c->task = mu_task_info_ref(spec->task);
        c->conduct = mu_container_conduct_create(spec->task);
        c->sandbox = plug_strdup(spec->sandbox);
        c->label = plug_strdup(spec->agent_label);
        mu_pairs_copy(&c->env, spec->env);
        c->cpus_limit_milli = mu_resources_scalar(&spec->task->resources, "cpus");
    }
    size_t b = nat_container_bucket(id->s);
    c->next = n->buckets[b];
    n->buckets[b] = c;
    count_roots(c, 1);
    return c;
}

static bool
any_holds_name(const void *instance, const struct mu_task_info *task, const char *name)
{
    const struct nat_instance *n = instance;
    for (size_t b = 0; b < NAT_BUCKETS; b++) {
        for (const struct nat_container *c = n->buckets[b]; c != NULL; c = c->next) {
            /* A recovered container has its name only in the settings from its image. */
            const char *held =
                c->docker != NULL ? c->docker->description->host_name : NULL;
            held = c->rootfs != NULL ? c->rootfs->host_name : held;
            if (held != NULL && c->machine.state < NAT_IS_EXITED &&
                dkr_host_name_is_held(c->task, held, task, name)) {
                return true;
            }
        }
    }
    return false;
}

int nat_container_describe(struct nat_container *c,
                           const struct mu_container_spec *spec,
                           struct mu_error *err)
{
    const struct dkr_name_holders holders = {any_holds_name, c->n};
    struct dkr_host_name name = dkr_host_names_choose(&holders, spec->task);
    if (name.s[0] == '\0') {
        name = dkr_host_name_of_id(c->id.s);
    }
    int rc = nat_docker_create(c->n, spec, name.s, &c->docker, err);
    if (rc == 0) {
        mu_pairs_release(&c->env);
        nat_docker_environment(c->docker, &c->env);
    }
    return rc;
}

void nat_container_keep_host_name(const struct nat_container *c)
{
    const struct dkr_name_holders holders = {any_holds_name, c->n};
    if (c->rootfs != NULL && c->rootfs->host_name != NULL) {
        /* Most containers have no such name. */
        (void)dkr_host_names_keep(c->n->host, &holders, c->task, c->rootfs->host_name);
    }
}

bool nat_container_is_running(const struct nat_container *c)
{
    return c->machine.state == NAT_IS_RUNNING && c->link != NULL;
}

const char *nat_container_inside(const struct nat_container *c)
{
    return c->docker != NULL ? c->docker->description->sandbox_directory
                             : c->n->sandbox_directory;
}

struct nat_namespaces nat_container_namespaces(const struct nat_container *c)
{
    return c->docker != NULL ? nat_docker_namespaces(c->docker)
                             : nat_rights_namespaces(c->task);
}

void nat_container_free(struct nat_container *c)
{
    nat_preparation_cancel(c);
    nat_report_to_client(c, "the container is gone");
    nat_docker_unref(c->docker);
    PLUG_UNLINK(&c->n->buckets[nat_container_bucket(c->id.s)], c);
    count_roots(c, -1);
    mu_task_info_unref(c->task);
    mu_container_conduct_destroy(c->conduct);
    mu_pairs_release(&c->env);
    nat_rights_release(&c->rights);
    nat_rootfs_free(c->rootfs);
    free(c->sandbox);
    free(c->label);
    free(c->state_dir);
    free(c->last_word);
    free(c);
}

static void protect_memory(void *arg)
{
    struct nat_instance *n = arg;
    /* This sum only shrinks, so a failure costs no task its protection. */
    (void)nat_cgroups_protect(&n->outside_slice);
    n->protection.code = nat_cgroups_protect(&n->layout);
}

static void on_protected(void *arg)
{
    struct nat_instance *n = arg;
    n->protection.is_working = false;
    if (n->protection.code < 0 && !n->protection.has_warned) {
        n->protection.has_warned = true;
        n->host->log(n->host, MU_WARN, "the memory that tasks request is not protected",
                     "file=memory.low below=%s error=%s", n->layout.unified,
                     mu_strerror(n->protection.code));
    }
    if (n->protection.is_stale) {
        nat_containers_protect(n);
    }
}

static void on_protection_due(void *arg)
{
    struct nat_instance *n = arg;
    n->protection.timer = NULL;
    n->protection.is_stale = false;
    n->protection.is_working = true;
    plug_jobs_work(&n->jobs, protect_memory, on_protected, n);
}

void nat_containers_protect(struct nat_instance *n)
{
    enum { DELAY_MS = 500 };
    n->protection.is_stale = true;
    if (n->layout.is_v2 && n->layout.has_memory && !n->is_stopping &&
        n->protection.timer == NULL && !n->protection.is_working) {
        n->protection.timer =
            n->host->timer_start(n->host, DELAY_MS, on_protection_due, n);
    }
}

void nat_container_keep_rights(struct nat_instance *n,
                               const struct mu_container_id *id,
                               const struct nat_rights *rights)
{
    struct nat_container *c = nat_container_find(n, id->s);
    if (c != NULL) {
        nat_rights_copy(&c->rights, rights);
        c->knows_rights = true;
    }
}

void nat_containers_visit(struct nat_instance *n, void (*visit)(struct nat_container *c))
{
    for (size_t b = 0; b < NAT_BUCKETS; b++) {
        struct nat_container *next;
        for (struct nat_container *c = n->buckets[b]; c != NULL; c = next) {
            /* visit() may free the container, so read this first. */
            next = c->next;
            visit(c);
        }
    }
}

void nat_containers_use_label(struct nat_instance *n, const char *agent_label)
{
    if (n->root == NULL) {
        /* Without a work_dir, no later agent would find the containers. So they end with
         * this agent. */
        n->root = plug_format("%s/containers", agent_label);
        n->is_ephemeral = true;
    }
    /* An operator may have emptied the work_dir, so create the directory again. If
     * mkdir() fails, the launch fails later and reports the error. */
    (void)mkdir(n->root, 0700);
}

static struct mu_container_status status_of(const struct nat_container *c)
{
    return (struct mu_container_status){
        .struct_size = sizeof(struct mu_container_status),
        .ip = c->network != NULL ? nat_network_address(c->network) : "",
        .pid = c->supervisor,
        .detail = ""};
}

void nat_report_launched(struct nat_container *c, int code, const char *text)
{
    const struct mu_container_status status = status_of(c);
    mu_launched_cb cb = c->launched_cb;
    c->launched_cb = NULL;
    if (cb != NULL && c->docker != NULL) {
        nat_report_to_client(c, code < 0 ? text : NULL);
    }
    if (cb != NULL && code == 0) {
        nat_container_keep_host_name(c);
    }
    /* nat_report_stopped() calls this function for all containers, and most of them have
     * no launch in progress. */
    if (cb != NULL) {
        cb(c->launched_arg, code, text, code == 0 ? &status : NULL);
    }
}

void nat_report_exited(const struct nat_container *c, const struct mu_container_exit *how)
{
    c->n->events->exited(c->n->events_arg, &c->id, how);
}

void nat_report_destroyed(struct nat_container *c, int code, const char *text)
{
    struct nat_waiter *w = c->waiters;
    /* A callback may ask for another destroy, which adds to the list. So take the list
     * first. */
    c->waiters = NULL;
    if (code < 0 && w != NULL) {
        c->n->host->counter_add(c->n->host,
                                "containerizer/mesos/container_destroy_errors", 1);
        c->n->host->counter_add(c->n->host, NAT_METRIC_ROOT_ERRORS, has_own_root(c));
    }
    while (w != NULL) {
        struct nat_waiter *next = w->next;
        w->cb(w->arg, code, text);
        free(w);
        w = next;
    }
}

void nat_report_stopped(struct nat_container *c)
{
    static const char text[] = "the agent is stopping";
    nat_report_launched(c, -ECANCELED, text);
    nat_report_destroyed(c, -ECANCELED, text);
}

void nat_report_recovery_step(struct nat_instance *n)
{
    struct nat_recovery *r = n->recovery;
    r->pending--;
    if (r->pending > 0) {
        return;
    }
    /* The recovery is over before its callback runs. */
    n->recovery = NULL;
    if (r->code < 0) {
        struct mu_error err;
        (void)mu_fail(&err, r->code, "read '%s': %s", n->root, mu_strerror(r->code));
        r->cb(r->arg, r->code, err.text);
    } else {
        nat_images_recovered(n->images);
        nat_networks_sweep(n->networks);
        r->cb(r->arg, 0, "");
    }
    free(r);
}

void nat_report_recovered(const struct nat_container *c,
                          bool is_running,
                          const struct mu_container_exit *how)
{
    const struct mu_container_status status = status_of(c);
    struct nat_recovery *r = c->n->recovery;
    r->on_each(r->arg, &c->id, is_running, is_running ? &status : NULL, how);
    nat_report_recovery_step(c->n);
}

void nat_report_recovery_stopped(struct nat_instance *n)
{
    if (n->recovery != NULL) {
        /* Do not wait for the other containers. */
        n->recovery->code = -ECANCELED;
        n->recovery->pending = 1;
        nat_report_recovery_step(n);
    }
}
