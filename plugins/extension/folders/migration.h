/* Turns the shelf of version 0.6.0 or earlier into snapshots. That shelf is named after
 * the volume's whole path. It has a manifest "list-NUMBER" for each earlier version, and
 * the replaced files under the names of their hashes. The function blocks. */
#ifndef FLD_MIGRATION_H
#define FLD_MIGRATION_H

#include "shelf.h"

/* Does nothing if the volume has no such shelf. */
int fld_migrate(struct fld_shelf *s, struct mu_error *err);

#endif
