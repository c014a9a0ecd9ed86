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

size_t rlog_state_records_max(const struct rlog_state *s);
/* Append the records that restore s, each behind `gap` bytes for the caller. `out` must
 * have no limit. out_ends has rlog_state_records_max() elements, and gets the offset in
 * `out` at which each record ends. Returns the number of records. */
size_t rlog_state_encode(const struct rlog_state *s,
                         size_t gap,
                         struct mu_buf *out,
                         size_t *out_ends);

/* A list of records that restores a state when it is replayed. */
struct rlog_snapshot {
    /* All records, without gaps. `records` points into this buffer. */
    struct mu_buf bytes;
    struct mu_slice *records;
    size_t count;
};
void rlog_snapshot_init(struct rlog_snapshot *out, const struct rlog_state *s);
/* Set s->records from s->bytes and s->count. Record i ends at the offset ends[i]. */
void rlog_snapshot_divide(struct rlog_snapshot *s, const size_t *ends);
void rlog_snapshot_release(struct rlog_snapshot *s);

#endif
