/* GET and POST /muster/turns, which docs/reference/muster-api.md describes. Loop thread.
 */
#ifndef TRN_CODEC_ROUTE_H
#define TRN_CODEC_ROUTE_H

#include "base/vec.h"
#include "kit/route_table.h"
#include "records.h"

struct trn {
    const struct mu_host *host;
    const struct mu_core *core;
    struct plug_routes routes;
    struct plug_records records;
    int64_t last_ticket;
    /* The store shows a turn only after its commit, so there is one at a time. */
    bool is_committing;
    struct mu_http_exchange *committer;  /* NULL: its client has left */
    MU_VEC(struct trn_waiter *) waiters; /* for that commit, the oldest first */
};

int trn_routes_add(struct trn *t, struct mu_error *err);
void trn_routes_stop(struct trn *t);

#endif
