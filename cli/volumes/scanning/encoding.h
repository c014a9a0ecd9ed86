/* Turns a scan into JSON for the translation, which has no access to files.
 *
 * cli_folder_scan() in scan.h lists the fields. The hashes become labels of services, so
 * a change in their computation would restart every service with a mount. */
#ifndef MU_CLI_VOLUMES_SCANNING_ENCODING_H
#define MU_CLI_VOLUMES_SCANNING_ENCODING_H

#include "cli/volumes/scan.h"

/* All fields but "top". */
json_t *cli_encode_scan(const struct cli_scan *scan);
/* The fields "mode" and "owner". */
json_t *cli_encode_rights(int64_t mode, int64_t uid, int64_t gid);
/* The entry's st_mode. */
int64_t cli_mode_with_type(const struct vf_entry *e);

#endif
