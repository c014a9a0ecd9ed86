/* Changes the size of homes (homes.h) when their app asks for other resources, larger
 * volumes or more volumes. For each instance:
 *
 * 1. While the old task runs, RESERVE adds what the home lacks.
 * 2. When an offer shows the addition, the deployment may stop the old task.
 * 3. When an offer shows the volumes, GROW_VOLUME enlarges them, and CREATE adds the
 *    new ones.
 * 4. The new task starts, and UNRESERVE gives back what the task does not need.
 *
 * The registry knows nothing of these steps. The record of a home has the resources of
 * its latest task, and the dropped volumes (single.h). Whatever else is reserved for the
 * home carries the home's id, so the offers show it. So each step follows from the
 * definition and an offer, and a new leader or a rollback needs no special case. No step
 * destroys or shrinks a volume that has data. */
#ifndef MU_APPS_MACHINE_HOMES_RESIZE_H
#define MU_APPS_MACHINE_HOMES_RESIZE_H

#include <muster/buf.h>

#include "machine/homes/fit.h"
#include "machine/homes/homes.h"

struct goal;
struct sched_app;

/* Compare the app's homes with its goal. Call this before the app's tasks are killed. */
void resize_settle(struct scheduler *s, struct sched_app *a, const struct goal *g);
/* Does h have all that an instance of def needs? */
bool resize_is_done(const struct sched_home *h, const struct mu_app *def);
/* May a restart stop t? Not while t's home lacks resources for the next task. */
bool resize_may_stop(const struct sched_task *t);
/* Append ", and ..." with the reason if an old task of the app may not be stopped. */
void resize_put_waiting(const struct scheduler *s,
                        const char *app_id,
                        struct mu_buf *out);

/* An offer that homes may use. */
struct resize_offer {
    const struct mu_offer *offer;
    struct mu_resources *free;   /* what is left of it; shrinks by what a home uses */
    struct home_operations *ops; /* gets the operations for the offer's ACCEPT */
};
/* Steps 1 and 2 for all homes on the offer's agent. Also gives back additions that a
 * cancelled deployment has left. */
void resize_use_offer(struct scheduler *s, const struct resize_offer *o);

enum resize_answer {
    RESIZE_REFUSED, /* the offer lacks the volumes, or h->resize.why says what it lacks */
    RESIZE_ASKED,   /* a later offer will show the changed home */
    RESIZE_READY    /* h->resources and h->ports are ready for the next task */
};
/* Steps 3 and 4 for the home h, which has no task, and is wanted for a task of def. */
enum resize_answer resize_for_launch(struct scheduler *s,
                                     struct sched_home *h,
                                     const struct mu_app *def,
                                     const struct resize_offer *o);
/* Return the definition of the task that starts after RESIZE_READY. If the old task has
 * ended by itself while the host has no room, the instance starts again as it was. h is
 * NULL for an app without persistent volumes. */
const struct mu_app *resize_launch_def(const struct sched_app *a,
                                       const struct sched_home *h);

#endif
