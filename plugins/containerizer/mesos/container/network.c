#include "network.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "containers/task_network.h"
#include "docker_type/settings.h"
#include "kit/alloc.h"
#include "kit/jobs.h"
#include "machine.h"
#include "network/config_dir.h"
#include "network/networks.h"
#include "network/resolvers.h"

/* Marathon's default of --mesos_bridge_name. */
#define BRIDGE_NAME "mesos-bridge"

static bool has_network(const struct mu_container_info *info)
{
    return info->network != 0 && info->network != MU_NETWORK_HOST;
}

/* As in Mesos, a task in a task group shares the network of its executor, unless the task
 * names a network of its own. So does a nested container of a custom executor. */
static bool is_shared(const struct mu_task_info *task)
{
    return !has_network(&task->container) && task->executor != NULL &&
           (task->executor->type == MU_EXECUTOR_GROUP || !MU_ID_EMPTY(task->group));
}

static const struct mu_container_info *info_of(const struct mu_task_info *task)
{
    return is_shared(task) ? &task->executor->container : &task->container;
}

/* The network that CNI plugins connect the container to, or NULL. */
static const char *network_name_of(const struct nat_container *c)
{
    const struct mu_container_info *info = info_of(c->task);
    if (c->docker != NULL) {
        const char *name = c->docker->description->network;
        if (strcmp(name, "host") == 0 || strcmp(name, "none") == 0) {
            return NULL;
        }
        return strcmp(name, MU_PRIVATE_NETWORK) == 0 ? MU_PRIVATE_NETWORK
                                                     : NAT_DEFAULT_BRIDGE;
    }
    if (!has_network(info)) {
        return NULL;
    }
    return info->network_name != NULL ? info->network_name : BRIDGE_NAME;
}

int nat_container_check_network(const struct nat_instance *n,
                                const struct mu_task_info *task,
                                struct mu_error *err)
{
    const struct mu_container_info *info = info_of(task);
    int rc = plug_check_member(task, info, err);
    if (rc < 0) {
        return rc;
    }
    if (!has_network(info)) {
        return info->ports.count == 0
                   ? 0
                   : mu_fail(err, MU_E_UNSUPPORTED,
                             "a container in the host's network cannot map ports");
    }
    if (info->network == MU_NETWORK_NONE) {
        return mu_fail(err, MU_E_UNSUPPORTED,
                       "native containers without any network are not supported");
    }
    if (info->network == MU_NETWORK_USER && info->network_name == NULL) {
        return mu_fail(err, MU_E_INVALID, "the network of the container has no name");
    }
    return n->has_namespaces && !n->is_ephemeral
               ? 0
               : mu_fail(
                     err, MU_E_UNSUPPORTED,
                     "networks for native containers need an agent that runs as root, "
                     "and not with --launcher=posix");
}

/* Return the key that identifies the container's network. Containers with the same key
 * share a network. The key is the container's id, except for a task in a task group. The
 * sandbox of such a task is <executor>/tasks/<task>, and the key is the last component of
 * <executor>, which is unique on this agent. */
static void key_of(const struct nat_container *c, struct mu_container_id *out)
{
    static const char tasks[] = "/tasks";
    *out = c->id;
    if (!is_shared(c->task)) {
        return;
    }
    char *path = plug_strdup(c->sandbox);
    char *slash = strrchr(path, '/');
    if (slash != NULL) {
        *slash = '\0';
    }
    size_t len = strlen(path);
    if (len > strlen(tasks) && strcmp(path + len - strlen(tasks), tasks) == 0) {
        path[len - strlen(tasks)] = '\0';
        slash = strrchr(path, '/');
        if (MU_ID_SET(out, "executor", slash != NULL ? slash + 1 : path, NULL) < 0) {
            *out = c->id; /* the container gets a network for itself */
        }
    }
    free(path);
}

/* ---- connecting ---- */

static void fail(struct nat_container *c, int code, const char *text)
{
    const struct nat_status nothing = {0};
    c->handle(c,
              &(struct nat_event){
                  .type = NAT_EV_FAILED, .code = code, .text = text, .status = &nothing});
}

