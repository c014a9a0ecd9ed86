/* See failure.h. */
#include "machine/releases/failure.h"

#include <stdlib.h>

#include "base/alloc.h"

struct scheduler_release_failure *
release_failure_copy(const struct scheduler_release_failure *f)
{
    if (f == NULL) {
        return NULL;
    }
    struct scheduler_release_failure *copy = MU_NEW(struct scheduler_release_failure);
    *copy = *f;
    copy->reason = mu_xstrdup(f->reason);
    copy->task_id = mu_xstrdup(f->task_id);
    copy->host = mu_xstrdup(f->host);
    copy->output = mu_xstrdup(f->output);
    return copy;
}

void release_failure_destroy(struct scheduler_release_failure *f)
{
    if (f != NULL) {
        free(f->reason);
        free(f->task_id);
        free(f->host);
        free(f->output);
        free(f);
    }
}
