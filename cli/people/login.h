/* `muster login URL [USER]` writes the user's own profile (connection/profile.h). */
#ifndef MU_CLI_LOGIN_H
#define MU_CLI_LOGIN_H

struct cli_session;

int cli_login(struct cli_session *s);

#endif
