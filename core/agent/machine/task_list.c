/* See task_list.h. */
#include "agent/machine/task_list.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "agent/machine/executors/executor_list.h"
#include "agent/machine/timers.h"
#include "domain/task.h"
#include "domain/texts.h"
#include "domain/uuid.h"

#define RECOVERY_TIMEOUT_MS 900000u /* as in Mesos */

#define TO(phase) MU_SM_TO(PHASE_##phase)

/* A start can fail, and a task can be killed while it starts. The next phase is then GONE
 * if the container was not launched, and DESTROYING otherwise. After a restart, the next
 * phase depends on the journal and on the reports of the containerizers. */
/* clang-format off */
static const struct mu_sm_state phases[PHASE_COUNT] = {
    [PHASE_CHOOSING] = {"choosing", MU_SM_INITIAL, TO(ACCEPTED)},
    [PHASE_ACCEPTED] = {"accepted", 0, TO(PREPARING) | TO(GONE)},
    [PHASE_PREPARING] = {"preparing", 0, TO(LAUNCHING) | TO(GONE)},
    [PHASE_LAUNCHING] = {"launching", 0, TO(RUNNING) | TO(DESTROYING) | TO(GONE)},
    [PHASE_RECOVERING] = {"recovering", MU_SM_INITIAL,
        TO(CHOOSING) | TO(PREPARING) | TO(RUNNING) | TO(DESTROYING) | TO(GONE)},
    [PHASE_RUNNING] = {"running", 0, TO(DESTROYING)},
    /* If the removal fails, the agent tries again. */
    [PHASE_DESTROYING] = {"destroying", 0, TO(DESTROYING) | TO(GONE)},
    [PHASE_GONE] = {"gone", MU_SM_FINAL, 0},
};
/* clang-format on */
const struct mu_sm agent_task_phases = {"agent's task", phases, PHASE_COUNT};

void agent_task_enter(struct task *t, enum task_phase next)
{
    t->phase = mu_sm_move(&agent_task_phases, t->phase, next);
}

/* ---- lookup ---- */

void agent_task_key(const struct mu_framework_id *f,
                    const struct mu_task_id *t,
                    char *out)
{
    (void)snprintf(out, AGENT_KEY_MAX, "%s/%s", f->s, t->s);
}

struct task *agent_task_find(const struct agent *a,
                             const struct mu_framework_id *f,
                             const struct mu_task_id *t)
{
    char key[AGENT_KEY_MAX];
    agent_task_key(f, t, key);
    return mu_omap_get(&a->tasks, key);
}

bool agent_task_is_completed(const struct agent *a,
                             const struct mu_framework_id *f,
                             const struct mu_task_id *t)
{
    for (size_t i = 0; i < a->completed.count; i++) {
        const struct task *done = a->completed.v[i];
        if (strcmp(done->framework.id.s, f->s) == 0 &&
            strcmp(done->info->id.s, t->s) == 0) {
            return true;
        }
    }
    return false;
}

/* Returns an error if two tasks have a resource of the same name with different types. */
static int add_tasks(const struct agent *a, struct mu_resources *out)
{
    int rc = 0;
    mu_omap_foreach (e, &a->tasks) {
        const struct task *t = e->value;
        /* A nested container uses the resources of a task that is counted already. */
        if (!t->terminal && t->kind != KIND_NESTED && rc == 0) {
            rc = mu_resources_add(out, &t->info->resources, NULL);
        }
    }
    return rc;
}

void agent_task_ended(struct agent *a)
{
    a->is_used_known = false;
}

void agent_sum_used(struct agent *a)
{
    if (!a->is_used_known) {
        mu_resources_release(&a->used);
        a->is_used_known = add_tasks(a, &a->used) == 0;
    }
}

void agent_used_resources(const struct agent *a, struct mu_resources *out)
{
    int status =
        a->is_used_known ? mu_resources_add(out, &a->used, NULL) : add_tasks(a, out);
    MU_ASSERT(status == 0); /* task_start.c has checked the types */
    (void)status;
    /* Add only the executors of groups. A custom executor is counted already, because its
     * container is in agent.tasks. */
    mu_omap_foreach (e, &a->executors) {
        const struct executor *x = e->value;
        if (x->info->type == MU_EXECUTOR_GROUP && x->state != EXECUTOR_TERMINATED) {
            int rc = mu_resources_add(out, &x->info->resources, NULL);
            MU_ASSERT(rc == 0);
            (void)rc;
        }
    }
}

/* ---- adding and removing ---- */

void agent_container_id_draw(struct agent *a, struct mu_container_id *out)
{
    struct mu_uuid uuid;
    mu_uuid_draw(&a->prng, &uuid);
    *out = (struct mu_container_id){0};
    memcpy(out->s, uuid.s, sizeof(uuid.s));
}

