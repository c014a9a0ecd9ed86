/* One request of the HTTP client: its libcurl handle, the parts of the answer that have
 * arrived, and how it ends. This header is internal to the HTTP client: http_client.c
 * starts and ends the calls from the loop, and http_call.c handles libcurl's
 * callbacks. */
#ifndef MU_HTTP_CLIENT_HTTP_CALL_H
#define MU_HTTP_CLIENT_HTTP_CALL_H

#include <curl/curl.h>

#include <muster/buf.h>
#include <muster/http.h>

#include "base/list.h"

struct http_client;
struct tls_context;

enum http_call_state {
    CALL_QUEUED,  /* not yet given to libcurl */
    CALL_RUNNING, /* in the multi handle */
    CALL_ENDED,   /* removed again; on_done is running or has run */
};

struct http_call_header {
    size_t name, value; /* offsets into `head`, which moves when it grows */
};

struct mu_http_call {
    struct http_client *client;
    struct mu_list link; /* in client->calls */
    enum http_call_state state;
    bool cancelled;
    bool may_be_plain; /* see http_call_tries_plain() */
    /* Only the callbacks, limits and flags are used. The pointers to strings and headers
     * may be stale. */
    struct mu_http_ask ask;
    char *method;
    char *url;                   /* for error texts, without user and password */
    char *ca_words, *cert_words; /* name the caller's PEM files in error texts */
    CURL *easy;
    struct curl_slist *headers_out;
    char *body_out;
    char curl_error[CURL_ERROR_SIZE];
    /* The real error if one of our callbacks stopped the transfer. libcurl only knows
     * that a callback failed. */
    int failure;
    struct mu_error failure_text;
    bool has_status; /* the current headers began with a status line */
    bool head_done;
    struct mu_buf head; /* names and values, each NUL-terminated */
    struct http_call_header *spans;
    struct mu_http_header *headers;
    size_t header_count, header_cap;
    struct mu_buf body;
};

/* tls is NULL if the cluster does not use TLS. */
MU_NODISCARD int http_call_create(struct http_client *client,
                                  const struct tls_context *tls,
                                  const struct mu_http_ask *ask,
                                  struct mu_http_call **out,
                                  struct mu_error *err);
/* Call this when a transfer has ended with this result. Returns true if the member does
 * not speak TLS and the settings allow plain connections. In that case, the member has
 * not received the request, and the call is prepared for a second transfer without
 * TLS. */
bool http_call_tries_plain(struct mu_http_call *call, CURLcode result);
/* Call on_done with the answer or with the error that result stands for, then free the
 * call. The caller has already removed the call from the multi handle. */
void http_call_end(struct mu_http_call *call, CURLcode result);

#endif
