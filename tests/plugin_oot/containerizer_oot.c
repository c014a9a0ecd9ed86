/* The skeleton, extended by the guide's example, as a containerizer for Compose services.
 * It runs the last argument of a container as a shell command on the host. The variable
 * MOUNT_NAME has the source of the mount at /NAME. containerizers.py provides both
 * included files. */
#include <muster/plugin.h>

#undef MU_PLUGIN_DEFINE
#define MU_PLUGIN_DEFINE(module) static const struct mu_plugin skeleton
#include "skeleton.c"

#include "guide.c"

static struct mu_containerizer_ops ops;
MU_API struct mu_plugin mu_plugin;

static void add_variables(const struct mu_container_description *d, struct mu_pairs *env)
{
    char name[256];
    for (size_t i = 0; i < d->env.count; i++) {
        const char *entry = d->env.v[i], *sign = strchr(entry, '=');
        if (sign != NULL) {
            (void)snprintf(name, sizeof(name), "%.*s", (int)(sign - entry), entry);
            mu_pairs_set(env, name, sign + 1);
        }
    }
    for (size_t i = 0; i < d->mount_count; i++) {
        (void)snprintf(name, sizeof(name), "MOUNT_%s", d->mounts[i].target + 1);
        mu_pairs_set(env, name, d->mounts[i].source);
    }
}

static int launch_described(void *instance,
                            const struct mu_container_spec *spec,
                            mu_launched_cb cb,
                            void *arg,
                            struct mu_error *err)
{
    const struct mu_describe_options options = {.struct_size = sizeof(options),
                                                .abilities = ABILITIES};
    struct mu_container_description *d;
    int rc = mu_container_describe(spec, &options, &d, err);
    if (rc < 0) {
        return rc;
    }
    struct mu_task_info *task = mu_task_info_create();
    struct mu_container_spec plain = *spec;
    task->id = spec->task->id;
    task->command.shell = task->command.has_value = true;
    mu_text_set(&task->command.value, d->args.v[d->args.count - 1]);
    add_variables(d, &task->command.env);
    plain.task = task;
    plain.env = &task->command.env;
    const struct mu_containerizer_ops *base = skeleton.ops;
    rc = base->launch(instance, &plain, cb, arg, err);
    mu_task_info_unref(task);
    mu_container_description_destroy(d);
    return rc;
}

__attribute__((constructor)) static void extend_skeleton(void)
{
    ops = *(const struct mu_containerizer_ops *)skeleton.ops;
    ops.kinds = kinds;
    ops.abilities = abilities;
    ops.can_run = can_run;
    ops.launch = launch_described;
    mu_plugin = skeleton;
    mu_plugin.name = "x";
    mu_plugin.ops = &ops;
}
