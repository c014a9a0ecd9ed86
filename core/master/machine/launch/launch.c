/* See launch.h. */
#include "master/machine/launch/launch.h"

#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/map.h"
#include "base/prng.h"
#include "domain/resource_forms.h"
#include "domain/task.h"
#include "domain/uuid.h"
#include "master/machine/counts.h"
#include "master/machine/effects.h"
#include "master/machine/executors/executors.h"
#include "master/machine/launch/task_rules.h"
#include "master/machine/news.h"
#include "master/machine/structs.h"
#include "master/machine/tasks/status.h"
#include "master/machine/tasks/tasks.h"
#include "master/machine/tasks/watchers.h"

/* ---- the executor of a task ---- */

/* The rules for the executor of a task. The rules and their error texts are the same as
 * in Mesos. */

#define MIN_CPUS_MILLI 10
#define MIN_MEM_MILLI 32000

static int check_type(const struct mu_executor_info *info, struct mu_error *err)
{
    bool has_command = info->command.value != NULL || info->command.args.count > 0 ||
                       info->container.image != NULL;
    if (info->type == MU_EXECUTOR_GROUP && info->command.value != NULL) {
        return mu_fail(err, MU_E_INVALID,
                       "'ExecutorInfo.command' must not be set for 'DEFAULT' executor");
    }
    if (info->type == MU_EXECUTOR_CUSTOM && !has_command) {
        return mu_fail(err, MU_E_INVALID,
                       "'ExecutorInfo.command' must be set for 'CUSTOM' executor");
    }
    return info->type == MU_EXECUTOR_GROUP || info->type == MU_EXECUTOR_CUSTOM
               ? 0
               : mu_fail(err, MU_E_INVALID, "Unknown executor type");
}

static int check_ability(const struct master_agent *a,
                         const struct mu_executor_info *info,
                         struct mu_error *err)
{
    if (info->type != MU_EXECUTOR_GROUP && (a->info.abilities & MU_CAN_EXECUTE) == 0) {
        return mu_fail(err, MU_E_INVALID,
                       "Agent %.80s has no plugin for executors of frameworks. Start it "
                       "with the plugin mesos_v1, or use the offers of other agents",
                       a->info.id.s);
    }
    return 0;
}

/* Check the executor of a task, and that the agent can run it. */
static int master_executor_check(const struct master_launch_site *s,
                                 const struct mu_executor_info *info,
                                 struct mu_error *err)
{
    int status = master_id_check(info->id.s, err);
    if (status < 0) {
        return mu_wrap(err, status, "Executor");
    }
    if (strcmp(info->framework_id.s, s->f->info.id.s) != 0) {
        return mu_fail(err, MU_E_INVALID,
                       "ExecutorInfo has an invalid FrameworkID (Actual: %.80s vs "
                       "Expected: %.80s)",
                       info->framework_id.s, s->f->info.id.s);
    }
    if ((status = check_type(info, err)) < 0) {
        return status;
    }
    const struct master_executor *known = master_executor_find(s->a, s->f, &info->id);
    if (known != NULL && !executor_info_equal(known->info, info)) {
        return mu_fail(err, MU_E_INVALID,
                       "ExecutorInfo is not compatible with existing ExecutorInfo with "
                       "same ExecutorID");
    }
    status = master_resources_check("Executor", &info->resources, err);
    return status < 0 ? status : check_ability(s->a, info, err);
}

/* Check that the executor of a group has at least the minimum of cpus, mem and disk. */
static int master_executor_minimum_check(const struct mu_executor_info *info,
                                         struct mu_error *err)
{
    const struct {
        const char *name;
        int64_t least_milli;
        const char *text;
    } rules[] = {{"cpus", MIN_CPUS_MILLI, "0.01"},
                 {"mem", MIN_MEM_MILLI, "32MB"},
                 {"disk", 1, "more than 0MB"}};
    for (size_t i = 0; i < MU_COUNT_OF(rules); i++) {
        if (mu_resources_scalar(&info->resources, rules[i].name) < rules[i].least_milli) {
            return mu_fail(
                err, MU_E_INVALID,
                "Executor '%.80s' uses less '%s' than the minimum required (%s)",
                info->id.s, rules[i].name, rules[i].text);
        }
    }
    return 0;
}

/* ---- the launch ---- */

