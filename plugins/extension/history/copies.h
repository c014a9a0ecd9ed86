/* Masters fetch the rows that they lack from each other: a standby from the leader, and
 * the leader from all others. Loop thread only. */
#ifndef HST_COPIES_H
#define HST_COPIES_H

#include <muster/problems.h>

#include "instance.h"

int hst_copies_start(struct hst *h, struct mu_error *err);
/* Call this when is_leading or is_started has changed. */
void hst_copies_reset(struct hst *h);
void hst_copies_release(struct hst *h);
/* The faults of this master and of those that it asks. */
void hst_copies_problems(void *instance, const struct mu_problem_reader *reader);

#endif
