/* Creates the messages Offer and InverseOffer. Any thread may call this. */
#ifndef MU_MESOS_OFFER_WRITE_H
#define MU_MESOS_OFFER_WRITE_H

#include "domain/message.h"
#include "mesos/offers.pb-c.h"

/* `capabilities` has the bits (enum mu_framework_capability) of the framework that gets
 * the offer. These bits decide the form of the resources (see resources.h). */
Mesos__V1__Offer *mesos_offer_create(const struct mu_offer *o, uint32_t capabilities);

/* o->unavailable must be set. */
Mesos__V1__InverseOffer *mesos_inverse_offer_create(const struct mu_offer *o);

#endif
