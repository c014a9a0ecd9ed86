/* Generates the help and the manual page from the table of commands. These functions do
 * no I/O. */
#ifndef MU_CLI_HELP_H
#define MU_CLI_HELP_H

#include <muster/buf.h>

#include "cli/command.h"

/* The everyday commands, on one screen of 24 lines. */
void cli_help_everyday(struct mu_buf *out);
/* All commands under their headings. */
void cli_help_all(struct mu_buf *out);
/* The options that the help of a command leaves out (guards.h). */
void cli_help_guards(struct mu_buf *out);
/* One line for each command. If `group` is not "", such as "app",
 * only the commands of that group are listed. */
void cli_help_list(const char *group, struct mu_buf *out);
/* The options between the group and the verb, if the command has any. */
void cli_help_leading(const struct cli_command *command, struct mu_buf *out);
/* Everything about one command. */
void cli_help_command(const struct cli_command *command, struct mu_buf *out);
/* The sections about the commands in the manual page muster(1). */
void cli_help_manual(struct mu_buf *out);

#endif
