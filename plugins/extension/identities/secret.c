/* See secret.h. */
#include "secret.h"

#include "join/secure_dir.h"

enum {
    ID_AT = sizeof(SECURE_DIR_OWN_PREFIX) - 1,
    NAME_AT = ID_AT + IDN_ID_DIGITS + 1 + IDN_HASH_DIGITS + 1,
};

static const char hex_digits[] = "0123456789abcdef";

static struct idn_hash format_digest(const struct digest *d)
{
    struct idn_hash text = {0};
    for (size_t i = 0; i < DIGEST_SIZE; i++) {
        text.s[2 * i] = hex_digits[d->bytes[i] >> 4];
        text.s[2 * i + 1] = hex_digits[d->bytes[i] & 15];
    }
    return text;
}

struct idn_key idn_key_derive(const char *ca_key)
{
    static const char purpose[] = "muster: credentials of hosts";
    struct idn_key key = {.is_set = true};
    digest_sign(ca_key, strlen(ca_key), purpose, strlen(purpose), &key.digest);
    return key;
}

struct idn_hash idn_hash_of(const char *text)
{
    struct digest d;
    digest_of(text, strlen(text), &d);
    return format_digest(&d);
}

struct idn_id idn_id_derive(const char *kind, const char *seed)
{
    mu_auto_free char *text = mu_xasprintf("%s/%s", kind, seed);
    struct idn_id id = {0};
    memcpy(id.s, idn_hash_of(text).s, IDN_ID_DIGITS);
    if (strncmp(id.s, PLUG_ID_NO_GATEWAY, strlen(PLUG_ID_NO_GATEWAY)) == 0) {
        id.s[0] = '1';
    }
    return id;
}

bool idn_secret_id(const char *secret, struct idn_id *out)
{
    if (!secure_dir_is_own(secret) || strlen(secret) < NAME_AT ||
        strspn(secret + ID_AT, hex_digits) != IDN_ID_DIGITS) {
        return false;
    }
    *out = (struct idn_id){0};
    memcpy(out->s, secret + ID_AT, IDN_ID_DIGITS);
    return true;
}

char *idn_secret_make(const struct idn_key *key, const char *id, const char *name)
{
    MU_PRE(key->is_set);
    mu_auto_free char *text = mu_xasprintf("%s_%s", id, name);
    struct digest signature;
    digest_sign(key->digest.bytes, DIGEST_SIZE, text, strlen(text), &signature);
    return mu_xasprintf(SECURE_DIR_OWN_PREFIX "%s_%s_%s", id, format_digest(&signature).s,
                        name);
}

static struct idn_hash
right_hash(const struct idn_key *key, const char *id, const char *name)
{
    mu_auto_free char *secret = idn_secret_make(key, id, name);
    return idn_hash_of(secret);
}

struct idn_record *idn_secret_record(struct idn_book *b,
                                     const struct idn_key *key,
                                     const char *id,
                                     const char *name)
{
    struct idn_record *r = mu_map_get(&b->records, id);
    if (r != NULL) {
        return r;
    }
    const struct idn_hash hash = right_hash(key, id, name);
    return idn_book_add(b, id, name, &hash);
}

/* Only hashes are compared, so the time tells nothing about a secret. */
struct idn_record *idn_secret_check(struct idn_book *b,
                                    const struct idn_key *key,
                                    const char *secret,
                                    struct idn_hash *out_hash)
{
    struct idn_id id;
    if (!idn_secret_id(secret, &id)) {
        return NULL;
    }
    struct idn_record *r = mu_map_get(&b->records, id.s);
    *out_hash = idn_hash_of(secret);
    if (r != NULL &&
        (strcmp(out_hash->s, r->hash.s) == 0 || strcmp(out_hash->s, r->next.s) == 0)) {
        return r;
    }
    const char *name = secret + NAME_AT;
    return key->is_set && strcmp(out_hash->s, right_hash(key, id.s, name).s) == 0
               ? idn_secret_record(b, key, id.s, name)
               : NULL;
}
