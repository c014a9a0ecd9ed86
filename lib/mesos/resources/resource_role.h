/* Converts the details that distinguish resources with the same name: reservations,
 * persistent volumes and the source of a disk. struct mu_resource encodes all these
 * details in one string, its member `role` (see domain/reservation.h). Any thread may
 * call these functions. */
#ifndef MU_MESOS_RESOURCE_ROLE_H
#define MU_MESOS_RESOURCE_ROLE_H

#include "mesos/resources.h"

/* Return the string for mu_resource.role. m must have passed mesos_resource_check(). The
 * caller frees the string. */
char *mesos_resource_role_read(const Mesos__V1__Resource *m);
/* Decode `role`, which is from a struct mu_resource, and set the matching members of
 * m. */
void mesos_resource_role_write(Mesos__V1__Resource *m,
                               const char *role,
                               const struct mesos_resources_form *form);

#endif
