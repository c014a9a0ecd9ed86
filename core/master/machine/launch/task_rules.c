/* See task_rules.h. */
#include "master/machine/launch/task_rules.h"

#include <string.h>

#include "base/alloc.h"
#include "base/parse.h"
#include "containers/docker_options.h"
#include "domain/linux_info.h"
#include "domain/reservation.h"
#include "domain/resource_words.h"
#include "master/machine/permission.h"
#include "master/machine/structs.h"
#include "master/machine/tasks/tasks.h"

/* The ids of tasks and executors become the names of directories. */
int master_id_check(const char *id, struct mu_error *err)
{
    if (id[0] == '\0') {
        return mu_fail(err, MU_E_INVALID, "ID must not be empty");
    }
    if (strcmp(id, ".") == 0 || strcmp(id, "..") == 0) {
        return mu_fail(err, MU_E_INVALID, "'%s' is disallowed", id);
    }
    for (const char *p = id; *p != '\0'; p++) {
        unsigned char c = (unsigned char)*p;
        if (c < 0x20 || c == 0x7f || c == '/' || c == '\\' || c == ';') {
            return mu_fail(err, MU_E_INVALID, "'%.120s' contains invalid characters", id);
        }
    }
    return 0;
}

/* `user` is NULL if the task or executor names no user. Then the framework's user
 * applies. */
static int check_user(const struct master *m,
                      const struct master_framework *f,
                      const char *user,
                      struct mu_error *err)
{
    user = user != NULL ? user : f->info.user;
    if (user == NULL || user[0] == '\0') {
        user = "root"; /* the agent runs as root */
    }
    if (m->cfg.refuses_root && mu_parse_user_is_root(user)) {
        return mu_fail(err, MU_E_INVALID,
                       "Not authorized to launch as user 'root', because the master runs "
                       "with --no-root_submissions. Name another user");
    }
    return master_may(m, f, MU_ACTION_RUN_TASKS, user)
               ? 0
               : mu_fail(err, MU_E_INVALID, "Not authorized to launch as user '%.80s'",
                         user);
}

int master_user_check(const struct master *m,
                      const struct master_framework *f,
                      const struct mu_task_info *info,
                      struct mu_error *err)
{
    if (f->is_limited && master_limited_check_task(f, info, err) < 0) {
        return MU_E_INVALID;
    }
    /* The task's user has priority over the executor's user. The agent applies the same
     * rule. */
    const struct mu_executor_info *executor = info->executor;
    const char *user = info->command.user;
    if (user == NULL && executor != NULL) {
        user = executor->command.user;
    }
    size_t variables = info->secret_env.count;
    for (size_t i = 0; i < variables + info->files.count; i++) {
        const char *source = i < variables ? info->secret_env.v[i].value
                                           : info->files.v[i - variables].source;
        bool is_secret =
            i < variables || info->files.v[i - variables].kind < MU_FILE_TEXT;
        if (is_secret && !master_may(m, f, MU_ACTION_KEEP_SECRETS, source)) {
            return mu_fail(err, MU_E_INVALID, "Not authorized to use the secret '%.200s'",
                           source);
        }
    }
    int status = check_user(m, f, user, err);
    /* A custom executor is a process of its own, which can run as another user than the
     * task. So check the executor's user too. */
    bool is_custom = executor != NULL && executor->type == MU_EXECUTOR_CUSTOM;
    user = is_custom ? executor->command.user : user;
    status = status == 0 && is_custom ? check_user(m, f, user, err) : status;
    const struct mu_container_info *c =
        is_custom ? &executor->container : &info->container;
    /* The own frameworks judge a Docker container when a person stores its definition,
     * so that stored apps and jobs go on starting tasks. */
    if (status < 0 || f->is_own || c->type != MU_CONTAINER_DOCKER) {
        return status;
    }
    user = plug_docker_user(&c->parameters, user != NULL ? user : f->info.user);
    const char *option = plug_docker_root_option(&c->parameters, c->privileged);
    bool may = master_may(m, f, MU_ACTION_RUN_TASKS, "root") ||
               (option == NULL && master_may(m, f, MU_ACTION_RUN_TASKS, user));
    return may ? 0 : plug_docker_refuse(user, option, err);
}

