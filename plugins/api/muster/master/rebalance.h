/* /muster/rebalance: plans and begins moves of instances to emptier hosts, and shows how
 * far the last plan has come. */
#ifndef MST_REBALANCE_H
#define MST_REBALANCE_H

#include "instance.h"

void mst_on_moves(void *arg,
                  struct mu_http_exchange *x,
                  const struct mu_http_request *req);
void mst_on_rebalance(void *arg,
                      struct mu_http_exchange *x,
                      const struct mu_http_request *req);

#endif
