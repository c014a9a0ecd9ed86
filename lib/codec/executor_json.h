/* Converts the descriptions of executors to compact JSON and back. This file also has the
 * functions that store binary data in a JSON member. */
#ifndef MU_CODEC_EXECUTOR_JSON_H
#define MU_CODEC_EXECUTOR_JSON_H

#include "codec/json_util.h"

void executor_info_encode(struct mu_jw *w, const struct mu_executor_info *e);
/* Returns a new description with one reference, or NULL if r has an error. */
struct mu_executor_info *executor_info_decode(struct mu_jr *r, const struct mu_jv *o);

/* Write the bytes as a member in base64. Nothing is written if len is 0. */
void bytes_encode(struct mu_jw *w, const char *key, const void *data, size_t len);
/* Decode a member that bytes_encode() has written. The caller frees the result. Returns
 * NULL if the member is absent, empty or invalid. An invalid member also sets the error
 * of r. */
char *
bytes_decode(struct mu_jr *r, const struct mu_jv *o, const char *key, size_t *out_len);

#endif
