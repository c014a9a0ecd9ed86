/* POST /muster/volumes/{id}/restore: gives a kept volume back to an app. */
#ifndef MST_VOLUMES_RESTORE_H
#define MST_VOLUMES_RESTORE_H

#include "instance.h"

void mst_on_volume_restore(void *arg,
                           struct mu_http_exchange *x,
                           const struct mu_http_request *req);

#endif
