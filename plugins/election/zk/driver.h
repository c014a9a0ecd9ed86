/* Connects the state machine of the election (machine.h) with the core and with a
 * ZooKeeper session (lib/zk).
 *
 * The driver queues each call from the core, and passes it to the machine in the next
 * iteration of the event loop. So the core never gets an event while it is calling this
 * plugin, and the core may call this plugin from an event callback. Calls of depose,
 * depose_marked, change_mark and lease_ms are not queued. All functions run on the loop
 * thread. */
#ifndef ZKE_DRIVER_H
#define ZKE_DRIVER_H

#include <muster/kind/election.h>
#include <muster/problems.h>

#include "interfaces/host_probes.h"
#include "zk/session.h"

struct zke;

/* The functions that the core calls. Their argument `instance` is a struct zke. */
extern const struct mu_election_ops zke_ops;
extern const struct mu_problem_calls zke_problems;
extern const struct plug_host_probe_calls zke_host_probes;

/* Takes the ownership of url. */
struct zke *
zke_driver_create(const struct mu_host *host, struct zks_url url, uint64_t timeout_ms);
/* Show the leader below this path, too (marathon_leader.h). Call this before start. */
int zke_driver_show_as_marathon(struct zke *e, const char *path, struct mu_error *err);
void zke_driver_start(struct zke *e);
void zke_driver_stop(struct zke *e, mu_cb stopped_cb, void *arg);
void zke_driver_destroy(struct zke *e);

#endif
