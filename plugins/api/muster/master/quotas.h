/* /muster/quotas: lists and sets the quotas of top-level groups. The app scheduler stores
 * them, and launch/group_quota.h says what they limit. */
#ifndef MST_QUOTAS_H
#define MST_QUOTAS_H

#include "instance.h"

void mst_on_quotas(void *arg,
                   struct mu_http_exchange *x,
                   const struct mu_http_request *req);
void mst_on_quota_set(void *arg,
                      struct mu_http_exchange *x,
                      const struct mu_http_request *req);

#endif
