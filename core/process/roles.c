/* See roles.h. This file connects the roles of this process to each other and to the
 * plugins.
 *
 * At the start, the agent starts before the master and the api plugins, because the agent
 * locks the work_dir and fails if another process uses that directory. At a stop, the
 * master resigns first, so that another master is elected while the rest of this process
 * ends. Then the api plugins, the agent, the app scheduler and the master end one after
 * another (enum stopping). process.c stops the other plugins. */
#include "process/roles.h"

#include <stdio.h>
#include <string.h>

#include <uv.h>

#include "access/join_server.h"
#include "agent/driver/agent_driver.h"
#include "agent/driver/attach/attacher.h"
#include "agent/driver/directories.h"
#include "agent/driver/host_resources.h"
#include "base/alloc.h"
#include "base/check.h"
#include "base/parse.h"
#include "domain/attributes.h"
#include "election/driver/leader_detector.h"
#include "election/driver/member.h"
#include "election/driver/roster.h"
#include "executors/task_message.h"
#include "flags/flags.h"
#include "host/host.h"
#include "http/http_server.h"
#include "master/driver/master_driver.h"
#include "operator/agent/agent_api.h"
#include "operator/common_calls.h"
#include "operator/master/master_api.h"
#include "process/backup_setup.h"
#include "process/core_calls.h"
#include "process/executor_tokens.h"
#include "process/host_load.h"
#include "process/master_flags.h"
#include "process/plugin_life.h"
#include "process/refusal_metrics.h"
#include "process/registry_view.h"
#include "process/v0_settings.h"
#include "remote/remote_master.h"
#include "scheduler_driver.h"
#include "system/clock.h"

enum stopping { STOP_API, STOP_AGENT, STOP_SCHEDULER, STOP_MASTER, STOP_DONE };

struct roles {
    struct runtime *runtime;
    const struct mu_host *host;
    uint32_t roles;
    struct core_calls calls;
    struct mu_uuid master_id;
    struct mu_member self;
    struct mu_agent_info agent_info;
    struct role_drivers drivers;
    /* Watches the election for an agent. NULL if the agent has a fixed master or a master
     * in this process, or if there is no agent. */
    struct leader_detector *detector;
    struct join_server *joins; /* NULL: this process admits no hosts */
    struct token_maker *executor_tokens;
    struct operator_common operator_common;
    uint64_t began_ms;
    struct mu_timer *abdicate;
    bool master_started, agent_started, is_stopping;
    enum stopping stopping;
    mu_cb stopped_cb;
    void *stopped_arg;
};

static void refresh_metrics(void *arg)
{
    struct roles *r = arg;
    refusal_metrics(r->runtime->http, r->runtime->services);
    host_load_refresh(r->runtime->services);
    /* The state machines do not know the host's type, so they pass it as void *. */
    void (*set)(void *host, const char *name, double value) = rt_host_gauge;
    double up_secs = (double)(r->host->now_ms(r->host) - r->began_ms) / 1000;
    if (r->drivers.master != NULL) {
        set(r->runtime->services, "master/uptime_secs", up_secs);
        /* The metrics of a framework must disappear when the framework is removed. */
        master_driver_metrics(r->drivers.master, rt_host_gauge_once,
                              r->runtime->services);
        set(r->runtime->services, "master/operator_event_stream_subscribers",
            (double)master_api_subscribers(r->drivers.master_api));
        roster_metrics(r->drivers.roster, set, r->runtime->services);
    }
    if (r->drivers.remote != NULL) {
        remote_master_metrics(r->drivers.remote, set, r->runtime->services);
    }
    if (r->drivers.scheduler != NULL) {
        scheduler_driver_metrics(r->drivers.scheduler, set, r->runtime->services);
    }
    if (r->drivers.agent != NULL) {
        set(r->runtime->services, "slave/uptime_secs", up_secs);
        agent_driver_metrics(r->drivers.agent, set, r->runtime->services);
    }
}

