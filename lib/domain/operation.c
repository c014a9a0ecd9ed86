/* See operation.h. */
#include "domain/operation.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"

static const struct {
    const char *name;
    bool is_terminal;
} states[MU_OPERATION_STATE_COUNT] = {
#define STATE(name, number, terminal) [number] = {#name, terminal},
    MU_OPERATION_STATES(STATE)
#undef STATE
};

/* States come from peers, so an unknown state is not a bug and must not abort. */
static uint32_t known(uint32_t state)
{
    return state < MU_OPERATION_STATE_COUNT ? state : MU_OPERATION_UNKNOWN;
}

bool mu_operation_state_is_terminal(uint32_t state)
{
    return states[known(state)].is_terminal;
}

void mu_operation_release(struct mu_operation *o)
{
    free(o->id);
    for (size_t i = 0; i < o->task_count; i++) {
        mu_task_info_unref(o->tasks[i]);
        if (o->task_faults != NULL) {
            free(o->task_faults[i]);
        }
    }
    free(o->tasks);
    free(o->task_faults);
    free(o->fault);
    free(o->keep_for);
    mu_pairs_release(&o->restore);
    mu_resources_release(&o->resources);
    *o = (struct mu_operation){0};
}

void mu_operation_copy(struct mu_operation *dst, const struct mu_operation *src)
{
    *dst = (struct mu_operation){.type = src->type,
                                 .id = mu_xstrdup(src->id),
                                 .uuid = src->uuid,
                                 .fault = mu_xstrdup(src->fault),
                                 .resize_milli = src->resize_milli,
                                 .keep_for = mu_xstrdup(src->keep_for)};
    mu_pairs_copy(&dst->restore, &src->restore);
    mu_resources_copy(&dst->resources, &src->resources);
    for (size_t i = 0; i < src->task_count; i++) {
        const char *fault = mu_operation_task_fault(src, i);
        if (fault != NULL) {
            mu_operation_add_bad_task(dst, src->tasks[i], fault);
        } else {
            mu_operation_add_task(dst, src->tasks[i]);
        }
    }
}

void mu_operation_add_task(struct mu_operation *o, const struct mu_task_info *t)
{
    o->tasks = mu_xrealloc(o->tasks, (o->task_count + 1) * sizeof(*o->tasks));
    o->tasks[o->task_count++] = mu_task_info_ref(t);
    if (o->task_faults != NULL) {
        o->task_faults =
            mu_xrealloc(o->task_faults, o->task_count * sizeof(*o->task_faults));
        o->task_faults[o->task_count - 1] = NULL;
    }
}

void mu_operation_add_bad_task(struct mu_operation *o,
                               const struct mu_task_info *t,
                               const char *fault)
{
    mu_operation_add_task(o, t);
    if (o->task_faults == NULL) {
        o->task_faults = mu_xcalloc(o->task_count, sizeof(*o->task_faults));
    }
    o->task_faults[o->task_count - 1] = mu_xstrdup(fault);
}

const char *mu_operation_task_fault(const struct mu_operation *o, size_t i)
{
    return o->task_faults != NULL ? o->task_faults[i] : NULL;
}

void mu_operation_status_release(struct mu_operation_status *s)
{
    free(s->id);
    free(s->message);
    mu_resources_release(&s->converted);
    *s = (struct mu_operation_status){0};
}

void mu_operation_status_copy(struct mu_operation_status *dst,
                              const struct mu_operation_status *src)
{
    *dst = *src;
    dst->id = mu_xstrdup(src->id);
    dst->message = mu_xstrdup(src->message);
    dst->converted = (struct mu_resources){0};
    mu_resources_copy(&dst->converted, &src->converted);
}
