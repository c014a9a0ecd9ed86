/* HTTP for plugins and the core: requests that a handler answers, and requests to other
 * servers.
 *
 * The core owns the sockets, the message format, the limits and the timeouts. A handler
 * gets a complete request. It answers at once or later, as a whole or as a stream. Use
 * everything here on the loop thread only.
 */
#ifndef MU_HTTP_H
#define MU_HTTP_H

#include <muster/access.h>
#include <muster/error.h>

MU_EXTERN_C_BEGIN

struct mu_http_header {
    const char *name, *value;
};

/* ---- server ---- */

/* One request and its answer. The exchange ends with the call that completes the answer:
 * http_reply, http_stream_end or http_stream_abort. If the client disconnects earlier and
 * an on_close callback is set, the exchange ends with that callback. Do not use the
 * pointer afterwards. Without an on_close callback, answer the exchange even if the
 * client has disconnected. */
struct mu_http_exchange;

/* The request. It is valid until the exchange ends. */
struct mu_http_request {
    uint32_t struct_size;
    /* For example "GET". A handler sees HEAD as GET, and the core drops the body of the
     * answer. */
    const char *method;
    /* As sent, not decoded, without the query. But see is_mesos_endpoint. */
    const char *path;
    const char *query; /* as sent, without '?'; "" when there is none */
    /* "" when there is no body. A NUL byte follows the body. Since 0.6, a body of the
     * type application/recordio is left out, because it can be endless. To read such a
     * body, the handler takes over the connection with http_take(). */
    const char *body;
    size_t body_len;
    const char *peer;     /* "127.0.0.1:4711" */
    const char *listener; /* the listener's name: "master", "marathon", "agent" */
    const struct mu_http_header *headers; /* names as sent */
    size_t header_count;
    /* The decoded values of the variable segments in the route's pattern, in their order.
     */
    const char *const *params;
    size_t param_count;
    /* The name with which the sender has signed in. NULL if the sender has not signed in
     * and was not required to. Since 0.4. */
    const char *principal;
};

typedef void (*mu_http_handler_cb)(void *arg,
                                   struct mu_http_exchange *x,
                                   const struct mu_http_request *req);
typedef void (*mu_http_closed_cb)(void *arg);

/* A route of http_serve() in struct mu_host, since 0.4. listener is "master", "marathon"
 * or "agent". pattern is a path such as "/v2/apps", which may have a variable segment as
 * in "/files/{name}", or a variable tail as in "/v2/apps/{id...}". The tail may contain
 * slashes or be empty. If several patterns match a path, the one with the longest literal
 * text wins. */
struct mu_http_route {
    uint32_t struct_size;
    enum mu_action action;
    const char *listener, *method, *pattern;
    mu_http_handler_cb handler;
    void *arg;
    /* Since 0.9. A route with MU_ACTION_OPEN takes at most MU_HTTP_OPEN_BODY_MAX bytes,
     * because anybody can send to it. Set this to take MU_HTTP_BODY_MAX bytes. The
     * handler should then identify the sender before it reads a large body. A route with
     * MU_ACTION_REGISTER_AGENTS that sets it takes the reports of agents: 64 MiB. */
    bool takes_large_bodies;
    /* Since 0.9. The cluster depends on this route, as on a health check or on the calls
     * of executors. Its requests are served when connections run short, and count towards
     * no client's limits. Routes with MU_ACTION_REGISTER_AGENTS or
     * MU_ACTION_REGISTER_MASTERS are always vital. For http_route(), the patterns of the
     * health checks of Mesos and Marathon are vital too. */
    bool is_vital;
    /* Since 0.9. The route follows the rules of Mesos' endpoints. If its pattern is
     * literal, it also gets the paths that match no route, and that lie below the pattern
     * or repeat a slash: "/state/x" and "//state". The request's path is then the
     * pattern, also for access control. A wrong method gets Mesos' text. */
    bool is_mesos_endpoint;
    /* Since 0.9. The route gets the statuses of executors, which cannot repeat a status
     * in a shorter form. It takes as much as the reports of agents, unless the body is
     * compressed. */
    bool takes_statuses;
};

/* Writes the body of an answer that the server generates itself, such as 400, 408 or 413.
 * text is a phrase: "Not Found", or the exact problem. Append the body to out_body and
 * set *out_type to a static Content-Type. */
struct mu_buf;
typedef void (*mu_http_error_body_cb)(int status,
                                      const char *text,
                                      struct mu_buf *out_body,
                                      const char **out_type);

enum mu_http_limits {
    MU_HTTP_BODY_MAX = 8 * 1024 * 1024, /* a longer request body is answered with 413 */
    MU_HTTP_OPEN_BODY_MAX = 64 * 1024,  /* since 0.9: the same, without sign-in */
};

