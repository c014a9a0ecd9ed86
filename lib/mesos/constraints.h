/* Converts the offer constraints of a framework. Any thread may call this. */
#ifndef MU_MESOS_CONSTRAINTS_H
#define MU_MESOS_CONSTRAINTS_H

#include "domain/offer_constraints.h"
#include "mesos/scheduler.pb-c.h"

/* The caller owns a reference to *out. If m is NULL or has no constraints, *out is NULL.
 * On MU_E_INVALID or MU_E_LIMIT, err has the error text for the framework. */
MU_NODISCARD int mesos_constraints_read(const Mesos__V1__Scheduler__OfferConstraints *m,
                                        struct offer_constraints **out,
                                        struct mu_error *err);

#endif
