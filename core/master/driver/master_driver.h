/* Connects the master's state machine (core/master/machine) to the election, the registry
 * store "master", the links to agents, and the transports for frameworks
 * (<muster/locked/master.h>). Use this module only on the event loop's thread. A "step"
 * is one call of the machine, which handles one event. */
#ifndef MU_MASTER_DRIVER_MASTER_DRIVER_H
#define MU_MASTER_DRIVER_MASTER_DRIVER_H

#include <muster/kind/api.h>
#include <muster/kind/election.h>
#include <muster/kind/registry.h>

#include "master/machine/master.h"

struct http_server;
struct master_driver;

struct master_driver_config {
    const struct mu_host *host;
    struct http_server *http;
    const struct mu_election_ops *election;
    void *election_instance;
    const struct mu_registry_ops *registry;
    void *registry_instance;
    const struct master_config *machine;
    const struct mu_member *self;                              /* borrowed */
    const struct mu_locked_core *core;                         /* for the transports */
    void (*leader)(void *arg, const struct mu_member *leader); /* NULL: none */
    /* Whether this master can serve an agent of the registry. If not, it never leads, and
     * the callback stops the process. May be NULL. */
    bool (*can_serve)(void *arg, const struct mu_agent_info *agent);
    /* This process cannot work as a master. */
    void (*failed)(void *arg, const char *text);
    void *arg;
};

struct master_driver *master_driver_create(const struct master_driver_config *cfg);
/* Create a transport of this plugin instance. Call this before the start. */
void master_driver_add(struct master_driver *r,
                       const struct mu_framework_transport *ops,
                       void *instance);

/* The link of a framework that runs in this process. The master does not check the
 * permissions of such a framework. */
struct own_link;
struct own_link_events {
    /* This master was elected, and begins to load the registry. */
    void (*lead)(void *arg, uint64_t epoch);
    /* This master does not lead any more. Drop all state of the leadership at once. */
    void (*follow)(void *arg);
    /* After each `true`, the framework sends SUBSCRIBE. */
    void (*connected)(void *arg, bool is_connected);
    /* The receiver may take the content of msg. */
    void (*receive)(void *arg, struct mu_msg *msg);
};
/* Call this before the start. The driver owns the link, and borrows `events`. */
struct own_link *master_driver_add_own(struct master_driver *r,
                                       const struct own_link_events *events,
                                       void *arg);
/* msg is copied, and waits for the next iteration of the loop. */
void own_link_send(struct own_link *l, const struct mu_msg *msg);
/* Call this after each slice in which the framework loads tasks. Large reports of agents
 * wait meanwhile, because a framework that subscribes later must ask for all of them. */
void own_link_note_loading(struct own_link *l, bool has_more);

int master_driver_start(struct master_driver *r, struct mu_error *err);
/* This master in the election. The driver owns it. */
struct candidate *master_driver_candidate(const struct master_driver *r);
/* Tell the transports that the credentials or rules have changed. arg is the driver. */
void master_driver_access_changed(void *arg);
/* Stop serving, and ask the election to remove this master. This begins a stop, so that
 * another master can be elected while this process ends. A second call does nothing. */
void master_driver_resign(struct master_driver *r);
/* Finish the stop. cb runs when the election has removed this master, or has taken too
 * long, and the store is closed. */
void master_driver_stop(struct master_driver *r, mu_cb cb, void *arg);
void master_driver_destroy(struct master_driver *r);
/* See agent_connect() in <muster/kind/api.h>. */
int master_driver_agent_connect(struct master_driver *r,
                                const char *agent_id,
                                const struct mu_stream_events *events,
                                void *arg,
                                struct mu_stream **out,
                                struct mu_error *err);
int master_driver_query(
    struct master_driver *r, uint32_t type, const char *key, mu_row_cb cb, void *arg);
/* See <muster/traffic.h>. */
bool master_driver_replay(struct master_driver *r,
                          const struct mu_task_watcher *w,
                          struct mu_report_place *place);
void master_driver_hold_kill(struct master_driver *r,
                             const struct mu_task_watcher *w,
                             const char *framework_id,
                             const char *task_id,
                             const char *waiting_for);
/* For the warden (store/warden.h). */
struct registry_store *master_driver_store(const struct master_driver *r);
/* The machine, for reading. */
const struct master *master_driver_machine(const struct master_driver *r);
void master_driver_metrics(struct master_driver *r, mu_metric_cb cb, void *arg);
/* Append the reason why a load balancer should not send requests here. Append nothing if
 * this master leads and has loaded the registry, or if it is a standby that knows the
 * leader. */
void master_driver_unwell(const struct master_driver *r, struct mu_buf *out);
/* Why the registry could not be reached within the last minute, or NULL. */
const char *master_driver_registry_error(const struct master_driver *r);

#endif
