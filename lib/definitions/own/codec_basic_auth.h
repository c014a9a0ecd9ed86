/* Reads `basicAuth` of an entry of `expose`, and replaces its password with a hash.
 * services/traffic/basic_auth.h describes the result. */
#ifndef MRT_CODEC_BASIC_AUTH_H
#define MRT_CODEC_BASIC_AUTH_H

#include <muster/app.h>
#include <muster/json_writer.h>

#include "definitions/json/codec_value.h"
#include "services/traffic/site.h"

/* Check the field in the entry `o`, and write its stored form. `e` has the entry's
 * addresses. */
void mrt_basic_auth_copy(const struct mrt_at *in,
                         const json_t *o,
                         const struct mu_exposed *e,
                         enum plug_https https,
                         struct mu_jw *w);

/* Replace each valid password in a list of apps, pods and groups with its hash, for a
 * request that is stored before it is decoded. The definitions stay the same. */
void mrt_basic_auth_hash_all(json_t *definitions);

#endif
