/* `muster volume restore FROM TO --backup=ID`: gives an app the backup of another app, or
 * the apps of a project those of another project. */
#ifndef MU_CLI_VOLUMES_ORIGINS_H
#define MU_CLI_VOLUMES_ORIGINS_H

#include <jansson.h>

struct cli_session;

/* Begin the restores, and append their operations, also after a failure. Returns an exit
 * status. If the restores must run one after the other, it appends their orders instead.
 */
int cli_origins_restore(struct cli_session *s,
                        json_t *out_operations,
                        json_t *out_orders);

#endif
