/* The metrics of each framework and each principal, under the names of Mesos:
 * "master/frameworks/NAME/ID/calls/accept" and "frameworks/PRINCIPAL/messages_received".
 * These metrics disappear when the master forgets the framework. */
#ifndef MU_MASTER_MACHINE_FRAMEWORK_METRICS_H
#define MU_MASTER_MACHINE_FRAMEWORK_METRICS_H

#include "master/machine/structs.h"

/* When this many metrics have been reported, the remaining frameworks are left out. The
 * oldest frameworks are reported first, and completed frameworks last. */
#define FRAMEWORK_METRICS_MAX 100000u

/* Call cb for each metric. The cost does not depend on the number of tasks. */
void master_framework_metrics(const struct master *m, mu_metric_cb cb, void *arg);

#endif
