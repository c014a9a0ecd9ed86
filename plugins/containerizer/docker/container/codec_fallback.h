/* Applies the rule of containers/images/fallback.h. Loop thread. */
#ifndef DKR_CONTAINER_CODEC_FALLBACK_H
#define DKR_CONTAINER_CODEC_FALLBACK_H

#include "container.h"

/* A pull has failed. Returns true if the caller should look for c->image again, without
 * forcing a pull. That name may have changed. */
bool dkr_fallback_choose(struct dkr_container *c);
/* Put a changed name into the bodies of the create call. */
void dkr_fallback_encode(struct dkr_container *c);

#endif
