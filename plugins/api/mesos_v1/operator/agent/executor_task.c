/* See executor_task.h. */
#include "operator/agent/executor_task.h"

#include <string.h>

#include "base/alloc.h"
#include "domain/task.h"
#include "domain/texts.h"
#include "interfaces/containerizers.h"
#include "mesos/fields.h"
#include "mesos/task_read.h"
#include "mesos/wire.h"

/* The label of a container that names its task. */
#define TASK_LABEL "task"

/* ---- the call ---- */

/* Read the call as if it were a TaskInfo. The caller drops the reference to *out. */
static int read_as_task(const Mesos__V1__Agent__Call *call,
                        const struct agent_executor_view *executor,
                        struct mu_task_info **out,
                        struct mu_error *err)
{
    char nothing[] = "";
    Mesos__V1__TaskID task_id = MESOS__V1__TASK_ID__INIT;
    Mesos__V1__AgentID agent_id = MESOS__V1__AGENT_ID__INIT;
    Mesos__V1__TaskInfo m = MESOS__V1__TASK_INFO__INIT;
    m.name = task_id.value = agent_id.value = nothing;
    m.task_id = &task_id;
    m.agent_id = &agent_id;
    if (call->type == MESOS__V1__AGENT__CALL__TYPE__LAUNCH_NESTED_CONTAINER) {
        m.command = call->launch_nested_container->command;
        m.container = call->launch_nested_container->container;
        return mesos_task_read(&m, &executor->framework->id, NULL, out, err);
    }
    const Mesos__V1__Agent__Call__LaunchContainer *from = call->launch_container;
    mu_auto_free Mesos__V1__TaskInfo__LimitsEntry *entries =
        mu_xcalloc(from->n_limits + 1, sizeof(*entries));
    mu_auto_free Mesos__V1__TaskInfo__LimitsEntry **limits =
        mu_xcalloc(from->n_limits + 1, sizeof(*limits));
    for (size_t i = 0; i < from->n_limits; i++) {
        mesos__v1__task_info__limits_entry__init(&entries[i]);
        entries[i].key = from->limits[i]->key;
        entries[i].value = from->limits[i]->value;
        limits[i] = &entries[i];
    }
    m.command = from->command;
    m.container = from->container;
    m.resources = from->resources;
    m.n_resources = from->n_resources;
    m.limits = limits;
    m.n_limits = from->n_limits;
    return mesos_task_read(&m, &executor->framework->id, NULL, out, err);
}

/* ---- the task ---- */

/* Return true if the framework has named this user for the task. If it has named none,
 * t->command.user is a default that the master has not checked. */
static bool names_user(const struct mu_task_info *t, const char *user)
{
    ProtobufCMessage *m = NULL;
    struct mu_error err;
    if (t->wire == NULL ||
        mesos_wire_read(t->wire, t->wire_len, &mesos__v1__task_info__descriptor, &m,
                        &err) < 0) {
        return false;
    }
    const Mesos__V1__CommandInfo *command = ((const Mesos__V1__TaskInfo *)m)->command;
    bool is_named = command != NULL && texts_equal(command->user, user);
    mesos_message_destroy(m);
    return is_named;
}

static const struct mu_volume *volume_at(const struct mu_task_info *t, const char *path)
{
    for (size_t i = 0; i < t->container.volumes.count; i++) {
        if (texts_equal(t->container.volumes.v[i].container_path, path)) {
            return &t->container.volumes.v[i];
        }
    }
    return NULL;
}

/* The executor may add volumes from the two sandboxes. It does so for persistent volumes,
 * which the agent mounts directly. */
static bool has_volumes(const struct mu_task_info *t, const struct mu_volumes *wanted)
{
    for (size_t i = 0; i < wanted->count; i++) {
        const struct mu_volume *v = &wanted->v[i], *own = volume_at(t, v->container_path);
        bool is_of_host = v->host_path != NULL && v->host_path[0] == '/';
        if (own == NULL
                ? is_of_host
                : own->read_only != v->read_only ||
                      (is_of_host && !texts_equal(own->host_path, v->host_path))) {
            return false;
        }
    }
    return true;
}

