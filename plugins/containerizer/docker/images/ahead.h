/* Pulls an image before the launch of its container: prepare() of struct
 * mu_containerizer_ops. Loop thread. */
#ifndef DKR_IMAGES_AHEAD_H
#define DKR_IMAGES_AHEAD_H

#include "instance.h"

MU_NODISCARD int dkr_ahead_begin(void *instance,
                                 const struct mu_container_spec *spec,
                                 mu_status_cb cb,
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
