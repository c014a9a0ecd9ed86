/* GET /muster/backup: the whole state of the cluster, as one file. */
#ifndef MST_BACKUP_SAVE_H
#define MST_BACKUP_SAVE_H

#include "instance.h"

void mst_on_backup_save(void *arg,
                        struct mu_http_exchange *x,
                        const struct mu_http_request *req);

#endif
