/* Parses the arguments of one command. The parser does no I/O. */
#ifndef MU_CLI_ARGUMENTS_H
#define MU_CLI_ARGUMENTS_H

#include <muster/error.h>

#include "base/vec.h"
#include "cli/command.h"

struct cli_option_value {
    enum cli_option option;
    const char *text; /* NULL: the option takes no value */
};

/* All strings are borrowed from argv. A zeroed struct is empty. */
struct cli_arguments {
    MU_VEC(const char *) words; /* arguments that are not options */
    MU_VEC(struct cli_option_value) values;
};

/* Parse argv, which begins after the command's name. A mistake returns MU_E_INVALID, and
 * `err` describes it. The caller releases `out` in any case. With --help, the number of
 * words is not checked. */
MU_NODISCARD int cli_arguments_parse(const struct cli_command *command,
                                     int argc,
                                     const char *const *argv,
                                     struct cli_arguments *out,
                                     struct mu_error *err);
/* Parse the options between the group of `command` and its verb. argv begins after the
 * group. Returns how many words they take, or MU_E_INVALID. */
MU_NODISCARD int cli_arguments_parse_leading(const struct cli_command *command,
                                             int argc,
                                             const char *const *argv,
                                             struct cli_arguments *out,
                                             struct mu_error *err);
void cli_arguments_release(struct cli_arguments *a);

/* True if the option may follow the command's name. */
bool cli_takes(const struct cli_command *command, enum cli_option option);

bool cli_has(const struct cli_arguments *a, enum cli_option option);
/* The last value of the option, or NULL. */
const char *cli_value(const struct cli_arguments *a, enum cli_option option);
/* The value of an option of the kind CLI_COUNT. */
uint64_t
cli_count(const struct cli_arguments *a, enum cli_option option, uint64_t if_missing);

#endif
