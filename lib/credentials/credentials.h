/* The names and secrets of a credentials file.
 *
 * credentials_parse() accepts the forms of Mesos: JSON with a list of credentials, JSON
 * with one credential, and lines with a principal, blanks and a secret. A line that
 * begins with '#' is a comment. An error names the line and never quotes a secret. No
 * I/O. The struct does not change after it was parsed, so any thread may read it.
 */
#ifndef MU_CREDENTIALS_CREDENTIALS_H
#define MU_CREDENTIALS_CREDENTIALS_H

#include <muster/error.h>

struct credentials;
struct digest;

/* The caller destroys *out. MU_E_INVALID: the text has no credentials, or is malformed.
 */
MU_NODISCARD int
credentials_parse(const char *text, struct credentials **out, struct mu_error *err);
/* Parse "user:password", the form of Marathon's --http_credentials. */
MU_NODISCARD int
credentials_parse_pair(const char *text, struct credentials **out, struct mu_error *err);
void credentials_destroy(struct credentials *c); /* NULL is accepted */

size_t credentials_count(const struct credentials *c);
/* In JSON, a credential may have an "other_secret", which is valid too. So the hosts of a
 * cluster can move to a new secret one after the other. Return these secrets as a list
 * that belongs to c, or NULL if there are none. c may be NULL. */
const struct credentials *credentials_others(const struct credentials *c);
/* Return the i-th principal or its secret. The strings belong to c. */
const char *credentials_principal(const struct credentials *c, size_t i);
const char *credentials_secret(const struct credentials *c, size_t i);

/* Return the principal if it has this secret, else NULL. The running time does not depend
 * on which principals exist, nor on how much of the secret is right. */
const char *
credentials_check(const struct credentials *c, const char *principal, const char *secret);
/* Like credentials_check(), but for CRAM-MD5 (RFC 2195). proof is the HMAC-MD5 of the
 * challenge with the secret, in hexadecimal digits. */
const char *credentials_check_proof(const struct credentials *c,
                                    const char *principal,
                                    const char *challenge,
                                    const char *proof);
/* Compute the key that signs the sessions of a principal. The key is derived from the
 * secret. So every master with the same credentials has the same key, and a new secret
 * ends all sessions of the principal. Returns the principal, or NULL if it is unknown.
 * For an unknown principal, *out_key is a key that matches no session. The running time
 * is the same in both cases. */
const char *credentials_session_key(const struct credentials *c,
                                    const char *principal,
                                    struct digest *out_key);

#endif
