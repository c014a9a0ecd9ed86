/* The numbers of an app's homes, which its instances get as MU_LABEL_NUMBER. A home has
 * the lowest number that was free when it was made, and keeps it.
 *
 * The number is also a part of the home's id, and so of the ids of its volumes. So it is
 * known where no record is left: for kept volumes, and after the loss of the registry.
 * Homes of older versions have it only in their records, from their next launch on. */
#ifndef MU_APPS_MACHINE_HOMES_NUMBERS_H
#define MU_APPS_MACHINE_HOMES_NUMBERS_H

#include <muster/task.h>

#include "machine/homes/homes.h"

/* The lowest number that no home of the app has. Homes that are given up have none. */
uint32_t numbers_find_free(const struct scheduler *s, const char *app_id);
/* Returns HOME_NO_NUMBER if there is none. */
uint32_t numbers_of_task(const struct mu_task_info *task);
/* Call this before a launch in h, which stores the home. */
void numbers_settle(const struct scheduler *s, struct sched_home *h);

#endif
