/* Refuses a feature while a master runs that would damage it.
 *
 * Masters are upgraded one by one, and any of them may lead next. A master that does not
 * know a member of a definition would start tasks without that member, and drop it at the
 * next change. Each master names its version in the election, so a feature can wait for
 * the version that has brought it. A master that is not running is not considered.
 *
 * Masters are at most one minor version apart, so a caller names only the version in
 * development, and each release deletes the callers. Check a field of a definition only
 * if the stored version lacks it, so that an app that has it can still be changed. */
#ifndef MU_APPS_MACHINE_COMMANDS_VERSION_CHECK_H
#define MU_APPS_MACHINE_COMMANDS_VERSION_CHECK_H

#include "machine/commands/proposal.h"

/* Refuse `feature`, a plural such as "secret volumes", if a master is older than the
 * version `since`. `path` is the member of the request, and must be a constant. */
MU_NODISCARD int version_check(const struct scheduler *s,
                               const char *since,
                               const char *feature,
                               const char *path,
                               struct outcome *o);
/* The same for a feature that the agents must know too. */
MU_NODISCARD int version_check_hosts(const struct scheduler *s,
                                     const char *since,
                                     const char *feature,
                                     struct outcome *o);

#endif
