/* Runs one request with libcurl's easy interface: sets its options, collects the answer,
 * and translates libcurl's errors.
 *
 * libcurl calls the callbacks in this file, and they call the user's on_headers and
 * on_data. libcurl forbids calls of its multi interface inside these callbacks. So only
 * http_client.c uses the multi interface, later and from the loop. */
#include "http/client/http_call.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/alloc.h"
#include "base/check.h"
#include "http/http_client.h"
#include "system/curl_loop.h"
#include "system/file.h"
#include "system/log_sinks.h"
#include "tls/tls_context.h"

enum { CONNECT_TIMEOUT_MS = 5000, REDIRECTS_MAX = 10, PEM_MAX = 1024 * 1024 };

/* libcurl refuses an option only if there is a bug here. The oldest libcurl that the
 * build accepts has all these options, and values from users are checked earlier. */
#define SET(call, option, value)                                                         \
    do {                                                                                 \
        CURLcode set_status = curl_easy_setopt((call)->easy, option, value);             \
        MU_ASSERT(set_status == CURLE_OK);                                               \
    } while (0)

static const char no_status[] = "the answer does not begin with a status line";

/* ---- collecting the answer ---- */

static bool is_over(const struct mu_http_call *call)
{
    return call->cancelled || call->failure != 0;
}

/* Store an error. Returns 0, which makes libcurl stop the transfer. */
static size_t fail_call(struct mu_http_call *call, int code, const char *text, size_t n)
{
    call->failure = mu_fail(&call->failure_text, code, "%s %zu bytes", text, n);
    return 0;
}

static void forget_head(struct mu_http_call *call)
{
    mu_buf_clear(&call->head);
    call->header_count = 0;
    call->has_status = false;
}

static bool is_digit(char c)
{
    return c >= '0' && c <= '9';
}

/* Check for "HTTP/1.1 200 ...". libcurl also accepts other first lines, and reports
 * status 200 for them. */
static bool is_status_line(const char *line, size_t len)
{
    return len >= 12 && memcmp(line, "HTTP/1.", 7) == 0 && is_digit(line[7]) &&
           line[8] == ' ' && is_digit(line[9]) && is_digit(line[10]) &&
           is_digit(line[11]) && (len == 12 || line[12] == ' ');
}

static size_t fail_no_status(struct mu_http_call *call)
{
    call->failure = mu_fail(&call->failure_text, MU_E_PROTOCOL, "%s", no_status);
    return 0;
}

/* Keep "Name: value" of a header line. */
static int keep_header(struct mu_http_call *call, const char *line, size_t len)
{
    const char *colon = memchr(line, ':', len);
    if (colon == NULL) {
        return 0; /* libcurl accepts such lines, but they have no name */
    }
    const char *value = colon + 1;
    const char *end = line + len;
    while (value < end && (*value == ' ' || *value == '\t')) {
        value++;
    }
    while (end > value && (end[-1] == ' ' || end[-1] == '\t')) {
        end--;
    }
    if (call->header_count == call->header_cap) {
        call->header_cap = call->header_cap == 0 ? 16 : call->header_cap * 2;
        call->spans =
            mu_xrealloc_array(call->spans, call->header_cap, sizeof(call->spans[0]));
    }
    struct http_call_header *span = &call->spans[call->header_count++];
    span->name = call->head.len;
    (void)mu_buf_append(&call->head, line, (size_t)(colon - line));
    (void)mu_buf_putc(&call->head, '\0');
    span->value = call->head.len;
    (void)mu_buf_append(&call->head, value, (size_t)(end - value));
    return mu_buf_putc(&call->head, '\0');
}

static void build_headers(struct mu_http_call *call)
{
    /* If a redirect was followed, call->headers still holds the headers of the
     * redirect. */
    free(call->headers);
    call->headers = mu_xcalloc(call->header_count, sizeof(call->headers[0]));
    for (size_t i = 0; i < call->header_count; i++) {
        call->headers[i].name = call->head.data + call->spans[i].name;
        call->headers[i].value = call->head.data + call->spans[i].value;
    }
}

