/* Converts lists of resources between their forms: with all details, with plain roles,
 * and as the flags of the agent gave them. reservation.h explains what the details are.
 * This file also computes how an operation changes resources. These functions do no
 * I/O. */
#ifndef MU_DOMAIN_RESOURCE_FORMS_H
#define MU_DOMAIN_RESOURCE_FORMS_H

#include <muster/resources.h>

#include "domain/operation.h"

bool resources_have_details(const struct mu_resources *r);
bool resources_have_volumes(const struct mu_resources *r);
/* Copy src to dst without the details, so that each role has one sum per resource. Users
 * and plugins see this form. The old content of dst is freed. */
void resources_plain(struct mu_resources *dst, const struct mu_resources *src);
/* Return r without details. If r has no details, the result is r itself. Otherwise this
 * function fills `buffer` with resources_plain() and returns `buffer`. */
const struct mu_resources *resources_shown(const struct mu_resources *r,
                                           struct mu_resources *buffer);
/* Copy src to dst and undo the effects of all operations. The result has no volumes, and
 * only the reservations from the agent's flags. The old content of dst is freed. */
void resources_base(struct mu_resources *dst, const struct mu_resources *src);
/* Return r as the agent's flags gave it: r itself if it has no details, or else `buffer`,
 * filled with resources_base(). */
const struct mu_resources *resources_configured(const struct mu_resources *r,
                                                struct mu_resources *buffer);
/* Copy from src to dst only the entries that operations have created: dynamic
 * reservations and volumes. The old content of dst is freed. */
void resources_made(struct mu_resources *dst, const struct mu_resources *src);
/* Replace the container path and the mode of each volume in r with those that the same
 * volume has in `total`. */
void resources_as_created(struct mu_resources *r, const struct mu_resources *total);

/* Copy only the shared volumes from src to dst. The old content of dst is freed. */
void resources_shared(struct mu_resources *dst, const struct mu_resources *src);
/* Return r without its shared volumes: r itself if it has none, or else `buffer`. */
const struct mu_resources *resources_exclusive(const struct mu_resources *r,
                                               struct mu_resources *buffer);
/* Like mu_resources_subtract(), but the shared volumes stay in dst for other users. */
MU_NODISCARD int resources_occupy(struct mu_resources *dst,
                                  const struct mu_resources *r,
                                  struct mu_error *err);

/* Compute the effect of an operation other than a launch: the operation replaces the
 * resources *out_from with *out_to. The caller releases both lists. Returns MU_E_INVALID
 * if a resource does not fit the type of the operation. */
MU_NODISCARD int operation_conversion(const struct mu_operation *o,
                                      struct mu_resources *out_from,
                                      struct mu_resources *out_to,
                                      struct mu_error *err);
/* Replace `from` in r with `to`. If r does not contain `from`, the result is MU_E_INVALID
 * and r does not change. */
MU_NODISCARD int resources_convert(struct mu_resources *r,
                                   const struct mu_resources *from,
                                   const struct mu_resources *to,
                                   struct mu_error *err);
/* Apply the reservations and volumes in `made` to r, which must be an agent's resources
 * as its flags define them. If r has too few resources for them, the result is
 * MU_E_INVALID, r does not change, and err names the volume or the resource. */
MU_NODISCARD int resources_remake(struct mu_resources *r,
                                  const struct mu_resources *made,
                                  struct mu_error *err);

/* A volume that a task borrows (`borrowed_volumes`) stays a resource of its owner, who
 * may start, stop and resize it at any time. Masters and agents only refuse to destroy it
 * while the borrower runs. */

/* Add the volumes that t borrows to `out`, with the container paths that t has chosen.
 * `total` has the volumes of the agent. The caller releases `out`, also after a failure.
 * Errors: MU_E_NOT_FOUND, MU_E_CONFLICT (two roles have the id) and MU_E_INVALID. */
MU_NODISCARD int resources_borrowed(const struct mu_task_info *t,
                                    const struct mu_resources *total,
                                    struct mu_resources *out,
                                    struct mu_error *err);
/* Returns MU_E_INVALID if t borrows `volume`. `task_id` names t in the error. */
MU_NODISCARD int resources_check_not_lent(const struct mu_task_info *t,
                                          const char *task_id,
                                          const struct mu_resource *volume,
                                          struct mu_error *err);

#endif
