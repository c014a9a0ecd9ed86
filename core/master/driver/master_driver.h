/* Connects the master's state machine (core/master/machine) to the election, the registry
 * store "master", the links to agents, and the app scheduler in this process. Use this
 * module only on the event loop's thread. A "step" is one call of the machine, which
 * handles one event. */
#ifndef MU_MASTER_DRIVER_MASTER_DRIVER_H
#define MU_MASTER_DRIVER_MASTER_DRIVER_H

#include <muster/kind/api.h>
#include <muster/kind/election.h>
#include <muster/kind/registry.h>

#include "master/driver/pending_orders.h"
#include "master/machine/master.h"

struct http_server;
struct master_driver;
struct v0_settings;

struct master_driver_config {
    const struct mu_host *host;
    struct http_server *http;
    const struct mu_election_ops *election;
    void *election_instance;
    const struct mu_registry_ops *registry;
    void *registry_instance;
    const struct master_config *machine;
    const struct mu_member *self; /* borrowed */
    const struct v0_settings *v0; /* copied */
    /* The following callbacks tell the app scheduler and the agent of this process which
     * master leads. */
    /* This master was elected. The driver loads the registry without a further call. */
    void (*leading)(void *arg, uint64_t epoch);
    /* This master does not lead any more. Drop all state of the leadership at once. */
    void (*standing_by)(void *arg);
    void (*leader)(void *arg, const struct mu_member *leader); /* NULL: none */
    /* The registry is loaded: the master now accepts frameworks and agents. */
    void (*open)(void *arg);
    /* The receiver may take ownership of the content of msg. */
    void (*to_scheduler)(void *arg, struct mu_msg *msg);
    void (*scheduler_closed)(void *arg);
    /* This process cannot work as a master. */
    void (*failed)(void *arg, const char *text);
    void *arg;
};

struct master_driver *master_driver_create(const struct master_driver_config *cfg);
int master_driver_start(struct master_driver *r, struct mu_error *err);
/* Step down at once if the lease is over. Call this before a request is answered, so that
 * a master whose lease is over answers as a standby. Never call it inside a step. */
void master_driver_check_lease(struct master_driver *r);
/* True if this master certainly leads at this moment. */
bool master_driver_may_act(const struct master_driver *r);
/* Return true if this master leads and has loaded the registry. If not, answer the
 * exchange as Mesos does: a standby redirects the client to the leader. */
bool master_driver_gate(const struct master_driver *r,
                        struct mu_http_exchange *x,
                        const struct mu_http_request *req);
/* Give up the leadership, then stand for election again. */
void master_driver_abdicate(struct master_driver *r);
/* msg is copied. */
void master_driver_from_scheduler(struct master_driver *r, const struct mu_msg *msg);
/* Ask for a change on behalf of an operator. cb runs once: during this call, or later. If
 * this master does not lead, the status is MU_E_UNAVAILABLE. The order is copied. */
void master_driver_order(struct master_driver *r,
                         const struct mu_order *order,
                         order_answer_cb cb,
                         void *arg);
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
/* For the warden (backup/warden.h). */
struct registry_store *master_driver_store(const struct master_driver *r);
/* The machine, for reading. */
const struct master *master_driver_machine(const struct master_driver *r);
/* Call on_news for each change of the cluster from now on. Pass NULL as on_news to stop
 * the calls. on_news runs inside a step, so it may query this driver but must not change
 * anything. `news` is valid during the call. It is NULL if this master has lost the
 * leadership. */
void master_driver_listen(struct master_driver *r,
                          void (*on_news)(void *arg, const struct master_news *news),
                          void *arg);
/* See master_offer_resources(). The result is valid until this thread's next step. */
const struct mu_resources *master_driver_offer_resources(const struct master_driver *r,
                                                         const char *id);
/* See master_operations_each(). */
void master_driver_operations(const struct master_driver *r,
                              master_operation_cb cb,
                              void *arg);
/* See master_inverse_statuses(). */
void master_driver_inverse_statuses(const struct master_driver *r,
                                    master_inverse_status_cb cb,
                                    void *arg);
/* Return the settings that operators have made, or NULL if this master does not lead. The
 * result is valid until the next step. */
const struct master_settings *master_driver_settings(const struct master_driver *r);
void master_driver_metrics(struct master_driver *r,
                           void (*cb)(void *arg, const char *name, double value),
                           void *arg);
/* Append the reason why a load balancer should not send requests here. Append nothing if
 * this master leads and has loaded the registry, or if it is a standby that knows the
 * leader. */
void master_driver_unwell(const struct master_driver *r, struct mu_buf *out);

#endif
