/* Converts FrameworkInfo. Any thread may call these functions. */
#ifndef MU_MESOS_FRAMEWORK_H
#define MU_MESOS_FRAMEWORK_H

#include "domain/message.h"
#include "mesos/cluster.pb-c.h"

/* The old content of out is not released. The master checks the values later. But this
 * function truncates an id of more than 255 bytes, so the caller must refuse such an id.
 * Capabilities that this version does not know are left out, as in Mesos. */
void mesos_framework_read(const Mesos__V1__FrameworkInfo *m,
                          struct mu_framework_info *out);
/* Create the message. Its list `capabilities` has only the capabilities that Mesos
 * defines. MU_CAP_MUSTER and MU_CAP_MOVES are written to members of their own. */
Mesos__V1__FrameworkInfo *mesos_framework_create(const struct mu_framework_info *f);

#endif
