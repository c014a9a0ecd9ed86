/* Changes that wait until a deploy restarts the service anyway.
 *
 * Only the masters know what restarts. So the first translation leaves such a change out,
 * and lists the service as `postponed`. If the dry run restarts it, cli/apply/corrected.h
 * translates the project again, with the service in `restarting`. */
#ifndef MU_CLI_TRANSLATE_POSTPONED_H
#define MU_CLI_TRANSLATE_POSTPONED_H

#include "cli/translate/apps.h"

/* Whether only an administrator may change the service, which `restarting` says with a
 * null. */
bool cmp_is_withheld(const struct cmp_apps *all, const struct cmp_app *a);
/* Whether to write a change that is not worth a restart. `is_stored`: the stored service
 * has it already. */
bool cmp_rides_along(struct cmp_apps *all, const struct cmp_app *a, bool is_stored);
/* Whether new `files` must wait for a change of the service, because they would run a job
 * or an exited service, which an unchanged file must not do. */
bool cmp_files_must_wait(struct cmp_apps *all, const struct cmp_app *a);

#endif
