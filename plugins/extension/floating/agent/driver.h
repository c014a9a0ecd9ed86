/* The extension on an agent: takes the leader's plan, keeps it on the disk, and gives
 * each address a keeper. It also sets the health of the gateway. Loop thread only. */
#ifndef FLO_AGENT_DRIVER_H
#define FLO_AGENT_DRIVER_H

#include "kit/jobs.h"
#include "kit/route_table.h"

struct flo_agent;

/* The agent borrows all. is_local: the process is `muster local`. */
struct flo_agent *flo_agent_create(const struct mu_core *core,
                                   struct plug_jobs *jobs,
                                   const char *program,
                                   bool is_local);
int flo_agent_start(struct flo_agent *g,
                    struct plug_routes *routes,
                    struct mu_error *err);
/* If the host leaves, the handover counts as a job. */
void flo_agent_stop(struct flo_agent *g);
void flo_agent_destroy(struct flo_agent *g);

#endif
