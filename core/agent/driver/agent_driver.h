/* Connects the agent's state machine (core/agent/machine) to the outside world. The
 * driver keeps the journal at <work_dir>/meta/agent.journal, prepares sandboxes, runs
 * checks, and holds the link to the master. A new task goes to the first containerizer
 * that can run it. Use this module only on the event loop's thread. */
#ifndef MU_AGENT_DRIVER_AGENT_DRIVER_H
#define MU_AGENT_DRIVER_AGENT_DRIVER_H

#include <muster/kind/api.h>

#include "agent/driver/agent_containerizer.h"
#include "agent/machine/agent.h"
#include "interfaces/containerizers.h"

/* The abilities of this driver. The agent reports them to the master. An agent with a
 * secrets_dir also has MU_CAN_SECRETS, and an agent with a volume driver has
 * MU_CAN_ATTACH. An agent with a volume_retention_ms has MU_CAN_KEEP. The transports
 * add their own abilities. MU_CAN_USAGE and MU_CAN_PREPARE need their extensions. */
#define AGENT_ABILITIES                                                                  \
    ((uint32_t)(MU_CAN_CHECK | MU_CAN_LIMIT | MU_CAN_PROGRESS | MU_CAN_CHANNEL |         \
                MU_CAN_USAGE | MU_CAN_GROUP | MU_CAN_RESERVE | MU_CAN_DRAIN |            \
                MU_CAN_RESIZE | MU_CAN_NETWORK | MU_CAN_RESTORE | MU_CAN_FILES |         \
                MU_CAN_SHARE | MU_CAN_TERMINAL | MU_CAN_WRITE_FILES | MU_CAN_PREPARE |   \
                MU_CAN_LEND))

struct agent_driver;
struct http_server;
struct keeper;

struct agent_driver_config {
    const struct mu_host *host;
    struct http_server *http; /* serves the channels to the master */
    const struct agent_containerizer *containerizers; /* copied; the first has priority */
    size_t containerizer_count;
    const struct mu_executor_transport *transports; /* copied */
    size_t transport_count;
    const struct mu_traffic_host *traffic;        /* NULL: none; borrowed */
    const struct mu_secret_source *secret_source; /* likewise */
    /* The tasks of the containerizer with this name have ended, if it is not loaded.
     * NULL: none. Borrowed for the process's life. */
    const char *declared_ended;
    const char *secrets_dir;      /* NULL: none; borrowed for the process's life */
    uint64_t volume_retention_ms; /* domain/kept.h; 0: keep nothing */
    bool keep_user;               /* ignore the user that a task names */
    /* How long a Docker task may take to stop if it sets no time of its own. */
    uint64_t docker_grace_ms;
    struct executor_tokens tokens;                 /* for the transports */
    const struct agent_config *machine;            /* its work_dir is absolute */
    void (*shutdown)(void *arg, const char *text); /* AGENT_FX_SHUTDOWN */
    void (*failed)(void *arg, const char *text);
    void *arg;
};

struct agent_driver *agent_driver_create(const struct agent_driver_config *cfg);
/* Open and replay the journal, then let the containerizers find the containers that still
 * run. Errors: the work_dir cannot be used, another process uses it, or the journal is
 * damaged. */
int agent_driver_start(struct agent_driver *r, struct mu_error *err);
struct keeper *agent_driver_keeper(const struct agent_driver *r); /* disk/keeper.h */
struct local_volumes *agent_driver_local_volumes(struct agent_driver *r);
/* See measure() in <muster/kind/api.h>. r may be NULL. */
bool agent_driver_measure(struct agent_driver *r, mu_cb cb, void *arg);
/* Name the leading master. host_port is NULL if none is known. */
void agent_driver_set_master(struct agent_driver *r, const char *host_port);
/* Use a fixed list of masters, "host:port,host:port,...". Call this only once, and do not
 * also call agent_driver_set_master(). See link/fixed_masters.h. */
void agent_driver_set_masters(struct agent_driver *r, const char *masters);
/* The agent stops its tasks, then cfg->shutdown is called. It leaves the cluster if it
 * retires. Otherwise its host shuts down. */
void agent_driver_end_tasks(struct agent_driver *r, bool retires);
/* Stop this driver, after agent_driver_end_programs(). The containers keep running, so
 * that the next start can take them over. */
void agent_driver_stop(struct agent_driver *r, mu_cb cb, void *arg);
/* Call this after the containerizers and the host have stopped. Until then, their answers
 * may still arrive. */
void agent_driver_destroy(struct agent_driver *r);
/* See `exec` of struct mu_core. */
MU_NODISCARD int agent_driver_exec(struct agent_driver *r,
                                   const char *task_id,
                                   const struct mu_exec_spec *spec,
                                   const struct mu_exec_events *events,
                                   void *arg,
                                   struct mu_exec_call **out,
                                   struct mu_error *err);
/* Call this before the api plugins and the extensions stop. See exec_calls_stop(),
 * launches_lose_resolver() and attacher_stop(). r may be NULL. */
void agent_driver_end_programs(struct agent_driver *r);
int agent_driver_query(
    struct agent_driver *r, uint32_t type, const char *key, mu_row_cb cb, void *arg);
void agent_driver_metrics(struct agent_driver *r, mu_metric_cb cb, void *arg);
/* `at` of interfaces/containerizers.h. */
bool agent_driver_containerizer_at(void *driver,
                                   size_t index,
                                   struct plug_containerizer *out);

#endif
