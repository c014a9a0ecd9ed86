/* /muster/addresses. Loop thread only. */
#ifndef FLO_CODEC_ROUTES_H
#define FLO_CODEC_ROUTES_H

#include "kit/route_table.h"
#include "leader/driver.h"

int flo_routes_add(struct flo_leader *l,
                   struct plug_routes *routes,
                   struct mu_error *err);

#endif
