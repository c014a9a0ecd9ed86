/* Placement constraints: may an instance be launched on the agent of an offer? Pure. */
#ifndef MU_LAUNCH_CONSTRAINTS_H
#define MU_LAUNCH_CONSTRAINTS_H

#include <muster/app.h>

struct constraint_place { /* where an instance is, or would be */
    const char *host;
    const struct mu_pairs *attributes; /* of the agent; NULL: none */
};

/* The value that a constraint's field has on an agent, or NULL. The fields "hostname" and
 * "@hostname" name the host. Any other field names an attribute of the agent. */
const char *constraint_field_value(const char *field,
                                   const char *host,
                                   const struct mu_pairs *attributes);

/* Return true if c allows a new instance at `offered`. `instances` is the number of
 * instances that the app wants. `placed` lists where the app's live instances of the
 * current configuration are. */
bool constraint_allows(const struct mu_constraint *c,
                       uint32_t instances,
                       const struct constraint_place *offered,
                       const struct constraint_place *placed,
                       size_t placed_count);

#endif
