/* See net_probe.h. */
#include "probe/net_probe.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <curl/curl.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/list.h"
#include "base/utf8.h"
#include "system/curl_loop.h"

#define HEADERS_MAX (64u * 1024)
#define URL_MAX (64u * 1024)
/* Many servers log an error if the client disconnects during the answer. So the attempt
 * reads the answer to its end, but stops after this size or this time in case the answer
 * is endless. */
#define BODY_MAX (64u * 1024)
#define BODY_MS 1000u
#define KEEP_MAX 4096u /* how much of a body to keep */

struct net_prober {
    const struct mu_host *host;
    struct curl_loop *curl; /* NULL: no check has needed libcurl yet */
    struct curl_slist *headers;
    bool has_openssl;
    struct mu_list probes;
};

struct net_probe {
    struct mu_list link;
    struct net_prober *owner;
    CURL *easy; /* NULL: libcurl does not work, and curl_error says why */
    int fd;     /* -1 as soon as libcurl owns the socket */
    bool is_http, keep_response;
    struct mu_timer *timer;
    mu_probe_cb cb;
    void *arg;
    int interim;  /* the last status below 200; 0: none */
    int status;   /* 0: the headers are not complete yet */
    bool is_late; /* the timeout has passed */
    size_t head_len, body_len;
    char body[KEEP_MAX + 1];
    char content_type[128];
    char curl_error[CURL_ERROR_SIZE];
};

/* If libcurl refuses an option, that is a bug here: the build requires a version that
 * supports all options that this file sets. */
#define SET(p, option, value)                                                            \
    do {                                                                                 \
        CURLcode set_status = curl_easy_setopt((p)->easy, option, value);                \
        MU_ASSERT(set_status == CURLE_OK);                                               \
    } while (0)

/* ---- the end of an attempt ---- */

/* Remove the attempt from libcurl and free it. Never call this from a callback of
 * libcurl. */
static void drop(struct net_probe *p)
{
    struct net_prober *n = p->owner;
    n->host->timer_cancel(n->host, p->timer);
    mu_list_remove(&p->link);
    if (p->easy != NULL) {
        CURLMcode status = curl_multi_remove_handle(curl_loop_multi(n->curl), p->easy);
        MU_ASSERT(status == CURLM_OK);
        curl_easy_cleanup(p->easy);
    }
    if (p->fd >= 0) {
        (void)close(p->fd); /* nothing was written */
    }
    free(p);
}

/* Change "Connection refused" to "connection refused", because the text becomes the end
 * of a longer message. */
static void lower_first(char *text)
{
    if (text[0] >= 'A' && text[0] <= 'Z' && text[1] >= 'a' && text[1] <= 'z') {
        text[0] = (char)(text[0] - 'A' + 'a');
    }
}

static void explain(const struct net_probe *p, CURLcode result, char *out, size_t size)
{
    long os_errno = 0;
    if (result == CURLE_COULDNT_CONNECT) {
        (void)curl_easy_getinfo(p->easy, CURLINFO_OS_ERRNO, &os_errno);
    }
    /* libcurl reports an answer without a status line as HTTP/0.9. Users would not
     * understand that, so use a plainer text. */
    bool is_no_http =
        p->is_http && (result == CURLE_OK || result == CURLE_UNSUPPORTED_PROTOCOL);
    const char *text = os_errno > 0 ? mu_strerror(-(int)os_errno)
                       : is_no_http ? "the answer is not HTTP"
                                    : curl_loop_explain(result, p->curl_error);
    (void)snprintf(out, size, "%s", text);
    lower_first(out);
}

static void finish(struct net_probe *p, CURLcode result)
{
    char text[CURL_ERROR_SIZE];
    char type[sizeof(p->content_type)], body[sizeof(p->body)];
    struct mu_probe_outcome o = {.end = MU_PROBE_ANSWERED};
    if (p->status != 0) {
        o.status = p->status;
    } else if (p->interim != 0) {
        o.status = p->interim; /* no final answer followed */
    } else if (!p->is_http && result == CURLE_OK && !p->is_late) {
        /* A TCP check asks only for a connection. */
        o.status = 1;
    } else if (p->is_late) {
        o.end = MU_PROBE_TIMED_OUT;
    } else {
        o.end = MU_PROBE_FAILED;
        explain(p, result, text, sizeof(text));
        o.text = text;
    }
    if (p->keep_response && p->status != 0) {
        memcpy(type, p->content_type, sizeof(type));
        memcpy(body, p->body, sizeof(body));
        body[mu_utf8_whole(body, p->body_len < KEEP_MAX ? p->body_len : KEEP_MAX)] = '\0';
        o.content_type = type;
        o.body = body;
    }
    /* The callback may start other attempts, so free this attempt first. */
    mu_probe_cb cb = p->cb;
    void *arg = p->arg;
    drop(p);
    cb(arg, &o);
}

