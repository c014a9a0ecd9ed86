/* An agent asks the leader before it removes an image that was built on its host, because
 * no registry has such an image under its name or ID. Loop thread. */
#ifndef IMAGES_NEEDS_H
#define IMAGES_NEEDS_H

#include "interfaces/pushed_images.h"
#include "records.h"

int img_needs_serve(struct img_records *r, struct mu_error *err);
/* See ask_need() of struct plug_pushed_calls. */
bool img_needs_ask(struct img_env *env,
                   const struct mu_strings *names,
                   plug_need_cb cb,
                   void *arg);

#endif
