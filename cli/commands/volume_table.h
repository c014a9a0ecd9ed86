/* The table of an app's persistent volumes, for `muster app show`. */
#ifndef MU_CLI_COMMANDS_VOLUME_TABLE_H
#define MU_CLI_COMMANDS_VOLUME_TABLE_H

#include <jansson.h>

struct cli_session;

/* `volumes` is the member of that name in the answer of GET /muster/apps/ID. */
void cli_print_volumes(struct cli_session *s, const json_t *volumes);

#endif
