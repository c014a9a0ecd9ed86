/* Creates the resources of an agent or a framework as the operator API shows them. Each
 * resource has both the old field `role` and the new list `reservations`. Any thread may
 * call this. */
#ifndef MU_MESOS_OPERATOR_RESOURCES_SHOWN_H
#define MU_MESOS_OPERATOR_RESOURCES_SHOWN_H

#include "mesos/resources.h"

/* Like mesos_resources_write(). allocated_role may be NULL. */
void mesos_resources_show(const struct mu_resources *r,
                          const char *allocated_role,
                          size_t *out_count,
                          Mesos__V1__Resource ***out);

#endif
