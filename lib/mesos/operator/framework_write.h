/* Creates the messages for frameworks, their offers and executors in the answers and
 * events of the operator API. Any thread may call these functions. */
#ifndef MU_MESOS_OPERATOR_FRAMEWORK_WRITE_H
#define MU_MESOS_OPERATOR_FRAMEWORK_WRITE_H

#include <muster/kind/api.h>

#include "mesos/master.pb-c.h"

/* The message has no offers. The caller may add them. */
Mesos__V1__Master__Response__GetFrameworks__Framework *
mesos_framework_row_create(const struct mu_framework_row *row);
Mesos__V1__FrameworkInfo *
mesos_framework_info_row_create(const struct mu_framework_row *row);
/* hostname is the name of the offer's agent. */
Mesos__V1__Offer *mesos_offer_row_create(const struct mu_offer_row *row,
                                         const char *hostname);
/* Environment variables can hold secrets, so they are left out. */
Mesos__V1__ExecutorInfo *mesos_executor_row_create(const struct mu_executor_info *e,
                                                   const char *role);

#endif
