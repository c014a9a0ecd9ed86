/* The master's /state, /slaves, /frameworks and /registry. */
#ifndef MSO_MASTER_H
#define MSO_MASTER_H

#include <muster/http.h>

#include "instance.h"

void mso_on_master_state(void *arg,
                         struct mu_http_exchange *x,
                         const struct mu_http_request *req);
void mso_on_frameworks(void *arg,
                       struct mu_http_exchange *x,
                       const struct mu_http_request *req);
void mso_on_slaves(void *arg,
                   struct mu_http_exchange *x,
                   const struct mu_http_request *req);
void mso_on_master_registry(void *arg,
                            struct mu_http_exchange *x,
                            const struct mu_http_request *req);

/* /registrar(1)/registry: what the leader keeps in the registry, in the form of Mesos.
 * Loop thread. */

/* arg is a struct mso_route. */
void mso_on_registrar(void *arg,
                      struct mu_http_exchange *x,
                      const struct mu_http_request *req);

#endif
