/* Apps with `holdsOnly`, which have one home (homes.h) and never a task.
 *
 * A holder waits in the launch queue like another app, until an offer shows its home with
 * all volumes at their sizes. Then the home counts as having data, because others may
 * write to it. Borrowers do not take the volumes out of the offers, so the home can
 * change while they run. */
#ifndef MU_APPS_MACHINE_HOMES_HOLDERS_H
#define MU_APPS_MACHINE_HOMES_HOLDERS_H

#include "machine/homes/homes.h"

struct goal;
struct sched_app;

/* Queue the holder if its home is not as the goal says. Call this after homes_settle().
 */
void holders_settle(struct scheduler *s, struct sched_app *a, const struct goal *g);
/* The master offers a restored volume before its agent has moved the data. Another app
 * learns from its task that this has worked. A holder waits until the data is not listed
 * as kept any more. */
bool holders_await_data(struct scheduler *s,
                        struct sched_home *h,
                        const struct mu_offer *o);
/* An offer has shown the complete home of the queued holder. */
void holders_found(struct scheduler *s, struct sched_app *a, struct sched_home *h);

#endif
