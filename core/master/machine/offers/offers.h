/* The offers that frameworks have. An offer ends when the framework accepts or declines
 * it, when the master rescinds it, or when it expires. */
#ifndef MU_MASTER_MACHINE_OFFERS_OFFERS_H
#define MU_MASTER_MACHINE_OFFERS_OFFERS_H

#include "master/machine/structs.h"

/* Take these free resources of agent a for an offer to a framework in one of its roles.
 * The caller sends the offer. */
struct master_offer *master_offer_create(struct master *m,
                                         struct alloc_seat *seat,
                                         struct master_agent *a,
                                         const struct mu_resources *r);
/* The most offers in one OFFERS message to f. The app scheduler of this process sets
 * latest_state of REVIVE to 1 if it wants only one instance. Until its first answer, a
 * message then has few offers. If it is full, its latest_state is 1 too. */
size_t master_offers_per_message(const struct master *m,
                                 const struct master_framework *f);
/* Decide whether f must answer some of its offers before it gets more. Call this when f
 * has got a message with offers. */
void master_offers_pace(struct master *m, struct master_framework *f);
/* TIMER_STALL: f has not answered its offers in time. Let other frameworks have the
 * agents that the allocator has kept for f. */
void master_offers_stall(struct master *m, struct master_framework *f);
/* Start the timer that calls master_offer_expire(). Returns its duration in ms, or 0 if
 * offers never expire. */
uint64_t master_offer_set_timer(struct master *m, struct master_offer *o);
/* Free o, and count its resources as free again. The framework is not notified. */
void master_offer_end(struct master *m, struct master_offer *o);
/* End o and tell the framework. */
void master_offer_rescind(struct master *m, struct master_offer *o);
/* End all offers of an agent and tell the frameworks. */
void master_agent_rescind_offers(struct master *m, struct master_agent *a);
/* End all offers to f. The framework is not notified. */
void master_framework_end_offers(struct master *m, struct master_framework *f);

/* ---- DECLINE ---- */

/* DECLINE: a framework refuses offers. The master then does not offer these resources to
 * it for a while. */

void master_on_decline(struct master *m,
                       struct master_framework *f,
                       const struct mu_msg *msg);
/* For the next refuse_ms, do not offer the resources r of agent a to this seat. A seat is
 * a framework in one of its roles. */
void master_refuse(struct master *m,
                   struct alloc_seat *seat,
                   struct master_agent *a,
                   const struct mu_resources *r,
                   uint64_t refuse_ms);

#endif
