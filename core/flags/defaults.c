/* See defaults.h. */
#include "flags/defaults.h"

#include <string.h>

#include "zk/zk_url.h"

const struct plugin_defaults plugin_defaults = {
    .service = {.flag = "zk",
                .form = "zk://HOST:PORT,.../PATH",
                .is_url = zk_url_is,
                .normalise = zk_url_normalise,
                .hide_secret = zk_url_hide_secret,
                .election = "zk",
                .registry = "zk"},
    .lone_election = "in_memory",
    .memory_registry = "in_memory",
    .disk_registry = "replicated_log",
    .disk_registry_alias = "log_storage", /* Mesos accepts both names */
    .peers_flag = "log_peers",
    .native = "mesos",
    .native_alias = "native",
    .placed = {{"replicated_log", "work_dir"}, {"zk", "zk"}},
};

const char *defaults_registry_name(const char *given)
{
    bool is_alias = strcmp(given, plugin_defaults.disk_registry_alias) == 0;
    return is_alias ? plugin_defaults.disk_registry : given;
}

const char *defaults_containerizer_name(const char *given)
{
    bool is_alias = given != NULL && strcmp(given, plugin_defaults.native_alias) == 0;
    return is_alias ? plugin_defaults.native : given;
}
