/* Plans the volumes of a project. Only the private form gets stores (stores.h).
 *
 * The plan marks the entries of each service's `volumes`, and mounts.c then writes them:
 * "store" is the path in the sandbox, "copies" lists the files of a plain folder, and
 * "scan" is the key of an exact one in all->scans. blobs.h adds "pack". */
#ifndef MU_CLI_TRANSLATE_VOLUMES_H
#define MU_CLI_TRANSLATE_VOLUMES_H

#include "cli/translate/apps.h"

/* Call this before cmp_mounts_write(). The apps must have their `image_facts`. */
void cmp_volumes_plan(struct cmp_apps *all);

#endif
