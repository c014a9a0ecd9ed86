/* Connects an app scheduler whose process has no master to a remote master. The remote
 * master can be any master that speaks the dialect of a plugin, such as Mesos' v1 API.
 *
 * Events become the messages of domain/message.h, and messages become calls.
 * link_client.h finds the leading master, keeps the stream open and sends the calls in
 * order. This module adds what is special about Mesos: each call carries the id of the
 * framework, and a master counts as dead after five missed heartbeats. Loop thread. */
#ifndef MU_REMOTE_SCHEDULER_CLIENT_H
#define MU_REMOTE_SCHEDULER_CLIENT_H

#include <muster/locked/master.h>

struct scheduler_client;

struct scheduler_client_events {
    /* A new link is ready. The receiver must send SUBSCRIBE, now or later. */
    void (*up)(void *arg);
    void (*down)(void *arg);
    void (*message)(void *arg, const struct mu_msg *msg); /* valid during the call */
};

struct scheduler_client *
scheduler_client_create(const struct mu_host *host,
                        const struct mu_scheduler_dialect *wire,
                        const struct scheduler_client_events *events,
                        void *arg);
/* Connect to this master, or to the leader that it names. host_port is like
 * "10.0.0.1:5050". */
void scheduler_client_set_master(struct scheduler_client *c, const char *host_port);
/* Try the masters of a list, "host:port,host:port,...", until one of them works. */
void scheduler_client_try_masters(struct scheduler_client *c, const char *list);
/* Close the connection, and do not connect again. */
void scheduler_client_leave(struct scheduler_client *c);
/* Send a message as a call. Message types for which Mesos has no call are ignored. */
void scheduler_client_send(struct scheduler_client *c, const struct mu_msg *msg);
void scheduler_client_stop(struct scheduler_client *c, mu_cb cb, void *arg);
void scheduler_client_destroy(struct scheduler_client *c);

#endif
