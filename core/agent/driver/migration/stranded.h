/* Protects data that is stranded in a sandbox.
 *
 * Older agents did not resolve a relative host path against the task's other volumes
 * (mounts/plan.h). Their tasks wrote to the sandbox's own directory, which the volume
 * should have covered. That directory may hold the only copy of a database. So the agent
 * warns about each such directory that has files, and does not remove its sandbox until a
 * person has removed the directory.
 *
 * The journal tells where to look: it has the volumes of recent tasks, the persistent
 * volumes of the agent, and all sandboxes. The journal forgets deleted apps, so the
 * findings are stored in <work_dir>/meta/stranded. */
#ifndef MU_AGENT_DRIVER_MIGRATION_STRANDED_H
#define MU_AGENT_DRIVER_MIGRATION_STRANDED_H

#include <muster/host.h>

#include "agent/machine/agent.h"

struct stranded;

struct stranded *stranded_create(const struct mu_host *host, const char *work_dir);
void stranded_destroy(struct stranded *s);
/* Call this for each record of the journal when the agent starts. */
void stranded_note(struct stranded *s, const struct agent_record *r);
/* Call this once after the last record. It looks at the disk, warns, and blocks. */
void stranded_survey(struct stranded *s);
/* Warn and return -EBUSY if the sandbox must not be removed. Any thread, after the
 * survey. Blocks. */
MU_NODISCARD int
stranded_check(const struct stranded *s, const char *sandbox, struct mu_error *err);

#endif