/* ---- events from the master ---- */

static void on_leading(void *arg, uint64_t epoch)
{
    struct roles *r = arg;
    scheduler_driver_lead(r->drivers.scheduler, epoch);
}

static void on_standing_by(void *arg)
{
    struct roles *r = arg;
    scheduler_driver_follow(r->drivers.scheduler);
}

static void on_open(void *arg)
{
    struct roles *r = arg;
    /* The app scheduler is a framework, and a master accepts frameworks only after it has
     * read the registry. */
    scheduler_driver_connected(r->drivers.scheduler, true);
}

/* If no leader is known, the agent keeps its last master. That master may still work
 * while only ZooKeeper is unreachable. */
static void on_leader(void *arg, const struct mu_member *leader)
{
    struct roles *r = arg;
    if (r->drivers.agent != NULL && leader != NULL) {
        char address[MEMBER_ADDRESS_MAX];
        member_address(leader, address);
        agent_driver_set_master(r->drivers.agent, address);
    }
}

/* An agent without a master in the same process has to watch the election itself. */
static bool is_detector(const struct roles *r)
{
    return r->drivers.master == NULL && r->drivers.agent != NULL &&
           r->runtime->election != NULL;
}

static void make_detector(struct roles *r)
{
    const struct mu_flags *f = r->runtime->options->flags;
    /* The election's URL can come from --master=zk://... or from --zk. */
    const char *url = options_master_url(f);
    const struct leader_detector_config cfg = {
        .host = r->host,
        .ops = r->runtime->election->plugin->ops,
        .instance = r->runtime->election->instance,
        .where = url != NULL ? url : mu_flags_string(f, "zk"),
        .found = on_leader,
        .arg = r,
    };
    r->detector = leader_detector_create(&cfg);
}

static void to_scheduler(void *arg, struct mu_msg *msg)
{
    struct roles *r = arg;
    scheduler_driver_receive(r->drivers.scheduler, msg);
}

static void copy_to_scheduler(void *arg, const struct mu_msg *msg)
{
    struct mu_msg copy;
    mu_msg_copy(&copy, msg);
    to_scheduler(arg, &copy);
}

static void on_scheduler_closed(void *arg)
{
    struct roles *r = arg;
    /* The scheduler and its master are both in this process, so the scheduler can connect
     * again at once. */
    scheduler_driver_connected(r->drivers.scheduler, false);
    scheduler_driver_connected(r->drivers.scheduler, true);
}

/* The master is in another process, and the link to it is up or down. */
static void on_connected(void *arg, bool is_connected)
{
    struct roles *r = arg;
    scheduler_driver_connected(r->drivers.scheduler, is_connected);
}

static void on_failed(void *arg, const char *text)
{
    struct roles *r = arg;
    r->runtime->request_stop(r->runtime, 1, text);
}

