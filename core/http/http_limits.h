/* The limits and time-outs of the HTTP server. */
#ifndef MU_HTTP_HTTP_LIMITS_H
#define MU_HTTP_HTTP_LIMITS_H

#include <stddef.h>
#include <stdint.h>

/* A member that is 0 gets its default, which is the first value in its comment. A number
 * at the end of a comment is the HTTP status that a client gets beyond the limit. */
struct http_server_config {
    uint64_t idle_timeout_ms;   /* 60 s: idle time between two requests */
    uint64_t header_timeout_ms; /* 10 s: from a request's first byte to its last header */
    /* 30 s: the longest pause while a body arrives. The whole body may take ten times as
     * long. */
    uint64_t body_timeout_ms;
    /* 60 s: how long a client may read nothing while bytes wait for it. */
    uint64_t send_timeout_ms;
    size_t max_connections; /* 1024; 503 */
    /* A third of max_connections, for each listener; 503. */
    size_t max_event_streams;
    size_t max_files;        /* the limit of open files; 0: not checked */
    size_t max_header_bytes; /* 64 KiB: names and values, also of trailers; 431 */
    size_t max_headers;      /* 128; 431 */
    size_t max_url;          /* 16 KiB; 414 */
    /* MU_HTTP_BODY_MAX in muster/http.h, also when decompressed; 413 */
    size_t max_body;
    /* 64 MiB: the body of a request from an agent. It can be large, because an agent
     * reports all its tasks to a new leader; 413. */
    size_t max_agent_body;
    size_t max_bodies; /* 128 MiB: sum of all bodies over 16 KiB; 503 */
    /* 256 MiB: unsent bytes of all answers. Beyond that, GET requests with large answers
     * get 503. */
    size_t max_unsent;
    size_t stream_bound_bytes; /* 4 MiB: unsent bytes of one stream */
    /* Wall clock for the Date header; NULL: no Date is sent. */
    int64_t (*wall_ms)(void *arg);
    void *wall_arg;
    /* The log function, or NULL. message is a constant string, and pairs is "key=value
     * ..." or NULL. */
    void (*log)(void *arg, int level, const char *message, const char *pairs);
    void *log_arg;
};

#endif
