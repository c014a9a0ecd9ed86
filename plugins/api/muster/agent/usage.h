/* GET /muster/usage and GET /muster/tasks/{task}/usage: measured CPU and memory. */
#ifndef MST_USAGE_H
#define MST_USAGE_H

#include "instance.h"

void mst_on_usage(void *arg,
                  struct mu_http_exchange *x,
                  const struct mu_http_request *req);
void mst_on_task_usage(void *arg,
                       struct mu_http_exchange *x,
                       const struct mu_http_request *req);

/* GET /metrics/prometheus of agents: the metrics of the process, and the measured usage
 * of its host. */

void mst_on_agent_metrics(void *arg,
                          struct mu_http_exchange *x,
                          const struct mu_http_request *req);

#endif
