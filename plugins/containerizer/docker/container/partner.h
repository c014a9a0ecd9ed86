/* Finds the container in whose namespaces a task runs (containers/partners.h). Loop
 * thread. */
#ifndef DKR_CONTAINER_PARTNER_H
#define DKR_CONTAINER_PARTNER_H

#include "container.h"

/* Set *out_id to the engine's id of the partner, or to NULL if the task needs none. The
 * id is valid until the loop goes on. MU_E_CONFLICT: no container that runs here agrees.
 */
MU_NODISCARD int dkr_partner_find(const struct dkr_instance *in,
                                  const struct mu_container_conduct *joiner,
                                  const char **out_id,
                                  struct mu_error *err);
/* Either id may be NULL. */
bool dkr_are_in_one_group(const char *app_id, const char *other);

#endif
