/* See agent_role.h. */
#include "process/agent_role.h"

#include <string.h>
#include <unistd.h>

#include <muster/volumes.h>

#include "agent/driver/agent_driver.h"
#include "agent/driver/disk/local_volumes.h"
#include "agent/driver/host_resources.h"
#include "base/alloc.h"
#include "base/check.h"
#include "base/parse.h"
#include "domain/attributes.h"
#include "election/driver/leader_detector.h"
#include "election/driver/member.h"
#include "flags/defaults.h"
#include "flags/flags.h"
#include "flags/task_variables.h"
#include "host/host.h"
#include "peers/versions.h"
#include "process/executor_tokens.h"
#include "process/own_machine.h"
#include "process/plugin_life.h"
#include "process/version.h"
#include "system/file.h"
#include "system/host_address.h"

/* If no leader is known, the agent keeps its last master. That master may still work
 * while only ZooKeeper is unreachable. */
void agent_role_set_leader(void *arg, const struct mu_member *leader)
{
    struct roles *r = arg;
    if (leader == NULL || !own_machine_accepts(r->runtime, "the leading master",
                                               leader->hostname, leader->ip)) {
        return;
    }
    rt_host_note_master_port(r->runtime->services, (uint16_t)leader->port);
    rt_host_note_master_port(r->runtime->services, (uint16_t)leader->app_port);
    if (r->drivers.agent == NULL) {
        return;
    }
    /* An old leader would admit this agent, because it does not check versions. */
    char reason[PLUG_VERSION_REFUSAL_MAX];
    if (plug_versions_refuse("the agent", version_with_build(), "the leading master",
                             leader->version, reason)) {
        r->host->log(r->host, MU_ERROR,
                     "the leader's version is too distant; tasks keep running", "why=%s",
                     reason);
        return;
    }
    char address[MEMBER_ADDRESS_MAX];
    member_address(leader, address);
    agent_driver_set_master(r->drivers.agent, address);
}

/* An agent without a master in the same process has to watch the election itself. */
bool agent_role_needs_detector(const struct roles *r)
{
    return r->drivers.master == NULL && r->drivers.agent != NULL &&
           r->runtime->election != NULL;
}

void agent_role_create_detector(struct roles *r)
{
    const char *flag = r->runtime->election->plugin->address_flag;
    const struct leader_detector_config cfg = {
        .host = r->host,
        .ops = r->runtime->election->plugin->ops,
        .instance = r->runtime->election->instance,
        .flag = flag,
        .where = flag != NULL ? flags_text(r->runtime->flags, flag) : NULL,
        .found = agent_role_set_leader,
        .arg = r,
    };
    r->detector = leader_detector_create(&cfg);
}

static void on_shutdown(void *arg, const char *text)
{
    struct roles *r = arg;
    /* This shutdown was requested, so it is not an error. */
    r->runtime->request_stop(r->runtime, 0, text);
}

/* The first containerizer without MU_TRAIT_ONE_TYPE gets all tasks of the other types. */
static uint32_t confinement_abilities(const struct runtime *rt)
{
    bool can_confine = false;
    for (size_t i = 0; i < rt->options->plugins.containerizer_count; i++) {
        const struct mu_plugin *p = rt->containerizers[i]->plugin;
        if ((p->traits & MU_TRAIT_ONE_TYPE) == 0) {
            can_confine = (p->traits & MU_TRAIT_CONFINES) != 0;
            break;
        }
    }
    return MU_CAN_LINUX_INFO | (geteuid() != 0 ? MU_LACKS_ROOT : 0u) |
           (can_confine ? 0u : MU_LACKS_CONFINEMENT);
}

