/* The restore of one volume of a Compose app replaces a whole home. The new home, the
 * heir, also gets the other volumes of the replaced one. The agent first turns those into
 * kept volumes, so the two homes must wait for each other. */
#ifndef MU_APPS_MACHINE_HOMES_HEIRS_H
#define MU_APPS_MACHINE_HOMES_HEIRS_H

#include "machine/homes/homes.h"

/* Fill the empty `out`: container path -> the id under which the agent keeps that data
 * after h is given up. */
void heirs_list_kept_ids(const struct sched_home *h, struct mu_pairs *out);
/* Does h inherit a volume that the replaced home has not released yet? */
bool heirs_must_wait(const struct scheduler *s, const struct sched_home *h);
/* Does any home wait for a volume of `old`? */
bool heirs_exist(const struct scheduler *s, const struct sched_home *old);

#endif
