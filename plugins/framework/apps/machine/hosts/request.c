/* See request.h. */
#include "machine/hosts/request.h"

#include "machine/machine.h"

struct match_request hosts_request(const struct scheduler *s,
                                   const struct mu_app *def,
                                   const struct mu_offer *agent)
{
    struct match_request in = match_request_for(def, agent);
    in.role = s->cfg.role;
    in.network = s->cfg.network;
    in.query_master = s->cfg.query_master;
    in.query_arg = s->cfg.explain_arg;
    return in;
}
