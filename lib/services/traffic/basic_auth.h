/* The password of a domain: `basicAuth` in an entry of `expose`.
 *
 * A definition stores a user and a hash, "SALT/DIGEST" in hexadecimal digits. The digest
 * is the SHA-256 of the password followed by the salt. A gateway computes it for each
 * request, so a slow hash would let any visitor use up its CPU. The gateways get both
 * values as the credentials "USER/SALT/DIGEST".
 *
 * Unless the entry has `https: off`, the decoder adds the stored field `httpsOnly`, and
 * the gateways then redirect all plain HTTP. The entries of releases up to 0.6.0 lack it,
 * and accept the password over plain HTTP while they have no certificate. No I/O. */
#ifndef PLUG_TRAFFIC_BASIC_AUTH_H
#define PLUG_TRAFFIC_BASIC_AUTH_H

#include <string.h>

#include "kit/alloc.h"
#include "services/traffic/site.h"

enum { PLUG_AUTH_USER_MAX = 64, PLUG_AUTH_SALT_LEN = 16, PLUG_AUTH_DIGEST_LEN = 64 };

#define PLUG_AUTH_HTTPS_ONLY "httpsOnly"

enum plug_auth_http {
    PLUG_AUTH_NO_RULE,    /* the entry has no password, or has `https: off` */
    PLUG_AUTH_NEVER_HTTP, /* it has `httpsOnly` */
    PLUG_AUTH_OLD_ENTRY
};

static inline enum plug_auth_http plug_auth_http_of(const struct mu_app *app,
                                                    size_t entry)
{
    if (plug_site_get(app, entry, "basicAuth") == NULL ||
        plug_site_https(app, entry) == PLUG_HTTPS_OFF) {
        return PLUG_AUTH_NO_RULE;
    }
    return plug_site_get(app, entry, PLUG_AUTH_HTTPS_ONLY) != NULL ? PLUG_AUTH_NEVER_HTTP
                                                                   : PLUG_AUTH_OLD_ENTRY;
}

/* The length of the valid user name that `text` begins with, or 0. */
static inline size_t plug_auth_user_len(const char *text)
{
    size_t len = strspn(
        text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._@-");
    return len <= PLUG_AUTH_USER_MAX ? len : 0;
}

static inline bool plug_is_auth_hash(const char *text)
{
    static const char hex[] = "0123456789abcdef";
    if (strspn(text, hex) != PLUG_AUTH_SALT_LEN || text[PLUG_AUTH_SALT_LEN] != '/') {
        return false;
    }
    const char *digest = text + PLUG_AUTH_SALT_LEN + 1;
    return strspn(digest, hex) == PLUG_AUTH_DIGEST_LEN &&
           digest[PLUG_AUTH_DIGEST_LEN] == '\0';
}

static inline bool plug_is_auth_credentials(const char *text)
{
    size_t len = plug_auth_user_len(text);
    return len > 0 && text[len] == '/' && plug_is_auth_hash(text + len + 1);
}

/* The caller frees the result. NULL: the entry has no password. */
static inline char *plug_auth_credentials(const struct mu_app *app, size_t entry)
{
    const char *user = plug_site_get(app, entry, "user");
    const char *hash = plug_site_get(app, entry, "passwordHash");
    if (user == NULL || hash == NULL) {
        return NULL;
    }
    return plug_format("%.*s/%.*s", (int)strcspn(user + 1, "\""), user + 1,
                       (int)strcspn(hash + 1, "\""), hash + 1);
}

/* Replace each hash in a copy of a definition. */
static inline void plug_auth_hide(struct mu_app *app, const char *placeholder)
{
    for (size_t i = 0; i < app->exposed_count; i++) {
        const char *json = plug_site_json(app, i);
        const char *hash = plug_site_get(app, i, "passwordHash");
        if (hash != NULL) {
            char *key = plug_format("%zu", i);
            char *hidden = plug_format("%.*s\"%s%s", (int)(hash - json), json,
                                       placeholder, hash + 1 + strcspn(hash + 1, "\""));
            mu_pairs_set(&app->exposed_options, key, hidden);
            free(hidden);
            free(key);
        }
    }
}

#endif
