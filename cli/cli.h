/* The commands for users: `muster app list` and others. They talk to a master over HTTP.
 * Main thread. */
#ifndef MU_CLI_CLI_H
#define MU_CLI_CLI_H

#include <stdbool.h>

#include <muster/buf.h>

#include "cli/connection/host_config.h"

/* True if the arguments name a command for users. Options such as --url may come before
 * the command. */
bool cli_is_called(int argc, const char *const *argv);
/* Run the command, and return the exit status. */
int cli_run(int argc, const char *const *argv, cli_find_leader_fn find_leader);
/* Write the first words of the commands to `out`, which has space for `most` words, and
 * return their number. The caller uses them to suggest a correction for a misspelled
 * command. */
size_t cli_first_words(const char **out, size_t most);
/* Return the command that the user probably means by a first word that is not a command.
 * For example, "logs" gives "app logs". Returns NULL if there is no suggestion. The
 * string lives as long as the process. */
const char *cli_suggestion(const char *word);
/* One line for each command, for `muster --help`. */
void cli_overview(struct mu_buf *out);
/* The manual page muster(1). */
void cli_manual(struct mu_buf *out);

#endif
