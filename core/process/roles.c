/* See roles.h. This file connects the roles of this process to each other and to the
 * plugins.
 *
 * At the start, the agent starts before the master and the api plugins, because the agent
 * locks the work_dir and fails if another process uses that directory. At a stop, the
 * master resigns first, so that another master is elected while the rest of this process
 * ends. Then the api plugins, the extensions, the agent, the frameworks and the master
 * end one after another (enum stopping). process.c stops the other plugins. */
#include "process/roles.h"

#include <stdlib.h>
#include <unistd.h>

#include "access/gate.h"
#include "agent/driver/agent_driver.h"
#include "base/alloc.h"
#include "base/host_calls.h"
#include "election/driver/leader_detector.h"
#include "election/driver/roster.h"
#include "host/host.h"
#include "http/http_server.h"
#include "master/driver/master_driver.h"
#include "process/agent_role.h"
#include "process/backup_setup.h"
#include "process/core_calls.h"
#include "process/executor_tokens.h"
#include "process/framework_role.h"
#include "process/master_role.h"
#include "process/plugin_life.h"
#include "remote/remote_master.h"
#include "system/turns.h"

/* Report how many requests got 503 because clients use too many connections or streams,
 * or too much memory for bodies or answers. */
static void refusal_metrics(struct http_server *http, struct rt_host *services)
{
    static const char *const names[HTTP_RESOURCE_COUNT] = {
        [HTTP_RESOURCE_CONNECTIONS] = "http/refused/connections",
        [HTTP_RESOURCE_STREAMS] = "http/refused/streams",
        [HTTP_RESOURCE_BODIES] = "http/refused/bodies",
        [HTTP_RESOURCE_ANSWERS] = "http/refused/answers",
    };
    struct http_server_stats stats;
    http_server_stats(http, &stats);
    for (size_t i = 0; i < HTTP_RESOURCE_COUNT; i++) {
        rt_host_gauge(services, names[i], (double)stats.refused[i]);
    }
}

/* Metrics of the whole host, under the names of Mesos: system/load_1min and so on. */
static void host_load_refresh(struct rt_host *services)
{
    static const char *const names[] = {"system/load_1min", "system/load_5min",
                                        "system/load_15min"};
    double load[3] = {0, 0, 0};
    double page = (double)sysconf(_SC_PAGESIZE);
    (void)getloadavg(load, 3); /* on failure, the values stay 0 */
    for (size_t i = 0; i < MU_COUNT_OF(names); i++) {
        rt_host_gauge(services, names[i], load[i]);
    }
    rt_host_gauge(services, "system/cpus_total", (double)sysconf(_SC_NPROCESSORS_ONLN));
    rt_host_gauge(services, "system/mem_total_bytes",
                  (double)sysconf(_SC_PHYS_PAGES) * page);
    rt_host_gauge(services, "system/mem_free_bytes",
                  (double)sysconf(_SC_AVPHYS_PAGES) * page);
}

static void refresh_metrics(void *arg)
{
    struct roles *r = arg;
    refusal_metrics(r->runtime->http, r->runtime->services);
    host_load_refresh(r->runtime->services);
    /* The state machines do not know the host's type, so they pass it as void *. */
    mu_metric_cb set = rt_host_gauge;
    turn_metrics(set, r->runtime->services);
    double up_secs = (double)(r->host->now_ms(r->host) - r->began_ms) / 1000;
    if (r->drivers.master != NULL) {
        set(r->runtime->services, "master/uptime_secs", up_secs);
        /* The metrics of a framework must disappear when the framework is removed. */
        master_driver_metrics(r->drivers.master, rt_host_gauge_once,
                              r->runtime->services);
        roster_metrics(r->drivers.roster, set, r->runtime->services);
    }
    if (r->drivers.remote != NULL) {
        remote_master_metrics(r->drivers.remote, set, r->runtime->services);
    }
    /* A plugin may have metrics of things that go away, such as jobs. */
    framework_role_metrics(&r->drivers, rt_host_gauge_once, r->runtime->services);
    if (r->drivers.agent != NULL) {
        set(r->runtime->services, "slave/uptime_secs", up_secs);
        agent_driver_metrics(r->drivers.agent, set, r->runtime->services);
    }
}

/* ---- life ---- */

/* Give the api plugins and the extensions the functions of the core that they may call.
 */
static void attach_apis(struct roles *r)
{
    /* The drivers do not exist yet. Until they are created, the calls return errors. */
    core_calls_init(&r->calls, r->runtime, r->roles, &r->drivers);
    for (size_t i = 0; i < r->runtime->plugin_count; i++) {
        const struct runtime_plugin *p = &r->runtime->plugins[i];
        if (p->plugin->kind == MU_KIND_API || p->plugin->kind == MU_KIND_EXTENSION) {
            const struct mu_api_ops *ops = p->plugin->ops;
            ops->attach(p->instance, r->roles, &r->calls.table.core);
        }
    }
}