static int status_of(const struct mu_http_call *call)
{
    long status = 0;
    (void)curl_easy_getinfo(call->easy, CURLINFO_RESPONSE_CODE, &status);
    return (int)status;
}

/* Returns whether libcurl follows this redirect. It follows every 3xx answer with a
 * Location, and drops the body. */
static bool is_followed(const struct mu_http_call *call, int status)
{
    const char *place = mu_http_header_get(call->headers, call->header_count, "location");
    return (call->ask.bits & MU_HTTP_FOLLOW) != 0 && status >= 300 && status < 400 &&
           place != NULL && place[0] != '\0';
}

/* Called for the blank line that ends the headers. */
static void end_head(struct mu_http_call *call)
{
    int status = status_of(call);
    /* A 1xx answer is followed by the final answer. The exception is 101 (Switching
     * Protocols), which is final itself. */
    if (status < 200 && status != 101) {
        forget_head(call); /* an interim answer; the real one follows */
        return;
    }
    build_headers(call);
    if (is_followed(call, status)) {
        forget_head(call); /* the next server's answer follows, or an error */
        return;
    }
    call->head_done = true;
    if (call->ask.on_headers != NULL) {
        call->ask.on_headers(call->ask.arg, status, call->headers, call->header_count);
    }
}

/* libcurl calls this once for each complete line. */
static size_t on_header(char *data, size_t size, size_t count, void *arg)
{
    struct mu_http_call *call = arg;
    size_t n = size * count;
    if (is_over(call)) {
        return 0;
    }
    if (call->head_done) {
        return n; /* a trailer */
    }
    size_t len = n;
    while (len > 0 && (data[len - 1] == '\n' || data[len - 1] == '\r')) {
        len--;
    }
    if (!call->has_status) {
        call->has_status = is_status_line(data, len);
        return call->has_status ? n : fail_no_status(call);
    }
    if (len == 0) {
        end_head(call);
    } else if (keep_header(call, data, len) != 0) {
        return fail_call(call, MU_E_LIMIT, "the answer's headers are larger than",
                         call->head.max);
    }
    return n;
}

static size_t on_body(char *data, size_t size, size_t count, void *arg)
{
    struct mu_http_call *call = arg;
    size_t n = size * count;
    if (is_over(call)) {
        return 0;
    }
    /* An answer without a status line (HTTP/0.9) consists only of a body. */
    if (!call->head_done) {
        return fail_no_status(call);
    }
    if (call->ask.on_data != NULL) {
        call->ask.on_data(call->ask.arg, data, n);
    } else if (mu_buf_append(&call->body, data, n) != 0) {
        return fail_call(call, MU_E_LIMIT, "the answer is larger than", call->body.max);
    }
    return n;
}

/* ---- TLS with members of the cluster ---- */

#define PLAIN "http://"

static bool is_secured(const struct mu_http_ask *ask, const struct tls_context *tls)
{
    return tls != NULL && (ask->bits & MU_HTTP_TO_MEMBER) != 0 &&
           ask->unix_socket == NULL;
}

/* The URL of the request, with https:// if it goes to a member and this process uses TLS.
 * The caller frees it. */
static char *member_url(const struct mu_http_ask *ask, const struct tls_context *tls)
{
    const size_t len = sizeof(PLAIN) - 1;
    bool is_changed = is_secured(ask, tls) && strncasecmp(ask->url, PLAIN, len) == 0;
    return is_changed ? mu_xasprintf("https://%s", ask->url + len) : mu_xstrdup(ask->url);
}

/* libcurl calls this before each new connection. */
static CURLcode on_context(CURL *easy, void *ssl_ctx, void *arg)
{
    const struct tls_context *tls = arg;
    (void)easy;
    return tls_context_apply(tls, ssl_ctx) == 0 ? CURLE_OK : CURLE_SSL_CERTPROBLEM;
}

/* Give libcurl the certificate and the TLS settings of this process, if the request goes
 * to a member. */
