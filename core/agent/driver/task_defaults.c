/* See task_defaults.h. */
#include "agent/driver/task_defaults.h"

#include <stdlib.h>

#include "agent/driver/attach/mount_points.h"
#include "agent/driver/disk/volumes.h"
#include "base/alloc.h"

/* As in Mesos, choose the user that the task names, or else the user of its framework. If
 * neither names a user, or if --switch_user is off, the task runs as the user of the
 * agent. */
static void choose_user(const struct agent_driver_config *cfg,
                        const struct mu_msg *msg,
                        struct mu_command *command)
{
    const char *own = msg->framework_count > 0 ? msg->frameworks[0].user : NULL;
    const char *user = command->user != NULL ? command->user : own;
    bool is_used = !cfg->keep_user && user != NULL && user[0] != '\0';
    char *chosen = is_used ? mu_xstrdup(user) : NULL;
    free(command->user);
    command->user = chosen;
}

static void complete_task(const struct agent_driver_config *cfg,
                          const char *work_dir,
                          const struct mu_msg *msg,
                          struct mu_task_info *t)
{
    choose_user(cfg, msg, &t->command);
    volumes_add_to_container(work_dir, &t->resources, &t->container.volumes);
    mount_points_add(work_dir, &t->externals, &t->container.volumes);
    if (t->container.type == MU_CONTAINER_DOCKER && !t->has_kill_grace) {
        t->has_kill_grace = true;
        t->kill_grace_ms = cfg->docker_grace_ms;
    }
}

void task_defaults_apply(const struct agent_driver_config *cfg,
                         const char *work_dir,
                         const struct mu_msg *msg)
{
    for (size_t i = 0; i < msg->task_count; i++) {
        /* Drop the const of the task and its executor. This is safe, because no other
         * code refers to them yet. */
        union {
            const struct mu_task_info *in;
            struct mu_task_info *out;
        } task = {.in = msg->tasks[i]};
        union {
            const struct mu_executor_info *in;
            struct mu_executor_info *out;
        } executor = {.in = task.in->executor};
        complete_task(cfg, work_dir, msg, task.out);
        if (executor.in != NULL) {
            choose_user(cfg, msg, &executor.out->command);
            volumes_add_to_container(work_dir, &executor.out->resources,
                                     &executor.out->container.volumes);
        }
    }
}
