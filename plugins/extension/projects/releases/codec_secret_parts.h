/* Builds the secrets of a release that are given as {"parts": [TEXT, {"secret": NAME}]}.
 * So a client can deploy a stored value without knowing it. Loop thread. */
#ifndef REL_CODEC_SECRET_PARTS_H
#define REL_CODEC_SECRET_PARTS_H

#include "releases/codec_release_request.h"

/* Fill the bytes of these secrets. Returns 0, or the HTTP status of a refusal, whose text
 * quotes no value. */
int rel_secret_parts_join(const struct prj *p,
                          const struct mu_http_request *http,
                          struct rel_request *request,
                          struct mu_error *err);

#endif
