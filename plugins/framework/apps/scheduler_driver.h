/* Connects the app scheduler's state machine (plugins/framework/apps/machine) to its
 * registry store, a timer, the master, and the API plugins. The master is either in this
 * process or behind remote_master.h.
 *
 * Commands and messages wait in a queue and are handled one after another from the loop,
 * so that no step runs inside another. Use this module only on the event loop's
 * thread. */
#ifndef MU_APPS_SCHEDULER_DRIVER_H
#define MU_APPS_SCHEDULER_DRIVER_H

#include <muster/kind/api.h>
#include <muster/kind/registry.h>

#include "domain/message.h"
#include "machine/scheduler.h"

struct mu_election_ops;
struct scheduler_driver;

struct scheduler_driver_config {
    const struct mu_host *host;
    const struct mu_registry_ops *registry;
    void *registry_instance;
    /* The election that gives the epochs, for registry_store_set_election(). */
    const struct mu_election_ops *election;
    void *election_instance;
    const struct scheduler_config *machine;
    /* Send a message to the master. msg is valid during the call. This is called from the
     * loop, never inside a call of scheduler_driver. */
    void (*send)(void *arg, const struct mu_msg *msg);
    void (*abdicate)(void *arg); /* can be called inside a step */
    /* True if this process certainly leads at this moment. The driver calls this before
     * it applies the effects of a step. If the result is false, the effects are dropped,
     * and `lost` is called after the step. The owner then has to call
     * scheduler_driver_follow. */
    bool (*may_act)(void *arg);
    void (*lost)(void *arg);
    /* The registry cannot be read, so this process cannot lead. */
    void (*failed)(void *arg, const char *text);
    void *arg;
};

struct scheduler_driver *
scheduler_driver_create(const struct scheduler_driver_config *cfg);
/* This process leads: load the apps. */
void scheduler_driver_lead(struct scheduler_driver *r, uint64_t epoch);
/* This process does not lead any more: forget everything. */
void scheduler_driver_follow(struct scheduler_driver *r);
/* The master has opened or closed the link to the scheduler. */
void scheduler_driver_connected(struct scheduler_driver *r, bool connected);
/* The driver takes ownership of the content of msg, and leaves msg zeroed. */
void scheduler_driver_receive(struct scheduler_driver *r, struct mu_msg *msg);
void scheduler_driver_stop(struct scheduler_driver *r, mu_cb cb, void *arg);
void scheduler_driver_destroy(struct scheduler_driver *r);
/* For the warden (backup/warden.h). */
struct registry_store *scheduler_driver_store(const struct scheduler_driver *r);

int scheduler_driver_submit(struct scheduler_driver *r,
                            const struct mu_command_request *cmd,
                            mu_command_cb cb,
                            void *arg,
                            struct mu_error *err);
int scheduler_driver_query(
    struct scheduler_driver *r, uint32_t type, const char *key, mu_row_cb cb, void *arg);
/* See scheduler_read_tasks(). */
int scheduler_driver_read_tasks(struct scheduler_driver *r,
                                const char *app_id,
                                struct scheduler_task_place *place,
                                size_t max,
                                mu_row_cb cb,
                                void *arg);
/* cb gets only events whose type is below event_count. */
struct mu_watch *scheduler_driver_watch(struct scheduler_driver *r,
                                        uint32_t event_count,
                                        mu_event_cb cb,
                                        void *arg);
void scheduler_driver_unwatch(struct mu_watch *w);
/* Append the reason why apps cannot be changed, for /health. Does nothing if `out` is not
 * empty. */
void scheduler_driver_unwell(const struct scheduler_driver *r, struct mu_buf *out);
void scheduler_driver_metrics(struct scheduler_driver *r,
                              void (*cb)(void *arg, const char *name, double value),
                              void *arg);

#endif
