/* Implements struct mu_stream of <muster/stream.h> on TCP and unix sockets.
 *
 * A stream either begins with a connected socket, or waits until it gets a socket.
 * byte_dial.h uses waiting streams for outgoing connections. Each stream belongs to a set
 * (struct byte_streams), which counts its streams and can end all of them. The HTTP
 * server has a set for the connections that handlers have taken over, and the host has a
 * set for outgoing connections. The "user" of a stream is the code that receives its
 * events. Loop thread only.
 *
 * The loop delivers the events in this order: opened(), data() with the bytes that the
 * previous owner of the socket had already read, data() with all later bytes, and
 * closed(). */
#ifndef MU_HTTP_BYTE_STREAM_H
#define MU_HTTP_BYTE_STREAM_H

#include <muster/buf.h>
#include <muster/host.h>
#include <muster/stream.h>

#include "base/list.h"

struct tls_context;
struct tls_session;
struct uv_loop_s;

/* A set of streams. The owner embeds it and only reads its members. */
struct byte_streams {
    struct uv_loop_s *loop;
    struct mu_list list;
    size_t count; /* open, waiting and closing streams */
    /* While bytes are unsent, the peer is checked at this interval. As long as the stream
     * is open, the peer only has to be alive. After the user has closed the stream, the
     * peer must keep reading. If the check fails, the connection is dropped. */
    uint64_t send_timeout_ms;
    uint64_t bytes_in, stalled;
    /* All streams share these two buffers for the input before and after decryption. */
    char *read_buf;
    struct mu_buf plain;
    /* For connections that byte_dial() makes. The owner sets this member, and keeps the
     * context valid as long as the set exists. NULL: no TLS. */
    const struct tls_context *tls;
    bool is_stopping, is_cut;
    /* Called after a stream of the set has been closed and freed. */
    mu_cb changed_cb;
    void *arg;
};

void byte_streams_init(struct byte_streams *set,
                       struct uv_loop_s *loop,
                       uint64_t send_timeout_ms,
                       mu_cb changed_cb,
                       void *arg);
/* End all streams: each user gets closed(), and the unsent bytes are sent. Streams that
 * begin later end at once. */
void byte_streams_stop(struct byte_streams *set);
/* Like byte_streams_stop(), but drop all unsent bytes. */
void byte_streams_cut(struct byte_streams *set);
/* Returns whether the owner may release the set. */
bool byte_streams_are_gone(const struct byte_streams *set);
void byte_streams_release(struct byte_streams *set);

/* A connected socket on its way from one owner to the next. */
struct byte_socket {
    int fd;                  /* the new owner closes it */
    struct tls_session *tls; /* the new owner destroys it; NULL: none */
    struct mu_buf early;     /* input that was read but not yet processed */
    /* Bytes that the old owner still had to send. With TLS, they are already
     * encrypted. */
    struct mu_buf unsent;
};

/* The socket must be non-blocking. */
void byte_socket_init(struct byte_socket *k, int fd);
/* Close the socket, if it still has one, and free the memory. */
void byte_socket_release(struct byte_socket *k);

/* Create a stream from a connected socket. The event opened() is not delivered. This
 * empties k. */
struct mu_stream *byte_stream_open(struct byte_streams *set,
                                   struct byte_socket *k,
                                   const struct mu_stream_events *events,
                                   void *arg);
/* Create a stream that waits for its connection. If there is no connection after
 * timeout_ms, the stream ends with -ETIMEDOUT. gone_cb runs if the stream ends before it
 * is connected, and may run inside byte_stream_close(). Do not use the stream after
 * gone_cb has run. */
struct mu_stream *byte_stream_wait(struct byte_streams *set,
                                   uint64_t timeout_ms,
                                   const struct mu_stream_events *events,
                                   void *arg,
                                   mu_cb gone_cb,
                                   void *gone_arg);
/* Give a waiting stream its connection. opened() follows. This empties k. */
void byte_stream_attach(struct mu_stream *s, struct byte_socket *k);
/* Like byte_stream_attach(), but take the connection from the stream `ready`, which ends
 * without an event. `ready` may be a stream that http_take() has returned for a client
 * that has already disconnected. Returns 0 or a negative code. After an error, both
 * streams end, and closed() of `waiting` reports the reason. */
int byte_stream_join(struct mu_stream *waiting, struct mu_stream *ready);
/* End a waiting or open stream: closed() follows, and gone_cb does not run. If the user
 * has closed the stream already, this does nothing. */
void byte_stream_fail(struct mu_stream *s, int status, const char *why);

/* Take the socket out of a stream. The stream ends without an event, even if this
 * function fails. k is written only on success. -ENOTCONN: the stream has no connection
 * yet. */
int byte_stream_release(struct mu_stream *s, struct byte_socket *k);

/* Make a disconnect of the client end the stream within a few seconds, even if the stream
 * is paused. Use this function if the client's unread input does not matter after a
 * disconnect. */
void byte_stream_end_with_client(struct mu_stream *s);
/* Run cb when the stream is closed, in all cases. */
void byte_stream_on_end(struct mu_stream *s, mu_cb cb, void *arg);
/* Keep the memory of the stream until byte_stream_let_go(). */
void byte_stream_hold(struct mu_stream *s);
void byte_stream_let_go(struct mu_stream *s);

/* Free a buffer that takes more than `keep` bytes of memory. It stays usable. */
void byte_buffer_trim(struct mu_buf *b, size_t keep);

/* The functions of struct mu_host. */
int byte_stream_write(struct mu_stream *s, const void *data, size_t len);
size_t byte_stream_unsent(const struct mu_stream *s);
void byte_stream_pause(struct mu_stream *s, bool is_paused);
void byte_stream_close(struct mu_stream *s);

#endif
