/* DELETE /muster/volumes/{id}: destroys a volume with its data. */
#ifndef MST_VOLUMES_DELETE_H
#define MST_VOLUMES_DELETE_H

#include "instance.h"

/* On a master, for every kind of volume. */
void mst_on_volume_delete(void *arg,
                          struct mu_http_exchange *x,
                          const struct mu_http_request *req);
/* On an agent, for its kept volumes. The master passes such requests on. */
void mst_on_kept_delete(void *arg,
                        struct mu_http_exchange *x,
                        const struct mu_http_request *req);

#endif
