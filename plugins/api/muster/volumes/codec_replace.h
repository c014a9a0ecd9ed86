/* POST /muster/volumes/ID/replace: an uploaded directory becomes the volume, and the
 * former content becomes a kept volume. The master describes the volume to its agent.
 *
 * Each step on the agent is one rename. After a crash, the former content is therefore
 * complete, either in the volume or as a kept volume. */
#ifndef MST_VOLUMES_CODEC_REPLACE_H
#define MST_VOLUMES_CODEC_REPLACE_H

#include "instance.h"

void mst_on_volume_replace(void *arg,
                           struct mu_http_exchange *x,
                           const struct mu_http_request *req);
void mst_on_local_volume_replace(void *arg,
                                 struct mu_http_exchange *x,
                                 const struct mu_http_request *req);

#endif
