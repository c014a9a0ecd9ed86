/* Compares two backups by what people have set: apps, jobs, secrets, quotas and so on. It
 * leaves out what follows from that, such as tasks and runs. No I/O. */
#ifndef MU_CLI_BACKUP_CHANGES_H
#define MU_CLI_BACKUP_CHANGES_H

#include <jansson.h>

#include "backup/backup_file.h"

/* Return what a restore of `file` does to a cluster whose state is `now`, as an array of
 * {"kind": "secret", "id": "shop/db", "change": "goes back"}. The other changes are
 * "disappears" and "returns". The result has no values. The caller owns it. */
json_t *cli_backup_changes(const struct backup_file *now, const struct backup_file *file);

#endif
