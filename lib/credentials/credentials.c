/* See credentials.h. */
#include "credentials/credentials.h"

#include <string.h>

#include <jansson.h>

#include <muster/text.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/vec.h"
#include "codec/json_util.h"
#include "credentials/digest.h"
#include "credentials/json_place.h"
#include "os/beyond_posix.h"

struct credential {
    char *principal, *secret;
    struct digest principal_digest, secret_digest, session_key;
};

struct credentials {
    MU_VEC(struct credential) list;
    struct credentials *others; /* NULL: no entry has an "other_secret" */
};

/* An item of the file that is being read. */
struct entry {
    const char *principal, *secret;
    size_t principal_len, secret_len;
    size_t line;
};

/* Overwrite a secret before its memory is used for something else. */
static void free_secret(char *secret)
{
    if (secret != NULL) {
        os_wipe(secret, strlen(secret));
        free(secret);
    }
}

void credentials_destroy(struct credentials *c)
{
    if (c == NULL) {
        return;
    }
    for (size_t i = 0; i < c->list.count; i++) {
        free(c->list.v[i].principal);
        free_secret(c->list.v[i].secret);
    }
    MU_VEC_RELEASE(&c->list);
    credentials_destroy(c->others);
    free(c);
}

static int refuse(const struct entry *e, const char *what, struct mu_error *err)
{
    return mu_fail(err, MU_E_INVALID, "line %zu: %s", e->line, what);
}

static void make_session_key(struct credential *c)
{
    static const char purpose[] = "muster session 1:";
    struct mu_buf text;
    mu_buf_init(&text, SIZE_MAX / 2);
    (void)mu_buf_append(&text, purpose, sizeof(purpose) - 1);
    (void)mu_buf_puts(&text, c->principal);
    digest_sign(c->secret_digest.bytes, DIGEST_SIZE, text.data, text.len,
                &c->session_key);
    mu_buf_release(&text);
}

static int add(struct credentials *c, const struct entry *e, struct mu_error *err)
{
    if (e->principal_len == 0 || e->secret_len == 0) {
        return refuse(e, "the principal or the secret is empty", err);
    }
    /* RFC 7617, section 2: a user-id with a colon cannot be sent. */
    if (memchr(e->principal, ':', e->principal_len) != NULL) {
        return refuse(e, "a principal must not have a colon, because HTTP cannot send it",
                      err);
    }
    struct credential new = {
        .principal = mu_xstrndup(e->principal, e->principal_len),
        .secret = mu_xstrndup(e->secret, e->secret_len),
    };
    digest_of(new.principal, e->principal_len, &new.principal_digest);
    digest_of(new.secret, e->secret_len, &new.secret_digest);
    make_session_key(&new);
    bool is_double = false;
    for (size_t i = 0; i < c->list.count; i++) {
        is_double |= digest_equal(&c->list.v[i].principal_digest, &new.principal_digest);
    }
    MU_VEC_PUSH(&c->list, new);
    return is_double ? refuse(e, "this principal has a secret already", err) : 0;
}

/* ---- JSON ---- */

/* Read {"principal": "...", "secret": "..."}. place is the position of this object in
 * text, for error messages. */
static int add_object(struct credentials *c,
                      const json_t *o,
                      const char *text,
                      const struct json_place *place,
                      struct mu_error *err)
{
    const json_t *principal = json_object_get(o, "principal");
    const json_t *secret = json_object_get(o, "secret");
    size_t column = 0;
    struct entry e = {
        .principal = json_string_value(principal),
        .secret = json_string_value(secret),
        .principal_len = json_string_length(principal),
        .secret_len = json_string_length(secret),
    };
    json_place_find(text, place, &e.line, &column);
    if (e.principal == NULL || e.secret == NULL) {
        return refuse(
            &e, "a credential needs a \"principal\" and a \"secret\", both strings", err);
    }
    const json_t *other = json_object_get(o, "other_secret");
    int status = add(c, &e, err);
    if (status < 0 || other == NULL) {
        return status;
    }
    if (json_string_length(other) == 0) {
        return refuse(&e, "\"other_secret\" must be a string that is not empty", err);
    }
    e.secret = json_string_value(other);
    e.secret_len = json_string_length(other);
    c->others = c->others != NULL ? c->others : MU_NEW(struct credentials);
    return add(c->others, &e, err);
}

static int parse_json(struct credentials *c, const char *text, struct mu_error *err)
{
    json_error_t where;
    json_auto_t *root = json_loads(text, JSON_REJECT_DUPLICATES, &where);
    if (root == NULL) {
        return mu_jr_explain(&where, err);
    }
    const json_t *list = json_object_get(root, "credentials");
    if (list == NULL) {
        /* The form of the agent's --credential. */
        return add_object(c, root, text, &(struct json_place){.depth = 0}, err);
    }
    size_t member = 0;
    for (void *at = json_object_iter(root); json_object_iter_value(at) != list;
         at = json_object_iter_next(root, at)) {
        member++;
    }
    if (!json_is_array(list)) {
        return mu_fail(err, MU_E_INVALID, "\"credentials\" is not a list");
    }
    int status = 0;
    for (size_t i = 0; status == 0 && i < json_array_size(list); i++) {
        struct json_place place = {.index = {member, i}, .depth = 2};
        status = add_object(c, json_array_get(list, i), text, &place, err);
    }
    return status;
}

/* ---- lines ---- */

