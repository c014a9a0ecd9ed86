/* The SHA-256 of a stream, with OpenSSL. Each thread needs its own hash. */
#ifndef IMG_SHA256_H
#define IMG_SHA256_H

#include <stddef.h>

#include <openssl/evp.h>

enum { IMG_DIGITS = 64 };

/* OpenSSL may read files here, so call it before the process is confined. */
EVP_MD_CTX *img_hash_begin(void);
void img_hash_add(EVP_MD_CTX *hash, const void *data, size_t len);
/* Frees the hash, and writes its hexadecimal digits. */
void img_hash_end(EVP_MD_CTX *hash, char out[static IMG_DIGITS + 1]);

#endif
