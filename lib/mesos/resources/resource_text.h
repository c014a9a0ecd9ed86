/* Prints a resource of a message, for error texts. Any thread may call this. */
#ifndef MU_MESOS_RESOURCE_TEXT_H
#define MU_MESOS_RESOURCE_TEXT_H

#include <muster/buf.h>

#include "mesos/resources.pb-c.h"

/* Append the resource as Mesos prints it: cpus(allocated: dev):0.5. */
void mesos_resource_format(const Mesos__V1__Resource *m, struct mu_buf *out);

#endif