static bool has_network(const struct mu_container_info *c)
{
    return c->network != 0 && c->network != MU_NETWORK_HOST;
}

/* Return the first member of the call that differs from the task, or NULL. */
static const char *difference(const struct mu_task_info *call,
                              const struct mu_task_info *t,
                              const char *executor_user)
{
    const struct mu_container_info *x = &call->container, *y = &t->container;
    const char *user = call->command.user;
    /* Before Mesos 1.10, the call has no resources. The command then identifies the task.
     */
    if (call->resources.count == 0
            ? !texts_equal(call->command.value, t->command.value)
            : !mu_resources_equal(&call->resources, &t->resources)) {
        return call->resources.count == 0 ? "command.value" : "resources";
    }
    if (call->resources.count > 0 && (call->limits.cpus_milli != t->limits.cpus_milli ||
                                      call->limits.mem_milli != t->limits.mem_milli)) {
        return "limits";
    }
    if (user != NULL && !texts_equal(user, executor_user) && !names_user(t, user)) {
        return "command.user";
    }
    if (!texts_pairs_same_order(&call->secret_env, &t->secret_env)) {
        return "command.environment";
    }
    if (!has_volumes(t, &x->volumes) || !task_files_equal(&call->files, &t->files) ||
        !mu_external_volumes_equal(&call->externals, &t->externals)) {
        return "container.volumes";
    }
    bool is_same = texts_equal(x->image, y->image) && has_network(x) == has_network(y) &&
                   texts_equal(x->network_name, y->network_name) &&
                   x->ports.count == y->ports.count &&
                   texts_equal(x->hostname, y->hostname) &&
                   texts_pairs_same_order(&x->parameters, &y->parameters);
    return is_same ? NULL : "container";
}

struct match {
    const struct mu_task_info *call;
    const struct mu_container_id *executor;
    const char *executor_user;
    struct mu_strings busy;          /* the tasks that have a running container */
    size_t live_tasks;               /* of the executor */
    const struct mu_task_info *task; /* borrowed from the agent; NULL: none fits */
    const char *difference;          /* from the task that fits best */
};

static void note_busy(void *arg, const void *row)
{
    struct match *m = arg;
    const struct mu_local_task_row *t = row;
    const char *task = mu_pairs_get(&t->info->labels, TASK_LABEL);
    if (task != NULL && strcmp(t->context.parent.s, m->executor->s) == 0 &&
        !mu_task_state_is_terminal((enum mu_task_state)t->state)) {
        mu_strings_add(&m->busy, task);
    }
}

static void try_task(void *arg, const void *row)
{
    struct match *m = arg;
    const struct mu_local_task_row *t = row;
    bool is_free = strcmp(t->container->s, m->executor->s) == 0 &&
                   !mu_task_state_is_terminal((enum mu_task_state)t->state);
    m->live_tasks += is_free;
    for (size_t i = 0; is_free && i < m->busy.count; i++) {
        is_free = strcmp(m->busy.v[i], t->info->id.s) != 0;
    }
    if (!is_free) {
        return;
    }
    const char *why = difference(m->call, t->info, m->executor_user);
    /* Several tasks may fit. Leave those with another command for their own calls. */
    if (why == NULL && (m->task == NULL ||
                        texts_equal(m->call->command.value, t->info->command.value))) {
        m->task = t->info;
    } else if (why != NULL && (m->difference == NULL || strcmp(why, "resources") != 0)) {
        m->difference = why;
    }
}

/* ---- the container ---- */

