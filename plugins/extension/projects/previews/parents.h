/* What a group records about the previews inside it, such as /pr for /pr/12. Their apps
 * and jobs are members of its book, but their changes are no releases of it. So it keeps
 * none of their images, and its rollback leaves them alone. The functions are pure. */
#ifndef PRJ_PARENTS_H
#define PRJ_PARENTS_H

#include "project.h"

/* Does this app or job belong to a preview inside the project? */
bool prj_is_in_inner_preview(const struct prj_project *j, const char *id);
/* Are all of these in such previews? False for an empty list. */
bool prj_are_in_inner_previews(const struct prj_project *j, const struct mu_strings *ids);
/* Mark the book and its members. Call this after the facts of a survey are recorded. */
void prj_parent_settle(struct prj_project *j);

#endif
