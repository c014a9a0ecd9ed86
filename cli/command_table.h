/* The table of all commands for users. The help, the manual page, the completions and the
 * parser read it. */
#ifndef MU_CLI_COMMAND_TABLE_H
#define MU_CLI_COMMAND_TABLE_H

#include <stdbool.h>

#include "cli/command.h"

/* All commands, in the order of the help. NULL follows the last one. */
const struct cli_command *cli_command_first(void);
const struct cli_command *cli_command_next(const struct cli_command *command);
/* The first command of the group that the word names, or NULL. */
const struct cli_command *cli_command_first_of(const char *word);
/* The command with this name, such as "app create" or "status", or NULL. */
const struct cli_command *cli_command_find(const char *name);
/* The same for two words that a user has typed. "host" works for "node", and "delete" and
 * "remove" work for each other, as do "create" and "add". */
const struct cli_command *cli_command_find_in(const char *group, const char *verb);
/* The table's own name for a group. Any other word is returned as it is. */
const char *cli_command_own_group(const char *word);
/* True for the first word of commands with two words, such as "app". */
bool cli_command_is_group(const char *word);

#endif
