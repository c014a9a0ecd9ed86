/* Creates the message MasterInfo, which describes a master to frameworks and operators.
 * Any thread may call this. */
#ifndef MU_MESOS_SCHEDULER_MASTER_INFO_H
#define MU_MESOS_SCHEDULER_MASTER_INFO_H

#include <muster/kind/election.h>

#include "mesos/cluster.pb-c.h"

Mesos__V1__MasterInfo *mesos_master_info_create(const struct mu_member *master);

#endif
