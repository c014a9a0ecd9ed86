/* The steps of muster-certificate. They block. Each returns its answer as a new object,
 * which has the member "failure" if the step has failed. */
#ifndef CERTIFICATES_STEPS_H
#define CERTIFICATES_STEPS_H

#include "../shapes.h" /* NOLINT(include): both ends name the same fields */
#include "kit/alloc.h"
#include "kit/codec_routes.h"

#define CRT_FAILURE(...) json_pack("{s:o}", ANSWER.failure.key, json_sprintf(__VA_ARGS__))

/* Ask each address of the name for a challenge. "unsure": the CA may still succeed. */
json_t *crt_check(const json_t *input);
/* Run lego. The answer has "pem". A failure may have "quote", "wait" and "retry_at". */
json_t *crt_order(const json_t *input);
/* Add or remove a TXT record at Cloudflare. Returns an exit status. */
int crt_cloudflare(bool adds, const char *record, const char *value);

static inline const char *crt_variable(const char *name)
{
    return getenv(name); /* NOLINT(concurrency-mt-unsafe): nothing sets a variable */
}

/* For libcurl: append to a struct mu_buf. */
static inline size_t crt_collect(char *data, size_t size, size_t count, void *arg)
{
    return mu_buf_append(arg, data, size * count) < 0 ? 0 : size * count;
}

#endif
