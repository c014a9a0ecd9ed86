/* A CLI before 0.5.0 knows neither the labels that record renames, nor that a retired
 * owner needs no network (apps/applying/owners.h). One before 0.6.0 does not know the
 * label with an image's ID. Their `apply` must not undo these. */
#ifndef MRT_OLDER_OWNERS_H
#define MRT_OLDER_OWNERS_H

#include "apply/plan.h"

/* Complete the definitions of p->batch. Call this before permissions are checked, because
 * the result is what gets stored. Adds a fault for an app that would lose a renamed
 * volume. Returns 0, or the error of a view. */
int mrt_older_owners_complete(struct mrt_plan *p, const struct plug_viewer *v);

#endif
