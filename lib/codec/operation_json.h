/* Converts offer operations (lib/domain/operation.h) and their statuses to compact JSON
 * and back. */
#ifndef MU_CODEC_OPERATION_JSON_H
#define MU_CODEC_OPERATION_JSON_H

#include "codec/json_util.h"
#include "domain/operation.h"

/* The decoders write to `out` even if they report an error in r, so the caller must
 * always release `out`. */
void operation_encode(struct mu_jw *w, const struct mu_operation *o);
void operation_decode(struct mu_jr *r, const struct mu_jv *o, struct mu_operation *out);
void operation_status_encode(struct mu_jw *w, const struct mu_operation_status *s);
void operation_status_decode(struct mu_jr *r,
                             const struct mu_jv *o,
                             struct mu_operation_status *out);

#endif
