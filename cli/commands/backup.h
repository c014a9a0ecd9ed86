/* `muster backup save` and `muster backup restore`. */
#ifndef MU_CLI_BACKUP_H
#define MU_CLI_BACKUP_H

#include <muster/buf.h>

struct cli_session;

int cli_backup_save(struct cli_session *s);
int cli_backup_save_to(struct cli_session *s, const char *path);
int cli_backup_restore(struct cli_session *s);
/* `path` is only shown. has_keys: the leader has the keys of the file's secrets. */
int cli_backup_restore_bytes(struct cli_session *s,
                             const char *path,
                             const struct mu_buf *bytes,
                             bool has_keys);

#endif