/* The value of the first header called name, or NULL. The name is not case-sensitive. */
MU_API const char *
mu_http_header_get(const struct mu_http_header *headers, size_t count, const char *name);
/* Decode the percent escapes in len bytes at src. With in_query, '+' means a blank. cap
 * is the size of out, including the NUL byte. Returns 0, -E2BIG, or MU_E_INVALID for a
 * bad escape or a NUL byte. */
MU_API MU_NODISCARD int
mu_http_decode(const char *src, size_t len, bool in_query, char *out, size_t cap);
/* Decode the value of the query parameter called name into out. n selects one of several
 * parameters with that name; the first is 0. Returns the value's length, MU_E_NOT_FOUND,
 * -E2BIG or MU_E_INVALID. The value of `?name` without '=' has the length 0. */
MU_API int
mu_http_query_get(const char *query, const char *name, size_t n, char *out, size_t cap);
MU_API const char *mu_http_status_text(int status);

/* ---- client ---- */

struct mu_http_call; /* one running request */

struct mu_http_answer {
    /* The HTTP status, or a negative code if there is no complete answer. -ECONNREFUSED
     * means that the system of the other host refused the connection, so no process
     * listens there. -EHOSTUNREACH means that no connection was established, so nothing
     * was sent. -ETIMEDOUT means that the answer took too long. */
    int status;
    const char *error_text; /* what failed, if status is negative; else NULL */
    const struct mu_http_header *headers;
    size_t header_count;
    /* The whole body if on_data is NULL, with a NUL byte after it. */
    const char *body;
    size_t body_len;
};

/* Options for requests to servers outside the cluster. By default, the client does not
 * follow redirects and never uses a proxy. */
enum mu_http_ask_bits {
    /* Follow up to 10 redirects to http and https URLs, for GET and HEAD only. The user
     * and password of the URL and the headers Authorization and Cookie are sent to the
     * first host only. */
    MU_HTTP_FOLLOW = 1u << 0,
    /* Use the proxies from the environment variables that curl reads: http_proxy,
     * https_proxy, all_proxy and no_proxy. The last three may also be in upper case. */
    MU_HTTP_PROXY = 1u << 1,
    /* The server is a master or an agent of this cluster. If the cluster uses TLS, the
     * request does too, although its URL begins with http://. Since 0.4. */
    MU_HTTP_TO_MEMBER = 1u << 2,
    /* Sign in with the credential of this process (--credential). Use this only for
     * requests that this process makes for itself, not for requests that it forwards.
     * Since 0.4. */
    MU_HTTP_AS_MEMBER = 1u << 3,
};

/* The request. http_request copies it before it returns. */
struct mu_http_ask {
    uint32_t struct_size;
    const char *method;
    const char *url;         /* http://host:port/path?query */
    const char *unix_socket; /* NULL: TCP */
    const struct mu_http_header *headers;
    size_t header_count;
    const void *body;
    size_t body_len;
    uint64_t connect_timeout_ms; /* 0: 5 s */
    uint64_t timeout_ms;         /* for the whole exchange; 0: no limit */
    size_t max_body;             /* limit of the collected body; 0: MU_HTTP_BODY_MAX */
    /* For streams, optional: on_headers runs once, when the final headers have arrived.
     * on_data runs for each piece of the body, and the answer's body is then empty.
     * Neither runs inside http_request or after on_done. */
    void (*on_headers)(void *arg,
                       int status,
                       const struct mu_http_header *headers,
                       size_t header_count);
    void (*on_data)(void *arg, const char *data, size_t len);
    /* Runs exactly once, from the loop, after all other callbacks. After http_cancel, the
     * status is -ECANCELED. */
    void (*on_done)(void *arg, const struct mu_http_answer *answer);
    void *arg;
    /* Use a new connection for this request. Without this option, the client may reuse an
     * open connection, and it repeats the request by itself if that connection turns out
     * to be dead. The server may then execute the request twice. */
    bool at_most_once;
    /* enum mu_http_ask_bits, since 0.2. The member has 64 bits so that it lies outside
     * the struct of ABI 0.1. A smaller member would be placed in that struct's padding,
     * which older plugins do not set. */
    uint64_t bits;
    /* Since 0.9: the paths of PEM files, for a URL that begins with https://. They are
     * read for each request, so they may be replaced at any time. They also apply after
     * redirects, which must then lead to https URLs. They cannot be combined with
     * MU_HTTP_TO_MEMBER. */
    /* Trust only these authorities. NULL: trust those of the system. */
    const char *ca_file;
    /* A client certificate, and its key without a passphrase. Set both or neither. */
    const char *cert_file, *key_file;
};

MU_EXTERN_C_END
#endif
