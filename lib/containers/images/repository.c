/* The steps are those of "Token Authentication Specification" and "Oauth2 Token
 * Authentication" in the documents of CNCF's Distribution: a refusal names the server
 * that gives out tokens. */
#include "repository.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <strings.h>

#include <muster/buf.h>

#include "codec_credentials.h"
#include "kit/alloc.h"

#define MANIFEST_TYPES                                                                   \
    "application/vnd.oci.image.index.v1+json, "                                          \
    "application/vnd.oci.image.manifest.v1+json, "                                       \
    "application/vnd.docker.distribution.manifest.list.v2+json, "                        \
    "application/vnd.docker.distribution.manifest.v2+json"

enum { REDIRECTS_MAX = 10 };
/* Who gets the request: the registry, its token server, or another server. */
enum request_step { REQUEST_DIRECT, REQUEST_TOKEN, REQUEST_REDIRECTED };

struct plug_repository {
    const struct mu_host *host;
    char *base_url, *path;
    struct plug_sign_in login;
    char *authorization; /* from the last challenge; NULL: there was none */
    bool is_plain, is_aborted, has_signed_in;
    /* The request that is under way. */
    struct plug_repository_ask ask;
    char *url, *range;
    enum request_step step;
    unsigned redirects;
    bool has_challenge;
    int status; /* for on_data */
    struct mu_http_call *call;
    plug_repository_cb cb;
    void *arg;
};

bool plug_registry_is_loopback(const char *host)
{
    size_t len = host[0] == '[' ? strcspn(host, "]") + 1 : strcspn(host, ":");
    /* Check for digits, because a host name such as "127.example.org" may refer to any
     * address. */
    return (strncmp(host, "127.", 4) == 0 && strspn(host, "0123456789.") == len) ||
           (len == strlen("localhost") && strncmp(host, "localhost", len) == 0) ||
           (len == strlen("[::1]") && strncmp(host, "[::1]", len) == 0);
}

static bool has_scheme(const char *url, const char *scheme)
{
    return strncasecmp(url, scheme, strlen(scheme)) == 0;
}

/* The length of "SCHEME://HOST:PORT". */
static size_t origin_len(const char *url)
{
    size_t len = strcspn(url, ":") + strlen("://");
    return len + strcspn(url + len, "/?#");
}

/* RFC 3986, section 5.2. The server resolves "..". */
char *plug_registry_redirect(const char *from, const char *location)
{
    if (location[strcspn(location, ":/?#")] == ':') {
        bool is_allowed =
            has_scheme(location, "https://") ||
            (has_scheme(location, "http://") && has_scheme(from, "http://"));
        return is_allowed ? plug_strdup(location) : NULL;
    }
    size_t origin = origin_len(from), len = strcspn(from, "?#");
    if (location[0] == '/') {
        len = location[1] == '/' ? strcspn(from, "/") : origin;
    } else if (location[0] != '?') {
        while (len > origin && from[--len] != '/') {
        }
        return plug_format("%.*s/%s", (int)len, from, location);
    }
    return plug_format("%.*s%s", (int)len, from, location);
}

struct plug_repository *plug_repository_create(const struct mu_host *host,
                                               const char *name,
                                               bool is_plain,
                                               const char *login)
{
    size_t len = strcspn(name, "/");
    mu_auto_free char *registry = plug_copy(name, len);
    struct plug_repository *r = PLUG_NEW(struct plug_repository);
    *r = (struct plug_repository){.host = host,
                                  .path = plug_strdup(name + len + (name[len] == '/')),
                                  .is_plain = is_plain};
    r->base_url = plug_format(
        "%s://%s/v2/%s", is_plain ? "http" : "https",
        strcmp(registry, "docker.io") == 0 ? "registry-1.docker.io" : registry, r->path);
    if (login != NULL) {
        r->login = plug_decode_sign_in(login);
    }
    return r;
}

void plug_repository_destroy(struct plug_repository *r)
{
    if (r != NULL) {
        free(r->base_url);
        free(r->path);
        free(r->login.basic);
        free(r->login.identity_token);
        free(r->authorization);
        free(r->url);
        free(r->range);
        free(r);
    }
}

static void on_repository_answer(void *arg, const struct mu_http_answer *answer);

static bool send_step(struct plug_repository *r, struct mu_http_ask ask)
{
    struct mu_error err;
    ask.struct_size = sizeof(ask);
    ask.timeout_ms = r->ask.timeout_ms;
    ask.on_done = on_repository_answer;
    ask.arg = r;
    ask.bits |= r->is_plain ? 0 : MU_HTTP_PROXY;
    return r->host->http_request(r->host, &ask, &r->call, &err) == 0;
}

