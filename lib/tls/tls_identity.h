/* Reads a certificate and its private key from files.
 *
 * The format of a file, PEM or PKCS#12, is detected from its content. Loop thread only.
 * The calls block while they read. */
#ifndef MU_TLS_TLS_IDENTITY_H
#define MU_TLS_TLS_IDENTITY_H

#include <openssl/x509.h>

#include <muster/error.h>

struct tls_identity {
    X509 *cert;
    EVP_PKEY *key;
    STACK_OF(X509) * chain; /* the certificates between cert and its CA; may be NULL */
};

/* Load OpenSSL if that has not been done, and read the files. key_file is NULL if
 * cert_file also holds the key. password may be NULL. Errors: errno codes, MU_E_INVALID,
 * and those of openssl_library_start(). The error text names the file. */
MU_NODISCARD int tls_identity_read(const char *cert_file,
                                   const char *key_file,
                                   const char *password,
                                   struct tls_identity *out,
                                   struct mu_error *err);
/* Accepts a zeroed struct. */
void tls_identity_release(struct tls_identity *id);

#endif
