/* See option_help.h. */
#include "cli/option_help.h"

#include <string.h>

#include "base/alloc.h"
#include "base/check.h"

#define PROJECT_NAME_HELP                                                                \
    "For a Compose file: the project name. Default: the name that Compose would choose."
#define FORCED_RESTORE_HELP                                                              \
    "Restore even if this skips volumes of the backup, "                                 \
    "leaves a bind mount on the old host, or separates a service from its shared "       \
    "volumes."

static const struct {
    const char *command;
    enum cli_option option;
    const char *help;
} own_helps[] = {
    {"node drain", CLI_FORCE, "Stop all tasks of the host now, as with --deadline=0s."},
    {"node switch", CLI_YES, "Drain the host even if some apps cannot follow."},
    {"node switch", CLI_DEADLINE, "As for 'muster node drain'."},
    {"node reboot", CLI_FORCE,
     "Do not wait for healthy apps, for the gateways, or for an instance's turn to "
     "stop."},
    {"node remove", CLI_FORCE,
     "Do not wait until an unresponsive host is marked unreachable."},
    {"credential end-shared", CLI_FORCE, "Continue even if hosts may be locked out."},
    {"deployment cancel", CLI_FORCE,
     "Leave the apps as they are, instead of rolling them back."},
    {"image push", CLI_FORCE, "The same as --allow-other-platform."},
    {"secret set", CLI_FORCE, "Cancel running deployments that block the change."},
    {"app delete", CLI_FORCE, "Cancel running deployments that block the deletion."},
    {"task kill", CLI_FORCE,
     "With --scale: cancel running deployments that block the scaling."},
    {"node drain", CLI_DEADLINE,
     "Stop the remaining tasks after this time. Default: the master's --drain_deadline."},
    {"node reboot", CLI_DEADLINE,
     "Stop the remaining tasks after this time. Default: 1h."},
    {"run", CLI_NAME,
     "The id of the app. Default: derived from the image or the command."},
    {"apply", CLI_NAME, PROJECT_NAME_HELP},
    {"diff", CLI_NAME, PROJECT_NAME_HELP},
    {"convert", CLI_NAME, PROJECT_NAME_HELP},
    {"convert", CLI_NETWORK,
     "The network for the services: 'private' for Muster's private network, or 'bridge' "
     "for Docker's default bridge. Default: bridge."},
    {"compose ps", VERB_FILTER,
     "With status=STATE, list only the instances in that state."},
    {"compose ls", VERB_FILTER,
     "With name=TEXT, list only the projects with TEXT in their name."},
    {"volume copy", CLI_FROM_BACKUP,
     "Copy from this backup. 'muster volume backups APP' lists the ids."},
    {"compose restore", CLI_FROM_BACKUP,
     "The backup to restore. 'muster compose backup --list' shows the ids."},
    {"compose restore", CLI_FORCE_MOVE, FORCED_RESTORE_HELP},
    {"volume restore", CLI_FORCE_MOVE, FORCED_RESTORE_HELP},
};

struct cli_option_row cli_option_row_for(const struct cli_command *command,
                                         enum cli_option option)
{
    struct cli_option_row row = *cli_option_row(option);
    if ((option == CLI_FORCE || option == VERB_FORCE) &&
        cli_option_is_in(GUARD_DATA_LOSS, command->options)) {
        row.help = "Cancel running deployments, and skip the guards that protect no "
                   "data. Prefer the flag that the error names.";
    }
    for (size_t i = 0; i < MU_COUNT_OF(own_helps); i++) {
        if (own_helps[i].option == option &&
            strcmp(own_helps[i].command, command->name) == 0) {
            row.help = own_helps[i].help;
        }
    }
    return row;
}