static void on_time(void *arg)
{
    struct net_probe *p = arg;
    p->timer = NULL;
    p->is_late = true;
    finish(p, CURLE_OPERATION_TIMEDOUT);
}

/* Take one message at a time, because the callback may start and cancel other
 * attempts. */
static void on_turn(void *arg)
{
    struct net_prober *n = arg;
    int left;
    for (;;) {
        CURLMsg *m = curl_multi_info_read(curl_loop_multi(n->curl), &left);
        if (m == NULL) {
            return;
        }
        if (m->msg == CURLMSG_DONE) {
            struct net_probe *p = NULL;
            /* m is invalid once the handle is removed */
            CURLcode result = m->data.result;
            (void)curl_easy_getinfo(m->easy_handle, CURLINFO_PRIVATE, &p);
            finish(p, result);
        }
    }
}

/* ---- callbacks from libcurl ---- */

static void end_head(struct net_probe *p)
{
    long status = 0;
    (void)curl_easy_getinfo(p->easy, CURLINFO_RESPONSE_CODE, &status);
    if (status < 200 && status != 101) {
        /* An interim status becomes the result only if no final answer follows. */
        p->interim = (int)status;
        return;
    }
    p->status = (int)status;
    const char *type = NULL;
    (void)curl_easy_getinfo(p->easy, CURLINFO_CONTENT_TYPE, &type);
    (void)snprintf(p->content_type, sizeof(p->content_type), "%s",
                   type == NULL ? "" : type);
    const struct mu_host *host = p->owner->host;
    /* The check has its answer. The body gets only a short time. */
    host->timer_cancel(host, p->timer);
    p->timer = host->timer_start(host, BODY_MS, on_time, p);
}

static size_t on_header(char *data, size_t size, size_t count, void *arg)
{
    struct net_probe *p = arg;
    size_t n = size * count;
    p->head_len += n;
    if (p->status == 0 && n <= 2 && (data[0] == '\r' || data[0] == '\n')) {
        end_head(p);
    }
    return p->head_len > HEADERS_MAX ? 0 : n;
}

static size_t on_body(char *data, size_t size, size_t count, void *arg)
{
    struct net_probe *p = arg;
    size_t n = size * count;
    if (p->keep_response && p->body_len < KEEP_MAX) {
        size_t room = KEEP_MAX - p->body_len;
        memcpy(p->body + p->body_len, data, n < room ? n : room);
    }
    p->body_len += n;
    /* The status is known already, so finish() reports success although the transfer is
     * cut here. */
    return p->body_len > BODY_MAX ? 0 : n;
}

static curl_socket_t
on_open(void *arg, curlsocktype purpose, struct curl_sockaddr *address)
{
    struct net_probe *p = arg;
    (void)purpose;
    (void)address;
    int fd = p->fd;
    p->fd = -1; /* libcurl closes it from here on */
    return fd < 0 ? CURL_SOCKET_BAD : fd;
}

/* ---- asking ---- */

/* Append a path from a user in a form that is valid in a request line. Forbidden
 * characters are escaped, so that they cannot end the line and add headers. */
static void write_path(struct mu_buf *out, const char *path)
{
    if (path == NULL || path[0] != '/') {
        (void)mu_buf_putc(out, '/'); /* as in Marathon */
    }
    for (const char *c = path == NULL ? "" : path; *c != '\0'; c++) {
        unsigned char byte = (unsigned char)*c;
        if (byte <= ' ' || byte >= 0x7f || strchr("\"#<>\\^`{|}", *c) != NULL) {
            (void)mu_buf_printf(out, "%%%02X", byte);
        } else {
            (void)mu_buf_putc(out, *c);
        }
    }
}

static void set_url(struct net_probe *p, const struct mu_probe *what)
{
    MU_AUTO_BUF(url, URL_MAX);
    bool is_ipv6 = strchr(what->address, ':') != NULL;
    (void)mu_buf_printf(
        &url, "%s://%s%s%s:%u", what->protocol == MU_CHECK_HTTPS ? "https" : "http",
        is_ipv6 ? "[" : "", what->address, is_ipv6 ? "]" : "", what->port);
    if (p->is_http) {
        write_path(&url, what->target);
    }
    /* If the URL is too long or invalid, the attempt fails at once with libcurl's
     * message. */
    SET(p, CURLOPT_URL, mu_buf_ok(&url) ? mu_buf_str(&url) : "");
}

static void set_tls(struct net_probe *p)
{
    /* The check asks whether the task answers, so the task's identity does not matter.
     * Many tasks have certificates that they signed themselves, or old software. */
    SET(p, CURLOPT_SSL_VERIFYPEER, 0L);
    SET(p, CURLOPT_SSL_VERIFYHOST, 0L);
    SET(p, CURLOPT_CAINFO, NULL); /* do not read the file, as nothing is verified */
    SET(p, CURLOPT_CAPATH, NULL);
    SET(p, CURLOPT_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_0);
    if (p->owner->has_openssl) { /* old certificates have short keys */
        SET(p, CURLOPT_SSL_CIPHER_LIST, "DEFAULT:@SECLEVEL=0");
    }
}

