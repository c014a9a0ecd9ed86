/* The leader's counts of crashes and requests (symptoms.h), in memory. Each definition of
 * an app has its own tally, so a new version or a rollback leaves the old faults behind.
 */
#ifndef MST_TALLIES_H
#define MST_TALLIES_H

#include "instance.h"
#include "verdict/app_verdict.h"

void mst_tallies_start(struct mst *m);
void mst_tallies_stop(struct mst *m);
/* Set f->symptoms. t may be NULL. */
void mst_tallies_judge(struct mst_tallies *t, struct mst_app_facts *f);

#endif
