/* See containers.h. */
#include "machine/tasks/containers.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/hash.h"
#include "base/vec.h"
#include "machine/tasks/tasks.h"
#include "peers/older/words.h"

void containers_create(struct scheduler_containers *out,
                       const struct mu_pod *pod,
                       int64_t wall_ms)
{
    for (size_t i = 0; i < pod->container_count; i++) {
        struct scheduler_container c = {.name = mu_xstrdup(pod->containers[i].name),
                                        .state = MU_TASK_STAGING,
                                        .since_ms = wall_ms};
        (void)containers_add(out, c);
    }
}

void containers_copy(struct scheduler_containers *dst,
                     const struct scheduler_containers *src)
{
    struct scheduler_containers copy = {0};
    for (size_t i = 0; i < src->count; i++) {
        struct scheduler_container c = src->v[i];
        c.name = mu_xstrdup(c.name);
        c.message = mu_xstrdup(c.message);
        (void)containers_add(&copy, c);
    }
    containers_release(dst);
    *dst = copy;
}

void containers_release(struct scheduler_containers *c)
{
    for (size_t i = 0; i < c->count; i++) {
        free(c->v[i].name);
        free(c->v[i].message);
    }
    free(c->v);
    *c = (struct scheduler_containers){0};
}

struct scheduler_container *containers_find(const struct scheduler_containers *c,
                                            const char *name)
{
    for (size_t i = 0; i < c->count; i++) {
        if (strcmp(c->v[i].name, name) == 0) {
            return &c->v[i];
        }
    }
    return NULL;
}

/* ---- ids ---- */

void container_task_id(const char *instance, const char *name, struct mu_task_id *out)
{
    /* make_id() in launch/placement.c leaves enough space for the name. */
    size_t len = strlen(instance);
    memcpy(out->s, instance, len + 1);
    (void)snprintf(out->s + len, sizeof(out->s) - len, ".%s", name);
}

const char *container_split_id(const struct mu_task_id *id, struct mu_task_id *instance)
{
    const char *dot = strrchr(id->s, '.');
    if (dot == NULL) {
        return NULL;
    }
    *instance = (struct mu_task_id){0};
    memcpy(instance->s, id->s, (size_t)(dot - id->s));
    return dot + 1;
}

uint64_t task_update_digest(const struct mu_uuid *uuid)
{
    return mu_hash64(0, uuid->s, strlen(uuid->s)) | 1;
}

uint64_t *task_storing(struct sched_task *t, const struct mu_task_id *id)
{
    struct mu_task_id instance;
    const char *name = container_split_id(id, &instance);
    struct scheduler_container *c =
        name != NULL ? containers_find(&t->containers, name) : NULL;
    return c != NULL ? &c->storing : &t->storing;
}

/* ---- states ---- */

static bool has_failed(const struct scheduler_container *c)
{
    return mu_task_state_is_terminal(c->state) && c->state != MU_TASK_FINISHED;
}

const struct scheduler_container *containers_cause(const struct scheduler_containers *c)
{
    const struct scheduler_container *cause = &c->v[0];
    for (size_t i = 1; i < c->count; i++) {
        const struct scheduler_container *x = &c->v[i];
        /* When a container fails, the agent kills the others. So a container that was
         * killed is the cause only if none has failed by itself. */
        int rank =
            (has_failed(x) ? 1 : 0) + (has_failed(x) && x->state != MU_TASK_KILLED);
        int best = (has_failed(cause) ? 1 : 0) +
                   (has_failed(cause) && cause->state != MU_TASK_KILLED);
        if (rank > best || (rank == best && x->since_ms < cause->since_ms)) {
            cause = x;
        }
    }
    return cause;
}

uint32_t containers_state(const struct scheduler_containers *c)
{
    size_t of[MU_TASK_STATE_COUNT] = {0};
    size_t ended = 0, failed = 0;
    for (size_t i = 0; i < c->count; i++) {
        of[c->v[i].state]++;
        ended += mu_task_state_is_terminal(c->v[i].state);
        failed += has_failed(&c->v[i]);
    }
    if (ended == c->count) {
        return containers_cause(c)->state;
    }
    if (of[MU_TASK_UNREACHABLE] > 0) {
        return MU_TASK_UNREACHABLE;
    }
    if (failed > 0 || of[MU_TASK_KILLING] > 0) {
        return MU_TASK_KILLING;
    }
    if (of[MU_TASK_STAGING] > 0) {
        return MU_TASK_STAGING;
    }
    return of[MU_TASK_STARTING] > 0 ? MU_TASK_STARTING : MU_TASK_RUNNING;
}

bool container_exit_status(const struct scheduler_container *c, int32_t *out)
{
    uint16_t status = c->wait_status;
    if (!mu_task_state_is_terminal(c->state) ||
        !(c->has_wait_status || plug_older_wait_status(c->message, &status))) {
        return false;
    }
    *out = status;
    return true;
}

/* ---- checks ---- */

struct check_slice containers_checks_of(const struct mu_pod *pod,
                                        const struct mu_pod_container *c)
{
    struct check_slice slice = {.count = c->checks.count};
    for (const struct mu_pod_container *x = pod->containers; x != c; x++) {
        slice.first += x->checks.count;
    }
    return slice;
}

static void set_result(struct mu_check_result *dst, const struct mu_check_result *src)
{
    mu_text_set(&dst->cause, NULL);
    mu_text_set(&dst->content_type, NULL);
    mu_text_set(&dst->body, NULL);
    *dst = *src;
    dst->cause = mu_xstrdup(src->cause);
    dst->content_type = mu_xstrdup(src->content_type);
    dst->body = mu_xstrdup(src->body);
}

void containers_merge_results(const struct mu_app *def,
                              const struct scheduler_container *c,
                              const struct mu_check_results *latest,
                              const struct mu_check_results *known,
                              struct mu_check_results *out)
{
    size_t first = 0;
    if (known->count == def->checks.count) {
        mu_check_results_copy(out, known);
    }
    while (def->pod != NULL && out->count < def->checks.count) {
        (void)mu_check_results_add(out);
    }
    for (size_t i = 0; def->pod != NULL && i < def->pod->container_count; i++) {
        const struct mu_pod_container *x = &def->pod->containers[i];
        bool is_this = strcmp(x->name, c->name) == 0;
        for (size_t k = 0; is_this && k < x->checks.count; k++) {
            struct mu_check_result *r = &out->v[first + k];
            if (latest != NULL && latest->count == x->checks.count) {
                set_result(r, &latest->v[k]);
            } else if (c->state == MU_TASK_FINISHED) {
                /* A container that has finished successfully counts as healthy, so that
                 * the other containers decide the health of the instance. */
                const struct mu_check_result good = {.is_known = true,
                                                     .is_good = true,
                                                     .first_success_ms = c->since_ms,
                                                     .last_success_ms = c->since_ms};
                set_result(r, &good);
            }
        }
        first += x->checks.count;
    }
}
