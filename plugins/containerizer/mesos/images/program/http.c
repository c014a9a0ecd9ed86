#include "http.h"

#include <errno.h>

#include <curl/curl.h>

#include <muster/buf.h>
#include <muster/http.h>

#include "kit/alloc.h"

enum {
    CONNECT_TIMEOUT_S = 30,
    SILENCE_TIMEOUT_S = 60,
    RECEIVE_BUFFER_BYTES = 256 * 1024,
    HEADERS_MAX = 128,
};

struct img_http {
    struct mu_host host; /* first, so that the calls find the client */
    CURL *curl;
    /* The pending request. Its other fields are options of `curl`. */
    struct mu_http_ask ask;
    char *url;
    struct curl_slist *headers;
    bool is_pending, is_cancelled;
    /* "http://HOST:PORT/" of a server that turned out to speak TLS; NULL: none. */
    char *tls_origin;
};

struct exchange {
    struct img_http *h;
    struct mu_http_header headers[HEADERS_MAX];
    char *lines[HEADERS_MAX];
    size_t header_count;
    struct mu_buf body;
    bool has_begun;
    char error[CURL_ERROR_SIZE], text[CURL_ERROR_SIZE];
};

static void forget_headers(struct exchange *x)
{
    while (x->header_count > 0) {
        free(x->lines[--x->header_count]);
    }
}

static size_t on_header(const char *data, size_t size, size_t len, void *arg)
{
    struct exchange *x = arg;
    (void)size; /* always 1 */
    mu_auto_free char *line = plug_copy(data, len);
    char *colon = strchr(line, ':');
    line[strcspn(line, "\r\n")] = '\0';
    if (strncmp(line, "HTTP/", strlen("HTTP/")) == 0) {
        forget_headers(x); /* those of a proxy, or of an interim response */
    } else if (colon != NULL && x->header_count < HEADERS_MAX) {
        *colon++ = '\0';
        x->headers[x->header_count] =
            (struct mu_http_header){line, colon + strspn(colon, " \t")};
        x->lines[x->header_count++] = mu_steal(&line);
    }
    return len;
}

static int status_of(CURL *curl)
{
    long status = 0;
    (void)curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status);
    return (int)status;
}

static size_t on_body(const char *data, size_t size, size_t len, void *arg)
{
    struct exchange *x = arg;
    const struct mu_http_ask *ask = &x->h->ask;
    (void)size; /* always 1 */
    int status = status_of(x->h->curl);
    /* The body of an error is collected, because it has the server's reason. */
    if (ask->on_data == NULL || status / 100 != 2) {
        return mu_buf_append(&x->body, data, len) < 0 ? 0 : len;
    }
    if (!x->has_begun) {
        x->has_begun = true;
        ask->on_headers(ask->arg, status, x->headers, x->header_count);
    }
    ask->on_data(ask->arg, data, len);
    return x->h->is_cancelled ? 0 : len;
}

static int error_of(CURLcode code)
{
    static const struct {
        CURLcode code;
        int error;
    } errors[] = {
        {CURLE_COULDNT_RESOLVE_PROXY, -EHOSTUNREACH},
        {CURLE_COULDNT_RESOLVE_HOST, -EHOSTUNREACH},
        {CURLE_COULDNT_CONNECT, -EHOSTUNREACH},
        {CURLE_OPERATION_TIMEDOUT, -EHOSTUNREACH},
        {CURLE_SSL_CONNECT_ERROR, -EHOSTUNREACH},
        {CURLE_PARTIAL_FILE, -ECONNRESET},
        {CURLE_GOT_NOTHING, -ECONNRESET},
        {CURLE_SEND_ERROR, -ECONNRESET},
        {CURLE_RECV_ERROR, -ECONNRESET},
        {CURLE_WRITE_ERROR, MU_E_LIMIT},
    };
    for (size_t i = 0; i < PLUG_COUNT_OF(errors); i++) {
        if (errors[i].code == code) {
            return errors[i].error;
        }
    }
    return -EPROTO;
}

static const char *explain(struct exchange *x, CURLcode code)
{
    const char *reason = x->error[0] != '\0' ? x->error : curl_easy_strerror(code);
    const char *advice = "";
    if (code == CURLE_WRITE_ERROR) {
        reason = "the response is too large";
    } else if (code == CURLE_PEER_FAILED_VERIFICATION) {
        advice =
            ". Save a private CA as /etc/containers/certs.d/HOST:PORT/ca.crt on the host";
    } else if (code == CURLE_SSL_CONNECT_ERROR) {
        advice = ". If the registry has no TLS, mark it as insecure in "
                 "/etc/containers/registries.conf.d on the host";
    }
    (void)snprintf(x->text, sizeof(x->text), "%.120s%s", reason, advice); /* fits */
    return x->text;
}

/* With `adds_tls`, the request for an http:// URL uses TLS. Nothing verifies the server
 * then, as nothing would without TLS. */
static struct mu_http_answer perform(struct exchange *x, bool adds_tls)
{
    CURL *curl = x->h->curl;
    mu_auto_free char *url = adds_tls ? plug_format("https%s", strchr(x->h->url, ':'))
                                      : plug_strdup(x->h->url);
    size_t max_body = x->h->ask.max_body;
    mu_buf_init(&x->body, max_body > 0 ? max_body : MU_HTTP_BODY_MAX);
    (void)curl_easy_setopt(curl, CURLOPT_URL, url);
    (void)curl_easy_setopt(curl, CURLOPT_SSL_VERIFYPEER, adds_tls ? 0L : 1L);
    (void)curl_easy_setopt(curl, CURLOPT_SSL_VERIFYHOST, adds_tls ? 0L : 2L);
    (void)curl_easy_setopt(curl, CURLOPT_HEADERDATA, x);
    (void)curl_easy_setopt(curl, CURLOPT_WRITEDATA, x);
    (void)curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, x->error);
    CURLcode code = curl_easy_perform(curl);
    (void)curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, NULL);
    if (code != CURLE_OK) {
        return (struct mu_http_answer){.status = error_of(code),
                                       .error_text = explain(x, code)};
    }
    return (struct mu_http_answer){.status = status_of(curl),
                                   .headers = x->headers,
                                   .header_count = x->header_count,
                                   .body = mu_buf_str(&x->body),
                                   .body_len = x->body.len};
}

