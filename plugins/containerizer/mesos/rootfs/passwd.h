/* Finds the user of a container with an image. Worker threads call this, because it reads
 * files. */
#ifndef NAT_ROOTFS_PASSWD_H
#define NAT_ROOTFS_PASSWD_H

#include <muster/task.h>

#include "user.h"

/* Apply plug_user_find_in_image() to the image with these layers (merged.h). */
MU_NODISCARD int nat_passwd_find(const struct mu_strings *layers,
                                 const char *task_user,
                                 const char *image_user,
                                 struct plug_user *out,
                                 struct mu_error *err);

#endif
