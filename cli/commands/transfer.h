/* muster import: apps and groups from a file, or from a running Marathon. Each function
 * returns the exit status. */
#ifndef MU_CLI_TRANSFER_H
#define MU_CLI_TRANSFER_H

#include <jansson.h>

struct cli_session;

int cli_import(struct cli_session *s);
/* Create the apps of a group or list without asking the user, for `muster app create`. */
int cli_import_apps(struct cli_session *s, const json_t *json);

/* muster export: writes all apps and groups to a file. */
int cli_export(struct cli_session *s);

#endif
