/* See agent_api.h. */
#include "operator/agent/agent_api.h"

#include <errno.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "base/list.h"
#include "executors/executor_api.h"
#include "mesos/agent.pb-c.h"
#include "mesos/fields.h"
#include "mesos/json_write.h"
#include "mesos/task_write.h"
#include "mesos/wire.h"
#include "operator/agent/agent_calls.h"
#include "operator/agent/containers.h"
#include "operator/agent/nested.h"
#include "operator/agent/process_input.h"
#include "operator/agent/reads.h"
#include "operator/agent/roots.h"

struct agent_api {
    struct agent_calls calls; /* first, because the entries get this struct as `arg` */
    struct operator_api *api;
    struct mu_executor_transport transport;
    struct executor_api *executors; /* NULL: the agent has not started */
    struct mu_list removals;        /* unanswered calls of PRUNE_IMAGES */
};

/* ---- images ---- */

/* One call of PRUNE_IMAGES. It lives until all containerizers have answered. */
struct removal {
    struct mu_list node;
    struct operator_call *c; /* NULL: answered already */
    size_t pending;
    struct mu_error err; /* the first failure; code 0: none */
};

static void answer(struct removal *r)
{
    struct operator_call *c = r->c;
    r->c = NULL;
    mu_list_remove(&r->node);
    if (c != NULL && r->err.code < 0) {
        operator_call_refuse(c, 500, r->err.text);
    } else if (c != NULL) {
        operator_call_done(c, 200);
    }
}

static void on_pruned(void *arg, int status, const char *text)
{
    struct removal *r = arg;
    if (status < 0 && r->err.code == 0) {
        (void)mu_fail(&r->err, status, "Failed to prune images: %s", text);
    }
    if (--r->pending == 0) {
        answer(r);
        free(r);
    }
}

static void read_excluded(const struct operator_call *c, struct mu_strings *out)
{
    const Mesos__V1__Agent__Call *call = (const Mesos__V1__Agent__Call *)c->message;
    const Mesos__V1__Agent__Call__PruneImages *ask = call->prune_images;
    for (size_t i = 0; ask != NULL && i < ask->n_excluded_images; i++) {
        const Mesos__V1__Image *image = ask->excluded_images[i];
        if (image->docker != NULL) {
            mu_strings_add(out, image->docker->name);
        }
    }
}

/* All containerizers remove the images that no container uses. */
static void images_prune(void *arg, struct operator_call *c)
{
    struct agent_api *a = arg;
    const struct agent_containerizer *list = a->calls.agent->containerizers;
    struct mu_strings excluded = {0};
    struct removal *r = MU_NEW(struct removal);
    read_excluded(c, &excluded);
    r->c = c;
    r->pending = 1; /* so that r lives until the loop below has ended */
    mu_list_init(&r->node);
    mu_list_append(&a->removals, &r->node);
    for (size_t i = 0; i < a->calls.agent->containerizer_count; i++) {
        const struct mu_containerizer_ops *ops = list[i].ops;
        /* As in Mesos, containerizers without prune_images() have nothing to do. */
        if (ops->prune_images != NULL) {
            r->pending++;
            ops->prune_images(list[i].instance, &excluded, on_pruned, r);
        }
    }
    mu_strings_release(&excluded);
    on_pruned(r, 0, "");
}

/* Refuse the calls that still wait. The containerizers finish their work later. */
static void images_stop(struct agent_api *a)
{
    struct mu_list *node;
    while ((node = mu_list_first(&a->removals)) != NULL) {
        struct removal *r = mu_list_entry(node, struct removal, node);
        (void)mu_fail(&r->err, -ECANCELED, "the agent is stopping");
        answer(r);
    }
}

/* ---- the operator API ---- */

/* Most calls have MU_ACTION_OPEN, so no permission is checked before they run. Their
 * answers leave out what the caller may not see, and the calls about containers check the
 * permission themselves. */
static const struct operator_entry entries[] = {
    {.type = "GET_STATE", .action = MU_ACTION_OPEN, .run = reads_state},
    {.type = "GET_TASKS", .action = MU_ACTION_OPEN, .run = reads_tasks},
    {.type = "GET_EXECUTORS", .action = MU_ACTION_OPEN, .run = reads_executors},
    {.type = "GET_FRAMEWORKS", .action = MU_ACTION_OPEN, .run = reads_frameworks},
    {.type = "GET_AGENT", .action = MU_ACTION_READ, .run = reads_agent},
    {.type = "GET_OPERATIONS", .action = MU_ACTION_READ, .run = reads_operations},
    {.type = "GET_RESOURCE_PROVIDERS", .action = MU_ACTION_READ, .run = reads_providers},
    {.type = "GET_CONTAINERS", .action = MU_ACTION_OPEN, .run = reads_containers},
    {.type = "LAUNCH_CONTAINER", .action = MU_ACTION_OPEN, .run = containers_launch},
    {.type = "LAUNCH_NESTED_CONTAINER",
     .action = MU_ACTION_OPEN,
     .run = containers_launch},
    {.type = "WAIT_CONTAINER", .action = MU_ACTION_OPEN, .run = containers_wait},
    {.type = "WAIT_NESTED_CONTAINER", .action = MU_ACTION_OPEN, .run = containers_wait},
    {.type = "KILL_CONTAINER", .action = MU_ACTION_OPEN, .run = containers_kill},
    {.type = "KILL_NESTED_CONTAINER", .action = MU_ACTION_OPEN, .run = containers_kill},
    {.type = "REMOVE_CONTAINER", .action = MU_ACTION_OPEN, .run = containers_remove},
    {.type = "REMOVE_NESTED_CONTAINER",
     .action = MU_ACTION_OPEN,
     .run = containers_remove},
    {.type = "LAUNCH_NESTED_CONTAINER_SESSION",
     .action = MU_ACTION_OPEN,
     .run = containers_session},
    {.type = "ATTACH_CONTAINER_OUTPUT",
     .action = MU_ACTION_OPEN,
     .run = containers_output},
    {.type = "PRUNE_IMAGES", .action = MU_ACTION_REMOVE_IMAGES, .run = images_prune},
};
static const char *const streams[] = {"LAUNCH_NESTED_CONTAINER_SESSION",
                                      "ATTACH_CONTAINER_OUTPUT", NULL};
