/* See sealing.h. */
#include "sealing.h"

#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/random.h>

#include <openssl/evp.h>

#include "base/base64.h"
#include "kit/alloc.h"
#include "kit/files.h"

enum { NONCE_BYTES = 12, TAG_BYTES = 16, KEY_FILE_MAX = 256 };

#define SEALED_PREFIX "1:"

/* ---- OpenSSL ---- */

/* A process without TLS and without secrets saves the library's two megabytes. */
#define CRYPTO_FUNCTIONS(X)                                                              \
    X(EVP_CIPHER_CTX_ctrl)                                                               \
    X(EVP_CIPHER_CTX_free)                                                               \
    X(EVP_CIPHER_CTX_new)                                                                \
    X(EVP_CipherFinal_ex)                                                                \
    X(EVP_CipherInit_ex)                                                                 \
    X(EVP_CipherUpdate)                                                                  \
    X(EVP_Digest)                                                                        \
    X(EVP_aes_256_gcm)                                                                   \
    X(EVP_sha256)

#define CRYPTO_MEMBER(name) __typeof__(name) *(name);
static struct crypto_library {
    CRYPTO_FUNCTIONS(CRYPTO_MEMBER)
    bool is_loaded;
} crypto;

static int load_crypto(struct mu_error *err)
{
#define CRYPTO_ROW(name) {#name, offsetof(struct crypto_library, name)},
    static const struct {
        const char *name;
        size_t offset;
    } rows[] = {CRYPTO_FUNCTIONS(CRYPTO_ROW)};
    if (crypto.is_loaded) {
        return 0;
    }
    /* The library stays in memory until the process ends. */
    void *handle = dlopen("libcrypto.so.3", RTLD_NOW | RTLD_LOCAL);
    for (size_t i = 0; handle != NULL && i < PLUG_COUNT_OF(rows); i++) {
        void *function = dlsym(handle, rows[i].name);
        handle = function != NULL ? handle : NULL;
        /* ISO C cannot convert a data pointer into a function pointer. */
        memcpy((char *)&crypto + rows[i].offset, &function, sizeof(function));
    }
    crypto.is_loaded = handle != NULL;
    return crypto.is_loaded ? 0
                            : mu_fail(err, MU_E_UNAVAILABLE,
                                      "Stored secrets need OpenSSL's libcrypto.so.3, "
                                      "which cannot be loaded. Install OpenSSL 3.");
}

/* ---- bytes ---- */

static void write_hex(const unsigned char *bytes, size_t digits, char *out)
{
    for (size_t i = 0; i < digits; i++) {
        out[i] = "0123456789abcdef"[(bytes[i / 2] >> (i % 2 == 0 ? 4 : 0)) & 15];
    }
    out[digits] = '\0';
}

/* The kernel gives up to 256 bytes in one piece. */
static int draw_bytes(unsigned char *out, size_t len)
{
    return getrandom(out, len, 0) == (ssize_t)len ? 0 : MU_E_UNAVAILABLE;
}

int sec_random_text(char *out, size_t digits)
{
    unsigned char bytes[32];
    int rc = draw_bytes(bytes, sizeof(bytes));
    write_hex(bytes, rc == 0 && digits <= 2 * sizeof(bytes) ? digits : 0, out);
    return rc;
}

bool sec_same_bytes(const void *a, size_t a_len, const void *b, size_t b_len)
{
    const volatile unsigned char *x = a, *y = b;
    unsigned difference = a_len != b_len;
    for (size_t i = 0; a_len == b_len && i < a_len; i++) {
        difference |= x[i] ^ y[i];
    }
    return difference == 0;
}

void sec_wipe(struct mu_buf *b)
{
    if (b->data != NULL) {
        explicit_bzero(b->data, b->cap);
    }
    mu_buf_release(b);
}

/* ---- the key ---- */

static bool parse_key(const char *text, size_t len, unsigned char *out)
{
    static const char blanks[] = " \t\r\n";
    const char *at = text + (strncmp(text, "\xef\xbb\xbf", 3) == 0 ? 3 : 0);
    at += strspn(at, blanks);
    size_t digits = strspn(at, "0123456789abcdefABCDEF");
    if (digits != (size_t)2 * SEC_KEY_BYTES ||
        at + digits + strspn(at + digits, blanks) != text + len) {
        return false;
    }
    for (size_t i = 0; i < digits; i++) {
        int value = at[i] <= '9' ? at[i] - '0' : (at[i] | 0x20) - 'a' + 10;
        out[i / 2] = (unsigned char)(i % 2 == 0 ? value << 4 : out[i / 2] | value);
    }
    return true;
}

static int read_key_file(const char *path, struct sec_key *out, struct mu_error *err)
{
    char text[KEY_FILE_MAX];
    if (path == NULL) {
        return mu_fail(err, MU_E_NOT_FOUND, "It runs without --secrets_key.");
    }
    ssize_t len = plug_read_file(AT_FDCWD, path, text, sizeof(text));
    if (len < 0) {
        return mu_fail(err, len == -ENOENT ? MU_E_NOT_FOUND : (int)len,
                       "Its --secrets_key, %.120s, cannot be read: %s.", path,
                       mu_strerror((int)len));
    }
    bool is_key = parse_key(text, (size_t)len, out->bytes);
    explicit_bzero(text, sizeof(text));
    return is_key ? 0
                  : mu_fail(err, MU_E_INVALID,
                            "Its --secrets_key, %.120s, must hold 64 hexadecimal digits "
                            "and nothing else.",
                            path);
}

int sec_key_check(const char *path, struct mu_error *err)
{
    struct sec_key key;
    int rc = read_key_file(path, &key, err);
    sec_key_release(&key);
    return rc;
}

