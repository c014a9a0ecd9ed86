/* See master_role.h. */
#include "process/master_role.h"

#include <string.h>

#include "access/gate.h"
#include "base/alloc.h"
#include "base/check.h"
#include "base/parse.h"
#include "election/driver/member.h"
#include "election/driver/roster.h"
#include "host/host.h"
#include "interfaces/host_probes.h"
#include "master/driver/master_driver.h"
#include "process/agent_role.h"
#include "process/backup_setup.h"
#include "process/own_machine.h"
#include "process/plugin_life.h"
#include "process/version.h"
#include "remote/remote_master.h"
#include "system/clock.h"

/* How the master treats agents that are missing, and how long it keeps their records. */
static void set_removals(const struct mu_flags *f, struct master_config *m)
{
    const char *rate = mu_flags_string(f, "agent_removal_rate_limit");
    const char *limit = mu_flags_string(f, "recovery_agent_removal_limit");
    uint32_t limit_ppm = 0;
    int rc = mu_parse_percent(limit, &limit_ppm, NULL);
    if (rc == 0 && rate != NULL) {
        rc = mu_parse_rate(rate, &m->agent_removal_permits, &m->agent_removal_per_ms,
                           NULL);
    }
    MU_ASSERT(rc == 0); /* the options have been checked */
    /* The flag gives the share of agents that may be removed after a failover. The
     * master's state machine needs the opposite value: the share of agents that must
     * return. */
    m->recovery_returns_needed_ppm = 1000000 - limit_ppm;
    m->registry_gc_interval_ms = mu_flags_duration_ms(f, "registry_gc_interval");
    m->registry_max_agent_age_ms = mu_flags_duration_ms(f, "registry_max_agent_age");
    m->registry_max_agent_count = (uint32_t)mu_flags_int(f, "registry_max_agent_count");
}

static void read_flags(const struct mu_flags *f, struct master_config *m)
{
    m->agent_ping_timeout_ms = mu_flags_duration_ms(f, "agent_ping_timeout");
    m->max_agent_ping_timeouts = (uint32_t)mu_flags_int(f, "max_agent_ping_timeouts");
    m->agent_reregister_timeout_ms = mu_flags_duration_ms(f, "agent_reregister_timeout");
    m->notices_silence = true;
    m->has_ping_flags = mu_flags_is_set(f, "agent_ping_timeout") ||
                        mu_flags_is_set(f, "max_agent_ping_timeouts");
    m->has_reregister_flag = mu_flags_is_set(f, "agent_reregister_timeout");
    m->drain_deadline_ms = mu_flags_duration_ms(f, "drain_deadline");
    m->allocation_interval_ms = mu_flags_duration_ms(f, "allocation_interval");
    m->weights = roles_text_flag(f, "weights");
    m->offer_timeout_ms = mu_flags_is_set(f, "offer_timeout")
                              ? mu_flags_duration_ms(f, "offer_timeout")
                              : 0;
    m->offer_share_ms = 30000;
    m->refuses_root = !mu_flags_bool(f, "root_submissions");
    m->hides_framework_metrics = !mu_flags_bool(f, "publish_per_framework_metrics");
    m->framework_heartbeat_ms = 15000; /* as in Mesos */
    m->max_completed_frameworks = (uint32_t)mu_flags_int(f, "max_completed_frameworks");
    m->drop_at_once = 1000;
    m->max_completed_tasks =
        (uint32_t)mu_flags_int(f, "max_completed_tasks_per_framework");
    m->max_unacknowledged_tasks = 50000;
    set_removals(f, m);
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
        .version = version_with_build(),
    };
    char address[MEMBER_ADDRESS_MAX];
    member_address(&r->self, address);
    rt_host_set_master_address(rt->services, address);
}

static bool is_host_down(void *arg, const char *hostname)
{
    return plug_host_is_down(((const struct roles *)arg)->host, hostname);
}

static bool has_master_on(void *arg, const char *hostname)
{
    const struct roles *r = arg;
    return roster_has_host(r->drivers.roster, hostname);
}

static bool can_serve(void *arg, const struct mu_agent_info *agent)
{
    const struct roles *r = arg;
    return own_machine_accepts(r->runtime, "an agent of its cluster", agent->hostname,
                               agent->ip);
}

void master_role_create(struct roles *r)
{
    struct runtime *rt = r->runtime;
    const struct options *o = rt->options;
    const struct mu_flags *f = o->flags;
    make_self(r, rt->master_port);
    struct master_config machine = {
        .hostname = o->hostname,
        .ip = o->advertise_ip,
        .version = version_with_build(),
        .port = r->self.port,
        .seed = r->host->random(r->host),
        .explain_registry = registry_explain_master,
        .explain_arg = rt,
        .has_master_on = has_master_on,
        .is_host_down = is_host_down,
        .masters_arg = r,
        .watchers = &r->calls.watchers,
        .clock_us = rt_clock_now_us,
    };
    memcpy(machine.id.s, r->master_id.s, sizeof(machine.id.s));
    read_flags(f, &machine);
    machine.registry_is_private = registry_is_private(rt->registry);
    const struct master_driver_config cfg = {
        .host = r->host,
        .http = rt->http,
        .election = rt->election->plugin->ops,
        .election_instance = rt->election->instance,
        .registry = rt->registry->plugin->ops,
        .registry_instance = rt->registry->instance,
        .machine = &machine,
        .self = &r->self,
        .core = &r->calls.table,
        .leader = agent_role_set_leader,
        .can_serve = can_serve,
        .failed = roles_fail,
        .arg = r,
    };
    r->drivers.master = master_driver_create(&cfg);
    r->drivers.candidate = master_driver_candidate(r->drivers.master);
    r->drivers.roster = roster_create(r->host, &r->self);
}

void master_role_add_transports(struct roles *r)
{
    const struct runtime *rt = r->runtime;
    for (size_t i = 0; i < rt->options->plugins.api_count; i++) {
        const struct mu_locked_api_ops *ops = plugins_locked_api(rt->apis[i]->plugin);
        if (ops->frameworks != NULL) {
            master_driver_add(r->drivers.master, ops->frameworks, rt->apis[i]->instance);
        }
    }
    access_gate_watch(rt->gate, master_driver_access_changed, r->drivers.master);
}

/* For `muster scheduler`, whose master runs in another process. */
void master_role_create_remote(struct roles *r)
{
    struct runtime *rt = r->runtime;
    const struct runtime_plugin *masters = rt->master_election;
    make_self(r, rt->marathon_port);
    /* This process has no master port. The port that it advertises is already the port of
     * the app scheduler's API. */
    r->self.app_port = r->self.port;
    const struct remote_master_config cfg = {
        .host = r->host,
        .dialect = rt->dialect,
        .election = rt->election->plugin->ops,
        .election_instance = rt->election->instance,
        .self = &r->self,
        .master_election = masters != NULL ? masters->plugin->ops : NULL,
        .master_election_instance = masters != NULL ? masters->instance : NULL,
        .master_url = options_master_url(rt->options->flags),
        .masters = rt->options->master,
        .failed = roles_fail,
        .arg = r,
    };
    r->drivers.roster = roster_create(r->host, &r->self); /* of the app schedulers */
    r->drivers.remote = remote_master_create(&cfg);
    r->drivers.candidate = remote_master_candidate(r->drivers.remote);
}
