/* What the matcher must know of a host and of the cluster. */
#ifndef MU_APPS_MACHINE_HOSTS_REQUEST_H
#define MU_APPS_MACHINE_HOSTS_REQUEST_H

#include "launch/matcher.h"

struct scheduler;

/* Return a request to match def with all resources of `agent`, and no other instances. */
struct match_request hosts_request(const struct scheduler *s,
                                   const struct mu_app *def,
                                   const struct mu_offer *agent);

#endif