static void to_master(void *arg, const struct mu_msg *msg)
{
    struct roles *r = arg;
    if (r->drivers.remote != NULL) {
        remote_master_from_scheduler(r->drivers.remote, msg);
    } else {
        master_driver_from_scheduler(r->drivers.master, msg);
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

static void on_lease(void *arg)
{
    struct roles *r = arg;
    if (r->drivers.remote != NULL) {
        remote_master_check_lease(r->drivers.remote);
    } else {
        master_driver_check_lease(r->drivers.master);
    }
}

static void on_shutdown(void *arg, const char *text)
{
    struct roles *r = arg;
    /* This shutdown was requested, so it is not an error. */
    r->runtime->request_stop(r->runtime, 0, text);
}

/* ---- creating the roles ---- */

static const char *text_flag(const struct mu_flags *f, const char *name)
{
    const char *s = mu_flags_string(f, name);
    return s != NULL && s[0] != '\0' ? s : NULL;
}

static uint64_t ms_flag(const struct mu_flags *f, const char *name)
{
    return (uint64_t)mu_flags_int(f, name);
}

/* Fill r->self, which describes this process to the other candidates of the election.
 * `port` is the port that this process listens on. */
static void make_self(struct roles *r, uint16_t port)
{
    struct runtime *rt = r->runtime;
    const struct options *o = rt->options;
    mu_uuid_make(r->host->random(r->host), r->host->random(r->host), &r->master_id);
    /* Other hosts use the advertised address. Behind a proxy, that address differs from
     * the address on which this process listens. */
    r->self = (struct mu_member){
        .struct_size = sizeof(r->self),
        .id = r->master_id.s,
        .hostname = o->hostname,
        .ip = o->advertise_ip,
        .port = o->advertise_port != 0 ? o->advertise_port : port,
        .app_port = rt->app_port,
        .version = MUSTER_VERSION,
    };
    char address[MEMBER_ADDRESS_MAX];
    member_address(&r->self, address);
    rt_host_set_master_address(rt->services, address);
}

static void make_roster(struct roles *r)
{
    const struct runtime_plugin *election = r->runtime->election;
    const struct roster_config cfg = {.host = r->host,
                                      .election = election->plugin->ops,
                                      .election_instance = election->instance,
                                      .self = &r->self};
    r->drivers.roster = roster_create(&cfg);
}

static void make_master(struct roles *r)
{
    struct runtime *rt = r->runtime;
    const struct options *o = rt->options;
    const struct mu_flags *f = o->flags;
    make_self(r, rt->master_port);
    struct master_config machine = {
        .hostname = o->hostname,
        .ip = o->advertise_ip,
        .version = MUSTER_VERSION,
        .port = r->self.port,
        .seed = r->host->random(r->host),
        .explain_registry = registry_explain_master,
        .explain_arg = rt,
        .clock_us = rt_clock_now_us,
    };
    memcpy(machine.id.s, r->master_id.s, sizeof(machine.id.s));
    master_flags_read(f, &machine);
    const struct mu_registry_ops *registry = rt->registry->plugin->ops;
    /* A private registry does not contain what other masters have written. */
    machine.registry_is_private = MU_HAS(struct mu_registry_ops, registry, bits) &&
                                  (registry->bits & MU_REGISTRY_PRIVATE) != 0;
    const struct v0_settings v0 = v0_settings_read(rt);
    const struct master_driver_config cfg = {
        .host = r->host,
        .http = rt->http,
        .election = rt->election->plugin->ops,
        .election_instance = rt->election->instance,
        .registry = registry,
        .registry_instance = rt->registry->instance,
        .machine = &machine,
        .self = &r->self,
        .v0 = &v0,
        .leading = on_leading,
        .standing_by = on_standing_by,
        .leader = on_leader,
        .open = on_open,
        .to_scheduler = to_scheduler,
        .scheduler_closed = on_scheduler_closed,
        .failed = on_failed,
        .arg = r,
    };
    r->drivers.master = master_driver_create(&cfg);
    r->drivers.master_api = master_api_create(
        r->host, r->drivers.master,
        (size_t)mu_flags_int(f, "max_operator_event_stream_subscribers"),
        &r->operator_common);
    make_roster(r);
}

/* Let hosts join, if this master has the files of `muster init`. */
static int make_join_server(struct roles *r, struct mu_error *err)
{
    const struct options *o = r->runtime->options;
    const char *dir = text_flag(o->flags, "secure_dir");
    if (dir == NULL) {
        return 0;
    }
    /* With --zk, new agents find the leader through ZooKeeper. Otherwise they connect to
     * this master. */
    const char *zk = text_flag(o->flags, "zk");
    mu_auto_free char *self = mu_xasprintf("%s:%u", o->hostname, r->self.port);
    int rc = join_server_create(r->host, dir, zk != NULL ? zk : self, &r->joins, err);
    return rc < 0 ? mu_wrap(err, rc, "--secure_dir") : 0;
}

/* For `muster scheduler`, whose master runs in another process. */
static void make_remote_master(struct roles *r)
{
    struct runtime *rt = r->runtime;
    const struct runtime_plugin *masters = rt->master_election;
    make_self(r, rt->marathon_port);
    /* This process has no master port. The port that it advertises is already the port of
     * the app scheduler's API. */
    r->self.app_port = r->self.port;
    const struct remote_master_config cfg = {
        .host = r->host,
        .election = rt->election->plugin->ops,
        .election_instance = rt->election->instance,
        .self = &r->self,
        .master_election = masters != NULL ? masters->plugin->ops : NULL,
        .master_election_instance = masters != NULL ? masters->instance : NULL,
        .master_url = options_master_url(rt->options->flags),
        .masters = rt->options->master,
        .leading = on_leading,
        .standing_by = on_standing_by,
        .connected = on_connected,
        .to_scheduler = copy_to_scheduler,
        .failed = on_failed,
        .arg = r,
    };
    make_roster(r); /* of the app schedulers */
    r->drivers.remote = remote_master_create(&cfg);
}

/* Mesos needs the name of a user for each task. So without --mesos_user, `muster
 * scheduler` names the user that this process runs as, like Marathon. Inside a master,
 * the result is NULL instead, and Muster's agents choose the user themselves. */
static const char *find_user(const struct roles *r, char own[256])
{
    const char *given = text_flag(r->runtime->options->flags, "mesos_user");
    uv_passwd_t self;
    if (given != NULL || r->drivers.remote == NULL || uv_os_get_passwd(&self) != 0) {
        return given;
    }
    (void)snprintf(own, 256, "%s", self.username);
    uv_os_free_passwd(&self);
    return own;
}

static void make_scheduler(struct roles *r)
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
        .webui_url =
            text_flag(f, "webui_url") != NULL ? text_flag(f, "webui_url") : webui,
        .principal = r->drivers.remote != NULL
                         ? text_flag(f, "mesos_authentication_principal")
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
        .lost = on_lease,
        .failed = on_failed,
        .arg = r,
    };
    r->drivers.scheduler = scheduler_driver_create(&cfg);
}

