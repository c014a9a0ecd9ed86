/* The leader's side. It tells a folder's agent what the definitions of its services ask
 * for: with each deployment, each `apply` and each election. It stores nothing.
 * Loop thread. */
#ifndef FLD_LEADER_H
#define FLD_LEADER_H

#include "base/map.h"
#include "base/vec.h"
#include "job_wishes.h"
#include "kit/route_table.h"

struct fld_leader {
    const struct mu_host *host;
    const struct mu_core *core;
    struct mu_watch *watch;
    struct mu_timer *timer;
    struct mu_map due;                 /* the id of a volume -> struct due_volume */
    MU_VEC(struct fld_order *) orders; /* under way, or just answered */
    struct fld_job_wishes of_jobs;
};

/* Set `host` and `core` first. */
int fld_leader_add_routes(struct fld_leader *l,
                          struct plug_routes *routes,
                          struct mu_error *err);
void fld_leader_start(struct fld_leader *l);
/* See follow_job() in interfaces/folders.h. */
void fld_leader_follow_job(struct fld_leader *l,
                           const struct mu_app *task,
                           int64_t version_ms);
/* This also accepts a leader that was not started. */
void fld_leader_stop(struct fld_leader *l);

#endif
