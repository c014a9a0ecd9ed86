#include "usage.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "container.h"
#include "engine/codec_answers.h"
#include "engine/codec_requests.h"
#include "engine/engine.h"
#include "groups.h"
#include "kit/alloc.h"
#include "kit/jobs.h"
#include "settings/spec.h"

enum {
    STATS_TIMEOUT_MS = 10000,
    UPDATE_TIMEOUT_MS = 30000,
    URL_PATH_MAX = 512,
};

/* A call that is under way. It does not point to the container, which may be freed before
 * the answer arrives. */
struct question {
    int64_t cpus_limit_milli;
    mu_usage_cb usage_cb;
    mu_status_cb status_cb;
    void *arg;

    /* for usage only */
    struct dkr_instance *in;
    char engine_id[DKR_ENGINE_ID_SIZE];
    int64_t pid;
    int code;
    struct mu_container_usage usage;
};

static int status_of(const struct dkr_reply *reply)
{
    if (reply->outcome == DKR_OK) {
        return 0;
    }
    if (reply->outcome == DKR_REFUSED) {
        /* 404 means that the container is gone. */
        return reply->http_status == 404 ? -ESRCH : MU_E_PLUGIN;
    }
    return MU_E_UNAVAILABLE;
}

static void ask(struct dkr_instance *in,
                struct dkr_ask *how,
                const char *engine_id,
                const char *what,
                dkr_reply_cb cb,
                struct question *q)
{
    struct mu_buf path;
    mu_buf_init(&path, URL_PATH_MAX);
    (void)mu_buf_printf(&path, "/containers/%s/%s", engine_id, what);
    how->path = mu_buf_str(&path);
    /* This call is never cancelled. So the agent gets its answer, even if the container
     * ends meanwhile. */
    (void)dkr_engine_ask(in->engine, how, cb, q);
    mu_buf_release(&path);
}

static void on_stats(void *arg, const struct dkr_reply *reply)
{
    struct question *q = arg;
    struct mu_container_usage usage = {.struct_size = sizeof(usage)};
    int status = status_of(reply);

    if (status == 0) {
        status = dkr_decode_usage(reply->body, reply->len, &usage, NULL);
    }
    /* The engine's figures do not contain the CPU limit, so it comes from the task. */
    usage.cpus_limit_milli = q->cpus_limit_milli;
    q->usage_cb(q->arg, status, status == 0 ? &usage : NULL);
    free(q);
}

static void ask_engine(struct question *q)
{
    /* Without one-shot, the engine takes a second sample one second later, to compare the
     * two. Muster needs only one sample. The option one-shot exists since API 1.41. */
    ask(q->in, &(struct dkr_ask){.method = "GET", .timeout_ms = STATS_TIMEOUT_MS},
        q->engine_id,
        dkr_engine_api_version(q->in->engine) >= 141 ? "stats?stream=false&one-shot=true"
                                                     : "stats?stream=false",
        on_stats, q);
}

static void read_groups(void *arg)
{
    struct question *q = arg;
    q->code = dkr_groups_usage("/sys/fs/cgroup", q->pid, q->engine_id, &q->usage);
}

static void on_groups_read(void *arg)
{
    struct question *q = arg;
    if (q->code < 0 && q->in->is_stopping) {
        /* The engine's client may have stopped already. */
        q->usage_cb(q->arg, MU_E_UNAVAILABLE, NULL);
        free(q);
        return;
    }
    if (q->code < 0) {
        /* The control groups cannot be read. The engine may run on another host, or in a
         * container of its own. */
        ask_engine(q);
        return;
    }
    q->usage.cpus_limit_milli = q->cpus_limit_milli;
    q->usage_cb(q->arg, 0, &q->usage);
    free(q);
}

int dkr_usage(void *instance,
              const struct mu_container_id *id,
              mu_usage_cb cb,
              void *arg,
              struct mu_error *err)
{
    struct dkr_instance *in = instance;
    struct dkr_container *c = NULL;
    int rc = dkr_container_find_running(in, id->s, &c, err);
    if (rc < 0) {
        return rc;
    }
    struct question *q = plug_alloc(sizeof(*q));
    *q = (struct question){.cpus_limit_milli =
                               mu_resources_scalar(&c->task->resources, "cpus"),
                           .usage_cb = cb,
                           .arg = arg,
                           .in = in,
                           .pid = c->machine.pid};
    (void)snprintf(q->engine_id, sizeof(q->engine_id), "%s", c->machine.id); /* fits */
    plug_jobs_work(&in->jobs, read_groups, on_groups_read, q);
    return 0;
}

static void on_updated(void *arg, const struct dkr_reply *reply)
{
    struct question *q = arg;
    q->status_cb(q->arg, status_of(reply), reply->text == NULL ? "" : reply->text);
    free(q);
}

int dkr_update(void *instance,
               const struct mu_container_id *id,
               const struct mu_resources *resources,
               mu_status_cb cb,
               void *arg,
               struct mu_error *err)
{
    struct dkr_instance *in = instance;
    struct dkr_container *c = NULL;
    struct mu_engine_fields fields = {0};
    char *body = NULL;
    int rc = dkr_container_find_running(in, id->s, &c, err);
    if (rc < 0) {
        return rc;
    }
    dkr_spec_limits(resources, NULL, in->enable_cfs, &fields);
    const struct mu_engine_field *memory = dkr_fields_find(&fields, "HostConfig.Memory");
    if (memory != NULL && memory->number <= INT64_MAX / 2) {
        /* When the engine creates a container, it sets the limit for memory plus swap to
         * twice the memory limit. If that old value stayed, the engine would refuse a
         * larger memory limit. */
        dkr_fields_int(&fields, "HostConfig.MemorySwap",
                       memory->number * (in->limits_swap ? 1 : 2));
    }
    rc = dkr_encode_update(&fields, &body, err);
    dkr_fields_release(&fields);
    if (rc < 0) {
        return rc;
    }
    struct question *q = plug_alloc(sizeof(*q));
    *q = (struct question){.status_cb = cb, .arg = arg};
    ask(in,
        &(struct dkr_ask){
            .method = "POST", .body = body, .timeout_ms = UPDATE_TIMEOUT_MS},
        c->machine.id, "update", on_updated, q);
    free(body);
    return 0;
}