/* ---- resources ---- */

static int check_one(const char *what, const struct mu_resource *r, struct mu_error *err)
{
    if (r->type != MU_VALUE_SCALAR) {
        return 0;
    }
    /* A negative amount would fit into every offer, and subtracting it would increase the
     * free resources. */
    if (r->scalar_milli < 0) {
        return mu_fail(err, MU_E_INVALID, "%s uses invalid resources: %s is negative",
                       what, r->name);
    }
    if (strcmp(r->name, "gpus") == 0 && r->scalar_milli % 1000 != 0) {
        return mu_fail(err, MU_E_INVALID,
                       "%s uses invalid resources: The 'gpus' resource must be an "
                       "unsigned integer",
                       what);
    }
    return 0;
}

int master_resources_check(const char *what,
                           const struct mu_resources *r,
                           struct mu_error *err)
{
    int status = 0;
    for (size_t i = 0; status == 0 && i < r->count; i++) {
        status = check_one(what, &r->v[i], err);
    }
    return status;
}

int master_pool_check(const struct master_launch_site *s,
                      const char *who,
                      const struct mu_resources *needed,
                      struct mu_error *err)
{
    if (mu_resources_contains(s->pool, needed)) {
        return 0;
    }
    MU_AUTO_BUF(wants, 4096);
    MU_AUTO_BUF(has, 4096);
    resource_words(needed, NULL, &wants);
    resource_words(s->pool, NULL, &has);
    int status = mu_fail(err, MU_E_INVALID,
                         "Total resources %.80s required by %s more than available %.80s",
                         mu_buf_str(&wants), who, mu_buf_str(&has));
    return status;
}

/* ---- tasks ---- */

/* A limit lets a task use more than its request, if the host has spare capacity. */
static int check_limit(const struct mu_task_info *info,
                       const char *name,
                       int64_t limit_milli,
                       struct mu_error *err)
{
    if (limit_milli == 0) {
        return 0; /* the task has none */
    }
    if (limit_milli != MU_UNLIMITED &&
        limit_milli < mu_resources_scalar(&info->resources, name)) {
        return mu_fail(err, MU_E_INVALID, "Task has a limit for '%s' below its request",
                       name);
    }
    return 0;
}

/* The agent attaches external volumes for a task's own container. A task of a custom
 * executor has no container of its own. */
static int check_volumes(const struct master_launch_site *s,
                         const struct mu_task_info *info,
                         struct mu_error *err)
{
    bool has_files = info->files.count > 0, has_externals = info->externals.count > 0;
    if ((has_files || has_externals) && info->executor != NULL &&
        info->executor->type == MU_EXECUTOR_CUSTOM) {
        return mu_fail(err, MU_E_INVALID, "A task of a custom executor cannot have %s",
                       has_files ? "secret volumes or a secret for its image"
                                 : "external volumes");
    }
    return !has_externals || (s->a->info.abilities & MU_CAN_ATTACH) != 0
               ? 0
               : mu_fail(err, MU_E_INVALID,
                         "Task has external volumes, but agent %s has no "
                         "--volume_program",
                         s->a->info.id.s);
}

/* No offer and no rule of --acls covers a borrowed volume. So only the master's own
 * frameworks, which check the rights of their users, may ask for one. */
static int check_borrowing(const struct master_launch_site *s,
                           const struct mu_task_info *info,
                           struct mu_error *err)
{
    if (info->borrowed_volumes.count == 0) {
        return 0;
    }
    if (!s->f->is_own || info->executor != NULL) {
        return mu_fail(err, MU_E_INVALID,
                       "Only a task without an executor, of a framework in the master's "
                       "process, can borrow volumes");
    }
    return 0;
}

