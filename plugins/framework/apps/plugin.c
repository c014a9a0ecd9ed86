/* The app scheduler as a framework plugin: its flags, and its descriptor. The flags have
 * the names and formats of Marathon, where a duration is a whole number of milliseconds.
 */
#include <stdio.h>
#include <strings.h>

#include <uv.h>

#include <muster/locked/plugin.h>

#include "base/alloc.h"
#include "scheduler_driver.h"

#define GLOBAL MU_FLAG_GLOBAL_NAME
#define YEAR_MS (INT64_C(365) * 24 * 3600 * 1000)

static const struct mu_flag flags[] = {
    {"framework_name", MU_FLAG_STRING, GLOBAL, "marathon", "NAME",
     "Name of the app scheduler's framework."},
    {"mesos_user", MU_FLAG_STRING, GLOBAL, NULL, "USER",
     "User that apps run as unless they name one. Default on a master: the "
     "agent's user. Default for 'muster scheduler': the scheduler's own user."},
    {"mesos_role", MU_FLAG_STRING, GLOBAL, "*", "ROLE", "Default role of apps."},
    {"new_group_enforce_role", MU_FLAG_STRING, GLOBAL, "off", "off|top",
     "With 'top', new top-level groups get enforceRole, so their apps have the group's "
     "name as their role."},
    {"mesos_bridge_name", MU_FLAG_STRING, GLOBAL, "mesos-bridge", "NAME",
     "Network that native containers join if their app or pod has the "
     "network mode container/bridge."},
    {"webui_url", MU_FLAG_STRING, GLOBAL, NULL, "URL", "Address of the apps' web UI."},
    {"failover_timeout", MU_FLAG_INT, GLOBAL, "604800", "SECONDS",
     "Time for the app scheduler to reconnect before its tasks are stopped."},
    {"decline_offer_duration", MU_FLAG_INT, GLOBAL, "120000", "MS",
     "Time for which a declined offer is not offered again, in milliseconds."},
    {"min_revive_offers_interval", MU_FLAG_INT, GLOBAL, "500", "MS",
     "Longest pause, in milliseconds, before the scheduler again asks for declined "
     "offers. The pause "
     "grows with the number of declined offers, so with few agents there is no pause."},
    {"reconciliation_initial_delay", MU_FLAG_INT, GLOBAL, "15000", "MS",
     "Time from election to the first reconciliation of tasks, in milliseconds."},
    {"reconciliation_interval", MU_FLAG_INT, GLOBAL, "600000", "MS",
     "Time between reconciliations of tasks, in milliseconds."},
    {"scale_apps_initial_delay", MU_FLAG_INT, GLOBAL, "15000", "MS",
     "Time from election to the first check of instance counts, in milliseconds."},
    {"scale_apps_interval", MU_FLAG_INT, GLOBAL, "300000", "MS",
     "Time between checks of instance counts, in milliseconds."},
    {"task_launch_confirm_timeout", MU_FLAG_INT, GLOBAL, "300000", "MS",
     "Time to wait for the first status of a launched task, in milliseconds."},
    {"task_launch_timeout", MU_FLAG_INT, GLOBAL, "300000", "MS",
     "Time for a launched task to start running, in milliseconds. The time restarts "
     "whenever a download or a pull for the task makes progress."},
    {"draining_seconds", MU_FLAG_INT, GLOBAL, "0", "SECONDS",
     "Apps leave a host this long before its planned maintenance begins. From then on, "
     "no new instances start on that host."},
    {"kill_retry_timeout", MU_FLAG_INT, GLOBAL | MU_FLAG_HIDDEN, "30000", "MS",
     "Time after which a kill request is repeated, in milliseconds."},
    {"max_instances_per_offer", MU_FLAG_INT, GLOBAL, "100", NULL,
     "Maximum number of tasks to start from one offer."},
    {"max_running_deployments", MU_FLAG_INT, GLOBAL, "100", NULL,
     "Maximum number of concurrent deployments in each top-level group."},
    {"zk_max_versions", MU_FLAG_INT, GLOBAL | MU_FLAG_YIELDS, "50", NULL,
     "Number of versions to keep of each app. Despite its name, this flag applies to "
     "every state store."},
    {"local_port_min", MU_FLAG_INT, GLOBAL, "10000", "PORT",
     "First service port to give to apps."},
    {"local_port_max", MU_FLAG_INT, GLOBAL, "20000", "PORT",
     "Apps get only service ports that are below this port."},
    {0},
};

