/* See token.h. */
#include "access/token.h"

#include <string.h>

#include <jansson.h>

#include <muster/json_writer.h>

#include "base/alloc.h"
#include "base/base64.h"

/* The clock of the host that issued a token may be this many seconds ahead. */
#define CLOCK_SKEW 30

static const struct {
    const char *name;
    size_t offset;
    bool is_time;
} claims_table[] = {
    {"sub", offsetof(struct token_claims, principal), false},
    {"fid", offsetof(struct token_claims, framework_id), false},
    {"eid", offsetof(struct token_claims, executor_id), false},
    {"cid", offsetof(struct token_claims, container_id), false},
    {"iat", offsetof(struct token_claims, issued_at), true},
    {"nbf", offsetof(struct token_claims, not_before), true},
    {"exp", offsetof(struct token_claims, expires_at), true},
};

static char **text_at(struct token_claims *c, size_t i)
{
    return (char **)(void *)((char *)c + claims_table[i].offset);
}

static int64_t *time_at(struct token_claims *c, size_t i)
{
    return (int64_t *)(void *)((char *)c + claims_table[i].offset);
}

/* ---- write ---- */

void token_append(struct mu_buf *out,
                  const struct token_claims *claims,
                  const void *key,
                  size_t key_len)
{
    static const char header[] = "{\"alg\":\"HS256\",\"typ\":\"JWT\"}";
    struct token_claims given = *claims;
    MU_AUTO_BUF(json, TOKEN_TEXT_MAX);
    struct mu_jw w;
    struct digest signature;
    size_t begin = out->len;
    mu_jw_init(&w, &json);
    mu_jw_object_begin(&w);
    for (size_t i = 0; i < MU_COUNT_OF(claims_table); i++) {
        if (claims_table[i].is_time && *time_at(&given, i) != 0) {
            mu_jw_kv_int(&w, claims_table[i].name, *time_at(&given, i));
        } else if (!claims_table[i].is_time && *text_at(&given, i) != NULL) {
            mu_jw_kv_string(&w, claims_table[i].name, *text_at(&given, i));
        }
    }
    mu_jw_object_end(&w);
    base64_append(out, header, sizeof(header) - 1, BASE64_URL);
    (void)mu_buf_putc(out, '.');
    base64_append(out, json.data, json.len, BASE64_URL);
    /* If the claims are too long, the token stays incomplete, and the caller sees the
     * error in out->overflow. */
    out->overflow |= json.overflow;
    digest_sign(key, key_len, mu_buf_str(out) + begin, out->len - begin, &signature);
    (void)mu_buf_putc(out, '.');
    base64_append(out, signature.bytes, DIGEST_SIZE, BASE64_URL);
}

/* ---- read ---- */

/* Decode the header or the claims of a token. Returns NULL if the part is not a JSON
 * object. */
static json_t *read_part(const char *text, size_t len)
{
    MU_AUTO_BUF(json, TOKEN_TEXT_MAX);
    json_t *object = NULL;
    if (base64_decode(text, len, BASE64_URL, &json) == 0) {
        object = json_loadb(mu_buf_str(&json), json.len, JSON_REJECT_DUPLICATES, NULL);
    }
    if (!json_is_object(object)) {
        json_decref(object);
        return NULL;
    }
    return object;
}

static int check_header(const char *text, size_t len, struct mu_error *err)
{
    json_auto_t *header = read_part(text, len);
    const char *algorithm = json_string_value(json_object_get(header, "alg"));
    /* RFC 8725, section 3.1: the verifier chooses the algorithm, not the token. */
    if (algorithm == NULL || strcmp(algorithm, "HS256") != 0) {
        return mu_fail(err, MU_E_INVALID, "the token is not signed with HS256");
    }
    /* RFC 7515, section 4.1.11: the verifier must understand every extension that the
     * token lists as critical. Muster supports no extensions. */
    if (json_object_get(header, "crit") != NULL) {
        return mu_fail(err, MU_E_INVALID, "the token needs an unknown extension");
    }
    return 0;
}

