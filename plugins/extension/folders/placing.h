/* Merges a snapshot into its volume (apps/mounts/merge.h).
 *
 * The first merge of a new release changes nothing if it finds a conflict. Any other
 * merge skips its conflicts and lists them in the state, because a rollback or a restore
 * must bring back what it can. The manifest names both versions of each changing path
 * until the end, so after a crash, the next merge can go on towards any snapshot.
 * The function blocks. */
#ifndef FLD_PLACING_H
#define FLD_PLACING_H

#include "shelf.h"

/* `version` is an element of state.kept. is_own: see fld_shelf_owns_manifest(). */
int fld_place(struct fld_shelf *s,
              struct fld_version *version,
              bool is_own,
              struct mu_error *err);

#endif
