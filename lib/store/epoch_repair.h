/* Brings the election's epochs above those of the registry.
 *
 * A registry refuses an elected master whose epoch is lower than one that it has seen.
 * Usually a later leader has deposed that master. But an election that has lost its data,
 * such as an emptied ZooKeeper, begins again with low epochs, and then the registry would
 * refuse every master for ever. So a refused master asks the election to raise the epochs
 * of all later leaderships. It never takes a higher epoch by itself, because a deposed
 * master could then write again. core/election/README.md has the whole protocol.
 *
 * Each store has its own epoch_repair. Loop thread only. */
#ifndef MU_STORE_EPOCH_REPAIR_H
#define MU_STORE_EPOCH_REPAIR_H

#include <muster/kind/election.h>
#include <muster/kind/registry.h>

/* The pause before each call of epoch_repair_try(). A master of another election that has
 * only just begun to lead shows itself within this time. */
#define EPOCH_REPAIR_LOOK_MS 1000u
/* A refused master that cannot tell whether its rival lives stays elected for this long.
 * Then another master may try. */
#define EPOCH_REPAIR_HOLD_MS 20000u
/* The shortest time between two raises for one store. It limits the harm of two
 * elections whose leaders cannot see each other. */
#define EPOCH_REPAIR_AGAIN_MS 20000u

struct epoch_repair {
    const struct mu_host *host;
    const struct mu_election_ops *ops; /* NULL: nothing is repaired */
    void *instance;
    uint64_t not_before_ms, tell_at_ms; /* of the next raise and log line; at first 0 */
};

/* A recovery that has failed with MU_E_FENCED. The store is still open. */
struct epoch_refusal {
    const struct mu_registry_ops *ops;
    void *instance;
    struct mu_registry_store *store;
    const char *name;
    uint64_t epoch;    /* of this leadership */
    uint64_t since_ms; /* when the recovery failed */
};

/* True if a higher epoch is the reason for the refusal. */
bool epoch_repair_applies(const struct epoch_repair *r, const struct epoch_refusal *x);
/* Raise the election's epochs if that is safe now. Return true if this master must stand
 * for election again. Otherwise it stays elected without serving, and tries again. */
bool epoch_repair_try(struct epoch_repair *r, const struct epoch_refusal *x);

#endif
