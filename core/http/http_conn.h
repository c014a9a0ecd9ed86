/* One connection of the HTTP server: it reads requests, writes answers, and closes.
 *
 * A connection embeds its parser and its single exchange (a request and its answer).
 * Every function may close the connection at any time. That is safe, because
 * http_conn_close() only asks libuv to close the handles. The memory is freed in the last
 * close callback or later, never while another callback is running.
 *
 * When the connection closes, a handler may still owe its answer. A handler that has not
 * set on_close can still answer later. So the closed connection stays allocated, as an
 * "orphan" in a list of the server, until the handler answers. */
#ifndef MU_HTTP_HTTP_CONN_H
#define MU_HTTP_HTTP_CONN_H

#include <stdarg.h>

#include <llhttp.h>
#include <uv.h>

#include <muster/task.h>
#include <muster/time.h>

#include "base/alloc.h"
#include "base/list.h"
#include "base/log_fields.h"
#include "base/map.h"
#include "gzip/http_gzip.h"
#include "http/byte_stream.h"
#include "http/http_gate.h"
#include "http/http_origin.h"
#include "http/http_router.h"
#include "http/http_server.h"

enum {
    HTTP_READ_MAX = 64 * 1024,     /* buffer for one read, shared by all connections */
    HTTP_PENDING_MAX = 64 * 1024,  /* reading stops when so many bytes are read ahead */
    HTTP_PENDING_CAP = 144 * 1024, /* plus one read, and a TLS record that it ends */
    HTTP_UNSENT_HIGH = 256 * 1024, /* no new request while more than this is unsent */
    HTTP_COALESCE_MAX = 16 * 1024, /* small stream pieces are collected up to this size */
    HTTP_LINGER_MS = 5000,         /* time for the client to read an early answer */
    /* A body of up to this size does not count towards max_bodies, and its buffer is kept
     * for the next request. */
    HTTP_BODY_SMALL = 16 * 1024,
    HTTP_ANSWER_SMALL = 64 * 1024, /* smaller answers are sent in spite of max_unsent */
};

#define HTTP_EXCHANGE_MAGIC 0x68787831u /* "hxx1" */

enum http_conn_state {
    CONN_IDLE,     /* no byte of the next request has arrived */
    CONN_HEAD,     /* a part of the request's head has arrived */
    CONN_BODY,     /* the head is complete, the body is arriving */
    CONN_EXCHANGE, /* a handler works on the request */
    CONN_FLUSH,    /* the last answer is being sent; then close or linger */
    /* The sending side is shut. Input is read and dropped until the client closes. */
    CONN_LINGER,
    CONN_CLOSED, /* handles are closing or closed */
};

enum http_exchange_state {
    EXCHANGE_NONE,
    EXCHANGE_OPEN,      /* nothing sent */
    EXCHANGE_STREAMING, /* head sent */
    EXCHANGE_DYING,     /* on_close is running: all calls are ignored */
};

struct mu_http_exchange {
    uint32_t magic;
    enum http_exchange_state state;
    struct mu_http_request request;
    enum mu_action action;
    const char *route; /* the name of the handler's route */
    uint64_t ticket;   /* see struct http_gate */
    bool head_only;    /* HEAD */
    bool chunked;      /* the stream uses chunked encoding */
    bool bounded;      /* a finite stream */
    bool accept_gzip;  /* the client accepts gzip */
    mu_http_closed_cb closed_cb;
    void *closed_arg;
    mu_cb drain_cb;
    void *drain_arg;
    size_t drain_low;
    struct http_deflater *deflater; /* NULL: the stream is not compressed */
};

/* A piece of text in conn->head. It is an offset because the buffer may move while it
 * grows. */
struct http_span {
    uint32_t at, len;
};

enum http_deferred {
    DEFER_FLUSH = 1,  /* send the bytes in `out` */
    DEFER_RESUME = 2, /* process the bytes in `pending` */
    DEFER_DRAIN = 4,  /* call drain_cb if it is due */
    /* Close the connection. This bit is used if a handler sets on_close or begins a
     * stream too late: the client has already disconnected, or the server is stopping. */
    DEFER_CLOSE = 8,
    DEFER_END = 16, /* handle the end of the input */
};

/* The protocols that a client may use. Its first byte shows which protocol it speaks. */
enum http_first_byte {
    FIRST_BYTE_SEEN, /* the first byte has arrived, or does not matter */
    FIRST_BYTE_TLS,  /* only TLS is allowed */
    FIRST_BYTE_ANY,  /* TLS, or a plain request */
};

struct http_conn;

/* The callbacks with which a connection notifies http_exchange.c. */
struct http_conn_events {
    void (*request)(struct http_conn *c); /* a request is complete: find its handler */
    /* Refuse a request that cannot go to a handler, then finish the connection. */
    void (*refuse)(struct http_conn *c, int status, const char *text);
    void (*sent)(struct http_conn *c); /* the socket has taken bytes */
    /* The connection is gone and the request is not answered. Returns true if the
     * exchange has ended, and false if the handler may still answer. */
    bool (*gone)(struct http_conn *c);
};

