/* The commands `muster diff` and `muster apply`. Each returns the exit status. */
#ifndef MU_CLI_APPLY_APPLY_H
#define MU_CLI_APPLY_APPLY_H

struct cli_session;

int cli_diff(struct cli_session *s);
int cli_apply(struct cli_session *s);

#endif