static void set_member_tls(struct mu_http_call *call, const struct tls_context *tls)
{
    if (!is_secured(&call->ask, tls)) {
        return;
    }
    union {
        const struct tls_context *in;
        void *out;
    } arg = {.in = tls}; /* on_context() only reads it */
    long verifies = tls_context_verifies_server(tls) ? 1 : 0;
    /* The context brings its own CA, so libcurl need not read the system's list. */
    SET(call, CURLOPT_CAINFO, NULL);
    SET(call, CURLOPT_CAPATH, NULL);
    SET(call, CURLOPT_SSL_VERIFYPEER, verifies);
    /* The value 2 makes libcurl check the host name or address in the certificate. */
    SET(call, CURLOPT_SSL_VERIFYHOST, 2 * verifies);
    SET(call, CURLOPT_SSL_CTX_FUNCTION, on_context);
    SET(call, CURLOPT_SSL_CTX_DATA, arg.out);
#if LIBCURL_VERSION_NUM >= 0x075700
    /* libcurl would remember the CA of the first connection for a day, and put it in the
     * place of the CA that on_context() has set. An older libcurl refuses the option, and
     * has no such cache. */
    (void)curl_easy_setopt(call->easy, CURLOPT_CA_CACHE_TIMEOUT, 0L);
#endif
    call->may_be_plain = tls_context_allows_plain(tls);
}

bool http_call_tries_plain(struct mu_http_call *call, CURLcode result)
{
    /* OpenSSL reports "wrong version number" if the server's first message is not TLS.
     * Only this error leads to a retry without TLS, because other errors may come from an
     * attacker or from a wrong certificate. */
    if (!call->may_be_plain || call->cancelled || result != CURLE_SSL_CONNECT_ERROR ||
        strstr(call->curl_error, "wrong version number") == NULL) {
        return false;
    }
    char *url = NULL;
    call->may_be_plain = false;
    call->curl_error[0] = '\0';
    CURLcode status = curl_easy_getinfo(call->easy, CURLINFO_EFFECTIVE_URL, &url);
    MU_ASSERT(status == CURLE_OK && strncasecmp(url, "https://", 8) == 0);
    mu_auto_free char *plain = mu_xasprintf(PLAIN "%s", url + 8);
    return curl_easy_setopt(call->easy, CURLOPT_URL, plain) == CURLE_OK;
}

/* ---- TLS with the caller's files ---- */

static bool has_tls_files(const struct mu_http_ask *ask)
{
    return ask->ca_file != NULL || ask->cert_file != NULL || ask->key_file != NULL;
}

static void set_pem(struct mu_http_call *call, CURLoption option, char *text)
{
    struct curl_blob blob = {.data = text, .len = strlen(text), .flags = CURL_BLOB_COPY};
    SET(call, option, &blob);
}

/* libcurl gets the contents of the files, not their names. It reuses a connection or a
 * TLS session only if these contents are equal, so a replaced file takes effect at
 * once. */
static int set_tls_files(struct mu_http_call *call,
                         const struct mu_http_ask *ask,
                         struct mu_error *err)
{
    const char *const paths[] = {ask->ca_file, ask->cert_file, ask->key_file};
    mu_auto_free char *ca = NULL;
    mu_auto_free char *cert = NULL;
    mu_auto_free char *key = NULL;
    char **const texts[] = {&ca, &cert, &key};
    for (size_t i = 0; i < MU_COUNT_OF(paths); i++) {
        int status =
            paths[i] != NULL ? file_read_text(paths[i], PEM_MAX, texts[i], err) : 0;
        if (status < 0) {
            return status;
        }
    }
    if (ca != NULL) {
        SET(call, CURLOPT_CAINFO, NULL);
        SET(call, CURLOPT_CAPATH, NULL);
        set_pem(call, CURLOPT_CAINFO_BLOB, ca);
        call->ca_words = mu_xasprintf("with the CA '%s': ", ask->ca_file);
    }
    if (cert != NULL) {
        /* libcurl does not compare keys, so the key goes into the certificate's text. */
        mu_auto_free char *both = mu_xasprintf("%s\n%s\n", cert, key);
        set_pem(call, CURLOPT_SSLCERT_BLOB, both);
        SET(call, CURLOPT_KEYPASSWD, ""); /* OpenSSL must not ask for a passphrase */
        call->cert_words =
            mu_xasprintf("with the certificate '%s' and the key '%s': ", ask->cert_file,
                         ask->key_file);
    }
    return 0;
}

