/* Answers GET /muster/services?view=web-ports: who uses the gateways' web ports.
 *
 * A gateway leaves its HTTP and HTTPS ports to an app that publishes them, but only while
 * no app has a domain. The CLI reads this view to refuse a deploy that would close such a
 * port. Loop thread only. */
#ifndef SVL_WEB_PORTS_H
#define SVL_WEB_PORTS_H

#include "leader.h"

/* The leader must be awake. */
void svl_web_ports_report(const struct svl_leader *l,
                          struct mu_http_exchange *x,
                          const struct mu_http_request *req);

#endif
