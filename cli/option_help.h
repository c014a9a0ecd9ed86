/* The help of an option that means something more specific for one command than its row
 * in option.c says. */
#ifndef MU_CLI_OPTION_HELP_H
#define MU_CLI_OPTION_HELP_H

#include "cli/command.h"

/* The option's row, with the help for this command. */
struct cli_option_row cli_option_row_for(const struct cli_command *command,
                                         enum cli_option option);

#endif
