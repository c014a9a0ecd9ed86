/* The descriptor. <muster/locked/agent_parts.h> describes the interface. */
#include <muster/kind/extension.h>
#include <muster/locked/plugin.h>

#include "usage_sampler.h"

static int usage_create(const struct mu_host *host,
                        const struct mu_flags *values,
                        void **out_instance,
                        struct mu_error *err)
{
    (void)values, (void)err;
    *out_instance = usage_sampler_create(host, USAGE_INTERVAL_MS);
    return 0;
}

static void usage_attach(void *instance, uint32_t roles, const struct mu_core *core)
{
    (void)instance, (void)roles, (void)core;
}

static int usage_start(void *instance, struct mu_error *err)
{
    (void)instance, (void)err;
    return 0;
}

static const struct mu_api_ops usage_ops = {sizeof(usage_ops), usage_attach};
static const struct mu_usage_sampler usage_table = {
    .struct_size = sizeof(usage_table),
    .attach = usage_sampler_attach,
    .start = usage_sampler_start,
    .stop = usage_sampler_stop,
    .on_want = usage_sampler_on_want,
    .measure = usage_sampler_measure,
    .query = usage_sampler_query,
};

MU_PLUGIN_DEFINE(extension_usage) = {
    MU_LOCKED_HEAD,
    .kind = MU_KIND_EXTENSION,
    .name = "usage",
    .version = MU_PLUGIN_VERSION,
    .summary = "measures the CPU and memory of an agent's tasks and of its host",
    .ops = &usage_ops,
    .create = usage_create,
    .start = usage_start,
    .stop = usage_sampler_close,
    .destroy = usage_sampler_destroy,
    .interfaces = (const struct mu_interface[]){{MU_USAGE, &usage_table}, {0}},
    .roles = MU_ROLE_AGENT,
};
