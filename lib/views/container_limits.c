/* See container_limits.h. */
#include "views/container_limits.h"

#include <stdlib.h>
#include <string.h>

#include "kit/alloc.h"

struct plug_request {
    struct mu_container_id container;
    int64_t cpus_milli, mem_milli;
};

static struct plug_request *find_request(const struct plug_requests *all,
                                         const struct mu_container_id *container)
{
    for (size_t i = 0; i < all->count; i++) {
        if (strcmp(all->v[i].container.s, container->s) == 0) {
            return &all->v[i];
        }
    }
    return NULL;
}

static void add_request(struct plug_request *sum, const struct mu_resources *r)
{
    sum->cpus_milli += mu_resources_scalar(r, "cpus");
    sum->mem_milli += mu_resources_scalar(r, "mem");
}

static void add_guest(void *arg, const void *row)
{
    struct plug_requests *all = arg;
    const struct mu_local_task_row *t = row;
    if (!t->executor_runs || mu_task_state_is_terminal((enum mu_task_state)t->state)) {
        return;
    }
    struct plug_request *sum = find_request(all, t->container);
    if (sum == NULL) {
        all->v = plug_grow(all->v, all->count, &all->cap, sizeof(*all->v));
        sum = &all->v[all->count++];
        *sum = (struct plug_request){.container = *t->container};
        add_request(sum, &t->info->executor->resources);
    }
    add_request(sum, &t->info->resources);
}

void plug_requests_read(struct plug_requests *out, const struct mu_core *core)
{
    *out = (struct plug_requests){0};
    (void)core->query(core, MU_Q_LOCAL_TASKS, NULL, add_guest, out);
}

void plug_requests_release(struct plug_requests *r)
{
    free(r->v);
    *r = (struct plug_requests){0};
}

struct plug_limits plug_limits_of(const struct plug_requests *requests,
                                  const struct mu_local_task_row *t,
                                  const struct mu_container_usage *usage)
{
    struct plug_request own = {0};
    add_request(&own, &t->info->resources);
    const struct plug_request *shared =
        t->executor_runs ? find_request(requests, t->container) : NULL;
    const struct plug_request *r = shared != NULL ? shared : &own;
    uint64_t soft_mem = (uint64_t)r->mem_milli * 1024 * 1024 / 1000;
    /* Containerizers report the CPUs of the request, and not the task's limit. */
    int64_t cpus = usage->cpus_limit_milli > 0 ? usage->cpus_limit_milli : r->cpus_milli;
    int64_t limit = t->info->limits.cpus_milli;
    return (struct plug_limits){
        .cpus_milli = shared == NULL && limit > 0 && limit != MU_UNLIMITED ? limit : cpus,
        .soft_cpus_milli = r->cpus_milli,
        .mem_bytes = usage->mem_limit_bytes > 0 ? usage->mem_limit_bytes : soft_mem,
        .soft_mem_bytes = soft_mem,
    };
}
