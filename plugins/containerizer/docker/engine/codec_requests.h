/* Encodes the bodies and filters of requests as JSON. Only files named codec*.c use
 * jansson. Loop thread. */
#ifndef DKR_ENGINE_CODEC_REQUESTS_H
#define DKR_ENGINE_CODEC_REQUESTS_H

#include <muster/buf.h>
#include <muster/kind/containerizer.h>

#include "containers/docker/fields.h"

/* The body of "create container", with the members in the order of the fields. The caller
 * frees *out_json. MU_E_INVALID: a string is not UTF-8, or the fields contradict each
 * other. */
MU_NODISCARD int dkr_encode_create(const struct mu_engine_fields *fields,
                                   char **out_json,
                                   struct mu_error *err);
/* The body of "update container". The paths of all fields must begin with "HostConfig.".
 * This prefix is removed, so the members of "HostConfig" are at the top level of the
 * body. */
MU_NODISCARD int dkr_encode_update(const struct mu_engine_fields *fields,
                                   char **out_json,
                                   struct mu_error *err);
/* Return {"label":["key=value"]}, the filter for a list of containers. The caller frees
 * it. NULL: value is not UTF-8. */
char *dkr_encode_label_filter(const char *key, const char *value);

#endif
