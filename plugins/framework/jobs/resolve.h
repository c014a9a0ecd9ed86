/* Finds out what the next attempt of a run executes. It reads the views of the app
 * scheduler: the app of `like`, the homes of that app, stored secrets, and the roles of
 * groups. Loop thread only. */
#ifndef MU_JOBS_RESOLVE_H
#define MU_JOBS_RESOLVE_H

#include "base/map.h"
#include "machine/machine.h"

/* The view of a secret takes time for each app, and one step may launch thousands of
 * runs. So answers are kept until resolve_cache_release(). A zeroed struct is empty. */
struct resolve_cache {
    struct mu_map secrets;      /* name -> the newest version, or "" if none is stored */
    const struct mu_host *host; /* has the approvals; NULL: there are none */
    /* NULL: scheduled runs get the newest secrets too. */
    const struct job_last_good_calls *last_good;
    void *releases;
    bool awaits_releases; /* a run may wait until the leader has loaded them */
};
void resolve_cache_release(struct resolve_cache *cache);

/* See `resolve` of struct jobs_lookups. */
void resolve_launch(const struct mu_core *core,
                    struct resolve_cache *cache,
                    const struct job *job,
                    const struct mu_app *release,
                    enum job_run_cause cause,
                    struct jobs_launch *out);

#endif
