/* Tells agents the address of a scheduler that uses Mesos' driver library.
 *
 * The address is the member `driver` of the framework's info, so an agent gets it with
 * each task. The address changes when another scheduler takes over the framework. The
 * agents that run executors of the framework then get UPDATE_FRAMEWORK. */
#ifndef MU_MASTER_MACHINE_FRAMEWORKS_DRIVER_ADDRESS_H
#define MU_MASTER_MACHINE_FRAMEWORKS_DRIVER_ADDRESS_H

#include "master/machine/structs.h"

void master_driver_address_changed(struct master *m, const struct master_framework *f);
/* An agent may have missed changes of addresses while it was disconnected. Correct the
 * addresses that it reports in its REREGISTER. */
void master_driver_addresses_compare(struct master *m,
                                     const struct master_agent *a,
                                     const struct mu_msg *msg);

#endif
