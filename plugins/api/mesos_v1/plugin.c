/* The api plugin `mesos_v1`: Mesos' v1 APIs for schedulers, executors and operators. The
 * master and the agent start and stop their sides of this plugin themselves. */
#include <stdlib.h>
#include <string.h>

#include <muster/locked/plugin.h>

#include "base/alloc.h"
#include "kit/no_work.h"
#include "mesos/scheduler_client_calls.h"
#include "mesos/scheduler_client_events.h"
#include "operator/agent/agent_api.h"
#include "operator/common_calls.h"
#include "operator/master/master_api.h"

struct instance {
    const struct mu_host *host;
    struct operator_common common;
    struct master_api *master; /* belongs to the master; NULL: this process has none */
    struct agent_api *agent;   /* NULL: this process runs no agent */
};

static int mv1_create(const struct mu_host *host,
                      const struct mu_flags *values,
                      void **out,
                      struct mu_error *err)
{
    (void)values;
    (void)err;
    struct instance *i = MU_NEW(struct instance);
    i->host = host;
    *out = i;
    return 0;
}

static void mv1_attach(void *instance, uint32_t roles, const struct mu_core *core)
{
    struct instance *i = instance;
    (void)roles;
    operator_common_init(&i->common, mu_locked_core_of(core));
}

static void mv1_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    const struct instance *i = instance;
    (void)i->host->timer_start(i->host, 0, stopped_cb, arg); /* never cancelled */
}

static void mv1_destroy(void *instance)
{
    struct instance *i = instance;
    agent_api_destroy(i->agent);
    operator_common_release(&i->common);
    free(i);
}

/* The interface gives the parameters.
 * NOLINTNEXTLINE(readability-function-size) */
static void mv1_operate(void *instance,
                        uint32_t role,
                        const char *principal,
                        const char *json,
                        size_t len,
                        mu_operator_cb cb,
                        void *arg)
{
    const struct instance *i = instance;
    if (role == MU_ROLE_MASTER) {
        master_api_call(i->master, principal, json, len, cb, arg);
    } else {
        agent_api_call(i->agent, principal, json, len, cb, arg);
    }
}

static void mv1_end_calls(void *instance)
{
    const struct instance *i = instance;
    master_api_stop(i->master);
    agent_api_stop(i->agent);
}

static const struct mu_executor_transport *mv1_executors(void *instance)
{
    struct instance *i = instance;
    const struct mu_locked_core *core = i->common.core;
    i->agent = agent_api_create(core->host, &core->core, &i->common);
    return agent_api_transport(i->agent);
}

static void *create_master_side(void *instance, const struct mu_master *master)
{
    struct instance *i = instance;
    i->master = master_api_create(master, &i->common);
    return i->master;
}

static const struct mu_framework_transport frameworks = {
    .create = create_master_side,
    .send = master_api_send,
    .close = master_api_close,
    .changed = master_api_changed,
    .destroy = master_api_destroy,
    .start = master_api_start,
    .news = master_api_news,
    .metrics = master_api_metrics,
};

/* Mesos checks the form of a call before anything else, and refuses a malformed call with
 * 400 and one of these texts. Connecting again would not help, because the same call
 * could follow. All other refusals mean that the subscription has ended. */
static bool is_only_refused(int status, const char *text)
{
    return status == 400 && (strncmp(text, "Failed to validate", 18) == 0 ||
                             strncmp(text, "Failed to convert", 17) == 0 ||
                             strncmp(text, "Failed to parse", 15) == 0);
}

static const struct mu_scheduler_dialect dialect = {
    .path = "/api/v1/scheduler",
    .has_call = mesos_call_exists,
    .write_call = mesos_call_write,
    .read_event = mesos_event_read,
    .is_only_refused = is_only_refused,
};

static const struct mu_locked_api_ops mv1_ops = {
    .api = {.struct_size = sizeof(mv1_ops), .attach = mv1_attach},
    .frameworks = &frameworks,
    .executors = mv1_executors,
    .dialect = &dialect,
    .operate = mv1_operate,
    .end_calls = mv1_end_calls,
};

MU_PLUGIN_DEFINE(api_mesos_v1) = {
    MU_LOCKED_HEAD,
    .kind = MU_KIND_API,
    .name = "mesos_v1",
    .version = MU_PLUGIN_VERSION,
    .summary = "Mesos' v1 APIs for schedulers, executors and operators",
    .ops = &mv1_ops,
    .create = mv1_create,
    .start = plug_start_nothing,
    .stop = mv1_stop,
    .destroy = mv1_destroy,
};
