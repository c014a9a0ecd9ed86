/* The api plugin `muster`: views of the cluster, and the output, files and terminals of
 * tasks, below /muster/. */
#include <stdlib.h>

#include <muster/plugin.h>

#include "agent/exec.h"
#include "agent/transfer.h"
#include "backup/backup.h"
#include "fields/codec_fields.h"
#include "fields/codec_openapi.h"
#include "images/codec_questions.h"
#include "instance.h"
#include "kit/alloc.h"
#include "kit/openapi.h"
#include "master/agents.h"
#include "master/changes.h"
#include "master/history.h"
#include "master/leader.h"
#include "master/plugins.h"
#include "master/status.h"
#include "master/survey.h"
#include "master/tallies.h"
#include "releases/last_output.h"
#include "routes.h"

static const struct mu_flag muster_flags[] = {
    {"allow_reboot", MU_FLAG_BOOL, MU_FLAG_GLOBAL_NAME, "false", NULL,
     "The agent runs 'systemctl reboot' when 'muster node reboot' asks for it. The "
     "package's service sets this flag."},
    {0},
};

static int muster_create(const struct mu_host *host,
                         const struct mu_flags *values,
                         void **out,
                         struct mu_error *err)
{
    (void)err;
    struct mst *m = PLUG_NEW(struct mst);
    m->host = host;
    m->allows_reboot = mu_flags_bool(values, "allow_reboot");
    m->jobs.host = host;
    *out = m;
    return 0;
}

static void muster_attach(void *instance, uint32_t roles, const struct mu_core *core)
{
    struct mst *m = instance;
    m->roles = roles;
    m->core = core;
}

static int muster_start(void *instance, struct mu_error *err)
{
    struct mst *m = instance;
    mst_leader_init(m);
    mst_agents_init(m);
    int rc = mst_fields_check(m->host, err);
    rc = rc == 0 ? mst_routes_add(m, err) : rc;
    if (rc == 0) {
        mst_history_start(m);
        mst_tallies_start(m);
        mst_plugins_start(m);
        mst_last_output_start(m);
    }
    return rc;
}

static void muster_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    struct mst *m = instance;
    /* Set this first, so that no new request begins while the old ones end. */
    m->is_stopping = true;
    plug_to_leader_stop(&m->to_leader);
    plug_relays_stop(&m->relays);
    mst_surveys_stop(m);
    mst_changes_stop(m);
    mst_history_stop(m);
    mst_last_output_stop(m);
    plug_pieces_stop(&m->long_answers);
    mst_tallies_stop(m);
    mst_plugins_stop(m);
    mst_restore_stop(m);
    mst_transfers_stop(m);
    mst_exec_stop(m);
    mst_questions_stop(m);
    /* Workers and programs may still use m, so m must live until they have all ended. */
    plug_jobs_wait(&m->jobs, stopped_cb, arg);
}

static void muster_destroy(void *instance)
{
    mst_openapi_release(instance);
    mst_plugins_release(instance);
    free(instance);
}

static const struct mu_api_ops ops = {
    .struct_size = sizeof(ops),
    .attach = muster_attach,
};

static const struct mu_finding_calls finding_calls = {sizeof(finding_calls),
                                                      mst_survey_findings};
static const struct plug_openapi_calls openapi_calls = {sizeof(openapi_calls),
                                                        mst_openapi_add};
static const struct mu_interface muster_offers[] = {
    {MU_FINDINGS_INTERFACE, &finding_calls},
    {PLUG_OPENAPI_INTERFACE, &openapi_calls},
    {0}};

MU_PLUGIN_DEFINE(api_muster) = {
    MU_PLUGIN_HEAD,
    .kind = MU_KIND_API,
    .name = "muster",
    .version = MU_PLUGIN_VERSION,
    .summary = "Muster's own HTTP API: views, and the logs, files and terminals of tasks",
    .flags = muster_flags,
    .ops = &ops,
    .create = muster_create,
    .start = muster_start,
    .stop = muster_stop,
    .destroy = muster_destroy,
    .interfaces = muster_offers,
};
