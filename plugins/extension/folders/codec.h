/* The JSON of versions.h, for the shelf and for the leader's orders. The decoders append
 * to `out`, and skip what has the wrong type. Any thread. */
#ifndef FLD_CODEC_H
#define FLD_CODEC_H

#include "kit/codec_routes.h"
#include "versions.h"

/* The route of an agent for the leader's orders. */
#define FLD_ORDER_PATH "/muster/folder-orders"
/* The same for a stage. */
#define FLD_STAGE_PATH "/muster/folder-stages"

json_t *fld_labels_encode(const struct mu_pairs *labels);
void fld_labels_decode(json_t *json, struct mu_pairs *out);
json_t *fld_wishes_encode(const struct fld_wishes *all);
void fld_wishes_decode(const json_t *json, struct fld_wishes *out);
void fld_stage_decode(const json_t *json, struct fld_stage *out);
json_t *fld_texts_encode(const struct mu_strings *texts);
/* The caller frees the result. */
char *fld_state_encode(const struct fld_state *s);
/* A damaged text, or another format, leaves `out` empty. */
void fld_state_decode(const char *text, struct fld_state *out);

#endif
