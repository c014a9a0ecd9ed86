/* The offers that arrived in the current scheduler_step(). At the end of the step, each
 * offer has been used or declined. */
#ifndef MU_APPS_MACHINE_LAUNCH_OFFERS_H
#define MU_APPS_MACHINE_LAUNCH_OFFERS_H

#include "domain/message.h"
#include "machine/homes/fit.h"

struct launch;
struct scheduler;

struct sched_offer {
    struct mu_offer offer;
    struct mu_resources free;       /* resources that `launch` does not use */
    struct launch *launch;          /* NULL: the offer has no tasks yet */
    struct home_operations changes; /* for `launch`, see homes/resize.h */
    bool is_used;                   /* an ACCEPT was sent already */
};
struct sched_offers {
    struct sched_offer *v;
    size_t count, cap;
};

void offers_on_message(struct scheduler *s, const struct mu_msg *m);
void offers_settle(struct scheduler *s);
void offers_release(struct scheduler *s);

#endif
