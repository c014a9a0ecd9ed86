/* GET /roles: the roles of the cluster, with their quotas and allocated resources. */
#ifndef MSO_ROLES_H
#define MSO_ROLES_H

#include "instance.h"

void mso_on_roles(void *arg,
                  struct mu_http_exchange *x,
                  const struct mu_http_request *req);

#endif
