/* See reported_executors.h. */
#include "master/machine/agents/reported_executors.h"

#include <string.h>

#include <muster/log.h>

#include "master/machine/agents/reported_frameworks.h"
#include "master/machine/effects.h"
#include "master/machine/executors/executors.h"
#include "master/machine/structs.h"

/* Return the role that the executor's resources are charged to, which is the role of its
 * tasks. Returns NULL if no task names a role. */
static const char *role_of(const struct mu_msg *msg, const struct mu_executor_info *info)
{
    for (size_t i = 0; i < msg->record_count; i++) {
        const struct mu_task_info *t = msg->records[i].info;
        if (t != NULL && t->role != NULL && t->executor != NULL &&
            strcmp(t->executor->id.s, info->id.s) == 0 &&
            strcmp(t->framework_id.s, info->framework_id.s) == 0) {
            return t->role;
        }
    }
    return NULL;
}

void master_take_reported_executors(struct master *m,
                                    struct master_agent *a,
                                    const struct mu_msg *msg)
{
    uint64_t number = m->leadership->reregistrations;
    for (size_t i = 0; i < msg->executor_count; i++) {
        const struct mu_executor_info *info = msg->executors[i];
        struct master_framework *f =
            master_reported_framework(m, msg, &info->framework_id);
        if (f == NULL) {
            master_log(m, MU_WARN,
                       "ignoring an executor of an unknown framework: executor=%s "
                       "framework=%s agent=%s",
                       info->id.s, info->framework_id.s, a->info.id.s);
            continue;
        }
        struct master_executor *e = master_executor_find(a, f, &info->id);
        if (e == NULL) {
            e = master_executor_create(m, f, a, info, role_of(msg, info));
        }
        e->seen = number;
        e->has_exited = false;
    }
    mu_list_foreach_safe (node, &a->executors) {
        struct master_executor *e = mu_list_entry(node, struct master_executor, on_agent);
        if (e->seen != number) {
            master_executor_destroy(m, e);
        }
    }
}
