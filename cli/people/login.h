/* `muster login URL [USER]` writes the user's own profile (connection/profile.h). */
#ifndef MU_CLI_LOGIN_H
#define MU_CLI_LOGIN_H

struct cli_session;

int cli_login(struct cli_session *s);
/* Log in at HOST:PORT with a CA and a password that have come over a trusted channel. */
int cli_login_as_admin(struct cli_session *s,
                       const char *address,
                       const char *ca,
                       const char *password);

#endif
