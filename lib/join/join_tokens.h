/* Tokens with which a new host joins a secure cluster. A token works once, is for one
 * host, and expires after a day.
 *
 * A master keeps a small file for each token in the folder `dir`. The file contains only
 * a digest of the secret, so a copy of the file is not enough to join. Using a token
 * deletes its file. If two requests use a token at the same time, only one of them can
 * delete the file, and the other fails. The calls block briefly on file I/O.
 *
 * A host may use its token with a claim, which is a random secret of that host. The file
 * then gets the claim's digest into its name instead. So this host can ask again if it
 * has lost the answer, and no other host can. */
#ifndef MU_JOIN_JOIN_TOKENS_H
#define MU_JOIN_JOIN_TOKENS_H

#include <muster/error.h>

enum { JOIN_TOKEN_VALID_S = 24 * 3600, JOIN_TOKEN_TEXT_SIZE = 160 };

/* What a token is for. */
struct join_invitation {
    char *host; /* the name of the new host */
    bool is_master;
    bool is_no_gateway; /* an agent that gets no keys of sites */
};

/* Create a token for the invited host. out receives ID.SECRET.FINGERPRINT. The last part
 * is the fingerprint of the cluster's certificate authority. The new host uses it to
 * verify that it talks to the right master. now is in seconds since 1970. */
MU_NODISCARD int join_token_make(const char *dir,
                                 const struct join_invitation *invitation,
                                 const char *fingerprint,
                                 int64_t now,
                                 char out[JOIN_TOKEN_TEXT_SIZE],
                                 struct mu_error *err);
/* Check the token `text` and use it up. Only its ID and SECRET are compared. The caller
 * frees out->host. MU_E_NOT_FOUND: there is no such token, or it is used or too old.
 * With a claim, the token goes on working with that claim until it expires. With
 * is_check, the token stays as it is. */
MU_NODISCARD int join_token_claim(const char *dir,
                                  const char *text,
                                  const char *claim,
                                  bool is_check,
                                  int64_t now,
                                  struct join_invitation *out,
                                  struct mu_error *err);
/* The caller frees *out. */
MU_NODISCARD int join_token_make_claim(char **out, struct mu_error *err);
/* Return the fingerprint in a token, or NULL if the text is not a token. */
const char *join_token_fingerprint(const char *text);

#endif