static void set_options(struct net_probe *p, const struct mu_probe *what)
{
    set_url(p, what);
    SET(p, CURLOPT_PRIVATE, p);
    SET(p, CURLOPT_ERRORBUFFER, p->curl_error);
    SET(p, CURLOPT_NOSIGNAL, 1L);
    /* A proxy could answer for a task that is down. */
    SET(p, CURLOPT_NOPROXY, "*");
    SET(p, CURLOPT_PATH_AS_IS, 1L);
    /* Connect anew each time, as a new client of the task does. An open connection would
     * hide that the task accepts no new connections. */
    SET(p, CURLOPT_FRESH_CONNECT, 1L);
    SET(p, CURLOPT_FORBID_REUSE, 1L);
    SET(p, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    SET(p, CURLOPT_HTTPHEADER, p->owner->headers);
    SET(p, CURLOPT_USERAGENT, "muster");
    SET(p, CURLOPT_HEADERFUNCTION, on_header);
    SET(p, CURLOPT_HEADERDATA, p);
    SET(p, CURLOPT_WRITEFUNCTION, on_body);
    SET(p, CURLOPT_WRITEDATA, p);
    if (!p->is_http) {
        SET(p, CURLOPT_CONNECT_ONLY, 1L);
    }
    if (what->protocol == MU_CHECK_HTTPS) {
        set_tls(p);
    }
    if (p->fd >= 0) {
        SET(p, CURLOPT_OPENSOCKETFUNCTION, on_open);
        SET(p, CURLOPT_OPENSOCKETDATA, p);
    }
}

/* Many agents have no checks, so libcurl is loaded only for the first check. With its
 * libraries, libcurl needs 8 MB. */
static int start_curl(struct net_prober *n, struct mu_error *err)
{
    const struct mu_host *host = n->host;
    int rc = n->curl != NULL
                 ? 0
                 : curl_loop_create(host->loop(host), 1, on_turn, n, &n->curl, err);
    if (rc == 0 && n->headers == NULL) {
        /* Let the server close the connection first. Then the TIME_WAIT state, which
         * keeps a port busy, is on the server's side. */
        n->headers = curl_slist_append(NULL, "Connection: close");
        const char *tls = curl_version_info(CURLVERSION_NOW)->ssl_version;
        n->has_openssl = tls != NULL && strncmp(tls, "OpenSSL", 7) == 0;
    }
    return rc;
}

static void on_no_curl(void *arg)
{
    struct net_probe *p = arg;
    p->timer = NULL;
    finish(p, CURLE_FAILED_INIT);
}

struct net_probe *net_probe_start(
    struct net_prober *n, const struct mu_probe *what, int fd, mu_probe_cb cb, void *arg)
{
    struct net_probe *p = MU_NEW(struct net_probe);
    p->owner = n;
    p->fd = fd;
    p->is_http = what->protocol != MU_CHECK_TCP;
    p->keep_response = what->keep_response;
    p->cb = cb;
    p->arg = arg;
    mu_list_append(&n->probes, &p->link);
    struct mu_error err;
    if (start_curl(n, &err) < 0) {
        (void)snprintf(p->curl_error, sizeof(p->curl_error), "%s", err.text);
        p->timer = n->host->timer_start(n->host, 0, on_no_curl, p);
        return p;
    }
    p->easy = curl_easy_init();
    MU_ASSERT(p->easy != NULL); /* this fails only if memory runs out */
    set_options(p, what);
    /* libcurl has one time limit for the whole answer. Here the head and the body have
     * different limits, so the host's timer is used. */
    p->timer = n->host->timer_start(n->host, what->timeout_ms, on_time, p);
    CURLMcode status = curl_multi_add_handle(curl_loop_multi(n->curl), p->easy);
    MU_ASSERT(status == CURLM_OK);
    return p;
}

void net_probe_cancel(struct net_probe *p)
{
    drop(p);
}

/* ---- life ---- */

struct net_prober *net_prober_create(const struct mu_host *host)
{
    struct net_prober *n = MU_NEW(struct net_prober);
    n->host = host;
    mu_list_init(&n->probes);
    return n;
}

void net_prober_close(struct net_prober *n, mu_cb cb, void *arg)
{
    while (!mu_list_empty(&n->probes)) {
        drop(mu_list_entry(mu_list_first(&n->probes), struct net_probe, link));
    }
    if (n->curl != NULL) {
        curl_loop_close(n->curl, cb, arg);
        curl_slist_free_all(n->headers);
    } else {
        (void)n->host->timer_start(n->host, 0, cb, arg);
    }
    free(n);
}
