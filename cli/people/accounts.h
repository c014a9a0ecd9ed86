/* `muster user`, `muster token` and `muster whoami`. Each returns the exit status. */
#ifndef MU_CLI_ACCOUNTS_H
#define MU_CLI_ACCOUNTS_H

#include "cli/option.h"

struct cli_session;

#define CLI_RIGHTS CLI_ROLE, CLI_ROLE_APPS, CLI_ROLE_HOSTS, CLI_ROLE_PORTS

int cli_user_add(struct cli_session *s);
int cli_user_list(struct cli_session *s);
int cli_user_set(struct cli_session *s);
int cli_user_remove(struct cli_session *s);
int cli_token_create(struct cli_session *s);
int cli_token_list(struct cli_session *s);
int cli_token_revoke(struct cli_session *s);
int cli_token_resume(struct cli_session *s);
int cli_whoami(struct cli_session *s);

#endif
