/* GET /muster/frameworks, and the roles that the frameworks have. */
#ifndef MST_FRAMEWORKS_H
#define MST_FRAMEWORKS_H

#include "instance.h"
#include "rights/viewer.h"

void mst_on_frameworks(void *arg,
                       struct mu_http_exchange *x,
                       const struct mu_http_request *req);
/* One framework with its tasks. */
void mst_on_framework(void *arg,
                      struct mu_http_exchange *x,
                      const struct mu_http_request *req);

/* GET /muster/roles: how the roles share the cluster. */

void mst_on_roles(void *arg,
                  struct mu_http_exchange *x,
                  const struct mu_http_request *req);

#endif