static int parse_lines(struct credentials *c, const char *text, struct mu_error *err)
{
    static const char blanks[] = " \t\r";
    struct entry e = {.line = 1};
    int status = 0;
    for (const char *at = text; status == 0 && *at != '\0'; e.line++) {
        const char *end = at + strcspn(at, "\n");
        e.principal = at + strspn(at, blanks);
        e.principal_len = strcspn(e.principal, " \t\r\n");
        e.secret = e.principal + e.principal_len;
        e.secret += strspn(e.secret, blanks);
        e.secret_len = strcspn(e.secret, " \t\r\n");
        const char *rest = e.secret + e.secret_len;
        rest += strspn(rest, blanks);
        if (e.principal[0] == '#') {
            /* A comment. Otherwise "#ann secret" would not remove a user, but create one
             * that no rule names. */
        } else if (rest != end) {
            status = refuse(&e, "more than a principal and a secret", err);
        } else if (e.principal_len > 0 && e.secret_len == 0) {
            status = refuse(&e, "a principal without a secret", err);
        } else if (e.principal_len > 0) {
            status = add(c, &e, err);
        }
        at = *end == '\n' ? end + 1 : end;
    }
    return status;
}

int credentials_parse(const char *text, struct credentials **out, struct mu_error *err)
{
    int status = digest_start(err);
    if (status < 0) {
        return status;
    }
    struct credentials *c = MU_NEW(struct credentials);
    char first = text[strspn(text, " \t\r\n")];
    status = first == '{' || first == '[' ? parse_json(c, text, err)
                                          : parse_lines(c, text, err);
    if (status == 0 && c->list.count == 0) {
        status = mu_fail(err, MU_E_INVALID, "it contains no credentials");
    }
    if (status < 0) {
        credentials_destroy(c);
        return status;
    }
    *out = c;
    return 0;
}

int credentials_parse_pair(const char *text,
                           struct credentials **out,
                           struct mu_error *err)
{
    const char *colon = strchr(text, ':');
    if (colon == NULL || colon == text || colon[1] == '\0') {
        return mu_fail(err, MU_E_INVALID, "not of the form user:password");
    }
    int status = digest_start(err);
    if (status < 0) {
        return status;
    }
    struct credentials *c = MU_NEW(struct credentials);
    struct entry e = {.principal = text,
                      .principal_len = (size_t)(colon - text),
                      .secret = colon + 1,
                      .secret_len = strlen(colon + 1),
                      .line = 1};
    /* add() cannot fail after the checks above. */
    MU_ASSERT(add(c, &e, NULL) == 0);
    *out = c;
    return 0;
}

/* ---- use ---- */

size_t credentials_count(const struct credentials *c)
{
    return c->list.count;
}

const struct credentials *credentials_others(const struct credentials *c)
{
    return c != NULL ? c->others : NULL;
}

const char *credentials_principal(const struct credentials *c, size_t i)
{
    MU_PRE(i < c->list.count);
    return c->list.v[i].principal;
}

const char *credentials_secret(const struct credentials *c, size_t i)
{
    MU_PRE(i < c->list.count);
    return c->list.v[i].secret;
}

const char *
credentials_check(const struct credentials *c, const char *principal, const char *secret)
{
    struct digest principal_digest;
    struct digest secret_digest;
    const char *found = NULL;
    digest_of(principal, strlen(principal), &principal_digest);
    digest_of(secret, strlen(secret), &secret_digest);
    /* Compare with every credential, and always both digests. So the response time
     * reveals at most whether the secret was right, and the response tells the sender
     * that anyway. */
    for (size_t i = 0; i < c->list.count; i++) {
        const struct credential *at = &c->list.v[i];
        unsigned same = digest_equal(&at->principal_digest, &principal_digest);
        same &= digest_equal(&at->secret_digest, &secret_digest);
        found = same ? at->principal : found;
    }
    return found;
}

const char *credentials_check_proof(const struct credentials *c,
                                    const char *principal,
                                    const char *challenge,
                                    const char *proof)
{
    struct digest wanted, given, right;
    const struct credential *found = NULL;
    char text[DIGEST_MD5_TEXT_SIZE];
    digest_of(principal, strlen(principal), &wanted);
    for (size_t i = 0; i < c->list.count; i++) {
        found =
            digest_equal(&c->list.v[i].principal_digest, &wanted) ? &c->list.v[i] : found;
    }
    /* Compute the HMAC for an unknown principal too, so that the running time does not
     * reveal which principals exist. */
    if (!digest_sign_md5(found != NULL ? found->secret : "-", challenge, text)) {
        return NULL;
    }
    digest_of(text, strlen(text), &right);
    digest_of(proof, strlen(proof), &given);
    return digest_equal(&right, &given) && found != NULL ? found->principal : NULL;
}

const char *credentials_session_key(const struct credentials *c,
                                    const char *principal,
                                    struct digest *out_key)
{
    struct digest digest;
    const char *found = NULL;
    digest_of(principal, strlen(principal), &digest);
    /* An unknown principal gets this dummy key. It is derived from the secret of the
     * first credential, so an attacker cannot sign a session with it. */
    digest_sign(c->list.v[0].session_key.bytes, DIGEST_SIZE, "none", 4, out_key);
    for (size_t i = 0; i < c->list.count; i++) {
        const struct credential *at = &c->list.v[i];
        unsigned same = digest_equal(&at->principal_digest, &digest);
        unsigned char mask = (unsigned char)(0u - same);
        for (size_t k = 0; k < DIGEST_SIZE; k++) {
            out_key->bytes[k] = (unsigned char)((out_key->bytes[k] & ~mask) |
                                                (at->session_key.bytes[k] & mask));
        }
        found = same ? at->principal : found;
    }
    return found;
}
