/* `muster orphan list` and `muster orphan delete`: the tasks and volumes that the
 * registry has never known. */
#ifndef MU_CLI_COMMANDS_ORPHANS_H
#define MU_CLI_COMMANDS_ORPHANS_H

struct cli_session;

int cli_orphan_list(struct cli_session *s);
int cli_orphan_delete(struct cli_session *s);

#endif
