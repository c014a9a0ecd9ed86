/* Repairs the modes of the directories above a sandbox. An old agent with a strict umask
 * has made directories that other users cannot pass, and a task without an image reaches
 * its sandbox through them. Any thread. Blocks. */
#ifndef MU_AGENT_DRIVER_MIGRATION_MODES_H
#define MU_AGENT_DRIVER_MIGRATION_MODES_H

#include "containers/users.h"

void modes_open_path(const char *work_dir,
                     const char *sandbox,
                     const struct plug_user *user);

#endif
