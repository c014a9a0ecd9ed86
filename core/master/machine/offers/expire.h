/* Offers that a framework has kept for too long. */
#ifndef MU_MASTER_MACHINE_OFFERS_EXPIRE_H
#define MU_MASTER_MACHINE_OFFERS_EXPIRE_H

#include "master/machine/structs.h"

/* The timer of offer o has fired. If other frameworks want the resources, rescind the
 * offer and let those frameworks get them first. Otherwise rescind the offer only if
 * --offer_timeout is set. */
void master_offer_expire(struct master *m, struct master_offer *o);

#endif