static const char *const with_defaults[] = {"GET_CONTAINERS", "PRUNE_IMAGES", NULL};

struct agent_api *agent_api_create(const struct mu_host *host,
                                   const struct mu_core *core,
                                   struct operator_common *common)
{
    struct agent_api *a = MU_NEW(struct agent_api);
    a->calls = (struct agent_calls){.host = host, .core = core};
    mu_list_init(&a->removals);
    const struct operator_api_config cfg = {
        .host = host,
        .role = MU_ROLE_AGENT,
        .listener = "agent",
        .prefix = "/slave(1)",
        .name = "agent::Call",
        .call = &mesos__v1__agent__call__descriptor,
        .response = &mesos__v1__agent__response__descriptor,
        .entries = entries,
        .entry_count = MU_COUNT_OF(entries),
        .records = process_input_begin,
        .streams = streams,
        .with_defaults = with_defaults,
        .arg = a,
        .common = common,
    };
    a->api = operator_api_create(&cfg);
    return a;
}

void agent_api_call(struct agent_api *a,
                    const char *principal,
                    const char *json,
                    size_t len,
                    mu_operator_cb cb,
                    void *arg)
{
    operator_api_call(a->api, principal, json, len, cb, arg);
}

void agent_api_stop(struct agent_api *a)
{
    if (a != NULL) {
        images_stop(a);
        if (a->calls.agent != NULL) {
            roots_stop(a->calls.roots);
            nested_stop(a->calls.nested);
        }
        operator_api_stop(a->api);
    }
}

void agent_api_destroy(struct agent_api *a)
{
    if (a != NULL) {
        nested_destroy(a->calls.nested);
        roots_destroy(a->calls.roots);
        executor_api_destroy(a->executors);
        operator_api_destroy(a->api);
        free(a);
    }
}

/* ---- the transport ---- */

static int on_start(void *arg, const struct mu_agent_core *agent, struct mu_error *err)
{
    struct agent_api *a = arg;
    /* Dashboards ask for these metrics. Muster has no resource providers. */
    const struct mu_host *host = a->calls.host;
    host->gauge_set(host, "resource_provider_manager/subscribed", 0);
    host->counter_add(host, "resource_provider_manager/events/subscribe", 0);
    host->counter_add(host, "resource_provider_manager/events/disconnect", 0);
    a->calls.agent = agent;
    a->calls.nested = nested_create(a->calls.core, agent);
    a->calls.roots = roots_create();
    a->executors = executor_api_create(a->calls.host, agent);
    int rc = executor_api_start(a->executors, err);
    return rc < 0 ? rc : operator_api_start(a->api, err);
}

static void on_stop(void *arg)
{
    const struct agent_api *a = arg;
    executor_api_stop(a->executors);
}

static void on_environment(void *arg,
                           const struct mu_container_id *id,
                           const struct mu_task_info *task,
                           struct mu_pairs *env)
{
    const struct agent_api *a = arg;
    executor_api_add_token(a->executors, id, task, env);
}

static void on_tell(void *arg, const struct mu_container_id *id, const struct mu_msg *m)
{
    const struct agent_api *a = arg;
    if (m->type == MU_MSG_STATUS_UPDATE) {
        roots_on_status(&a->calls, &m->statuses[0]);
    } else {
        executor_api_tell(a->executors, id, m);
    }
}

static bool
on_ended(void *arg, const struct mu_container_id *id, const struct mu_container_exit *how)
{
    const struct agent_api *a = arg;
    roots_on_ended(&a->calls, id, how);
    nested_root_ended(a->calls.nested, id->s);
    return false; /* an executor waits for the answer to each of its calls */
}

static int write_task(const struct mu_task_info *task, bool is_json, struct mu_buf *out)
{
    Mesos__V1__TaskInfo *m = mesos_task_create(task, false);
    if (is_json) {
        struct mu_jw w;
        mu_jw_init(&w, out);
        mesos_json_write(&w, &m->base);
    } else {
        (void)mesos_wire_write(out, &m->base);
    }
    mesos_message_destroy(&m->base);
    return mu_buf_ok(out) ? 0 : -E2BIG;
}

const struct mu_executor_transport *agent_api_transport(struct agent_api *a)
{
    a->transport = (struct mu_executor_transport){.arg = a,
                                                  .abilities = MU_CAN_EXECUTE,
                                                  .start = on_start,
                                                  .stop = on_stop,
                                                  .environment = on_environment,
                                                  .tell = on_tell,
                                                  .ended = on_ended,
                                                  .write_task = write_task};
    return &a->transport;
}
