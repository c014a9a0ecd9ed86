/* Saves and restores backups.
 *
 * POST /muster/backup: replace the state of the cluster with a file of GET
 * /muster/backup.
 *
 * A file may be larger than a request's body, so it can come in pieces, with the
 * parameters `offset` and `size`. The leader collects one file at a time in memory. The
 * request with the last piece is answered when the restore is decided. */
#ifndef MST_BACKUP_BACKUP_H
#define MST_BACKUP_BACKUP_H

#include "instance.h"

void mst_on_backup_restore(void *arg,
                           struct mu_http_exchange *x,
                           const struct mu_http_request *req);
/* GET /muster/backup/ready. Each master answers this itself, and so shows the leader that
 * it can finish a restore. */
void mst_on_backup_ready(void *arg,
                         struct mu_http_exchange *x,
                         const struct mu_http_request *req);
/* Drop an incomplete file. */
void mst_restore_stop(struct mst *m);

/* GET /muster/backup: the whole state of the cluster, as one file. */

void mst_on_backup_save(void *arg,
                        struct mu_http_exchange *x,
                        const struct mu_http_request *req);

#endif