/* A time in seconds. JSON writers may give it a fraction. */
static bool read_time(const json_t *value, int64_t *out)
{
    double seconds = json_number_value(value);
    /* Refuse 0, because struct token_claims uses 0 for a missing claim. */
    if (!json_is_number(value) || !(seconds >= 1 && seconds < 1e15)) {
        return false;
    }
    *out = (int64_t)seconds;
    return true;
}

static int
read_claims(const char *text, size_t len, struct token_claims *out, struct mu_error *err)
{
    json_auto_t *claims = read_part(text, len);
    if (claims == NULL) {
        return mu_fail(err, MU_E_INVALID, "the claims of the token are not JSON");
    }
    for (size_t i = 0; i < MU_COUNT_OF(claims_table); i++) {
        const json_t *value = json_object_get(claims, claims_table[i].name);
        bool is_good = value == NULL;
        if (value != NULL && claims_table[i].is_time) {
            is_good = read_time(value, time_at(out, i));
        } else if (json_string_length(value) > 0) {
            *text_at(out, i) = mu_xstrdup(json_string_value(value));
            is_good = true;
        }
        if (!is_good) {
            return mu_fail(err, MU_E_INVALID, "the claim '%s' of the token is not valid",
                           claims_table[i].name);
        }
    }
    return 0;
}

static int
read_signature(const char *text, size_t len, struct digest *out, struct mu_error *err)
{
    MU_AUTO_BUF(bytes, DIGEST_SIZE);
    int status = base64_decode(text, len, BASE64_URL, &bytes);
    if (status == 0 && bytes.len == DIGEST_SIZE) {
        memcpy(out->bytes, bytes.data, DIGEST_SIZE);
    } else {
        status = mu_fail(err, MU_E_INVALID, "the token has no HS256 signature");
    }
    return status;
}

int token_read(const char *text, struct token *out, struct mu_error *err)
{
    size_t header_len = strcspn(text, ".");
    const char *claims = text + header_len + 1;
    size_t claims_len = text[header_len] == '.' ? strcspn(claims, ".") : 0;
    if (text[header_len] != '.' || claims[claims_len] != '.' ||
        strlen(text) > TOKEN_TEXT_MAX) {
        return mu_fail(err, MU_E_INVALID,
                       "the token does not have three parts, or is too "
                       "long");
    }
    const char *signature = claims + claims_len + 1;
    struct token t = {.text = text, .signed_len = header_len + 1 + claims_len};
    int status = check_header(text, header_len, err);
    if (status == 0) {
        status = read_signature(signature, strlen(signature), &t.signature, err);
    }
    if (status == 0) {
        status = read_claims(claims, claims_len, &t.claims, err);
    }
    if (status < 0) {
        token_release(&t);
        return status;
    }
    *out = t;
    return 0;
}

void token_release(struct token *t)
{
    for (size_t i = 0; i < MU_COUNT_OF(claims_table); i++) {
        if (!claims_table[i].is_time) {
            free(*text_at(&t->claims, i));
        }
    }
    memset(t, 0, sizeof(*t));
}

int token_check(const struct token *t,
                const void *key,
                size_t key_len,
                int64_t now,
                bool *out_is_forged,
                struct mu_error *err)
{
    struct digest expected;
    digest_sign(key, key_len, t->text, t->signed_len, &expected);
    *out_is_forged = !digest_equal(&expected, &t->signature);
    if (*out_is_forged) {
        return mu_fail(err, MU_E_INVALID, "the signature of the token is wrong");
    }
    if (t->claims.expires_at != 0 && now >= t->claims.expires_at) {
        return mu_fail(err, MU_E_INVALID, "the token has expired");
    }
    if (t->claims.not_before != 0 && now < t->claims.not_before - CLOCK_SKEW) {
        return mu_fail(err, MU_E_INVALID, "the token is not valid yet");
    }
    return 0;
}
