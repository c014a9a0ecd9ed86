/* See codec_basic_auth.h. */
#include "definitions/own/codec_basic_auth.h"

#include "base/alloc.h"
#include "credentials/digest.h"
#include "definitions/json/problems.h"
#include "definitions/json/words.h"
#include "services/traffic/basic_auth.h"

enum { AUTH_PASSWORD_MAX = 256 };

static void format_sha256(const char *text, char out[PLUG_AUTH_DIGEST_LEN + 1])
{
    struct digest digest;
    digest_of(text, strlen(text), &digest);
    for (size_t i = 0; i < DIGEST_SIZE; i++) {
        (void)snprintf(out + 2 * i, 3, "%02x", digest.bytes[i]);
    }
}

/* The salt comes from the domain. With a random one, each deploy would be a change. */
static char *hash_site_password(const char *password, const char *domain)
{
    char salt[PLUG_AUTH_DIGEST_LEN + 1], digest[PLUG_AUTH_DIGEST_LEN + 1];
    format_sha256(domain, salt);
    salt[PLUG_AUTH_SALT_LEN] = '\0';
    mu_auto_free char *salted = mu_xasprintf("%s%s", password, salt);
    format_sha256(salted, digest);
    return mu_xasprintf("%s/%s", salt, digest);
}

/* RFC 7617, section 2: a password has no control characters. */
static bool is_site_password(const json_t *value)
{
    const char *text = json_string_value(value);
    size_t len = json_string_length(value);
    bool is = len > 0 && len <= AUTH_PASSWORD_MAX;
    for (size_t i = 0; is && i < len; i++) {
        is = (unsigned char)text[i] >= ' ' && text[i] != 0x7f;
    }
    return is;
}

/* Returns NULL after a refusal. A new password replaces the hash of a stored definition.
 */
static char *
read_password_hash(const struct mrt_at *at, const json_t *auth, const char *domain)
{
    const json_t *password = mrt_get(at, auth, "password");
    const char *hash = json_string_value(mrt_get(at, auth, "passwordHash"));
    struct mu_error err;
    if (password == NULL && hash != NULL) {
        if (plug_is_auth_hash(hash)) {
            return mu_xstrdup(hash);
        }
        mrt_refuse(at, "passwordHash",
                   "must be copied from a stored definition. Set 'password' instead.");
    } else if (!is_site_password(password)) {
        mrt_refuse(at, "password",
                   "must be a string of 1 to 256 bytes without control characters");
    } else if (digest_start(&err) < 0) {
        mrt_refuse(at, "password",
                   "cannot be hashed, because the leader lacks OpenSSL 3");
    } else {
        return hash_site_password(json_string_value(password), domain);
    }
    return NULL;
}

void mrt_basic_auth_copy(const struct mrt_at *in,
                         const json_t *o,
                         const struct mu_exposed *e,
                         enum plug_https https,
                         struct mu_jw *w)
{
    const json_t *auth = mrt_read_object(in, o, "basicAuth");
    if (auth == NULL) {
        return;
    }
    if (e->host == NULL || e->public_port != 0) {
        mrt_refuse(in, "basicAuth",
                   "protects only a domain, so it needs a 'host' and no 'public' in the "
                   "same entry");
    } else if (e->path != NULL &&
               strpbrk(e->path, "ABCDEFGHIJKLMNOPQRSTUVWXYZ") != NULL) {
        mrt_refuse(in, "basicAuth",
                   "needs a 'path' in lower case, because some servers ignore the case");
    }
    char place[MRT_PATH_MAX];
    mrt_path(in, "basicAuth", place);
    const struct mrt_at at = {in->problems, place};
    mu_auto_free char *hash =
        read_password_hash(&at, auth, e->host != NULL ? e->host : "");
    mu_auto_free char *user = NULL;
    if (!mrt_read_word(&at, auth, "user", &user) || user[0] == '\0' ||
        user[plug_auth_user_len(user)] != '\0') {
        mrt_refuse(&at, "user", "must have 1 to 64 letters, digits and \"._@-\"");
    } else if (hash != NULL) {
        mu_jw_key(w, "basicAuth");
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "user", user);
        mu_jw_kv_string(w, "passwordHash", hash);
        if (https != PLUG_HTTPS_OFF) {
            mu_jw_kv_bool(w, PLUG_AUTH_HTTPS_ONLY, true);
        }
        mu_jw_object_end(w);
    }
}

static void hash_entry_password(json_t *entry)
{
    json_t *auth = json_object_get(entry, "basicAuth");
    const json_t *password = json_object_get(auth, "password");
    mu_auto_free char *domain =
        mu_xstrdup(json_string_value(json_object_get(entry, "host")));
    struct mu_error err;
    /* The decoder refuses the entry in the other cases. */
    if (domain != NULL && is_site_password(password) && digest_start(&err) >= 0) {
        mrt_word_trim(domain);
        mu_auto_free char *hash = hash_site_password(json_string_value(password), domain);
        json_object_set_new(auth, "passwordHash", json_string(hash));
        json_object_del(auth, "password");
    }
}

/* NOLINTNEXTLINE(misc-no-recursion): jansson limits the depth */
void mrt_basic_auth_hash_all(json_t *definitions)
{
    static const char *const lists[] = {"apps", "pods", "groups"};
    size_t i, k;
    json_t *definition, *entry;
    json_array_foreach (definitions, i, definition) {
        json_array_foreach (json_object_get(definition, "expose"), k, entry) {
            hash_entry_password(entry);
        }
        for (k = 0; k < PLUG_COUNT_OF(lists); k++) {
            mrt_basic_auth_hash_all(json_object_get(definition, lists[k]));
        }
    }
}
