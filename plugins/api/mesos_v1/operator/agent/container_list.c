/* See container_list.h. */
#include "operator/agent/container_list.h"

#include <string.h>

#include "base/alloc.h"
#include "base/map.h"
#include "base/vec.h"
#include "common/viewer.h"
#include "mesos/agent.pb-c.h"
#include "mesos/fields.h"
#include "mesos/ids.h"
#include "mesos/status.h"
#include "operator/agent/container_id.h"
#include "operator/agent/nested.h"

typedef Mesos__V1__Agent__Response__GetContainers__Container container;
typedef Mesos__V1__Agent__ResourceStatistics statistics;

struct list {
    struct plug_viewer viewer;
    MU_VEC(container *) all;
    struct mu_map by_id;   /* the containers of tasks and executors */
    struct mu_map by_task; /* the same containers, by "FRAMEWORK TASK" */
};

static char *task_key(const char *framework, const char *task)
{
    return mu_xasprintf("%s %s", framework, task);
}

static void add(void *arg, const void *row)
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
    container *m = mesos_message_create(
        &mesos__v1__agent__response__get_containers__container__descriptor);
    m->container_id = mesos_container_id_create(t->container->s);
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
    s.container_id = *t->container;
    m->container_status = mesos_container_status_create(&s);
    m->container_status->has_executor_pid = t->pid > 0;
    m->container_status->executor_pid = (uint32_t)t->pid;
    MU_VEC_PUSH(&l->all, m);
    (void)mu_map_put(&l->by_id, t->container->s, m);
    mu_auto_free char *key = task_key(t->info->framework_id.s, t->info->id.s);
    (void)mu_map_put(&l->by_task, key, m);
}

static void add_statistics(void *arg, const void *row)
{
    const struct list *l = arg;
    const struct mu_usage_row *u = row;
    /* The row without a task describes the whole host. */
    if (u->task_id == NULL || u->latest == NULL || u->sample_count == 0) {
        return;
    }
    mu_auto_free char *key = task_key(u->framework_id, u->task_id);
    container *m = mu_map_get(&l->by_task, key);
    if (m == NULL) {
        return;
    }
    statistics *s =
        mesos_message_create(&mesos__v1__agent__resource_statistics__descriptor);
    s->timestamp = (double)u->samples[u->sample_count - 1].wall_ms / 1000;
    s->has_cpus_user_time_secs = s->has_cpus_system_time_secs = s->has_mem_rss_bytes = 1;
    s->cpus_user_time_secs = (double)u->latest->cpu_user_us / 1e6;
    s->cpus_system_time_secs = (double)u->latest->cpu_system_us / 1e6;
    s->mem_rss_bytes = u->latest->mem_rss_bytes;
    s->has_cpus_limit = u->latest->cpus_limit_milli > 0;
    s->cpus_limit = (double)u->latest->cpus_limit_milli / 1000;
    s->has_mem_limit_bytes = u->latest->mem_limit_bytes > 0;
    s->mem_limit_bytes = u->latest->mem_limit_bytes;
    s->has_processes = u->latest->processes > 0;
    s->processes = u->latest->processes;
    m->resource_statistics = s;
}

static void add_nested(void *arg, const char *id, const char *root)
{
    struct list *l = arg;
    const container *parent = mu_map_get(&l->by_id, root);
    /* Hide a nested container if its root container is not in the list, for example
     * because the caller lacks the permission. */
    if (parent == NULL) {
        return;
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
}

void containers_list(void *arg, struct operator_call *c)
{
    const struct agent_calls *a = arg;
    const Mesos__V1__Agent__Call__GetContainers *options =
        ((const Mesos__V1__Agent__Call *)c->message)->get_containers;
    struct list l = {0};
    plug_viewer_init_person(&l.viewer, a->host, a->core, c->principal);
    (void)plug_view(&l.viewer, MU_Q_LOCAL_TASKS, NULL, add, &l);
    /* This only adds statistics to the containers that the caller may see, so it needs no
     * other permission. */
    (void)a->core->query(a->core, MU_Q_LOCAL_USAGE, NULL, add_statistics, &l);
    if (options != NULL && options->show_nested) {
        nested_each(a->nested, add_nested, &l);
    }
    mu_map_release(&l.by_id);
    mu_map_release(&l.by_task);
    Mesos__V1__Agent__Response__GetContainers *m =
        mesos_message_create(&mesos__v1__agent__response__get_containers__descriptor);
    m->containers = l.all.v;
    m->n_containers = l.all.count;
    operator_call_answer(c, m);
}
