/* Where the mounts of a deployed service have their data.
 *
 * A mount is an object with its `target` in the container. If its data is in a persistent
 * volume, it also has the `path` in that volume, the `name` of that path in the Compose
 * file, `readOnly`, and `copies`: a row of GET /muster/volumes for each replica, or one
 * for all of them. */
#ifndef MU_CLI_COMPOSE_MOUNTS_H
#define MU_CLI_COMPOSE_MOUNTS_H

#include "cli/compose/project.h"

/* The list is empty for a job. The caller owns *out in any case. */
int verb_mounts_read(struct verb *v, const char *service, json_t **out);
/* The innermost mount that has this absolute path, or NULL. */
const json_t *verb_mount_at(const json_t *mounts, const char *path);
/* Does a mount lie in this directory? */
bool verb_mounts_lie_in(const json_t *mounts, const char *directory);
/* The largest number of `copies`. */
size_t verb_mounts_replicas(const json_t *mounts);
/* For a path in a relative bind mount, such as "./data/a", the path in the container.
 * Otherwise `path`. v owns the result. */
const char *verb_mounts_translate(struct verb *v, const json_t *mounts, const char *path);

#endif
