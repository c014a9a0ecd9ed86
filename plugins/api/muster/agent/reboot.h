/* /muster/reboot on an agent: which boot of the host this is, and the order to reboot. */
#ifndef MST_REBOOT_H
#define MST_REBOOT_H

#include "instance.h"

void mst_on_boot(void *arg,
                 struct mu_http_exchange *x,
                 const struct mu_http_request *req);
/* Run `systemctl reboot`. Nothing of the request reaches that program. */
void mst_on_reboot(void *arg,
                   struct mu_http_exchange *x,
                   const struct mu_http_request *req);

#endif
