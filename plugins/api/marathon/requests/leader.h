/* Finds out which master leads, and whether this process can answer requests. */
#ifndef MRT_LEADER_H
#define MRT_LEADER_H

#include "marathon.h"

/* Return 0 if this process can answer requests that need the app scheduler.
 * MU_E_NOT_LEADER: another master leads, or there is no leader. MU_E_UNAVAILABLE: this
 * process leads, but still loads its state. MU_E_UNSUPPORTED: this process runs no app
 * scheduler. */
int mrt_refresh_leadership(struct mrt *m);
/* `code` is the result of mrt_refresh_leadership(). Return it, or 0 if the leader has
 * loaded enough for this request already. The leader then loads that part first. A
 * request that needs the jobs gets MU_E_UNAVAILABLE until they are loaded. */
int mrt_readiness_for(const struct mrt_request *rq, int code);
/* The leading master, as far as this process knows. */
struct mrt_leader {
    /* "host:port" of the leader's Marathon API, with the host's name if that is known.
     * Answers to clients contain this address. If `target` is empty, `name` is the
     * address of the leader's Mesos API instead. `name` is "" if there is no leader. */
    char name[MRT_NAME_MAX + 16];
    /* "host:port" for connections from this process, by IP address where that is known.
     * "" if the leader has no Marathon API, because it is a master of another system,
     * such as Mesos. */
    char target[MRT_NAME_MAX + 16];
    bool is_self;
};
/* Fill *out. Returns true if there is a leader with a Marathon API. */
bool mrt_find_leader(struct mrt *m, struct mrt_leader *out);
/* The registry stores the leader's state. If it is waiting for something, write the
 * reason to `out`. Writes nothing if the registry reports no reason. */
void mrt_registry_why(struct mrt *m, struct mu_buf *out);

#endif