/* Receives the output of a connection that has no socket. */
typedef void (*http_sink_cb)(void *arg, const char *data, size_t len);

struct http_conn {
    const struct http_conn_events *events;
    struct http_server *server;
    /* That of the socket, and that of the present request. */
    struct http_listener *accepted_by, *listener;
    struct mu_list link;          /* in server->conns or server->orphans */
    struct mu_list deferred_link; /* in server->deferred */
    unsigned deferred;            /* enum http_deferred */
    enum http_conn_state state;
    union {
        uv_handle_t handle;
        uv_stream_t stream;
        uv_tcp_t tcp;
        uv_pipe_t pipe;
    } io;
    bool has_io;           /* false: a sink instead of a socket */
    struct mu_list writes; /* struct http_write, oldest first */
    http_sink_cb sink;
    void *sink_arg;
    struct tls_session *tls; /* NULL: a plain connection */
    enum http_first_byte first_byte;
    /* One timer for all deadlines. The timer may fire before any deadline is due, and is
     * then only restarted. */
    uv_timer_t timer;
    uv_shutdown_t shutdown_req;
    unsigned open_handles;
    char peer[64];
    struct http_owner owner;
    struct http_share *address; /* the usage of this address: http_share.h */
    struct http_share *client;  /* the usage of the current request's sender */

    /* flow */
    bool reading, eof;
    bool is_broken;  /* the socket has reported an error, so nothing can be sent */
    bool processing; /* http_conn_feed is on the stack */
    /* While a request is being dispatched, this is the input that follows the request. */
    uv_buf_t rest;
    bool keep_alive; /* of the current request */
    /* The client may still be sending when the last answer is written, so close with
     * CONN_LINGER. */
    bool linger;
    bool counted;         /* counted towards max_connections */
    bool is_adopted;      /* counted in stats.adopted_open */
    bool is_subrequest;   /* `principal` is given, and the sink gets NULL at the end */
    bool in_reserve;      /* only some requests are served: http_crowd.h */
    bool is_event_stream; /* counted in the listener */
    /* Closing the connection marks the end of a finite answer (HTTP/1.0). */
    bool until_close;
    uint64_t keeper;                                 /* see http_crowd_keep(); 0: none */
    void (*keeper_lost)(void *arg, uint64_t keeper); /* see http_crowd_watch() */
    void *keeper_arg;
    char path_key[HTTP_PATH_KEY_LEN + 1]; /* of the current request */
    uint64_t served;                      /* answered requests */
    struct mu_buf pending; /* input that waits until the current request is done */
    struct mu_buf out;     /* gathered stream pieces */
    uint64_t queued_total; /* bytes ever given to uv_write */
    uint64_t stall_sent;   /* bytes sent when stall_at was set */
    uint64_t deadline_at;  /* of the state; MU_NEVER_MS: none */
    /* When to check that the client still takes bytes. MU_NEVER_MS: nothing is unsent. */
    uint64_t stall_at;
    uint64_t timer_due;       /* when the timer fires */
    uint64_t body_started_at; /* of the current body */

    /* request being read: http_parse.c */
    llhttp_t parser;
    bool parser_paused, message_ready, head_done;
    bool expect_continue, has_body, body_gzip;
    bool is_streamed; /* the handler reads the body itself: see mu_http_request.body */
    bool is_vital;    /* see struct mu_http_route */
    bool is_of_agent; /* its latest request was for a route of agents */
    uint8_t http_minor;
    int reject_status; /* not 0: refuse the request with this status */
    const char *reject_text;
    struct mu_buf head; /* url, then names and values, each NUL-terminated */
    struct http_span url;
    struct http_span *fields; /* name, value, name, value ... */
    size_t field_count, field_cap;
    size_t head_bytes;
    struct mu_http_header *headers;
    size_t header_count, header_cap;
    struct mu_buf body, inflated;
    /* The bytes of `body` and `inflated` that are counted in server->bodies_held. */
    size_t body_held;
    struct mu_buf params_text;
    struct mu_buf principal; /* request.principal; empty: none */
    const char *params[HTTP_ROUTE_HOLES_MAX];

    struct mu_http_exchange x;
};

/* A connection that a handler has taken over. */
struct http_handed {
    struct mu_list link; /* in server->handed */
    struct mu_stream *stream;
    struct http_taken *taken; /* NULL: it does not count towards the limits */
    char *principal;
    struct http_admission admission;
};

struct http_listener {
    struct mu_list link;
    char *name;
    struct http_router *router;
    struct http_listener *guest; /* see http_server_share(); NULL: none */
    mu_cb guard;
    void *guard_arg;
    mu_http_error_body_cb error_body;
    size_t event_streams; /* open ones, and connections that were taken over */
    uint64_t events_told_until;
};