static int start_roles(struct roles *r, struct mu_error *err)
{
    int rc = 0;
    if (r->drivers.agent != NULL) {
        rc = agent_driver_start(r->drivers.agent, err);
        /* Set this after an error too, so that roles_stop() ends the parts that have
         * started. */
        r->agent_started = true;
        if (rc == 0 && r->runtime->options->master != NULL) {
            agent_driver_set_masters(r->drivers.agent, r->runtime->options->master);
        }
    }
    if (rc == 0 && agent_role_needs_detector(r)) {
        rc = leader_detector_start(r->detector, err);
        rc = rc < 0 ? mu_wrap(err, rc, "election %s", r->runtime->election->plugin->name)
                    : 0;
    }
    if (rc == 0 && (r->drivers.remote != NULL || r->drivers.master != NULL)) {
        rc = r->drivers.remote != NULL ? remote_master_start(r->drivers.remote, err)
                                       : master_driver_start(r->drivers.master, err);
        r->master_started = true;
        const struct runtime_plugin *e = r->runtime->election;
        rc = rc < 0 ? rc
                    : roster_start(r->drivers.roster, e->plugin->ops, e->instance, err);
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
    int rc = 0;
    if ((roles & MU_ROLE_MASTER) != 0) {
        master_role_create(r);
        rc = framework_role_create(r, err);
        master_role_add_transports(r);
    } else if ((roles & MU_ROLE_SCHEDULER) != 0) {
        master_role_create_remote(r);
        rc = framework_role_create(r, err);
    }
    if ((roles & (MU_ROLE_MASTER | MU_ROLE_SCHEDULER)) != 0) {
        rc = rc < 0 ? rc : backup_setup_open(rt, &r->drivers, err);
        /* If this process was frozen, its lease on the leadership may have expired while
         * requests waited in the sockets. The guard checks the lease before a request is
         * answered. */
        http_server_set_guard(rt->http, "master", framework_role_check_lease, r);
        http_server_set_guard(rt->http, "marathon", framework_role_check_lease, r);
    }
    /* This comes after master_role_create(), because --advertise_port can belong to the
     * master. */
    if (rc == 0 && (roles & MU_ROLE_AGENT) != 0) {
        rc = agent_role_create(r, err);
    }
    if (agent_role_needs_detector(r)) {
        agent_role_create_detector(r);
    }
    rt_host_set_metrics_source(rt->services, refresh_metrics, r);
    /* Start these plugins before the roles, because a role may call them in its very
     * first step. */
    static const uint32_t kinds[] = {MU_KIND_CONTAINERIZER, MU_KIND_REGISTRY,
                                     MU_KIND_FRAMEWORK, MU_KIND_ELECTION};
    for (size_t i = 0; i < MU_COUNT_OF(kinds) && rc == 0; i++) {
        rc = plugins_start(rt, kinds[i], err);
    }
    if (rc == 0) {
        rc = start_roles(r, err);
    }
    rc = rc < 0 ? rc : plugins_start(rt, MU_KIND_EXTENSION, err);
    if (rc < 0) {
        /* The agent runs until the stop begins, but some extensions have not started. */
        agent_driver_end_programs(r->drivers.agent);
    }
    return rc == 0 ? plugins_start(rt, MU_KIND_API, err) : rc;
}

bool roles_end_tasks(struct runtime *rt, bool retires)
{
    struct roles *r = rt->roles;
    /* Refuse if this process also runs a master. A retired agent ends its process, which
     * would end the master too. */
    if (r == NULL || !r->agent_started || r->drivers.master != NULL) {
        return false;
    }
    if (!r->is_stopping) {
        agent_driver_end_tasks(r->drivers.agent, retires);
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
    case STOP_EXTENSIONS:
        plugins_stop(r->runtime, MU_KIND_EXTENSION, stop_on, r);
        return;
    case STOP_AGENT:
        if (r->agent_started) {
            agent_driver_stop(r->drivers.agent, stop_on, r);
            return;
        }
        r->stopping++;
        __attribute__((fallthrough));
    case STOP_FRAMEWORKS:
        framework_role_stop(r, stop_on);
        return;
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
    host_timer_stop(r->host, &r->abdicate);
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
        plugins_destroy(rt);
        return;
    }
    /* These callbacks use r, which is freed here. */
    rt_host_set_metrics_source(rt->services, NULL, NULL);
    http_server_set_guard(rt->http, "master", NULL, NULL);
    http_server_set_guard(rt->http, "marathon", NULL, NULL);
    access_gate_watch(rt->gate, NULL, NULL);
    agent_driver_destroy(r->drivers.agent);
    executor_tokens_close(r->executor_tokens);
    leader_detector_destroy(r->detector);
    framework_role_destroy(r);
    master_driver_destroy(r->drivers.master);
    remote_master_destroy(r->drivers.remote);
    roster_destroy(r->drivers.roster);
    backup_setup_destroy(rt->backup);
    rt->backup = NULL;
    /* The tables that the plugins have got are in r, and stay valid as long as they. */
    r->drivers = (struct role_drivers){0};
    plugins_destroy(rt);
    mu_agent_info_release(&r->agent_info);
    free(r);
    rt->roles = NULL;
}