char *agent_sandbox_path(const struct agent *a,
                         const struct mu_framework_id *f,
                         const char *executor,
                         const struct mu_container_id *container)
{
    return mu_xasprintf("%s/slaves/%s/frameworks/%s/executors/%s/runs/%s", a->work_dir,
                        a->info.id.s, f->s, executor, container->s);
}

/* Set the variables that a custom executor needs for its connection to the agent. */
static void set_executor_env(const struct agent *a, struct task *t)
{
    const struct {
        const char *key;
        uint64_t ms;
    } times[] = {
        {"MESOS_EXECUTOR_SHUTDOWN_GRACE_PERIOD", t->info->kill_grace_ms},
        {"MESOS_SUBSCRIPTION_BACKOFF_MAX", a->cfg.executor_reregistration_ms},
        /* How long an executor should wait for an agent that is away. */
        {"MESOS_RECOVERY_TIMEOUT", RECOVERY_TIMEOUT_MS},
    };
    for (size_t i = 0; i < MU_COUNT_OF(times); i++) {
        char text[32];
        bool is_whole = times[i].ms % 1000 == 0;
        (void)snprintf(text, sizeof(text), "%llu%s",
                       (unsigned long long)times[i].ms / (is_whole ? 1000 : 1),
                       is_whole ? "secs" : "ms");
        mu_pairs_set(&t->env, times[i].key, text);
    }
    mu_pairs_set(&t->env, "MESOS_HTTP_COMMAND_EXECUTOR", "0");
}

/* An image has its own files, and may have its own values for these variables. */
static bool is_only_for_host(const char *name)
{
    static const char *const names[] = {"PATH",
                                        "HOME",
                                        "LD_LIBRARY_PATH",
                                        "LIBPROCESS_PORT",
                                        "MESOS_NATIVE_JAVA_LIBRARY",
                                        "MESOS_NATIVE_LIBRARY"};
    for (size_t i = 0; i < MU_COUNT_OF(names); i++) {
        if (strcmp(name, names[i]) == 0) {
            return true;
        }
    }
    return false;
}

/* Set the variables that tasks of Mesos inherit from their executor. */
static void set_inherited_env(const struct agent *a, struct task *t)
{
    const struct mu_container_info *c = &t->info->container;
    bool is_on_host = task_network(t->info)->network <= MU_NETWORK_HOST;
    /* A scheduler on libmesos listens at this address. The plugin mesos_v0 chooses the
     * address of an executor. */
    if (is_on_host && a->cfg.has_local_ip && t->kind != KIND_EXECUTOR) {
        mu_pairs_set(&t->env, "LIBPROCESS_IP", a->info.ip);
    }
    /* In Mesos, the executor of a Docker task runs outside of the container. */
    bool inherits = c->type != MU_CONTAINER_DOCKER || t->kind == KIND_EXECUTOR;
    for (size_t i = 0; i < a->cfg.environment.count && inherits; i++) {
        const struct mu_pair *p = &a->cfg.environment.v[i];
        if ((c->image == NULL || !is_only_for_host(p->key)) &&
            (is_on_host || strcmp(p->key, "LIBPROCESS_IP") != 0)) {
            mu_pairs_set(&t->env, p->key, p->value);
        }
    }
}

/* Build the environment of the container. The variables in the task's definition override
 * the variables that the agent sets. */
static void build_env(const struct agent *a, struct task *t)
{
    char endpoint[128], pid[160];
    (void)snprintf(endpoint, sizeof(endpoint), "%s:%u",
                   a->info.ip == NULL ? "" : a->info.ip, a->info.port);
    (void)snprintf(pid, sizeof(pid), "slave(1)@%s", endpoint);
    const char *role = t->info->role != NULL ? t->info->role : t->framework.role;
    const struct {
        const char *key, *value;
    } own[] = {
        /* Programs that were written for Mesos read these variables. As with the command
         * executor of Mesos, the id of the executor is that of the task. */
        {"MESOS_TASK_ID", agent_task_is_hidden(t) ? NULL : t->info->id.s},
        {"MESOS_FRAMEWORK_ID", t->framework.id.s},
        {"MESOS_EXECUTOR_ID",
         t->executor != NULL ? t->executor->info->id.s : t->info->id.s},
        {"MESOS_SLAVE_ID", a->info.id.s},
        {"MESOS_SLAVE_PID", pid},
        {"MESOS_CONTAINER_ID", t->container_id.s},
        {"MESOS_CONTAINER_IP", t->kind == KIND_MEMBER ? a->info.ip : NULL},
        {"MESOS_DIRECTORY", t->sandbox},
        {"MESOS_AGENT_ENDPOINT", endpoint},
        {"MESOS_CHECKPOINT", "1"},
        {"MESOS_ALLOCATION_ROLE", role == NULL || role[0] == '\0' ? "*" : role},
    };
    set_inherited_env(a, t);
    for (size_t i = 0; i < MU_COUNT_OF(own); i++) {
        if (own[i].value != NULL) {
            mu_pairs_set(&t->env, own[i].key, own[i].value);
        }
    }
    if (t->kind == KIND_EXECUTOR) {
        set_executor_env(a, t);
    }
    for (size_t i = 0; i < t->info->command.env.count; i++) {
        mu_pairs_add(&t->env, t->info->command.env.v[i].key,
                     t->info->command.env.v[i].value);
    }
    texts_pairs_merge(&t->env);
}

