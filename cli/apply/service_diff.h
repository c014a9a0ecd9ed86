/* Prints the plan of `muster compose` in service names and Compose keys. The keys come
 * from the leader: see lib/definitions/changes/codec_service_keys.h. */
#ifndef MU_CLI_APPLY_SERVICE_DIFF_H
#define MU_CLI_APPLY_SERVICE_DIFF_H

#include "cli/apply/applying.h"

/* With is_brief, print no values. */
void cli_service_diff_print(const struct cli_applying *a, bool is_brief);

#endif
