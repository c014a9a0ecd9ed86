/* muster export: writes all apps and groups to a file. Returns the exit status. */
#ifndef MU_CLI_EXPORT_H
#define MU_CLI_EXPORT_H

struct cli_session;

int cli_export(struct cli_session *s);

#endif
