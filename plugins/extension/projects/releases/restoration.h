/* Turns the plan of a rollback, or of new variables, into a release record. The CLI, the
 * web UI and the leader's own rollback all take this way. Loop thread. */
#ifndef REL_RESTORATION_H
#define REL_RESTORATION_H

#include "releases/record.h"

/* Fill a new record. `replaces`: its deployment may cancel those in its way. */
void rel_restoration_fill(struct rel_record *r,
                          const struct prj_project *j,
                          const struct prj_plan *plan,
                          bool replaces);

#endif
