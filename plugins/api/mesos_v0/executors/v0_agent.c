/* See v0_agent.h. */
#include "executors/v0_agent.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "executors/executor_links.h"
#include "executors/reach.h"
#include "mesos/executor/v0_read.h"
#include "mesos/executor/v0_write.h"
#include "mesos/fields.h"

struct v0_agent {
    const struct mu_locked_core *process;
    const struct mu_host *host;
    const struct mu_agent_core *core;
    struct v0_inbox *inbox; /* NULL: the agent has not started */
    struct v0_outbox *outbox;
    struct mu_executor_transport transport;
    struct executor_links *links; /* NULL: the agent has stopped */
};

/* A message that is about one executor. */
struct call {
    struct v0_agent *v;
    const struct v0_message *m;
    struct agent_executor_view executor; /* its pointers are valid until the next step */
    struct mu_framework_id framework_id;
    struct mu_executor_id executor_id;
};

/* Drop the message. Always returns false, which is a handler's result for a sender that
 * is not a known executor. */
static bool drop(const struct call *c, const char *why)
{
    v0_inbox_drop(c->v->inbox, c->m, why);
    return false;
}

static void
pass_on(const struct call *c, enum mu_executor_news news, const struct mu_msg *m)
{
    c->v->core->report(c->v->core, news, &c->executor.container_id, m, NULL);
}

/* ---- who has sent the message ---- */

static bool find_executor(struct call *c,
                          const Mesos__V1__FrameworkID *framework,
                          const Mesos__V1__ExecutorID *executor)
{
    struct mu_error err;
    if (executor == NULL) {
        return drop(c, "it names no executor");
    }
    if (MU_ID_SET(&c->framework_id, "framework_id", framework->value, &err) < 0 ||
        MU_ID_SET(&c->executor_id, "executor_id", executor->value, &err) < 0) {
        return drop(c, err.text);
    }
    return c->v->core->executor_by_ids(c->v->core->state, &c->framework_id,
                                       &c->executor_id, &c->executor) ||
           drop(c, "the agent has no such executor");
}

static bool has_signed_in(const struct call *c)
{
    const struct executor_tokens *t = &c->v->core->tokens;
    return t->check_key(t->arg, &c->executor.container_id, c->m->key) ||
           drop(c, "the key of this executor is missing: send to MESOS_SLAVE_PID");
}

/* Return true if the message comes from the executor that has registered with these ids.
 */
static bool is_from_executor(struct call *c,
                             const Mesos__V1__FrameworkID *framework,
                             const Mesos__V1__ExecutorID *executor)
{
    if (!find_executor(c, framework, executor) || !has_signed_in(c)) {
        return false;
    }
    if (c->executor.address == NULL ||
        strcmp(c->executor.address, c->m->sender.text) != 0) {
        return drop(c, "the executor has not registered from this address");
    }
    executor_links_on_heard(c->v->links, &c->executor.container_id);
    return true;
}

/* ---- messages of executors ---- */

static bool on_register(struct call *c, void *body)
{
    const Mesos__Internal__RegisterExecutorMessage *m = body;
    const struct agent_executor_view *e = &c->executor;
    if (!find_executor(c, m->framework_id, m->executor_id) || !has_signed_in(c)) {
        return false;
    }
    /* Refuse a second registration, so that another process cannot take over the
     * executor's tasks. */
    if (e->address != NULL || (e->has_subscribed && !e->is_ending)) {
        return drop(c, "the executor has registered already");
    }
    if (!reach_allows(c->m, e)) {
        return drop(c, "the executor announces the address of another host, to which the "
                       "agent does not connect: set LIBPROCESS_IP");
    }
    if (executor_links_is_taken(c->v->links, &c->m->sender, e->agent)) {
        return drop(c, "another executor has the port that this one announces");
    }
    executor_links_on_register(c->v->links, &e->container_id, &c->m->sender);
    return true;
}

static void pass_update(const struct call *c, const Mesos__Internal__StatusUpdate *update)
{
    struct mu_msg m;
    struct mu_error err;
    if (mesos_v0_update_read(update, &c->framework_id, &c->executor_id, &m, &err) < 0) {
        (void)drop(c, err.text);
        return;
    }
    pass_on(c, MU_EXECUTOR_CALLED, &m);
    mu_msg_release(&m);
}