static int agent_info_fill(struct roles *r, struct mu_error *err)
{
    const struct options *o = r->runtime->options;
    /* The directory must exist before host_resources() measures its file system. */
    int rc = directories_make(o->work_dir, 0755, err);
    if (rc < 0) {
        return mu_wrap(err, rc, "--work_dir");
    }
    struct mu_agent_info *a = &r->agent_info;
    mu_text_set(&a->hostname, o->hostname);
    mu_text_set(&a->ip, o->advertise_ip);
    mu_text_set(&a->version, MUSTER_VERSION);
    /* --advertise_port is the port of the master if this process runs a master, as in
     * `muster local`. */
    bool is_mapped = o->advertise_port != 0 && r->drivers.master == NULL;
    a->port = is_mapped ? o->advertise_port : r->runtime->agent_port;
    a->abilities = AGENT_ABILITIES;
    a->abilities |= mu_flags_duration_ms(o->flags, "volume_retention") ? MU_CAN_KEEP : 0;
    if (plugins_has_api(r->runtime, "mesos_v0")) {
        a->abilities |= MU_CAN_V0;
    }
    if (text_flag(o->flags, "secrets_dir") != NULL) {
        a->abilities |= MU_CAN_SECRETS;
    }
    const char *program = text_flag(o->flags, "volume_program");
    if (program != NULL) {
        a->abilities |= MU_CAN_ATTACH;
        rc = attacher_check_program(program, err);
        if (rc < 0) {
            return mu_wrap(err, rc, "--volume_program");
        }
    }
    const char *role = text_flag(o->flags, "default_role");
    rc = host_resources(text_flag(o->flags, "resources"), role != NULL ? role : "*",
                        o->work_dir, &a->resources, err);
    if (rc < 0) {
        return mu_wrap(err, rc, "--resources");
    }
    const char *attributes = text_flag(o->flags, "attributes");
    rc = attributes == NULL ? 0 : mu_attributes_parse(attributes, &a->attributes, err);
    return rc < 0 ? mu_wrap(err, rc, "--attributes") : 0;
}