static const struct {
    const char *flag;
    int64_t min, max;
} ranges[] = {
    {"failover_timeout", 0, 10 * YEAR_MS / 1000},
    {"decline_offer_duration", 1, YEAR_MS},
    {"min_revive_offers_interval", 1, YEAR_MS},
    {"reconciliation_initial_delay", 1, YEAR_MS},
    {"reconciliation_interval", 1, YEAR_MS},
    {"scale_apps_initial_delay", 1, YEAR_MS},
    {"scale_apps_interval", 1, YEAR_MS},
    {"task_launch_confirm_timeout", 1, YEAR_MS},
    {"task_launch_timeout", 1, YEAR_MS},
    {"draining_seconds", 0, YEAR_MS / 1000},
    {"kill_retry_timeout", 1, YEAR_MS},
    {"max_instances_per_offer", 1, 1000000},
    {"max_running_deployments", 1, 1000000},
    {"zk_max_versions", 1, 1000000},
    {"local_port_min", 1, UINT16_MAX},
    {"local_port_max", 1, UINT16_MAX},
};

static bool check_flags(const struct mu_flags *f, struct mu_buf *errors)
{
    bool is_good = true;
    for (size_t i = 0; i < MU_COUNT_OF(ranges); i++) {
        int64_t value = mu_flags_int(f, ranges[i].flag);
        if (value < ranges[i].min || value > ranges[i].max) {
            (void)mu_buf_printf(errors, "--%s: %lld is not between %lld and %lld\n",
                                ranges[i].flag, (long long)value,
                                (long long)ranges[i].min, (long long)ranges[i].max);
            is_good = false;
        }
    }
    const char *enforce = mu_flags_string(f, "new_group_enforce_role");
    if (strcasecmp(enforce, "off") != 0 && strcasecmp(enforce, "top") != 0) {
        (void)mu_buf_printf(
            errors, "--new_group_enforce_role: '%s' is neither off nor top\n", enforce);
        is_good = false;
    }
    int64_t min = mu_flags_int(f, "local_port_min");
    int64_t max = mu_flags_int(f, "local_port_max");
    if (min >= max) {
        (void)mu_buf_printf(
            errors, "--local_port_min: %lld is not below --local_port_max (%lld)\n",
            (long long)min, (long long)max);
    }
    return is_good && min < max;
}

static uint64_t ms_flag(const struct mu_flags *f, const char *name)
{
    return (uint64_t)mu_flags_int(f, name);
}

/* NULL if the flag is not given, or empty. */
static const char *text_flag(const struct mu_flags *f, const char *name)
{
    const char *s = mu_flags_string(f, name);
    return s != NULL && s[0] != '\0' ? s : NULL;
}

/* Mesos needs the name of a user for each task. So without --mesos_user, `muster
 * scheduler` names the user that this process runs as, like Marathon. Inside a master,
 * the result is NULL instead, and Muster's agents choose the user themselves. */
static const char *
find_user(const struct mu_flags *f, bool has_remote_master, char own[256])
{
    const char *given = text_flag(f, "mesos_user");
    uv_passwd_t self;
    if (given != NULL || !has_remote_master || uv_os_get_passwd(&self) != 0) {
        return given;
    }
    (void)snprintf(own, 256, "%s", self.username);
    uv_os_free_passwd(&self);
    return own;
}

