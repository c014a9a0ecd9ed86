/* `muster secret key`, which works on the files of this host. */
#ifndef MU_CLI_SECRET_KEY_H
#define MU_CLI_SECRET_KEY_H

struct cli_session;

/* Returns the exit status. */
int cli_secret_key(struct cli_session *s);

#endif
