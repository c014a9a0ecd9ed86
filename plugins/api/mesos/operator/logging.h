/* /logging/toggle reports the logging level of this process, or raises it for a while.
 * Loop thread. */
#ifndef MSO_OPERATOR_LOGGING_H
#define MSO_OPERATOR_LOGGING_H

#include <muster/http.h>

/* arg is a struct mso_route. */
void mso_on_logging(void *arg,
                    struct mu_http_exchange *x,
                    const struct mu_http_request *req);

#endif
