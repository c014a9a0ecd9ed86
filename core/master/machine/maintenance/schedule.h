/* Computes the next maintenance schedule from an operator's request (struct mu_order) of
 * the type SCHEDULE, TAKE_DOWN or BRING_UP. */
#ifndef MU_MASTER_MACHINE_MAINTENANCE_SCHEDULE_H
#define MU_MASTER_MACHINE_MAINTENANCE_SCHEDULE_H

#include "master/machine/structs.h"

/* Write the new schedule to out. On MU_E_INVALID or -EACCES, err has the text for the
 * operator, in the words of Mesos. out must be zeroed before the call, and the caller
 * releases out even after an error. */
MU_NODISCARD int master_schedule_order(const struct master *m,
                                       const struct mu_order *o,
                                       struct maintenance *out,
                                       struct mu_error *err);

#endif
