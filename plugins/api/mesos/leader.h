/* Only the leading master knows the cluster. The other masters redirect clients to the
 * leader. */
#ifndef MSO_LEADER_H
#define MSO_LEADER_H

#include "instance.h"

/* Return the member's host name, or its IP address if it has no name. */
const char *mso_host_of(const struct mu_member *member);
/* Return true if this master leads. Otherwise answer with 307 to the leader, or with 503
 * if no leader is known. Return false in both cases. */
bool mso_lead_or_redirect(const struct mso_route *r,
                          struct mu_http_exchange *x,
                          const struct mu_http_request *req);
/* GET /redirect */
void mso_on_redirect(void *arg,
                     struct mu_http_exchange *x,
                     const struct mu_http_request *req);

#endif
