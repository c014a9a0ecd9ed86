/* `muster credential`: the credentials with which hosts sign in, and what the removal of
 * a host means for them. The extension `identities` decides. Each command returns its
 * exit status. */
#ifndef MU_CLI_PEOPLE_CREDENTIALS_H
#define MU_CLI_PEOPLE_CREDENTIALS_H

struct cli_session;

int cli_credential_list(struct cli_session *s);
int cli_credential_revoke(struct cli_session *s);
int cli_credential_end_shared(struct cli_session *s);

/* Say whether the removed node can come back. Other clusters than secure ones get no
 * text. */
void cli_credential_tell_removal(struct cli_session *s, const char *id, const char *host);
void cli_credential_warn_of_master(struct cli_session *s, const char *host);

#endif
