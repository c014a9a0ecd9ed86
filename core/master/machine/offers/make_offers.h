/* Offers the free resources of agents to frameworks. The allocator decides which
 * framework gets an offer (allocator.h). */
#ifndef MU_MASTER_MACHINE_OFFERS_MAKE_OFFERS_H
#define MU_MASTER_MACHINE_OFFERS_MAKE_OFFERS_H

#include "master/machine/structs.h"

/* Run the allocator and send its offers to the frameworks. With is_for_own_only, only
 * those of this process get offers. */
void master_make_offers(struct master *m, bool is_for_own_only);

/* ---- offers that are kept too long ---- */

/* The timer of offer o has fired. If other frameworks want the resources, rescind the
 * offer and let those frameworks get them first. Otherwise rescind the offer only if
 * --offer_timeout is set. */
void master_offer_expire(struct master *m, struct master_offer *o);

#endif
