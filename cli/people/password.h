/* `muster user password` changes the password of the user who is signed in. */
#ifndef MU_CLI_PEOPLE_PASSWORD_H
#define MU_CLI_PEOPLE_PASSWORD_H

struct cli_session;

int cli_user_password(struct cli_session *s);

#endif
