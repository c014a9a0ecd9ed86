/* Converts persistent volumes (called disks here) and external volumes to compact JSON
 * and back. */
#ifndef MU_CODEC_VOLUME_JSON_H
#define MU_CODEC_VOLUME_JSON_H

#include <muster/app.h>

#include "codec/json_util.h"

/* Both encoders write one member, or nothing if there are no volumes. */
void disks_encode(struct mu_jw *w, const char *key, const struct mu_app *a);
void externals_encode(struct mu_jw *w,
                      const char *key,
                      const struct mu_external_volumes *v);
void disks_decode(struct mu_jr *r,
                  const struct mu_jv *o,
                  const char *key,
                  struct mu_app *a);
void externals_decode(struct mu_jr *r,
                      const struct mu_jv *o,
                      const char *key,
                      struct mu_external_volumes *out);

#endif