/* The words that name the caller's files, if these may be the cause of the result. */
static const char *blamed_files(const struct mu_http_call *call, CURLcode result)
{
    const char *words = NULL;
    if (result == CURLE_SSL_CACERT_BADFILE || result == CURLE_PEER_FAILED_VERIFICATION) {
        words = call->ca_words;
    } else if (result == CURLE_SSL_CERTPROBLEM || result == CURLE_BAD_FUNCTION_ARGUMENT ||
               strstr(call->curl_error, " alert ") != NULL) {
        words = call->cert_words; /* with an alert, the server refuses the certificate */
    }
    return words != NULL ? words : "";
}

/* ---- building the request ---- */

static bool has_control(const char *text)
{
    for (; *text != '\0'; text++) {
        unsigned char c = (unsigned char)*text;
        if ((c < ' ' && c != '\t') || c == 0x7f) {
            return true;
        }
    }
    return false;
}

static int check_ask(const struct mu_http_ask *ask, struct mu_error *err)
{
    /* A control character could end the line, and add headers or a second request. */
    if (ask->url == NULL || has_control(ask->url) || strchr(ask->url, ' ') != NULL) {
        return mu_fail(err, MU_E_INVALID, "the url is not valid");
    }
    if (strncasecmp(ask->url, "http://", 7) != 0 &&
        strncasecmp(ask->url, "https://", 8) != 0) {
        return mu_fail(err, MU_E_INVALID,
                       "the url '%s' must begin with http:// or https://", ask->url);
    }
    if (ask->method == NULL || ask->method[0] == '\0' ||
        strspn(ask->method, "ABCDEFGHIJKLMNOPQRSTUVWXYZ-") != strlen(ask->method)) {
        return mu_fail(err, MU_E_INVALID, "the method is not valid");
    }
    /* Only GET and HEAD may follow redirects. Other methods could change something on a
     * server that the caller has not named. */
    if ((ask->bits & MU_HTTP_FOLLOW) != 0 && strcmp(ask->method, "GET") != 0 &&
        strcmp(ask->method, "HEAD") != 0) {
        return mu_fail(err, MU_E_INVALID, "redirects of a %s are not followed",
                       ask->method);
    }
    if ((ask->bits & (MU_HTTP_FOLLOW | MU_HTTP_PROXY)) != 0 && ask->unix_socket != NULL) {
        return mu_fail(err, MU_E_INVALID, "a unix socket has no redirects and proxies");
    }
    if (has_tls_files(ask) && (strncasecmp(ask->url, "https://", 8) != 0 ||
                               (ask->bits & MU_HTTP_TO_MEMBER) != 0)) {
        return mu_fail(err, MU_E_INVALID,
                       "a CA or a client certificate needs a url that begins with "
                       "https://, and a server that is not a member of the cluster");
    }
    if ((ask->cert_file == NULL) != (ask->key_file == NULL)) {
        return mu_fail(err, MU_E_INVALID,
                       "'%s': give a client certificate together with its key",
                       ask->cert_file != NULL ? ask->cert_file : ask->key_file);
    }
    for (size_t i = 0; i < ask->header_count; i++) {
        const struct mu_http_header *h = &ask->headers[i];
        if (h->name[0] == '\0' || has_control(h->name) ||
            strpbrk(h->name, ":; ") != NULL || has_control(h->value)) {
            return mu_fail(err, MU_E_INVALID, "header %zu is not valid", i);
        }
    }
    return 0;
}

static void add_header(struct mu_http_call *call, const char *line)
{
    struct curl_slist *grown = curl_slist_append(call->headers_out, line);
    MU_ASSERT(grown != NULL); /* fails only if memory runs out */
    call->headers_out = grown;
}

