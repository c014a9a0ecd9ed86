/* The bytes that a byte stream has yet to send. byte_stream.c owns the socket and decides
 * what a failure means.
 *
 * Bytes that are written before there is a connection wait here. If the connection uses
 * TLS, the bytes are encrypted as early as possible, so all sizes count encrypted bytes.
 * Loop thread only. */
#ifndef MU_HTTP_BYTE_OUTPUT_H
#define MU_HTTP_BYTE_OUTPUT_H

#include <uv.h>

#include <muster/buf.h>

struct tls_session;

struct byte_output {
    uv_stream_t *io;         /* NULL: there is no connection yet */
    struct tls_session *tls; /* belongs to the stream; NULL: none */
    /* `flight` holds the bytes that libuv is sending. Later bytes wait in `out`. */
    struct mu_buf out, flight;
    uv_write_t req;
    bool is_sending;
    uint64_t given; /* bytes that were passed to libuv so far */
    /* Called when the socket has taken all of `flight`, or with a negative status if the
     * write has failed. The owner calls byte_output_go_on() to send the remaining
     * bytes. */
    void (*sent_cb)(void *arg, int status);
    void *arg;
};

void byte_output_init(struct byte_output *o,
                      void (*sent_cb)(void *arg, int status),
                      void *arg);
void byte_output_release(struct byte_output *o);
/* Start sending on a new connection. unsent holds bytes that the previous owner of the
 * socket has not sent, already encrypted if TLS is used. These bytes are sent first, and
 * unsent is empty afterwards. This function and the next two return 0 or a negative
 * socket error. */
int byte_output_open(struct byte_output *o,
                     uv_stream_t *io,
                     struct tls_session *tls,
                     struct mu_buf *unsent);
int byte_output_write(struct byte_output *o, const char *data, size_t len);
int byte_output_go_on(struct byte_output *o);
/* For TLS: tell the other side that no more bytes follow. */
int byte_output_finish(struct byte_output *o);
/* Send bytes that the TLS session has produced itself. They are not encrypted again. */
int byte_output_add_wire(struct byte_output *o, const struct mu_buf *wire);

size_t byte_output_unsent(const struct byte_output *o);
/* Bytes that the socket has taken since the stream began. */
uint64_t byte_output_taken(const struct byte_output *o);
/* Append all bytes that the socket has not taken. */
void byte_output_copy_unsent(const struct byte_output *o, struct mu_buf *to);
/* Discard the bytes that have not been passed to libuv yet. */
void byte_output_drop(struct byte_output *o);

#endif
