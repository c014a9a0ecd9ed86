/* Pulls an image before the launch of its container: prepare() of struct
 * mu_containerizer_ops. Loop thread. */
#ifndef NAT_IMAGES_AHEAD_H
#define NAT_IMAGES_AHEAD_H

#include "instance.h"

MU_NODISCARD int nat_ahead_begin(void *instance,
                                 const struct mu_container_spec *spec,
                                 mu_status_cb cb,
                                 void *arg,
                                 struct mu_error *err);
/* The same for resolve(). */
MU_NODISCARD int nat_ahead_resolve(void *instance,
                                   const struct mu_container_spec *spec,
                                   mu_resolved_cb cb,
                                   void *arg,
                                   struct mu_error *err);
/* -ESRCH: no pull is under way for this id. */
int nat_ahead_progress(const struct nat_instance *in,
                       const struct mu_container_id *id,
                       uint64_t *out_mark,
                       struct mu_buf *text);
/* Cancel the pull for this id, if there is one. id NULL: all pulls. The callback follows
 * with -ECANCELED. */
void nat_ahead_cancel(struct nat_instance *in, const struct mu_container_id *id);
int nat_rehearse(void *instance,
                 const struct mu_container_spec *spec,
                 mu_status_cb cb,
                 void *arg,
                 struct mu_error *err);

#endif