static void refuse(struct master *m,
                   const struct master_framework *f,
                   const struct mu_task_info *info,
                   const struct master_refusal *why)
{
    const struct master_status_about about = {
        &info->id, &info->agent_id, master_state_for(f, why->state), why->reason};
    struct mu_task_status s;
    master_status_make(m, f, &about, &s, "%s", why->text);
    m->terminal[s.state]++;
    f->counts->terminal[s.state]++;
    master_count_end(m, &s);
    master_send_update(m, f, &s);
}

void master_launch_refuse(struct master *m,
                          const struct master_framework *f,
                          const struct mu_operation *op,
                          const struct master_refusal *why)
{
    for (size_t i = 0; i < op->task_count; i++) {
        refuse(m, f, op->tasks[i], why);
    }
}

/* Return the description that the agent gets. The result is a copy of info if the master
 * must set the role or the group. The caller releases the result. The master never keeps
 * a role that the framework has set in info. The task is charged to the role of the
 * offers, and only that role has passed a permission check. */
static struct mu_task_info *complete_info(const struct master_launch_site *s,
                                          const struct mu_task_info *info,
                                          const struct mu_uuid *group)
{
    /* If the framework has only one role, its tasks need not name the role. So most
     * descriptions are not copied. */
    bool has_many_roles = (s->f->info.capabilities & MU_CAP_MULTI_ROLE) != 0;
    const char *role = has_many_roles ? s->role : NULL;
    bool lacks_terminal = info->has_terminal &&
                          (s->a->info.abilities & MU_LACKS_CONFINEMENT) != 0 &&
                          info->container.type != MU_CONTAINER_DOCKER;
    if (role == NULL && info->role == NULL && group == NULL && !lacks_terminal) {
        return mu_task_info_ref(info);
    }
    struct mu_task_info *t = task_info_copy(info);
    mu_text_set(&t->role, role);
    if (lacks_terminal) {
        mu_auto_free char *others = t->warnings;
        t->warnings =
            mu_xasprintf("'container.tty_info' has no effect, because the agent uses "
                         "another containerizer than 'mesos'.%s%s",
                         others != NULL ? "\n" : "", others != NULL ? others : "");
    }
    if (group != NULL) {
        t->group = *group;
    }
    return t;
}

/* ---- resources ---- */

/* Add the executor's own resources to `needed`, if the executor does not run yet. */
static int add_executor(const struct master_launch_site *s,
                        const struct mu_executor_info *executor,
                        struct mu_resources *needed,
                        struct mu_error *err)
{
    bool is_new =
        executor != NULL && master_executor_find(s->a, s->f, &executor->id) == NULL;
    return is_new ? mu_resources_add(needed, &executor->resources, err) : 0;
}

static void take_from_pool(const struct master_launch_site *s,
                           const struct mu_resources *r)
{
    int status = resources_occupy(s->pool, r, NULL);
    MU_ASSERT(status == 0); /* master_pool_check() has compared them */
}

/* A framework launches many tasks with the same members, so log each text only once. */
static void log_warnings(struct master *m,
                         struct master_framework *f,
                         const struct mu_task_info *info)
{
    enum { TEXTS_MAX = 16 };
    bool is_new = info->warnings != NULL && f->logged_warnings.count < TEXTS_MAX;
    for (size_t i = 0; is_new && i < f->logged_warnings.count; i++) {
        is_new = strcmp(f->logged_warnings.v[i], info->warnings) != 0;
    }
    if (!is_new) {
        return;
    }
    mu_strings_add(&f->logged_warnings, info->warnings);
    for (const char *line = info->warnings; *line != '\0'; line += *line == '\n') {
        int len = (int)strcspn(line, "\n");
        master_log(m, MU_WARN,
                   "member of a task does not take effect: framework=%s task=%s why=%.*s",
                   f->info.id.s, info->id.s, len, line);
        line += len;
    }
}

/* Book the resources of a valid task, and of its executor if the executor is new. */
static void enter(struct master *m,
                  const struct master_launch_site *s,
                  const struct mu_task_info *info)
{
    const struct mu_executor_info *executor = info->executor;
    if (executor != NULL && master_executor_find(s->a, s->f, &executor->id) == NULL) {
        take_from_pool(s, &executor->resources);
        (void)master_executor_create(m, s->f, s->a, executor, info->role);
    }
    take_from_pool(s, &info->resources);
    log_warnings(m, s->f, info);
    struct master_task *t = master_task_create(m, s->f, s->a, info);
    master_task_set_state(m, t, MU_TASK_STAGING);
    master_tell_task(m, t);
    master_watch_task(m, t);
}

