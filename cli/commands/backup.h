/* `muster backup save` and `muster backup restore`. */
#ifndef MU_CLI_BACKUP_H
#define MU_CLI_BACKUP_H

struct cli_session;

int cli_backup_save(struct cli_session *s);
int cli_backup_restore(struct cli_session *s);

#endif
