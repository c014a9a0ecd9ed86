/* `muster compose import-data`. It copies the data of the project that Docker Compose has
 * run on this machine into the project's volumes. If no service is deployed, it first
 * creates those volumes, and nothing else.
 *
 * The stopped containers tell where the data lies. A mount belongs to the volume that the
 * same service has at the same path in the cluster. cli/volumes/imports.h copies. */
#ifndef MU_CLI_COMPOSE_IMPORT_DATA_H
#define MU_CLI_COMPOSE_IMPORT_DATA_H

#include "cli/compose/project.h"

int verb_import_data(struct verb *v);

#endif