static uint32_t disk_headroom_ppm(const struct mu_flags *f)
{
    uint32_t ppm = 0;
    int rc = mu_parse_share(mu_flags_string(f, "gc_disk_headroom"), &ppm, NULL);
    MU_ASSERT(rc == 0); /* the options have been checked */
    return ppm;
}

static int make_agent(struct roles *r, struct mu_error *err)
{
    int rc = agent_info_fill(r, err);
    if (rc < 0) {
        return rc;
    }
    struct runtime *rt = r->runtime;
    const struct mu_flags *f = rt->options->flags;
    rc = executor_tokens_open(r->host, rt->options->work_dir,
                              mu_flags_bool(f, "authenticate_http_readwrite"), rt->gate,
                              &r->executor_tokens, err);
    if (rc < 0) {
        return rc;
    }
    struct agent_containerizer list[OPTIONS_PLUGINS_MAX];
    size_t count = rt->options->plugins.containerizer_count;
    for (size_t i = 0; i < count; i++) {
        list[i] = (struct agent_containerizer){
            .name = rt->containerizers[i]->plugin->name,
            .ops = rt->containerizers[i]->plugin->ops,
            .instance = rt->containerizers[i]->instance,
        };
    }
    const struct agent_config machine = {
        .info = r->agent_info,
        .work_dir = rt->options->work_dir,
        .seed = r->host->random(r->host),
        .registration_backoff_ms = mu_flags_duration_ms(f, "registration_backoff_factor"),
        .follows_election = rt->options->master == NULL,
        /* Mesos has the same grace period. */
        .default_kill_grace_ms = 3000,
        .max_completed_tasks = 200,
        .gc_delay_ms = mu_flags_duration_ms(f, "gc_delay"),
        .gc_disk_headroom_ppm = disk_headroom_ppm(f),
        .disk_watch_ms = mu_flags_duration_ms(f, "disk_watch_interval"),
        .executor_registration_ms =
            mu_flags_duration_ms(f, "executor_registration_timeout"),
        .executor_reregistration_ms =
            mu_flags_duration_ms(f, "executor_reregistration_timeout"),
        /* If the flag is not given, executors get more time to stop than tasks do, as in
         * Mesos. */
        .executor_shutdown_ms =
            mu_flags_is_set(f, "executor_shutdown_grace_period")
                ? mu_flags_duration_ms(f, "executor_shutdown_grace_period")
                : 5000,
    };
    const struct agent_driver_config cfg = {
        .host = r->host,
        .http = rt->http,
        .containerizers = list,
        .containerizer_count = count,
        .secrets_dir = text_flag(f, "secrets_dir"),
        .volume_program = text_flag(f, "volume_program"),
        .volume_limit_ms = mu_flags_duration_ms(f, "volume_program_timeout"),
        .volume_retention_ms = mu_flags_duration_ms(f, "volume_retention"),
        .keep_user = !mu_flags_bool(f, "switch_user"),
        .docker_grace_ms =
            mu_flags_duration_ms(f, mu_flags_is_set(f, "docker_stop_timeout")
                                        ? "docker_stop_timeout"
                                        : "executor_shutdown_grace_period"),
        .fetch_stall_ms = mu_flags_duration_ms(f, "fetcher_stall_timeout"),
        .tokens = executor_tokens_functions(r->executor_tokens),
        .machine = &machine,
        .shutdown = on_shutdown,
        .failed = on_failed,
        .arg = r,
    };
    rt_host_set_task_writer(r->runtime->services, task_message_write);
    r->drivers.agent = agent_driver_create(&cfg);
    r->drivers.agent_api = agent_api_create(r->host, &r->calls.latest, r->drivers.agent,
                                            &r->operator_common);
    return 0;
}