static void on_repository_headers(void *arg,
                                  int status,
                                  const struct mu_http_header *headers,
                                  size_t header_count)
{
    struct plug_repository *r = arg;
    (void)headers;
    (void)header_count;
    r->status = status;
}

static void on_repository_data(void *arg, const char *data, size_t len)
{
    struct plug_repository *r = arg;
    if (r->status / 100 == 2 && !r->is_aborted) {
        r->ask.on_data(r->arg, r->status, data, len);
    }
}

static bool is_at_registry(const struct plug_repository *r)
{
    return strncmp(r->url, r->base_url, origin_len(r->base_url) + 1) == 0;
}

static bool send_request(struct plug_repository *r, enum request_step step)
{
    struct mu_http_header headers[3] = {{"Accept", MANIFEST_TYPES}};
    size_t count = 1;
    if (r->authorization != NULL && is_at_registry(r)) {
        headers[count++] = (struct mu_http_header){"Authorization", r->authorization};
    }
    if (r->range != NULL) {
        headers[count++] = (struct mu_http_header){"Range", r->range};
    }
    r->step = step;
    struct mu_http_ask ask = {.method = r->ask.method,
                              .url = r->url,
                              .headers = headers,
                              .header_count = count,
                              .max_body = r->ask.max_body};
    if (r->ask.on_data != NULL) {
        ask.on_headers = on_repository_headers;
        ask.on_data = on_repository_data;
    }
    return send_step(r, ask);
}

/* Registries redirect downloads to their object storage. MU_HTTP_FOLLOW would leave TLS,
 * and would hide which server has sent a challenge. Returns whether a further request is
 * under way. */
static bool follow_redirect(struct plug_repository *r,
                            const struct mu_http_answer *answer)
{
    if (answer->status / 100 != 3 || r->step == REQUEST_TOKEN ||
        strcmp(r->ask.method, "GET") != 0 || ++r->redirects > REDIRECTS_MAX) {
        return false;
    }
    const char *location =
        mu_http_header_get(answer->headers, answer->header_count, "Location");
    char *url = location != NULL ? plug_registry_redirect(r->url, location) : NULL;
    if (url == NULL) {
        return false;
    }
    free(r->url);
    r->url = url;
    return send_request(r, is_at_registry(r) ? REQUEST_DIRECT : REQUEST_REDIRECTED);
}

/* `key` ends with the opening quote. The caller frees the value. NULL: it is missing. */
static char *challenge_value(const char *challenge, const char *key)
{
    const char *at = strstr(challenge, key);
    at = at != NULL ? at + strlen(key) : NULL;
    return at != NULL ? plug_format("%.*s", (int)strcspn(at, "\""), at) : NULL;
}

static void add_form_field(struct mu_buf *form, const char *key, const char *value)
{
    if (value != NULL) {
        (void)mu_buf_printf(form, "&%s=", key);
    }
    for (const char *c = value; c != NULL && *c != '\0'; c++) {
        (void)mu_buf_printf(form, isalnum((unsigned char)*c) ? "%c" : "%%%02X",
                            (unsigned char)*c);
    }
}

static bool ask_for_token(struct plug_repository *r, const char *challenge)
{
    mu_auto_free char *realm = challenge_value(challenge, "realm=\"");
    mu_auto_free char *service = challenge_value(challenge, "service=\"");
    /* The credentials leave without TLS only if the registry itself has none. */
    if (realm == NULL ||
        (strncmp(realm, "https://", strlen("https://")) != 0 &&
         !(r->is_plain && strncmp(realm, "http://", strlen("http://")) == 0))) {
        return false;
    }
    MU_AUTO_BUF(form, SIZE_MAX);
    (void)mu_buf_printf(&form, "scope=repository:%s:pull", r->path);
    add_form_field(&form, "service", service);
    r->step = REQUEST_TOKEN;
    if (r->login.identity_token != NULL) {
        static const struct mu_http_header type = {"Content-Type",
                                                   "application/x-www-form-urlencoded"};
        (void)mu_buf_puts(&form, "&client_id=muster&grant_type=refresh_token");
        add_form_field(&form, "refresh_token", r->login.identity_token);
        r->has_signed_in = true;
        return send_step(r, (struct mu_http_ask){.method = "POST",
                                                 .url = realm,
                                                 .headers = &type,
                                                 .header_count = 1,
                                                 .body = form.data,
                                                 .body_len = form.len});
    }
    const struct mu_http_header headers[] = {{"Accept", "application/json"},
                                             {"Authorization", r->login.basic}};
    mu_auto_free char *url = plug_format(
        "%s%c%s", realm, strchr(realm, '?') != NULL ? '&' : '?', mu_buf_str(&form));
    r->has_signed_in = r->login.basic != NULL;
    return send_step(r, (struct mu_http_ask){.method = "GET",
                                             .url = url,
                                             .headers = headers,
                                             .header_count = r->has_signed_in ? 2 : 1});
}

