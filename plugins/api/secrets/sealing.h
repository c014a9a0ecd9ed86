/* The key of the stored secrets, and the sealed form of a value.
 *
 * A sealed text is "1:KEY_ID:BASE64". The Base64 holds a random nonce of 12 bytes, the
 * value encrypted with AES-256-GCM, and the tag of 16 bytes. The secret's name is the
 * associated data, so a record cannot be passed off as another secret. Errors are whole
 * sentences. Loop thread only. */
#ifndef SEC_SEALING_H
#define SEC_SEALING_H

#include <muster/buf.h>
#include <muster/error.h>
#include <muster/journal.h>

enum { SEC_KEY_BYTES = 32, SEC_VALUE_MAX = 256 * 1024, SEC_SEALED_MAX = 512 * 1024 };

struct sec_key_id { /* the first 16 hexadecimal digits of the key's SHA-256 */
    char s[17];
};

struct sec_key {
    unsigned char bytes[SEC_KEY_BYTES];
    struct sec_key_id id;
};

/* Check the file without loading OpenSSL. The errors are those of sec_key_read(). */
MU_NODISCARD int sec_key_check(const char *path, struct mu_error *err);
/* Read the file, which has 64 hexadecimal digits. MU_E_NOT_FOUND: path is NULL, or the
 * file does not exist. Call sec_key_release() afterwards. */
MU_NODISCARD int
sec_key_read(const char *path, struct sec_key *out, struct mu_error *err);
/* The same for the content of such a file, and back. */
MU_NODISCARD int
sec_key_parse(const char *text, struct sec_key *out, struct mu_error *err);
void sec_key_format(const struct sec_key *key, struct mu_buf *out);
/* Erase the bytes. The id stays. */
void sec_key_release(struct sec_key *key);
/* The id of the key that has sealed the text. It is empty for an unknown format. */
struct sec_key_id sec_key_of_sealed(const char *sealed);

/* Both functions append to out. */
MU_NODISCARD int sec_seal(const struct sec_key *key,
                          const char *name,
                          struct mu_slice value,
                          struct mu_buf *out,
                          struct mu_error *err);
MU_NODISCARD int sec_open(const struct sec_key *key,
                          const char *name,
                          const char *sealed,
                          struct mu_buf *out,
                          struct mu_error *err);

/* Fill out with `digits` random hexadecimal digits, at most 64, and a NUL byte. */
MU_NODISCARD int sec_random_text(char *out, size_t digits);
/* Compare in a time that does not depend on the content. */
bool sec_same_bytes(const void *a, size_t a_len, const void *b, size_t b_len);
/* Erase the buffer's content, and release it. */
void sec_wipe(struct mu_buf *b);

#endif