/* ---- life ---- */

/* Give the api plugins the functions of the core that they may call. */
static void attach_apis(struct roles *r)
{
    /* The drivers do not exist yet. Until they are created, the calls return errors. */
    core_calls_init(&r->calls, r->runtime, r->roles, &r->drivers);
    for (size_t i = 0; i < r->runtime->options->plugins.api_count; i++) {
        const struct mu_plugin *plugin = r->runtime->apis[i]->plugin;
        const struct mu_api_ops *ops = plugin->ops;
        ops->attach(r->runtime->apis[i]->instance, r->roles,
                    core_calls_for(&r->calls, plugin->abi_minor));
    }
}

static int start_roles(struct roles *r, struct mu_error *err)
{
    int rc = 0;
    if (r->drivers.agent != NULL) {
        rc = agent_driver_start(r->drivers.agent, err);
        rc = rc < 0 ? rc : agent_api_start(r->drivers.agent_api, err);
        /* Set this after an error too, so that roles_stop() ends the parts that have
         * started. */
        r->agent_started = true;
        if (rc == 0 && r->runtime->options->master != NULL) {
            agent_driver_set_masters(r->drivers.agent, r->runtime->options->master);
        }
    }
    if (rc == 0 && is_detector(r)) {
        rc = leader_detector_start(r->detector, err);
        rc = rc < 0 ? mu_wrap(err, rc, "election %s", r->runtime->election->plugin->name)
                    : 0;
    }
    if (rc == 0 && r->drivers.remote != NULL) {
        rc = remote_master_start(r->drivers.remote, err);
        r->master_started = true;
        rc = rc < 0 ? rc : roster_start(r->drivers.roster, err);
    }
    if (rc == 0 && r->drivers.master != NULL) {
        rc = master_driver_start(r->drivers.master, err);
        r->master_started = true;
        rc = rc < 0 ? rc : master_api_start(r->drivers.master_api, err);
        if (rc == 0) {
            rc = roster_start(r->drivers.roster, err);
        }
    }
    return rc;
}

int roles_start(struct runtime *rt, uint32_t roles, struct mu_error *err)
{
    struct roles *r = MU_NEW(struct roles);
    r->runtime = rt;
    r->host = rt->host;
    r->roles = roles;
    r->began_ms = r->host->now_ms(r->host);
    rt->roles = r;
    attach_apis(r);
    operator_common_init(&r->operator_common, rt->services, rt->flags, MUSTER_VERSION);
    r->operator_common.core = &r->calls.latest;
    int rc = 0;
    if ((roles & MU_ROLE_MASTER) != 0) {
        make_master(r);
        make_scheduler(r);
        rc = make_join_server(r, err);
    } else if ((roles & MU_ROLE_SCHEDULER) != 0) {
        make_remote_master(r);
        make_scheduler(r);
    }
    if ((roles & MU_ROLE_SCHEDULER) != 0) {
        rc = rc < 0 ? rc : backup_setup_open(rt, &r->drivers, err);
        /* If this process was frozen, its lease on the leadership may have expired while
         * requests waited in the sockets. The guard checks the lease before a request is
         * answered. */
        http_server_set_guard(rt->http, "master", on_lease, r);
        http_server_set_guard(rt->http, "marathon", on_lease, r);
    }
    /* This comes after make_master(), because --advertise_port can belong to the
     * master. */
    if (rc == 0 && (roles & MU_ROLE_AGENT) != 0) {
        rc = make_agent(r, err);
    }
    if (is_detector(r)) {
        make_detector(r);
    }
    rt_host_set_metrics_source(rt->services, refresh_metrics, r);
    /* Start these plugins before the roles, because a role may call them in its very
     * first step. */
    static const uint32_t kinds[] = {MU_KIND_CONTAINERIZER, MU_KIND_REGISTRY,
                                     MU_KIND_ELECTION};
    for (size_t i = 0; i < MU_COUNT_OF(kinds) && rc == 0; i++) {
        rc = plugins_start(rt, kinds[i], err);
    }
    if (rc == 0) {
        rc = start_roles(r, err);
    }
    return rc == 0 ? plugins_start(rt, MU_KIND_API, err) : rc;
}

