/* Endpoints that every process answers about itself, whether it leads or not: /health,
 * /version, /flags, /metrics/snapshot and /system/stats.json. */
#ifndef MSO_HEALTH_AND_METRICS_H
#define MSO_HEALTH_AND_METRICS_H

#include <muster/http.h>

#include "instance.h"

void mso_on_health(void *arg,
                   struct mu_http_exchange *x,
                   const struct mu_http_request *req);
void mso_on_version(void *arg,
                    struct mu_http_exchange *x,
                    const struct mu_http_request *req);
void mso_on_flags(void *arg,
                  struct mu_http_exchange *x,
                  const struct mu_http_request *req);
void mso_on_metrics(void *arg,
                    struct mu_http_exchange *x,
                    const struct mu_http_request *req);
void mso_on_system_stats(void *arg,
                         struct mu_http_exchange *x,
                         const struct mu_http_request *req);

/* /stats.json, which Mesos had up to 0.22. Loop thread. */

/* arg is a struct mso_route. */
void mso_on_stats(void *arg,
                  struct mu_http_exchange *x,
                  const struct mu_http_request *req);

#endif
