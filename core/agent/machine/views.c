/* Answers the queries of the API plugins. An answer is a series of rows: structs that
 * describe the agent or one task. */
#include <stdio.h>
#include <string.h>

#include "agent/machine/executors/addresses.h"
#include "agent/machine/executors/executor_list.h"
#include "agent/machine/offers.h"
#include "agent/machine/task_list.h"
#include "domain/operator/rows.h"
#include "domain/resource_forms.h"
#include "domain/task.h"

/* Return a message that explains what the agent waits for, or NULL if it does not
 * wait. */
static const char *waiting_for(const struct agent *a)
{
    const char *unwell = agent_unwell(a);
    if (unwell != NULL) {
        return unwell;
    }
    if (a->state != AGENT_RUNNING) {
        return "containers are being taken over";
    }
    if (a->master.id == 0) {
        return "no leading master can be reached";
    }
    return a->master.is_registered ? NULL : "the master's answer to the registration";
}

static int agent_row(const struct agent *a, mu_row_cb cb, void *arg)
{
    /* Only the master knows what is offered, so `offered` stays empty. */
    struct mu_resources used = {0}, offered = {0};
    struct mu_resources shown_used = {0}, shown_total = {0}, base = {0};
    struct capability_names names;
    agent_used_resources(a, &used);
    const struct mu_agent_row row = {
        .id = a->info.id.s,
        .hostname = a->info.hostname,
        .ip = a->info.ip,
        .version = a->info.version,
        .port = a->info.port,
        .active = a->master.is_registered,
        .connected = a->master.id != 0,
        .registered_ms = a->master.registered_wall_ms,
        .reregistered_ms = a->master.reregistered_wall_ms,
        .start_ms = a->start_wall_ms,
        .total = resources_shown(&a->info.resources, &shown_total),
        .used = resources_shown(&used, &shown_used),
        .offered = &offered,
        .total_detailed = &a->info.resources,
        .used_detailed = &used,
        .offered_detailed = &offered,
        .configured = resources_configured(&a->info.resources, &base),
        .routes_traffic = (a->info.abilities & MU_ROUTES_TRAFFIC) != 0,
        .runtimes = a->info.runtimes,
        .containerizers = a->info.containerizers,
        .capabilities = names.v,
        .capability_count = agent_capabilities(a->info.abilities, &names),
        .attributes = &a->info.attributes,
        .work_dir = a->work_dir,
        .waiting_for = waiting_for(a),
        .unwell = agent_unwell(a),
        .drain = a->drain.is_on ? MU_DRAINING : MU_DRAIN_NONE,
        .drain_has_grace = a->drain.has_grace,
        .drain_marks_gone = a->drain.mark_gone,
        .drain_grace_ms = a->drain.grace_ms,
        .drain_began_ms = a->drain.began_ms,
        .is_shutting_down = a->shutdown.phase != SHUTDOWN_NONE,
        .is_retiring = a->retirement != RETIREMENT_NONE,
    };
    cb(arg, &row);
    mu_resources_release(&base);
    mu_resources_release(&used);
    mu_resources_release(&shown_used);
    mu_resources_release(&shown_total);
    return 1;
}

/* Return a copy of the statuses of t, which the caller frees. As in Mesos, the copy shows
 * the host's address for a container without its own address. The host's address must not
 * be written into t->history, because those statuses go to the journal, and a restarted
 * agent would take that address for the container's own. */
static struct mu_task_status *statuses_of(const struct agent *a, const struct task *t)
{
    struct mu_task_status *all = mu_xcalloc(t->history.count, sizeof(*all));
    for (size_t i = 0; i < t->history.count; i++) {
        const struct mu_task_status *s = &t->history.v[i];
        all[i] = *s;
        (void)snprintf(all[i].ip, sizeof(all[i].ip), "%s",
                       task_status_address(s, t->info, a->info.ip));
    }
    return all;
}

