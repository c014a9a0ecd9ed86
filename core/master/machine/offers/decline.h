/* DECLINE: a framework refuses offers. The master then does not offer these resources to
 * it for a while. */
#ifndef MU_MASTER_MACHINE_OFFERS_DECLINE_H
#define MU_MASTER_MACHINE_OFFERS_DECLINE_H

#include "master/machine/structs.h"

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
