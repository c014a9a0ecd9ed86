/* The roles of this process (master, frameworks, agent), and struct runtime, which
 * contains everything that they share. process.c fills struct runtime and calls the
 * functions below.
 *
 * At the start, process.c creates the loop and the host, calls `create` of each plugin,
 * opens the HTTP listeners and calls roles_start. Before the plugins start, roles_start
 * calls their methods `listen` and `attach`, to pass them their callbacks and the core's
 * functions. roles_start then starts everything in this order: containerizers,
 * registries, frameworks, elections, the roles, the extensions, the api plugins.
 * roles_stop stops the api plugins, the extensions and then the roles. process.c stops
 * the remaining plugins and calls roles_destroy. Loop thread. */
#ifndef MU_PROCESS_ROLES_H
#define MU_PROCESS_ROLES_H

#include <muster/kind/api.h>
#include <muster/plugin.h>

#include "flags/options.h"

struct access_gate;
struct flags;
struct http_server;
struct rt_host;
struct roles; /* the roles, defined in role_set.h */

struct runtime_plugin {
    const struct mu_plugin *plugin; /* plugin->ops are the methods of its kind */
    void *instance;
    const struct mu_host *host; /* the table that `create` got */
    const char *flag;           /* this and is_default: as in struct plugin_choice */
    bool is_default, is_started, is_stopping;
};

#define RUNTIME_EXTENSIONS_MAX 64
#define RUNTIME_PLUGINS_MAX (3 * OPTIONS_PLUGINS_MAX + 5 + RUNTIME_EXTENSIONS_MAX)

struct runtime {
    struct uv_loop_s *loop;
    struct rt_host *services;
    const struct mu_host *host; /* for the core itself */
    struct http_server *http;
    struct access_gate *gate;      /* NULL: no client has to sign in */
    const struct options *options; /* options->flags: the core's flags */
    struct flags *flags;           /* all flags, including those of the plugins */
    int64_t start_wall_ms;
    /* 0: this process does not listen there */
    uint16_t master_port, marathon_port, agent_port;
    /* Others reach Marathon's API here for as long as this process runs. It is the Mesos
     * port if a master has started without its Marathon port. 0: there is no such API. */
    uint16_t app_port;
    bool has_tls; /* marathon_port speaks TLS */

    /* One instance for each pair of kind and name, plus the instance for
     * master_election. */
    struct runtime_plugin plugins[RUNTIME_PLUGINS_MAX];
    size_t plugin_count;
    /* Pointers into `plugins`, in the order of the flags. NULL if options->plugins names
     * none. app_registry can be the same plugin as registry. */
    struct runtime_plugin *election, *registry, *app_registry;
    struct runtime_plugin *master_election; /* where `muster scheduler` finds masters */
    struct runtime_plugin *containerizers[OPTIONS_PLUGINS_MAX];
    struct runtime_plugin *frameworks[OPTIONS_PLUGINS_MAX];
    struct runtime_plugin *apis[OPTIONS_PLUGINS_MAX + 1];
    const struct mu_scheduler_dialect *dialect; /* for `muster scheduler` */

    struct loader *loader;
    struct roles *roles;
    struct backup_setup *backup; /* NULL: this process has no registry */
    /* Stop the process in an orderly way. The stop begins later, from the loop. An
     * exit_code of 0 means that the stop was requested, so the reason is logged as info.
     * Other codes are errors. Further calls can only raise the exit code. */
    void (*request_stop)(struct runtime *rt, int exit_code, const char *reason);
    /* listen() of struct mu_locked_core. */
    int (*listen)(const struct runtime *rt,
                  const char *listener,
                  const char *flag,
                  uint16_t port,
                  struct mu_error *err);
};

/* After an error, roles_stop ends the parts that have already started. */
MU_NODISCARD int roles_start(struct runtime *rt, uint32_t roles, struct mu_error *err);
/* For SIGUSR1 (the agent retires) and SIGUSR2: stop all tasks, then end the
 * process. Returns false if this process also runs a master, or runs no agent. */
bool roles_end_tasks(struct runtime *rt, bool retires);
/* Call this once, after roles_start. cb runs from the loop when all roles have ended. */
void roles_stop(struct runtime *rt, mu_cb cb, void *arg);
/* Free what roles_start has created, even if it has failed or was not called. Then
 * destroy the plugins, which must have stopped. */
void roles_destroy(struct runtime *rt);

#endif
