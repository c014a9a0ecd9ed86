/* Fast failover (core/election/README.md). Each standby master keeps a stream
 * open to the leading master, to notice at once when the leader's process ends. This
 * module has both ends of the stream.
 *
 * The server: every master answers GET /api/v1/leader-watch on the configured listener,
 * whether it leads or not. The header Muster-Master-Id names the master, and a newline
 * follows every second. The stream ends when the process ends, not when a leadership
 * ends.
 *
 * The client: leader_watch_set names the master to watch. There are two proofs that the
 * leader's process has ended while its host still runs. The first proof is that the
 * leader closed the stream and its host refuses a new connection. The second proof is
 * that another master answers at the leader's address. After a proof, `depose` is called.
 *
 * A timeout, a reset or an unreachable host proves nothing, because a firewall can cause
 * it. A refused connection also proves nothing if the previous stream went silent or was
 * reset. In these cases the client tries again, after growing pauses. If the client has
 * never reached the leader, no failure is a proof, because the address may be wrong. Use
 * this module only on the event loop's thread. */
#ifndef MU_ELECTION_DRIVER_LEADER_WATCH_H
#define MU_ELECTION_DRIVER_LEADER_WATCH_H

#include <muster/host.h>
#include <muster/kind/election.h>

struct leader_watch;

struct leader_watch_config {
    const struct mu_host *host;
    const char *listener; /* where the stream is served, such as "master" */
    const char *self_id;  /* copied */
    /* Called when the process of this member has ended. proof is a phrase that says how
     * this is known. If this callback is NULL, no master is watched. */
    int (*depose)(void *arg,
                  const struct mu_member *member,
                  const char *proof,
                  struct mu_error *err);
    void *arg;
    uint64_t silence_ms; /* after this time without a byte, connect again; 0: 5000 */
    uint64_t answer_ms;  /* limit for the headers of the answer; 0: 2000 */
    uint64_t again_ms;   /* pause between a proof and the next request; 0: 1000 */
};

struct leader_watch *leader_watch_create(const struct leader_watch_config *cfg);
/* Begin to serve the stream. */
MU_NODISCARD int leader_watch_start(struct leader_watch *w, struct mu_error *err);
/* Watch the master `leader`, or stop watching if it is NULL. leader is copied. Naming the
 * same master again changes nothing. */
void leader_watch_set(struct leader_watch *w, const struct mu_member *leader);
/* "idle", "asking", "open" (the leader is watched), "paused", "deposed". */
const char *leader_watch_state(const struct leader_watch *w);
/* Stop watching; cb runs from the loop. The served streams stay open until the process
 * ends, because their end tells the standbys that this process has gone. */
void leader_watch_stop(struct leader_watch *w, mu_cb cb, void *arg);
/* Call this after the stop. It ends the streams that are still served. Accepts NULL. */
void leader_watch_destroy(struct leader_watch *w);

#endif
