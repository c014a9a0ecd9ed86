/* What messages call volumes: "shop:./data", as commands accept it. The user has not
 * chosen an app that only owns volumes, so its project stands in its place. No I/O. */
#ifndef MU_CLI_VOLUMES_TITLES_H
#define MU_CLI_VOLUMES_TITLES_H

#include <jansson.h>

struct cli_session;

/* For a row of GET /muster/volumes: its key, path or target in the Compose file, or else
 * its `path`. */
const char *cli_volume_name(const json_t *row);

/* The caller frees the results of these. */

/* The `app` of any row, or the project of an app that only owns volumes. */
char *cli_volume_scope(const json_t *row);
/* Both together. */
char *cli_volume_title(const json_t *row);
/* For an instance or an operation of GET /muster/backups: its service, or else its
 * volumes. */
char *cli_backup_title(const struct cli_session *s, const json_t *row);

#endif
