/* Reads an offer as a framework gets it from a master. Any thread may call this. */
#ifndef MU_MESOS_OFFER_READ_H
#define MU_MESOS_OFFER_READ_H

#include "domain/message.h"
#include "mesos/offers.pb-c.h"

/* Resources that struct mu_resources cannot hold, such as shared and revocable ones, are
 * left out, because the app scheduler cannot use them. MU_E_INVALID: an id is too long.
 * *out is only written on success, and the caller releases it. */
MU_NODISCARD int
mesos_offer_read(const Mesos__V1__Offer *m, struct mu_offer *out, struct mu_error *err);
/* Like mesos_offer_read(), but for an inverse offer, which has no resources. */
MU_NODISCARD int mesos_inverse_offer_read(const Mesos__V1__InverseOffer *m,
                                          struct mu_offer *out,
                                          struct mu_error *err);

#endif
