/* A host's secret is mh_ID_SIGNATURE_NAME. The signature is made with a key that follows
 * from the key of the cluster's CA, so a master accepts a host of which it has no record.
 * The hash in the record keeps a secret valid while the CA is replaced. No I/O. Call
 * digest_start() first. */
#ifndef IDENTITIES_SECRET_H
#define IDENTITIES_SECRET_H

#include "book.h"
#include "credentials/digest.h"

struct idn_key {
    bool is_set;
    struct digest digest;
};

struct idn_id {
    char s[IDN_ID_DIGITS + 1];
};

struct idn_key idn_key_derive(const char *ca_key);
struct idn_hash idn_hash_of(const char *text);
/* The id never begins with PLUG_ID_NO_GATEWAY. */
struct idn_id idn_id_derive(const char *kind, const char *seed);
/* Returns false if the text has not the form of a host's secret. */
bool idn_secret_id(const char *secret, struct idn_id *out);
/* The caller frees the secret. */
char *idn_secret_make(const struct idn_key *key, const char *id, const char *name);
/* Return the record with this id, which is added if it is missing. */
struct idn_record *idn_secret_record(struct idn_book *b,
                                     const struct idn_key *key,
                                     const char *id,
                                     const char *name);
/* The same for a right secret, whose hash goes to *out_hash. NULL: it is wrong. */
struct idn_record *idn_secret_check(struct idn_book *b,
                                    const struct idn_key *key,
                                    const char *secret,
                                    struct idn_hash *out_hash);

#endif
