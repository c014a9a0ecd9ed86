#include "sha256.h"

#include <stdio.h>
#include <stdlib.h>

/* OpenSSL fails here only without memory, or without any provider. */
static void must_succeed(int result)
{
    if (result != 1) {
        (void)fputs("OpenSSL cannot compute SHA-256\n", stderr);
        abort();
    }
}

EVP_MD_CTX *img_hash_begin(void)
{
    EVP_MD_CTX *hash = EVP_MD_CTX_new();
    must_succeed(hash != NULL && EVP_DigestInit_ex(hash, EVP_sha256(), NULL));
    return hash;
}

void img_hash_add(EVP_MD_CTX *hash, const void *data, size_t len)
{
    must_succeed(EVP_DigestUpdate(hash, data, len));
}

void img_hash_end(EVP_MD_CTX *hash, char out[static IMG_DIGITS + 1])
{
    unsigned char bytes[IMG_DIGITS / 2];
    must_succeed(EVP_DigestFinal_ex(hash, bytes, NULL));
    EVP_MD_CTX_free(hash);
    for (size_t i = 0; i < sizeof(bytes); i++) {
        (void)snprintf(out + 2 * i, 3, "%02x", bytes[i]); /* fits */
    }
}
