/* See permission.h. */
#include "master/machine/permission.h"

#include <errno.h>
#include <string.h>

const char *master_framework_principal(const char *claimed)
{
    return claimed != NULL && strchr(claimed, ':') == NULL ? claimed : NULL;
}

bool master_may(const struct master *m,
                const struct master_framework *f,
                enum mu_action action,
                const char *object)
{
    if (f->is_limited && action != MU_ACTION_RUN_TASKS) {
        return false;
    }
    return f->is_own || master_may_as(m, master_framework_principal(f->info.principal),
                                      action, object);
}

bool master_may_as(const struct master *m,
                   const char *principal,
                   enum mu_action action,
                   const char *object)
{
    return m->cfg.may == NULL ||
           m->cfg.may(m->cfg.may_arg, principal, (uint32_t)action, object);
}

static int refuse_limited(const char *user, struct mu_error *err)
{
    return mu_fail(
        err, -EACCES,
        "The scheduler's user '%.32s' may run only plain commands as that user, "
        "because the cluster has no passwords. To allow more, add the user to "
        "the group muster",
        user);
}

/* Muster's own frameworks lack MU_CAP_MESOS. */
static bool is_plain_framework_of(const struct mu_framework_info *info, const char *user)
{
    return info->user != NULL && strcmp(info->user, user) == 0 &&
           (info->capabilities & MU_CAP_MESOS) != 0;
}

int master_limited_check_subscribe(const struct master_framework *f,
                                   const struct mu_msg *msg,
                                   struct mu_error *err)
{
    bool is_allowed =
        is_plain_framework_of(msg->framework, msg->task_user) &&
        (f == NULL || (!f->is_own && is_plain_framework_of(&f->info, msg->task_user)));
    return is_allowed ? 0 : refuse_limited(msg->task_user, err);
}

int master_limited_check_task(const struct master_framework *f,
                              const struct mu_task_info *task,
                              struct mu_error *err)
{
    const char *user = task->command.user;
    /* A container can get capabilities and mounts, and an executor can start containers.
     */
    bool is_allowed = (user == NULL || strcmp(user, f->info.user) == 0) &&
                      task->container.type == MU_CONTAINER_NONE && task->executor == NULL;
    for (size_t i = 0; i < task->resources.count; i++) {
        is_allowed = is_allowed && strcmp(task->resources.v[i].role, "*") == 0;
    }
    return is_allowed ? 0 : refuse_limited(f->info.user, err);
}