static void task_row(
    const struct agent *a, const struct task *t, bool completed, mu_row_cb cb, void *arg)
{
    mu_auto_free struct mu_task_status *statuses = statuses_of(a, t);
    /* A task in a custom executor runs in the executor's container. */
    bool is_inside = t->kind == KIND_GUEST && t->executor != NULL;
    const struct task *c =
        is_inside && t->executor->container != NULL ? t->executor->container : t;
    struct capability_names names;
    const struct mu_framework_row framework = framework_row_of(&t->framework, &names);
    const struct executor *e =
        t->kind == KIND_GUEST ? mu_omap_get(&a->executors, t->container_id.s) : NULL;
    const struct mu_local_task_row row = {
        .info = t->info,
        .container = &t->container_id,
        .containerizer = c->containerizer,
        .sandbox = t->sandbox,
        .state = t->state,
        .completed = completed,
        .pid = c->context.pid,
        .statuses = statuses,
        .status_count = t->history.count,
        .framework_name = t->framework.name,
        .framework_user = t->framework.user,
        .context = agent_task_context(t),
        .role = t->info->role != NULL ? t->info->role : framework.role,
        .framework = &framework,
        .accepted_ms = t->accepted_wall_ms,
        .executor_runs = e != NULL && e->state != EXECUTOR_TERMINATED,
    };
    cb(arg, &row);
}

bool agent_container_get(const struct agent *a,
                         const char *id,
                         struct agent_container_view *out)
{
    const struct task *t = mu_omap_get(&a->containers, id);
    if (t == NULL) {
        return false;
    }
    *out = (struct agent_container_view){.info = t->info,
                                         .framework = &t->framework,
                                         .containerizer = t->containerizer,
                                         .runs = t->phase == PHASE_RUNNING};
    return true;
}

void agent_operations_each(const struct agent *a, mu_operation_cb cb, void *arg)
{
    for (size_t i = 0; i < a->reservations.open.count; i++) {
        const struct open_operation *o = &a->reservations.open.v[i];
        if (o->operation.id != NULL) {
            cb(arg, &o->framework_id, &o->operation, NULL, &o->status);
        }
    }
}

void agent_nested_each(const struct agent *a, mu_row_cb cb, void *arg)
{
    mu_omap_foreach (entry, &a->executors) {
        const struct executor *e = entry->value;
        for (size_t i = 0; i < e->nested.count; i++) {
            if (!e->nested.v[i]->kill_asked) {
                task_row(a, e->nested.v[i], false, cb, arg);
            }
        }
    }
}

int agent_query(
    const struct agent *a, uint32_t type, const char *key, mu_row_cb cb, void *arg)
{
    if (type == MU_Q_LOCAL_AGENT) {
        return agent_row(a, cb, arg);
    }
    if (type != MU_Q_LOCAL_TASKS) {
        return MU_E_INVALID;
    }
    int n = 0;
    mu_omap_foreach (e, &a->tasks) {
        const struct task *t = e->value;
        if (!agent_task_is_hidden(t) &&
            (key == NULL || strcmp(key, t->info->id.s) == 0)) {
            task_row(a, t, false, cb, arg);
            n++;
        }
    }
    for (size_t i = 0; i < a->completed.count; i++) {
        if (key == NULL || strcmp(key, a->completed.v[i]->info->id.s) == 0) {
            task_row(a, a->completed.v[i], true, cb, arg);
            n++;
        }
    }
    return n;
}

/* ---- executors ---- */

/* Gives the driver read-only views of custom executors. agent.h declares these
 * functions. */

static bool
show(const struct agent *a, const struct executor *e, struct agent_executor_view *out)
{
    if (e == NULL || e->info->type != MU_EXECUTOR_CUSTOM ||
        e->state == EXECUTOR_TERMINATED) {
        return false;
    }
    struct capability_names names;
    const char *role = e->container != NULL ? e->container->info->role : NULL;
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
        .role = role != NULL ? role : framework_row_of(&e->framework, &names).role,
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
