/* The factory for containerizers that are not in this repository. */
#include "base/alloc.h"
#include "contract/containers.h"

static void fill(struct mu_task_info *task, const char *command)
{
    task->command.has_value = true;
    task->command.value = mu_xstrdup(command);
    if (kit.image != NULL) {
        task->container.type = MU_CONTAINER_DOCKER;
        task->container.image = mu_xstrdup(kit.image);
        task->container.network = MU_NETWORK_HOST;
    }
}

static void fill_failing(struct mu_task_info *task)
{
    /* A plugin may know only shell commands. With an image, it may ignore the user. */
    fill(task, "/no/such/program");
    task->command.shell = kit.image == NULL;
    task->command.user = mu_xstrdup("no-such-user");
}

static void set_nobody(struct mu_task_info *task)
{
    /* In an image, a name of the host has no effect. */
    task->command.user = mu_xstrdup(kit.image != NULL ? "65534:65534" : "nobody");
}

static bool is_left(const struct mu_container_id *id)
{
    return process_mentions(id->s);
}

const struct containerizer_factory containerizer_other = {
    .fill = fill,
    .fill_failing = fill_failing,
    .set_nobody = set_nobody,
    .is_left = is_left,
};
