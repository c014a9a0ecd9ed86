/* The job scheduler as a framework plugin: its flags, and its descriptor. */
#include <string.h>

#include <muster/locked/api.h>
#include <muster/locked/plugin.h>

#include "base/alloc.h"
#include "driver.h"

static const struct mu_flag flags[] = {
    {"framework_name", MU_FLAG_STRING, 0, "jobs", "NAME",
     "Name of the job scheduler's framework."},
    {"history", MU_FLAG_INT, 0, "100", NULL,
     "Finished runs to keep per job. With more than 1000 jobs, all jobs together keep at "
     "most 1000 times this number."},
    {"max_active_runs", MU_FLAG_INT, 0, "100", NULL,
     "Maximum number of runs of one job that wait or run at a time."},
    {0},
};

static bool check_flags(const struct mu_flags *f, struct mu_buf *errors)
{
    static const char *const counts[] = {"history", "max_active_runs"};
    bool is_good = true;
    for (size_t i = 0; i < MU_COUNT_OF(counts); i++) {
        int64_t value = mu_flags_int(f, counts[i]);
        if (value < 1 || value > 10000) {
            (void)mu_buf_printf(errors, "--jobs_%s: %lld is not between 1 and 10000\n",
                                counts[i], (long long)value);
            is_good = false;
        }
    }
    return is_good;
}

static int jobs_start(void *instance, struct mu_error *err)
{
    const struct mu_flags *f = jobs_driver_flags(instance);
    const struct mu_framework_core *core = jobs_driver_core(instance);
    if (core->has_remote_master) {
        return mu_fail(err, MU_E_UNSUPPORTED,
                       "jobs need Muster's own masters, so 'muster scheduler' cannot run "
                       "them. Remove jobs from --frameworks");
    }
    /* A run gets the same user, role and network as an app. Those flags belong to the app
     * scheduler, which this process may lack. */
    const struct mu_core *api = &core->api(core)->core;
    const char *role = mu_core_flag(api, "mesos_role").text;
    struct jobs_config cfg = jobs_config_defaults();
    cfg.name = mu_flags_string(f, "framework_name");
    cfg.user = mu_core_flag(api, "mesos_user").text;
    cfg.role = role != NULL ? role : cfg.role;
    cfg.bridge_name = mu_core_flag(api, "mesos_bridge_name").text;
    cfg.hostname = core->hostname;
    cfg.webui_url = core->marathon_url;
    cfg.seed = core->host->random(core->host);
    cfg.history_max = (uint32_t)mu_flags_int(f, "history");
    cfg.active_max = (uint32_t)mu_flags_int(f, "max_active_runs");
    jobs_driver_start(instance, &cfg);
    return 0;
}

static int jobs_create(const struct mu_host *host,
                       const struct mu_flags *values,
                       void **out_instance,
                       struct mu_error *err)
{
    (void)host; /* the driver uses the host of attach() */
    (void)err;
    *out_instance = jobs_driver_create(values);
    return 0;
}

static const struct mu_framework_ops ops = {
    .struct_size = sizeof(ops),
    .attach = jobs_driver_attach,
    .lead = jobs_driver_lead,
    .follow = jobs_driver_follow,
    .connected = jobs_driver_connected,
    .receive = jobs_driver_receive,
    .store = "jobs",
    .entry = jobs_driver_entry,
    .recovered = jobs_driver_recovered,
    .committed = jobs_driver_committed,
    .check_flags = check_flags,
    .metrics = jobs_driver_metrics,
    .calls = &jobs_driver_calls,
};

static const struct mu_interface interfaces[] = {
    {"jobs", &jobs_driver_interface},
    {PLUG_RUNS_INTERFACE, &jobs_driver_runs},
    {PLUG_JOB_TASKS_INTERFACE, &jobs_driver_tasks},
    {0}};

MU_PLUGIN_DEFINE(framework_jobs) = {
    MU_LOCKED_HEAD,
    .kind = MU_KIND_FRAMEWORK,
    .name = "jobs",
    .version = MU_PLUGIN_VERSION,
    .summary = "The job scheduler, which runs commands once or on a schedule",
    .flags = flags,
    .ops = &ops,
    .create = jobs_create,
    .start = jobs_start,
    .stop = jobs_driver_stop,
    .destroy = jobs_driver_destroy,
    .interfaces = interfaces,
};