static void exchange_release(struct exchange *x)
{
    forget_headers(x);
    mu_buf_release(&x->body);
}

/* A registry that needs no TLS may still have it. Such a server refuses a plain request
 * with the status 400, or closes the connection. */
static bool may_want_tls(const struct exchange *x, int status)
{
    return strncmp(x->h->url, "http://", strlen("http://")) == 0 && !x->has_begun &&
           (status == 400 || (status == -ECONNRESET && x->header_count == 0));
}

static void run_pending(struct img_http *h)
{
    mu_auto_free struct exchange *x = plug_alloc_array(2, sizeof(*x));
    x[0].h = x[1].h = h;
    bool has_tls = h->tls_origin != NULL &&
                   strncmp(h->url, h->tls_origin, strlen(h->tls_origin)) == 0;
    struct mu_http_answer answer = perform(&x[0], has_tls);
    if (!has_tls && may_want_tls(&x[0], answer.status)) {
        const struct mu_http_answer second = perform(&x[1], true);
        if (second.status > 0 || x[1].header_count > 0) {
            size_t len = strlen("http://") + strcspn(h->url + strlen("http://"), "/");
            free(h->tls_origin);
            h->tls_origin = plug_format("%.*s/", (int)len, h->url);
            answer = second;
        }
    }
    h->is_pending = false;
    h->ask.on_done(h->ask.arg, &answer);
    exchange_release(&x[0]);
    exchange_release(&x[1]);
}

void img_http_run(struct img_http *h)
{
    while (h->is_pending) {
        run_pending(h);
    }
}

static int http_request(const struct mu_host *host,
                        const struct mu_http_ask *ask,
                        struct mu_http_call **out,
                        struct mu_error *err)
{
    struct img_http *h = host->impl;
    (void)err;
    curl_slist_free_all(mu_steal(&h->headers));
    for (size_t i = 0; i < ask->header_count; i++) {
        mu_auto_free char *line =
            plug_format("%s: %s", ask->headers[i].name, ask->headers[i].value);
        line[strcspn(line, "\r\n")] = '\0'; /* a token comes from a server */
        h->headers = curl_slist_append(h->headers, line);
    }
    (void)curl_easy_setopt(h->curl, CURLOPT_HTTPHEADER, h->headers);
    (void)curl_easy_setopt(h->curl, CURLOPT_HTTPGET, 1L);
    if (ask->body != NULL) {
        (void)curl_easy_setopt(h->curl, CURLOPT_POSTFIELDSIZE, (long)ask->body_len);
        (void)curl_easy_setopt(h->curl, CURLOPT_COPYPOSTFIELDS, ask->body);
    }
    /* NULL takes the proxies from the environment. */
    (void)curl_easy_setopt(h->curl, CURLOPT_PROXY,
                           (ask->bits & MU_HTTP_PROXY) != 0 ? NULL : "");
    free(h->url);
    h->url = plug_strdup(ask->url);
    h->ask = *ask;
    h->is_pending = true;
    h->is_cancelled = false;
    *out = (struct mu_http_call *)h;
    return 0;
}

static void http_cancel(struct mu_http_call *call)
{
    ((struct img_http *)call)->is_cancelled = true;
}

static void trust_from(CURL *curl, CURLoption option, const char *variable)
{
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): no thread changes the environment */
    const char *path = getenv(variable);
    if (path != NULL && path[0] != '\0') {
        (void)curl_easy_setopt(curl, option, path);
    }
}

struct img_http *img_http_create(void)
{
    struct img_http *h = PLUG_NEW(struct img_http);
    h->host = (struct mu_host){
        .impl = h, .http_request = http_request, .http_cancel = http_cancel};
    CURL *curl = h->curl = curl_easy_init();
    if (curl == NULL) {
        abort(); /* out of memory */
    }
    (void)curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
    (void)curl_easy_setopt(curl, CURLOPT_USERAGENT, "muster-image/" MUSTER_VERSION);
    /* Each download has its own connection, so HTTP/2 would only cost CPU time. */
    (void)curl_easy_setopt(curl, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    (void)curl_easy_setopt(curl, CURLOPT_BUFFERSIZE, (long)RECEIVE_BUFFER_BYTES);
    (void)curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT, (long)CONNECT_TIMEOUT_S);
    (void)curl_easy_setopt(curl, CURLOPT_LOW_SPEED_LIMIT, 1L);
    (void)curl_easy_setopt(curl, CURLOPT_LOW_SPEED_TIME, (long)SILENCE_TIMEOUT_S);
    (void)curl_easy_setopt(curl, CURLOPT_HEADERFUNCTION, on_header);
    (void)curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, on_body);
    trust_from(curl, CURLOPT_CAINFO, "SSL_CERT_FILE");
    trust_from(curl, CURLOPT_CAPATH, "SSL_CERT_DIR");
    return h;
}

void img_http_destroy(struct img_http *h)
{
    curl_easy_cleanup(h->curl);
    curl_slist_free_all(h->headers);
    free(h->url);
    free(h->tls_origin);
    free(h);
}

const struct mu_host *img_http_host(const struct img_http *h)
{
    return &h->host;
}
