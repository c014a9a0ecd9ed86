/* The record of why a release has failed. The version of the app that was at fault keeps
 * it (apps/releases.h). Each holder owns its own copy. */
#ifndef MU_APPS_MACHINE_RELEASES_FAILURE_H
#define MU_APPS_MACHINE_RELEASES_FAILURE_H

#include "machine/scheduler.h"

/* The limit of a reason, and of an instance's last output. */
#define RELEASE_OUTPUT_MAX 8192u

/* Both functions accept NULL. */
struct scheduler_release_failure *
release_failure_copy(const struct scheduler_release_failure *f);
void release_failure_destroy(struct scheduler_release_failure *f);

#endif
