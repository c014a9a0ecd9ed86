/* Pulls an image, or finds its digest, before the launch of its container: prepare() and
 * resolve() of struct mu_containerizer_ops. Loop thread.
 *
 * resolve() asks the registry without a pull, so the engine's own tag does not move, and
 * tasks that run by the tag keep their image. Podman cannot do that, and pulls. */
#ifndef DKR_IMAGES_AHEAD_H
#define DKR_IMAGES_AHEAD_H

#include "instance.h"

MU_NODISCARD int dkr_ahead_begin(void *instance,
                                 const struct mu_container_spec *spec,
                                 mu_status_cb cb,
                                 void *arg,
                                 struct mu_error *err);
MU_NODISCARD int dkr_ahead_resolve(void *instance,
                                   const struct mu_container_spec *spec,
                                   mu_resolved_cb cb,
                                   void *arg,
                                   struct mu_error *err);
/* -ESRCH: no pull is under way for this id. */
int dkr_ahead_progress(const struct dkr_instance *in,
                       const struct mu_container_id *id,
                       uint64_t *out_mark,
                       struct mu_buf *text);
/* Cancel the pull for this id, if there is one. id NULL: all pulls. The callback follows
 * with -ECANCELED. */
void dkr_ahead_cancel(struct dkr_instance *in, const struct mu_container_id *id);

#endif