struct http_server {
    uv_loop_t *loop;
    struct http_server_config cfg;
    struct mu_list listeners, sockets, conns, orphans, handed;
    /* Thousands of agents get their pings at once, and other connections must not wait
     * behind them. So the connections of agents have the second list for themselves. */
    struct mu_list deferred[2];
    struct http_server_stats stats;
    struct byte_streams streams; /* connections that handlers have taken over */
    size_t unsent_held;          /* bytes of answers that clients have yet to read */
    size_t bodies_held;          /* size of all large bodies, see cfg.max_bodies */
    struct mu_strings origins;   /* web origins that may send changes */
    char *hostname;              /* NULL: unknown */
    bool allows_embedding;
    struct http_names names;
    struct http_gate gate;
    uint64_t crowd_told_until;
    struct mu_map shares; /* http_share.c */
    uint64_t share_told_until[HTTP_RESOURCE_COUNT];
    size_t refused_open; /* open connections beyond max_connections */
    uv_idle_t idle;      /* active while deferred is not empty */
    uint64_t ends_ms;    /* the loop's time when the input of a connection last ended */
    unsigned ends;       /* how many have ended at that time */
    uv_timer_t stop_timer;
    unsigned open_handles; /* idle, stop_timer, sockets */
    bool stopping, own_handles_closed, stopped;
    mu_cb stop_cb;
    void *stop_arg;
    struct mu_buf scratch; /* heads of answers */
    struct mu_buf packed;  /* compressed bodies */
    /* For TLS: decrypted input, encrypted output, and the parts of one record. */
    struct mu_buf decrypted, encrypted, record;
    uint64_t tls_told_until;
    unsigned tls_told;
    struct http_deflater *deflater;
    int64_t date_second;
    char body_limit_text[64]; /* "the body is larger than 8388608 bytes" */
    char date[80];            /* "Tue, 06 May 2014 07:08:09 GMT" */
    char read_buf[HTTP_READ_MAX];
};

/* message is a constant string. fmt formats the fields of the line, "key=value ...". */
MU_PRINTF(4, 5)
static inline void http_log(
    const struct http_server *s, int level, const char *message, const char *fmt, ...)
{
    if (s->cfg.log == NULL) {
        return;
    }
    va_list args;
    va_start(args, fmt);
    mu_auto_free char *pairs = log_line_format(fmt, args);
    va_end(args);
    s->cfg.log(s->cfg.log_arg, level, message, pairs);
}

/* ---- http_conn.c ---- */
/* Create a connection without a socket. The caller adds one, or a sink. */
struct http_conn *http_conn_create(struct http_server *s,
                                   struct http_listener *l,
                                   const struct http_conn_events *events);
/* tls is NULL for a plain port. It must stay valid until the first byte has arrived. */
void http_tls_begin(struct http_conn *c, const struct tls_context *tls);
/* Start or stop reading from the socket, as the state and the waiting input require. */
void http_conn_update_reading(struct http_conn *c);
void http_conn_feed(struct http_conn *c, const char *data, size_t len);
void http_conn_feed_eof(struct http_conn *c);
void http_conn_close(struct http_conn *c);
/* Send bufs at once, after the bytes in `out`. Bytes that the socket does not take yet
 * are copied. Returns 0 or -EPIPE. */
int http_conn_write(struct http_conn *c, const uv_buf_t *bufs, size_t count);
int http_conn_flush(struct http_conn *c);
size_t http_conn_unsent(const struct http_conn *c);
/* Take the socket away from the connection, together with the unprocessed input and the
 * unsent output, and close the connection. Returns 0, or a negative code if there is no
 * socket. */
int http_conn_release(struct http_conn *c, struct byte_socket *k);
/* Send bytes without encrypting them. On a TLS connection, they must be encrypted
 * already, like the unsent bytes of the socket's previous owner. Returns 0 or a negative
 * code. */
int http_conn_write_wire(struct http_conn *c, const char *data, size_t len);
/* The answer is complete. Go on with the next request, or end the connection. */
void http_conn_exchange_done(struct http_conn *c);
/* The last answer has been written. Send the remaining bytes, then close. */
void http_conn_finish(struct http_conn *c);
/* Free a connection whose handler never answered. Only for http_server_destroy(). */
void http_conn_destroy_orphan(struct http_conn *c);
/* Schedule work for the idle callback of the loop. `what` is a combination of the bits of
 * enum http_deferred. */
void http_conn_defer(struct http_conn *c, unsigned what);
/* The client has shut its sending side. Returns whether the exchange may continue. */
bool http_conn_outlives_eof(const struct http_conn *c);
/* Set the keeper, which is the id of a client for which this connection stays open (see
 * http_crowd_keep()). A connection with a keeper has no idle time-out. 0: no keeper. */
void http_conn_set_keeper(struct http_conn *c, uint64_t keeper);
/* If the server is stopping, and all its connections and listening sockets are closed,
 * complete the stop. No other function completes the stop, so call this function whenever
 * a connection or a listening socket has closed. */
void http_stop_check(struct http_server *s);

#endif
