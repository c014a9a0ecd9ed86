/* Handles the command lines that are not commands for users. Most of them belong to the
 * daemon (system/programs.h). */
#ifndef MU_CLI_DAEMON_H
#define MU_CLI_DAEMON_H

#include <stdbool.h>

/* True for a word such as "local". */
bool cli_daemon_has_command(const char *word);
/* Replace this process with the daemon. The function returns, with the exit status, if it
 * can answer without the daemon, or if the daemon cannot be started. */
int cli_daemon_run(int argc, char **argv);
/* Say that there is no command with this first word. Returns the exit status. */
int cli_daemon_refuse(const char *word);

#endif
