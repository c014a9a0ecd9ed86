/* Gives the driver read-only views of custom executors. agent.h declares these
 * functions. */
#include <string.h>

#include "agent/machine/executors/addresses.h"
#include "agent/machine/executors/executor_list.h"
#include "agent/machine/task_list.h"

static bool
show(const struct agent *a, const struct executor *e, struct agent_executor_view *out)
{
    if (e == NULL || e->info->type != MU_EXECUTOR_CUSTOM ||
        e->state == EXECUTOR_TERMINATED) {
        return false;
    }
    *out = (struct agent_executor_view){
        .info = e->info,
        .framework = &e->framework,
        .agent = &a->info,
        .container_id = e->container_id,
        .has_subscribed = e->state != EXECUTOR_REGISTERING,
        .is_ending = e->state == EXECUTOR_TERMINATING,
        .is_recovering = a->state != AGENT_RUNNING,
        .ip = e->container != NULL ? e->container->ip : "",
        .address = e->address,
        .scheduler_address = agent_address_of_scheduler(a, e),
    };
    return true;
}

bool agent_executor_by_ids(const struct agent *a,
                           const struct mu_framework_id *framework,
                           const struct mu_executor_id *executor,
                           struct agent_executor_view *out)
{
    return show(a, agent_executor_find(a, framework, executor), out);
}

bool agent_executor_by_container(const struct agent *a,
                                 const struct mu_container_id *id,
                                 struct agent_executor_view *out)
{
    return show(a, mu_omap_get(&a->executors, id->s), out);
}

static bool has_framework(const struct agent *a, const struct mu_framework_id *f)
{
    static const struct mu_task_id none = {0};
    char prefix[AGENT_KEY_MAX];
    agent_task_key(f, &none, prefix);
    const struct mu_omap_entry *first = mu_omap_lower_bound(&a->tasks, prefix);
    return first != NULL && strncmp(first->key, prefix, strlen(prefix)) == 0;
}

int agent_executor_get(const struct agent *a,
                       const struct mu_framework_id *framework,
                       const struct mu_executor_id *executor,
                       struct agent_executor_view *out,
                       struct mu_error *err)
{
    if (a->state != AGENT_RUNNING) {
        return mu_fail(err, MU_E_UNAVAILABLE, "Agent has not finished recovery");
    }
    const struct executor *e = agent_executor_find(a, framework, executor);
    if (!show(a, e, out)) {
        return mu_fail(err, MU_E_NOT_FOUND, "%s cannot be found",
                       e != NULL || has_framework(a, framework) ? "Executor"
                                                                : "Framework");
    }
    return 0;
}
