/* POST /muster/operator: calls of Mesos' v1 operator API on both ports of every master,
 * so that the web page and the command line need only one address. */
#ifndef MST_OPERATOR_H
#define MST_OPERATOR_H

#include "instance.h"

void mst_on_operator(void *arg,
                     struct mu_http_exchange *x,
                     const struct mu_http_request *req);
/* Make one call of the operator API, and answer the request with the result. */
void mst_operate(struct mst *m,
                 struct mu_http_exchange *x,
                 const char *principal,
                 const char *json,
                 size_t len);
/* Drain the agent of the path for 15 seconds, or go on with that. */
void mst_on_vacate(void *arg,
                   struct mu_http_exchange *x,
                   const struct mu_http_request *req);

#endif
