/* The agent's /containers and /monitor/statistics: running containers, and the CPU time
 * and memory that they use. */
#ifndef MSO_CONTAINERS_H
#define MSO_CONTAINERS_H

#include "instance.h"

/* All containers, or those that the query selects: ?container_id=, or ?framework_id= with
 * an optional executor_id=. */
void mso_on_containers(void *arg,
                       struct mu_http_exchange *x,
                       const struct mu_http_request *req);
void mso_on_statistics(void *arg,
                       struct mu_http_exchange *x,
                       const struct mu_http_request *req);

/* /containerizer/debug: the launches that the containerizers have not finished yet. */
void mso_on_containerizer(void *arg,
                          struct mu_http_exchange *x,
                          const struct mu_http_request *req);

#endif
