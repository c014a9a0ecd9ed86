/* Takes the place of master_driver.h in a process that runs only frameworks
 * (`muster scheduler`). Such processes elect a leader among themselves. The leader
 * connects each of its frameworks to the leading master of Muster or Mesos.
 *
 * Use this module only on the event loop's thread. */
#ifndef MU_REMOTE_REMOTE_MASTER_H
#define MU_REMOTE_REMOTE_MASTER_H

#include <muster/kind/api.h>
#include <muster/kind/election.h>

#include "domain/message.h"

struct mu_scheduler_dialect;
struct remote_master;

struct remote_master_config {
    const struct mu_host *host;
    const struct mu_scheduler_dialect *dialect;
    /* The election among the app schedulers. */
    const struct mu_election_ops *election;
    void *election_instance;
    const struct mu_member *self; /* copied */
    /* The election of the masters, and its URL. If master_election is NULL, `masters`
     * contains the addresses of the masters: "host:port,host:port,...". */
    const struct mu_election_ops *master_election;
    void *master_election_instance;
    const char *master_url, *masters; /* borrowed */
    void (*failed)(void *arg, const char *text);
    void *arg;
};

/* Call this before the election plugins start. */
struct remote_master *remote_master_create(const struct remote_master_config *cfg);

/* The link of one framework. See struct own_link in master_driver.h. */
struct remote_link;
struct remote_link_events {
    void (*lead)(void *arg, uint64_t epoch);
    void (*follow)(void *arg);
    void (*connected)(void *arg, bool is_connected);
    void (*receive)(void *arg, struct mu_msg *msg);
};
struct remote_link *remote_master_add_link(struct remote_master *r,
                                           const struct remote_link_events *events,
                                           void *arg);
void remote_link_send(struct remote_link *l, const struct mu_msg *msg);

/* Call this after the plugins have started. */
MU_NODISCARD int remote_master_start(struct remote_master *r, struct mu_error *err);

/* The following functions behave like the functions of the same name in
 * master_driver.h. */
struct candidate *remote_master_candidate(const struct remote_master *r);
void remote_master_resign(struct remote_master *r);
void remote_master_stop(struct remote_master *r, mu_cb cb, void *arg);
void remote_master_destroy(struct remote_master *r);
/* Answers MU_Q_MASTER, with the leader of the app schedulers. Returns 1. */
int remote_master_query(const struct remote_master *r, mu_row_cb cb, void *arg);
void remote_master_metrics(const struct remote_master *r, mu_metric_cb cb, void *arg);
void remote_master_unwell(const struct remote_master *r, struct mu_buf *out);

#endif
