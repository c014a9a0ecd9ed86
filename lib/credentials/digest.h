/* SHA-256, HMAC-SHA256, and comparisons that take the same time for every value.
 *
 * Muster compares secrets by their digests. So the running time of a comparison depends
 * only on the length of the client's input, and not on the stored secret. Any thread may
 * call these functions. */
#ifndef MU_CREDENTIALS_DIGEST_H
#define MU_CREDENTIALS_DIGEST_H

#include <muster/error.h>

enum { DIGEST_SIZE = 32, DIGEST_MD5_TEXT_SIZE = 33 };

struct digest {
    uint8_t bytes[DIGEST_SIZE];
};

/* Call this before any other function here. Main thread. MU_E_UNAVAILABLE: OpenSSL is
 * missing. */
MU_NODISCARD int digest_start(struct mu_error *err);
void digest_of(const void *data, size_t len, struct digest *out);
void digest_sign(
    const void *key, size_t key_len, const void *data, size_t len, struct digest *out);
/* HMAC-MD5 as 32 hexadecimal digits, only for CRAM-MD5. Returns false if the system's
 * settings of OpenSSL forbid MD5. */
bool digest_sign_md5(const char *key, const char *text, char out[DIGEST_MD5_TEXT_SIZE]);
bool digest_equal(const struct digest *a, const struct digest *b);

#endif
