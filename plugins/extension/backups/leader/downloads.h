/* Downloads give a client single files of a backup, without a restore.
 *
 * An agent restores the path into its scratch, and the client reads it from there through
 * the leader. A download changes no volume, so nothing is stored: after a failover the
 * client starts again, and the agent removes an unused scratch by itself. Loop thread. */
#ifndef BACKUPS_LEADER_DOWNLOADS_H
#define BACKUPS_LEADER_DOWNLOADS_H

#include "leader/records.h"

int bk_download_routes_add(struct bk_env *env, struct mu_error *err);
/* Forget all downloads, and end their requests. */
void bk_downloads_drop(struct bk_env *env);

#endif
