/* Makes a new log from one replica, after a majority of the members is lost for good.
 * This breaks the promise of Paxos, because values that only the others have accepted are
 * lost. So only an operator may ask for it. plugins/registry/replicated_log/README.md, "A
 * lost majority", has the reasons for each rule. The code does no I/O. */
#ifndef PAXOS_SALVAGE_H
#define PAXOS_SALVAGE_H

#include "../paxos.h"

/* The new log refuses all epochs up to this far above the old ones. Each election among
 * the servers of ZooKeeper adds 2^32 to the epochs of the lost masters. */
#define PAXOS_SALVAGE_EPOCHS (UINT64_C(1) << 48)

struct paxos_salvage {
    struct paxos_entries entries; /* the new journal; the caller releases it */
    uint64_t position;            /* the last one of the new log */
    uint64_t taken, left_out;     /* of the values that were accepted and not committed */
};

/* p has replayed a journal with members, and has not started. Afterwards it may only be
 * destroyed. `id` names the new log and its replica. Return false, and write nothing to
 * *out, if this replica is the only member already. */
bool paxos_salvage(struct paxos *p, uint64_t id, struct paxos_salvage *out);

#endif