bool roles_retire(struct runtime *rt)
{
    struct roles *r = rt->roles;
    /* Refuse if this process also runs a master. A retired agent ends its process, which
     * would end the master too. */
    if (r == NULL || !r->agent_started || r->drivers.master != NULL) {
        return false;
    }
    if (!r->is_stopping) {
        agent_driver_retire(r->drivers.agent);
    }
    return true;
}

static void stop_on(void *arg)
{
    struct roles *r = arg;
    /* Each call begins the next step, and the callback of that step calls this function
     * again. */
    switch (r->stopping++) {
    case STOP_API:
        core_calls_stop(&r->calls);
        plugins_stop(r->runtime, MU_KIND_API, stop_on, r);
        return;
    case STOP_AGENT:
        if (r->agent_started) {
            agent_driver_stop(r->drivers.agent, stop_on, r);
            return;
        }
        r->stopping++;
        __attribute__((fallthrough));
    case STOP_SCHEDULER:
        r->stopping = STOP_MASTER;
        if (r->master_started) {
            scheduler_driver_stop(r->drivers.scheduler, stop_on, r);
            return;
        }
        __attribute__((fallthrough));
    case STOP_MASTER:
        r->stopping = STOP_DONE;
        if (r->master_started && r->drivers.remote != NULL) {
            remote_master_stop(r->drivers.remote, stop_on, r);
            return;
        }
        if (r->master_started) {
            master_driver_stop(r->drivers.master, stop_on, r);
            return;
        }
        __attribute__((fallthrough));
    case STOP_DONE:
        r->stopped_cb(r->stopped_arg);
        return;
    }
}

void roles_stop(struct runtime *rt, mu_cb cb, void *arg)
{
    struct roles *r = rt->roles;
    r->stopped_cb = cb;
    r->stopped_arg = arg;
    r->is_stopping = true;
    r->stopping = STOP_API;
    /* A pending abdication is not needed, because the master resigns below. */
    r->host->timer_cancel(r->host, r->abdicate);
    r->abdicate = NULL;
    leader_detector_stop(r->detector);
    if (r->master_started && r->drivers.remote != NULL) {
        remote_master_resign(r->drivers.remote);
    } else if (r->master_started) {
        master_driver_resign(r->drivers.master);
    }
    stop_on(r);
}

void roles_destroy(struct runtime *rt)
{
    struct roles *r = rt->roles;
    if (r == NULL) {
        return;
    }
    /* These callbacks use r, which is freed here. */
    rt_host_set_metrics_source(rt->services, NULL, NULL);
    http_server_set_guard(rt->http, "master", NULL, NULL);
    http_server_set_guard(rt->http, "marathon", NULL, NULL);
    agent_driver_destroy(r->drivers.agent);
    executor_tokens_close(r->executor_tokens);
    leader_detector_destroy(r->detector);
    join_server_destroy(r->joins);
    scheduler_driver_destroy(r->drivers.scheduler);
    master_api_destroy(r->drivers.master_api);
    agent_api_destroy(r->drivers.agent_api);
    master_driver_destroy(r->drivers.master);
    operator_common_release(&r->operator_common);
    remote_master_destroy(r->drivers.remote);
    roster_destroy(r->drivers.roster);
    backup_setup_destroy(rt->backup);
    rt->backup = NULL;
    mu_agent_info_release(&r->agent_info);
    free(r);
    rt->roles = NULL;
}
