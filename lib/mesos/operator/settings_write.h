/* Creates the messages for quotas and maintenance, as operators have set them. Any thread
 * may call these functions. */
#ifndef MU_MESOS_OPERATOR_SETTINGS_WRITE_H
#define MU_MESOS_OPERATOR_SETTINGS_WRITE_H

#include "domain/operator/maintenance.h"
#include "domain/operator/quota.h"
#include "mesos/master.pb-c.h"

Mesos__V1__Quota__QuotaConfig *mesos_quota_config_create(const struct role_quota *q);
/* The older form of the same quota, which has only the guarantees. */
Mesos__V1__Quota__QuotaInfo *mesos_quota_info_create(const struct role_quota *q);

Mesos__V1__Maintenance__Schedule *mesos_schedule_create(const struct maintenance *m);
/* Each machine in the schedule is reported as draining, unless it is down. */
Mesos__V1__Maintenance__ClusterStatus *
mesos_cluster_status_create(const struct maintenance *m);

#endif
