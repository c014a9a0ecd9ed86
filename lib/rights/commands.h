/* Hides the commands of Compose services from viewers.
 *
 * The CLI interpolates variables before it sends a service, so the master cannot tell
 * which word of a command is a password. Viewers therefore see no word of it. */
#ifndef PLUG_COMMANDS_H
#define PLUG_COMMANDS_H

#include "rights/viewer.h"

#define PLUG_HIDDEN "(hidden)"

/* Change a private copy: its command, checks, hooks and backup commands. */
void plug_hide_commands(struct mu_app *app);
bool plug_sees_app_commands(const struct plug_viewer *v, const struct mu_app *app);
bool plug_sees_task_commands(const struct plug_viewer *v, const struct mu_task_info *t);

#endif
