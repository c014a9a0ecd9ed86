/* See version_check.h. */
#include "machine/commands/version_check.h"

#include <string.h>

#include "apps/app_executor.h"
#include "apps/app_ports.h"
#include "apps/task_files.h"
#include "base/alloc.h"
#include "containers/linux_info.h"
#include "containers/partners.h"
#include "domain/texts.h"
#include "interfaces/role_check.h"
#include "machine/machine.h"
#include "services/traffic/evidence.h"

static bool uses_secret_volumes(const struct mu_app *a)
{
    return a->secret_volumes.count > 0;
}

/* An older master passes the slash on, and an older agent then fails the task. */
static bool uses_source_with_slash(const struct mu_app *app)
{
    bool uses = false;
    for (size_t i = 0; !uses && i < app->secrets.count; i++) {
        uses = app->secrets.v[i].value[0] == '/';
    }
    return uses;
}

static bool uses_pull_config(const struct mu_app *a)
{
    return a->pull_secrets.count > 0;
}

static bool uses_other_protocols(const struct mu_app *a)
{
    return a->endpoint_protocols.count > 0;
}

static bool uses_pod_disks(const struct mu_app *a)
{
    return a->pod != NULL && a->disk_count > 0;
}

static bool uses_pod_linux_info(const struct mu_app *a)
{
    return a->pod != NULL && a->parameters.count > 0;
}

static bool uses_ipc_info(const struct mu_app *a)
{
    return a->container_type == MU_CONTAINER_MESOS &&
           mu_pairs_get(&a->parameters, PLUG_IPC_MODE) != NULL;
}

static bool uses_expose(const struct mu_app *a)
{
    return a->exposed_count > 0;
}

/* An older master refuses each later change of such an app. */
static bool uses_host_with_tcp(const struct mu_app *a)
{
    bool uses = false;
    for (size_t i = 0; !uses && i < a->exposed_count; i++) {
        const struct mu_exposed *e = &a->exposed[i];
        bool is_tcp = e->protocol != NULL && strcmp(e->protocol, "tcp") == 0;
        for (size_t k = 0; is_tcp && !uses && k < a->exposed_count; k++) {
            uses = a->exposed[k].host != NULL &&
                   plug_exposed_port(a, &a->exposed[k]) == plug_exposed_port(a, e);
        }
    }
    return uses;
}

static bool uses_udp_or_loopback(const struct mu_app *a)
{
    bool uses = a->loopback_ports.count > 0;
    for (size_t i = 0; !uses && i < a->exposed_count; i++) {
        uses = texts_equal(a->exposed[i].protocol, "udp");
    }
    return uses;
}

static bool uses_site_members(const struct mu_app *a)
{
    bool uses = a->exposed_options.count > 0;
    for (size_t i = 0; !uses && i < a->exposed_count; i++) {
        uses = texts_equal(a->exposed[i].protocol, "http2");
    }
    return uses;
}

static bool uses_files(const struct mu_app *a)
{
    return a->files.count > 0;
}

static bool uses_file_layout(const struct mu_app *a)
{
    return plug_files_have_layout(&a->files);
}

static bool uses_blob(const struct mu_app *a)
{
    return plug_files_have_blob(&a->files, NULL);
}

static bool uses_release(const struct mu_app *a)
{
    return a->release.is_set;
}

static bool uses_rollback_over_data(const struct mu_app *a)
{
    return a->rolls_back_over_data;
}

static bool uses_basic_auth(const struct mu_app *app)
{
    bool has = false;
    for (size_t i = 0; !has && i < app->exposed_count; i++) {
        has = plug_site_get(app, i, "basicAuth") != NULL;
    }
    return has;
}

static bool uses_jobs_before(const struct mu_app *a)
{
    return a->jobs_before.count > 0;
}

static bool uses_every_host(const struct mu_app *a)
{
    return a->every_host;
}

/* The other members of the network need this one. */
static bool uses_private_network(const struct mu_app *a)
{
    return a->is_private;
}

static bool uses_aliases(const struct mu_app *a)
{
    return a->aliases.count > 0;
}

static bool uses_anonymous_volumes(const struct mu_app *a)
{
    return a->anonymous_volumes.count > 0;
}

static bool uses_shared_networks(const struct mu_app *a)
{
    return a->shared_networks.count > 0;
}

static bool uses_direct_connections(const struct mu_app *a)
{
    return a->direct_peers || a->direct_clients;
}

static bool uses_lending(const struct mu_app *a)
{
    return a->holds_only || a->borrows.count > 0;
}

static bool uses_filling(const struct mu_app *a)
{
    return a->fills_volumes;
}

static bool uses_end_rules(const struct mu_app *a)
{
    return a->may_finish || a->may_end_at_start;
}

static bool uses_backup(const struct mu_app *a)
{
    return a->backup_json != NULL;
}

static bool uses_quick_failover(const struct mu_app *a)
{
    return a->quick_failover;
}

static bool uses_keeps_spread(const struct mu_app *a)
{
    return a->keeps_spread;
}

static bool uses_start_rules(const struct mu_app *a)
{
    return a->depends_on_count > 0 || a->has_max_restarts || a->reruns ||
           a->when_unhealthy != MU_UNHEALTHY_AS_MARATHON;
}

static bool uses_never_twice(const struct mu_app *a)
{
    return a->never_twice;
}

static bool uses_docker_stop(const struct mu_app *a)
{
    return a->docker_stop;
}

