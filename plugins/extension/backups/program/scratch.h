/* The directories of one work: `scratch` of an order, and its `places` on the disks that
 * get volumes. The scratch has a link to each place, so that the next agent finds them.
 */
#ifndef BACKUPS_SCRATCH_H
#define BACKUPS_SCRATCH_H

#include "program/child.h"

/* Make the scratch if it is missing, and make each place anew. */
int scratch_make(const json_t *order, struct mu_error *err);
int scratch_remove(const char *scratch, struct mu_error *err);
/* Fail unless the disk can take these bytes without losing kept volumes. */
int scratch_check_room(const char *dir, uint64_t bytes, struct mu_error *err);
/* The same for a directory that has present_bytes and will grow to final_bytes. The room
 * that the agent's other steps have claimed does not count as free. A claim lasts until
 * the next one, or until the step ends or the directory is gone. */
int scratch_claim_room(const char *dir,
                       uint64_t present_bytes,
                       uint64_t final_bytes,
                       struct mu_error *err);
/* Make all data on the directory's file system durable. */
int scratch_sync(const char *dir, struct mu_error *err);
/* Make the directory and its parent, unless they exist. */
int scratch_make_dir(const char *path, struct mu_error *err);

#endif
