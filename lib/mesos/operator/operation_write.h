/* Creates the messages for operations of frameworks. Any thread may call these functions.
 */
#ifndef MU_MESOS_OPERATOR_OPERATION_WRITE_H
#define MU_MESOS_OPERATOR_OPERATION_WRITE_H

#include "domain/operation.h"
#include "mesos/offers.pb-c.h"

/* has_reservations selects the new form of resources (see mesos/resources.h). */
Mesos__V1__OperationStatus *
mesos_operation_status_create(const struct mu_operation_status *s, bool has_reservations);
/* `type` is a value such as MU_OPERATION_RESERVE, or 0 if the type is not known. */
Mesos__V1__Operation *mesos_operation_row_create(const struct mu_framework_id *framework,
                                                 uint32_t type,
                                                 const struct mu_operation_status *s);

#endif
