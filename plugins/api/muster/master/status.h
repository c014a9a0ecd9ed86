/* GET /muster/status: the whole cluster on one page. */
#ifndef MST_STATUS_H
#define MST_STATUS_H

#include "instance.h"

void mst_on_status(void *arg,
                   struct mu_http_exchange *x,
                   const struct mu_http_request *req);

#endif