static const struct {
    bool (*is_used)(const struct mu_app *a);
    const char *since, *name, *path;
} young_features[] = {
    {uses_secret_volumes, "0.2.0", "secret volumes", "/"},
    {uses_pull_config, "0.2.0", "images with a pullConfig", "/"},
    {uses_source_with_slash, "0.2.0", "secrets whose source begins with '/'", "/secrets"},
    {uses_other_protocols, "0.2.0", "protocols other than tcp and udp", "/containers"},
    {uses_pod_disks, "0.2.0", "persistent volumes of pods", "/volumes"},
    {uses_pod_linux_info, "0.2.0", "pods with linuxInfo", "/linuxInfo"},
    {uses_ipc_info, "0.2.0", "apps with ipcInfo", "/container/linuxInfo/ipcInfo"},
    {plug_app_has_executor, "0.2.0", "apps with a custom executor", "/executor"},
    {uses_expose, "0.2.0", "definitions with 'expose'", "/expose"},
    {uses_host_with_tcp, "0.3.0", "a 'host' on a port with the protocol tcp", "/expose"},
    {uses_udp_or_loopback, "0.3.0", "public ports with UDP or 'loopback'", "/expose"},
    {uses_site_members, "0.3.0",
     "https, redirectFrom, stripPath, timeoutSeconds, allowFrom, proxyProtocol or http2",
     "/expose"},
    {plug_has_role_check, "0.4.0", "ports with a 'roleCheck'", "/expose"},
    {uses_basic_auth, "0.5.0", "domains with 'basicAuth'", "/expose"},
    {uses_files, "0.2.0", "definitions with 'files'", "/files"},
    {uses_blob, "0.5.0", "'files' with 'blob'", "/files"},
    {uses_file_layout, "0.4.0", "'files' with 'folder', 'link' or 'owner'", "/files"},
    {uses_release, "0.2.0", "definitions with 'release'", "/release"},
    {uses_jobs_before, "0.2.0", "releases with 'before'", "/release/before"},
    {plug_has_traffic_rule, "0.3.0", "releases with 'traffic'", "/release/traffic"},
    {uses_every_host, "0.2.0", "definitions with 'everyHost'", "/everyHost"},
    {uses_private_network, "0.3.0", "definitions in the private network", "/networks"},
    {uses_lending, "0.3.0", "definitions with 'holdsOnly' or 'borrows'", "/"},
    {uses_filling, "0.3.0", "definitions with 'fillVolumes'", "/fillVolumes"},
    {uses_end_rules, "0.3.0", "definitions with 'mayFinish' or 'mayEndAtStart'", "/"},
    {uses_aliases, "0.3.0", "definitions with 'aliases'", "/aliases"},
    {uses_backup, "0.3.0", "definitions with 'backup'", "/backup"},
    {uses_shared_networks, "0.4.0", "definitions with 'sharedNetworks'",
     "/sharedNetworks"},
    {uses_direct_connections, "0.4.0",
     "definitions with 'directPeers' or 'directClients'", "/"},
    {uses_quick_failover, "0.4.0", "definitions with 'quickFailover'", "/quickFailover"},
    {uses_keeps_spread, "0.4.0", "definitions with 'keepSpread'", "/keepSpread"},
    {uses_start_rules, "0.4.0",
     "definitions with 'dependsOn', 'whenUnhealthy', 'maxRestarts' or 'rerun'", "/"},
    {uses_never_twice, "0.4.0", "definitions with 'neverTwice'", "/neverTwice"},
    {uses_rollback_over_data, "0.5.0", "definitions with 'release.overData'",
     "/release/overData"},
    {uses_anonymous_volumes, "0.5.0", "definitions with 'anonymousVolumes'",
     "/anonymousVolumes"},
    {uses_docker_stop, "0.4.0", "definitions with 'dockerStop'", "/dockerStop"},
    {plug_has_own_options, "0.4.0",
     "hooks, shared namespaces, unset-env, open-stdin or a private task's mac-address",
     "/container/docker/parameters"},
};

int version_check(const struct scheduler *s,
                  const char *since,
                  const char *feature,
                  const char *path,
                  struct outcome *o)
{
    const struct oldest_master *m = &s->commands.oldest;
    if (m->version[0] == '\0' || strverscmp(m->version, since) >= 0) {
        return 0;
    }
    o->path = path;
    return mu_fail(&o->err, MU_E_INVALID,
                   "The master %s has version %s, which cannot keep %s. Upgrade all "
                   "masters to version %s or later first.",
                   m->name, m->version, feature, since);
}

int version_check_app(const struct scheduler *s,
                      const struct mu_app *old,
                      const struct mu_app *app,
                      struct outcome *o)
{
    int rc = 0;
    for (size_t i = 0; i < MU_COUNT_OF(young_features) && rc == 0; i++) {
        if (young_features[i].is_used(app) &&
            (old == NULL || !young_features[i].is_used(old))) {
            rc = version_check(s, young_features[i].since, young_features[i].name,
                               young_features[i].path, o);
        }
    }
    for (size_t i = 0; i < app->field_count && rc == 0; i++) {
        const char *name = app->fields[i].name;
        if (old == NULL || mu_app_get_field(old, name) == NULL) {
            mu_auto_free char *feature = mu_xasprintf("definitions with '%s'", name);
            rc = version_check(s, "0.4.0", feature, "/", o);
        }
    }
    return rc;
}
