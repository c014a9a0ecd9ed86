/* See resources_shown.h. */
#include "mesos/operator/resources_shown.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "mesos/fields.h"

void mesos_resources_show(const struct mu_resources *r,
                          const char *allocated_role,
                          size_t *out_count,
                          Mesos__V1__Resource ***out)
{
    const struct mesos_resources_form form = {.allocated_role = allocated_role,
                                              .has_reservations = true};
    mesos_resources_write(r, &form, out_count, out);
    for (size_t i = 0; i < *out_count; i++) {
        /* Old clients read `role`, which is the role of the last, most refined
         * reservation. */
        Mesos__V1__Resource *m = (*out)[i];
        const char *role =
            m->n_reservations > 0 ? m->reservations[m->n_reservations - 1]->role : "*";
        m->role = mu_xstrdup(role != NULL ? role : "*");
    }
}
