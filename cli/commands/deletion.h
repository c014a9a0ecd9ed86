/* Tells what the deletion of apps and pods affects besides their tasks: their volumes,
 * and the apps that depend on them. */
#ifndef MU_CLI_DELETION_H
#define MU_CLI_DELETION_H

#include <muster/task.h>

struct cli_session;

/* Print these facts about the absolute ids to standard error. If there are any, ask
 * whether to go on, unless --yes is given. is_stated: the command's own words say that it
 * deletes these apps, so a script is not asked. Returns the exit status: CLI_DONE if the
 * apps may be deleted. */
int cli_deletion_confirm(struct cli_session *s,
                         const struct mu_strings *ids,
                         bool is_stated);

#endif
