/* The JSON of the engine test. Any thread. */
#ifndef DKR_SELF_TEST_CODEC_TEST_H
#define DKR_SELF_TEST_CODEC_TEST_H

#include "findings.h"

/* The body of the create call, which the caller frees. Without a server, the container
 * gets no network. Returns NULL if `dir` is not UTF-8. */
char *dkr_encode_test_container(const char *image,
                                const char *dir,
                                const char *token,
                                const char *server);
/* Read the response to GET /info. */
enum dkr_brand dkr_decode_brand(const char *body, size_t len);

#endif