static int agent_info_fill(struct roles *r, struct mu_error *err)
{
    const struct options *o = r->runtime->options;
    /* The directory must exist before host_resources() measures its file system. */
    int rc = file_make_dirs(o->work_dir, 0755, err);
    if (rc < 0) {
        return mu_wrap(err, rc, "--work_dir");
    }
    struct mu_agent_info *a = &r->agent_info;
    mu_text_set(&a->hostname, o->hostname);
    mu_text_set(&a->ip, o->advertise_ip);
    mu_text_set(&a->version, version_with_build());
    const char *const *names = NULL;
    size_t count = mu_flags_list(o->flags, "containerizers", &names);
    MU_AUTO_BUF(joined, 4096);
    for (size_t i = 0; i < count; i++) {
        (void)mu_buf_printf(&joined, "%s%s", i > 0 ? "," : "", names[i]);
    }
    mu_text_set(&a->containerizers, mu_buf_str(&joined));
    /* --advertise_port is the port of the master if this process runs a master, as in
     * `muster local`. */
    bool is_mapped = o->advertise_port != 0 && r->drivers.master == NULL;
    a->port = is_mapped ? o->advertise_port : r->runtime->agent_port;
    a->abilities = AGENT_ABILITIES | confinement_abilities(r->runtime);
    a->abilities |= mu_flags_duration_ms(o->flags, "volume_retention") ? MU_CAN_KEEP : 0;
    a->abilities |= r->calls.traffic != NULL ? MU_ROUTES_TRAFFIC : 0;
    a->abilities |= r->calls.secret_source != NULL ? MU_GETS_SECRETS : 0;
    if (roles_text_flag(o->flags, "secrets_dir") != NULL) {
        a->abilities |= MU_CAN_SECRETS;
    }
    void *instance = NULL;
    if (r->host->find_interface(r->host, MU_FETCHER, &instance) == NULL) {
        a->abilities &= ~(uint32_t)MU_CAN_PREPARE;
    }
    if (r->host->find_interface(r->host, MU_USAGE, &instance) == NULL) {
        a->abilities &= ~(uint32_t)MU_CAN_USAGE;
    }
    const struct mu_volume_driver *volumes =
        r->host->find_interface(r->host, MU_VOLUMES, &instance);
    rc = volumes != NULL ? volumes->check(instance, err) : MU_E_UNSUPPORTED;
    if (rc < 0 && rc != MU_E_UNSUPPORTED) {
        return rc;
    }
    a->abilities |= rc >= 0 ? MU_CAN_ATTACH : 0;
    const char *role = roles_text_flag(o->flags, "default_role");
    rc = host_resources(roles_text_flag(o->flags, "resources"), role != NULL ? role : "*",
                        o->work_dir, &a->resources, err);
    if (rc < 0) {
        return mu_wrap(err, rc, "--resources");
    }
    const char *attributes = roles_text_flag(o->flags, "attributes");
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

static int
no_task_writer(const struct mu_task_info *task, bool is_json, struct mu_buf *out)
{
    (void)task, (void)is_json, (void)out;
    return MU_E_UNSUPPORTED;
}

/* The transports for executors that the api plugins offer. */
struct transports {
    struct mu_executor_transport v[OPTIONS_PLUGINS_MAX + 1];
    size_t count;
    bool has_executor_api;
};

/* Collect the transports, and give the agent their abilities and their write_task. */
static void find_transports(struct roles *r, struct transports *out)
{
    struct runtime *rt = r->runtime;
    for (size_t i = 0; i < rt->options->plugins.api_count; i++) {
        const struct mu_locked_api_ops *ops = plugins_locked_api(rt->apis[i]->plugin);
        if (ops->executors != NULL) {
            out->v[out->count++] = *ops->executors(rt->apis[i]->instance);
        }
    }
    rt_task_writer writer = no_task_writer;
    for (size_t i = 0; i < out->count; i++) {
        const struct mu_executor_transport *t = &out->v[i];
        r->agent_info.abilities |= t->abilities;
        out->has_executor_api = out->has_executor_api || (t->abilities & MU_CAN_V0) == 0;
        writer = t->write_task != NULL ? t->write_task : writer;
    }
    rt_host_set_task_writer(rt->services, writer);
}

static struct agent_config machine_config(const struct roles *r,
                                          const struct transports *transports,
                                          const struct mu_pairs *environment)
{
    const struct runtime *rt = r->runtime;
    const struct mu_flags *f = rt->options->flags;
    return (struct agent_config){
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
        .lacks_executor_api = !transports->has_executor_api,
        .environment = *environment,
        .has_local_ip = !mu_flags_is_set(f, "advertise_ip") ||
                        host_address_is_local(rt->options->advertise_ip) ||
                        strcmp(rt->options->advertise_ip, rt->options->listen_ip) == 0,
    };
}

static struct agent_containerizer containerizer_at(const struct runtime *rt, size_t i)
{
    const struct mu_plugin *p = rt->containerizers[i]->plugin;
    return (struct agent_containerizer){
        .name = p->name,
        .ops = p->ops,
        .instance = rt->containerizers[i]->instance,
        .traits = p->traits & (MU_TRAIT_ONE_TYPE | MU_TRAIT_DOCKER_FALLBACK),
        .is_equal = rt->options->plugins.is_native_equal,
    };
}

int agent_role_create(struct roles *r, struct mu_error *err)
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
    if (!mu_flags_bool(f, "switch_user") && geteuid() == 0) {
        r->host->log(r->host, MU_WARN, "tasks can run as root whatever run_tasks says",
                     "flag=--no-switch_user");
    }
    struct mu_pairs environment = {0};
    rc = task_variables_read(roles_text_flag(f, "executor_environment_variables"),
                             &environment, err);
    if (rc < 0) {
        return rc;
    }
    struct agent_containerizer list[OPTIONS_PLUGINS_MAX];
    size_t count = rt->options->plugins.containerizer_count;
    for (size_t i = 0; i < count; i++) {
        list[i] = containerizer_at(rt, i);
    }
    struct transports transports = {0};
    find_transports(r, &transports);
    const struct agent_config machine = machine_config(r, &transports, &environment);
    const struct agent_driver_config cfg = {
        .host = r->host,
        .http = rt->http,
        .containerizers = list,
        .containerizer_count = count,
        .transports = transports.v,
        .transport_count = transports.count,
        .traffic = r->calls.traffic,
        .secret_source = r->calls.secret_source,
        .declared_ended =
            defaults_containerizer_name(roles_text_flag(f, "declare_ended")),
        .secrets_dir = roles_text_flag(f, "secrets_dir"),
        .volume_retention_ms = mu_flags_duration_ms(f, "volume_retention"),
        .keep_user = !mu_flags_bool(f, "switch_user"),
        .docker_grace_ms =
            mu_flags_duration_ms(f, mu_flags_is_set(f, "docker_stop_timeout")
                                        ? "docker_stop_timeout"
                                        : "executor_shutdown_grace_period"),
        .tokens = executor_tokens_functions(r->executor_tokens),
        .machine = &machine,
        .shutdown = on_shutdown,
        .failed = roles_fail,
        .arg = r,
    };
    r->drivers.agent = agent_driver_create(&cfg);
    mu_pairs_release(&environment);
    static const struct plug_containerizers_calls containerizers = {
        sizeof(containerizers), agent_driver_containerizer_at};
    rc = rt_host_offer(r->host, PLUG_CONTAINERIZERS_INTERFACE, &containerizers,
                       r->drivers.agent, err);
    if (rc < 0) {
        return rc;
    }
    return rt_host_offer(r->host, MU_LOCAL_VOLUMES_INTERFACE, &local_volumes_calls,
                         agent_driver_local_volumes(r->drivers.agent), err);
}
