/* The api plugin `mesos_v0`. The core speaks the protocol of Mesos' driver library if
 * this plugin is loaded: see README.md. */
#include <stdlib.h>

#include <muster/kind/api.h>
#include <muster/plugin.h>

struct instance {
    const struct mu_host *host;
};

static int mv0_create(const struct mu_host *host,
                      const struct mu_flags *values,
                      void **out,
                      struct mu_error *err)
{
    (void)values;
    struct instance *i = calloc(1, sizeof(*i));
    if (i == NULL) {
        return mu_fail(err, MU_E_UNAVAILABLE, "out of memory");
    }
    i->host = host;
    *out = i;
    return 0;
}

static void mv0_attach(void *instance, uint32_t roles, const struct mu_core *core)
{
    (void)instance;
    (void)roles;
    (void)core;
}

/* Create the protocol's counters, so that the metrics show them before the first
 * scheduler or executor connects. */
static int mv0_start(void *instance, struct mu_error *err)
{
    const struct instance *i = instance;
    (void)err;
    i->host->counter_add(i->host, "v0/messages_received", 0);
    i->host->counter_add(i->host, "v0/messages_dropped", 0);
    i->host->counter_add(i->host, "v0/sends_failed", 0);
    return 0;
}

static void mv0_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    const struct instance *i = instance;
    (void)i->host->timer_start(i->host, 0, stopped_cb, arg); /* never cancelled */
}

static void mv0_destroy(void *instance)
{
    free(instance);
}

static const struct mu_api_ops mv0_ops = {.struct_size = sizeof(mv0_ops),
                                          .attach = mv0_attach};

MU_PLUGIN_DEFINE(api_mesos_v0) = {
    MU_PLUGIN_HEAD,
    .kind = MU_KIND_API,
    .name = "mesos_v0",
    .version = MU_PLUGIN_VERSION,
    .summary = "schedulers and executors that are linked with libmesos",
    .ops = &mv0_ops,
    .create = mv0_create,
    .start = mv0_start,
    .stop = mv0_stop,
    .destroy = mv0_destroy,
};
