/* `muster approval`: settings that the deployers of one service may use. The extension
 * `approvals` decides. Each command returns its exit status. */
#ifndef MU_CLI_PEOPLE_APPROVALS_H
#define MU_CLI_PEOPLE_APPROVALS_H

struct cli_session;

int cli_approval_add(struct cli_session *s);
int cli_approval_list(struct cli_session *s);
int cli_approval_remove(struct cli_session *s);

#endif
