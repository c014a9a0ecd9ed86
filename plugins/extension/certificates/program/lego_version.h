/* Finds lego, and knows what each of its versions can do. The calls block. */
#ifndef CERTIFICATES_LEGO_VERSION_H
#define CERTIFICATES_LEGO_VERSION_H

#include "kit/codec_routes.h"

#define CRT_LEGO(major, minor) ((major)*1000 + (minor))

struct crt_lego {
    char *path; /* the caller frees it, also after a failure */
    int version;
};

/* Return a failure if lego is missing or cannot reach the input's provider, or NULL. */
json_t *crt_lego_find(const json_t *input, struct crt_lego *out);
/* The step for `muster https dns`: may a zone have this provider and these variables? */
json_t *crt_provider_check(const json_t *input);
/* The seconds for which lego waits for a TXT record: those of the zone's variable, or
 * else the provider's usual time, but `least` or more. *out_variable tells them to lego.
 * The caller frees it. It is NULL if lego must keep its own time, which is no longer. */
int64_t crt_propagation_seconds(const json_t *input, int64_t least, char **out_variable);

#endif
