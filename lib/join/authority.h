/* A certificate authority for one cluster. `muster init` creates the authority, which
 * signs the certificate of each host. Keys and certificates are strings in PEM form.
 * These functions do no I/O.
 *
 * Every certificate is valid for ten years, including the authority's own certificate.
 * The time is long so that a cluster does not stop because of a forgotten expiry date. A
 * certificate can be replaced at any time, without a restart. */
#ifndef MU_JOIN_AUTHORITY_H
#define MU_JOIN_AUTHORITY_H

#include <muster/error.h>

/* Create a private key and its public key. The caller frees both strings. */
MU_NODISCARD int
authority_make_key(char **out_key, char **out_public, struct mu_error *err);
/* Create the self-signed certificate of a new authority from its private key. */
MU_NODISCARD int authority_create(const char *key, char **out_cert, struct mu_error *err);
/* Create a self-signed certificate that can sign no other. */
MU_NODISCARD int authority_sign_self(const char *key,
                                     const char *subject,
                                     char **out_cert,
                                     struct mu_error *err);

/* Sign a certificate for a server that is also a client. public_key belongs to the host.
 * names are the host's names and IP addresses, by which other hosts reach it. The first
 * name also becomes the certificate's subject. MU_E_INVALID: a name or a key is not
 * valid. MU_E_UNAVAILABLE: ca_key does not belong to ca_cert. */
MU_NODISCARD int authority_issue(const char *ca_cert,
                                 const char *ca_key,
                                 const char *public_key,
                                 const char *const *names,
                                 size_t name_count,
                                 char **out_cert,
                                 struct mu_error *err);

/* Sign a host's certificate again, with one more name. `key` is the host's private key.
 */
MU_NODISCARD int authority_add_name(const char *ca_cert,
                                    const char *ca_key,
                                    const char *cert,
                                    const char *key,
                                    const char *name,
                                    char **out_cert,
                                    struct mu_error *err);

/* Returns whether a certificate can have this host name or IP address. */
bool authority_is_name(const char *name);

/* Returns whether the certificate is valid for this host name or IP address. */
bool authority_has_name(const char *cert, const char *name);

/* Copy the first certificate of `text`, without anything before or after it. The caller
 * frees *out_cert. */
MU_NODISCARD int
authority_first_cert(const char *text, char **out_cert, struct mu_error *err);

/* The SHA-256 of a certificate, in hexadecimal digits. */
enum { AUTHORITY_FINGERPRINT_SIZE = 65 };
MU_NODISCARD int authority_fingerprint(const char *cert,
                                       char out[AUTHORITY_FINGERPRINT_SIZE],
                                       struct mu_error *err);

#endif
