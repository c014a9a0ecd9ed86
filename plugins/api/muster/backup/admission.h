/* Decides who may save or restore a backup, and which master answers. */
#ifndef MST_BACKUP_ADMISSION_H
#define MST_BACKUP_ADMISSION_H

#include "instance.h"

/* Return true if an administrator has sent the request, and this master leads. Otherwise
 * the request is refused, or handled as by mst_lead(). */
bool mst_backup_admit(struct mst *m,
                      struct mu_http_exchange *x,
                      mu_http_handler_cb again);

#endif