static void apps_attach(void *instance, const struct mu_framework_core *core)
{
    const struct mu_flags *f = scheduler_driver_flags(instance);
    const char *webui_url = text_flag(f, "webui_url");
    bool enforces = strcasecmp(mu_flags_string(f, "new_group_enforce_role"), "top") == 0;
    char user[256];
    const struct scheduler_config machine = {
        .name = mu_flags_string(f, "framework_name"),
        .user = find_user(f, core->has_remote_master, user),
        .role = mu_flags_string(f, "mesos_role"),
        .bridge_name = mu_flags_string(f, "mesos_bridge_name"),
        .hostname = core->hostname,
        .webui_url = webui_url != NULL ? webui_url : core->marathon_url,
        .principal = core->principal,
        .has_remote_master = core->has_remote_master,
        .seed = core->host->random(core->host),
        .failover_timeout_ms = ms_flag(f, "failover_timeout") * 1000,
        .decline_ms = ms_flag(f, "decline_offer_duration"),
        .min_revive_interval_ms = ms_flag(f, "min_revive_offers_interval"),
        .reconcile_initial_ms = ms_flag(f, "reconciliation_initial_delay"),
        .reconcile_interval_ms = ms_flag(f, "reconciliation_interval"),
        .scale_apps_initial_ms = ms_flag(f, "scale_apps_initial_delay"),
        .scale_apps_interval_ms = ms_flag(f, "scale_apps_interval"),
        .launch_confirm_timeout_ms = ms_flag(f, "task_launch_confirm_timeout"),
        .launch_timeout_ms = ms_flag(f, "task_launch_timeout"),
        .kill_retry_ms = ms_flag(f, "kill_retry_timeout"),
        .draining_ms = ms_flag(f, "draining_seconds") * 1000,
        .max_tasks_per_offer = (uint32_t)mu_flags_int(f, "max_instances_per_offer"),
        .local_port_min = (uint16_t)mu_flags_int(f, "local_port_min"),
        .local_port_max = (uint16_t)mu_flags_int(f, "local_port_max"),
        .max_versions = (uint32_t)mu_flags_int(f, "zk_max_versions"),
        .max_running_deployments = (uint32_t)mu_flags_int(f, "max_running_deployments"),
        .drop_at_once = 1000,
        .new_groups_enforce_role = enforces && !core->has_remote_master,
    };
    if (enforces && core->has_remote_master) {
        core->host->log(
            core->host, MU_WARN,
            "--new_group_enforce_role has no effect, because 'muster scheduler' "
            "has only the role of its --mesos_role",
            NULL);
    }
    scheduler_driver_attach(instance, core, &machine);
}

static int apps_create(const struct mu_host *host,
                       const struct mu_flags *values,
                       void **out_instance,
                       struct mu_error *err)
{
    (void)host; /* the driver uses the host of attach() */
    (void)err;
    *out_instance = scheduler_driver_create(values);
    return 0;
}

/* The work begins with a leadership. */
static int apps_start(void *instance, struct mu_error *err)
{
    (void)instance;
    (void)err;
    return 0;
}

static const struct mu_framework_ops ops = {
    .struct_size = sizeof(ops),
    .attach = apps_attach,
    .lead = scheduler_driver_lead,
    .follow = scheduler_driver_follow,
    .connected = scheduler_driver_connected,
    .receive = scheduler_driver_receive,
    .store = "apps",
    .entry = scheduler_driver_entry,
    .recovered = scheduler_driver_recovered,
    .committed = scheduler_driver_committed,
    .fenced = scheduler_driver_fenced,
    .check_flags = check_flags,
    .metrics = scheduler_driver_metrics,
    .apps = &scheduler_driver_calls,
    .late_prefix = SCHED_TASK_KEYS,
};

static const struct mu_problem_calls problem_calls = {sizeof(problem_calls), NULL,
                                                      scheduler_driver_advise};
static const uint32_t apps_presence = sizeof(apps_presence);
static const struct mu_interface apps_offers[] = {
    {MU_PROBLEMS_INTERFACE, &problem_calls},
    {MU_APP_SCHEDULER_INTERFACE, &apps_presence},
    {0}};

MU_PLUGIN_DEFINE(framework_apps) = {
    MU_LOCKED_HEAD,
    .kind = MU_KIND_FRAMEWORK,
    .name = "apps",
    .version = MU_PLUGIN_VERSION,
    .summary = "The app scheduler, which keeps apps and pods running",
    .flags = flags,
    .ops = &ops,
    .create = apps_create,
    .start = apps_start,
    .stop = scheduler_driver_stop,
    .destroy = scheduler_driver_destroy,
    .interfaces = apps_offers,
};
