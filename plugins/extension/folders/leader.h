/* The leader's side. It tells a folder's agent what the definitions of its services ask
 * for: with each deployment, each upload and each election. It stores nothing.
 * Loop thread. */
#ifndef FLD_LEADER_H
#define FLD_LEADER_H

#include "base/map.h"
#include "base/vec.h"
#include "kit/route_table.h"

struct fld_leader {
    const struct mu_host *host;
    const struct mu_core *core;
    struct mu_watch *watch;
    struct mu_timer *timer;
    struct mu_map due;                 /* the id of a volume -> struct due_volume */
    MU_VEC(struct fld_order *) orders; /* under way, or just answered */
};

/* Set `host` and `core` first. */
int fld_leader_add_routes(struct fld_leader *l,
                          struct plug_routes *routes,
                          struct mu_error *err);
void fld_leader_start(struct fld_leader *l);
/* This also accepts a leader that was not started. */
void fld_leader_stop(struct fld_leader *l);

#endif