/* ---- single tasks ---- */

static int check_single(const struct master_launch_site *s,
                        const struct mu_task_info *info,
                        struct mu_error *err)
{
    int status = master_task_check(s, info, err);
    if (status == 0 && info->executor != NULL) {
        status = master_executor_check(s, info->executor, err);
    }
    if (status < 0) {
        return status;
    }
    const char *who = "task and its executor is";
    if (info->executor == NULL) {
        return master_pool_check(s, who, &info->resources, err);
    }
    if (info->executor->type == MU_EXECUTOR_GROUP) {
        return mu_fail(err, MU_E_INVALID,
                       "A 'DEFAULT' executor runs only tasks of LAUNCH_GROUP");
    }
    struct mu_resources needed = {0};
    mu_resources_copy(&needed, &info->resources);
    status = add_executor(s, info->executor, &needed, err);
    status = status < 0 ? status : master_pool_check(s, who, &needed, err);
    mu_resources_release(&needed);
    return status;
}

static void send_task(struct master *m,
                      const struct master_launch_site *s,
                      const struct mu_task_info *info)
{
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_RUN_TASK);
    msg.framework_id = s->f->info.id;
    msg.agent_id = s->a->info.id;
    msg.task_id = info->id;
    mu_uuid_draw(&m->prng, &msg.uuid);
    mu_msg_add_framework(&msg, &s->f->info);
    mu_msg_add_task(&msg, info);
    master_send(m, s->a->peer.link, &msg);
}

/* The master and the agents must keep an ended task until its framework acknowledges the
 * end. So a framework that never acknowledges could fill their memory. Returns true if
 * the operation was refused. */
static bool refuse_careless(struct master *m,
                            const struct master_launch_site *s,
                            const struct mu_operation *op)
{
    uint32_t most = m->cfg.max_unacknowledged_tasks;
    if (most == 0 || s->f->ended_count < most) {
        return false;
    }
    char text[192];
    (void)snprintf(text, sizeof(text),
                   "%zu tasks of the framework have ended, and it has not acknowledged "
                   "that. Acknowledge their updates first",
                   s->f->ended_count);
    const struct master_refusal why = {MU_TASK_DROPPED, "REASON_TASK_INVALID", text};
    master_launch_refuse(m, s->f, op, &why);
    return true;
}

bool master_launch(struct master *m,
                   const struct master_launch_site *s,
                   const struct mu_operation *op)
{
    bool launched = false;
    if (refuse_careless(m, s, op)) {
        return false;
    }
    for (size_t i = 0; i < op->task_count; i++) {
        struct mu_error err;
        const char *fault =
            op->fault != NULL ? op->fault : mu_operation_task_fault(op, i);
        const char *reason = "REASON_TASK_INVALID";
        struct mu_task_info *info = complete_info(s, op->tasks[i], NULL);
        if (fault == NULL && master_user_check(m, s->f, info, &err) < 0) {
            fault = err.text;
            reason = "REASON_TASK_UNAUTHORIZED";
        }
        if (fault == NULL && check_single(s, info, &err) < 0) {
            fault = err.text;
        }
        if (fault != NULL) {
            const struct master_refusal why = {MU_TASK_ERROR, reason, fault};
            refuse(m, s->f, info, &why);
        } else {
            enter(m, s, info);
            send_task(m, s, info);
            launched = true;
        }
        mu_task_info_unref(info);
    }
    return launched;
}

/* ---- groups ---- */

/* Check one task of a group. `run` is the RUN_GROUP message for the agent, with all tasks
 * of the group. */
