/* Passes the hosts' counts of requests on to the listeners of <muster/request_counts.h>.
 * It keeps no count. Loop thread only. */
#ifndef SVL_REQUESTS_H
#define SVL_REQUESTS_H

#include <muster/request_counts.h>

#include "services/codec.h"
#include "structs.h"

struct svl_listener;

/* As `listen` of the interface. A list begins as NULL. */
void svl_requests_listen(struct svl_listener **list, mu_request_count_cb cb, void *arg);
/* Take a line of the type SVC_LINE_REQUESTS or SVC_LINE_TCP_COUNTS. It is dropped unless
 * it is about an app or a pod of the catalog. */
void svl_requests_tell(const struct svl_listener *list,
                       const struct svl_catalog *c,
                       const struct svc_line *line);
/* As `not_503` of the interface. */
uint64_t svl_requests_not_503(const struct mu_request_count *count);
void svl_requests_release(struct svl_listener **list);

#endif
