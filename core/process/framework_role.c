/* See framework_role.h. */
#include "process/framework_role.h"

#include <stdio.h>

#include <uv.h>

#include "flags/flags.h"
#include "master/driver/master_driver.h"
#include "process/registry_view.h"
#include "remote/remote_master.h"
#include "scheduler_driver.h"

void framework_role_lead(void *arg, uint64_t epoch)
{
    struct roles *r = arg;
    scheduler_driver_lead(r->drivers.scheduler, epoch);
}

void framework_role_follow(void *arg)
{
    struct roles *r = arg;
    scheduler_driver_follow(r->drivers.scheduler);
}

void framework_role_receive(void *arg, struct mu_msg *msg)
{
    struct roles *r = arg;
    scheduler_driver_receive(r->drivers.scheduler, msg);
}

void framework_role_receive_copy(void *arg, const struct mu_msg *msg)
{
    struct mu_msg copy;
    mu_msg_copy(&copy, msg);
    framework_role_receive(arg, &copy);
}

void framework_role_connected(void *arg, bool is_connected)
{
    struct roles *r = arg;
    scheduler_driver_connected(r->drivers.scheduler, is_connected);
}

static void to_master(void *arg, const struct mu_msg *msg)
{
    struct roles *r = arg;
    if (r->drivers.remote != NULL) {
        remote_master_from_scheduler(r->drivers.remote, msg);
    } else {
        own_link_send(r->own_link, msg);
    }
}

static void on_abdicate_turn(void *arg)
{
    struct roles *r = arg;
    r->abdicate = NULL;
    if (r->drivers.remote != NULL) {
        remote_master_abdicate(r->drivers.remote);
    } else {
        master_driver_abdicate(r->drivers.master);
    }
}

static void on_abdicate(void *arg)
{
    struct roles *r = arg;
    /* The scheduler asks to abdicate during a step of its state machine. The end of the
     * leadership is another step of the scheduler, and steps must not nest. So wait for
     * the next loop iteration. */
    if (r->abdicate == NULL) {
        r->abdicate = r->host->timer_start(r->host, 0, on_abdicate_turn, r);
    }
}

static bool on_may_act(void *arg)
{
    struct roles *r = arg;
    return r->drivers.remote != NULL ? remote_master_may_act(r->drivers.remote)
                                     : master_driver_may_act(r->drivers.master);
}

void framework_role_check_lease(void *arg)
{
    struct roles *r = arg;
    if (r->drivers.remote != NULL) {
        remote_master_check_lease(r->drivers.remote);
    } else {
        master_driver_check_lease(r->drivers.master);
    }
}

static uint64_t ms_flag(const struct mu_flags *f, const char *name)
{
    return (uint64_t)mu_flags_int(f, name);
}

/* Mesos needs the name of a user for each task. So without --mesos_user, `muster
 * scheduler` names the user that this process runs as, like Marathon. Inside a master,
 * the result is NULL instead, and Muster's agents choose the user themselves. */
static const char *find_user(const struct roles *r, char own[256])
{
    const char *given = roles_text_flag(r->runtime->options->flags, "mesos_user");
    uv_passwd_t self;
    if (given != NULL || r->drivers.remote == NULL || uv_os_get_passwd(&self) != 0) {
        return given;
    }
    (void)snprintf(own, 256, "%s", self.username);
    uv_os_free_passwd(&self);
    return own;
}

void framework_role_create(struct roles *r)
{
    struct runtime *rt = r->runtime;
    const struct mu_flags *f = rt->options->flags;
    char webui[320], user[256];
    (void)snprintf(webui, sizeof(webui), "%s://%s:%u", rt->has_tls ? "https" : "http",
                   rt->options->hostname, rt->app_port);
    const struct scheduler_config machine = {
        .name = mu_flags_string(f, "framework_name"),
        .user = find_user(r, user),
        .role = mu_flags_string(f, "mesos_role"),
        .bridge_name = mu_flags_string(f, "mesos_bridge_name"),
        .hostname = rt->options->hostname,
        .webui_url = roles_text_flag(f, "webui_url") != NULL
                         ? roles_text_flag(f, "webui_url")
                         : webui,
        .principal = r->drivers.remote != NULL
                         ? roles_text_flag(f, "mesos_authentication_principal")
                         : NULL,
        .has_remote_master = r->drivers.remote != NULL,
        .seed = r->host->random(r->host),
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
        .explain_registry = registry_explain_apps,
        .explain_arg = rt,
    };
    const struct scheduler_driver_config cfg = {
        .host = r->host,
        .registry = rt->app_registry->plugin->ops,
        .registry_instance = rt->app_registry->instance,
        .election = rt->election->plugin->ops,
        .election_instance = rt->election->instance,
        .machine = &machine,
        .send = to_master,
        .abdicate = on_abdicate,
        .may_act = on_may_act,
        .lost = framework_role_check_lease,
        .failed = roles_fail,
        .arg = r,
    };
    r->drivers.scheduler = scheduler_driver_create(&cfg);
    static const struct own_link_events events = {
        framework_role_lead, framework_role_follow, framework_role_connected,
        framework_role_receive};
    if (r->drivers.master != NULL) {
        r->own_link = master_driver_add_own(r->drivers.master, &events, r);
    }
}
