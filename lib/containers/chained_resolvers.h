/* How a task asks for name servers behind that of the private network. Pure. */
#ifndef PLUG_CHAINED_RESOLVERS_H
#define PLUG_CHAINED_RESOLVERS_H

#include "task_network.h"

/* Whether the task's first parameter `dns` is our name server. The task then asks only
 * that one, which passes outside names on to the others. */
static inline bool plug_task_chains_resolvers(const struct mu_task_info *task)
{
    const struct mu_pairs *parameters = &task->container.parameters;
    for (size_t i = 0; plug_task_member(task) != NULL && i < parameters->count; i++) {
        if (strcmp(parameters->v[i].key, "dns") == 0) {
            return strcmp(parameters->v[i].value, PLUG_LOOPBACK_RESOLVER) == 0;
        }
    }
    return false;
}

#endif
