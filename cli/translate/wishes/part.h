/* A part of a project, as for `muster compose up web`.
 *
 * A service's definition depends on the others. So the whole project is translated, and
 * the others are cut out afterwards. Their images are neither built nor asked for. */
#ifndef MU_CLI_TRANSLATE_PART_H
#define MU_CLI_TRANSLATE_PART_H

#include "cli/translate/apps.h"
#include "cli/translate/reading/project.h"

/* Set `is_left_out` and `original` of the apps. */
void cmp_part_choose(struct cmp_apps *all, const struct cmp_wishes *wishes);
/* Remove what is left out, with its holders, folders and secrets, and add its paths to
 * `kept`. The one-off copy moves to all->out->one_off, and `awaited_jobs` there lists
 * the jobs that it needs. */
void cmp_part_cut(struct cmp_apps *all,
                  const struct cmp_wishes *wishes,
                  json_t *group,
                  json_t *kept);

#endif
