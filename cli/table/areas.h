/* The rows of the table of commands, in one array for each area. A row without a name
 * ends an array. ../command_table.c puts the areas in order.
 *
 * Keep the commands of a group together. The shell completion proposes the group's name
 * once for each command, and removes a duplicate only if it directly follows the same
 * name. */
#ifndef MU_CLI_AREAS_H
#define MU_CLI_AREAS_H

#include "cli/command.h"

#define CLI_READS_HISTORY CLI_ON_NODE, CLI_HISTORY_SINCE, CLI_NEWEST
#define CLI_STATS_TEXT                                                                   \
    "A column shows the highest value of its time. Dots mean that nothing was "          \
    "measured. ^ marks a release, and x a failed one."

extern const struct cli_command cli_area_apps[];
extern const struct cli_command cli_area_compose[];
extern const struct cli_command cli_area_hosts[];
extern const struct cli_command cli_area_data[];
extern const struct cli_command cli_area_watching[];
extern const struct cli_command cli_area_sites[];
extern const struct cli_command cli_area_transfers[];
extern const struct cli_command cli_area_people[];
extern const struct cli_command cli_area_setup[];

#endif
