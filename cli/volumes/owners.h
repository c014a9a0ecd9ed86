/* Carries out the mount option `owner`, which names the owner of a directory in a volume.
 * `folder` is an element of "folders" in cli/translate/stack.h. */
#ifndef MU_CLI_VOLUMES_OWNERS_H
#define MU_CLI_VOLUMES_OWNERS_H

#include "cli/volumes/ends.h"

/* "UID:GID", or "UID" for a group with the same number. */
bool cli_owner_parse(const char *text, int64_t *out_uid, int64_t *out_gid);
/* Give the entry the owner that the option names for its path, if any. */
void cli_owner_apply(const json_t *folder, struct vf_entry *e);
/* With out_differ, only say which directories would change. Returns an exit status. */
int cli_owners_settle(const json_t *folder, struct cli_end *volume, bool *out_differ);

#endif