/* A task must not run without a restriction that it asks for. A custom executor starts
 * its tasks itself, so only the executor's own container counts. */
static int check_linux_info(const struct master_launch_site *s,
                            const struct mu_task_info *info,
                            struct mu_error *err)
{
    const struct mu_executor_info *e = info->executor;
    bool is_custom = e != NULL && e->type == MU_EXECUTOR_CUSTOM;
    const char *why = NULL;
    if (e != NULL && e->container.type == MU_CONTAINER_MESOS) {
        why = linux_info_obstacle(&e->container.parameters, s->a->info.abilities);
    }
    if (why == NULL && !is_custom && info->container.type == MU_CONTAINER_MESOS) {
        why = linux_info_obstacle(&info->container.parameters, s->a->info.abilities);
    }
    return why == NULL
               ? 0
               : mu_fail(err, MU_E_INVALID,
                         "Task has 'linux_info' or 'rlimit_info', but agent %.80s %s",
                         s->a->info.id.s, why);
}

/* An image counts as a command, because it has a default command. The exception is a task
 * that has an executor and is not a member of a group. There, the image describes the
 * container that the executor creates. */
static bool has_command(const struct mu_task_info *info, bool is_member)
{
    return info->command.value != NULL || info->command.args.count > 0 ||
           ((info->executor == NULL || is_member) && info->container.image != NULL);
}

static int check_command(const struct mu_task_info *info, struct mu_error *err)
{
    bool is_member = !MU_ID_EMPTY(info->group);
    if (!is_member && has_command(info, is_member) == (info->executor != NULL)) {
        return mu_fail(err, MU_E_INVALID,
                       "Task should have at least one (but not both) of CommandInfo or "
                       "ExecutorInfo present");
    }
    /* A custom executor decides itself what its tasks do. If a group has no custom
     * executor, the agent itself runs the tasks and needs their commands. */
    bool is_custom = info->executor != NULL && info->executor->type == MU_EXECUTOR_CUSTOM;
    if (is_member && !is_custom && !has_command(info, is_member)) {
        return mu_fail(err, MU_E_INVALID,
                       "Task needs a CommandInfo, because its executor is not 'CUSTOM'");
    }
    return 0;
}

int master_task_check(const struct master_launch_site *s,
                      const struct mu_task_info *info,
                      struct mu_error *err)
{
    int status = master_id_check(info->id.s, err);
    if (status < 0) {
        return status;
    }
    if (master_task_find(s->f, &info->id) != NULL) {
        return mu_fail(err, MU_E_INVALID, "Task has duplicate ID: %.150s", info->id.s);
    }
    if (strcmp(info->framework_id.s, s->f->info.id.s) != 0) {
        return mu_fail(err, MU_E_INVALID, "Task belongs to framework '%.100s'",
                       info->framework_id.s);
    }
    if (strcmp(info->agent_id.s, s->a->info.id.s) != 0) {
        return mu_fail(err, MU_E_INVALID,
                       "Task uses invalid agent %.80s while agent %.80s is expected",
                       info->agent_id.s, s->a->info.id.s);
    }
    if (mu_resources_empty(&info->resources)) {
        return mu_fail(err, MU_E_INVALID, "Task uses no resources");
    }
    if ((status = master_resources_check("Task", &info->resources, err)) < 0 ||
        (status = check_limit(info, "cpus", info->limits.cpus_milli, err)) < 0 ||
        (status = check_limit(info, "mem", info->limits.mem_milli, err)) < 0 ||
        (status = check_linux_info(s, info, err)) < 0 ||
        (status = check_borrowing(s, info, err)) < 0 ||
        (status = check_volumes(s, info, err)) < 0) {
        return status;
    }
    return check_command(info, err);
}
