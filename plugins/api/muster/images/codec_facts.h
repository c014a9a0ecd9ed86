/* POST /muster/image-facts, on a master and on an agent. See README.md. */
#ifndef MST_CODEC_FACTS_H
#define MST_CODEC_FACTS_H

#include "instance.h"

void mst_on_image_facts(void *arg,
                        struct mu_http_exchange *x,
                        const struct mu_http_request *req);
void mst_on_local_image_facts(void *arg,
                              struct mu_http_exchange *x,
                              const struct mu_http_request *req);

#endif
