/* An HTTP server on its own loop, and raw clients that send exactly the bytes that a test
 * wants.
 *
 *     struct fx *f = fx_open(NULL);
 *     int fd = fx_connect(f);
 *     fx_send(fd, "GET /hello HTTP/1.1\r\nHost: x\r\n\r\n");
 *     struct fx_answer a;
 *     fx_expect(f, fd, &a);  ... a.status, fx_header(&a, "date"), a.body ...
 *     fx_close(f);
 *
 * The clients are plain sockets outside the loop. To wait, the fixture polls the
 * descriptors of the loop and of the client together, so it never sleeps. fx_close()
 * stops the server. It fails the test if the loop cannot be closed or a file descriptor
 * is left open. */
#ifndef TESTS_HTTP_FIXTURE_H
#define TESTS_HTTP_FIXTURE_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>
#include <uv.h>

#include <muster/buf.h>

#include "http/http_exchange.h"
#include "http/http_server.h"
#include "lib/test_host.h"
#include "lib/test_tls.h"

enum { FX_WAIT_MS = 120000 /* only ends tests that fail */, FX_CLIENTS_MAX = 64 };

struct fx {
    uv_loop_t *loop;
    struct http_server *server;
    uint16_t port;
    int fds_before;
    int clients[FX_CLIENTS_MAX];
    size_t client_count;
    bool stopped;
    int64_t wall_ms;
    struct mu_buf log; /* one line per log call */

    /* What the handlers of fx_open() have seen, and what they hold. */
    struct mu_http_exchange *held; /* the exchange that /hold or /stream keeps */
    int calls, closed;
    int write_status; /* result of the last stream write */
    char seen_body[256];
    size_t seen_body_len;
};

/* Start the server. cfg may be NULL. The fixture replaces the clock and the log of cfg.
 * The server has these routes:
 *
 *     GET /hello                 answers "hello\n"
 *     POST or PUT /echo          answers with the request's body
 *     GET /params/{a}/{tail...}  answers "a|tail"
 *     GET or POST /hold          does not answer until fx_release()
 *     GET /stream                begins an endless stream, and keeps it in f->held
 *     GET /bounded               begins a bounded (finite) stream, also in f->held
 *     GET /big?n=BYTES           answers with that many bytes, labelled as JSON */
struct fx *fx_open(const struct http_server_config *cfg);
void fx_close(struct fx *f);
/* Answer the held exchange with "held\n". */
void fx_release(struct fx *f);
/* Count the end of the held exchange in f->closed. */
void fx_watch_close(struct fx *f);
void fx_stop(struct fx *f, uint64_t grace_ms);

int fx_connect(struct fx *f);
/* Like fx_connect(), but the client has the address `ip`, which is in 127.0.0.0/8. */
int fx_connect_from(struct fx *f, const char *ip);
void fx_disconnect(struct fx *f, int fd);
void fx_send(int fd, const char *text);
void fx_send_bytes(int fd, const char *data, size_t len);
/* Run the loop once. Then wait at most max_ms until the loop or fd has something to do.
 * fd may be -1. */
void fx_turn(struct fx *f, int fd, int max_ms);
/* Run the loop until *flag is at least n. */
void fx_until(struct fx *f, const int *flag, int n);
/* Run the loop until the server has read bytes_in bytes in total. */
void fx_until_read(struct fx *f, uint64_t bytes_in);
/* Read until the server closes the connection. The caller frees the result. */
char *fx_read_all(struct fx *f, int fd, size_t *out_len);
/* Wait until the server closes the connection. Fails the test if the client receives
 * data. */
void fx_expect_closed(struct fx *f, int fd);

struct fx_answer {
    int status;
    char head[2048]; /* NUL-terminated, with the status line */
    char *body;      /* without chunk framing, NUL-terminated */
    size_t body_len;
};
/* Read the next complete answer. Bytes after it stay for the next call. The caller
 * releases *out. */
void fx_expect(struct fx *f, int fd, struct fx_answer *out);
/* Like fx_expect(), but read only the status line and the headers, as for a HEAD
 * request. */
void fx_expect_head(struct fx *f, int fd, struct fx_answer *out);
void fx_answer_release(struct fx_answer *a);
/* The value of a header, or NULL. Valid until the next call. */
const char *fx_header(const struct fx_answer *a, const char *name);
/* Connect, send the request, read one answer and disconnect. */
void fx_ask(struct fx *f, const char *request, struct fx_answer *out);
int fx_status_of(struct fx *f, const char *request);
void fx_stats(struct fx *f, struct http_server_stats *out);

/* Like http_server_serve(), with the action of http_gate_default_action(). */
int http_server_route(struct http_server *s,
                      const char *listener,
                      const char *method,
                      const char *pattern,
                      mu_http_handler_cb handler,
                      void *arg,
                      struct mu_error *err);

/* Run any loop until *flag >= n. Returns false after timeout_ms. */
bool fx_run_loop_until(uv_loop_t *loop, const int *flag, int n, uint64_t timeout_ms);

#endif
