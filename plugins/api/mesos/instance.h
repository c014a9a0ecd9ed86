/* The instance of the api plugin `mesos`. Everything runs on the loop thread. Names that
 * several files use begin with mso_. */
#ifndef MSO_INSTANCE_H
#define MSO_INSTANCE_H

#include <muster/kind/api.h>
#include <muster/plugin.h>

#include "rights/viewer.h"

struct plug_pieces;

struct mso {
    const struct mu_host *host;
    const struct mu_core *core;
    uint32_t roles;
    struct plug_pieces *long_answers; /* answers being sent in pieces */
};

/* The argument of every handler: the plugin, and whether it answers for the agent or for
 * the master. */
struct mso_route {
    struct mso *mso;
    bool is_agent;
};

/* Initialize `out` for the user who sent the request. The viewer hides the objects that
 * this user may not see (rights/viewer.h). */
static inline void mso_viewer_init(const struct mso_route *r,
                                   const struct mu_http_request *req,
                                   struct plug_viewer *out)
{
    plug_viewer_init(out, r->mso->host, r->mso->core, req);
}

#endif