static const char *find_challenge(const struct mu_http_answer *answer, const char *scheme)
{
    for (size_t i = 0; i < answer->header_count; i++) {
        const struct mu_http_header *h = &answer->headers[i];
        if (strcasecmp(h->name, "WWW-Authenticate") == 0 &&
            has_scheme(h->value, scheme)) {
            return h->value;
        }
    }
    return NULL;
}

/* Returns whether a further request is under way. */
static bool sign_in(struct plug_repository *r, const struct mu_http_answer *answer)
{
    if (r->step == REQUEST_TOKEN && answer->status == 200) {
        free(r->authorization);
        r->authorization = plug_decode_token(answer->body, answer->body_len);
        return r->authorization != NULL && send_request(r, REQUEST_DIRECT);
    }
    /* A challenge decides who gets the password, so only the registry may send one. */
    bool may_ask =
        r->step == REQUEST_DIRECT && answer->status == 401 && !r->has_challenge;
    const char *challenge = may_ask ? find_challenge(answer, "Bearer ") : NULL;
    if (may_ask && challenge == NULL) {
        challenge = find_challenge(answer, "Basic ");
    }
    if (challenge == NULL) {
        return false;
    }
    r->has_challenge = true;
    if (strncasecmp(challenge, "Basic ", strlen("Basic ")) != 0) {
        return ask_for_token(r, challenge);
    }
    free(r->authorization);
    r->authorization = plug_strdup(r->login.basic);
    r->has_signed_in = r->authorization != NULL;
    return r->has_signed_in && send_request(r, REQUEST_DIRECT);
}

static void on_repository_answer(void *arg, const struct mu_http_answer *answer)
{
    struct plug_repository *r = arg;
    bool is_of_token = r->step == REQUEST_TOKEN;
    char text[160];
    r->call = NULL;
    if (!r->is_aborted && (follow_redirect(r, answer) || sign_in(r, answer))) {
        return;
    }
    struct mu_http_answer last = *answer;
    if (r->is_aborted) {
        last = (struct mu_http_answer){.status = -ECANCELED,
                                       .error_text = "the request was cancelled"};
    } else if (is_of_token && answer->status == 400) {
        last.status = 401; /* RFC 6749, section 5.2: invalid_grant */
    } else if (is_of_token && answer->status > 0 && answer->status < 400) {
        last = (struct mu_http_answer){.status = MU_E_INVALID,
                                       .error_text = "the token server sent no token"};
    } else if (answer->status / 100 == 3) {
        last = (struct mu_http_answer){
            .status = MU_E_INVALID,
            .error_text = "a redirect was not followed, for example from HTTPS to HTTP"};
    } else if (r->step == REQUEST_REDIRECTED && answer->status / 100 != 2) {
        /* This status says nothing about the credentials or the image. The HTTP client's
         * text would show the URL, which may be signed. */
        (void)snprintf(text, sizeof(text), "after a redirect to %.*s: %s",
                       (int)origin_len(r->url), r->url,
                       answer->status < 0 ? mu_strerror(answer->status)
                                          : mu_http_status_text(answer->status));
        last = (struct mu_http_answer){.status = MU_E_UNAVAILABLE, .error_text = text};
    }
    r->cb(r->arg, &last);
}

bool plug_repository_ask(struct plug_repository *r,
                         const struct plug_repository_ask *ask,
                         plug_repository_cb cb,
                         void *arg)
{
    free(r->url);
    free(r->range);
    r->url = ask->path != NULL
                 ? plug_format("%s/%s", r->base_url, ask->path)
                 : plug_format("%.*s/v2/", (int)origin_len(r->base_url), r->base_url);
    r->range = plug_strdup(ask->range);
    r->redirects = 0;
    r->has_challenge = false;
    r->ask = *ask;
    r->cb = cb;
    r->arg = arg;
    return !r->is_aborted && send_request(r, REQUEST_DIRECT);
}

void plug_repository_abort(struct plug_repository *r)
{
    if (!r->is_aborted && r->call != NULL) {
        r->host->http_cancel(r->call);
    }
    r->is_aborted = true;
}

bool plug_repository_has_signed_in(const struct plug_repository *r)
{
    return r->has_signed_in;
}
