/* The api plugin `mesos_v0`: the protocol of Mesos' driver library. The master and the
 * agent start and stop their sides of this plugin themselves. */
#include <stdlib.h>

#include <muster/locked/api.h>
#include <muster/locked/plugin.h>

#include "base/alloc.h"
#include "executors/v0_agent.h"
#include "scheduler/server.h"
#include "wire/instance.h"

static int mv0_create(const struct mu_host *host,
                      const struct mu_flags *values,
                      void **out,
                      struct mu_error *err)
{
    (void)values;
    (void)err;
    struct v0_instance *i = MU_NEW(struct v0_instance);
    i->host = host;
    *out = i;
    return 0;
}

static void mv0_attach(void *instance, uint32_t roles, const struct mu_core *core)
{
    struct v0_instance *i = instance;
    (void)roles;
    i->core = mu_locked_core_of(core);
}

/* Create the protocol's counters, so that the metrics show them before the first
 * scheduler or executor connects. */
static int mv0_start(void *instance, struct mu_error *err)
{
    const struct v0_instance *i = instance;
    (void)err;
    i->host->counter_add(i->host, "v0/messages_received", 0);
    i->host->counter_add(i->host, "v0/messages_dropped", 0);
    i->host->counter_add(i->host, "v0/sends_failed", 0);
    return 0;
}

static void mv0_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    const struct v0_instance *i = instance;
    (void)i->host->timer_start(i->host, 0, stopped_cb, arg); /* never cancelled */
}

static void mv0_destroy(void *instance)
{
    struct v0_instance *i = instance;
    v0_agent_destroy(i->agent);
    free(i);
}

static const struct mu_executor_transport *mv0_executors(void *instance)
{
    struct v0_instance *i = instance;
    i->agent = v0_agent_create(i->core, i->host);
    return v0_agent_transport(i->agent);
}

static const struct mu_locked_api_ops mv0_ops = {
    .api = {.struct_size = sizeof(mv0_ops), .attach = mv0_attach},
    .frameworks = &v0_server_transport,
    .executors = mv0_executors,
};

MU_PLUGIN_DEFINE(api_mesos_v0) = {
    MU_LOCKED_HEAD,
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
