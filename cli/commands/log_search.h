/* `muster app logs` with --grep or --since. The extension `logs` does the search. */
#ifndef MU_CLI_LOG_SEARCH_H
#define MU_CLI_LOG_SEARCH_H

struct cli_session;

/* `kind` is "app" or "job". Returns the exit status. */
int cli_search_logs(struct cli_session *s, const char *kind, const char *id);

#endif
