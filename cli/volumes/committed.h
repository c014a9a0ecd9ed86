/* Lists what git has committed below a path, as entries of a volume's record (folders.h).
 *
 * The hashes are those of HEAD, not of the working tree. A tracked file that a service
 * has changed, such as a committed database, thus differs from its base, and no deploy
 * replaces it. The checkout is only read. */
#ifndef MU_CLI_VOLUMES_COMMITTED_H
#define MU_CLI_VOLUMES_COMMITTED_H

#include "cli/volumes/ends.h"

/* `name` is a file in the directory of the local end, or "" for all of it. Append the
 * entries with their paths in that directory. The end owns their texts. Outside a
 * repository there are none. Returns an exit status. */
int cli_committed_list(struct cli_end *checkout,
                       const char *name,
                       struct cli_entries *out);

bool cli_committed_has_repository(const struct cli_end *checkout);
/* The entry of the record for a response to VF_STAT. It has no marks. */
struct vf_entry cli_committed_entry(const struct vf_entry *e, const char *path);

#endif
