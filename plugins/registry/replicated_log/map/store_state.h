/* The result of replaying a log: the map, and the epoch of its last writer. The functions
 * do no I/O. */
#ifndef RLOG_STORE_STATE_H
#define RLOG_STORE_STATE_H

#include <muster/buf.h>

#include "map.h"

struct rlog_state {
    struct rlog_map map;
    /* The epoch of the newest writer. 0: none yet. */
    uint64_t epoch;
};

/* A zeroed struct is an empty state. */
void rlog_state_release(struct rlog_state *s);
/* Apply one record of the log. A record whose epoch is lower than the state's epoch
 * changes nothing, because its writer was fenced. Errors: those of rlog_decode(), and
 * MU_E_CORRUPT for a batch of an epoch that has not begun. */
MU_NODISCARD int rlog_state_replay(struct rlog_state *s,
                                   const void *data,
                                   size_t len,
                                   struct mu_error *err);
void rlog_state_apply(struct rlog_state *s,
                      const struct mu_registry_op *ops,
                      size_t count);

/* Makes the records that restore a state, in steps between which the state may change.
 *
 * The steps walk the map in the order of its keys. A change of a key that the walk has
 * passed is added to the records, and the walk itself finds every other change. So the
 * records restore the state exactly as it is at the last step. */
struct rlog_copy;

/* Gets each complete record. The bytes are borrowed. */
typedef void (*rlog_record_cb)(void *arg, const void *data, size_t len);

struct rlog_copy *
rlog_copy_create(const struct rlog_state *s, rlog_record_cb on_record, void *arg);
void rlog_copy_destroy(struct rlog_copy *c); /* accepts NULL */
/* Copy the next entries of s. Return true if on_record has got the last record. */
bool rlog_copy_step(struct rlog_copy *c, const struct rlog_state *s);
/* Call this for each record that rlog_state_replay() has accepted between two steps. */
void rlog_copy_follow(struct rlog_copy *c, const void *data, size_t len);

#endif