static void set_headers(struct mu_http_call *call, const struct mu_http_ask *ask)
{
    for (size_t i = 0; i < ask->header_count; i++) {
        const struct mu_http_header *h = &ask->headers[i];
        /* For libcurl, "Name:" removes a header, and "Name;" sends it with an empty
         * value. */
        mu_auto_free char *line = h->value[0] != '\0'
                                      ? mu_xasprintf("%s: %s", h->name, h->value)
                                      : mu_xasprintf("%s;", h->name);
        add_header(call, line);
    }
    /* For a large body, libcurl would wait for "100 Continue". "Expect:" prevents
     * that. */
    if (mu_http_header_get(ask->headers, ask->header_count, "expect") == NULL) {
        add_header(call, "Expect:");
    }
    /* Without this, libcurl would label every body as
     * application/x-www-form-urlencoded. */
    if (mu_http_header_get(ask->headers, ask->header_count, "content-type") == NULL) {
        add_header(call, "Content-Type:");
    }
    SET(call, CURLOPT_HTTPHEADER, call->headers_out);
}

static void set_body(struct mu_http_call *call, const struct mu_http_ask *ask)
{
    /* RFC 9110, section 8.6: these requests should have a Content-Length, even if the
     * body is empty. CURLOPT_POST sends it. */
    bool wants_body = strcmp(ask->method, "POST") == 0 ||
                      strcmp(ask->method, "PUT") == 0 ||
                      strcmp(ask->method, "PATCH") == 0;
    if (strcmp(ask->method, "HEAD") == 0) {
        SET(call, CURLOPT_NOBODY, 1L);
    } else if (ask->body_len > 0 || wants_body) {
        call->body_out = mu_xmemdup(ask->body != NULL ? ask->body : "", ask->body_len);
        SET(call, CURLOPT_POST, 1L);
        SET(call, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)ask->body_len);
        SET(call, CURLOPT_POSTFIELDS, call->body_out);
    }
    SET(call, CURLOPT_CUSTOMREQUEST, call->method);
}

/* Set whether libcurl may use proxies and follow redirects. */
static void set_reach(struct mu_http_call *call)
{
    if ((call->ask.bits & MU_HTTP_PROXY) != 0) {
        /* Without this, the proxy's answer to CONNECT would look like the server's
         * answer. */
        SET(call, CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L);
    } else {
        SET(call, CURLOPT_NOPROXY, "*");
    }
    if ((call->ask.bits & MU_HTTP_FOLLOW) != 0) {
        SET(call, CURLOPT_FOLLOWLOCATION, 1L);
        SET(call, CURLOPT_MAXREDIRS, (long)REDIRECTS_MAX);
    }
}

