/* The flags and the descriptor. <muster/locked/agent_parts.h> describes the interface. */
#include <inttypes.h>

#include <muster/kind/extension.h>
#include <muster/locked/framework.h>
#include <muster/locked/plugin.h>

#include "ahead.h"
#include "base/alloc.h"
#include "launch.h"

#define STALL_MAX_MS (UINT64_C(365) * 24 * 3600 * 1000)
#define BITS (MU_FLAG_GLOBAL_NAME | MU_FLAG_YIELDS)

static const struct mu_flag fetcher_flags[] = {
    {"fetcher_stall_timeout", MU_FLAG_DURATION, BITS, "1mins", NULL,
     "A task fails if a download for it receives no data for this long."},
    {"fetcher_cache_size", MU_FLAG_BYTES, BITS, "2GB", NULL,
     "Size of the cache for URIs with 'cache'. 0B turns it off."},
    {"fetcher_cache_dir", MU_FLAG_STRING, BITS, NULL, "DIR",
     "Parent directory of the fetcher's cache. Default: --work_dir."},
    {0},
};

static int fetcher_create(const struct mu_host *host,
                          const struct mu_flags *values,
                          void **out_instance,
                          struct mu_error *err)
{
    uint64_t stall_ms = mu_flags_duration_ms(values, "fetcher_stall_timeout");
    if (stall_ms == 0 || stall_ms > STALL_MAX_MS) {
        return mu_fail(err, MU_E_INVALID,
                       "--fetcher_stall_timeout: %" PRIu64
                       " ms is not between 1 and %" PRIu64 " ms",
                       stall_ms, STALL_MAX_MS);
    }
    const char *parent = mu_flags_string(values, "fetcher_cache_dir");
    struct fetcher *f = MU_NEW(struct fetcher);
    *f = (struct fetcher){.host = host,
                          .fd = -1,
                          .stall_ms = stall_ms,
                          .cache_bytes = mu_flags_bytes(values, "fetcher_cache_size"),
                          .cache_parent =
                              parent != NULL && *parent != '\0' ? parent : NULL};
    *out_instance = f;
    return 0;
}

static void fetcher_attach(void *instance, uint32_t roles, const struct mu_core *core)
{
    (void)instance, (void)roles, (void)core;
}

static int fetcher_start(void *instance, struct mu_error *err)
{
    (void)instance, (void)err;
    return 0;
}

static void fetcher_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    const struct mu_host *host = ((struct fetcher *)instance)->host;
    (void)host->timer_start(host, 0, stopped_cb, arg);
}

static void fetcher_destroy(void *instance)
{
    struct fetcher *f = instance;
    fetch_ahead_release(&f->ahead);
    fetcher_close(f);
    free(f);
}

static void on_agent_start(void *instance, const struct mu_agent_services *agent)
{
    struct fetcher *f = instance;
    f->host = agent->host;
    fetcher_open(f, NULL);
    fetcher_start_cache(f, agent);
    fetch_ahead_start(&f->ahead, agent);
}

_Static_assert(offsetof(struct fetcher, ahead) == 0, "ahead.h gets the instance");
static const struct mu_api_ops fetcher_ops = {sizeof(fetcher_ops), fetcher_attach};
static const struct mu_fetcher fetcher_table = {
    .struct_size = sizeof(fetcher_table),
    .start = on_agent_start,
    .stop = fetch_ahead_stop,
    .on_prepare = fetch_ahead_on_message,
    .take = fetch_ahead_take,
    .begin = fetch_begin,
    .run = fetch_run,
    .progress = fetch_progress,
    .cancel = fetch_cancel,
    .end = fetch_end,
};

MU_PLUGIN_DEFINE(extension_fetcher) = {
    MU_LOCKED_HEAD,
    .kind = MU_KIND_EXTENSION,
    .name = "fetcher",
    .version = MU_PLUGIN_VERSION,
    .summary = "fetches the URIs of tasks, and images and digests ahead of a release",
    .flags = fetcher_flags,
    .ops = &fetcher_ops,
    .create = fetcher_create,
    .start = fetcher_start,
    .stop = fetcher_stop,
    .destroy = fetcher_destroy,
    .interfaces = (const struct mu_interface[]){{MU_FETCHER, &fetcher_table}, {0}},
    .roles = MU_ROLE_AGENT,
};