static int check_member(const struct master_launch_site *s,
                        const struct mu_msg *run,
                        const struct mu_task_info *info,
                        struct mu_error *err)
{
    const struct mu_executor_info *executor = run->tasks[0]->executor;
    int status = 0;
    if (info->executor == NULL || executor == NULL ||
        !executor_info_equal(info->executor, executor)) {
        status = mu_fail(err, MU_E_INVALID,
                         "its 'ExecutorInfo' is different from that of the group");
    } else if (info->container.type == MU_CONTAINER_DOCKER) {
        status = mu_fail(err, MU_E_INVALID,
                         "Docker ContainerInfo is not supported on the task");
    } else {
        status = master_task_check(s, info, err);
    }
    return status < 0 ? mu_wrap(err, status, "Task '%.60s' is invalid", info->id.s) : 0;
}

static int check_ids(struct master *m, const struct mu_msg *run, struct mu_error *err)
{
    struct mu_map seen;
    mu_map_init(&seen, mu_prng_next(&m->prng));
    int status = 0;
    for (size_t i = 0; status == 0 && i < run->task_count; i++) {
        const struct mu_task_info *info = run->tasks[i];
        if (mu_map_get(&seen, info->id.s) != NULL) {
            status =
                mu_fail(err, MU_E_INVALID, "Task has duplicate ID: %.150s", info->id.s);
        }
        (void)mu_map_put(&seen, info->id.s, &seen); /* any pointer but NULL */
    }
    mu_map_release(&seen);
    return status;
}

static int check_group(struct master *m,
                       const struct master_launch_site *s,
                       const struct mu_msg *run,
                       struct mu_error *err)
{
    int status = check_ids(m, run, err);
    struct mu_resources needed = {0};
    for (size_t i = 0; status == 0 && i < run->task_count; i++) {
        status = check_member(s, run, run->tasks[i], err);
        if (status == 0) {
            status = mu_resources_add(&needed, &run->tasks[i]->resources, err);
        }
    }
    const struct mu_executor_info *executor = run->tasks[0]->executor;
    if (status == 0) {
        MU_ASSERT(executor != NULL); /* see check_member() */
        status = master_executor_check(s, executor, err);
    }
    if (status == 0) {
        status = master_executor_minimum_check(executor, err);
    }
    if (status == 0) {
        status = add_executor(s, executor, &needed, err);
    }
    if (status == 0) {
        status = master_pool_check(s, "task group and its executor are", &needed, err);
    }
    mu_resources_release(&needed);
    return status;
}

static int check_users(const struct master *m,
                       const struct master_framework *f,
                       const struct mu_msg *run,
                       struct mu_error *err)
{
    int status = 0;
    for (size_t i = 0; status == 0 && i < run->task_count; i++) {
        status = master_user_check(m, f, run->tasks[i], err);
    }
    return status;
}

static const char *first_fault(const struct mu_operation *op)
{
    const char *fault = op->fault;
    for (size_t i = 0; fault == NULL && i < op->task_count; i++) {
        fault = mu_operation_task_fault(op, i);
    }
    return fault;
}

bool master_launch_group(struct master *m,
                         const struct master_launch_site *s,
                         const struct mu_operation *op)
{
    if (op->task_count == 0 || refuse_careless(m, s, op)) {
        return false; /* without a task there is nothing to report an error about */
    }
    struct mu_msg run;
    mu_msg_init(&run, MU_MSG_RUN_GROUP);
    run.framework_id = s->f->info.id;
    run.agent_id = s->a->info.id;
    mu_uuid_draw(&m->prng, &run.uuid);
    mu_msg_add_framework(&run, &s->f->info);
    for (size_t i = 0; i < op->task_count; i++) {
        struct mu_task_info *info = complete_info(s, op->tasks[i], &run.uuid);
        mu_msg_add_task(&run, info);
        mu_task_info_unref(info);
    }
    struct mu_error err;
    const char *fault = first_fault(op);
    const char *reason = "REASON_TASK_GROUP_INVALID";
    if (fault == NULL && check_users(m, s->f, &run, &err) < 0) {
        fault = err.text;
        reason = "REASON_TASK_GROUP_UNAUTHORIZED";
    }
    if (fault == NULL && check_group(m, s, &run, &err) < 0) {
        fault = err.text;
    }
    if (fault != NULL) {
        const struct master_refusal why = {MU_TASK_ERROR, reason, fault};
        master_launch_refuse(m, s->f, op, &why);
        mu_msg_release(&run);
        return false;
    }
    for (size_t i = 0; i < run.task_count; i++) {
        enter(m, s, run.tasks[i]);
    }
    master_send(m, s->a->peer.link, &run);
    return true;
}
