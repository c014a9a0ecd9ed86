/* On an agent: asks the leader for the copy of an image that the registry has refused,
 * and serves the copy while a containerizer pulls it. See find_copy() in
 * interfaces/pushed_images.h. Loop thread. */
#ifndef IMAGES_CLAIMS_H
#define IMAGES_CLAIMS_H

#include "interfaces/pushed_images.h"
#include "registry.h"

struct img_claims {
    struct img_registry *registry;
    struct mu_list all;
};

bool img_claims_find(struct img_claims *all,
                     const char *claim,
                     plug_copy_cb cb,
                     void *arg);
void img_claims_forget(struct img_claims *all, const void *arg);
/* Call this after the plugin has stopped. */
void img_claims_release(struct img_claims *all);

#endif
