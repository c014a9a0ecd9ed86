/* POST /muster/volumes/ID/files: orders for the files of a persistent volume
 * (containers/volume_files.h). The master checks the user's rights, and a worker of the
 * volume's agent carries the orders out. */
#ifndef MST_VOLUMES_CONTENTS_H
#define MST_VOLUMES_CONTENTS_H

#include "instance.h"

void mst_on_volume_files(void *arg,
                         struct mu_http_exchange *x,
                         const struct mu_http_request *req);
void mst_on_local_volume_files(void *arg,
                               struct mu_http_exchange *x,
                               const struct mu_http_request *req);
/* POST /muster/tasks/{task}/copy on an agent: the same orders in a running container. */
void mst_on_container_files(void *arg,
                            struct mu_http_exchange *x,
                            const struct mu_http_request *req);

#endif
