/* Derives the definition of a retired owner (apps/applying/owners.h) from that of its
 * service. The CLI writes the same one when other services borrow the volumes. */
#ifndef MRT_CODEC_RETIRED_H
#define MRT_CODEC_RETIRED_H

#include "definitions/changes/codec_batch.h"

/* The caller must unref the result. If it is NULL, `b` has got a fault. */
struct mu_app *mrt_retired_create(const struct mu_app *service, struct mrt_batch *b);

#endif
