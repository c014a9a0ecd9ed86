/* The route of join/one_port.h. A master tells the others its ports when it enters the
 * election, so it restarts to change them. `arg` is the struct masters. Loop thread. */
#ifndef MASTERS_PORTS_H
#define MASTERS_PORTS_H

#include <muster/http.h>

void ports_show(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req);
/* PUT switches one port on, and DELETE switches it off. */
void ports_change(void *arg,
                  struct mu_http_exchange *x,
                  const struct mu_http_request *req);

#endif