static bool on_reregister(struct call *c, void *body)
{
    Mesos__Internal__ReregisterExecutorMessage *m = body;
    if (!is_from_executor(c, m->framework_id, m->executor_id)) {
        return false;
    }
    /* During the recovery, this message can only answer a ReconnectExecutor of the
     * agent's previous process. Ignore it. This process sends its own ReconnectExecutor
     * after the recovery. */
    if (c->executor.is_recovering) {
        return true;
    }
    executor_links_confirm_return(c->v->links, &c->executor.container_id);
    /* Pass on the updates before the list of tasks, because they may be about tasks that
     * are not in the list. */
    mesos_v0_updates_sort(m);
    for (size_t i = 0; i < m->n_updates; i++) {
        pass_update(c, m->updates[i]);
    }
    struct mu_msg tasks;
    mesos_v0_tasks_read(m, &tasks);
    executor_links_on_reregister(c->v->links, &c->executor.container_id, &tasks);
    mu_msg_release(&tasks);
    return true;
}

static bool on_update(struct call *c, void *body)
{
    const Mesos__Internal__StatusUpdateMessage *m = body;
    if (!is_from_executor(c, m->update->framework_id, m->update->executor_id)) {
        return false;
    }
    /* After a restart of the agent, earlier updates may be missing. ReregisterExecutor
     * contains all unacknowledged updates. So drop this update until the executor has
     * subscribed, or it would overtake the earlier updates. */
    if (c->executor.has_subscribed) {
        pass_update(c, m->update);
    }
    return true;
}

static void pass_data(const struct call *c,
                      enum mu_executor_news news,
                      const ProtobufCBinaryData *data)
{
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_EXECUTOR_DATA);
    m.framework_id = c->framework_id;
    m.executor_id = c->executor_id;
    mu_msg_set_data(&m, data->data, data->len);
    pass_on(c, news, &m);
    mu_msg_release(&m);
}

static bool on_executor_data(struct call *c, void *body)
{
    const Mesos__Internal__ExecutorToFrameworkMessage *m = body;
    if (!is_from_executor(c, m->framework_id, m->executor_id)) {
        return false;
    }
    pass_data(c, MU_EXECUTOR_CALLED, &m->data);
    return true;
}

/* ---- messages of schedulers ---- */

/* Always returns false: a scheduler opens a connection for each message, so no connection
 * needs to stay open. */
static bool on_scheduler_data(struct call *c, void *body)
{
    const Mesos__Internal__FrameworkToExecutorMessage *m = body;
    const struct executor_tokens *t = &c->v->core->tokens;
    if (!find_executor(c, m->framework_id, m->executor_id)) {
        return false;
    }
    const char *scheduler = c->executor.scheduler_address;
    if (scheduler == NULL || strcmp(scheduler, c->m->sender.text) != 0) {
        return drop(c, "the master has not named this address for the framework");
    }
    /* A scheduler has no key. So if the agent requires keys, it at least checks that the
     * message comes from the scheduler's host. */
    bool is_open = t->check_key(t->arg, &c->executor.container_id, "");
    if (!is_open && strcmp(c->m->sender.ip, c->m->source) != 0) {
        return drop(c, "it does not come from the host of the scheduler");
    }
    pass_data(c, MU_EXECUTOR_SCHEDULER_DATA, &m->data);
    return false;
}

static void forward(void *arg, const char *address, const struct mu_msg *data)
{
    const struct v0_agent *v = arg;
    struct agent_executor_view e;
    struct v0_address from, to;
    if (!v->core->executor_by_ids(v->core->state, &data->framework_id, &data->executor_id,
                                  &e) ||
        v0_address_make(V0_AGENT_NAME, e.agent->ip, e.agent->port, &from, NULL) < 0 ||
        v0_address_parse(address, &to, NULL) < 0) {
        return; /* framework messages may get lost */
    }
    ProtobufCMessage *m = mesos_v0_to_framework_create(data);
    v0_outbox_send_once(v->outbox, &from, &to, m);
    mesos_message_destroy(m);
}

/* ---- the inbox ---- */

static const ProtobufCMessageDescriptor *const types[] = {
    &mesos__internal__register_executor_message__descriptor,
    &mesos__internal__reregister_executor_message__descriptor,
    &mesos__internal__status_update_message__descriptor,
    &mesos__internal__executor_to_framework_message__descriptor,
    &mesos__internal__framework_to_executor_message__descriptor,
};
/* The handlers, in the order of `types`. Each returns true if the sender is an executor
 * of this agent. */
static bool (*const handlers[MU_COUNT_OF(types)])(struct call *c, void *body) = {
    on_register, on_reregister, on_update, on_executor_data, on_scheduler_data,
};

