/* See preparations.h. */
#include "agent/driver/preparations.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "base/map.h"

struct preparations {
    const struct mu_host *host;
    const char *work_dir;
    uint64_t fetch_stall_ms;
    preparations_cb cb;
    void *arg;
    struct mu_map jobs; /* container id -> struct sandbox_job */
};

struct preparation {
    struct preparations *of;
    struct mu_container_id id;
};

static void on_sandbox(void *arg, int status, const char *text)
{
    struct preparation *one = arg;
    struct preparations *p = one->of;
    /* The job is freed after this callback, so remove it from the map first. */
    (void)mu_map_remove(&p->jobs, one->id.s);
    p->cb(p->arg, &one->id, status, text);
    free(one);
}

void preparations_begin(struct preparations *p, const struct agent_effect *fx)
{
    const struct mu_executor_info *group =
        fx->task->group.s[0] != '\0' ? fx->task->executor : NULL;
    const struct sandbox_wish wish = {.dir = fx->sandbox,
                                      .user = fx->task->command.user,
                                      .uris = &fx->task->command.uris,
                                      .work_dir = p->work_dir,
                                      .resources = &fx->task->resources,
                                      .shared = group != NULL ? &group->resources : NULL,
                                      .stall_ms = p->fetch_stall_ms};
    struct preparation *one = MU_NEW(struct preparation);
    *one = (struct preparation){p, fx->container_id};
    struct sandbox_job *job = sandbox_prepare(p->host, &wish, on_sandbox, one);
    /* on_sandbox() runs later, from the loop, so it always finds the job in the map. */
    (void)mu_map_put(&p->jobs, fx->container_id.s, job);
}

void preparations_cancel(struct preparations *p, const struct mu_container_id *id)
{
    struct sandbox_job *job = mu_map_get(&p->jobs, id->s);
    if (job != NULL) {
        sandbox_cancel(job);
    }
}

bool preparations_look(const struct preparations *p,
                       const struct mu_container_id *id,
                       uint64_t *out_mark,
                       struct mu_buf *text)
{
    const struct sandbox_job *job = mu_map_get(&p->jobs, id->s);
    if (job != NULL) {
        *out_mark = sandbox_progress(job, text);
    }
    return job != NULL;
}

struct preparations *preparations_create(const struct mu_host *host,
                                         const char *work_dir,
                                         uint64_t fetch_stall_ms,
                                         preparations_cb cb,
                                         void *arg)
{
    struct preparations *p = MU_NEW(struct preparations);
    *p = (struct preparations){.host = host,
                               .work_dir = work_dir,
                               .fetch_stall_ms = fetch_stall_ms,
                               .cb = cb,
                               .arg = arg};
    /* Create the counters, so that the metrics show them from the start. sandbox.c
     * increments them. */
    host->counter_add(host, "containerizer/fetcher/task_fetches_failed", 0);
    host->counter_add(host, "containerizer/fetcher/task_fetches_succeeded", 0);
    return p;
}

void preparations_destroy(struct preparations *p)
{
    if (p != NULL) {
        mu_map_release(&p->jobs);
        free(p);
    }
}
