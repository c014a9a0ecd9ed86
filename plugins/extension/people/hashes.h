/* Random secrets and their hashes, and the slow hash of passwords.
 *
 * One password is hashed at a time, on a worker thread. So a flood of sign-ins leaves the
 * other workers free for the journal. Loop thread, after digest_start(). */
#ifndef PEOPLE_HASHES_H
#define PEOPLE_HASHES_H

#include "base/vec.h"
#include "kit/jobs.h"

enum { PPL_HEX_DIGITS = 64, PPL_PASSWORD_MIN = 12, PPL_PASSWORD_MAX = 256 };

struct ppl_hex {
    char s[PPL_HEX_DIGITS + 1];
};

struct ppl_hex ppl_random(size_t digits);
struct ppl_hex ppl_sha256(const char *text);
/* Compare in a time that does not depend on the place of a difference. */
bool ppl_is_same(const char *a, const char *b);

struct ppl_hasher {
    struct plug_jobs *jobs;
    MU_VEC(struct ppl_hashing *) queue;
    bool is_stopping;
};

/* Hash with the salt of the hash `like`, or with a new one if that is "". cb runs once,
 * perhaps inside the call. It gets NULL if too many wait, or if hashing has failed. */
void ppl_hash_password(struct ppl_hasher *h,
                       const char *password,
                       const char *like,
                       void (*cb)(void *arg, const char *hash),
                       void *arg);

#endif