static int identify_key(struct sec_key *out, struct mu_error *err)
{
    unsigned char hash[EVP_MAX_MD_SIZE];
    int rc = load_crypto(err);
    if (rc < 0) {
        return rc;
    }
    if (crypto.EVP_Digest(out->bytes, SEC_KEY_BYTES, hash, NULL, crypto.EVP_sha256(),
                          NULL) != 1) {
        return mu_fail(err, MU_E_UNAVAILABLE, "Its OpenSSL has no SHA-256.");
    }
    write_hex(hash, sizeof(out->id.s) - 1, out->id.s);
    return 0;
}

int sec_key_read(const char *path, struct sec_key *out, struct mu_error *err)
{
    *out = (struct sec_key){0};
    int rc = read_key_file(path, out, err);
    return rc < 0 ? rc : identify_key(out, err);
}

int sec_key_parse(const char *text, struct sec_key *out, struct mu_error *err)
{
    *out = (struct sec_key){0};
    return parse_key(text, strlen(text), out->bytes)
               ? identify_key(out, err)
               : mu_fail(err, MU_E_INVALID, "A key must have 64 hexadecimal digits.");
}

void sec_key_format(const struct sec_key *key, struct mu_buf *out)
{
    char digits[2 * SEC_KEY_BYTES + 1];
    write_hex(key->bytes, sizeof(digits) - 1, digits);
    (void)mu_buf_printf(out, "%s\n", digits);
    explicit_bzero(digits, sizeof(digits));
}

void sec_key_release(struct sec_key *key)
{
    explicit_bzero(key->bytes, sizeof(key->bytes));
}

struct sec_key_id sec_key_of_sealed(const char *sealed)
{
    struct sec_key_id id = {""};
    size_t start = strlen(SEALED_PREFIX), len = sizeof(id.s) - 1;
    if (strncmp(sealed, SEALED_PREFIX, start) == 0 &&
        strspn(sealed + start, "0123456789abcdef") == len && sealed[start + len] == ':') {
        memcpy(id.s, sealed + start, len);
    }
    return id;
}

/* ---- values ---- */

/* Encrypt or decrypt in place. `box` is the nonce, len bytes of text, and the tag. */
static bool run_gcm(
    const struct sec_key *key, const char *name, bool seals, unsigned char *box, int len)
{
    unsigned char *text = box + NONCE_BYTES, *tag = text + len;
    EVP_CIPHER_CTX *c = crypto.EVP_CIPHER_CTX_new();
    int n = 0;
    bool is_done =
        c != NULL &&
        crypto.EVP_CipherInit_ex(c, crypto.EVP_aes_256_gcm(), NULL, key->bytes, box,
                                 seals) == 1 &&
        crypto.EVP_CipherUpdate(c, NULL, &n, (const unsigned char *)name,
                                (int)strlen(name)) == 1 &&
        (len == 0 || crypto.EVP_CipherUpdate(c, text, &n, text, len) == 1) &&
        (seals ||
         crypto.EVP_CIPHER_CTX_ctrl(c, EVP_CTRL_GCM_SET_TAG, TAG_BYTES, tag) == 1) &&
        crypto.EVP_CipherFinal_ex(c, tag, &n) == 1 && /* writes no bytes in this mode */
        (!seals ||
         crypto.EVP_CIPHER_CTX_ctrl(c, EVP_CTRL_GCM_GET_TAG, TAG_BYTES, tag) == 1);
    crypto.EVP_CIPHER_CTX_free(c);
    return is_done;
}

int sec_seal(const struct sec_key *key,
             const char *name,
             struct mu_slice value,
             struct mu_buf *out,
             struct mu_error *err)
{
    if (value.len > SEC_VALUE_MAX) {
        return mu_fail(err, -E2BIG, "A secret may have at most %d KiB.",
                       SEC_VALUE_MAX / 1024);
    }
    size_t size = NONCE_BYTES + value.len + TAG_BYTES;
    mu_auto_free unsigned char *box = plug_alloc(size);
    memcpy(box + NONCE_BYTES, value.data, value.len);
    if (draw_bytes(box, NONCE_BYTES) < 0 ||
        !run_gcm(key, name, true, box, (int)value.len)) {
        explicit_bzero(box, size);
        return mu_fail(err, MU_E_UNAVAILABLE, "OpenSSL could not encrypt the value.");
    }
    (void)mu_buf_printf(out, SEALED_PREFIX "%s:", key->id.s);
    base64_append(out, box, size, BASE64_PADDED);
    return 0;
}

int sec_open(const struct sec_key *key,
             const char *name,
             const char *sealed,
             struct mu_buf *out,
             struct mu_error *err)
{
    struct sec_key_id id = sec_key_of_sealed(sealed);
    if (id.s[0] != '\0' && strcmp(id.s, key->id.s) != 0) {
        return mu_fail(err, MU_E_CONFLICT,
                       "It has the key %s, but the value was sealed with the key %s.",
                       key->id.s, id.s);
    }
    const char *text = id.s[0] != '\0' ? strrchr(sealed, ':') + 1 : "";
    struct mu_buf box;
    mu_buf_init(&box, SEC_SEALED_MAX);
    bool is_open = base64_decode(text, strlen(text), BASE64_PADDED, &box) == 0 &&
                   box.len >= NONCE_BYTES + TAG_BYTES &&
                   run_gcm(key, name, false, (unsigned char *)box.data,
                           (int)box.len - NONCE_BYTES - TAG_BYTES) &&
                   mu_buf_append(out, box.data + NONCE_BYTES,
                                 box.len - NONCE_BYTES - TAG_BYTES) == 0;
    sec_wipe(&box);
    return is_open ? 0
                   : mu_fail(err, MU_E_INVALID,
                             "The stored value is damaged, or a newer version of Muster "
                             "has written it. Set it again.");
}
