/* See container_rows.h. */
#include "machine/container_rows.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "machine/health/verdict.h"
#include "machine/tasks/containers.h"
#include "machine/tasks/tasks.h"

static void fill(const struct sched_task *t,
                 const struct scheduler_container *c,
                 const struct mu_pod_container *definition,
                 struct mu_container_row *out)
{
    *out = (struct mu_container_row){
        .definition = definition,
        .state = c->state,
        .since_ms = c->since_ms,
        .message = c->message,
    };
    out->has_exited = container_exit_status(c, &out->exit_status);
    struct check_slice slice = containers_checks_of(t->def->pod, definition);
    /* Checks run only while the container runs. */
    if (c->state != MU_TASK_RUNNING || slice.first + slice.count > t->results.count) {
        return;
    }
    out->checks = &t->results.v[slice.first];
    out->check_count = slice.count;
    const struct mu_check_results own = {.v = &t->results.v[slice.first],
                                         .count = slice.count};
    struct verdict v = verdict_of(&definition->checks, &own);
    out->has_healthy = v.health != HEALTH_UNKNOWN;
    out->healthy = v.health == HEALTH_GOOD;
}

void container_rows_make(const struct sched_task *t, struct container_rows *out)
{
    const struct mu_pod *pod = t->def->pod;
    *out = (struct container_rows){0};
    /* The registry may have lost the definition of the pod. */
    if (t->containers.count == 0 || pod == NULL) {
        return;
    }
    out->v = mu_xcalloc(pod->container_count, sizeof(*out->v));
    out->ids = mu_xcalloc(pod->container_count, sizeof(*out->ids));
    for (size_t i = 0; i < pod->container_count; i++) {
        const struct scheduler_container *c =
            containers_find(&t->containers, pod->containers[i].name);
        if (c != NULL) {
            fill(t, c, &pod->containers[i], &out->v[out->count]);
            container_task_id(t->id, c->name, &out->ids[out->count]);
            out->v[out->count].task_id = out->ids[out->count].s;
            out->count++;
        }
    }
}

void container_rows_release(struct container_rows *r)
{
    free(r->v);
    free(r->ids);
}
