/* See digest.h. */
#include "credentials/digest.h"

#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "tls/openssl_library.h"

int digest_start(struct mu_error *err)
{
    return openssl_library_start(err);
}

void digest_of(const void *data, size_t len, struct digest *out)
{
    /* This call fails only if memory runs out, or if the system's settings of OpenSSL
     * forbid SHA-256. Without SHA-256, Muster cannot check any secret. */
    int rc = EVP_Digest(data, len, out->bytes, NULL, EVP_sha256(), NULL);
    MU_ASSERT(rc == 1);
}

void digest_sign(
    const void *key, size_t key_len, const void *data, size_t len, struct digest *out)
{
    unsigned size = 0;
    MU_PRE(key_len <= INT32_MAX);
    const void *result =
        HMAC(EVP_sha256(), key, (int)key_len, data, len, out->bytes, &size);
    MU_ASSERT(result != NULL && size == DIGEST_SIZE);
}

bool digest_sign_md5(const char *key, const char *text, char out[DIGEST_MD5_TEXT_SIZE])
{
    unsigned char bytes[DIGEST_MD5_TEXT_SIZE / 2];
    MU_PRE(strlen(key) <= INT32_MAX);
    if (HMAC(EVP_md5(), key, (int)strlen(key), (const unsigned char *)text, strlen(text),
             bytes, NULL) == NULL) {
        /* Otherwise the next TLS call would report this error as its own. */
        ERR_clear_error();
        return false;
    }
    for (size_t i = 0; i < sizeof(bytes); i++) {
        (void)snprintf(out + 2 * i, 3, "%02x", bytes[i]);
    }
    return true;
}

bool digest_equal(const struct digest *a, const struct digest *b)
{
    return CRYPTO_memcmp(a->bytes, b->bytes, DIGEST_SIZE) == 0;
}
