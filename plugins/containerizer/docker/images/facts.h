/* Implements interfaces/image_facts.h. Loop thread. */
#ifndef DKR_IMAGES_FACTS_H
#define DKR_IMAGES_FACTS_H

#include "instance.h"

int dkr_facts_ask(void *instance, const char *image, bool may_pull, struct mu_buf *out);
int dkr_facts_refresh(void *instance, const char *image, struct mu_buf *out);
int dkr_facts_pull(void *instance,
                   const char *image,
                   bool is_fresh,
                   const char *docker_config,
                   struct mu_buf *out);
void dkr_facts_stop(struct dkr_instance *in);

#endif
