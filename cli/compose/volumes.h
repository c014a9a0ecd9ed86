/* Plans the volumes of a project. Only the private form gets stores (stores.h).
 *
 * The plan marks the entries of each service's `volumes`, and mounts.c then writes them:
 * "store" is the path in the sandbox, "copies" lists the files of a plain folder, and
 * "scan" is the key of an exact one in "scans" of all->storage. blobs.h adds "pack".
 *
 * `muster apply` gets these members of all->storage. Each may be absent:
 *   "folders"    [{"app", "volume", "folder": a local path, "only": the one file of it,
 *                "skip": [paths below it], "sendsIgnored", "readOnly", "services": [id],
 *                "labels": the services' hashes of its files, "before": the stored ones,
 *                "sendsBelow": path -> its own "sendsIgnored", "maxBytes", "project": its
 *                folder, "onlyFrame": an empty volume gets the paths, but no content,
 *                "writtenFiles": its keys are the files with writable mounts of their
 * own}] "hosts"      the id of a new holder -> the host on which its home must be made
 *   "temporary"  an app's id -> the paths whose data may end with a task
 *   "fresh"      the name that Docker Compose gives a volume -> the new volume's name
 *   "corrections", "postponed"  see corrections.c
 *   "notes"      sentences that name the choices */
#ifndef MU_CLI_COMPOSE_VOLUMES_H
#define MU_CLI_COMPOSE_VOLUMES_H

#include "cli/compose/apps.h"

/* Call this before cmp_mounts_write(). The apps must have their `image_facts`. */
void cmp_volumes_plan(struct cmp_apps *all);
/* The name of the anonymous volume that the app `service` mounts at `path`. */
const char *
cmp_anonymous_volume_name(struct cmp_run *r, const char *service, const char *path);

#endif
