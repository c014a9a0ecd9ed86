/* Writes resources in the two forms of Mesos' v0 endpoints.
 *
 * The short form is an object: {"cpus": 4.0, "ports": "[31000-32000]"}. The full form is
 * a list of Mesos' message Resource, with reservations and volumes.
 */
#ifndef MSO_RESOURCES_H
#define MSO_RESOURCES_H

#include <muster/json_writer.h>
#include <muster/resources.h>

#include "views/allocations.h"

/* Write the short form of the sum over all roles. */
void mso_write_resources(struct mu_jw *w, const char *key, const struct mu_resources *r);
/* Write the short form of the reserved resources, with one object for each role. */
void mso_write_reserved(struct mu_jw *w, const char *key, const struct mu_resources *r);
void mso_write_unreserved(struct mu_jw *w, const char *key, const struct mu_resources *r);
/* Write the scalar resources in r. Unlike mso_write_resources(), this does not write 0
 * for a missing cpus, mem, disk or gpus. */
void mso_write_quantities(struct mu_jw *w, const char *key, const struct mu_resources *r);

/* Write the full form of the used or of the offered sums, with allocation_info. */
void mso_write_allocated(struct mu_jw *w,
                         const char *key,
                         const struct plug_sums *sums,
                         bool is_offered);
/* Write the full form. The first function writes all resources, the second writes the
 * unreserved resources, and the third writes the reserved resources by role. */
void mso_write_full(struct mu_jw *w, const char *key, const struct mu_resources *r);
void mso_write_unreserved_full(struct mu_jw *w,
                               const char *key,
                               const struct mu_resources *r);
void mso_write_reserved_full(struct mu_jw *w,
                             const char *key,
                             const struct mu_resources *r);

#endif
