/* See transfer.h. */
#include "transfer.h"

#include <netinet/in.h>

#include "base/utf8.h"

enum { QUOTE_MAX = 300, TOKEN_MIN = 8 };

static bool is_public_address(const struct curl_sockaddr *address)
{
    /* The first two bytes of the ranges of RFC 6890 that lead into a host or its site. */
    static const struct {
        unsigned first, last;
    } inner[] = {{0x0000, 0x00ff}, {0x0a00, 0x0aff}, {0x6440, 0x647f},
                 {0x7f00, 0x7fff}, {0xa9fe, 0xa9fe}, {0xac10, 0xac1f},
                 {0xc0a8, 0xc0a8}, {0xc612, 0xc613}, {0xe000, 0xffff}};
    const unsigned char *bytes = (const unsigned char *)&address->addr;
    if (address->family == AF_INET6) {
        return bytes[offsetof(struct sockaddr_in6, sin6_addr)] >> 5 == 1; /* 2000::/3 */
    }
    bytes += offsetof(struct sockaddr_in, sin_addr);
    unsigned start = (unsigned)bytes[0] << 8 | bytes[1];
    bool is_public = address->family == AF_INET;
    for (size_t i = 0; i < PLUG_COUNT_OF(inner); i++) {
        is_public &= start < inner[i].first || start > inner[i].last;
    }
    return is_public;
}

/* The check follows the lookup, because a name can lead anywhere. */
static curl_socket_t
on_public_socket(void *arg, curlsocktype purpose, struct curl_sockaddr *address)
{
    (void)purpose;
    if (!is_public_address(address)) {
        ((struct transfer *)arg)->is_barred = true;
        return CURL_SOCKET_BAD;
    }
    return socket(address->family, address->socktype, address->protocol);
}

void transfer_open(struct transfer *t, const json_t *receiver)
{
    *t = (struct transfer){.curl = curl_easy_init(), .receiver = receiver};
    const char *password = plug_text(t->receiver, "password");
    mu_auto_free char *trust = mu_xstrdup(plug_text(t->receiver, "trust"));
    struct curl_blob blob = {trust, strlen(trust), CURL_BLOB_COPY};
    /* The master has checked the scheme, and libcurl follows no redirect by default. */
    SET(t, URL, plug_text(t->receiver, "url"));
    SET(t, USERAGENT, "Muster");
    if (json_is_true(json_object_get(t->receiver, "publicOnly"))) { /* see teams.h */
        SET(t, PROXY, "");
        SET(t, OPENSOCKETFUNCTION, on_public_socket);
        SET(t, OPENSOCKETDATA, t);
    }
    if (blob.len > 0) {
        SET(t, CAINFO_BLOB, &blob);
    }
    if (json_object_get(t->receiver, "user") != NULL) {
        SET(t, USERNAME, plug_text(t->receiver, "user"));
        SET(t, PASSWORD, password);
    } else if (password[0] != '\0') {
        SET(t, HTTPAUTH, (long)CURLAUTH_BEARER);
        SET(t, XOAUTH2_BEARER, password);
    }
}

char *transfer_perform(struct transfer *t)
{
    t->code = t->code != CURLE_OK ? t->code : curl_easy_perform(t->curl);
    (void)curl_easy_getinfo(t->curl, CURLINFO_RESPONSE_CODE,
                            &t->status); /* or it stays 0 */
    if (t->is_barred && t->code == CURLE_COULDNT_CONNECT) {
        return mu_xstrdup(
            "only an administrator may add a receiver whose address is not public");
    }
    if (t->code == CURLE_USE_SSL_FAILED) {
        return mu_xstrdup("the mail server offers no TLS");
    }
    if (t->code == CURLE_LOGIN_DENIED) {
        return mu_xstrdup("the mail server refuses the login");
    }
    if (t->code == CURLE_PEER_FAILED_VERIFICATION) {
        return mu_xstrdup("the server's certificate is not trusted: see --trust");
    }
    if (t->code != CURLE_OK && t->status < 400) {
        return mu_xstrdup(curl_easy_strerror(t->code));
    }
    return t->status / 100 != 2
               ? mu_xasprintf("the server responds with the status %ld", t->status)
               : NULL;
}

void transfer_close(struct transfer *t)
{
    curl_easy_cleanup(t->curl);
    curl_slist_free_all(t->list);
    *t = (struct transfer){0};
}

static void hide(char *text, const char *secret, size_t len)
{
    for (; len > 0 && *text != '\0'; text++) {
        if (strncmp(text, secret, len) == 0) {
            memset(text, '*', len);
        }
    }
}

char *transfer_quote(const json_t *receiver, const char *said)
{
    char *text = mu_xstrdup(said);
    const char *password = plug_text(receiver, "password");
    hide(text, password, strlen(password));
    /* Error pages often repeat the path, and each long part of it may be a token. */
    const char *part = strstr(plug_text(receiver, "url"), "://");
    part = part != NULL ? strpbrk(part + 3, "/?") : NULL;
    while (part != NULL && *part++ != '\0') {
        size_t len = strcspn(part, "/?&=:%");
        hide(text, part, len >= TOKEN_MIN ? len : 0);
        part += len;
    }
    size_t kept = 0, len = strlen(text);
    for (size_t at = 0, n; at < len && kept<QUOTE_MAX; at += n> 0 ? n : 1) {
        n = mu_utf8_sequence(text + at, len - at);
        if (n > 0 && text[at] != ' ' &&
            !mu_utf8_is_control(mu_utf8_decode(text + at, n))) {
            memmove(text + kept, text + at, n);
            kept += n;
        } else if (kept > 0 && text[kept - 1] != ' ') {
            text[kept++] = ' ';
        }
    }
    text[kept > 0 && text[kept - 1] == ' ' ? kept - 1 : kept] = '\0';
    if (text[0] == '\0') {
        free(mu_steal(&text));
    }
    return text;
}
