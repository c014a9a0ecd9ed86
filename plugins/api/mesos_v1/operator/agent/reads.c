/* See reads.h. */
#include "operator/agent/reads.h"

#include <string.h>

#include "base/alloc.h"
#include "base/map.h"
#include "base/vec.h"
#include "mesos/agent.pb-c.h"
#include "mesos/fields.h"
#include "mesos/ids.h"
#include "mesos/labels.h"
#include "mesos/operator/operation_write.h"
#include "mesos/operator/rows_write.h"
#include "mesos/resources.h"
#include "mesos/status.h"
#include "mesos/task_write.h"
#include "mesos/times.h"
#include "operator/agent/container_id.h"
#include "operator/agent/nested.h"
#include "rights/viewer.h"
#include "views/container_limits.h"

#define CREATE(name)                                                                     \
    mesos_message_create(&mesos__v1__agent__response__##name##__descriptor)

/* Call cb for each task that the caller may see. */
static void each_task(const struct agent_calls *a,
                      const struct operator_call *c,
                      mu_row_cb cb,
                      void *arg)
{
    struct plug_viewer viewer;
    plug_viewer_init_person(&viewer, a->host, a->core, c->principal);
    (void)plug_view(&viewer, MU_Q_LOCAL_TASKS, NULL, cb, arg);
}

/* ---- tasks ---- */

typedef MU_VEC(Mesos__V1__Task *) task_list;

struct tasks {
    task_list queued, launched, terminated, completed;
};

static void add_task(void *arg, const void *row)
{
    struct tasks *lists = arg;
    const struct mu_local_task_row *t = row;
    bool has_ended = mu_task_state_is_terminal((enum mu_task_state)t->state);
    /* A task that has ended is listed as "terminated" until its framework has
     * acknowledged the end. After that, it is "completed". */
    task_list *list = t->completed                  ? &lists->completed
                      : has_ended                   ? &lists->terminated
                      : t->state == MU_TASK_STAGING ? &lists->queued
                                                    : &lists->launched;
    MU_VEC_PUSH(list, mesos_task_row_create(t->info, t->role, t->state, t->statuses,
                                            t->status_count, &t->context));
}

static Mesos__V1__Agent__Response__GetTasks *create_tasks(const struct agent_calls *a,
                                                          const struct operator_call *c)
{
    struct tasks lists = {0};
    each_task(a, c, add_task, &lists);
    Mesos__V1__Agent__Response__GetTasks *m = CREATE(get_tasks);
    m->queued_tasks = lists.queued.v;
    m->n_queued_tasks = lists.queued.count;
    m->launched_tasks = lists.launched.v;
    m->n_launched_tasks = lists.launched.count;
    m->terminated_tasks = lists.terminated.v;
    m->n_terminated_tasks = lists.terminated.count;
    m->completed_tasks = lists.completed.v;
    m->n_completed_tasks = lists.completed.count;
    return m;
}

void reads_tasks(void *arg, struct operator_call *c)
{
    operator_call_answer(c, create_tasks(arg, c));
}

/* ---- executors and frameworks ---- */

/* An executor or a framework, as seen through its tasks. */
struct shared {
    void *info;          /* its ExecutorInfo or FrameworkInfo */
    int64_t accepted_ms; /* of the task that `info` comes from */
    bool is_live;
};

/* Find or add the entry of t. Returns NULL if a newer task has described the entry.
 * Otherwise the caller sets `info`. */
static struct shared *
note_shared(struct mu_map *all, const char *key, const struct mu_local_task_row *t)
{
    struct shared *s = mu_map_get(all, key);
    if (s == NULL) {
        s = MU_NEW(struct shared);
        (void)mu_map_put(all, key, s);
    }
    s->is_live = s->is_live || !t->completed || t->executor_runs;
    if (s->info != NULL && t->accepted_ms <= s->accepted_ms) {
        return NULL;
    }
    mesos_message_destroy(s->info);
    s->accepted_ms = t->accepted_ms;
    return s;
}

/* For a task without an executor, Mesos creates a command executor with the task's id.
 * Report such an executor too. */
static Mesos__V1__ExecutorInfo *create_command_executor(const struct mu_task_info *t,
                                                        const char *role)
{
    const struct mesos_resources_form form = {.allocated_role = role,
                                              .has_reservations = true};
    Mesos__V1__ExecutorInfo *m =
        mesos_message_create(&mesos__v1__executor_info__descriptor);
    m->executor_id = mesos_executor_id_create(t->id.s);
    m->framework_id = mesos_framework_id_create(t->framework_id.s);
    m->name = mu_xasprintf("Command Executor (Task: %s)", t->id.s);
    m->source = mu_xstrdup(t->id.s);
    m->labels = mesos_labels_create(&t->labels);
    m->discovery = mesos_discovery_create(t->discovery_json);
    mesos_resources_write(&t->resources, &form, &m->n_resources, &m->resources);
    return m;
}

static void add_executor(void *arg, const void *row)
{
    const struct mu_local_task_row *t = row;
    const struct mu_executor_info *e = t->info->executor;
    mu_auto_free char *key = mu_xasprintf("%s %s", t->info->framework_id.s,
                                          e != NULL ? e->id.s : t->info->id.s);
    struct shared *s = note_shared(arg, key, t);
    if (s != NULL) {
        s->info = e != NULL ? mesos_executor_row_create(e, t->role)
                            : create_command_executor(t->info, t->role);
    }
}

static Mesos__V1__Agent__Response__GetExecutors *
create_executors(const struct agent_calls *a, const struct operator_call *c)
{
    typedef Mesos__V1__Agent__Response__GetExecutors__Executor executor;
    MU_VEC(executor *) live = {0}, completed = {0};
    struct mu_map all = {0};
    each_task(a, c, add_executor, &all);
    mu_map_foreach (entry, &all) {
        struct shared *s = entry->value;
        executor *m = CREATE(get_executors__executor);
        m->executor_info = s->info;
        if (s->is_live) {
            MU_VEC_PUSH(&live, m);
        } else {
            MU_VEC_PUSH(&completed, m);
        }
        free(s);
    }
    mu_map_release(&all);
    Mesos__V1__Agent__Response__GetExecutors *m = CREATE(get_executors);
    m->executors = live.v;
    m->n_executors = live.count;
    m->completed_executors = completed.v;
    m->n_completed_executors = completed.count;
    return m;
}

static void add_framework(void *arg, const void *row)
{
    const struct mu_local_task_row *t = row;
    struct shared *s = note_shared(arg, t->info->framework_id.s, t);
    if (s != NULL) {
        s->info = mesos_framework_info_row_create(t->framework);
    }
}

static Mesos__V1__Agent__Response__GetFrameworks *
create_frameworks(const struct agent_calls *a, const struct operator_call *c)
{
    typedef Mesos__V1__Agent__Response__GetFrameworks__Framework framework;
    MU_VEC(framework *) live = {0}, completed = {0};
    struct mu_map all = {0};
    each_task(a, c, add_framework, &all);
    mu_map_foreach (entry, &all) {
        struct shared *s = entry->value;
        framework *m = CREATE(get_frameworks__framework);
        m->framework_info = s->info;
        if (s->is_live) {
            MU_VEC_PUSH(&live, m);
        } else {
            MU_VEC_PUSH(&completed, m);
        }
        free(s);
    }
    mu_map_release(&all);
    Mesos__V1__Agent__Response__GetFrameworks *m = CREATE(get_frameworks);
    m->frameworks = live.v;
    m->n_frameworks = live.count;
    m->completed_frameworks = completed.v;
    m->n_completed_frameworks = completed.count;
    return m;
}

void reads_executors(void *arg, struct operator_call *c)
{
    operator_call_answer(c, create_executors(arg, c));
}

void reads_frameworks(void *arg, struct operator_call *c)
{
    operator_call_answer(c, create_frameworks(arg, c));
}

void reads_state(void *arg, struct operator_call *c)
{
    Mesos__V1__Agent__Response__GetState *m = CREATE(get_state);
    m->get_tasks = create_tasks(arg, c);
    m->get_executors = create_executors(arg, c);
    m->get_frameworks = create_frameworks(arg, c);
    operator_call_answer(c, m);
}

/* ---- the agent ---- */

static void describe_agent(void *arg, const void *data)
{
    Mesos__V1__Agent__Response__GetAgent *m = arg;
    const struct mu_agent_row *row = data;
    m->agent_info = mesos_agent_info_row_create(row);
    if (row->drain == MU_DRAINING) {
        m->drain_config = mesos_drain_config_create(row);
        m->estimated_drain_start_time = mesos_time_create(row->drain_began_ms);
    }
}

void reads_agent(void *arg, struct operator_call *c)
{
    const struct agent_calls *a = arg;
    struct plug_viewer viewer;
    plug_viewer_init_person(&viewer, a->host, a->core, c->principal);
    Mesos__V1__Agent__Response__GetAgent *m = CREATE(get_agent);
    (void)plug_view(&viewer, MU_Q_LOCAL_AGENT, NULL, describe_agent, m);
    operator_call_answer(c, m);
}

struct operations {
    struct plug_viewer viewer;
    MU_VEC(Mesos__V1__Operation *) list;
};

static void add_operation(void *arg,
                          const struct mu_framework_id *framework,
                          const struct mu_operation *op,
                          const char *role,
                          const struct mu_operation_status *s)
{
    struct operations *o = arg;
    if (plug_sees_resources(&o->viewer, &op->resources) &&
        plug_sees_resources(&o->viewer, &s->converted)) {
        MU_VEC_PUSH(&o->list, mesos_operation_row_create(framework, op, role, s));
    }
}

void reads_operations(void *arg, struct operator_call *c)
{
    const struct agent_calls *a = arg;
    struct operations o = {0};
    plug_viewer_init_person(&o.viewer, a->host, a->core, c->principal);
    /* An operation does not tell the agent the user of its framework. So only people who
     * may see all frameworks see operations here. */
    if (plug_may(&o.viewer, MU_ACTION_VIEW_FRAMEWORKS, NULL)) {
        a->agent->operations(a->agent->state, add_operation, &o);
    }
    Mesos__V1__Agent__Response__GetOperations *m = CREATE(get_operations);
    m->operations = o.list.v;
    m->n_operations = o.list.count;
    operator_call_answer(c, m);
}

void reads_providers(void *arg, struct operator_call *c)
{
    (void)arg;
    operator_call_answer(c, CREATE(get_resource_providers));
}

/* ---- containers ---- */

typedef Mesos__V1__Agent__Response__GetContainers__Container container;
typedef Mesos__V1__Agent__ResourceStatistics statistics;

struct reading {
    struct mu_container_usage usage;
    int64_t wall_ms;
};

struct list {
    struct plug_viewer viewer;
    MU_VEC(container *) all;
    struct mu_map by_id;    /* the containers of tasks and executors */
    struct mu_map readings; /* "FRAMEWORK TASK" -> struct reading */
    struct plug_requests requests;
    bool shows_nested;
};

static char *task_key(const char *framework, const char *task)
{
    return mu_xasprintf("%s %s", framework, task);
}

static void add_reading(void *arg, const void *row)
{
    const struct mu_usage_row *u = row;
    /* The row without a task describes the whole host. */
    if (u->task_id != NULL && u->latest != NULL) {
        mu_auto_free char *key = task_key(u->framework_id, u->task_id);
        struct reading *r = MU_NEW(struct reading);
        *r = (struct reading){*u->latest, u->latest_ms};
        (void)mu_map_put(arg, key, r);
    }
}

/* Add a reading to the statistics of the container. */
static void
add_statistics(container *m, const struct reading *r, struct plug_limits limits)
{
    if (m->resource_statistics == NULL) {
        m->resource_statistics =
            mesos_message_create(&mesos__v1__agent__resource_statistics__descriptor);
    }
    statistics *s = m->resource_statistics;
    s->timestamp = (double)r->wall_ms / 1000;
    s->has_cpus_user_time_secs = s->has_cpus_system_time_secs = s->has_mem_rss_bytes = 1;
    s->cpus_user_time_secs += (double)r->usage.cpu_user_us / 1e6;
    s->cpus_system_time_secs += (double)r->usage.cpu_system_us / 1e6;
    s->mem_rss_bytes += r->usage.mem_rss_bytes;
    s->has_cpus_limit = s->has_cpus_soft_limit = 1;
    s->cpus_limit += (double)limits.cpus_milli / 1000;
    s->cpus_soft_limit += (double)limits.soft_cpus_milli / 1000;
    s->has_mem_limit_bytes = s->has_mem_soft_limit_bytes = 1;
    s->mem_limit_bytes += limits.mem_bytes;
    s->mem_soft_limit_bytes += limits.soft_mem_bytes;
    s->processes += r->usage.processes;
    s->has_processes = s->processes > 0;
}

/* List the container `id`, with the executor, address and pid of the task. `parent` may
 * be NULL. */
static container *add_entry(struct list *l,
                            const struct mu_local_task_row *t,
                            const struct mu_container_id *id,
                            const struct mu_container_id *parent)
{
    const struct mu_executor_info *e = t->info->executor;
    container *m = mesos_message_create(
        &mesos__v1__agent__response__get_containers__container__descriptor);
    m->container_id = mesos_container_id_create(id->s);
    m->framework_id = mesos_framework_id_create(t->info->framework_id.s);
    m->executor_id = mesos_executor_id_create(e != NULL ? e->id.s : t->info->id.s);
    m->executor_name = e == NULL
                           ? mu_xasprintf("Command Executor (Task: %s)", t->info->id.s)
                           : mu_xstrdup(e->name != NULL ? e->name : "");
    /* The latest status has the address. */
    struct mu_task_status s = {0};
    if (t->status_count > 0) {
        s = t->statuses[t->status_count - 1];
    }
    s.container_id = *id;
    struct mu_container_context context = {.pid = (uint32_t)t->pid};
    if (parent != NULL) {
        context.parent = *parent;
        m->container_id->parent = mesos_container_id_create(parent->s);
    }
    m->container_status = mesos_container_status_create(&s, &context);
    MU_VEC_PUSH(&l->all, m);
    (void)mu_map_put(&l->by_id, id->s, m);
    return m;
}

static void add_container(void *arg, const void *row)
{
    struct list *l = arg;
    const struct mu_local_task_row *t = row;
    const struct mu_executor_info *e = t->info->executor;
    if (t->completed || (t->state != MU_TASK_RUNNING && t->state != MU_TASK_KILLING) ||
        !plug_may_with_local_task(&l->viewer, MU_ACTION_VIEW_CONTAINERS, t) ||
        /* List a container only once. All tasks of a custom executor share it. */
        mu_map_get(&l->by_id, t->container->s) != NULL) {
        return;
    }
    /* As in Mesos, the container of a DEFAULT executor contains those of its tasks. */
    bool is_member = e != NULL && e->type == MU_EXECUTOR_GROUP;
    const struct mu_container_id *top_id = is_member ? &t->context.parent : t->container;
    container *top = mu_map_get(&l->by_id, top_id->s);
    top = top != NULL ? top : add_entry(l, t, top_id, NULL);
    container *own =
        is_member && l->shows_nested ? add_entry(l, t, t->container, top_id) : NULL;
    mu_auto_free char *key = task_key(t->info->framework_id.s, t->info->id.s);
    const struct reading *r = mu_map_get(&l->readings, key);
    if (r != NULL) {
        struct plug_limits limits = plug_limits_of(&l->requests, t, &r->usage);
        add_statistics(top, r, limits);
        if (own != NULL) {
            add_statistics(own, r, limits);
        }
    }
}

/* `above` is the agent's id of a container that contains this one. */
static container *add_below(struct list *l, const char *id, const char *above)
{
    const container *parent = mu_map_get(&l->by_id, above);
    /* Hide a nested container if that container is not in the list, for example because
     * the caller lacks the permission. */
    if (parent == NULL) {
        return NULL;
    }
    container *m = mesos_message_create(
        &mesos__v1__agent__response__get_containers__container__descriptor);
    m->container_id = container_id_create(id);
    m->framework_id = mesos_framework_id_create(parent->framework_id->value);
    m->executor_id = mesos_executor_id_create(parent->executor_id->value);
    m->executor_name = mu_xstrdup(parent->executor_name);
    m->container_status = mesos_message_create(&mesos__v1__container_status__descriptor);
    m->container_status->container_id = container_id_create(id);
    MU_VEC_PUSH(&l->all, m);
    return m;
}

static void add_of_executor(void *arg, const void *row)
{
    struct list *l = arg;
    const struct mu_local_task_row *t = row;
    container *m =
        t->state == MU_TASK_RUNNING &&
                plug_may_with_local_task(&l->viewer, MU_ACTION_VIEW_CONTAINERS, t)
            ? add_below(l, t->info->name, t->context.parent.s)
            : NULL;
    if (m != NULL) {
        m->container_status->has_executor_pid = t->pid > 0;
        m->container_status->executor_pid = (uint32_t)t->pid;
        (void)mu_map_put(&l->by_id, t->container->s, m);
    }
}

static void add_nested(void *arg, const char *id, const char *root)
{
    (void)add_below(arg, id, root);
}

static void answer_containers(const struct agent_calls *a, struct operator_call *c)
{
    const Mesos__V1__Agent__Call__GetContainers *options =
        ((const Mesos__V1__Agent__Call *)c->message)->get_containers;
    struct list l = {.shows_nested = options != NULL && options->show_nested};
    plug_viewer_init_person(&l.viewer, a->host, a->core, c->principal);
    /* Only the containers that the caller may see get their readings, so this needs no
     * other permission. */
    (void)a->core->query(a->core, MU_Q_LOCAL_USAGE, NULL, add_reading, &l.readings);
    plug_requests_read(&l.requests, a->core);
    (void)plug_view(&l.viewer, MU_Q_LOCAL_TASKS, NULL, add_container, &l);
    if (l.shows_nested) {
        a->agent->nested_each(a->agent->state, add_of_executor, &l);
        nested_each(a->nested, add_nested, &l);
    }
    mu_map_release(&l.by_id);
    mu_map_foreach (entry, &l.readings) {
        free(entry->value);
    }
    mu_map_release(&l.readings);
    plug_requests_release(&l.requests);
    Mesos__V1__Agent__Response__GetContainers *m =
        mesos_message_create(&mesos__v1__agent__response__get_containers__descriptor);
    m->containers = l.all.v;
    m->n_containers = l.all.count;
    operator_call_answer(c, m);
}

/* A call that waits for fresh statistics. */
struct measuring {
    const struct agent_calls *a;
    struct operator_call *call;
};

static void on_measured(void *arg)
{
    mu_auto_free struct measuring *m = arg;
    answer_containers(m->a, m->call);
}

void reads_containers(void *arg, struct operator_call *c)
{
    struct measuring *m = MU_NEW(struct measuring);
    *m = (struct measuring){arg, c};
    /* The core calls back before this API ends its calls, so c needs no `cancel`. */
    if (!m->a->core->measure(m->a->core, on_measured, m)) {
        on_measured(m);
    }
}
