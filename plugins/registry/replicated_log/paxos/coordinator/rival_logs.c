/* See rival_logs.h. */
#include "rival_logs.h"

#include <string.h>

#include "../messages/peer_status.h"

/* Return true if another replica now answers at this peer's address. This means that the
 * master's directory was emptied, and the peer will not come back. */
static bool is_gone(const struct paxos *p, const struct paxos_peer *peer)
{
    for (size_t i = 0; i < p->peer_count; i++) {
        const struct paxos_peer *other = &p->peers[i];
        if (!peer->up && other->up && strcmp(other->address, peer->address) == 0) {
            return true;
        }
    }
    return false;
}

/* Return a peer that has a different log than this replica. NULL: none was seen. */
static const struct paxos_peer *with_other_log(const struct paxos *p)
{
    for (size_t i = 0; i < p->peer_count; i++) {
        const struct paxos_peer *peer = &p->peers[i];
        bool has_one =
            peer->is_foreign || (peer->set.log != 0 && peer->set.log != p->members.log &&
                                 peer->status != PAXOS_STARTING);
        if (has_one && !is_gone(p, peer)) {
            return peer;
        }
    }
    return NULL;
}

/* Count the masters that have reported which log they have, including this one. Set
 * *is_asked if a connected master has not answered yet but may do so soon. */
static size_t count_heard(const struct paxos *p, bool *is_asked)
{
    size_t heard = 1;
    *is_asked = false;
    for (size_t i = 0; i < p->peer_count; i++) {
        const struct paxos_peer *peer = &p->peers[i];
        heard += peer->heard_ms != 0 && !is_gone(p, peer);
        *is_asked = *is_asked || (peer->up && peer->heard_ms == 0 &&
                                  p->now_ms - peer->since_ms < PAXOS_AWAY_MS);
    }
    return heard;
}

/* The operator restarts the masters with the new --quorum one after the other. The master
 * with the log that the operator wants to keep may be restarting, and that restart may
 * have caused this election. So this master waits up to PAXOS_AWAY_MS for masters that
 * have not reported their log. This time counts from the election (co.since_ms), not from
 * the start of this master. */
bool rival_logs_allow_leading(struct paxos *p)
{
    bool is_asked;
    if (p->quorum == 1 || p->members.quorum > 1) {
        return true;
    }
    if (with_other_log(p) != NULL) {
        return false;
    }
    /* A master without a seat has never begun a log. */
    uint32_t all = p->seats != NULL ? p->seats->voters : 2 * p->quorum - 1;
    if (count_heard(p, &is_asked) >= all ||
        (!is_asked && p->now_ms - p->co.since_ms >= PAXOS_AWAY_MS)) {
        return true; /* do not wait for masters that are silent for PAXOS_AWAY_MS */
    }
    if (p->now_ms - p->asked_status_ms >= PAXOS_RESEND_MS / 2) {
        peer_status_ask(p);
    }
    return false;
}

void rival_logs_explain(const struct paxos *p, struct mu_buf *out)
{
    const struct paxos_peer *other = with_other_log(p);
    if (other != NULL) {
        mu_buf_printf(out,
                      "%s has a different log from this master: both were alone, with "
                      "--quorum=1. Stop the one whose log is not needed, empty its "
                      "directory replicated_log, and start it again",
                      other->address);
    } else {
        mu_buf_puts(out, "this master was alone, with --quorum=1: it asks the others "
                         "whether they have a log, too");
    }
}
