/* The endpoints that read and change operators' settings: /quota, /weights, and the paths
 * below /maintenance and /machine. The handlers run on the loop thread. */
#ifndef MSO_OPERATOR_SETTINGS_H
#define MSO_OPERATOR_SETTINGS_H

#include <muster/http.h>

/* arg is a struct mso_route. */
void mso_on_get_quota(void *arg,
                      struct mu_http_exchange *x,
                      const struct mu_http_request *req);
void mso_on_set_quota(void *arg,
                      struct mu_http_exchange *x,
                      const struct mu_http_request *req);
void mso_on_remove_quota(void *arg,
                         struct mu_http_exchange *x,
                         const struct mu_http_request *req);
void mso_on_get_weights(void *arg,
                        struct mu_http_exchange *x,
                        const struct mu_http_request *req);
void mso_on_set_weights(void *arg,
                        struct mu_http_exchange *x,
                        const struct mu_http_request *req);
void mso_on_get_schedule(void *arg,
                         struct mu_http_exchange *x,
                         const struct mu_http_request *req);
void mso_on_set_schedule(void *arg,
                         struct mu_http_exchange *x,
                         const struct mu_http_request *req);
void mso_on_get_machines(void *arg,
                         struct mu_http_exchange *x,
                         const struct mu_http_request *req);
void mso_on_machine_down(void *arg,
                         struct mu_http_exchange *x,
                         const struct mu_http_request *req);
void mso_on_machine_up(void *arg,
                       struct mu_http_exchange *x,
                       const struct mu_http_request *req);

/* /logging/toggle reports the logging level of this process, or raises it for a while.
 * Loop thread. */

/* arg is a struct mso_route. */
void mso_on_logging(void *arg,
                    struct mu_http_exchange *x,
                    const struct mu_http_request *req);

#endif
