/* See addresses.h. */
#include "cli/connection/addresses.h"

#include <string.h>

#include <muster/buf.h>

#include "os/beyond_posix.h"

/* Return the host of a URL whose scheme has been removed. For example,
 * "user:password@[::1]:8080/path" gives "::1" (RFC 3986, section 3.2). An IPv6 address
 * needs its brackets, because it contains colons. */
static char *take_host(const char *rest, bool *out_has_port)
{
    size_t authority = strcspn(rest, "/");
    /* A password may contain "@", so the host follows the last "@". */
    const char *at = os_find_last(rest, '@', authority);
    const char *host = at == NULL ? rest : at + 1;
    size_t len = authority - (size_t)(host - rest);
    const char *end = host[0] == '[' ? memchr(host, ']', len) : NULL;
    if (end != NULL) {
        *out_has_port = end + 1 < host + len && end[1] == ':';
        return mu_xstrndup(host + 1, (size_t)(end - host) - 1);
    }
    const char *colon = memchr(host, ':', len);
    *out_has_port = colon != NULL;
    return mu_xstrndup(host, colon == NULL ? len : (size_t)(colon - host));
}

static bool is_loopback(const char *host)
{
    return strcmp(host, "localhost") == 0 || strncmp(host, "127.", 4) == 0 ||
           strcmp(host, "::1") == 0;
}

/* Find characters that never occur in an address. A blank or a quotation mark comes from
 * a mistake in a script. */
static bool has_bad_character(const char *text)
{
    for (const char *p = text; *p != '\0'; p++) {
        if ((unsigned char)*p <= ' ' || *p == 0x7f || strchr("\"<>\\?#", *p) != NULL) {
            return true;
        }
    }
    return false;
}

static int
add(const char *text, size_t len, struct cli_addresses *out, struct mu_error *err)
{
    mu_auto_free char *one = mu_xstrndup(text, len);
    const char *scheme_end = strstr(one, "://");
    const char *rest = scheme_end == NULL ? one : scheme_end + 3;
    const char *scheme = "http";
    if (scheme_end != NULL) {
        scheme = strncmp(one, "https://", 8) == 0  ? "https"
                 : strncmp(one, "http://", 7) == 0 ? "http"
                                                   : NULL;
    }
    bool has_port = false;
    mu_auto_free char *host = take_host(rest, &has_port);
    if (scheme == NULL || host[0] == '\0' || has_bad_character(one)) {
        /* Do not quote it: the address may hold a password. */
        return mu_fail(err, MU_E_INVALID,
                       "the address of the master is wrong; write it as "
                       "http://HOST:8080");
    }
    size_t rest_len = strlen(rest);
    /* Paths begin with a slash, so the address must not end with one. */
    while (rest_len > 0 && rest[rest_len - 1] == '/') {
        rest_len--;
    }
    /* An address with a scheme uses the default port of that scheme, as every URL does.
     * Do not add 8080 there, because the address may name a proxy on port 80 or 443. */
    const char *port = scheme_end == NULL && !has_port ? ":8080" : "";
    size_t authority = strcspn(rest, "/");
    authority = authority < rest_len ? authority : rest_len;
    const char *at = os_find_last(rest, '@', authority);
    /* This is the length of "user:password@", which error messages must not show. */
    size_t secret = at == NULL ? 0 : (size_t)(at + 1 - rest);
    struct cli_address a = {.is_loopback = is_loopback(host)};
    a.url = mu_xasprintf("%s://%.*s%s%.*s", scheme, (int)authority, rest, port,
                         (int)(rest_len - authority), rest + authority);
    a.shown =
        mu_xasprintf("%s://%.*s%s%.*s", scheme, (int)(authority - secret), rest + secret,
                     port, (int)(rest_len - authority), rest + authority);
    for (size_t i = 0; i < out->items.count; i++) {
        if (strcmp(out->items.v[i].url, a.url) == 0) { /* do not wait for it twice */
            free(a.url);
            free(a.shown);
            return 0;
        }
    }
    MU_VEC_PUSH(&out->items, a);
    return 0;
}

int cli_addresses_parse(const char *text, struct cli_addresses *out, struct mu_error *err)
{
    static const char blanks[] = ", \t";
    int status = 0;
    for (text += strspn(text, blanks); *text != '\0' && status == 0;
         text += strspn(text, blanks)) {
        size_t len = strcspn(text, blanks);
        status = add(text, len, out, err);
        text += len;
    }
    if (status == 0 && out->items.count == 0) {
        return mu_fail(err, MU_E_INVALID, "the address of the master is empty");
    }
    return status;
}

/* Encode all characters except the unreserved ones (RFC 3986, section 2.3) and those in
 * `kept`. The caller frees the result. */
static char *encode(const char *text, const char *kept)
{
    static const char plain[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
                                "0123456789-._~";
    struct mu_buf out;
    /* Each byte becomes three at most, as in "%2F". */
    mu_buf_init(&out, 3 * strlen(text) + 1);
    for (const char *p = text; *p != '\0'; p++) {
        if (strchr(plain, *p) != NULL || strchr(kept, *p) != NULL) {
            (void)mu_buf_putc(&out, *p);
        } else {
            (void)mu_buf_printf(&out, "%%%02X", (unsigned char)*p);
        }
    }
    return mu_buf_take(&out);
}

char *cli_encode(const char *text)
{
    return encode(text, "");
}

char *cli_encode_app(const char *id)
{
    return encode(id, "/");
}

void cli_address_sign_in(struct cli_address *a, const char *user, const char *password)
{
    mu_auto_free char *name = cli_encode(user);
    mu_auto_free char *secret = cli_encode(password);
    size_t n = strcspn(a->shown, ":") + strlen("://");
    free(a->url);
    a->url = mu_xasprintf("%.*s%s:%s@%s", (int)n, a->shown, name, secret, a->shown + n);
    a->is_signed_in = true;
}

void cli_addresses_release(struct cli_addresses *a)
{
    for (size_t i = 0; i < a->items.count; i++) {
        free(a->items.v[i].url);
        free(a->items.v[i].shown);
    }
    MU_VEC_RELEASE(&a->items);
}
