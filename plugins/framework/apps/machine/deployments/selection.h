/* Chooses the instances to kill when an app has too many. Pure.
 *
 * Instances that a user named are killed first. The others are chosen so that every
 * GROUP_BY constraint stays evenly distributed. If several instances are equally
 * suitable, the instance with the lowest rank is killed first. If the ranks are equal,
 * the app's killSelection decides whether the youngest or the oldest instance is killed
 * first. In the private network, instances with volumes go from the highest number down
 * instead, so that the names of the others have no gap.
 *
 * With keepSpread, the host with the most instances comes before the age. Without it, the
 * host decides only between instances that were launched together. */
#ifndef MU_APPS_MACHINE_DEPLOYMENTS_SELECTION_H
#define MU_APPS_MACHINE_DEPLOYMENTS_SELECTION_H

#include <muster/app.h>

struct selection_item {
    void *task; /* opaque; belongs to the caller */
    const char *id;
    bool listed;          /* a user named it */
    uint32_t rank;        /* the lowest is killed first */
    uint32_t home_number; /* 0 for other instances */
    /* Wall-clock times. started_ms is 0 if the task never started. */
    int64_t started_ms, staged_ms;
    const char *host;
    const struct mu_pairs *attributes;
    /* Set by selection_pick(). crowd: the instances on its host that would outlast it. */
    size_t number;
    uint32_t crowd;
    bool keeps_spread;
};

/* The rank of a task by its state, from low to high: unreachable, staging, starting,
 * running, all others. */
uint32_t selection_rank(uint32_t task_state);

/* Move the victims to the front of items, in the order in which they are to be killed.
 * Returns the number of victims. The function chooses enough victims to leave `keep`
 * instances, and every item with `listed` set is always a victim. `app` supplies the
 * constraints and the kill selection. */
size_t selection_pick(const struct mu_app *app,
                      struct selection_item *items,
                      size_t count,
                      size_t keep);

#endif
