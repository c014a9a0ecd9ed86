/* JSON web tokens (RFC 7519), signed with HMAC-SHA256. Bearer tokens and the session
 * cookie of the web page have this form.
 *
 * Call token_read() first, because the claims determine which key must have signed the
 * token. Trust the claims only after token_check() has accepted the token. No I/O: the
 * time comes from the caller, in seconds since 1970. Any thread. */
#ifndef MU_ACCESS_TOKEN_H
#define MU_ACCESS_TOKEN_H

#include <muster/buf.h>
#include <muster/error.h>

#include "credentials/digest.h"

enum { TOKEN_TEXT_MAX = 4096 };

/* If the token lacks a claim, its member is NULL or 0. */
struct token_claims {
    char *principal; /* "sub" */
    /* The claims of Mesos' tokens for executors: "fid", "eid" and "cid" */
    char *framework_id, *executor_id, *container_id;
    int64_t issued_at;  /* "iat" */
    int64_t not_before; /* "nbf" */
    int64_t expires_at; /* "exp" */
};

struct token {
    struct token_claims claims;
    const char *text; /* borrowed from the caller; must stay valid */
    size_t signed_len;
    struct digest signature;
};

/* Append a token with these claims. */
void token_append(struct mu_buf *out,
                  const struct token_claims *claims,
                  const void *key,
                  size_t key_len);
/* Parse a token without checking its signature. On success, the caller releases *out.
 * Returns MU_E_INVALID if the token is malformed, uses an algorithm other than HS256
 * (such as "none"), or has claims of a wrong type. On failure, *out is not changed. */
MU_NODISCARD int token_read(const char *text, struct token *out, struct mu_error *err);
void token_release(struct token *t);
/* Check the signature, and then the time. Returns 0 or MU_E_INVALID. *out_is_forged tells
 * whether the signature was wrong. Callers need this distinction, because an expired
 * token is not an attempt to guess the key. */
MU_NODISCARD int token_check(const struct token *t,
                             const void *key,
                             size_t key_len,
                             int64_t now,
                             bool *out_is_forged,
                             struct mu_error *err);

#endif
