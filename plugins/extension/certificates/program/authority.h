/* The two questions to the CA that need no signature, and that lego cannot ask for us.
 * They block. `input` has the CA's `directory` and `trust`. */
#ifndef CERTIFICATES_AUTHORITY_H
#define CERTIFICATES_AUTHORITY_H

#include <stdbool.h>

#include <openssl/x509.h>

#include "kit/codec_routes.h"

/* The renewal information of RFC 9773. The answer has "renew_at" and "wait" as far as the
 * CA gives them, and perhaps "failure". */
json_t *crt_advice(const json_t *input, X509 *leaf);
/* Send an empty request to a URL of the CA that has just refused one. If it answers 429
 * or 503, return its Retry-After in ms. Otherwise return 0. */
int64_t crt_busy_ms(const json_t *input, const char *url, bool is_post);

#endif