static void set_policy(struct mu_http_call *call)
{
    /* A caller that names a CA must not get an answer from a server without TLS. */
    bool needs_tls = has_tls_files(&call->ask);
#if LIBCURL_VERSION_NUM >= 0x075500
    /* A redirect must not lead to a local file (file://) or to another protocol. */
    SET(call, CURLOPT_PROTOCOLS_STR, "http,https");
    SET(call, CURLOPT_REDIR_PROTOCOLS_STR, needs_tls ? "https" : "http,https");
#else
    SET(call, CURLOPT_PROTOCOLS, (long)(CURLPROTO_HTTP | CURLPROTO_HTTPS));
    SET(call, CURLOPT_REDIR_PROTOCOLS,
        (long)((needs_tls ? 0 : CURLPROTO_HTTP) | CURLPROTO_HTTPS));
#endif
#if LIBCURL_VERSION_NUM >= 0x075700
    /* Do not wait for a slow name resolver when a call ends. */
    SET(call, CURLOPT_QUICK_EXIT, 1L);
#endif
    SET(call, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    /* libcurl must not use signals for its time-outs, because this process has several
     * threads. */
    SET(call, CURLOPT_NOSIGNAL, 1L);
    /* Send the path as the caller wrote it. libcurl would remove "/../". */
    SET(call, CURLOPT_PATH_AS_IS, 1L);
    /* A stream can be silent for long. Keep-alive probes detect whether the server's host
     * has vanished. */
    SET(call, CURLOPT_TCP_KEEPALIVE, 1L);
    SET(call, CURLOPT_USERAGENT, "muster");
    SET(call, CURLOPT_ERRORBUFFER, call->curl_error);
    SET(call, CURLOPT_PRIVATE, call);
    SET(call, CURLOPT_HEADERFUNCTION, on_header);
    SET(call, CURLOPT_HEADERDATA, call);
    SET(call, CURLOPT_WRITEFUNCTION, on_body);
    SET(call, CURLOPT_WRITEDATA, call);
}

static char *shown_url(const char *url)
{
    struct mu_buf shown;
    mu_buf_init(&shown, strlen(url));
    (void)mu_buf_puts(&shown, url);
    rt_hide_credentials(&shown);
    return mu_buf_take(&shown);
}

static long timeout_of(uint64_t ms)
{
    /* libcurl takes a long, which has only 32 bits on some systems. */
    return ms > INT32_MAX ? (long)INT32_MAX : (long)ms;
}

static void call_destroy(struct mu_http_call *call)
{
    mu_list_remove(&call->link);
    curl_easy_cleanup(call->easy); /* accepts NULL */
    curl_slist_free_all(call->headers_out);
    mu_buf_release(&call->head);
    mu_buf_release(&call->body);
    free(call->spans);
    free(call->headers);
    free(call->body_out);
    free(call->method);
    free(call->url);
    free(call->ca_words);
    free(call->cert_words);
    free(call);
}

int http_call_create(struct http_client *client,
                     const struct tls_context *tls,
                     const struct mu_http_ask *ask,
                     struct mu_http_call **out,
                     struct mu_error *err)
{
    int status = check_ask(ask, err);
    if (status < 0) {
        return status;
    }
    struct mu_http_call *call = MU_NEW(struct mu_http_call);
    mu_list_init(&call->link);
    call->client = client;
    call->ask = *ask;
    call->method = mu_xstrdup(ask->method);
    mu_auto_free char *url = member_url(ask, tls);
    call->url = shown_url(url);
    mu_buf_init(&call->head, 256 * 1024);
    mu_buf_init(&call->body, ask->max_body != 0 ? ask->max_body : MU_HTTP_BODY_MAX);
    call->easy = curl_easy_init();
    if (call->easy == NULL) {
        call_destroy(call);
        return mu_fail(err, -ENOMEM, "libcurl cannot create a handle");
    }
    set_policy(call);
    set_reach(call);
    set_member_tls(call, tls);
    status = set_tls_files(call, ask, err);
    if (status < 0) {
        call_destroy(call);
        return status;
    }
    set_body(call, ask);
    set_headers(call, ask);
    SET(call, CURLOPT_CONNECTTIMEOUT_MS,
        timeout_of(ask->connect_timeout_ms != 0 ? ask->connect_timeout_ms
                                                : CONNECT_TIMEOUT_MS));
    SET(call, CURLOPT_TIMEOUT_MS, timeout_of(ask->timeout_ms));
    /* If a reused connection turns out to be dead, libcurl sends the request a second
     * time. A new connection prevents that. */
    if (ask->at_most_once) {
        SET(call, CURLOPT_FRESH_CONNECT, 1L);
        SET(call, CURLOPT_FORBID_REUSE, 1L);
    }
    if (curl_easy_setopt(call->easy, CURLOPT_URL, url) != CURLE_OK ||
        (ask->unix_socket != NULL &&
         curl_easy_setopt(call->easy, CURLOPT_UNIX_SOCKET_PATH, ask->unix_socket) !=
             CURLE_OK)) {
        call_destroy(call);
        return mu_fail(err, MU_E_INVALID, "the url or socket path is not valid");
    }
    *out = call;
    return 0;
}

/* ---- the end ---- */

struct curl_meaning {
    CURLcode curl;
    int code;
};

static const struct curl_meaning meanings[] = {
    {CURLE_URL_MALFORMAT, MU_E_INVALID},
    {CURLE_COULDNT_RESOLVE_HOST, -EHOSTUNREACH},
    {CURLE_COULDNT_RESOLVE_PROXY, -EHOSTUNREACH},
    {CURLE_COULDNT_CONNECT, -EHOSTUNREACH},
    {CURLE_GOT_NOTHING, -ECONNRESET},
    {CURLE_SEND_ERROR, -ECONNRESET},
    {CURLE_RECV_ERROR, -ECONNRESET},
    {CURLE_PARTIAL_FILE, -ECONNRESET},
    {CURLE_OUT_OF_MEMORY, -ENOMEM},
};

/* The error code of a failed transfer. The system's errno is more precise, so it is used
 * if libcurl has kept it. The result is -ECONNREFUSED only if the kernel has reported
 * that error. leader_watch.c relies on this, because a refused connection is its proof
 * that the leader's process has ended. */
static int meaning_of(const struct mu_http_call *call, CURLcode result)
{
    long os_errno = 0;
    if (result == CURLE_PARTIAL_FILE && (call->ask.bits & HTTP_ASK_TELLS_CLOSED) != 0) {
        return -EPIPE;
    }
    if (result == CURLE_OPERATION_TIMEDOUT) {
        long sent_bytes = 0;
        (void)curl_easy_getinfo(call->easy, CURLINFO_REQUEST_SIZE, &sent_bytes);
        return sent_bytes > 0 ? -ETIMEDOUT : -EHOSTUNREACH;
    }
    if (result == CURLE_COULDNT_CONNECT) {
        (void)curl_easy_getinfo(call->easy, CURLINFO_OS_ERRNO, &os_errno);
    }
    if (os_errno == ETIMEDOUT) {
        return -EHOSTUNREACH; /* the system gave up before this client did */
    }
    if (os_errno > 0 && os_errno < 4096) {
        return (int)-os_errno;
    }
    for (size_t i = 0; i < MU_COUNT_OF(meanings); i++) {
        if (meanings[i].curl == result) {
            return meanings[i].code;
        }
    }
    return MU_E_PROTOCOL;
}

/* Returns the HTTP status of the answer. After a failure, returns an error code and
 * describes the error in err. */
static int outcome(struct mu_http_call *call, CURLcode result, struct mu_error *err)
{
    if (call->cancelled) {
        return mu_fail(err, -ECANCELED, "%s %s: cancelled", call->method, call->url);
    }
    if (call->failure != 0) {
        *err = call->failure_text;
        return mu_wrap(err, call->failure, "%s %s", call->method, call->url);
    }
    if (result == CURLE_OK && call->head_done) {
        return status_of(call);
    }
    if (result == CURLE_OK) {
        return mu_fail(err, MU_E_PROTOCOL, "%s %s: %s", call->method, call->url,
                       no_status);
    }
    return mu_fail(err, meaning_of(call, result), "%s %s: %s%s", call->method, call->url,
                   blamed_files(call, result),
                   curl_loop_explain(result, call->curl_error));
}

void http_call_end(struct mu_http_call *call, CURLcode result)
{
    MU_PRE(call->state != CALL_ENDED);
    call->state = CALL_ENDED;
    mu_list_remove(&call->link);
    struct mu_error err = {0};
    struct mu_http_answer answer = {.status = outcome(call, result, &err)};
    if (answer.status < 0) {
        answer.error_text = err.text;
    }
    /* A transfer that broke in the middle of the body still shows its headers. */
    if (answer.status > 0 || call->head_done) {
        answer.headers = call->headers;
        answer.header_count = call->headers != NULL ? call->header_count : 0;
    }
    answer.body = mu_buf_str(&call->body);
    answer.body_len = call->body.len;
    /* Release the connection first, so that a new request from on_done can use it. */
    curl_easy_cleanup(call->easy);
    call->easy = NULL;
    call->ask.on_done(call->ask.arg, &answer);
    call_destroy(call);
}