static void
on_joined(void *arg, int status, const char *text, struct nat_network *network)
{
    struct nat_container *c = arg;
    struct mu_error err;
    void (*then)(struct nat_container *) = c->connected;
    c->connected = NULL;
    c->network = network;
    if (status == 0) {
        then(c);
        return;
    }
    (void)mu_fail(&err, status, "join the network '%s': %s", network_name_of(c), text);
    fail(c, status, err.text);
}

void nat_container_connect(struct nat_container *c, void (*then)(struct nat_container *c))
{
    const struct mu_container_info *info = info_of(c->task);
    if (network_name_of(c) == NULL) {
        then(c);
        return;
    }
    struct mu_container_id key;
    key_of(c, &key);
    char *resolvers = nat_resolvers_of_task(c->task);
    const struct nat_network_ask ask = {
        .key = key.s,
        .name = network_name_of(c),
        .ports = c->docker != NULL ? &c->docker->description->ports : &info->ports,
        .hostname = info->hostname,
        .resolvers = resolvers,
        .private_task = plug_task_member(c->task) != NULL ? c->task : NULL,
    };
    c->connected = then;
    nat_network_join(c->n->networks, &ask, on_joined, c);
    free(resolvers);
}

int nat_container_network_progress(const struct nat_container *c,
                                   uint64_t *out_mark,
                                   struct mu_buf *text)
{
    if (c->connected == NULL) {
        return -ESRCH;
    }
    struct mu_container_id key;
    key_of(c, &key);
    return nat_network_progress(c->n->networks, key.s, out_mark, text);
}

/* ---- the end ---- */

/* The container may be freed while its network is removed, so find it by its id. */
struct farewell {
    struct nat_instance *n;
    struct mu_container_id id;
};

static struct farewell *farewell_create(const struct nat_container *c)
{
    struct farewell *f = PLUG_NEW(struct farewell);
    *f = (struct farewell){.n = c->n, .id = c->id};
    return f;
}

static void on_disconnected(void *arg)
{
    struct farewell *f = arg;
    struct nat_container *c = nat_container_find(f->n, f->id.s);
    void (*then)(struct nat_container *) = c != NULL ? c->disconnected : NULL;
    free(f);
    if (then != NULL) {
        c->disconnected = NULL;
        then(c);
    }
}

static void fail_stopped(struct nat_container *c)
{
    if (!c->n->is_stopping) {
        fail(c, -ECANCELED, "destroyed before it was started");
    }
}

bool nat_container_stop_connecting(struct nat_container *c)
{
    if (c->connected == NULL) {
        return false;
    }
    struct farewell *f = farewell_create(c);
    c->connected = NULL;
    c->disconnected = fail_stopped;
    if (!nat_network_cancel(c->n->networks, c, on_disconnected, f)) {
        /* Other containers use the network, so it stays. The machine is in the middle of
         * a step, so deliver the event in the next loop iteration. */
        plug_jobs_later(&c->n->jobs, on_disconnected, f);
    }
    return true;
}

void nat_container_disconnect(struct nat_container *c,
                              void (*then)(struct nat_container *c))
{
    struct nat_network *network = c->network;
    c->network = NULL;
    if (c->disconnected != NULL) {
        /* The network is being removed already. Replace the callback, so that only the
         * latest caller continues afterwards. */
        c->disconnected = then;
        return;
    }
    struct farewell *f = network != NULL ? farewell_create(c) : NULL;
    if (network != NULL && nat_network_leave(network, on_disconnected, f)) {
        c->disconnected = then;
        return;
    }
    free(f);
    then(c);
}

void nat_container_reconnect(struct nat_container *c)
{
    /* The settings of the type DOCKER may no longer be valid, so always look. */
    if (c->task->container.type == MU_CONTAINER_DOCKER || network_name_of(c) != NULL) {
        struct mu_container_id key;
        key_of(c, &key);
        c->network = nat_network_rejoin(c->n->networks, key.s);
    }
}