struct mu_container_context agent_task_context(const struct task *t)
{
    struct mu_container_context c = t->context;
    if (c.pid == 0 && t->kind == KIND_GUEST && t->executor != NULL &&
        t->executor->container != NULL) {
        c.pid = t->executor->container->context.pid;
    }
    return c;
}

struct task *agent_task_add(struct agent *a,
                            const struct mu_task_info *info,
                            const struct mu_framework_info *f,
                            const struct task_place *place,
                            enum task_phase first)
{
    MU_PRE((phases[first].flags & MU_SM_INITIAL) != 0);
    MU_PRE((place->executor == NULL) == (place->kind == KIND_COMMAND));
    struct task *t = MU_NEW(struct task);
    t->info = mu_task_info_ref(info);
    mu_framework_info_copy(&t->framework, f);
    t->kind = place->kind;
    t->container_id = place->container_id;
    if (t->kind == KIND_MEMBER || t->kind == KIND_NESTED) {
        t->context.parent = place->executor->container_id;
    }
    t->sandbox = mu_xstrdup(place->sandbox);
    t->phase = first;
    t->state = MU_TASK_STAGING;
    t->accepted_wall_ms = a->now.wall_ms;
    for (size_t i = 0; i < TIMER_COUNT; i++) {
        t->at_ms[i] = MU_NEVER_MS;
    }
    agent_executor_join(place->executor, t);
    build_env(a, t);
    t->checks.owner = t;
    /* A custom executor runs the checks of its tasks itself. The agent only keeps their
     * results. */
    checks_set(&t->checks, &info->checks);
    char key[AGENT_KEY_MAX];
    agent_task_key(&t->framework.id, &info->id, key);
    mu_omap_put(&a->tasks, key, t);
    /* If the resources cannot be added, the sum becomes unknown. Such a task is invalid
     * and ends at once, so the next sum leaves it out. */
    a->is_used_known = a->is_used_known && t->kind != KIND_NESTED &&
                       mu_resources_add(&a->used, &info->resources, NULL) == 0;
    if (t->kind != KIND_GUEST) {
        mu_omap_put(&a->containers, t->container_id.s, t);
    }
    return t;
}

static void free_task(struct agent *a, struct task *t)
{
    agent_timers_forget(a, t);
    agent_executor_leave(a, t);
    for (size_t i = 0; i < t->updates.count; i++) {
        free(t->updates.v[i].data);
    }
    MU_VEC_RELEASE(&t->finished);
    checks_release(&t->checks);
    mu_task_info_unref(t->info);
    mu_framework_info_release(&t->framework);
    free(t->sandbox);
    free(t->updates.v);
    free(t->history.v);
    free(t->volume_error);
    mu_pairs_release(&t->env);
    free(t);
}

/* Take t out of both indexes. */
static void unindex(struct agent *a, const struct task *t)
{
    char key[AGENT_KEY_MAX];
    agent_task_key(&t->framework.id, &t->info->id, key);
    mu_omap_remove(&a->tasks, key);
    a->is_used_known = a->is_used_known && t->terminal;
    if (t->kind != KIND_GUEST) {
        mu_omap_remove(&a->containers, t->container_id.s);
    }
}

void agent_task_complete(struct agent *a, struct task *t)
{
    unindex(a, t);
    agent_executor_leave(a, t); /* a completed task may outlive its executor */
    MU_VEC_PUSH(&a->completed, t);
    if (a->completed.count > a->cfg.max_completed_tasks) {
        free_task(a, a->completed.v[0]);
        MU_VEC_REMOVE(&a->completed, 0);
    }
}

void agent_task_remove(struct agent *a, struct task *t)
{
    unindex(a, t);
    free_task(a, t);
}

void agent_tasks_clear(struct agent *a)
{
    mu_omap_foreach (e, &a->tasks) {
        free_task(a, e->value);
    }
    mu_omap_release(&a->tasks);
    mu_omap_release(&a->containers);
    mu_resources_release(&a->used);
    a->is_used_known = false;
}

void agent_tasks_release(struct agent *a)
{
    agent_tasks_clear(a);
    for (size_t i = 0; i < a->completed.count; i++) {
        free_task(a, a->completed.v[i]);
    }
    MU_VEC_RELEASE(&a->completed);
}
