/* Lets all masters use the repository `cluster` of a target that is a directory.
 *
 * Their user has another uid on each host, so the package runs them all with one primary
 * group (scripts/debian/unprivileged). Each master opens the files that it owns to that
 * group. A master with any other primary group changes no permissions. */
#ifndef BACKUPS_PROGRAM_SHARING_H
#define BACKUPS_PROGRAM_SHARING_H

#include <stdbool.h>

#include <muster/error.h>

/* Call these around restic. `target` is the target's directory. */
void sharing_begin(void);
void sharing_end(const char *target);
/* Fail with a remedy unless this master may use the repository, or may create it. */
int sharing_check_access(const char *target, bool may_create, struct mu_error *err);
/* The step `probe`: could this master save there? `snapshot` is the beginning of the id
 * of the leader's last save, or "". */
int sharing_probe(const char *target, const char *snapshot, struct mu_error *err);

#endif
