/* The agent's side: the leader's orders, launches, and the removal of needless shelves.
 * One worker does them in turn, so a launch never sees half a merge. Loop thread. */
#ifndef FLD_AGENT_H
#define FLD_AGENT_H

#include <muster/kind/api.h>

#include "base/vec.h"
#include "interfaces/folders.h"
#include "kit/jobs.h"
#include "kit/route_table.h"

struct fld_agent {
    const struct mu_host *host;
    const struct mu_core *core;
    char *root;                      /* of the shelves; NULL: this process has no agent */
    MU_VEC(struct fld_work *) queue; /* the worker has the first */
    struct plug_jobs jobs;
    struct mu_timer *sweeper;
    bool is_stopping;
};

/* Set `host`, `core` and `jobs.host` first. */
int fld_agent_start(struct fld_agent *a,
                    struct plug_routes *routes,
                    struct mu_error *err);
/* As `prepare` of struct plug_folder_calls. */
bool fld_agent_prepare(struct fld_agent *a,
                       const struct mu_task_info *task,
                       const struct mu_strings *directories,
                       plug_folders_cb cb,
                       void *arg);
void fld_agent_stop(struct fld_agent *a, mu_cb stopped_cb, void *arg);
void fld_agent_release(struct fld_agent *a);

#endif
