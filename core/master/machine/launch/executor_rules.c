/* See executor_rules.h. */
#include "master/machine/launch/executor_rules.h"

#include <string.h>

#include "domain/task.h"
#include "master/machine/executors/executors.h"
#include "master/machine/structs.h"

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

/* Agents of older versions cannot run executors. */
static int check_ability(const struct master_agent *a,
                         const struct mu_executor_info *info,
                         struct mu_error *err)
{
    bool is_group = info->type == MU_EXECUTOR_GROUP;
    /* An older agent would run the group in the network of its host. */
    if (is_group && info->container.network != 0 &&
        info->container.network != MU_NETWORK_HOST &&
        (a->info.abilities & MU_CAN_NETWORK) == 0) {
        return mu_fail(err, MU_E_INVALID,
                       "Agent %.80s of version %.40s does not support networks for task "
                       "groups. Upgrade it, or use the offers of other agents",
                       a->info.id.s, a->info.version != NULL ? a->info.version : "?");
    }
    /* Every version that runs groups can run custom executors, if it has a plugin. */
    if (!is_group &&
        (a->info.abilities & (MU_CAN_EXECUTE | MU_CAN_GROUP)) == MU_CAN_GROUP) {
        return mu_fail(err, MU_E_INVALID,
                       "Agent %.80s has no plugin for executors of frameworks. Start it "
                       "with the plugin mesos_v1, or use the offers of other agents",
                       a->info.id.s);
    }
    uint32_t needed = is_group ? MU_CAN_GROUP : MU_CAN_EXECUTE;
    return (a->info.abilities & needed) != 0
               ? 0
               : mu_fail(err, MU_E_INVALID,
                         "Agent %.80s of version %.40s cannot run %s. Upgrade it, or use "
                         "the offers of other agents",
                         a->info.id.s, a->info.version != NULL ? a->info.version : "?",
                         is_group ? "groups of tasks" : "executors of frameworks");
}

int master_executor_check(const struct master_launch_site *s,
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

int master_executor_minimum_check(const struct mu_executor_info *info,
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
