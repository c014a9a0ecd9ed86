/* Repairs the modes of directories that an earlier release has made. The functions block.
 */
#ifndef MU_AGENT_DRIVER_MIGRATION_MODES_H
#define MU_AGENT_DRIVER_MIGRATION_MODES_H

#include <muster/host.h>

#include "agent/machine/agent.h"
#include "containers/users.h"

/* An old agent with a strict umask has made directories that other users cannot pass, and
 * a task without an image reaches its sandbox through them. Let the user pass all
 * directories above `dir`. Any thread. */
void modes_open_path(const char *work_dir, const char *dir, const struct plug_user *user);

/* Releases up to 0.6.0 leave the directories of containers/private_dirs.h open. Close
 * them, after admitting the users of the running tasks that pass them. Call this function
 * while you handle AGENT_FX_RECOVER. */
void modes_close_old(const struct mu_host *host,
                     const struct agent *machine,
                     const char *work_dir);

#endif