static struct mu_task_info *
combine(const struct match *m, const struct agent_executor_view *executor, const char *id)
{
    const struct mu_task_info *call = m->call;
    struct mu_task_info *t = task_info_copy(m->task);
    mu_text_set(&t->name, id);
    task_command_release(&t->command);
    t->command = (struct mu_command){0};
    task_command_copy(&t->command, &call->command);
    /* The task's user is unset if the agent does not switch users. */
    bool has_own_user =
        call->command.user != NULL && !texts_equal(call->command.user, m->executor_user);
    mu_text_set(&t->command.user,
                has_own_user ? m->task->command.user : m->executor_user);
    for (size_t i = 0; i < call->container.volumes.count; i++) {
        const struct mu_volume *v = &call->container.volumes.v[i];
        if (volume_at(m->task, v->container_path) == NULL) {
            (void)mu_volumes_add(&t->container.volumes, v->container_path, v->host_path,
                                 v->read_only);
        }
    }
    t->container.type = MU_CONTAINER_MESOS;
    if (t->container.image ==
        NULL) { /* as in Mesos, it then has the image of its parent */
        mu_text_set(&t->container.image, executor->info->container.image);
    }
    t->has_terminal = call->has_terminal;
    t->terminal_rows = call->terminal_rows;
    t->terminal_columns = call->terminal_columns;
    /* The executor does all of this itself. */
    mu_checks_release(&t->checks);
    t->max_completion_ms = 0;
    free(mu_steal(&t->wire));
    t->wire_len = 0;
    mu_pairs_release(&t->labels);
    mu_pairs_add(&t->labels, TASK_LABEL, m->task->id.s);
    /* The agent and its containerizers tell the container from the executor's own by the
     * group. The agent has made this id as a UUID. */
    memcpy(t->group.s, executor->container_id.s, sizeof(t->group.s) - 1);
    return t;
}

int executor_task_describe(const struct agent_calls *a,
                           const Mesos__V1__Agent__Call *call,
                           const struct agent_executor_view *executor,
                           const char *id,
                           struct mu_task_info **out,
                           struct mu_error *err)
{
    struct agent_container_view parent;
    if (!a->agent->container_get(a->agent->state, executor->container_id.s, &parent) ||
        !parent.runs) {
        return mu_fail(err, MU_E_NOT_FOUND, "Parent container %s does not exist",
                       executor->container_id.s);
    }
    struct mu_task_info *wanted = NULL;
    int rc = read_as_task(call, executor, &wanted, err);
    if (rc == 0 && ((plug_containerizer_named(a->host, parent.containerizer).abilities &
                     MU_CONTAINERIZER_NESTING) == 0 ||
                    wanted->container.type == MU_CONTAINER_DOCKER)) {
        rc = mu_fail(
            err, MU_E_UNSUPPORTED,
            "A nested container with resources or settings of its own must be a native "
            "container, and so must its executor. Use the container type MESOS");
    }
    struct match m = {.call = wanted,
                      .executor = &executor->container_id,
                      .executor_user = parent.info->command.user};
    if (rc == 0) {
        a->agent->nested_each(a->agent->state, note_busy, &m);
        (void)a->core->query(a->core, MU_Q_LOCAL_TASKS, NULL, try_task, &m);
    }
    /* The container of a task that the executor has reported as ended counts too. */
    if (m.task != NULL && m.busy.count < m.live_tasks) {
        *out = combine(&m, executor, id);
    } else if (m.task == NULL && m.difference != NULL) {
        rc = mu_fail(err, MU_E_UNSUPPORTED,
                     "'%s' differs from the executor's tasks. A nested container with "
                     "resources or settings of its own must have those of a task",
                     m.difference);
    } else if (rc == 0) {
        rc = mu_fail(err, MU_E_UNSUPPORTED,
                     "All tasks of the executor have a container. A nested container "
                     "with resources or settings of its own needs a task");
    }
    mu_strings_release(&m.busy);
    mu_task_info_unref(wanted);
    return rc;
}
