/* The offers that the scheduler has not answered yet. The offers of one message form a
 * round: the scheduler places instances on them, and then uses or declines each. A small
 * round ends in the step in which it arrives. A large round takes several steps, and
 * later offers wait for its end. */
#ifndef MU_APPS_MACHINE_LAUNCH_OFFERS_H
#define MU_APPS_MACHINE_LAUNCH_OFFERS_H

#include "domain/message.h"
#include "machine/homes/fit.h"

struct launch;
struct round;
struct scheduler;

struct sched_offer {
    struct mu_offer offer;
    struct mu_resources free;       /* resources that `launch` does not use */
    struct launch *launch;          /* NULL: the offer has no tasks yet */
    struct home_operations changes; /* for `launch`, see homes/resize.h */
    bool is_used;                   /* an ACCEPT was sent already */
    bool is_void;                   /* it was rescinded, or the link broke */
    bool ends_message;
    bool is_of_few; /* its message was cut short, because one instance was wanted */
};
struct sched_offers {
    struct sched_offer *v;
    size_t count, cap;
    size_t in_round;     /* the first offers form the open round; 0: none is open */
    size_t answered;     /* the first offers of the round are used or declined */
    struct round *round; /* while instances are being placed */
    uint64_t passes;     /* the number of the current pass over the offers, from 1 */
    int64_t work_left;   /* in this step, in units of about 10 ns */
    /* The round has planned or changed homes (homes/homes.h). It must end in this step,
     * because a home must not change between that decision and its commit. */
    bool has_homes;
};

static inline bool offers_may_go_on(const struct sched_offers *all)
{
    return all->work_left > 0 || all->has_homes;
}

void offers_on_message(struct scheduler *s, const struct mu_msg *m);
/* Continue the open round, or begin the next one. */
void offers_settle(struct scheduler *s);
void offers_release(struct scheduler *s);

#endif
