/* The driver of machine.h: looks at the host, carries the effects out, and describes the
 * result. It goes on with its last order while no agent runs. */
#ifndef FLO_KEEPER_H
#define FLO_KEEPER_H

#include "program/keepalived.h"
#include "program/machine.h"

struct flo_keeper {
    /* The owner sets these, and opens `keepalived`. */
    struct flo_order order;
    uint64_t ordered_ms, began_ms;
    bool must_end;
    struct flo_keepalived keepalived;

    struct flo_machine machine;
    struct flo_link link;
    uint64_t look_at_ms;
    uint32_t gateway_credit; /* the checks that may fail until it counts as down */
    bool has_paused;
    char lack[FLO_PHRASE_BYTES]; /* why keepalived cannot start */
    char crash[FLO_PHRASE_BYTES];

    /* The provider's program. */
    struct flo_child call;
    uint64_t called_ms;
    char failure[FLO_PHRASE_BYTES], output[FLO_PHRASE_BYTES];
};

/* Returns false when the keeper has ended. */
bool flo_keeper_turn(struct flo_keeper *k);
void flo_keeper_describe(const struct flo_keeper *k, struct flo_status *out);

#endif
