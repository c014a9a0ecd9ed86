/* The rules for one resource of a message, with the error texts of Mesos. Any thread may
 * call this. */
#ifndef MU_MESOS_RESOURCE_CHECK_H
#define MU_MESOS_RESOURCE_CHECK_H

#include <muster/error.h>

#include "mesos/resources.pb-c.h"

/* On MU_E_INVALID, err names the resource and the rule that it breaks. */
MU_NODISCARD int mesos_resource_check(const Mesos__V1__Resource *m, struct mu_error *err);

#endif
