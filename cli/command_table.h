/* The table of all commands for users. The help, the manual page, the completions and the
 * parser read it. */
#ifndef MU_CLI_COMMAND_TABLE_H
#define MU_CLI_COMMAND_TABLE_H

#include <stdbool.h>

#include "cli/command.h"

/* All commands, in the order of the help. A row without a name ends the table. */
const struct cli_command *cli_command_table(void);
/* The command with this name, such as "app create" or "status", or NULL. */
const struct cli_command *cli_command_find(const char *name);
/* True for the first word of commands with two words, such as "app". */
bool cli_command_is_group(const char *word);

#endif
