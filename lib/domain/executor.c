/* The reference-counted description of an executor. See <muster/task.h>. */
#include <muster/task.h>

#include <stdlib.h>

#include "base/alloc.h"
#include "base/check.h"
#include "domain/task.h"

struct mu_executor_info *mu_executor_info_create(void)
{
    struct mu_executor_info *e = MU_NEW(struct mu_executor_info);
    e->refs = 1;
    return e;
}

/* Cast away const in order to update the reference counter. Callers hold const pointers,
 * because the rest of a shared description never changes. */
static struct mu_executor_info *counted(const struct mu_executor_info *e)
{
    MU_PRE(e->refs > 0);
    return (struct mu_executor_info *)(uintptr_t)e;
}

struct mu_executor_info *mu_executor_info_ref(const struct mu_executor_info *e)
{
    counted(e)->refs++;
    return counted(e);
}

void mu_executor_info_unref(const struct mu_executor_info *e)
{
    if (e == NULL) {
        return;
    }
    struct mu_executor_info *own = counted(e);
    own->refs--;
    if (own->refs > 0) {
        return;
    }
    free(own->name);
    free(own->source);
    mu_resources_release(&own->resources);
    task_command_release(&own->command);
    task_container_release(&own->container);
    mu_pairs_release(&own->labels);
    free(own->wire);
    free(own);
}
