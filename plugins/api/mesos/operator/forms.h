/* The endpoints that accept a URL-encoded form: /teardown, /reserve, /unreserve,
 * /create-volumes and /destroy-volumes. Loop thread. */
#ifndef MSO_OPERATOR_FORMS_H
#define MSO_OPERATOR_FORMS_H

#include <muster/http.h>

/* arg is a struct mso_route. */
void mso_on_teardown(void *arg,
                     struct mu_http_exchange *x,
                     const struct mu_http_request *req);
void mso_on_reserve(void *arg,
                    struct mu_http_exchange *x,
                    const struct mu_http_request *req);
void mso_on_unreserve(void *arg,
                      struct mu_http_exchange *x,
                      const struct mu_http_request *req);
void mso_on_create_volumes(void *arg,
                           struct mu_http_exchange *x,
                           const struct mu_http_request *req);
void mso_on_destroy_volumes(void *arg,
                            struct mu_http_exchange *x,
                            const struct mu_http_request *req);

#endif
