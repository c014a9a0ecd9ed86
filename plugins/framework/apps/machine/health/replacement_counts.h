/* Counts the unhealthy instances of an app, and the replacements that are under way.
 * replacements.h explains what these counts are for. */
#ifndef MU_APPS_MACHINE_HEALTH_REPLACEMENT_COUNTS_H
#define MU_APPS_MACHINE_HEALTH_REPLACEMENT_COUNTS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/list.h"

struct sched_task;

struct replacements {
    uint32_t failing;    /* unhealthy tasks that must be replaced */
    struct mu_list news; /* unhealthy tasks that failed a check in this step */
    /* Tasks that are being killed because they are unhealthy, and replacements that are
     * not healthy yet. */
    uint32_t under_way;
    uint32_t owed;      /* replacements that must still be launched */
    uint32_t instances; /* instances that the app should have */
    bool is_told;       /* the warning about waiting tasks was logged */
};

/* Call this for a new task. If a replacement must still be launched (`owed`), t becomes
 * that replacement. */
void replacement_counts_add(struct sched_task *t);
/* Call this when the class (tasks/tally.h) or the verdict of t may have changed. */
void replacement_counts_update(struct sched_task *t);
/* Call this when t has ended. */
void replacement_counts_end(struct sched_task *t);
/* Set whether t counts in `under_way`. A task counts while it is a replacement that is
 * not healthy yet, or while it is being killed as unhealthy. */
void replacement_counts_set(struct sched_task *t, bool is_replacement);

#endif
