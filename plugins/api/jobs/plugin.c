/* The api plugin `jobs`: /muster/jobs and Metronome's API. See README.md. */
#include <muster/locked/plugin.h>

#include "changes.h"
#include "cron/cron.h"
#include "interfaces/projects.h"
#include "kit/alloc.h"
#include "kit/openapi.h"
#include "kit/pieces.h"
#include "rights.h"
#include "routes.h"
#include "troubles.h"

#include "api_jobs_openapi.h" /* NOLINT(include): the build makes it */

static const struct mu_flag jobs_api_flags[] = {
    {"metronome_port", MU_FLAG_INT, MU_FLAG_GLOBAL_NAME, NULL, "PORT",
     "Also serve Metronome's API on this port, such as 9000. It uses the address, TLS "
     "and authentication settings of --marathon_port. With 0, the system chooses a port, "
     "which is logged."},
    {"access_control_allow_origin", MU_FLAG_LIST, MU_FLAG_GLOBAL_NAME, NULL, "ORIGIN,...",
     "CORS origins that may use the jobs API from a browser; * for all."},
    {0},
};

static int jobs_api_create(const struct mu_host *host,
                           const struct mu_flags *values,
                           void **out_instance,
                           struct mu_error *err)
{
    bool has_port = mu_flags_is_set(values, "metronome_port");
    int64_t port = has_port ? mu_flags_int(values, "metronome_port") : -1;
    if (has_port && (port < 0 || port > UINT16_MAX)) {
        return mu_fail(err, MU_E_INVALID, "--metronome_port must be from 0 to 65535");
    }
    struct jap *api = PLUG_NEW(struct jap);
    *api = (struct jap){.host = host,
                        .metronome_port = port,
                        .zones = cron_zones_create(NULL),
                        .unfinished = {.host = host},
                        .to_leader = {.host = host}};
    const char *const *origins = NULL;
    size_t count = mu_flags_list(values, "access_control_allow_origin", &origins);
    for (size_t i = 0; i < count; i++) {
        mu_strings_add(&api->origins, origins[i]);
    }
    *out_instance = api;
    return 0;
}

static void jobs_api_attach(void *instance, uint32_t roles, const struct mu_core *core)
{
    struct jap *api = instance;
    plug_openapi_add(api->host, "jobs", openapi_part);
    api->roles = roles;
    api->core = core;
}

static int jobs_api_start(void *instance, struct mu_error *err)
{
    struct jap *api = instance;
    const struct mu_locked_core *core = mu_locked_core_of(api->core);
    if ((api->roles & (MU_ROLE_MASTER | MU_ROLE_SCHEDULER)) == 0) {
        return mu_fail(err, MU_E_UNSUPPORTED,
                       "--api: jobs is a plugin for masters. Remove it here");
    }
    api->calls = core->framework(core, "jobs", &api->scheduler);
    int rc = jap_routes_add(api, err);
    if (rc == 0 && api->metronome_port >= 0) {
        rc = core->listen(core, JAP_LISTENER, "metronome_port",
                          (uint16_t)api->metronome_port, err);
    }
    return rc;
}

static void jobs_api_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    struct jap *api = instance;
    api->is_stopping = true;
    plug_to_leader_stop(&api->to_leader);
    plug_pieces_stop(&api->long_answers);
    plug_jobs_wait(&api->unfinished, stopped_cb, arg);
}

static void jobs_api_destroy(void *instance)
{
    struct jap *api = instance;
    cron_zones_destroy(api->zones);
    mu_strings_release(&api->origins);
    free(api->bindings);
    free(api);
}

static int refusal_of_job(const struct plug_viewer *v,
                          const struct job *job,
                          const struct job *stored,
                          struct mu_buf *out)
{
    struct jap_releases releases = {0};
    int status = jap_job_refusal(v, job, stored, false, &releases, out);
    jap_releases_release(&releases);
    return status;
}

static const struct plug_job_rights_calls job_rights_calls = {
    sizeof(job_rights_calls), refusal_of_job, jap_audit_for};
static const struct mu_locked_api_ops jobs_api_ops = {
    .api = {.struct_size = sizeof(jobs_api_ops), .attach = jobs_api_attach}};
static const struct mu_problem_calls problem_calls = {sizeof(problem_calls), NULL,
                                                      jap_each_problem};
static const struct mu_interface jobs_api_offers[] = {
    {MU_PROBLEMS_INTERFACE, &problem_calls},
    {PLUG_JOB_RIGHTS_INTERFACE, &job_rights_calls},
    {0}};

MU_PLUGIN_DEFINE(api_jobs) = {
    MU_LOCKED_HEAD,
    .kind = MU_KIND_API,
    .name = "jobs",
    .version = MU_PLUGIN_VERSION,
    .summary = "/muster/jobs and Metronome's HTTP API in front of the job scheduler",
    .flags = jobs_api_flags,
    .ops = &jobs_api_ops,
    .create = jobs_api_create,
    .start = jobs_api_start,
    .stop = jobs_api_stop,
    .destroy = jobs_api_destroy,
    .interfaces = jobs_api_offers,
};
