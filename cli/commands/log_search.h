/* `muster app logs` with --grep or --since. The extension `logs` does the search. */
#ifndef MU_CLI_LOG_SEARCH_H
#define MU_CLI_LOG_SEARCH_H

struct cli_session;

/* Returns the exit status. */
int cli_search_logs(struct cli_session *s, const char *app_id);

#endif
