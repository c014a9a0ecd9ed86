/* `muster backup target ...` and `muster backup recover`. */
#ifndef MU_CLI_TARGETS_H
#define MU_CLI_TARGETS_H

struct cli_session;

int cli_backup_target(struct cli_session *s);
int cli_backup_recover(struct cli_session *s);

#endif
