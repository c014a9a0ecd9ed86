/* The command `muster diff`: the dry run of a release. Returns the exit status. */
#ifndef MU_CLI_APPLY_DIFF_H
#define MU_CLI_APPLY_DIFF_H

struct cli_session;

int cli_diff(struct cli_session *s);

#endif