static bool on_message(void *arg, const struct v0_message *m)
{
    struct call c = {.v = arg, .m = m};
    void *body = c.v->links != NULL ? v0_inbox_decode(c.v->inbox, m) : NULL;
    bool is_known = false;
    for (size_t i = 0; i < MU_COUNT_OF(types) && body != NULL; i++) {
        if (types[i] == m->type) {
            is_known = handlers[i](&c, body);
        }
    }
    mesos_message_destroy(body);
    return is_known;
}

static void on_lost(void *arg, uint64_t peer_id)
{
    const struct v0_agent *v = arg;
    if (v->links != NULL) {
        executor_links_on_lost(v->links, peer_id);
    }
}

/* ---- the transport ---- */

/* Set a variable, unless the executor's own description sets it. */
static void set_variable(const struct mu_task_info *task,
                         struct mu_pairs *env,
                         const char *name,
                         const char *value)
{
    if (mu_pairs_get(&task->command.env, name) == NULL &&
        mu_pairs_get(&task->secret_env, name) == NULL) {
        mu_pairs_set(env, name, value);
    }
}

static void add_environment(void *arg,
                            const struct mu_container_id *id,
                            const struct mu_task_info *task,
                            struct mu_pairs *env)
{
    const struct v0_agent *v = arg;
    struct agent_executor_view e;
    struct v0_address own;
    if (!v->core->executor_by_container(v->core->state, id, &e) ||
        executor_links_own_address(v->core, e.agent, id, &own, NULL) < 0) {
        return;
    }
    if (strcmp(own.name, V0_AGENT_NAME) != 0) {
        set_variable(task, env, "MESOS_SLAVE_PID", own.text);
    }
    set_variable(task, env, "LIBPROCESS_PORT", "0");
    /* Mesos' driver library listens on LIBPROCESS_IP. Without this variable, the library
     * resolves the name of its host. */
    uint32_t network = task->container.network;
    if ((network == 0 || network == MU_NETWORK_HOST) &&
        mu_pairs_get(env, "LIBPROCESS_IP") == NULL && reach_is_local(own.ip)) {
        set_variable(task, env, "LIBPROCESS_IP", own.ip);
    }
}

static void tell(void *arg, const struct mu_container_id *id, const struct mu_msg *m)
{
    const struct v0_agent *v = arg;
    executor_links_tell(v->links, id, m);
}

static void recall(void *arg, const struct mu_container_id *id, const char *address)
{
    const struct v0_agent *v = arg;
    executor_links_recall(v->links, id, address);
}

static void dismiss(void *arg, const struct mu_container_id *id)
{
    const struct v0_agent *v = arg;
    executor_links_dismiss(v->links, id);
}

static bool hold_exit(void *arg,
                      const struct mu_container_id *id,
                      const struct mu_container_exit *how)
{
    const struct v0_agent *v = arg;
    return executor_links_hold_exit(v->links, id, how);
}

static int start(void *arg, const struct mu_agent_core *core, struct mu_error *err)
{
    struct v0_agent *v = arg;
    v->core = core;
    v->inbox = v0_inbox_create(&(struct v0_inbox_config){
        .core = v->process,
        .listener = "agent",
        .name = V0_AGENT_NAME,
        .types = types,
        .type_count = MU_COUNT_OF(types),
        .message = on_message,
        .lost = on_lost,
        .arg = v,
    });
    v->outbox = v0_outbox_create(v->host);
    v->links = executor_links_create(v->host, core, v->inbox, v->outbox);
    return v0_inbox_start(v->inbox, err);
}

static void stop(void *arg)
{
    struct v0_agent *v = arg;
    executor_links_destroy(mu_steal(&v->links));
    v0_outbox_destroy(mu_steal(&v->outbox));
}

const struct mu_executor_transport *v0_agent_transport(struct v0_agent *v)
{
    v->transport = (struct mu_executor_transport){.arg = v,
                                                  .abilities = MU_CAN_EXECUTE | MU_CAN_V0,
                                                  .start = start,
                                                  .stop = stop,
                                                  .environment = add_environment,
                                                  .tell = tell,
                                                  .ended = hold_exit,
                                                  .recall = recall,
                                                  .dismiss = dismiss,
                                                  .forward = forward};
    return &v->transport;
}

struct v0_agent *v0_agent_create(const struct mu_locked_core *process,
                                 const struct mu_host *host)
{
    struct v0_agent *v = MU_NEW(struct v0_agent);
    v->process = process;
    v->host = host;
    return v;
}

void v0_agent_destroy(struct v0_agent *v)
{
    if (v != NULL) {
        v0_inbox_destroy(v->inbox);
        free(v);
    }
}
