/* See hashes.h. */
#include "hashes.h"

#include <crypt.h>
#include <stdio.h>
#include <sys/random.h>

#include "credentials/digest.h"

enum { QUEUE_MAX = 256 };

struct ppl_hashing {
    struct ppl_hasher *h;
    char password[PPL_PASSWORD_MAX + 2]; /* a longer one must not match its beginning */
    char hash[CRYPT_OUTPUT_SIZE];
    void (*cb)(void *arg, const char *hash);
    void *arg;
};

static struct ppl_hex hex_of(const struct digest *d, size_t digits)
{
    struct ppl_hex out = {""};
    for (size_t i = 0; i < digits && i < PPL_HEX_DIGITS; i++) {
        out.s[i] = "0123456789abcdef"[(d->bytes[i / 2] >> (i % 2 == 0 ? 4 : 0)) & 15];
    }
    return out;
}

struct ppl_hex ppl_random(size_t digits)
{
    struct digest d;
    int rc = getentropy(d.bytes, DIGEST_SIZE);
    MU_ASSERT(rc == 0); /* it waits for the kernel, and cannot fail for so few bytes */
    return hex_of(&d, digits);
}

struct ppl_hex ppl_sha256(const char *text)
{
    struct digest d;
    digest_of(text, strlen(text), &d);
    return hex_of(&d, PPL_HEX_DIGITS);
}

bool ppl_is_same(const char *a, const char *b)
{
    size_t len = strlen(a);
    bool is_as_long = len == strlen(b);
    const volatile char *other = is_as_long ? b : a;
    int difference = 0;
    for (size_t i = 0; i < len; i++) {
        difference |= a[i] ^ other[i];
    }
    return is_as_long && difference == 0;
}

static void hash(void *arg)
{
    struct ppl_hashing *j = arg;
    mu_auto_free struct crypt_data *data = MU_NEW(struct crypt_data);
    bool has_salt = j->hash[0] != '\0' ||
                    crypt_gensalt_rn("$y$", 0, NULL, 0, j->hash, sizeof(j->hash)) != NULL;
    const char *result =
        has_salt ? crypt_rn(j->password, j->hash, data, sizeof(*data)) : NULL;
    (void)snprintf(j->hash, sizeof(j->hash), "%s", result != NULL ? result : "");
}

static void skip(void *arg)
{
    ((struct ppl_hashing *)arg)->hash[0] = '\0';
}

static void on_hashed(void *arg)
{
    mu_auto_free struct ppl_hashing *j = arg;
    struct ppl_hasher *h = j->h;
    explicit_bzero(j->password, sizeof(j->password));
    MU_VEC_REMOVE(&h->queue, 0);
    if (h->queue.count > 0) {
        plug_jobs_work(h->jobs, h->is_stopping ? skip : hash, on_hashed, h->queue.v[0]);
    }
    j->cb(j->arg, j->hash[0] != '\0' ? j->hash : NULL);
}

void ppl_hash_password(struct ppl_hasher *h,
                       const char *password,
                       const char *like,
                       void (*cb)(void *arg, const char *hash),
                       void *arg)
{
    if (h->is_stopping || h->queue.count >= QUEUE_MAX) {
        cb(arg, NULL);
        return;
    }
    struct ppl_hashing *j = MU_NEW(struct ppl_hashing);
    *j = (struct ppl_hashing){.h = h, .cb = cb, .arg = arg};
    memcpy(j->password, password, strnlen(password, sizeof(j->password) - 1));
    (void)snprintf(j->hash, sizeof(j->hash), "%s", like);
    MU_VEC_PUSH(&h->queue, j);
    if (h->queue.count == 1) {
        plug_jobs_work(h->jobs, hash, on_hashed, j);
    }
}
