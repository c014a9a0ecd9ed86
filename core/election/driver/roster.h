/* Keeps a list of all masters of the cluster, so that operators see at once when one is
 * missing. The election reports the masters that stand for election. The roster remembers
 * the masters that have left the election, and shows such a master as away until one of
 * these things happens:
 *
 * - A master at the same address comes back.
 * - A master at a new address joins. It replaces the master that was away the longest.
 * - The cluster keeps a list of its masters (interfaces/seats.h), and has removed this
 * one.
 * - ROSTER_AWAY_MAX_MS have passed. Then the master was probably removed on purpose.
 *
 * Nothing is stored, so a process only remembers masters that it has seen. An election
 * plugin need not report members. With such a plugin, the roster
 * lists only this master and the leader. Use this module only on the event loop's
 * thread. */
#ifndef MU_ELECTION_DRIVER_ROSTER_H
#define MU_ELECTION_DRIVER_ROSTER_H

#include <muster/host.h>
#include <muster/kind/api.h>

/* Three days, so that a master that fails before a weekend is still shown after it. */
#define ROSTER_AWAY_MAX_MS (UINT64_C(3) * 24 * 3600 * 1000)

struct roster;

struct roster *roster_create(const struct mu_host *host, const struct mu_member *self);
/* Call this after the election plugin has started. */
MU_NODISCARD int roster_start(struct roster *r,
                              const struct mu_election_ops *ops,
                              void *election,
                              struct mu_error *err);
/* Call cb with a struct mu_member_row for each master: first the leader, then the others
 * by name. `leader` is NULL if no leader is known. Return the number of rows. */
int roster_query(struct roster *r,
                 const struct mu_member *leader,
                 mu_row_cb cb,
                 void *arg);
/* Is a master with this hostname present? */
bool roster_has_host(const struct roster *r, const char *hostname);
/* Call cb for two metrics: how many masters are present, and how many are away. */
void roster_metrics(struct roster *r, mu_metric_cb cb, void *arg);
/* Call this after the election plugin has stopped. r may be NULL. */
void roster_destroy(struct roster *r);

#endif
